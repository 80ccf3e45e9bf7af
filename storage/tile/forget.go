package tile

import (
	"math"
	"slices"

	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/schema"
)

// Forget takes the texts and sets that no event holds out of the properties' dictionaries, and
// writes blocks anew whose vectors have bounds that no value reaches. It must stand alone in its change: it
// looks at the events as they are.
func (tx *Tx) Forget() {
	tx.forgets = true
	for i := range tx.types {
		t := &tx.types[i]
		for c, tile := range t.tiles {
			if tile == nil {
				continue
			}
			for k, b := range tile.blocks {
				if tx.s.changedSinceForget(tile.changed[k]) && b.h.hasLooseBounds(t.info, &tx.s.scr.cells) {
					tx.tighten(tx.draft(t, c), k, b.h.tightVectors(t.info))
				}
			}
		}
	}
	for _, use := range dictUses(tx.types) {
		tx.sweepDict(use, column.SweepAll)
	}
}

// changedSinceForget takes the low bits of a commit, so it may be true of one that is very old.
func (s *Store) changedSinceForget(commit uint32) bool {
	return uint64(uint32(s.commits)-commit) <= s.commits-s.forgotAt
}

// hasLooseBounds says whether the bounds of some numbers tell of values that are gone.
func (h *header) hasLooseBounds(info *typeInfo, scratch *cells) bool {
	return slices.ContainsFunc(h.vectorList(), func(l vector) bool {
		p := &info.props[l.slot]
		if p.dropped || p.texts != nil || p.typ.Kind == schema.KindBool {
			return false
		}
		if l.flags&vectorNulls == 0 && p.typ.Kind != schema.KindFloat {
			lo, hi := h.boundsOfIntegers(&l, scratch)
			if lo == l.min && hi == l.max {
				return false
			}
		}
		var c column.Chunk
		h.alias(&l, p, &c, scratch.unpacked.allocate)
		s := chunkStats(&c, p.typ.Kind)
		return !s.some || l.min != s.min || l.max != s.max
	})
}

// tightVectors returns the vectors that a block would have if it were written now.
func (h *header) tightVectors(info *typeInfo) (vectors []vector) {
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
	}
	return vectors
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
