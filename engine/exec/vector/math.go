package vector

import (
	"math"

	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// mathCall compiles floor, ceil, mod and the functions of FLOATs; nil for any other.
func (c *compiler) mathCall(x *plan.Call) operation {
	switch x.Fn {
	case plan.FnFloor:
		return &unary{c.compile(x.Args[0]), floor}
	case plan.FnCeil:
		return &unary{c.compile(x.Args[0]), ceil}
	case plan.FnMod:
		return &binary{c.compile(x.Args[0]), c.compile(x.Args[1]), remainder}
	}
	f := scalar.FloatFunction(x.Fn)
	switch {
	case f == nil:
		return nil
	case len(x.Args) == 1:
		return &unary{c.compile(x.Args[0]), func(b *batch, v *Vector) *Vector { return b.applyFloats(f, v, v) }}
	}
	return &binary{c.compile(x.Args[0]), c.compile(x.Args[1]), func(b *batch, p, q *Vector) *Vector { return b.applyFloats(f, p, q) }}
}

// applyFloats makes null of a result that is NaN, and gives up at one that is infinite.
func (b *batch) applyFloats(f func(x, y float64) float64, x, y *Vector) *Vector {
	out, p, q := Buffer[float64](b.Scratch, x.n), b.Floats(x), b.Floats(y)
	rows := b.copyOfRows(x.n, b.Both(x.n, b.known(x), y.Valid))
	for i := range scan.RowsOf(rows) {
		out[i] = f(p[i], q[i])
		if math.IsNaN(out[i]) {
			rows[i>>6] &^= 1 << (i & 63)
		} else if math.IsInf(out[i], 0) {
			return nil
		}
	}
	return b.ofFloats(out, rows)
}

func floor(b *batch, x *Vector) *Vector {
	switch {
	case x.Kind == schema.KindFloat:
		return b.mapFloats(x, func(f float64) float64 { return math.Floor(f) + 0 })
	case x.wide != nil:
		return nil
	case x.Den == nil && x.Scale == 0:
		return asNumber(b.integers(x), 0, nil, x.Valid)
	}
	den := b.shifted(b.over(b.repeated(schema.KindInt, x.n, 1), x.Den), int(x.Scale))
	if den == nil {
		return nil
	}
	if den.constant() && den.base > 0 {
		if q := b.floorDiv(b.integers(x), den.base); q != nil {
			return asNumber(q, 0, nil, x.Valid)
		}
	}
	out, nums, dens := Buffer[int64](b.Scratch, x.n), b.Ints(x), b.Ints(den)
	for i := range out {
		out[i] = calendar.FloorDiv(nums[i], max(dens[i], 1)) // a row whose denominator is not positive is null
	}
	return b.OfInts(schema.KindInt, out, x.Valid, min(x.Lo, 0), max(x.Hi, 0))
}

func ceil(b *batch, x *Vector) *Vector {
	if x.Kind == schema.KindFloat {
		return b.mapFloats(x, func(f float64) float64 { return math.Ceil(f) + 0 })
	}
	for _, step := range [...]func(*batch, *Vector) *Vector{negative, floor, negative} {
		x = step(b, x)
		if x == nil {
			return nil
		}
	}
	return x
}

// remainder is mod(x, y). It gives up at quotients.
func remainder(b *batch, x, y *Vector) *Vector {
	if x.Kind == schema.KindFloat || y.Kind == schema.KindFloat {
		return b.applyFloats(func(p, q float64) float64 { return math.Mod(p, q) + 0 }, x, y)
	}
	p, q := b.integers(b.aligned(x, y)), b.integers(b.aligned(y, x))
	if p == nil || q == nil || x.Den != nil || y.Den != nil {
		return nil
	}
	scale, valid := int(max(x.Scale, y.Scale)), b.Both(x.n, x.Valid, y.Valid)
	if q.constant() && q.base > 0 && p.Lo >= 0 {
		if rest := b.floorMod(p, q.base); rest != nil {
			return asNumber(rest, scale, nil, valid)
		}
	}
	out, nums, dens := Buffer[int64](b.Scratch, x.n), b.Ints(p), b.Ints(q)
	valid = b.copyOfRows(x.n, valid)
	for i := range out {
		out[i] = 0
		if dens[i] != 0 {
			out[i] = nums[i] % dens[i]
		} else {
			valid[i>>6] &^= 1 << (i & 63)
		}
	}
	return asNumber(b.OfInts(schema.KindInt, out, nil, min(p.Lo, 0), max(p.Hi, 0)), scale, nil, valid)
}
