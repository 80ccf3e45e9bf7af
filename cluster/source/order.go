package source

import (
	"cmp"
	"context"
	"math"
	"slices"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// Messages come twice, late and out of order. The shards decide which of their rows count (change.Messages), in the same step in
// which they store them. A source only says when each message was made.

// Untimed is the earliest time of a message that has no time of its own. It counts as made when a shard stores it, so that no
// difference between the clocks of two nodes can make it older than a statement that was answered before it came.
const Untimed = math.MaxInt64

// The option order, and its values.
const (
	optionOrder    = "order"
	orderByTime    = "time"
	orderByArrival = "arrival" // each message overwrites, as a statement does
)

// describe has the shards treat the rows of a part as messages of a source. During an upgrade they are plain rows.
func (w *Writer) attachMessageInfo(src *catalog.Source, part change.Part, messages change.Messages) {
	if !w.node.KnowsOrder() {
		return
	}
	if _, isEvents := part.(*change.Track); isEvents || src.Options[optionOrder] == orderByArrival {
		messages.Times = nil
	}
	*change.MessagesOf(part) = messages
}

// messagesOf returns when the rows of a mapped part were made.
func (m *mapping) messagesOf(p mappedPart) change.Messages {
	events, isEvents := p.Part.(*change.Track)
	// A topic that deletes contacts has its own order: a row that follows a deletion counts, even if both have one time.
	deletesContacts := m.src.Target == bind.ContactsTable && OnDelete(&m.src.SourceDefinition) == OnDeleteDelete
	messages := change.Messages{Times: make([]int64, len(p.rows)), Earliest: make([]int64, len(p.rows))}
	for i, r := range p.rows {
		messages.Times[i] = cmp.Or(r.time, Untimed)
		messages.Earliest[i] = messages.Times[i]
		switch {
		case isEvents:
			messages.Earliest[i] = min(messages.Earliest[i], events.Times[i])
		case deletesContacts && r.time != 0:
			messages.Earliest[i]++
		}
		if _, isContacts := p.Part.(*change.Upsert); isContacts && r.redirected {
			messages.Times[i] = oldestWriteTime
		}
	}
	messages.IDs = m.recordIDs(p)
	// The write time of an object takes memory, so it is noted only for a source that names one or has a preset. A topic has them in order anyway.
	if _, isObjects := p.Part.(*change.Objects); isObjects && m.spec.time == nil && m.spec.provider == nil {
		messages.Times = nil
	}
	return messages
}

// recordIDs returns the ids by which contacts know the posted records that come again, or nil. A record's time does not tell: it may
// equal that of a later one, or lie ahead. Only a record with a time has an id, since others may rightly come twice: on, off, on.
func (m *mapping) recordIDs(p mappedPart) []uint64 {
	_, isContacts := p.Part.(*change.Upsert)
	hasTimes := m.spec.time != nil || m.spec.provider != nil
	if !isContacts || !hasTimes || m.src.Kind != catalog.Webhook || m.src.Options[optionOrder] == orderByArrival {
		return nil
	}
	list := xxh3.HashString(m.src.Mapping) // under another list the record brings other values
	ids := make([]uint64, len(p.rows))
	for i, r := range p.rows {
		if r.time != 0 {
			ids[i] = xxh3.HashSeed(withoutOrigin(p.records[r.record]), list+uint64(r.time)+uint64(r.element)) | 1
		}
	}
	return ids
}

// describeObjectDeletion keeps a source's deletion of objects from counting as a statement, which no older record could follow.
func (w *Writer) markObjectDeletion(src *catalog.Source, part change.Part) {
	w.attachMessageInfo(src, part, change.Messages{Earliest: slices.Repeat([]int64{Untimed}, change.PartRowCount(part))})
}

// KeepOrder has the shards of a base note when attributes are written, if a source may write some. They must do so before its
// first message comes, which may be older than a statement.
func (w *Writer) KeepOrder(ctx context.Context, sch *schema.Schema, d *catalog.SourceDefinition) error {
	writesAttributes := d.Kind == catalog.Tracking || d.Target == bind.ContactsTable || presetWritesAttributes(d)
	if !writesAttributes || !w.node.KnowsOrder() {
		return nil
	}
	if _, told := w.keepingOrder.Load(sch.Base); told {
		return nil
	}
	_, err := w.apply(ctx, sch, &change.KeepOrder{})
	if err == nil {
		w.keepingOrder.Store(sch.Base, true)
	}
	return err
}

// keepOrderOfAll is KeepOrder for the sources that were made before the cluster knew of order.
func (w *Writer) keepOrderOfAll(ctx context.Context, sch *schema.Schema) error {
	for _, src := range w.node.Catalog().Sources(sch.Base) {
		if err := w.KeepOrder(ctx, sch, &src.SourceDefinition); err != nil {
			return err
		}
	}
	return nil
}

// mention is what a message says of a contact, as far as an erasure is concerned.
type contactRef struct {
	contact  string
	earliest int64 // as change.Messages.Earliest; 0 if it is not known
}

// erased says of each of some mentions whether its contact is suppressed, or was deleted later. It is for what a source keeps
// outside the base, where no shard would drop it.
func (w *Writer) wereErased(ctx context.Context, sch *schema.Schema, refs []contactRef) ([]bool, error) {
	ids := make([]string, len(refs))
	for i, c := range refs {
		ids[i] = c.contact
	}
	deletions, err := w.node.Deletions(ctx, sch, slices.DeleteFunc(ids, func(id string) bool { return !ValidID(id) }))
	if err != nil {
		return nil, err
	}
	suppressions := w.node.Catalog().Suppressions(sch.Base)
	erased := make([]bool, len(refs))
	for i, c := range refs {
		deletion, deleted := deletions[c.contact]
		switch {
		case suppressions.Has("id", []byte(c.contact)):
			erased[i] = true
		case c.earliest == 0:
			erased[i] = deleted && !deletion.Returned
		default:
			erased[i] = deleted && c.earliest <= deletion.At
		}
	}
	return erased, nil
}
