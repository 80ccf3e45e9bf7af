package source

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/marketing/identity"
	"github.com/musterdb/muster/cluster/marketing/systembase"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// RESEND PARKED replays the dead letters of a source (park.go), after an operator has corrected the schema or the mapping. They take the
// usual write path with their original times, so that they do not overwrite newer values.

// Resent is the result of Resend, in messages.
type Resent struct {
	Stored uint64 // they are no longer parked
	Parked uint64 // they still do not fit, or cannot be sent again, as when they were truncated
}

// Resending is the state of one batch of parked messages that are sent again. Its maps are keyed by the text of a message.
type Resending struct {
	failed     map[string]bool  // the messages that the write path would have parked again
	madeAt     map[string]int64 // the time of a record that has none of its own, ms
	positionOf map[string]int64 // the position of a record of a topic
	// contactOf has the contact with which each text was parked.
	contactOf map[string]string
	parkedAs  map[parkedKey]bool
	// waiting has the messages that have waited for their contacts. The value says whether one still does.
	waiting map[waiter]bool
	waited  map[string]bool
	// moved has the messages that were parked again under another key, and are removed under their old one.
	moved       map[string]bool
	isAutomatic bool // the upkeep has found the contacts of waiting records
	// hasIDConflicts says that the events of all messages were rejected for their ids. They must not replace the stored ones.
	hasIDConflicts bool
}

// waiter is a waiting message with the id under which it is parked. A message about several people waits for each.
type waiter struct{ text, contact string }

// noteFailures takes the messages that the write path would park. It returns those that must be parked again, because they are found by
// their reason or their contact, and these have changed. The others stay as they are.
func (as *Resending) noteFailures(src *catalog.Source, parked []Parked) (again []Parked) {
	for _, p := range parked {
		_, waitsAsBefore := as.waiting[waiter{p.Message, p.Contact}]
		switch {
		case p.waits && waitsAsBefore:
			as.waiting[waiter{p.Message, p.Contact}] = true
		case p.waits || as.waited[p.Message] || as.isAutomatic:
			as.moved[p.Message] = true
			if src.Kind == catalog.Webhook { // the time of its arrival still orders it
				p.At = as.madeAt[p.Message]
			}
			again = append(again, p)
		default:
			as.failed[p.Message] = true
			if p.awaits && !as.parkedAs[p.storageKey(src)] {
				again = append(again, p)
			}
		}
	}
	return again
}

// Resender decodes parked messages in the protocol of their source, and writes them. It must pass the Resending on to the write.
type Resender func(ctx context.Context, w *Writer, src *catalog.Source, messages []string, as *Resending) error

// How many parked messages are written together.
const (
	resendPageSize  = 256
	resendPageBytes = 8 << 20
)

// parkedMessage is a parked message as Resend reads it from the system base.
type parkedMessage struct {
	key           parkedKey
	text          string
	madeAt        int64 // ms
	position      int64
	waits         bool // for its contact
	hasIDConflict bool
}

// Resend writes the parked messages of a source again, the oldest first, and removes those that now fit. Each is removed only after it is
// stored, so an interrupted call loses none.
func (w *Writer) Resend(ctx context.Context, src *catalog.Source, send Resender) (Resent, error) {
	end, err := w.awaitResendTurn(ctx, src)
	if err != nil {
		return Resent{}, err
	}
	defer end()
	return w.resendWhere(ctx, src, send, "TRUE", nil)
}

// readsObjectsOfTopic is true of the sources whose parked records cannot be sent again, since they could undo a later change.
func readsObjectsOfTopic(src *catalog.Source, base *schema.Schema) bool {
	ev, exists := base.Event(src.Target)
	return exists && ev.Object && src.Kind == catalog.Kafka
}

