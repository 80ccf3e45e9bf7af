package trigger

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/live/eventref"
	"github.com/musterdb/muster/cluster/transport/broker"
	"github.com/musterdb/muster/cluster/webhook"
	"github.com/musterdb/muster/engine/incremental/transition"
	"github.com/musterdb/muster/query/phrase"
)

// madeUpContact is the id in a test that names no contact.
const madeUpContact = "test"

// Test says what TEST TRIGGER pretends.
type Test struct {
	Contact string // empty for a made-up one, whose fields are null
	Entered bool
	Step    uint8  // the first is 0
	Address string // unless it is empty, it replaces the contact's
	Variant string // unless it is empty, it replaces the field variant
}

// TestMessage is the request of TEST TRIGGER.
type TestMessage struct {
	To      *catalog.Trigger // has the receiver of the tested step
	Post    webhook.Message
	Path    string          // what the option path has added to the trigger's URL
	Records []broker.Record // instead of Post

	message *message
}

// UnfitError says why a test's transition cannot be put into a request.
type UnfitError struct{ error }

// TestMessage builds the request that a trigger would make if a contact entered or left now, marked as a test. It touches neither the
// trigger's sender nor its ledgers.
func (d *Dispatcher) TestMessage(ctx context.Context, t *catalog.Trigger, test Test, now int64) (*TestMessage, error) {
	s := &sender{Dispatcher: d, trigger: t, testing: true, addresses: map[string]string{}}
	if err := s.findRoutes(); err != nil {
		return nil, err
	}
	// The key is random, so the receiver neither skips the test nor a real transition after it.
	tr := catalog.Transition{
		Key: digest([]byte(rand.Text())), Contact: cmp.Or(test.Contact, madeUpContact), Entered: test.Entered, At: now, Due: now,
		Cause: transition.Write, Step: test.Step,
	}
	if err := s.readTestedMail(ctx, &tr, test.Contact); err != nil {
		return nil, err
	}
	if err := s.checkTested(ctx, test); err != nil {
		return nil, err
	}
	if test.Address != "" {
		s.addresses[tr.Contact] = test.Address
	}
	if mail := s.mails[mailIDOf(&tr)]; mail != nil && test.Variant != "" {
		mail.Fields = withVariant(mail.Fields, test.Variant)
	}
	m, err := s.message(ctx, "", []catalog.Transition{tr}, []string{test.Contact})
	if _, unfit := errors.AsType[*unfitError](err); unfit || errors.Is(err, ErrTooLarge) {
		return nil, UnfitError{err}
	}
	if err != nil {
		return nil, err
	}
	m.post.Test = true
	return &TestMessage{To: s.routeOf(&tr).trigger, Post: m.post, Path: m.path, Records: m.records, message: m}, nil
}

// withVariant replaces one of the fields of a campaign's mail.
func withVariant(fields json.RawMessage, variant string) json.RawMessage {
	values := map[string]json.RawMessage{}
	_ = json.Unmarshal(fields, &values) // the host has written it
	values["variant"], _ = json.Marshal(variant)
	replaced, _ := json.Marshal(values)
	return replaced
}

// readTestedMail gives the test of a trigger on events its event and its mail. A draft has no plan yet, so the event is made up, and the
// trigger's fields are over the contact.
func (s *sender) readTestedMail(ctx context.Context, tr *catalog.Transition, contact string) error {
	switch t := s.trigger; {
	case t.OnEvent == nil:
		return nil
	case t.Campaign != nil && t.ID == 0:
		fields, err := s.host.Fields(ctx, t, []string{contact})
		if err != nil {
			return err
		}
		tr.Event = catalog.EventRef(madeUpEvent(tr.At))
		s.mails = map[mailID]*Mail{mailIDOf(tr): {Time: tr.At, Fields: fields[0]}}
		return nil
	}
	event, err := s.testedEvent(ctx, contact, tr.At)
	if err != nil {
		return err
	}
	tr.Event = catalog.EventRef(event)
	return s.readMails(ctx, []catalog.Transition{*tr}, []string{contact})
}

func madeUpEvent(now int64) eventref.Ref {
	event := eventref.Event{Time: now}
	return eventref.Ref(event.Append(nil))
}

// checkTested refuses a contact or an address that the step's channel must not reach. The receiver may take a test for a real mail.
func (s *sender) checkTested(ctx context.Context, test Test) error {
	channel := s.trigger.DeclaredChannelAt(test.Step)
	if channel == "" {
		return nil
	}
	if s.whyBarred(Recipient{Channel: channel, Address: test.Address}) != 0 {
		return UnfitError{errors.New("its channel refuses this address")}
	}
	if test.Contact == "" {
		return nil
	}
	found, err := s.readRecipients(ctx, []catalog.Transition{{Contact: test.Contact, Step: test.Step}})
	if err != nil {
		return err
	}
	if why := s.whyBarred(found[0]); why != 0 {
		return UnfitError{errors.New("its channel holds this contact back, for the reason " + why.String())}
	}
	return nil
}

// testedEvent returns the latest event of a contact, or a made-up one if there is no contact.
func (s *sender) testedEvent(ctx context.Context, contact string, now int64) (eventref.Ref, error) {
	if contact == "" {
		return madeUpEvent(now), nil
	}
	event, err := s.host.Events(s.trigger).Latest(ctx, contact)
	if err == nil && event == "" {
		err = UnfitError{errors.New("the contact has no event " + phrase.Name(s.trigger.OnEvent.Event))}
	}
	return event, err
}

// Outcome returns nil if the trigger would take the result of posting the message for a delivery.
func (m *TestMessage) Outcome(failure error) error { return m.message.outcome(failure) }
