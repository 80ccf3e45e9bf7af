package aggregate

import (
	"encoding/binary"
	"math/bits"

	"github.com/musterdb/muster/storage/kernel"
)

// This file has the aggregation kernels for dense grouping, where a small integer code identifies each row's group. Result
// slices are indexed by code. mask is a bitmap of the rows to add; nil selects all.

// Code is a stored code. Word is a stored integer.
type (
	Code interface{ ~uint8 | ~uint16 }
	Word interface {
		~uint8 | ~uint16 | ~uint32 | ~int64
	}
)

// CountCodes counts the rows of each code.
func CountCodes[C Code](n []uint64, codes []C, mask []uint64) {
	if shouldUseLanes(codes, len(n), mask) {
		countInLanes(n, codes, mask)
		return
	}
	if mask == nil {
		countAll(n, codes)
		return
	}
	for w, word := range mask {
		if word == 0 {
			continue
		}
		part := codes[w<<6 : min(w<<6+64, len(codes))]
		if word == ^uint64(0) {
			countAll(n, part)
			continue
		}
		for ; word != 0; word &= word - 1 {
			n[part[bits.TrailingZeros64(word)]]++
		}
	}
}

// countAll reads four codes before it counts one, since a load may have to wait for the addresses of all stores before it.
func countAll[C Code](n []uint64, codes []C) {
	for i := 0; i < len(codes)-3; i += 4 {
		c0 := codes[i]
		c1 := codes[i+1]
		c2 := codes[i+2]
		c3 := codes[i+3]
		n[c0]++
		n[c1]++
		n[c2]++
		n[c3]++
	}
	for _, c := range codes[len(codes)&^3:] {
		n[c]++
	}
}

// CountSum keeps a count and a sum together, so that an update touches one cache line.
type CountSum struct {
	N   uint64
	Sum int64
}

// SumCodes counts the rows of each code and sums base + value. maxAbs bounds the magnitude of base + value. The caller
// guarantees that no sum overflows 64 bits.
func SumCodes[C Code, V Word](sums []CountSum, codes []C, values []V, base int64, mask []uint64, maxAbs uint64) {
	values = values[:len(codes)]
	if shouldUseLanes(codes, len(sums), mask) && sumInLanes(sums, codes, values, base, mask, maxAbs) {
		return
	}
	if mask == nil {
		for i, c := range codes {
			s := &sums[c]
			s.N++
			s.Sum += base + int64(values[i])
		}
		return
	}
	for w, word := range mask {
		for ; word != 0; word &= word - 1 {
			i := w<<6 + bits.TrailingZeros64(word)
			s := &sums[codes[i]]
			s.N++
			s.Sum += base + int64(values[i])
		}
	}
}

// Sum returns the count and the sum of base + value over the selected rows. The caller guarantees that it does not overflow.
func Sum[V Word](values []V, base int64, mask []uint64) (n uint64, sum int64) {
	if mask == nil {
		rest := values
		for ; len(rest) >= 8; rest = rest[8:] {
			sum += int64(rest[0]) + int64(rest[1]) + int64(rest[2]) + int64(rest[3])
			sum += int64(rest[4]) + int64(rest[5]) + int64(rest[6]) + int64(rest[7])
		}
		for _, v := range rest {
			sum += int64(v)
		}
		return uint64(len(values)), sum + base*int64(len(values))
	}
	n = uint64(kernel.Count(mask))
	return n, kernel.SumSelected(values, mask) + base*int64(n)
}

// ExtremeCodes counts the rows of each code, and updates best with the maximum (sign 1) or minimum (sign -1) of base +
// value. best[code] is ignored while n[code] is 0.
func ExtremeCodes[C Code, V Word](n []uint64, best []int64, sign int, codes []C, values []V, base int64, mask []uint64) {
	add := func(i int) {
		c := codes[i]
		v := base + int64(values[i])
		if n[c] == 0 || sign > 0 && v > best[c] || sign < 0 && v < best[c] {
			best[c] = v
		}
		n[c]++
	}
	if mask == nil {
		for i := range codes {
			add(i)
		}
		return
	}
	for w, word := range mask {
		for ; word != 0; word &= word - 1 {
			add(w<<6 + bits.TrailingZeros64(word))
		}
	}
}