// resendWhere is Resend for the messages that match a condition, whose parameters begin with $2.
func (w *Writer) resendWhere(ctx context.Context, src *catalog.Source, send Resender, where string, values []schema.Value) (done Resent, _ error) {
	base, systemBase, err := w.schemasOf(src)
	if err != nil {
		return done, err
	}
	if readsObjectsOfTopic(src, base) {
		return done, diag.New(diag.Invalid, diag.Span{}, "the source %q reads objects from a topic, and a parked record may be older than its object or its deletion", src.Name).
			WithHint("write the rows to the topic again, or DROP PARKED and RESUME SOURCE … FROM START")
	}
	var page []parkedMessage
	pageBytes := 0
	text := "SELECT contact, event_id, message, reason, time FROM parked WHERE source = $1 AND " + where + " ORDER BY time"
	err = systembase.QueryEach(ctx, w.node, systemBase, text, append([]schema.Value{intValue(src.ID)}, values...), func(r []schema.Value) error {
		m := parkedMessage{key: parkedKey{r[0].S, uint64(r[1].I)}, text: r[2].S, madeAt: r[4].I, waits: awaitedValue(r[3].S) != ""}
		reason, question := cutQuestion(r[3].S)
		m.hasIDConflict = question != nil && question.Code == write.QuestionOfEventID
		if src.Kind == catalog.Kafka {
			m.madeAt = timeOfRow(reason)
			m.position = positionOfRow(reason)
		}
		// Skip what cannot be replayed: a shard's rejection has no text, a truncated message is incomplete, and a Kafka record without a
		// time was no row.
		if m.text == "" || strings.HasSuffix(m.text, truncationMark) || m.madeAt == 0 {
			done.Parked++
			return nil
		}
		if len(page) == resendPageSize || pageBytes >= resendPageBytes || len(page) > 0 && page[0].hasIDConflict != m.hasIDConflict {
			if err := w.resendPage(ctx, src, systemBase, send, page, &done); err != nil {
				return err
			}
			page, pageBytes = nil, 0
		}
		page = append(page, m)
		pageBytes += len(m.text)
		return nil
	})
	if err == nil && len(page) > 0 {
		err = w.resendPage(ctx, src, systemBase, send, page, &done)
	}
	return done, err
}

// resendPage writes a batch of parked messages, and then removes those that were stored whole.
func (w *Writer) resendPage(ctx context.Context, src *catalog.Source, systemBase *schema.Schema, send Resender, page []parkedMessage, done *Resent) error {
	texts := make([]string, len(page))
	as := &Resending{failed: map[string]bool{}, madeAt: map[string]int64{}, positionOf: map[string]int64{}, contactOf: map[string]string{}}
	as.parkedAs = map[parkedKey]bool{}
	as.waiting = map[waiter]bool{}
	as.waited = map[string]bool{}
	as.moved = map[string]bool{}
	as.hasIDConflicts = page[0].hasIDConflict
	for i, m := range page {
		if m.waits {
			as.waiting[waiter{m.text, m.key.contact}] = false
			as.waited[m.text] = true
		}
		as.parkedAs[m.key] = true
		texts[i] = m.text
		as.madeAt[m.text] = m.madeAt
		as.positionOf[m.text] = max(as.positionOf[m.text], m.position)
		as.contactOf[m.text] = m.key.contact
	}
	// Write first and delete afterwards. After a crash between the two the messages are still parked.
	if err := send(ctx, w, src, texts, as); err != nil {
		return err
	}
	// A failure that matches no message, such as a shard's rejection, may be that of any. Then all must stay parked.
	for text := range as.failed {
		if !slices.Contains(texts, text) {
			done.Parked += uint64(len(page))
			return nil
		}
	}
	var gone []parkedKey
	for _, m := range page {
		stays := as.failed[m.text] || as.waiting[waiter{m.text, m.key.contact}]
		if stays || as.moved[m.text] {
			done.Parked++
		} else {
			done.Stored++
		}
		if !stays {
			gone = append(gone, m.key)
		}
	}
	if len(gone) == 0 {
		return nil
	}
	// Events without ids would be stored twice if the caller's deadline came between the write and this.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), Patience)
	defer cancel()
	where, values := keysCondition(gone)
	_, err := w.dropParked(ctx, src, systemBase, where, values)
	return err
}

