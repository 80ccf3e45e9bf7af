package tile

import "github.com/musterdb/muster/storage/kernel"

// selection is events of a block, in the order in which they are to be copied.
type selection struct {
	events []uint32
	ranges []eventRange // the same events; nil if ranges would be too short to pay
}

// eventRange is n consecutive events.
type eventRange struct{ from, n int }

// minMeanRange is the mean length from which copying ranges beats copying events.
const minMeanRange = 16

// selectionOf returns the events of a source, valid until the next call.
func (s *scratch) selectionOf(src source) selection {
	s.ranges = s.ranges[:0]
	if src.sel == nil {
		s.ranges = append(s.ranges, eventRange{0, int(src.h.n)})
		return selection{s.all(int(src.h.n)), s.ranges}
	}
	for rest := src.sel; len(rest) > 0; {
		if len(s.ranges)*minMeanRange > len(src.sel) {
			return selection{events: src.sel}
		}
		n := 1
		for n < len(rest) && rest[n] == rest[0]+uint32(n) {
			n++
		}
		s.ranges = append(s.ranges, eventRange{int(rest[0]), n})
		rest = rest[n:]
	}
	return selection{src.sel, s.ranges}
}

func copySelected[T any](dst, src []T, sel selection) {
	if sel.ranges == nil {
		pick(dst, src, sel.events)
		return
	}
	copyRanges(dst, src, sel.ranges, 1)
}

// copyRanges copies events that have so many elements each.
func copyRanges[T any](dst, src []T, ranges []eventRange, each int) {
	for _, r := range ranges {
		copy(dst, src[r.from*each:][:r.n*each])
		dst = dst[r.n*each:]
	}
}

// copyBitRanges writes bits from place `at` on, and clears the rest of the last word. A nil src has all bits set.
func copyBitRanges(dst []uint64, at int, src []uint64, ranges []eventRange) {
	for _, r := range ranges {
		for from, end := r.from, r.from+r.n; from < end; {
			n := min(end-from, 64-from&63, 64-at&63)
			piece := uint64(1)<<n - 1
			if src != nil {
				piece &= src[from>>6] >> (from & 63)
			}
			dst[at>>6] = dst[at>>6]&(1<<(at&63)-1) | piece<<(at&63)
			from += n
			at += n
		}
	}
}

// copyVector appends h's values of a property to l, a vector of g that has `at` events. Of a packed l it writes only the validity
// bits, and sel must have ranges.
func (c *cells) copyVector(g *header, l *vector, at int, h *header, sel selection) {
	from := h.vector(l.slot)
	switch {
	case l.packed > 0:
	case from == nil || sel.ranges == nil || from.width != l.width || from.base != l.base:
		c.load(h, from, sel.events)
		if from != nil && from.base != l.base {
			c.rebase(from.base, l.base)
		}
		c.store(g, l, at)
		return
	case l.width == widthBits:
		copyBitRanges(g.words(l.off), at, h.words(from.off), sel.ranges)
	case l.width > 0:
		values := kernel.Lanes[uint8](h.unpacked(from, c.unpacked.allocate))
		copyRanges(g.vectorBytes(l)[at*int(l.width):], values, sel.ranges, int(l.width))
	}
	if l.flags&vectorNulls != 0 {
		copyBitRanges(g.words(l.voff), at, h.validity(from), sel.ranges)
	}
}
