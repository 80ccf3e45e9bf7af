package scan

import (
	"iter"
	"math/bits"
)

// BitsOf yields the numbers of the bits set in a word, ascending.
func BitsOf(word uint64) iter.Seq[int] {
	return func(yield func(int) bool) {
		for ; word != 0; word &= word - 1 {
			if !yield(bits.TrailingZeros64(word)) {
				return
			}
		}
	}
}

// RowsOf yields the numbers of the bits set in words, ascending.
func RowsOf(words []uint64) iter.Seq[int] {
	return func(yield func(int) bool) {
		for i, word := range words {
			for ; word != 0; word &= word - 1 {
				if !yield(i<<6 + bits.TrailingZeros64(word)) {
					return
				}
			}
		}
	}
}

// AppendChosen appends those of at most 64 values whose bits are set. dst may end before the values, or where they begin.
func AppendChosen[T any](dst, values []T, chosen uint64) []T {
	for ; chosen != 0; chosen &= chosen - 1 {
		dst = append(dst, values[bits.TrailingZeros64(chosen)])
	}
	return dst
}
