package tracking

import (
	"cmp"
	"context"
	"slices"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/source"
)

// A request is written in steps of about so many messages, rows or cells. They bound its memory.
const (
	rowsAtOnce  = 4096
	cellsAtOnce = 1 << 17
)

// Store takes the messages of a request that arrived at an instant in ms. Each is durable when it returns: stored, known as a
// duplicate, or parked. It waits for the server until ctx ends. After an error the request may be sent again.
func Store(ctx context.Context, w *source.Writer, src *catalog.Source, r *Request, arrival int64) error {
	m := newMapper(r, src.Lists[source.OptionContext], arrival)
	m.reserve(min(len(r.messages), rowsAtOnce))
	for i, raw := range r.messages {
		m.add(raw)
		if i+1 < len(r.messages) && max(len(m.messages), len(m.rows)) < rowsAtOnce && len(m.cells) < cellsAtOnce {
			continue
		}
		if err := source.Patiently(ctx, func() error { return m.write(ctx, w, src) }); err != nil {
			return err
		}
		m.batch = batch{m.messages[:0], m.senders[:0], m.previous[:0], m.rows[:0], m.cells[:0]}
	}
	w.Meter(src).Receive(len(r.messages))
	return nil
}

func (b *batch) reserve(messages int) {
	const usualCells = 4
	*b = batch{
		make([]source.Parked, 0, messages), make([]source.Sender, 0, messages), make([]string, 0, messages),
		make([]source.Row, 0, messages), make([]source.Cell, 0, usualCells*messages),
	}
}

// write may be repeated.
func (b *batch) write(ctx context.Context, w *source.Writer, src *catalog.Source) error {
	if err := b.parkAliasesOfUsers(ctx, w, src); err != nil {
		return err
	}
	who, err := w.Identify(ctx, src, b.senders)
	if err != nil {
		return err
	}
	messages, dropped := b.messages, false
	for i, contact := range who.Contacts {
		messages[i].Contact = cmp.Or(contact, messages[i].Contact)
		dropped = dropped || contact == "" && b.senders[i].Visitor != ""
	}
	for i := range b.rows {
		b.rows[i].Contact = who.Contacts[b.rows[i].Message]
	}
	rows := b.rows
	if dropped { // the source stores no visitors, so it parks nothing of theirs either
		rows, messages = slices.DeleteFunc(slices.Clone(rows), func(r source.Row) bool { return r.Contact == "" }), slices.Clone(messages)
		for i := range messages {
			if who.Contacts[i] == "" && b.senders[i].Visitor != "" {
				messages[i].Reason = ""
			}
		}
	}
	if err := w.WriteRows(ctx, src, rows, messages); err != nil {
		return err
	}
	if err := source.Patiently(ctx, func() error { return w.Settle(ctx, src, who) }); err != nil {
		w.Meter(src).Fail(err) // the server finishes the merges
	}
	return nil
}

// parkAliasesOfUsers keeps a key that a page publishes from joining two customers.
func (b *batch) parkAliasesOfUsers(ctx context.Context, w *source.Writer, src *catalog.Source) error {
	if !slices.ContainsFunc(b.previous, func(id string) bool { return id != "" }) {
		return nil
	}
	users, err := w.Known(ctx, src, b.previous)
	if err != nil {
		return err
	}
	inBatch := make(map[string]bool, len(b.senders))
	for _, s := range b.senders {
		inBatch[s.User] = true
	}
	for i, id := range b.previous {
		if id != "" && (users[i] || inBatch[id]) {
			b.senders[i], b.previous[i] = source.Sender{}, ""
			b.messages[i].Reason = "the previousId is that of a known contact, and a source merges only visitors; MERGE CONTACT joins the two"
		}
	}
	return nil
}
