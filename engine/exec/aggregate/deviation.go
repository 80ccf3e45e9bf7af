package aggregate

import (
	"math"
	"math/big"
	"math/bits"

	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/engine/scalar/exact"
	"github.com/musterdb/muster/storage/schema"
)

// stddev returns the population standard deviation of a group. The sums are exact and only the result is rounded. It is null
// if a value is infinite.
func (m *percentile) stddev(b, wide *multiset) (scalar.Value, error) {
	sum := new(big.Rat)
	squares := new(big.Rat)
	n := sumCounts(b.entries)
	switch {
	case !m.isWordType:
		m.addEncodedMoments(b, sum, squares)
	case m.inputType.Kind == schema.KindFloat:
		if !addFloats(b, sum, squares) {
			return scalar.Value{}, nil
		}
	default:
		var w moments
		for _, x := range b.entries {
			w.add(x.value, x.count)
		}
		unit := new(big.Int).Exp(big.NewInt(10), big.NewInt(int64(m.inputType.Scale)), nil)
		w.addTo(sum, squares, new(big.Rat).SetFrac(big.NewInt(1), unit))
	}
	if wide != nil {
		n += sumCounts(wide.entries)
		m.addEncodedMoments(wide, sum, squares)
	}
	return scalar.Number(exact.FromFloat(exact.Spread(sum, squares, n, big.NewRat(1, 1)))), nil
}

// addEncodedMoments adds the values of a multiset that holds ordinals of encoded values.
func (m *percentile) addEncodedMoments(b *multiset, sum, squares *big.Rat) {
	for _, x := range b.entries {
		num, den := m.valueOf(countedValue{x, false}).Num.Fraction()
		v := new(big.Rat).SetFrac(num.Big(), den.Big())
		times := new(big.Rat).SetInt(new(big.Int).SetUint64(x.count))
		times.Mul(times, v)
		sum.Add(sum, times)
		squares.Add(squares, times.Mul(times, v))
	}
}

// addFloats sums floats exactly, by summing the mantissas of each exponent as integers. It reports whether all values are
// finite.
func addFloats(b *multiset, sum, squares *big.Rat) bool {
	const mantissa = 53 // bits
	byExponent := map[int]*moments{}
	for _, x := range b.entries {
		f := exact.FloatOfRank(x.value)
		if math.IsInf(f, 0) || math.IsNaN(f) {
			return false
		}
		fraction, exp := math.Frexp(f)
		m := byExponent[exp]
		if m == nil {
			m = &moments{}
			byExponent[exp] = m
		}
		m.add(int64(fraction*(1<<mantissa)), x.count)
	}
	for exp, m := range byExponent {
		m.addTo(sum, squares, exact.Shifted(big.NewInt(1), exp-mantissa))
	}
	return true
}

// moments holds the sum and the sum of squares of up to 2^63 64-bit integers, as little-endian multiword numbers.
type moments struct {
	plus, minus [3]uint64
	squares     [4]uint64
}

func (m *moments) add(w int64, n uint64) {
	to := &m.plus
	size := uint64(w)
	if w < 0 {
		to = &m.minus
		size = -uint64(w)
	}
	hi, lo := bits.Mul64(size, n)
	add128(to[:], lo, hi)
	hi, lo = bits.Mul64(size, size)
	high, low := bits.Mul64(lo, n)
	add128(m.squares[:], low, high)
	high, low = bits.Mul64(hi, n)
	add128(m.squares[1:], low, high)
}

// add128 adds a 128-bit number to a multiword number.
func add128(to []uint64, lo, hi uint64) {
	var carry uint64
	to[0], carry = bits.Add64(to[0], lo, 0)
	to[1], carry = bits.Add64(to[1], hi, carry)
	for i := 2; i < len(to) && carry != 0; i++ {
		to[i], carry = bits.Add64(to[i], 0, carry)
	}
}

// addTo adds the moments to sum and squares, with each value scaled by unit.
func (m *moments) addTo(sum, squares, unit *big.Rat) {
	total := bigOf(m.plus[:])
	total.Sub(total, bigOf(m.minus[:]))
	x := new(big.Rat).SetInt(total)
	sum.Add(sum, x.Mul(x, unit))
	x = new(big.Rat).SetInt(bigOf(m.squares[:]))
	x.Mul(x, unit)
	squares.Add(squares, x.Mul(x, unit))
}

func bigOf(words []uint64) *big.Int {
	x := new(big.Int)
	for i := len(words) - 1; i >= 0; i-- {
		x.Lsh(x, 64).Or(x, new(big.Int).SetUint64(words[i]))
	}
	return x
}
