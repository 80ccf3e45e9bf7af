package tile

import (
	"slices"

	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/schema"
)

// Serials (schema.PropSerial) are stored as a property that a type gets with its first serial. They are no part of an event's content.

// Serial returns that of event i, or 0.
func (b Block) Serial(i int) uint64 {
	l := b.h.vectorOf(schema.PropSerial)
	switch {
	case l == nil || b.h.isNull(l, i):
		return 0
	case l.packed > 0:
		return uint64(l.base) + b.h.packedArray(l).At(i)
	}
	var serials column.Chunk
	b.PropInto(schema.PropSerial, &serials)
	return uint64(serials.Int(i))
}

func (b *Batch) hasSerials() bool {
	return slices.ContainsFunc(b.Props, func(c change.Column) bool { return c.ID == uint32(schema.PropSerial) })
}

// withSerials returns a type of the change with the property for serials.
func (tx *Tx) withSerials(t *eventType) *eventType {
	if _, has := t.info.slot(schema.PropSerial); has {
		return t
	}
	serial, _ := schema.PseudoProp(schema.PropSerial)
	info := *t.info
	info.props = append(slices.Clip(info.props), tx.newProp(serial))
	tx.types = slices.Clone(tx.types) // readers have the list
	t = findType(tx.types, info.id)
	t.info = &info
	return t
}

// NewSerial is a serial for a stored event.
type NewSerial struct {
	Row    uint32
	Event  Ref
	Serial uint64
}

// SetSerials gives stored events serials. It must stand alone in its change, and writes each block once that has one of them.
func (tx *Tx) SetSerials(all []NewSerial) {
	byBlock := map[Block][]NewSerial{}
	for _, s := range all {
		byBlock[s.Event.Block] = append(byBlock[s.Event.Block], s)
	}
	for b, some := range byBlock {
		first := some[0]
		d := tx.draft(tx.withSerials(findType(tx.types, first.Event.Event)), int(first.Row>>16))
		slot, _ := d.info.slot(schema.PropSerial)
		serials := values{slot: uint16(slot), kind: schema.KindKey, v: make([]int64, b.Len())}
		for i := range serials.v {
			serials.v[i] = int64(b.Serial(i))
		}
		for _, s := range some {
			serials.v[s.Event.Index] = int64(s.Serial)
		}
		for i, serial := range serials.v {
			if serial == 0 {
				serials.null(i, b.Len())
			}
		}
		tx.rewriteWith(d, d.find(first.Event.Time), []values{serials})
	}
}
