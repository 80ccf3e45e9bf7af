package trigger

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/live/trigger/requestform"
	"github.com/musterdb/muster/cluster/transport/broker"
	"github.com/musterdb/muster/cluster/webhook"
	"github.com/musterdb/muster/engine/incremental/transition"
	"github.com/musterdb/muster/query/calendar"
)

// MaxFieldBytes bounds the fields of a request with more than one transition.
const MaxFieldBytes = 1 << 20

// ErrTooLarge makes a sender halve a request.
var ErrTooLarge = errors.New("the fields are too large for one request")

// body is a request as docs/reference/triggers.md describes it.
type body struct {
	Type      string `json:"type"`
	Timestamp string `json:"timestamp"`
	Data      struct {
		Base        string           `json:"base"`
		Trigger     string           `json:"trigger"`
		Segment     string           `json:"segment,omitempty"`
		Event       string           `json:"event,omitempty"`
		Channel     string           `json:"channel,omitempty"`
		From        string           `json:"from,omitempty"`
		Transitions []bodyTransition `json:"transitions"`
	} `json:"data"`
}

type bodyTransition struct {
	Key        string          `json:"key"`
	Contact    string          `json:"contact"`
	Address    string          `json:"address,omitempty"`
	Transition string          `json:"transition"`
	Step       int             `json:"step,omitempty"` // of a flow, from 1 on
	Initial    bool            `json:"initial,omitempty"`
	Test       bool            `json:"test,omitempty"`
	At         string          `json:"at"`
	Time       string          `json:"time,omitempty"` // of an event
	Due        string          `json:"due,omitempty"`
	Cause      string          `json:"cause,omitempty"`
	Fields     json.RawMessage `json:"fields,omitempty"`
}

// Direction returns what a transition is called in requests and answers.
func Direction(entered bool) string {
	if entered {
		return "entered"
	}
	return "left"
}

// KindOf is Direction for the transitions of a trigger, which may be on events.
func KindOf(t *catalog.Trigger, entered bool) string {
	if t.OnEvent != nil {
		return "event"
	}
	return Direction(entered)
}

// message is what one request sends: to a URL, or as records to a topic.
type message struct {
	post        webhook.Message
	records     []broker.Record
	transitions []bodyTransition // of post

	template *requestform.Template // nil for a request of the usual form
	path     string                // what it has added to the trigger's URL
}

// record is the value of a record as docs/reference/triggers.md describes it.
type record struct {
	Base    string `json:"base"`
	Trigger string `json:"trigger"`
	Segment string `json:"segment,omitempty"`
	Event   string `json:"event,omitempty"`
	bodyTransition
}

// message builds the request for some transitions, with the fields of their fieldOwners as they are now. Events have those of
// their mails, which must have been read.
func (s *sender) message(ctx context.Context, from string, transitions []catalog.Transition, owners []string) (*message, error) {
	objects, err := s.fields(ctx, transitions, owners)
	if err != nil {
		return nil, err
	}
	return s.messageWith(from, transitions, objects)
}

// messageWith is message with fields that were read before. The transitions have one route.
func (s *sender) messageWith(from string, transitions []catalog.Transition, objects []json.RawMessage) (*message, error) {
	way := s.routeOf(&transitions[0])
	b := body{Type: "segment.transitions", Timestamp: calendar.FormatTimestamp(transitions[0].At)}
	b.Data.Trigger = s.trigger.Name
	b.Data.From = from
	b.Data.Base, b.Data.Segment = s.host.Names(s.trigger)
	if on := s.trigger.OnEvent; on != nil {
		b.Type = "event.transitions"
		b.Data.Event = on.Event
	}
	if way.trigger.SharesReceiver {
		b.Data.Channel = way.trigger.Guards.Channel
	}
	size := 0
	for i, tr := range transitions {
		fields := objects[i]
		size += len(fields)
		if size > MaxFieldBytes && len(transitions) > 1 {
			return nil, ErrTooLarge
		}
		out := bodyTransition{Key: tr.Key, Contact: tr.Contact, Transition: KindOf(s.trigger, tr.Entered), Initial: tr.Initial, At: calendar.FormatTimestamp(tr.At), Fields: fields}
		if len(tr.Event) > 0 {
			out.Time = calendar.FormatTimestamp(s.mails[mailIDOf(&tr)].Time)
		}
		if way.trigger.SharesReceiver { // another receiver gets only the fields that its trigger names
			out.Address = s.addresses[tr.Contact]
		}
		if len(s.trigger.Rules().Steps) > 0 {
			out.Step = int(tr.Step) + 1
		}
		out.Test = s.testing
		out.Cause = tr.Cause.String()
		if out.Cause != "" {
			out.Due = calendar.FormatTimestamp(tr.Due)
		}
		b.Data.Transitions = append(b.Data.Transitions, out)
	}
	if s.trigger.ParkErrors {
		if err := b.checkFields(); err != nil {
			return nil, err
		}
	}
	if way.trigger.Produces() {
		return b.asRecords()
	}
	m, err := b.asPost(way.trigger)
	if err == nil && way.form != nil {
		err = s.applyForm(m, &b)
	}
	return m, err
}

