package aggregate

import (
	"math"
	"math/big"
	"math/bits"

	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/engine/scalar/exact"
	"github.com/musterdb/muster/storage/schema"
)

// deviation returns the standard deviation of a slot's values as of a whole population, exact until it is rounded to a
// FLOAT once. With an infinite value there is none.
func (m *median) deviation(b, wide *bag) (scalar.Value, error) {
	sum, squares := new(big.Rat), new(big.Rat)
	n := timesOf(b.all)
	switch {
	case !m.words:
		m.addNumbers(b, sum, squares)
	case m.of.Kind == schema.KindFloat:
		if !addFloats(b, sum, squares) {
			return scalar.Value{}, nil
		}
	default:
		var w moments
		for _, x := range b.all {
			w.add(x.w, x.n)
		}
		unit := new(big.Int).Exp(big.NewInt(10), big.NewInt(int64(m.of.Scale)), nil)
		w.addTo(sum, squares, new(big.Rat).SetFrac(big.NewInt(1), unit))
	}
	if wide != nil {
		n += timesOf(wide.all)
		m.addNumbers(wide, sum, squares)
	}
	return scalar.Number(exact.FromFloat(exact.Spread(sum, squares, n, big.NewRat(1, 1)))), nil
}

// addNumbers adds values that are kept by their keys.
func (m *median) addNumbers(b *bag, sum, squares *big.Rat) {
	for _, x := range b.all {
		num, den := m.valueOf(held{x, false}).Num.Fraction()
		v, times := new(big.Rat).SetFrac(num.Big(), den.Big()), new(big.Rat).SetInt(new(big.Int).SetUint64(x.n))
		times.Mul(times, v)
		sum.Add(sum, times)
		squares.Add(squares, times.Mul(times, v))
	}
}

// addFloats adds mantissas by their exponents, and tells whether all values are finite.
func addFloats(b *bag, sum, squares *big.Rat) bool {
	const mantissa = 53 // bits
	byExponent := map[int]*moments{}
	for _, x := range b.all {
		f := exact.FloatOfRank(x.w)
		if math.IsInf(f, 0) || math.IsNaN(f) {
			return false
		}
		fraction, exp := math.Frexp(f)
		m := byExponent[exp]
		if m == nil {
			m = &moments{}
			byExponent[exp] = m
		}
		m.add(int64(fraction*(1<<mantissa)), x.n)
	}
	for exp, m := range byExponent {
		m.addTo(sum, squares, exact.Shifted(big.NewInt(1), exp-mantissa))
	}
	return true
}

// moments are sums of whole numbers, each added so many times, and of their squares, lowest words first. They hold
// 2^63 numbers of 64 bits.
type moments struct {
	plus, minus [3]uint64
	squares     [4]uint64
}

func (m *moments) add(w int64, n uint64) {
	to, size := &m.plus, uint64(w)
	if w < 0 {
		to, size = &m.minus, -uint64(w)
	}
	hi, lo := bits.Mul64(size, n)
	addWords(to[:], lo, hi)
	hi, lo = bits.Mul64(size, size)
	high, low := bits.Mul64(lo, n)
	addWords(m.squares[:], low, high)
	high, low = bits.Mul64(hi, n)
	addWords(m.squares[1:], low, high)
}

// addWords adds a number of two words.
func addWords(to []uint64, lo, hi uint64) {
	var carry uint64
	to[0], carry = bits.Add64(to[0], lo, 0)
	to[1], carry = bits.Add64(to[1], hi, carry)
	for i := 2; i < len(to) && carry != 0; i++ {
		to[i], carry = bits.Add64(to[i], 0, carry)
	}
}

// addTo adds the moments of the numbers times a unit.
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
