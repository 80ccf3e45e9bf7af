package tile

import (
	"math"

	"github.com/musterdb/muster/storage/kernel"
)

// cells is some values of one property between two places: what a vector stores, widened.
type cells struct {
	v  []uint64 // stored values: value - base
	ok []uint8  // 1 where not null

	unpacked buffer
}

func resize[T any](s []T, n int) []T {
	if cap(s) < n {
		return make([]T, n, n+n/2)
	}
	return s[:n]
}

func (c *cells) resize(n int) {
	c.v, c.ok = resize(c.v, n), resize(c.ok, n)
}

// load reads the selected events' values of a vector; a nil vector is all null.
func (c *cells) load(h *header, l *vector, sel []uint32) {
	c.resize(len(sel))
	if l == nil {
		clear(c.v)
		clear(c.ok)
		return
	}
	loadValues(c.v, h.unpacked(l, c.unpacked.allocate), l.width, sel)
	if l.flags&vectorNulls != 0 {
		loadBits(c.ok, h.validity(l), sel)
	} else {
		for i := range c.ok {
			c.ok[i] = 1
		}
	}
}

func pick[T any](dst, src []T, sel []uint32) {
	for i, j := range sel {
		dst[i] = src[j]
	}
}

func widen[T uint8 | uint16 | uint32](dst []uint64, src []T, sel []uint32) {
	for i, j := range sel {
		dst[i] = uint64(src[j])
	}
}

func narrow[T uint8 | uint16 | uint32 | uint64](dst []T, src []uint64) {
	dst = dst[:len(src)]
	for i, v := range src {
		dst[i] = T(v)
	}
}

func loadBits(dst []uint8, words []uint64, sel []uint32) {
	for i, j := range sel {
		dst[i] = uint8(words[j>>6] >> (j & 63) & 1)
	}
}

// words returns the bits at an offset, as many words as the capacity takes.
func (h *header) words(off uint32) []uint64 {
	return sliceAt[uint64](h, int(off)*8, (int(h.cap)+63)/64)
}

func loadValues(dst, words []uint64, width uint8, sel []uint32) {
	switch width {
	case 0:
		clear(dst)
	case 1:
		widen(dst, kernel.Lanes[uint8](words), sel)
	case 2:
		widen(dst, kernel.Lanes[uint16](words), sel)
	case 4:
		widen(dst, kernel.Lanes[uint32](words), sel)
	case 8:
		pick(dst, words, sel)
	case widthBits:
		for i, j := range sel {
			dst[i] = words[j>>6] >> (j & 63) & 1
		}
	}
}

// store writes cells from event `at` on. The block's memory there must belong to the writer; see hidesNextBit.
func (c *cells) store(h *header, l *vector, at int) {
	end := at + len(c.v)
	off := int(l.off) * 8
	switch l.width {
	case 1:
		narrow(sliceAt[uint8](h, off, end)[at:], c.v)
	case 2:
		narrow(sliceAt[uint16](h, off, end)[at:], c.v)
	case 4:
		narrow(sliceAt[uint32](h, off, end)[at:], c.v)
	case 8:
		copy(sliceAt[uint64](h, off, end)[at:], c.v)
	case widthBits:
		storeBits(h.words(l.off), at, c.v)
	}
	if l.flags&vectorNulls != 0 {
		storeBits(h.words(l.voff), at, c.ok)
	}
}

// rebase turns values stored over one base into values over another and makes null cells 0.
func (c *cells) rebase(from, to int64) {
	d := uint64(from) - uint64(to)
	for i := range c.v {
		c.v[i] = (c.v[i] + d) * uint64(c.ok[i])
	}
}

// fitFloat keeps the bounds of a FLOAT vector, whose values are stored as they are.
func (l *vector) fitFloat(s stats) {
	l.width = 8
	if l.empty() || floatOf(s.min) < floatOf(l.min) {
		l.min = s.min
	}
	if l.empty() || floatOf(s.max) > floatOf(l.max) {
		l.max = s.max
	}
}

func floatOf(b int64) float64 { return math.Float64frombits(uint64(b)) }
