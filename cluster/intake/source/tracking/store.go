package tracking

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/intake/source"
	"github.com/musterdb/muster/query/calendar"
)

// A request is written in batches, which bound its memory. A batch ends with the message that reaches one of the first two limits.
const (
	batchRows  = 4096
	batchCells = 1 << 17
	// maxCells stops a message from expanding without bound by repeating a null that clears many nested traits. No other batch reaches it.
	maxCells = 2 * batchCells
)

// Store writes the messages of a request that arrived at the given time in ms. When it returns nil, each is durable: stored, recognised as
// a duplicate, or parked. It retries transient failures until ctx ends. After an error the request may be sent again.
func Store(ctx context.Context, w *source.Writer, src *catalog.Source, r *Request, arrival int64) error {
	err := store(ctx, w, src, r, arrival, nil)
	if err == nil {
		w.Meter(src).Receive(len(r.messages))
	}
	return err
}

// Resend is the source.Resender for tracking. It needs no request, since a parked message carries all that its request gave it.
func Resend(ctx context.Context, w *source.Writer, src *catalog.Source, messages []string, as *source.Resending) error {
	return store(ctx, w, src, &Request{messages: messages}, w.Now(), as)
}

func store(ctx context.Context, w *source.Writer, src *catalog.Source, r *Request, arrival int64, resending *source.Resending) error {
	m := newMapper(r, src.Lists[source.OptionContext], arrival)
	var err error
	if m.addressAttributes, err = w.AddressAttributes(ctx, src.Base); err != nil {
		return err
	}
	m.address = source.AddressOption(src, m.addressAttributes)
	m.nested.load = func() []catalog.NestedTrait { return w.NestedTraits(src.Base) }
	// Finish runs the merges. They come last, so that they cannot use up the time that is needed to make the messages durable.
	request := w.BeginRequest(src)
	defer request.Finish(ctx)
	writeBatch := func() error { return m.write(w.Resolving(ctx, src), w, src, request, resending) }
	for i, raw := range r.messages {
		m.add(raw)
		isLast := i+1 == len(r.messages)
		if !isLast && max(len(m.messages), len(m.rows)) < batchRows && len(m.cells) < batchCells {
			continue
		}
		// With several batches, live segments must not react to the state between two of them.
		if !isLast {
			request.Hold()
		}
		if err := source.Patiently(ctx, writeBatch); err != nil {
			return err
		}
		m.reset()
	}
	return nil
}

func newBatch(messages int) batch {
	const usualCells = 4
	return batch{
		messages: make([]message, 0, messages),
		senders:  make([]source.Sender, 0, messages),
		reasons:  map[int]string{},
		previous: map[int]string{},
		rows:     make([]source.Row, 0, messages),
		cells:    make([]source.Cell, 0, usualCells*messages),
	}
}

// reset empties a batch, which keeps its memory.
func (b *batch) reset() {
	b.messages = b.messages[:0]
	b.senders = b.senders[:0]
	b.rows = b.rows[:0]
	b.cells = b.cells[:0]
	clear(b.reasons)
	clear(b.previous)
}