// CodesOfBits gives each row a code: bit k of it is the row's bit in masks[k], of which there are at most eight.
func CodesOfBits(codes []uint8, masks [][]uint64) {
	for w := range (len(codes) + 63) >> 6 {
		var m [8]uint64
		for k, mask := range masks {
			m[k] = mask[w]
		}
		exchangeBytes(&m)
		var eight [64]uint8
		for b, x := range m {
			binary.LittleEndian.PutUint64(eight[8*b:], transposed(x))
		}
		copy(codes[w<<6:], eight[:])
	}
}

// exchangeBytes exchanges byte i of word k with byte k of word i: first halves of words, then quarters, then bytes.
func exchangeBytes(m *[8]uint64) {
	for k := range 4 {
		t := (m[k]>>32 ^ m[k+4]) & 0x00000000ffffffff
		m[k+4] ^= t
		m[k] ^= t << 32
	}
	for _, k := range [...]int{0, 1, 4, 5} {
		t := (m[k]>>16 ^ m[k+2]) & 0x0000ffff0000ffff
		m[k+2] ^= t
		m[k] ^= t << 16
	}
	for k := 0; k < 8; k += 2 {
		t := (m[k]>>8 ^ m[k+1]) & 0x00ff00ff00ff00ff
		m[k+1] ^= t
		m[k] ^= t << 8
	}
}

// transposed exchanges bit k of byte i with bit i of byte k.
func transposed(x uint64) uint64 {
	t := (x ^ x>>7) & 0x00aa00aa00aa00aa
	x ^= t ^ t<<7
	t = (x ^ x>>14) & 0x0000cccc0000cccc
	x ^= t ^ t<<14
	t = (x ^ x>>28) & 0x00000000f0f0f0f0
	return x ^ t ^ t<<28
}

// MarkCodes sets bit values[i] in the bitmap of codes[i]. seen holds the bitmaps consecutively, each words long.
func MarkCodes[C Code](seen []uint64, words int, codes []C, values []uint16, mask []uint64) {
	values = values[:len(codes)]
	if mask == nil {
		for i, c := range codes {
			setBit(seen, int(c)*words, values[i])
		}
		return
	}
	for w, word := range mask {
		for ; word != 0; word &= word - 1 {
			i := w<<6 + bits.TrailingZeros64(word)
			setBit(seen, int(codes[i])*words, values[i])
		}
	}
}

// Mark sets the bits of values.
func Mark(seen []uint64, values []uint16, mask []uint64) {
	if mask == nil {
		for _, v := range values {
			setBit(seen, 0, v)
		}
		return
	}
	for w, word := range mask {
		for ; word != 0; word &= word - 1 {
			setBit(seen, 0, values[w<<6+bits.TrailingZeros64(word)])
		}
	}
}

// setBit skips the store if the bit is set. Most are, and later rows then need not wait for a store.
func setBit(seen []uint64, from int, v uint16) {
	at := from + int(v>>6)
	if bit := uint64(1) << (v & 63); seen[at]&bit == 0 {
		seen[at] |= bit
	}
}

// CountPairs increments n[codes[i]*span+values[i]] for each selected row.
func CountPairs[C Code](n []uint64, span int, codes []C, values []uint16, mask []uint64) {
	values = values[:len(codes)]
	if mask == nil {
		for i, c := range codes {
			n[int(c)*span+int(values[i])]++
		}
		return
	}
	for w, word := range mask {
		for ; word != 0; word &= word - 1 {
			i := w<<6 + bits.TrailingZeros64(word)
			n[int(codes[i])*span+int(values[i])]++
		}
	}
}
