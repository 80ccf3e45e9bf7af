package exact

import (
	"math"
	"math/big"
)

// Rat returns the number as a new fraction; nil for an infinite FLOAT.
func (x Number) Rat() *big.Rat {
	if x.Float() {
		return new(big.Rat).SetFloat64(x.f)
	}
	return x.trusted().rat()
}

// FromRat returns a fraction as a quotient, or with asFloat as the nearest FLOAT. It is ErrOverflow if that does not hold it.
func FromRat(r *big.Rat, asFloat bool) (Number, error) {
	if !asFloat {
		return fromRat(r)
	}
	f, _ := r.Float64()
	if math.IsInf(f, 0) {
		return Number{}, ErrOverflow
	}
	return FromFloat(f), nil
}

// Floor returns the greatest whole number that is not above x: an INT, or of a FLOAT a FLOAT.
func Floor(x Number) (Number, error) { return whole(x, -1) }

// Ceil returns the least whole number that is not below x.
func Ceil(x Number) (Number, error) { return whole(x, 1) }

// whole rounds down (−1) or up (1).
func whole(x Number, way int) (Number, error) {
	if x.Float() {
		f := math.Floor(x.f)
		if way > 0 {
			f = math.Ceil(x.f)
		}
		return FromFloat(f + 0), nil // + 0 makes 0 of −0
	}
	near, err := x.Round(0)
	if err != nil || Cmp(x, near) != way {
		return near, err
	}
	return Add(near, FromInt(int64(way)))
}

// Mod returns what is left of x when y is taken out of it a whole number of times. It has the sign of x.
func Mod(x, y Number) (Number, error) {
	if y.Sign() == 0 {
		return Number{}, ErrDivision
	}
	if x.Float() || y.Float() {
		f := math.Mod(x.Float64(), y.Float64())
		if math.IsNaN(f) {
			return Number{}, ErrNaN
		}
		return FromFloat(f + 0), nil
	}
	towardsZero := -1
	if x.Sign() != y.Sign() {
		towardsZero = 1
	}
	times, err := Div(x, y)
	if err == nil {
		times, err = whole(times, towardsZero)
	}
	if err == nil {
		times, err = Mul(times, y)
	}
	if err != nil {
		return Number{}, err
	}
	return Sub(x, times)
}

// Rat returns the sum as a fraction, however large it is.
func (s *Sum) Rat() *big.Rat { return s.rat() }