// FollowParked routes anonymous messages that are sent again to the contact under which they were parked, or to its merge target. That
// contact has the part of the message that was stored, while the device may belong to somebody else by now. textOf returns the text of a
// sender's message. It changes senders in place, and may be called again for a retry.
func (w *Writer) FollowParked(ctx context.Context, src *catalog.Source, as *Resending, senders []Sender, textOf func(sender int) string) error {
	_, systemBase, err := w.schemasOf(src)
	if err != nil {
		return err
	}
	var indexes []int
	var contacts []string
	for i, s := range senders {
		contact := as.contactOf[textOf(i)]
		// A message that had no contact, or whose address found none, is routed afresh.
		unplaced := contact == noContact || contact == "" || catalog.IsVisitor(contact) && s.Address != ""
		if s.User == "" && s.Visitor != "" && !unplaced {
			indexes = append(indexes, i)
			contacts = append(contacts, contact)
		}
	}
	// Visitors and leads may have been merged since. Merged users are left to FollowMerges.
	targets := slices.Clone(contacts)
	err = w.node.Scalars(ctx, systemBase, contacts, []schema.AttrID{attrMergeTarget}, func(k int, v []node.Scalar) {
		if v[0].S != "" && (catalog.IsVisitor(contacts[k]) || identity.IsLead(contacts[k])) {
			targets[k] = v[0].S
		}
	})
	if err != nil {
		return err
	}
	for k, i := range indexes {
		// Without a Visitor, the sender is not routed by the device's alias, and makes no link.
		if !catalog.IsVisitor(targets[k]) {
			senders[i] = Sender{User: targets[k], Time: senders[i].Time, Earliest: senders[i].Earliest}
		}
	}
	return nil
}

// timeOfRowMark precedes the record's time at the end of the reason of a parked Kafka row. It is stored, and must not change.
//
// A Kafka source also parks deletions, key changes and undecodable values. Only a row that the mapping has rejected may be sent again, and
// only with its original time, or it would overwrite later records. The mark identifies such a row, and carries that time.
const timeOfRowMark = "; the record is of "

// positionOfRowMark precedes the record's position, if it has one, directly before timeOfRowMark. It is stored too.
const positionOfRowMark = "; order key "

func withOrderOfRow(reason string, at, position int64) string {
	suffix := timeOfRowMark + time.UnixMilli(at).UTC().Format(time.RFC3339Nano)
	if position != 0 {
		suffix = positionOfRowMark + strconv.FormatInt(position, 16) + suffix
	}
	return truncate(reason, maxReasonBytes-len(truncationMark)-len(suffix)) + suffix
}

// positionOfRow returns the position that withOrderOfRow has given a reason, or 0.
func positionOfRow(reason string) int64 {
	reason = reason[:max(0, strings.LastIndex(reason, timeOfRowMark))]
	mark := strings.LastIndex(reason, positionOfRowMark)
	if mark < 0 {
		return 0
	}
	position, err := strconv.ParseInt(reason[mark+len(positionOfRowMark):], 16, 64)
	if err != nil {
		return 0
	}
	return position
}

// timeOfRow returns the time that withOrderOfRow has given a reason, or 0.
func timeOfRow(reason string) int64 {
	mark := strings.LastIndex(reason, timeOfRowMark)
	if mark < 0 {
		return 0
	}
	at, err := time.Parse(time.RFC3339Nano, reason[mark+len(timeOfRowMark):])
	if err != nil {
		return 0
	}
	return at.UnixMilli()
}

// backdate makes the messages of some parts one millisecond older. Of two writes with the same time, the later to arrive wins. Without
// this, a message that is sent again would undo the one that followed it in its original request.
func backdate(parts []change.Part) {
	for _, part := range parts {
		messages := change.MessagesOf(part)
		if messages == nil {
			continue
		}
		messages.Times = slices.Clone(messages.Times)
		for i, at := range messages.Times {
			if at > 1 && at != Untimed {
				messages.Times[i]--
			}
		}
	}
}

// keepTimes gives the events that are sent again, and whose time is now(), the time of their first attempt.
func (m *mapping) keepTimes(p mappedPart) {
	events, isEvents := p.Part.(*change.Track)
	if !isEvents || m.block.Resending == nil {
		return
	}
	for i, r := range p.rows {
		if events.Times[i] == m.block.Clock && r.time != 0 {
			events.Times[i] = min(r.time, m.block.Clock)
		}
	}
}

// keysCondition returns a WHERE condition that matches the parked messages with the given keys, and its parameters.
func keysCondition(keys []parkedKey) (string, []schema.Value) {
	var terms []string
	var values []schema.Value
	for _, key := range keys {
		terms = append(terms, fmt.Sprintf("(contact = $%d AND event_id = $%d)", len(values)+1, len(values)+2))
		values = append(values, textValue(key.contact), schema.Value{Kind: schema.KindKey, I: int64(key.id)})
	}
	return strings.Join(terms, " OR "), values
}
