package tile

import (
	"slices"

	"github.com/musterdb/muster/storage/kernel"
)

// Events that would fill a block are never appended to it. Its final parts are planned from the times alone, and each event, stored
// or arriving, is then written once.

// blockPart is the events that lie in an aligned span, in their order. Those of the block are numbered first, then the arrivals.
type blockPart struct {
	span   uint32
	k      uint8
	events []uint32
}

// isFull says whether a block of 2^k seconds with n events must be split. Up to a width of 2^shortK seconds it may hold more.
func isFull(k, shortK uint8, n int) bool {
	if k <= shortK {
		return k > minK && n >= splitShortAt
	}
	return k > minK && n >= splitAt
}

// partsWith halves a block with some arrivals until none of its parts is full. It returns nil if the block stays whole.
func (s *scratch) partsWith(h *header, run arrivals) []blockPart {
	n := int(h.n) + len(run.events)
	if !isFull(h.k, 0, n) || h.has(flagMerged) && n < splitMergedAt {
		return nil
	}
	s.merged = resize(s.merged, n)
	arriving := s.merged[h.n:]
	pick(arriving, run.batch.Times, run.events)
	first, last := kernel.Bounds(arriving)
	if h.n > 0 {
		first, last = min(first, h.min), max(last, h.max)
	}
	// Whole seconds need no residuals once a block counts in seconds, so such events go there as soon as they can.
	shortK := uint8(maxKShort)
	if first%1000 == 0 && last%1000 == 0 || h.info.object {
		shortK = 0
	}
	if !isFull(h.k, shortK, n) {
		return nil
	}
	if h.n > 0 {
		copy(s.merged, h.times(&s.times))
	}
	s.halved = append(s.halved[:0], s.all(n)...)
	s.late = resize(s.late, n)
	return s.halve(nil, shortK, blockPart{h.span, h.k, s.halved})
}

// halve appends the final parts of a part, in the order of their spans. It reorders the part's events.
func (s *scratch) halve(dst []blockPart, shortK uint8, p blockPart) []blockPart {
	if len(p.events) == 0 {
		return dst
	}
	if !isFull(p.k, shortK, len(p.events)) {
		return append(dst, p)
	}
	k := p.k - 1
	second := p.span + 1<<(k-minK)
	middle := int64(second) << minK * 1000
	times, late, early := s.merged, s.late[:len(p.events)], 0
	for i, e := range p.events { // without a branch, because times may come in any order
		p.events[early], late[i-early] = e, e
		early += int(kernel.Bit(times[e] < middle))
	}
	copy(p.events[early:], late)
	dst = s.halve(dst, shortK, blockPart{p.span, k, p.events[:early]})
	return s.halve(dst, shortK, blockPart{second, k, p.events[early:]})
}

// split replaces block i by the parts that partsWith has planned for it and the arrivals.
func (tx *Tx) split(d *draft, i int, parts []blockPart, run arrivals) {
	h := d.blocks[i].h
	tx.s.index.drop(indexKey{d.key, h.span})
	blocks := make([]*header, len(parts))
	for j, part := range parts {
		blocks[j] = tx.buildPart(d, h, part, run)
	}
	tx.replace(d, i, blocks[0])
	for j := 1; j < len(blocks); j++ {
		d.insert(i+j, blocks[j])
	}
}

func (tx *Tx) buildPart(d *draft, h *header, part blockPart, run arrivals) *header {
	stored, _ := slices.BinarySearch(part.events, h.n)
	var srcs []source
	if stored > 0 {
		srcs = []source{{h, part.events[:stored]}}
	}
	sp := tx.specOf(d, part.span, part.k, srcs)
	own := arrivals{run.batch, run.cols, part.events[stored:]}
	if len(own.events) == 0 {
		return tx.build(d, sp, srcs)
	}
	for j, e := range own.events {
		own.events[j] = run.events[e-h.n]
	}
	sp.cap += len(own.events)
	sp.res = sp.res || own.haveRest(part.k)
	sp.ids = sp.ids || own.haveIDs()
	sp.vectors, _ = own.fitVectors(d.info, sp.vectors, stored > 0)
	g := tx.build(d, sp, srcs)
	tx.put(g, own)
	return g
}
