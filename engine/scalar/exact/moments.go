package exact

import (
	"math"
	"math/bits"
)

// Moments has the exact sum and sum of squares of some values, which may be added and taken away again. They are either all words of one
// scale, or all FLOATs that satisfy HasExactSquare.
type Moments struct {
	sum, squares           wide
	floatSum, floatSquares FloatSum
	fractions              [2]Unreduced
}

// HasExactSquare says whether the square of a FLOAT is the sum of two FLOATs.
func HasExactSquare(f float64) bool { return f == 0 || math.Abs(f) > 1e-140 && math.Abs(f) < 1e150 }

// Reset takes all values away.
func (m *Moments) Reset() {
	m.sum, m.squares = wide{}, wide{}
	m.floatSum, m.floatSquares = FloatSum{}, FloatSum{}
}

// AddWord adds a word if sign is 1, and takes it away if sign is −1.
func (m *Moments) AddWord(word, sign int64) {
	size := uint64(max(word, -word))
	hi, lo := bits.Mul64(size, size)
	term, square := wideOf(Int(word)), wide{lo, hi}
	if sign < 0 {
		term, square = term.negated(), square.negated()
	}
	m.sum.add(term)
	m.squares.add(square)
}

// AddFloat is AddWord for a FLOAT.
func (m *Moments) AddFloat(f float64, sign int64) {
	signed := float64(sign) * f
	square := float64(signed * f)
	m.floatSum.Add(signed)
	m.floatSquares.Add(square)
	m.floatSquares.Add(math.FMA(signed, f, -square))
}

// ScatterOfWords returns Unreduced.Scatter of the n words, which have a scale. It is valid until the next call.
func (m *Moments) ScatterOfWords(n uint64, scale uint8) *Unreduced {
	sum := m.fractions[0].setWide(m.sum, 0)
	scatter := m.fractions[1].setWide(m.squares, 0).Scatter(n, sum, sum)
	if scale > 0 {
		unit := sum.SetDecimal(Int(1), scale)
		scatter.Mul(unit).Mul(unit)
	}
	return scatter
}

// ScatterOfFloats is the same for FLOATs.
func (m *Moments) ScatterOfFloats(n uint64) *Unreduced {
	sum, squares := &m.fractions[0], &m.fractions[1]
	sum.SetFloatSum(&m.floatSum)
	squares.SetFloatSum(&m.floatSquares)
	return squares.Scatter(n, sum, sum)
}
