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
}

// HasExactSquare says whether the square of a FLOAT is the sum of two FLOATs.
func HasExactSquare(f float64) bool { return f == 0 || math.Abs(f) > 1e-140 && math.Abs(f) < 1e150 }

// ExtraBytes is that of FloatSum.
func (m *Moments) ExtraBytes() int64 { return m.floatSum.ExtraBytes() + m.floatSquares.ExtraBytes() }

// FloatSum returns the sum of the FLOATs. A caller who needs no scatter may add to it directly.
func (m *Moments) FloatSum() *FloatSum { return &m.floatSum }

// AddWord adds a word if sign is 1, and takes it away if sign is −1.
func (m *Moments) AddWord(word, sign int64) {
	size := uint64(max(word, -word))
	hi, lo := bits.Mul64(size, size)
	if sign < 0 {
		term := wideOf(Int(word))
		m.sum.add(term.negated())
		m.squares.addWords(-lo, ^hi+1-min(lo, 1))
		return
	}
	m.sum.addWords(uint64(word), uint64(word>>63))
	m.squares.addWords(lo, hi)
}

// AddFloat is AddWord for a FLOAT.
func (m *Moments) AddFloat(f float64, sign int64) {
	signed := float64(sign) * f
	square := float64(signed * f)
	m.floatSum.Add(signed)
	m.floatSquares.Add(square)
	m.floatSquares.Add(math.FMA(signed, f, -square))
}

// ScatterOfWords returns Unreduced.Scatter of the n words, which have a scale. The result is one of the fractions in room.
func (m *Moments) ScatterOfWords(n uint64, scale uint8, room *[2]Unreduced) *Unreduced {
	sum := room[0].setWide(m.sum, 0)
	scatter := room[1].setWide(m.squares, 0).Scatter(n, sum, sum)
	if scale > 0 {
		unit := sum.SetDecimal(Int(1), scale)
		scatter.Mul(unit).Mul(unit)
	}
	return scatter
}

// ScatterOfFloats is the same for FLOATs.
func (m *Moments) ScatterOfFloats(n uint64, room *[2]Unreduced) *Unreduced {
	sum, squares := &room[0], &room[1]
	sum.SetFloatSum(&m.floatSum)
	squares.SetFloatSum(&m.floatSquares)
	return squares.Scatter(n, sum, sum)
}
