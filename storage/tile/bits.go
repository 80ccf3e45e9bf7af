package tile

import (
	"slices"
	"sync/atomic"
)

// Validity and BOOL values are bits, so the next event of a block may go into a word that readers see. A small block is copied for
// that. A large one is copied once, and gets flagOpenBits: from then on the writer sets the later bits of that word in place, and
// readers get a copy of the bits without them. So an event costs the same however large its block has grown.

// openBitsAt is the number of events from which copying a block for each write costs more than copying its bits for each read.
const openBitsAt = 512

func (l *vector) hasBits() bool { return l.width == widthBits || l.flags&vectorNulls != 0 }

// hidesNextBit says whether the bits of the next event can be written without a reader taking them for the block's.
func (h *header) hidesNextBit() bool { return h.n&63 == 0 || h.has(flagOwnMem|flagOpenBits) }

// bits returns the bits of the block's events at an offset. The rest of the last word is zero.
func (h *header) bits(off uint32) []uint64 {
	words := h.words(off)[:(h.n+63)/64]
	if !h.has(flagOpenBits) || h.n&63 == 0 {
		return words
	}
	last := len(words) - 1
	return append(slices.Clip(words[:last]), atomic.LoadUint64(&words[last])&(1<<(h.n&63)-1))
}

// validity returns the bits of the values that are not null, or nil if the vector has none.
func (h *header) validity(l *vector) []uint64 {
	if l.flags&vectorNulls == 0 {
		return nil
	}
	return h.bits(l.voff)
}

func (h *header) isNull(l *vector, i int) bool {
	return l.flags&vectorNulls != 0 && atomic.LoadUint64(&h.words(l.voff)[i>>6])>>(i&63)&1 == 0
}

// storeBits writes bits from place `at` on and clears the rest of the last word.
func storeBits[T uint8 | uint64](words []uint64, at int, src []T) {
	if len(src) == 0 {
		return
	}
	first := at >> 6
	flush := func(i int, w uint64) {
		if i == first { // readers may load it meanwhile
			atomic.StoreUint64(&words[i], w)
		} else {
			words[i] = w
		}
	}
	w := words[first] & (1<<(at&63) - 1)
	for i, v := range src {
		p := at + i
		w |= uint64(v&1) << (p & 63)
		if p&63 == 63 {
			flush(p>>6, w)
			w = 0
		}
	}
	if end := at + len(src); end&63 != 0 {
		flush(end>>6, w)
	}
}