// fields returns those of each of some transitions.
func (s *sender) fields(ctx context.Context, transitions []catalog.Transition, contacts []string) ([]json.RawMessage, error) {
	if s.trigger.OnEvent == nil {
		objects, err := s.host.Fields(ctx, s.trigger, contacts)
		if err != nil || objects[0] == nil || s.testing {
			return objects, err
		}
		deleted, err := s.deletedWithoutGuards(ctx, transitions)
		if err != nil {
			return nil, err
		}
		return objects, s.clearFields(ctx, objects, func(i int) bool { return deleted[transitions[i].Key] })
	}
	objects := make([]json.RawMessage, len(transitions))
	for i := range transitions {
		objects[i] = s.mails[mailIDOf(&transitions[i])].Fields
	}
	return objects, nil
}

// deletedWithoutGuards returns the keys of the transitions whose contacts have been deleted, among those that no ledger follows. It must
// come after their fields were read, or a contact could be replaced in between.
func (s *sender) deletedWithoutGuards(ctx context.Context, transitions []catalog.Transition) (map[string]bool, error) {
	unguarded := slices.DeleteFunc(slices.Clone(transitions), func(tr catalog.Transition) bool { return tr.Guarded })
	if len(unguarded) == 0 {
		return nil, nil
	}
	deleted, err := s.host.DeletedSince(ctx, s.trigger, unguarded)
	keys := map[string]bool{}
	for i := range deleted {
		keys[unguarded[i].Key] = deleted[i]
	}
	return keys, err
}

// clearFields makes the fields of deleted contacts null. What was read under their ids may be that of other people.
func (s *sender) clearFields(ctx context.Context, objects []json.RawMessage, isDeleted func(i int) bool) (err error) {
	var ofNobody []json.RawMessage
	for i := range objects {
		if !isDeleted(i) {
			continue
		}
		if ofNobody == nil {
			ofNobody, err = s.host.Fields(ctx, s.trigger, []string{""})
			if err != nil {
				return err
			}
		}
		objects[i] = ofNobody[0]
	}
	return nil
}

// asPost returns a message whose id depends on the keys of the transitions alone.
func (b *body) asPost(t *catalog.Trigger) (*message, error) {
	var keys []byte
	for _, tr := range b.Data.Transitions {
		keys = append(keys, tr.Key...)
	}
	text, err := json.Marshal(b)
	return &message{transitions: b.Data.Transitions, post: webhook.Message{URL: t.URL, Secret: t.Secret, OldSecrets: t.OverlapEnds(), Headers: t.Headers, ID: "msg_" + digest(keys), Body: text}}, err
}

// asRecords keys each record by its contact, whose transitions so stay in one partition and in order.
func (b *body) asRecords() (*message, error) {
	m := &message{}
	for _, tr := range b.Data.Transitions {
		value, err := json.Marshal(record{b.Data.Base, b.Data.Trigger, b.Data.Segment, b.Data.Event, tr})
		if err != nil {
			return nil, err
		}
		m.records = append(m.records, broker.Record{Key: []byte(tr.Contact), Value: value})
	}
	return m, nil
}

// fieldOwners returns for each transition the contact whose fields go with it. That is nobody ("") where the contact is known to be
// deleted, since the id may be another person's by now.
func (s *sender) fieldOwners(transitions []catalog.Transition) []string {
	contacts := make([]string, len(transitions))
	for i := range transitions {
		tr := &transitions[i]
		leftByDeletion := tr.Cause == transition.Delete && !tr.Entered
		deletedSince := s.gate != nil && s.gate.deleted[ledgerKey(tr)]
		if !leftByDeletion && !deletedSince {
			contacts[i] = tr.Contact
		}
	}
	return contacts
}

// keyOf returns a transition's idempotency key. It depends only on what is stored with the transition, so it is the same for every
// sender, on every release.
func keyOf(t *catalog.Trigger, tr *Transition) string {
	if tr.Event != "" {
		return eventKey(t, tr)
	}
	// A restored backup derives what time has caused once more, later and under other numbers. So these keys have neither the number
	// nor the instant of recording. The name tells triggers apart that got the same id in the original and in its copy.
	if tr.Epoch != 0 {
		return digest(fmt.Appendf(keyPrefix(t, tr), "due %d %q %d %d %t %s", t.IDInKeys(), t.Name, tr.Epoch, tr.Due, tr.Entered, tr.Contact))
	}
	// Each FROM START gives the members new keys, so that the receiver does not drop them.
	var listing string
	if tr.Initial {
		listing = fmt.Sprint(t.Rewound, tr.After) // a contact that is deleted and made again may be listed twice
	}
	// The instant is in the key because a restored backup gives the same numbers to other transitions.
	return digest(fmt.Appendf(keyPrefix(t, tr), "%d %d %d %s %s", t.IDInKeys(), tr.numberInKey(), tr.At, listing, tr.Contact))
}

// keyPrefix keeps the keys of tenants apart. The rest of a key is made of counters and names, which repeat in copies and in other clusters.
func keyPrefix(t *catalog.Trigger, tr *Transition) []byte { return []byte(t.TenantInKeys(tr.At)) }

// numberInKey returns the number under which the transition was first recorded.
func (tr *Transition) numberInKey() uint64 { return tr.Number + uint64(tr.KeyOffset) }

func digest(b []byte) string {
	sum := sha256.Sum256(b)
	return hex.EncodeToString(sum[:16])
}
