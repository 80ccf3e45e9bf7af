package source

import (
	"cmp"
	"context"
	"math"
	"slices"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/marketing/identity"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// Messages arrive twice, late and out of order. The shards resolve that, in the same step in which they store the rows: the newest write of
// an attribute wins, a known message id is dropped, and so is a message that is not newer than its contact's tombstone. This file only
// attaches what they need for it, the times, positions and ids of change.Messages.

// Untimed stands for the time of a message that has none. Such a message counts as made when a shard applies it. Had the receiving node
// stamped it, clock skew could make it older than a statement that was acknowledged before it arrived.
const Untimed = math.MaxInt64

// The option order, and its values.
const (
	optionOrder    = "order"
	orderByTime    = "time"
	orderByArrival = "arrival" // each message overwrites, as a statement does
)

// attachMessageInfo marks the rows of a part as messages, with their times and ids.
func attachMessageInfo(src *catalog.Source, part change.Part, messages change.Messages) {
	// Events never overwrite, and under order = arrival the last to arrive wins. Earliest stays in both cases, so tombstones still apply.
	if _, isEvents := part.(*change.Track); isEvents || src.Options[optionOrder] == orderByArrival {
		messages.Times = nil
	}
	*change.MessagesOf(part) = messages
}

// attachRecordInfo is attachMessageInfo for a mapped part.
func (m *mapping) attachRecordInfo(p mappedPart) {
	messages := m.messagesOf(p)
	attachMessageInfo(m.src, p.Part, messages)
	// Even under order = arrival, a record that has waited must not overwrite those that arrived after it.
	if _, isEvents := p.Part.(*change.Track); !isEvents && m.block.Resending != nil && m.block.Resending.isAutomatic {
		change.MessagesOf(p.Part).Times = messages.Times
	}
}

// messagesOf computes the times and ids for the rows of a mapped part.
func (m *mapping) messagesOf(p mappedPart) change.Messages {
	events, isEvents := p.Part.(*change.Track)
	deletesContacts := m.src.Target == bind.ContactsTable && OnDelete(&m.src.SourceDefinition) == OnDeleteDelete
	messages := change.Messages{Times: make([]int64, len(p.rows)), Earliest: make([]int64, len(p.rows))}
	for i, r := range p.rows {
		messages.Times[i] = cmp.Or(r.time, Untimed)
		messages.Earliest[i] = messages.Times[i]
		switch {
		case isEvents:
			// An event from before a deletion must not bring its contact back, even if its record is newer.
			messages.Earliest[i] = min(messages.Earliest[i], events.Times[i])
		case deletesContacts && r.time != 0:
			// A tombstone wins a tie. But in a topic, a row that follows a deletion must count even if both have the same time.
			messages.Earliest[i]++
		}
		if r.isGuess {
			messages.Times[i] = identity.OldestWriteTime
		}
	}
	messages.IDs, messages.MayRepeat = m.recordIDs(p)
	messages.Positions = positionsOf(p.rows)
	messages.Nulls = m.nullsOf(len(p.rows), func(i int) []string { return p.rows[i].absentNulls })
	messages.Resent = messages.Positions != nil && m.block.Resending != nil
	if _, isContacts := p.Part.(*change.Upsert); isContacts && m.spec.provider != nil {
		messages.Positions = m.authorships(messages.Times)
	}
	// A write time for each object costs memory, so it is kept only with the option time or a preset, or if a record that waits for its
	// contact can be overtaken. A topic delivers objects in order anyway.
	mayBeOvertaken := m.src.Kind == catalog.Webhook && mayHaveWaiting(m.src)
	if _, isObjects := p.Part.(*change.Objects); isObjects && m.spec.time == nil && m.spec.provider == nil && !mayBeOvertaken {
		messages.Times = nil
	}
	return messages
}

// authorships marks messages as those of the preset's provider, whose null says only that it knows no value.
func (m *mapping) authorships(times []int64) []int64 {
	author := m.author()
	now := m.Now()
	positions := make([]int64, len(times))
	for i, time := range times {
		positions[i] = change.Authorship(author, min(time, now))
	}
	return positions
}

func (m *mapping) author() uint64 { return xxh3.HashString(m.src.Options[optionPreset]) }

// positionsOf returns the positions of some rows, or nil if none has one. A redirected row loses its own, which is that of another key.
func positionsOf(rows []row) (positions []int64) {
	for i, r := range rows {
		if r.position == 0 || r.merge != nil {
			continue
		}
		if positions == nil {
			positions = make([]int64, len(rows))
		}
		positions[i] = r.position
	}
	return positions
}

// recordIDs returns deduplication ids for webhook records that write attributes, or nil. Times alone do not detect a retry: its time may
// equal that of a later record, or lie in the future. Without times the same text may rightly come twice: on, off, on. The ids then
// drop nothing, but let an erasure know the records that its contact had.
func (m *mapping) recordIDs(p mappedPart) (_ []uint64, mayRepeat bool) {
	_, isContacts := p.Part.(*change.Upsert)
	hasTimes := m.spec.time != nil || m.spec.provider != nil
	mayRepeat = !hasTimes || m.src.Options[optionOrder] == orderByArrival
	if !isContacts || m.src.Kind != catalog.Webhook {
		return nil, false
	}
	// After the mapping has changed, the same record writes other values, and is not a duplicate.
	list := xxh3.HashString(m.src.Mapping)
	ids := make([]uint64, len(p.rows))
	for i, r := range p.rows {
		if r.time != 0 || mayRepeat {
			ids[i] = xxh3.HashSeed(withoutOrigin(p.records[r.record]), list+uint64(r.time)+uint64(r.element)) | 1
		}
	}
	return ids, mayRepeat
}

// markObjectDeletion marks a deletion of objects as a message. Unmarked, it would count as a statement made now, and a later record with an
// older time could not create the object again.
func (w *Writer) markObjectDeletion(src *catalog.Source, part change.Part) {
	attachMessageInfo(src, part, change.Messages{Earliest: slices.Repeat([]int64{Untimed}, change.PartRowCount(part))})
}

// KeepOrder has the shards of a base record the write times of attributes, if the source may write any. It must be called before the
// source's first message, which could otherwise overwrite a newer statement.
func (w *Writer) KeepOrder(ctx context.Context, sch *schema.Schema, d *catalog.SourceDefinition) error {
	writesAttributes := d.Kind == catalog.Tracking || d.Target == bind.ContactsTable || presetWritesAttributes(d)
	if !writesAttributes {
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

// keepOrderOfAll calls KeepOrder for all sources of a base. It covers those that were created before data format 10, which brought write times.
func (w *Writer) keepOrderOfAll(ctx context.Context, sch *schema.Schema) error {
	for _, src := range w.node.Catalog().Sources(sch.Base) {
		if err := w.KeepOrder(ctx, sch, &src.SourceDefinition); err != nil {
			return err
		}
	}
	return nil
}
