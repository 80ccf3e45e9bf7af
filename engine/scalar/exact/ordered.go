package exact

import (
	"math"
	"math/big"
)

// OrderedWords is the number of words that AppendOrdered appends.
const OrderedWords = 6

// fractionBits is how many bits behind the point tell two quotients apart: they differ by 1/(d·e) at least, and
// denominators have 127 bits at most.
const fractionBits = 256

// AppendOrdered appends words that compare, the first ones first, as numbers do: those of equal numbers are equal
// whatever their forms. x must not be a FLOAT.
func (x Number) AppendOrdered(dst []uint64) []uint64 {
	n := new(big.Int).Lsh(x.n.Big(), fractionBits)
	d, _ := x.den().signed(false)
	n.Div(n, d.Big()) // rounds down, as the divisor is positive
	n.Add(n, half)    // no number is below −half
	var b [8 * OrderedWords]byte
	n.FillBytes(b[:])
	for i := 0; i < len(b); i += 8 {
		w := uint64(0)
		for _, c := range b[i : i+8] {
			w = w<<8 | uint64(c)
		}
		dst = append(dst, w)
	}
	return dst
}

var half = new(big.Int).Lsh(big.NewInt(1), 64*OrderedWords-1)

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
