package column

import (
	"math/bits"

	"github.com/musterdb/muster/storage/schema"
)

// Present says which cells of a run have a value: bit i for cell i. Nil: all of them. Cells without one become null.
type Present []uint64

// At says whether cell i has a value.
func (p Present) At(i int) bool { return p == nil || p[i>>6]>>(i&63)&1 != 0 }

// some returns the bits of n cells from cell `from` on, at most 64.
func (p Present) some(from, n int) uint64 {
	mask := ^uint64(0) >> (64 - n)
	if p == nil {
		return mask
	}
	word := p[from>>6] >> (from & 63)
	if have := 64 - from&63; have < n {
		word |= p[from>>6+1] << have
	}
	return word & mask
}

// AppendRun adds values of an integer kind or a BOOL, or dictionary codes of a TEXT, as SetInt and SetTextCode do one by
// one. As many at once as the encoding takes cost a nanosecond or two each.
func AppendRun[T int64 | uint32](c *Chunk, vals []T, present Present) {
	for at := 0; at < len(vals); {
		n := appendSome(c, vals, at, present)
		if n == 0 {
			if present.At(at) {
				c.appendOne(int64(vals[at]))
			} else {
				c.AppendNull()
			}
			n = 1
		}
		at += n
	}
}

func (c *Chunk) appendOne(v int64) {
	switch c.typ.Kind {
	case schema.KindBool:
		c.setBool(c.n, v != 0)
	case schema.KindText:
		c.SetTextCode(c.n, uint32(v))
	default:
		c.setInt(c.n, v)
	}
}

// appendSome adds values from `at` on, as many as fit the encoding and its memory as they are, and returns how many.
func appendSome[T int64 | uint32](c *Chunk, vals []T, at int, present Present) int {
	n := min(len(vals)-at, c.room())
	if n <= 0 {
		return 0
	}
	lo, hi, some := boundsOf(vals, at, n, present)
	if some && c.enc != Bits && (!c.fits(lo) || !c.fits(hi)) {
		for n = 0; !present.At(at+n) || c.fits(int64(vals[at+n])); n++ {
		}
		if n == 0 {
			return 0
		}
		lo, hi, some = boundsOf(vals, at, n, present)
	}
	for from := 0; from < n; from += 64 {
		k := min(64, n-from)
		putSome(c, c.n+from, vals[at+from:at+from+k], present.some(at+from, k))
	}
	if some {
		c.note(lo)
		c.note(hi)
	}
	c.grown(n, at, present)
	c.packInstants()
	return n
}

// room returns how many values can be added to the encoding's memory as it is, by appendSome.
func (c *Chunk) room() int {
	var room int
	switch c.enc {
	case Bits:
		return 8*len(c.data) - c.n
	case Narrow, Codes:
		room = len(c.data)/int(c.width) - c.n
	default:
		return 0
	}
	if c.ms != nil {
		room = min(room, len(c.ms)-c.n)
	}
	if c.n < histogramRows {
		room = min(room, histogramRows-1-c.n) // the next one makes the histogram, which setInt does
	}
	return room
}

// boundsOf returns the least and the greatest of n values from `at` on; some is false if none is present.
func boundsOf[T int64 | uint32](vals []T, at, n int, present Present) (lo, hi int64, some bool) {
	for ; n > 0 && !present.At(at); n-- {
		at++
	}
	if n == 0 {
		return 0, 0, false
	}
	first := vals[at]
	least, most := first, first
	for i, v := range vals[at : at+n] {
		if !present.At(at + i) {
			v = first
		}
		least, most = min(least, v), max(most, v)
	}
	return int64(least), int64(most), true
}

// putSome stores at most 64 values that fit from a row on; those without their bit in set are null, whose raw bits are 0.
func putSome[T int64 | uint32](c *Chunk, row int, vals []T, set uint64) {
	var raw [64]uint64
	switch {
	case c.enc == Bits:
		word := uint64(0)
		for i, v := range vals {
			word |= uint64(v) & 1 << i
		}
		orBits(view[uint64](c.data, len(c.data)/8), row, word&set)
		return
	case c.secs:
		for i, v := range vals {
			s := floorDiv(int64(v), 1000)
			if rest := int64(v) - s*1000; rest != 0 && set>>i&1 != 0 {
				c.putMS(row+i, uint16(rest))
			}
			raw[i] = uint64(s - c.base)
		}
	default:
		for i, v := range vals {
			raw[i] = uint64(int64(v) - c.base)
		}
	}
	some := raw[:len(vals)]
	if bits.OnesCount64(set) < len(vals) {
		for i := range some {
			some[i] &= -(set >> i & 1)
		}
	}
	c.putRaws(row, some)
	if c.hist != nil {
		for i, v := range some {
			c.hist[v&0xff] += uint32(set >> i & 1)
		}
	}
}

// orBits sets the bits of a word from bit `at` on.
func orBits(words []uint64, at int, word uint64) {
	words[at>>6] |= word << (at & 63)
	if over := word >> (64 - at&63); at&63 != 0 && over != 0 {
		words[at>>6+1] |= over
	}
}

// putRaws stores raw values from a row on.
func (c *Chunk) putRaws(row int, raw []uint64) {
	end := row + len(raw)
	switch c.width {
	case 1:
		putAll(c.data[row:end], raw)
	case 2:
		putAll(view[uint16](c.data, end)[row:], raw)
	case 4:
		putAll(view[uint32](c.data, end)[row:], raw)
	default:
		copy(view[uint64](c.data, end)[row:], raw)
	}
	if c.sketch.codes != nil {
		codeSome(&c.sketch, c.sketch.codes[row:end], raw)
	}
}

func putAll[R uint8 | uint16 | uint32](dst []R, raw []uint64) {
	for i := range dst {
		dst[i] = R(raw[i])
	}
}

// grown makes the chunk n rows longer, whose values were stored: cells of a run from `at` on.
func (c *Chunk) grown(n, at int, present Present) {
	nulls := 0
	for from := 0; present != nil && from < n; from += 64 {
		k := min(64, n-from)
		nulls += k - bits.OnesCount64(present.some(at+from, k))
	}
	if nulls > 0 && c.valid == nil {
		c.makeValid(c.n + n)
	}
	if c.valid != nil {
		c.valid = growTo(c.alloc, c.valid, (c.n+n+63)/64)
		for from := 0; from < n; from += 64 {
			orBits(c.valid, c.n+from, present.some(at+from, min(64, n-from)))
		}
	}
	c.nulls += nulls
	c.n += n
	c.syncBuffers()
}

// AddTexts adds n texts as SetText does one by one.
func (c *Chunk) AddTexts(n int, text func(i int) []byte, present Present) {
	i := 0
	for ; i < n && c.enc != Plain; i++ {
		if present.At(i) {
			c.SetText(c.n, text(i))
		} else {
			c.AppendNull()
		}
	}
	if i == n {
		return
	}
	if c.heap.dirty() {
		c.compactTexts(c.n)
	}
	c.reserve(c.n + n - i)
	for k := i; k < n; k++ {
		if present.At(k) {
			c.putText(c.n+k-i, text(k))
		}
	}
	c.grown(n-i, i, present)
}
