package operator

import (
	"math"
	"math/bits"
)

func setBit(bitmap []uint64, i int) { bitmap[i>>6] |= 1 << (i & 63) }

func clearBit(bitmap []uint64, i int) { bitmap[i>>6] &^= 1 << (i & 63) }

func hasBit(bitmap []uint64, i uint32) bool { return bitmap[i>>6]>>(i&63)&1 != 0 }

// nextSet returns the first bit from one up to another that is set, or else that other.
func nextSet(bitmap []uint64, from, to int) int { return nextUnlike(bitmap, from, to, 0) }

// nextClear is nextSet for a bit that is not set.
func nextClear(bitmap []uint64, from, to int) int {
	return nextUnlike(bitmap, from, to, math.MaxUint64)
}

func nextUnlike(bitmap []uint64, from, to int, pattern uint64) int {
	for ; from < to; from = from | 63 + 1 {
		if word := (bitmap[from>>6] ^ pattern) >> (from & 63); word != 0 {
			return min(from+bits.TrailingZeros64(word), to)
		}
	}
	return to
}

// lastSet returns the last bit that is set, up to and including one. There must be such a bit.
func lastSet(bitmap []uint64, at int) int {
	for ; ; at = at&^63 - 1 {
		if word := bitmap[at>>6] << (63 - at&63); word != 0 {
			return at - bits.LeadingZeros64(word)
		}
	}
}

// fillBits copies the bits from one up to another out of a pattern that repeats.
func fillBits(bitmap []uint64, from, to int, pattern uint64) {
	for from < to {
		count := min(to-from, 64-from&63)
		mask := (uint64(1)<<count - 1) << (from & 63)
		bitmap[from>>6] = bitmap[from>>6]&^mask | pattern&mask
		from += count
	}
}
