package vector

import (
	"math"

	"github.com/musterdb/muster/engine/scalar/exact"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// The functions of this file compute with the integers of vectors, whatever these stand for. They return a new INT
// without nulls, of which the caller makes what it needs, or nil if the bounds of the result do not fit 64 bits.

// integers returns the integers of a vector alone.
func (s *Scratch) integers(x *Vector) *Vector {
	if x == nil || x.wide != nil {
		return nil
	}
	if x.Kind == schema.KindBool {
		return s.OfInts(schema.KindInt, s.Ints(x), nil, 0, 1)
	}
	out := s.vector(schema.KindInt, x.n)
	out.width = x.width
	out.base = x.base
	out.data = x.data
	out.Lo = x.Lo
	out.Hi = x.Hi
	return out
}

func (s *Scratch) add(x, y *Vector) *Vector {
	if x == nil || y == nil || x.wide != nil || y.wide != nil {
		return nil
	}
	lo, ok := add64(x.Lo, y.Lo)
	hi, ok2 := add64(x.Hi, y.Hi)
	if x.constant() {
		x, y = y, x
	}
	switch {
	case !ok || !ok2:
		return nil
	case y.constant() && x.width < 8: // only the base moves
		out := s.integers(x)
		out.base = x.base + y.base
		out.Lo = lo
		out.Hi = hi
		return out
	}
	return s.pairwise(kernel.Add, x, y, lo, hi)
}

func (s *Scratch) sub(x, y *Vector) *Vector {
	if x == nil || y == nil || x.wide != nil || y.wide != nil || y.Lo == math.MinInt64 {
		return nil
	}
	if y.constant() {
		return s.Plus(x, -y.base)
	}
	lo, ok := add64(x.Lo, -y.Hi)
	hi, ok2 := add64(x.Hi, -y.Lo)
	if !ok || !ok2 {
		return nil
	}
	return s.pairwise(kernel.Sub, x, y, lo, hi)
}

func (s *Scratch) mul(x, y *Vector) *Vector {
	if x == nil || y == nil || x.wide != nil || y.wide != nil {
		return nil
	}
	if x.constant() {
		x, y = y, x
	}
	if y.constant() && y.base == 1 {
		return s.integers(x)
	}
	lo, hi := int64(math.MaxInt64), int64(math.MinInt64)
	// With mixed signs, any pair of the operands' bounds can give the extreme product.
	for _, corner := range [...][2]int64{{x.Lo, y.Lo}, {x.Lo, y.Hi}, {x.Hi, y.Lo}, {x.Hi, y.Hi}} {
		p, ok := mul64(corner[0], corner[1])
		if !ok {
			return nil
		}
		lo, hi = min(lo, p), max(hi, p)
	}
	switch {
	case x.constant():
		return s.repeated(schema.KindInt, x.n, x.base*y.base)
	case y.constant() && x.Kind != schema.KindBool && x.width < 8 && uint64(y.base) <= math.MaxUint32:
		return s.OfInts(schema.KindInt, s.scaled(x, uint32(y.base)), nil, lo, hi)
	case x.within(math.MaxInt32) && y.within(math.MaxInt32):
		return s.pairwise(kernel.Mul32, x, y, lo, hi)
	}
	return s.pairwise(kernel.Mul, x, y, lo, hi)
}

// scaled returns the products of narrow integers and a factor. It widens and multiplies in one pass.
func (s *Scratch) scaled(x *Vector, factor uint32) []int64 {
	out, base := Buffer[int64](s, x.n), x.base*int64(factor)
	switch x.width {
	case 1:
		kernel.Scale8(out, x.U8(), base, factor)
	case 2:
		kernel.Scale16(out, x.U16(), base, factor)
	default:
		kernel.Scale32(out, x.U32(), base, factor)
	}
	return out
}

func (s *Scratch) pairwise(op func(dst, x, y []int64), x, y *Vector, lo, hi int64) *Vector {
	out := Buffer[int64](s, x.n)
	mark := s.Mark()
	op(out, s.Ints(x), s.Ints(y))
	s.Release(mark)
	return s.OfInts(schema.KindInt, out, nil, lo, hi)
}

// Plus returns x + c.
func (s *Scratch) Plus(x *Vector, c int64) *Vector {
	if x == nil || c == 0 {
		return s.integers(x)
	}
	return s.add(x, s.repeated(schema.KindInt, x.n, c))
}

// times returns x · c.
func (s *Scratch) times(x *Vector, c int64) *Vector {
	if x == nil || c == 1 {
		return s.integers(x)
	}
	return s.mul(x, s.repeated(schema.KindInt, x.n, c))
}

// shifted returns x · 10^digits; digits is not negative.
func (s *Scratch) shifted(x *Vector, digits int) *Vector {
	if digits >= len(powersOfTen) {
		return nil
	}
	return s.times(x, powersOfTen[digits])
}

var powersOfTen = func() (p [19]int64) {
	p[0] = 1
	for i := 1; i < len(p); i++ {
		p[i] = 10 * p[i-1]
	}
	return p
}()

// over returns x · den, where a nil den stands for 1.
func (s *Scratch) over(x, den *Vector) *Vector {
	if den == nil {
		return x
	}
	return s.mul(x, den)
}

// floorDiv returns x / by, rounded down, for a positive by. It gives up where the bounds lie too far apart for kernel.Divide.
func (s *Scratch) floorDiv(x *Vector, by int64) *Vector {
	if x == nil || !x.within(math.MaxInt64/2) || by > kernel.MaxDividend {
		return nil
	}
	first, last := calendar.FloorDiv(x.Lo, by), calendar.FloorDiv(x.Hi, by)
	switch {
	case first == last:
		return s.repeated(schema.KindInt, x.n, first)
	case x.Lo >= 0 && x.Hi <= kernel.MaxDividend:
		first = 0 // which spares adding it
	case x.Hi-first*by > kernel.MaxDividend:
		return nil
	}
	out := Buffer[int64](s, x.n)
	kernel.Divide(out, s.Ints(x), first*by, by)
	return s.Plus(s.OfInts(schema.KindInt, out, nil, calendar.FloorDiv(x.Lo, by)-first, last-first), first)
}

// floorMod returns the remainder of floorDiv.
func (s *Scratch) floorMod(x *Vector, by int64) *Vector {
	rest := s.sub(x, s.times(s.floorDiv(x, by), by))
	if rest != nil {
		rest.Lo, rest.Hi = max(rest.Lo, 0), min(rest.Hi, by-1)
	}
	return rest
}

// quotient returns x / den, rounded half away from zero. Rows whose denominator is not positive are null for the caller.
func (s *Scratch) quotient(x, den *Vector) *Vector {
	if x == nil || den == nil || !x.within(math.MaxInt64/2) || !den.within(math.MaxInt64/2) {
		return nil
	}
	if den.constant() && den.base > 0 && x.Lo >= 0 {
		if q := s.floorDiv(s.Plus(x, den.base/2), den.base); q != nil {
			return q
		}
	}
	out := Buffer[int64](s, x.n)
	nums, dens := s.Ints(x)[:len(out)], s.Ints(den)[:len(out)]
	for i, n := range nums {
		sign := n >> 63
		twice, d := uint64((n^sign-sign)*2+dens[i]), uint64(dens[i]*2)
		q := uint64(0)
		switch {
		case d == 0:
		case (twice|d)>>52 == 0: // a float64 cannot round this up to the next integer, and divides three times as fast
			q = uint64(int64(float64(int64(twice)) / float64(int64(d))))
		default:
			q = twice / d
		}
		out[i] = int64(q) ^ sign - sign
	}
	least := max(den.Lo, 1)
	return s.OfInts(schema.KindInt, out, nil, min(x.Lo/least-1, 0), max(x.Hi/least+1, 0))
}

// within says whether no integer has a greater magnitude than most.
func (v *Vector) within(most int64) bool { return -most <= v.Lo && v.Hi <= most }

// between sets out to the rows whose integer lies in [lo, hi]. Null rows may be among them.
func between(out []uint64, v *Vector, lo, hi int64) {
	lo, hi = max(lo, v.Lo), min(hi, v.Hi)
	from, to := uint64(lo-v.base), uint64(hi-v.base)
	if v.width < 8 { // bounds may be wider than what can be stored
		from, to = uint64(max(lo-v.base, 0)), min(to, 1<<(8*v.width)-1)
	}
	switch {
	case lo == v.Lo && hi == v.Hi:
		kernel.Fill(out, v.n)
	case lo > hi || v.width < 8 && (hi-v.base < 0 || from > to):
		clear(out)
	case v.width == 0:
		kernel.Fill(out, v.n)
	case v.width == 1:
		kernel.Range8(out, v.U8(), uint8(from), uint8(to))
	case v.width == 2:
		kernel.Range16(out, v.U16(), uint16(from), uint16(to))
	case v.width == 4:
		kernel.Range32(out, v.U32(), uint32(from), uint32(to))
	default:
		kernel.RangeI64(out, v.I64(), lo, hi)
	}
}

func add64(x, y int64) (int64, bool) {
	sum := x + y
	return sum, (x^sum)&(y^sum) >= 0
}

func mul64(x, y int64) (int64, bool) {
	if int64(int32(x)) == x && int64(int32(y)) == y {
		return x * y, true
	}
	p, _ := exact.Int(x).Mul(exact.Int(y)) // 128 bits hold it
	return p.Int64()
}
