package tile

import (
	"slices"

	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/schema"
)

// Conversion fills a property that a type has since SetSchema with the values of one that it had before, which SetSchema
// may have dropped.
type Conversion struct {
	Event    schema.EventID
	From, To schema.PropID
	Values   *column.Converter
	Misfit   func(row uint32, v schema.Value) // of a value that does not fit, which becomes null
}

// Convert carries conversions out. It follows SetSchema and looks at the events as they are: nothing was appended or removed
// in the change before. Every block that has a value to convert is written anew.
func (tx *Tx) Convert(list []Conversion) {
	for len(list) > 0 {
		n := 1 // of one type, whose blocks are written once
		for n < len(list) && list[n].Event == list[0].Event {
			n++
		}
		t := findType(tx.types, list[0].Event)
		for c, tile := range t.tiles {
			if tile == nil {
				continue
			}
			d := tx.draft(t, c)
			for i := range tile.blocks {
				tx.convertBlock(d, i, list[:n])
			}
		}
		list = list[n:]
	}
}

// convertBlock writes block i anew with vectors for the values that conversions make of its own.
func (tx *Tx) convertBlock(d *draft, i int, list []Conversion) {
	h := d.blocks[i].h
	var made []values
	for k := range list {
		if from := h.vectorOf(list[k].From); from != nil {
			if v := h.converted(d, from, &list[k]); v != nil {
				made = append(made, *v)
			}
		}
	}
	if len(made) > 0 {
		tx.rewriteWith(d, i, made)
	}
}

// rewriteWith writes block i anew with all the values of some properties, in place of those that it has of them.
func (tx *Tx) rewriteWith(d *draft, i int, made []values) {
	h := d.blocks[i].h
	isMade := func(l vector) bool {
		return slices.ContainsFunc(made, func(v values) bool { return v.slot == l.slot })
	}
	all := tx.s.scr.all(int(h.n))
	src := source{h: h}
	sp := spec{span: h.span, k: h.k, cap: int(h.cap), ids: h.has(flagIDs), res: h.resw > 0}
	sp.vectors = slices.DeleteFunc(h.addVectors(d.info, nil), isMade)
	for k := range made {
		if s := made[k].stats(all); s.some {
			l := vector{slot: made[k].slot}
			l.fit(made[k].kind, s, true)
			sp.vectors = append(sp.vectors, l)
		}
	}
	slices.SortFunc(sp.vectors, func(a, b vector) int { return int(a.slot) - int(b.slot) })
	g := tx.newHeader(d.info, sp)
	tx.pending = append(tx.pending, g)
	tx.take(g, src)
	ls := g.vectorList()
	for j := range ls {
		if isMade(ls[j]) {
			tx.putVector(g, &ls[j], 0, made, tx.s.scr.all(int(h.n)))
		}
	}
	tx.replaceAndRepack(d, i, g)
}

// converted returns what a conversion makes of a vector's values, nil if all are null.
func (h *header) converted(d *draft, from *vector, c *Conversion) *values {
	slot, _ := d.info.slot(c.To)
	p := &d.info.props[slot]
	var chunk column.Chunk
	h.alias(from, &h.info.props[from.slot], &chunk, onHeap)
	out := &values{slot: uint16(slot), kind: p.typ.Kind, v: make([]int64, h.n)}
	some := false
	rows := h.rows()
	for e := range rows {
		if chunk.Null(e) {
			out.null(e, len(rows))
			continue
		}
		v, ok := c.Values.Row(&chunk, e)
		if !ok {
			c.Misfit(uint32(d.key.chunk)<<16|uint32(rows[e]), chunk.Value(e))
		}
		if !ok || v.Null() {
			out.null(e, len(rows))
			continue
		}
		out.v[e], some = column.Cell(v, p.texts, p.sets), true
	}
	if !some {
		return nil
	}
	return out
}
