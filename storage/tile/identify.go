package tile

import (
	"strconv"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/schema"
)

// Identify gives each event of a type that has a value of the property that value as its id. Events that then repeat each
// other all stay. It follows SetSchema, and writes every block anew that has the property.
func (tx *Tx) Identify(event schema.EventID, prop schema.PropID) {
	tx.changeIDs(event, prop, func(_, ofValue uint64) uint64 { return ofValue })
}

// Unidentify takes the id from each event of a type whose id is its value of the property. It follows SetSchema.
func (tx *Tx) Unidentify(event schema.EventID, prop schema.PropID) {
	tx.changeIDs(event, prop, func(id, ofValue uint64) uint64 {
		if id == ofValue {
			return 0
		}
		return id
	})
}

// newID returns the id of an event, given the one that it has and the one that its value of a property stands for. 0 is none.
type newID func(id, ofValue uint64) uint64

// changeIDs gives a new id to each event of a type that has a value of the property.
func (tx *Tx) changeIDs(event schema.EventID, prop schema.PropID, change newID) {
	t := findType(tx.types, event)
	for c, tile := range t.tiles {
		if tile == nil {
			continue
		}
		d := tx.draft(t, c)
		for i := range d.blocks {
			tx.identifyBlock(d, i, prop, change)
		}
		tx.s.dropIDs(d.key) // both would lack the new ids
		tx.s.index.dropTile(d.key)
	}
}

func (tx *Tx) identifyBlock(d *draft, i int, prop schema.PropID, change newID) {
	h := d.blocks[i].h
	from := h.vectorOf(prop)
	if from == nil {
		return
	}
	g := tx.relayout(d.info, h, spec{span: h.span, k: h.k, cap: int(h.cap), ids: true, res: h.resw > 0, vectors: h.addVectors(d.info, nil)})
	var values column.Chunk
	p := &h.info.props[from.slot]
	h.alias(from, p, &values, onHeap)
	ids := g.ids()
	for e := range ids {
		switch {
		case values.Null(e):
		case p.typ.Kind == schema.KindText:
			ids[e] = change(ids[e], xxh3.Hash(values.Text(e)))
		default:
			ids[e] = change(ids[e], IDOfNumber(p.typ.Kind, values.Int(e)))
		}
	}
	tx.replaceAndRepack(d, i, g)
}

// IDOfNumber returns the id of an event whose ID is an INT or a KEY. Every id is the hash of a text, and a KEY is that already.
func IDOfNumber(kind schema.Kind, n int64) uint64 {
	if kind == schema.KindKey {
		return uint64(n)
	}
	var digits [20]byte
	return xxh3.Hash(strconv.AppendInt(digits[:0], n, 10))
}
