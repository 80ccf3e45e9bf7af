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
	"github.com/musterdb/muster/cluster/source"
	"github.com/musterdb/muster/query/calendar"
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
	var unsure []string
	for i, raw := range r.messages {
		m.add(raw)
		if i+1 < len(r.messages) && max(len(m.messages), len(m.rows)) < rowsAtOnce && len(m.cells) < cellsAtOnce {
			continue
		}
		err := source.Patiently(ctx, func() error {
			visitors, err := m.write(ctx, w, src)
			unsure = append(unsure, visitors...)
			return err
		})
		if err != nil {
			return err
		}
		m.batch = batch{m.messages[:0], m.senders[:0], map[int]string{}, map[int]string{}, m.rows[:0], m.cells[:0]}
	}
	// Merges come last, so that they take none of the time that the messages need. The server finishes those that fail.
	unsure = slices.Compact(slices.Sorted(slices.Values(unsure)))
	if err := source.Patiently(ctx, func() error { return w.Settle(ctx, src, unsure) }); err != nil {
		w.Meter(src).Fail(err)
	}
	w.Meter(src).Receive(len(r.messages))
	return nil
}

func newBatch(messages int) batch {
	const usualCells = 4
	return batch{
		make([]message, 0, messages), make([]source.Sender, 0, messages), map[int]string{}, map[int]string{},
		make([]source.Row, 0, messages), make([]source.Cell, 0, usualCells*messages),
	}
}

// write may be repeated. It returns the visitors that may have to be merged, also after an error: a repetition finds their aliases written.
func (m *mapper) write(ctx context.Context, w *source.Writer, src *catalog.Source) (unsure []string, _ error) {
	if err := m.parkAliasesOfUsers(ctx, w, src); err != nil {
		return nil, err
	}
	who, err := w.Identify(ctx, src, m.senders)
	if err != nil {
		return who.Unsure, err
	}
	for i := range m.rows {
		m.rows[i].Contact = who.Contacts[m.rows[i].Message]
	}
	all := source.Messages{Rows: m.rows, Reasons: m.reasons, Parked: func(i int) source.Parked { return m.parked(i, who.Contacts[i]) }}
	if slices.Contains(who.Contacts, "") { // a source that stores no visitors parks nothing of theirs either
		all.Rows, all.Reasons = slices.DeleteFunc(slices.Clone(m.rows), func(r source.Row) bool { return r.Contact == "" }), maps.Clone(m.reasons)
		maps.DeleteFunc(all.Reasons, func(i int, _ string) bool { return who.Contacts[i] == "" && m.senders[i].Visitor != "" })
	}
	return who.Unsure, w.WriteRows(ctx, src, all)
}

// maxParkedContextBytes bounds the context of a batch that each of its parked messages gets.
const maxParkedContextBytes = 4 << 10

// parked returns a message with what it had from its request, so that it means the same when it is posted again, alone and days later.
func (m *mapper) parked(i int, contact string) source.Parked {
	msg := m.messages[i]
	p := source.Parked{Contact: cmp.Or(contact, msg.contact), Message: msg.raw, Key: msg.raw}
	if m.tree.parse(msg.raw) != nil || len(m.tree) == 1 {
		return p
	}
	p.Key = cmp.Or(headOf(m.tree).messageID, msg.raw)
	text := []byte(msg.raw[:strings.LastIndexByte(msg.raw, '}')])
	for _, member := range [][2]string{
		{"type", m.request.typ}, {"messageId", msg.id}, {"sentAt", m.request.sentAt}, {"receivedAt", calendar.FormatTimestamp(m.arrival)},
	} {
		if key, value := member[0], member[1]; value != "" && idOf(m.tree.textAt(m.top(key))) == "" {
			quoted, _ := json.Marshal(value) // a text cannot fail
			text = fmt.Appendf(text, ",%q:%s", key, quoted)
		}
	}
	if m.shared != nil && len(m.request.context) <= maxParkedContextBytes && m.top("context") == absent {
		text = fmt.Appendf(text, `,"context":%s`, m.request.context)
	}
	p.Message = string(text) + "}"
	return p
}

// parkAliasesOfUsers keeps a key that a page publishes from joining two customers.
func (b *batch) parkAliasesOfUsers(ctx context.Context, w *source.Writer, src *catalog.Source) error {
	if len(b.previous) == 0 {
		return nil
	}
	var aliases []int
	var ids []string
	for i, id := range b.previous {
		aliases, ids = append(aliases, i), append(ids, id)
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