// write finds the contacts of the current batch and stores it. It may be called again after an error.
func (m *mapper) write(ctx context.Context, w *source.Writer, src *catalog.Source, request *source.Request, resending *source.Resending) error {
	// Before Identify stores any link, take out those that would join two users.
	if err := m.parkAliasesOfUsers(ctx, w, src); err != nil {
		return err
	}
	if resending != nil {
		if err := w.FollowParked(ctx, src, resending, m.senders, func(i int) string { return m.messages[i].raw }); err != nil {
			return err
		}
	}
	// Redirect merged users before Identify, or a late login would link its device to an id that no longer exists.
	if err := w.FollowMerges(ctx, src, m.senders, m.rows); err != nil {
		return err
	}
	mended, err := w.MendUsers(ctx, src, m.senders)
	// The contact of the plain id may have been merged too.
	if err == nil && mended {
		err = w.FollowMerges(ctx, src, m.senders, m.rows)
	}
	if err != nil {
		return err
	}
	who, err := request.Identify(ctx, m.senders)
	if err != nil {
		return err
	}
	for i := range m.rows {
		row := &m.rows[i]
		row.Contact = who.Contacts[row.Message]
		row.FormerHolder = who.FormerHolderOf(row.Message)
		if sender := &m.senders[row.Message]; sender.User == "" && sender.Visitor != row.Contact {
			row.Origin = sender.Visitor
		}
	}
	all := source.Messages{Rows: m.rows, Reasons: m.reasons, Resending: resending}
	all.Parked = func(i int) source.Parked { return m.parked(i, who.Contacts[i]) }
	// Drop the rows without a contact. A source that stores no visitors must not park their messages either, except where Identify asks
	// for it. Work on copies, since a retry needs the batch unchanged.
	if slices.Contains(who.Contacts, "") {
		all.Rows = slices.DeleteFunc(slices.Clone(m.rows), func(r source.Row) bool { return r.Contact == "" })
		all.Reasons = maps.Clone(m.reasons)
		maps.DeleteFunc(all.Reasons, func(i int, _ string) bool { return who.Contacts[i] == "" && m.senders[i].Visitor != "" })
		maps.Copy(all.Reasons, who.Reasons)
	}
	if err := request.WriteRows(ctx, all); err != nil {
		return err
	}
	// This comes after the write, which has created the attributes for the nested traits.
	if err := w.NoteNested(ctx, src, m.nested.fresh); err != nil {
		return err
	}
	m.nested.fresh = nil
	return nil
}

// maxParkedContextBytes bounds the context of a batch that is copied into each of its parked messages.
const maxParkedContextBytes = 4 << 10

// parked returns a message in the form in which it is parked. What it took from its request is added to its JSON, so that it means the same
// when it is sent again, alone and days later.
func (m *mapper) parked(i int, contact string) source.Parked {
	msg := m.messages[i]
	p := source.Parked{Contact: cmp.Or(contact, msg.contact), Message: msg.raw, Key: msg.raw, Earliest: msg.earliest}
	if m.tree.parse(msg.raw) != nil || len(m.tree) == 1 {
		return p
	}
	// Deduplicate by what the sender wrote. The members that are added below differ in each retry.
	p.Key = cmp.Or(headOf(m.tree).messageID, msg.raw)
	text := []byte(msg.raw[:strings.LastIndexByte(msg.raw, '}')])
	for _, member := range [][2]string{
		{"type", m.request.typ}, {"messageId", msg.id}, {"sentAt", m.request.sentAt}, {"receivedAt", calendar.FormatTimestamp(m.arrival)},
	} {
		if key, value := member[0], member[1]; value != "" && realID(m.tree.textAt(m.top(key))) == "" {
			quoted, _ := json.Marshal(value) // cannot fail for a string
			text = fmt.Appendf(text, ",%q:%s", key, quoted)
		}
	}
	if m.shared != nil && len(m.request.context) <= maxParkedContextBytes && m.top("context") == absent {
		text = fmt.Appendf(text, `,"context":%s`, m.request.context)
	}
	p.Message = string(text) + "}"
	return p
}

// parkAliasesOfUsers parks the alias messages whose previousId is that of a user, in the base or in this batch. The write key may be
// public, and must not be enough to join two customers.
func (b *batch) parkAliasesOfUsers(ctx context.Context, w *source.Writer, src *catalog.Source) error {
	if len(b.previous) == 0 {
		return nil
	}
	var aliases []int
	var ids []string
	for i, id := range b.previous {
		aliases = append(aliases, i)
		ids = append(ids, id)
	}
	users, err := w.Known(ctx, src, ids)
	if err != nil {
		return err
	}
	inBatch := make(map[string]bool, len(b.senders))
	for _, s := range b.senders {
		inBatch[s.User] = true
	}
	for k, i := range aliases {
		if users[k] || inBatch[ids[k]] {
			b.senders[i] = source.Sender{}
			b.reasons[i] = "the previousId is that of a known contact, and a source merges only visitors; MERGE CONTACT joins the two"
		}
	}
	clear(b.previous)
	return nil
}
