// Package kernel owns the inner loops of evaluation: slices in, 64-bit words out, no branch on data where
// one can be avoided, no error, no allocation. It knows nothing of columns, nulls or plans; callers decide
// what the bits mean.
//
// Bit i of an answer is bit i&63 of word i>>6. Every function that writes words writes exactly
// Words(len(x)) of them and leaves the bits beyond len(x) zero. Slices that are too short are a
// programmer's error and panic.
//
// The compares and accumulators come in one version per width, made by gen from one template each. There is a
// portable version of everything; dispatch.go chooses at start what the CPU does faster, which asm writes. Build
// with the tag noasm to leave that out.
package kernel

import "math/bits"

//go:generate go run ./gen
//go:generate go run ./asm -pkg kernel -out zsimd_amd64.s -stubs zsimd_amd64.go

// Rows is the number of rows that one chunk holds at most; a row is a uint16, so that indexing an array
// of Rows by a row needs no bounds check.
const Rows = 1 << 16

// RowWords is the number of words that hold a bit for each of Rows rows.
const RowWords = Rows / 64

// Table8 is a set of one-byte codes; its zero value is empty.
type Table8 struct {
	has    [256]uint8   // 1 or 0
	halves [2][16]uint8 // the same in a bit each: bit c>>4&7 of byte c&15 of half c>>7

	// The codes again, where no more than two have the same lowest four bits and none is from 128 on: a code is in
	// the set if it is what stands at its lowest bits.
	pairs [2][16]uint8
	taken [16]uint8 // places of pairs
	many  bool      // there are more
}

// Add puts a code into the set.
func (t *Table8) Add(c uint8) {
	if t.has[c] == 1 {
		return
	}
	t.has[c] = 1
	t.halves[c>>7][c&15] |= 1 << (c >> 4 & 7)
	low := c & 15
	if c >= 128 || t.taken[low] == 2 {
		t.many = true
		return
	}
	t.pairs[t.taken[low]][low] = c
	t.taken[low]++
}

// byLow returns the pairs with something that is no code of its place where none is, and how many tables of them are
// needed; 0 if there are too many codes.
func (t *Table8) byLow() (pairs [2][16]uint8, tables int) {
	if t.many {
		return pairs, 0
	}
	pairs, tables = t.pairs, 1
	for i := t.taken[0]; i < 2; i++ {
		pairs[i][0] = 1 // 0 would be code 0, and is right at all other places
	}
	if pairs[1] != [16]uint8{1} {
		tables = 2
	}
	return pairs, tables
}

// MostFew is the number of codes that a Table16 holds at most.
const MostFew = 8

// Table16 is a set of up to MostFew two-byte codes; its zero value is empty.
type Table16 struct {
	n       int
	nibbles [4][16]uint8 // by nibble, lowest first: a bit for each code that has it there
}

// Add puts a code into the set, which must have room.
func (t *Table16) Add(c uint16) {
	bit := uint8(1) << t.n // 0 beyond MostFew codes
	if bit == 0 {
		panic("kernel: a Table16 has no room")
	}
	t.n++
	for i := range t.nibbles {
		t.nibbles[i][c>>(4*i)&15] |= bit
	}
}

func (t *Table16) has(c uint16) bool {
	return t.nibbles[0][c&15]&t.nibbles[1][c>>4&15]&t.nibbles[2][c>>8&15]&t.nibbles[3][c>>12] != 0
}

// Words returns how many words hold n bits.
func Words(n int) int { return (n + 63) >> 6 }

// Fill sets the first n bits of out and clears the rest of the last word.
func Fill(out []uint64, n int) {
	out = out[:Words(n)]
	for i := range out {
		out[i] = ^uint64(0)
	}
	Trim(out, n)
}

// Trim clears the bits of the last word that lie beyond bit n.
func Trim(out []uint64, n int) {
	if n&63 != 0 {
		out[n>>6] &= 1<<(n&63) - 1
	}
}

// And sets dst = dst AND x.
func And(dst, x []uint64) { active.and(dst, x[:len(dst)]) }

func andGo(dst, x []uint64) {
	x = x[:len(dst)]
	for i := range dst {
		dst[i] &= x[i]
	}
}

// AndNot sets dst = dst AND NOT x.
func AndNot(dst, x []uint64) { active.andNot(dst, x[:len(dst)]) }

func andNotGo(dst, x []uint64) {
	x = x[:len(dst)]
	for i := range dst {
		dst[i] &^= x[i]
	}
}

// Or sets dst = dst OR x.
func Or(dst, x []uint64) { active.or(dst, x[:len(dst)]) }

func orGo(dst, x []uint64) {
	x = x[:len(dst)]
	for i := range dst {
		dst[i] |= x[i]
	}
}

// NotOf sets dst = NOT x over n bits.
func NotOf(dst, x []uint64, n int) {
	dst = dst[:Words(n)]
	x = x[:len(dst)]
	for i := range dst {
		dst[i] = ^x[i]
	}
	Trim(dst, n)
}

// Any says whether a bit is set.
func Any(x []uint64) bool {
	for len(x) >= 8 {
		s := x[:8:8]
		if s[0]|s[1]|s[2]|s[3]|s[4]|s[5]|s[6]|s[7] != 0 {
			return true
		}
		x = x[8:]
	}
	for _, w := range x {
		if w != 0 {
			return true
		}
	}
	return false
}

// Count returns the number of bits set.
func Count(x []uint64) int { return active.count(x) }

func countGo(x []uint64) int {
	n := 0
	for len(x) >= 4 {
		s := x[:4:4]
		n += bits.OnesCount64(s[0]) + bits.OnesCount64(s[1]) + bits.OnesCount64(s[2]) + bits.OnesCount64(s[3])
		x = x[4:]
	}
	for _, w := range x {
		n += bits.OnesCount64(w)
	}
	return n
}

// AndCount returns the number of bits set in x AND y.
func AndCount(x, y []uint64) int { return active.andCount(x, y[:len(x)]) }

func andCountGo(x, y []uint64) int {
	y = y[:len(x)]
	n := 0
	for i, w := range x {
		n += bits.OnesCount64(w & y[i])
	}
	return n
}

// AndNotCount returns the number of bits set in x AND NOT y.
func AndNotCount(x, y []uint64) int { return active.andNotCount(x, y[:len(x)]) }

func andNotCountGo(x, y []uint64) int {
	y = y[:len(x)]
	n := 0
	for i, w := range x {
		n += bits.OnesCount64(w &^ y[i])
	}
	return n
}

// AppendRows appends the numbers of the bits set in x, in rising order. x holds at most Rows bits, few of them set:
// AppendRowsFrom is faster for many.
func AppendRows(dst []uint16, x []uint64) []uint16 { return appendRows(dst, x, 0) }

func appendRows[T uint16 | uint32](dst []T, x []uint64, first T) []T {
	for i, w := range x {
		for ; w != 0; w &= w - 1 {
			dst = append(dst, first+T(i<<6+bits.TrailingZeros64(w)))
		}
	}
	return dst
}

func setRowsGo(out *[RowWords]uint64, rows []uint16) {
	for _, r := range rows {
		out[r>>6] |= 1 << (r & 63)
	}
}
