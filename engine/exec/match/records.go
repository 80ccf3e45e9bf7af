package match

import (
	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/schema"
)

// Effect is what writing a row would do to a record: a contact, an object or the row of a look-up.
type Effect = byte

// The effects.
const (
	Creates Effect = iota
	Changes
	Keeps     // the record has the row's values already
	Completes // the same, but the write that stored them was cut off, so the row must be sent
)

// contacts returns the effect of each row. contacts has the shard row of each, or NoContact.
func (s Shard) contacts(spec *Spec, part *change.Upsert, contacts []uint32) []Effect {
	effects := make([]Effect, len(contacts))
	for i, row := range contacts {
		if row != NoContact {
			effects[i] = Keeps
		}
	}
	for c := range part.Cols {
		col := &part.Cols[c]
		attr := spec.Columns[col.ID]
		h := hasher{typ: attr.Type, zone: s.Zone}
		chunks := s.View.AttrChunks(schema.AttrID(attr.ID))
		for i, row := range contacts {
			if effects[i] != Keeps {
				continue
			}
			if stored, at := column.CellAt(chunks, row); h.changesStored(col, i, stored, at) {
				effects[i] = Changes
			}
		}
	}
	return effects
}

// objects returns the effect of each row. contacts has the shard row of each, or NoContact.
func (s Shard) objects(spec *Spec, part *change.Objects, contacts []uint32) ([]Effect, error) {
	objects := search{Shard: s, event: spec.Event}
	ids, keyOfRow := newKeyTable(0, len(contacts)), make([]int32, len(contacts))
	for i, row := range contacts {
		keyOfRow[i] = noKey
		if row != NoContact {
			keyOfRow[i] = ids.add(key{row, xxh3.Hash(part.Objects.At(i))})
		}
	}
	if err := objects.byIdentity(ids, spec); err != nil {
		return nil, err
	}
	stored, err := objects.cells(spec)
	if err != nil {
		return nil, err
	}

	hitsOf := groupByKey(ids.end(), len(objects.hits), func(i int) int32 { return objects.hits[i].key })
	effects := make([]Effect, len(contacts))
	h := hasher{zone: s.Zone}
	for i, k := range keyOfRow {
		if k == noKey || len(hitsOf.at(k)) == 0 {
			continue
		}
		effects[i] = Keeps
		cells := stored.of(int(hitsOf.at(k)[0]))
		for c := range part.Props {
			col := &part.Props[c]
			h.typ = spec.Columns[col.ID].Type
			if h.changes(col, i, cells[col.ID]) {
				effects[i] = Changes
			}
		}
	}
	return effects, nil
}

// LookupRows returns the effect of each row on a look-up. The rows come as an upsert of their keys. value reads a column by its ID.
func LookupRows(spec *Spec, part *change.Upsert, has func(key string) bool, value func(key string, column uint32) schema.Value) []Effect {
	effects := make([]Effect, part.IDs.Len())
	var h hasher // it needs no zone, since the columns of look-ups keep their types
	for i := range effects {
		key := string(part.IDs.At(i))
		if !has(key) {
			continue
		}
		effects[i] = Keeps
		for c := range part.Cols {
			col := &part.Cols[c]
			h.typ = col.Type
			if h.changes(col, i, h.ofValue(value(key, spec.Columns[col.ID].ID))) {
				effects[i] = Changes
			}
		}
	}
	return effects
}

// changesStored is changes for value `at` of a chunk, which may be nil. A plain assignment needs no hashes.
func (h *hasher) changesStored(c *change.Column, i int, stored *column.Chunk, at int) bool {
	if c.Op(i) == change.OpSet && stored != nil && !stored.Null(at) && stored.Type() == c.Type && c.Type == h.typ {
		if c.Type.Kind == schema.KindText {
			return string(stored.TextIn(&h.buffer, at)) != string(c.Text(i))
		}
		if c.Ints != nil {
			return stored.Int(at) != c.Ints[i]
		}
	}
	return h.changes(c, i, h.ofStored(stored, at))
}

// changes says whether row i of a column would change a stored value.
func (h *hasher) changes(c *change.Column, i int, stored uint64) bool {
	switch c.Op(i) {
	case change.OpSkip:
		return false
	case change.OpFill:
		return stored == nullCell
	case change.OpSet, change.OpNull:
		return h.ofRow(c, i) != stored
	}
	return true
}
