package tile

import (
	"math"

	"github.com/musterdb/muster/storage/kernel"
)

// source is events of one block to be written into another; sel nil takes all.
type source struct {
	h   *header
	sel []uint32
}

func (s source) len() int {
	if s.sel == nil {
		return int(s.h.n)
	}
	return len(s.sel)
}

// relayout returns a copy of a block in another shape of the same span.
func (tx *Tx) relayout(info *typeInfo, h *header, sp spec) *header {
	g := tx.newHeader(info, sp)
	tx.pending = append(tx.pending, g)
	if h.n > 0 {
		tx.take(g, source{h: h})
	}
	return g
}

// take appends a source's events to a block that has room and vectors for them.
func (tx *Tx) take(g *header, src source) {
	h := src.h
	scr := tx.s.scr
	sel := scr.selectionOf(src)
	at := int(g.n)
	g.n += uint32(len(sel.events))
	copySelected(g.rows()[at:], h.rows(), sel)
	if g.span == h.span && g.k == h.k {
		copySelected(g.t()[at:], h.t(), sel)
		g.takeRest(at, h, sel)
		g.bound(at, src, &scr.times)
	} else {
		g.takeTimes(at, h.times(&scr.times), sel.events)
	}
	if at == 0 && src.sel == nil {
		g.flags |= h.flags & flagUnsorted
	} else {
		g.noteOrder(at)
	}
	if ids := g.ids(); ids != nil {
		if from := h.ids(); from != nil {
			copySelected(ids[at:], from, sel)
		} else {
			clear(ids[at:])
		}
	}
	ls := g.vectorList()
	for i := range ls {
		scr.cells.copyVector(g, &ls[i], at, h, sel)
	}
}

// all returns 0, 1, …, n-1.
func (s *scratch) all(n int) []uint32 {
	for len(s.iota) < n {
		s.iota = append(s.iota, uint32(len(s.iota)))
	}
	return s.iota[:n]
}

func (g *header) takeRest(at int, h *header, sel selection) {
	switch {
	case g.resw == 2 && h.resw == 2:
		copySelected(g.res16()[at:], h.res16(), sel)
	case g.resw == 4 && h.resw == 4:
		copySelected(g.res32()[at:], h.res32(), sel)
	case g.resw == 2:
		clear(g.res16()[at:])
	case g.resw == 4:
		clear(g.res32()[at:])
	}
}

// bound keeps the block's bounds of time; whole blocks bring theirs.
func (g *header) bound(at int, src source, times *[]int64) {
	lo, hi := src.h.min, src.h.max
	if src.sel != nil {
		lo, hi = kernel.Bounds(g.times(times)[at:])
	}
	if at > 0 {
		lo, hi = min(lo, g.min), max(hi, g.max)
	}
	g.min, g.max = lo, hi
}

// takeTimes stores the selected times (ms) in the units of the block's span.
func (g *header) takeTimes(at int, times []int64, sel []uint32) {
	ts, start, unit, shift := g.t()[at:], g.start(), g.unit(), g.k-minK
	r16, r32 := g.res16(), g.res32()
	lo, hi := g.min, g.max
	if at == 0 {
		lo, hi = math.MaxInt64, math.MinInt64
	}
	for i, j := range sel {
		ms := times[j]
		lo, hi = min(lo, ms), max(hi, ms)
		t := (ms - start) / 1000 >> shift // a division by unit would take many times as long
		ts[i] = uint16(t)
		rest := ms - start - t*unit
		if r16 != nil {
			r16[at+i] = uint16(rest)
		} else if r32 != nil {
			r32[at+i] = uint32(rest)
		}
	}
	g.min, g.max = lo, hi
}

// combine lays out a block of some span that holds the events of sources; there must be one at least.
func (tx *Tx) combine(d *draft, span uint32, k uint8, srcs ...source) *header {
	return tx.build(d, tx.specOf(d, span, k, srcs), srcs)
}

// specOf returns the shape that the events of sources need in a block of some span.
func (tx *Tx) specOf(d *draft, span uint32, k uint8, srcs []source) spec {
	sp := spec{span: span, k: k}
	unit := int64(1000) << (k - minK)
	for _, s := range srcs {
		sp.cap += s.len()
		sp.ids = sp.ids || s.h.has(flagIDs)
		sp.res = sp.res || tx.anyRest(s, unit)
		sp.vectors = s.h.addVectors(d.info, sp.vectors)
	}
	for i := range sp.vectors {
		for _, s := range srcs {
			if s.h.vector(sp.vectors[i].slot) == nil {
				sp.vectors[i].flags |= vectorNulls
			}
		}
	}
	return sp
}

// build lays out a block, and copies the events of sources into it.
func (tx *Tx) build(d *draft, sp spec, srcs []source) *header {
	g := tx.newHeader(d.info, sp)
	tx.pending = append(tx.pending, g)
	for _, s := range srcs {
		tx.take(g, s)
	}
	return g
}

// anyRest says whether some time of a source is no whole number of units.
func (tx *Tx) anyRest(s source, unit int64) bool {
	if s.h.resw == 0 && s.h.unit() >= unit {
		return false
	}
	sel := s.sel
	if sel == nil {
		sel = tx.s.scr.all(int(s.h.n))
	}
	for _, i := range sel {
		if s.h.time(int(i))%unit != 0 {
			return true
		}
	}
	return false
}

// addVectors widens vectors, sorted by slot, for the values of another block; dropped properties are left out.
func (h *header) addVectors(info *typeInfo, vectors []vector) []vector {
	for _, l := range h.vectorList() {
		if info.props[l.slot].dropped {
			continue
		}
		i := 0
		for i < len(vectors) && vectors[i].slot < l.slot {
			i++
		}
		if i == len(vectors) || vectors[i].slot != l.slot {
			vectors = append(vectors, vector{})
			copy(vectors[i+1:], vectors[i:])
			vectors[i] = l
			vectors[i].packed = 0
			continue
		}
		s := stats{min: l.min, max: l.max, some: !l.empty(), nulls: l.flags&vectorNulls != 0}
		vectors[i].fit(info.props[l.slot].typ.Kind, s, false)
	}
	return vectors
}
