package tile

import (
	"math"

	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/schema"
)

// Forget takes the texts and sets that no event holds out of the properties' dictionaries, and
// writes blocks anew whose vectors have bounds that no value reaches. It must stand alone in its change: it
// looks at the events as they are. It looks at all of them.
func (tx *Tx) Forget() {
	for i := range tx.types {
		t := &tx.types[i]
		for c, tile := range t.tiles {
			if tile == nil {
				continue
			}
			for b := range tile.blocks {
				if vectors, loose := tile.blocks[b].h.tightVectors(t.info); loose {
					tx.tighten(tx.draft(t, c), b, vectors)
				}
			}
		}
	}
	for _, use := range dictUses(tx.types) {
		tx.sweepDict(use, column.SweepAll)
	}
}

// tightVectors returns the vectors that a block would have if it were written now, and whether bounds of one
// that it has tell of values that are gone.
func (h *header) tightVectors(info *typeInfo) (vectors []vector, loose bool) {
	for _, l := range h.vectorList() {
		p := &info.props[l.slot]
		if p.dropped {
			continue
		}
		var c column.Chunk
		h.alias(&l, p, &c, onHeap)
		s := chunkStats(&c, p.typ.Kind)
		fresh := vector{slot: l.slot}
		if s.some {
			fresh.fit(p.typ.Kind, s, true)
			vectors = append(vectors, fresh)
		}
		number := p.typ.Kind != schema.KindText && p.typ.Kind != schema.KindSet && p.typ.Kind != schema.KindBool
		loose = loose || number && (!s.some || l.min != s.min || l.max != s.max)
	}
	return vectors, loose
}

// chunkStats describes all values of a vector.
func chunkStats(c *column.Chunk, kind schema.Kind) stats {
	v := values{kind: kind, v: make([]int64, c.Len())}
	all := make([]uint32, c.Len())
	for i := range all {
		all[i] = uint32(i)
		switch {
		case c.Null(i):
			v.null(i, c.Len())
		case kind == schema.KindFloat:
			v.v[i] = int64(math.Float64bits(c.Float(i)))
		case kind == schema.KindText || kind == schema.KindSet:
			v.v[i] = int64(c.DictCode(i))
		default:
			v.v[i] = c.Int(i)
		}
	}
	return v.stats(all)
}

// tighten writes block i anew with other vectors.
func (tx *Tx) tighten(d *draft, i int, vectors []vector) {
	h := d.blocks[i].h
	src := source{h: h}
	sp := spec{span: h.span, k: h.k, cap: int(h.n), ids: h.has(flagIDs), res: tx.anyRest(src, h.unit()), vectors: vectors}
	g := tx.newHeader(d.info, sp)
	tx.pending = append(tx.pending, g)
	tx.take(g, src)
	tx.replaceAndRepack(d, i, g)
}
