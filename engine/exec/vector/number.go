package vector

import (
	"math"

	"github.com/musterdb/muster/engine/scalar/exact"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// arithmetic returns x op y of numbers; a DURATION counts as its ms.
func (s *Scratch) arithmetic(op plan.ArithOp, x, y *Vector) *Vector {
	if x.Kind == schema.KindFloat || y.Kind == schema.KindFloat {
		return s.floatArithmetic(op, x, y)
	}
	if op == plan.Div {
		return s.divide(x, y)
	}
	var out *Vector
	scale := int(max(x.Scale, y.Scale))
	switch op {
	case plan.Add:
		out = s.add(s.aligned(x, y), s.aligned(y, x))
	case plan.Sub:
		out = s.sub(s.aligned(x, y), s.aligned(y, x))
	default:
		out, scale = s.mul(x, y), int(x.Scale)+int(y.Scale)
	}
	den := x.Den
	if den == nil {
		den = y.Den
	} else {
		den = s.over(den, y.Den)
		if den == nil {
			return nil
		}
	}
	return asNumber(out, scale, den, s.Both(x.n, x.Valid, y.Valid))
}

// aligned returns the numerators of x over the denominator and the scale that x and y have in common.
func (s *Scratch) aligned(x, y *Vector) *Vector {
	switch {
	case x.wide != nil:
		return nil
	case y.Scale > x.Scale:
		x = s.shifted(x, int(y.Scale-x.Scale))
	}
	return s.over(x, y.Den)
}

// asNumber makes a number of new integers.
func asNumber(ints *Vector, scale int, den *Vector, valid []uint64) *Vector {
	if ints == nil || scale >= len(powersOfTen) {
		return nil
	}
	ints.Scale = uint8(scale)
	ints.Den = den
	ints.Valid = valid
	if scale > 0 || den != nil {
		ints.Kind = schema.KindDecimal
	}
	return ints
}

// divide returns x / y, which is null where y is 0. Nothing is divided: y becomes the denominator.
func (s *Scratch) divide(x, y *Vector) *Vector {
	num, scale := s.integers(s.over(x, y.Den)), int(x.Scale)-int(y.Scale)
	if scale < 0 {
		num, scale = s.shifted(num, -scale), 0
	}
	den := s.integers(s.over(y, x.Den))
	if num == nil || den == nil {
		return nil
	}
	valid := s.Both(x.n, x.Valid, y.Valid)
	if den.Lo <= 0 && den.Hi >= 0 {
		zero := Buffer[uint64](s, kernel.Words(x.n))
		between(zero, den, 0, 0)
		valid = s.copyOfRows(x.n, valid)
		kernel.AndNot(valid, zero)
	}
	// Denominators must be positive, so their signs move to the numerators.
	if den.Lo < 0 {
		signs := s.signs(den)
		num, den = s.mul(num, signs), s.mul(den, signs)
		if den == nil {
			return nil
		}
	}
	if den.Hi < 1 {
		return s.Nulls(x.n)
	}
	den.Lo = max(den.Lo, 1)
	return asNumber(num, scale, den, valid)
}

// signs returns −1 for the integers below 0, and 1 for the others.
func (s *Scratch) signs(x *Vector) *Vector {
	if x.Hi < 0 {
		return s.repeated(schema.KindInt, x.n, -1)
	}
	out := Buffer[int64](s, x.n)
	for i, v := range s.Ints(x)[:len(out)] {
		out[i] = v>>63 | 1
	}
	return s.OfInts(schema.KindInt, out, nil, -1, 1)
}

// withIntegers returns a vector that is like x but for its integers.
func withIntegers(x, ints *Vector) *Vector {
	if ints != nil {
		ints.Kind = x.Kind
		ints.Scale = x.Scale
		ints.Den = x.Den
		ints.Valid = x.Valid
	}
	return ints
}

func negative(b *batch, x *Vector) *Vector {
	if x.Kind == schema.KindFloat {
		return b.mapFloats(x, func(f float64) float64 { return -f })
	}
	if x.wide != nil && x.isFraction() {
		return b.mapQuotients(x, exact.Neg)
	}
	return withIntegers(x, b.times(x, -1))
}

func absolute(b *batch, x *Vector) *Vector {
	switch {
	case x.Kind == schema.KindFloat:
		return b.mapFloats(x, func(f float64) float64 {
			if f < 0 { // not math.Abs: −0 stays as it is
				return -f
			}
			return f
		})
	case x.wide != nil && x.isFraction():
		return b.mapQuotients(x, exact.Abs)
	case x.Lo >= 0:
		return x
	}
	out := b.mul(x, b.signs(x))
	if out != nil {
		out.Lo = 0
	}
	return withIntegers(x, out)
}

// Round returns an exact number or a DURATION with at most so many decimals, which may be fewer than 0, rounded half away
// from zero. It is not a quotient. The result is nil if 64 bits may not suffice.
func (s *Scratch) Round(x *Vector, decimals int) *Vector {
	if x == nil || x.Den == nil && int(x.Scale) <= decimals && x.wide == nil {
		return x
	}
	num, den := s.integers(x), x.Den
	if den == nil {
		den = s.repeated(schema.KindInt, x.n, 1)
	}
	if digits := decimals - int(x.Scale); digits >= 0 {
		num = s.shifted(num, digits)
	} else {
		den = s.shifted(den, -digits)
	}
	out := asNumber(s.shifted(s.quotient(num, den), max(-decimals, 0)), max(decimals, 0), nil, x.Valid)
	if out != nil && x.Kind == schema.KindDuration {
		out.Kind = x.Kind
	}
	if out == nil && x.isFraction() && decimals >= 0 {
		return s.roundEach(x, decimals)
	}
	return out
}

// conform converts v to the representation of t. It returns nil if that may lose information.
func (s *Scratch) conform(v *Vector, t plan.Type) *Vector {
	var out *Vector
	switch {
	case v == nil || v.Kind == schema.KindNull:
		return v
	case t.Kind == schema.KindFloat && v.numeric():
		return s.asFloats(v)
	case v.Kind != t.Kind && (!t.Numeric() || !v.numeric() || v.Kind == schema.KindFloat), v.wide != nil && v.Den == nil:
		return nil
	case t.Quotient:
		out = s.alias(v)
		if v.Den == nil {
			out.Den = s.repeated(schema.KindInt, v.n, 1)
		}
	case v.Den != nil || v.Scale > t.Scale:
		return nil
	case v.Kind == t.Kind && v.Scale == t.Scale:
		return v
	default:
		out = asNumber(s.shifted(v, int(t.Scale-v.Scale)), int(t.Scale), nil, v.Valid)
		if out == nil {
			return nil
		}
	}
	out.Kind = t.Kind
	return out
}

// maxExactFloat is the greatest magnitude up to which a float64 holds every integer.
const maxExactFloat = 1 << 53

// asFloats returns the FLOAT that is nearest to each number.
func (s *Scratch) asFloats(v *Vector) *Vector {
	if v.Kind == schema.KindFloat {
		return v
	}
	if v.constant() && (v.Den == nil || v.Den.constant() && v.Den.base > 0) {
		out := s.repeated(schema.KindFloat, v.n, int64(math.Float64bits(v.number(0).Float64())))
		out.Valid = v.Valid
		return out
	}
	out := Buffer[float64](s, v.n)
	mark := s.Mark()
	den := s.over(s.repeated(schema.KindInt, v.n, powersOfTen[v.Scale]), v.Den)
	if den != nil && den.within(maxExactFloat) && v.within(maxExactFloat) { // the division rounds once
		dens := s.Ints(den)[:len(out)]
		for i, n := range s.Ints(v)[:len(out)] {
			out[i] = float64(n) / float64(dens[i])
		}
	} else {
		for i := range out {
			if !v.Null(i) {
				out[i] = v.number(i).Float64()
			}
		}
	}
	s.Release(mark)
	return s.ofFloats(out, v.Valid)
}
