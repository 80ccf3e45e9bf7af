package exact

import (
	"math"
	"math/bits"
)

// OrderedWords is the number of words that AppendOrdered appends: two before the point, and four after it. Two quotients differ by
// 1/(d·e) at least, and denominators have 127 bits at most.
const OrderedWords = len(longNumber{})

// AppendOrdered appends words that compare, the first ones first, as numbers do: those of equal numbers are equal
// whatever their forms. x must not be a FLOAT.
func (x Number) AppendOrdered(dst []uint64) []uint64 {
	x = x.Compared()
	size := x.n.abs()
	words := longNumber{size.hi, size.lo}
	words.divide(x.den())
	if x.n.Hi < 0 {
		var borrow uint64
		for i := len(words) - 1; i >= 0; i-- {
			words[i], borrow = bits.Sub64(0, words[i], borrow)
		}
	}
	words[0] ^= 1 << 63
	return append(dst, words[:]...)
}

// RankFloat maps FLOATs, from −Inf to +Inf, to whole numbers of the same order; −0 and 0 have one rank. f must not
// be NaN.
func RankFloat(f float64) int64 {
	b := int64(math.Float64bits(f))
	if b < 0 {
		return math.MinInt64 - b
	}
	return b
}

// FloatOfRank returns the FLOAT of a rank.
func FloatOfRank(r int64) float64 {
	if r < 0 {
		r = math.MinInt64 - r
	}
	return math.Float64frombits(uint64(r))
}
