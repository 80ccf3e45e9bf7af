package living

import (
	"math"

	"github.com/musterdb/muster/engine/exact"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/engine/scan"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// Most terms hold a whole number of the contact, a measure, against constants. An event meets a hundred of them, so they are data
// and no functions.

// threshold tests whether a measure lies in a span.
type threshold struct {
	lo      int64
	width   uint64 // the span's last value less lo
	measure int32  // noMeasure if the term is no threshold
	clock   int8   // 1 if the span is counted from the clock, else 0

	inside, outside, ifNull truth
}

const noMeasure = -1

func newThreshold(m *measure, span scan.Span, inside, ifNull scalar.Tri) threshold {
	t := threshold{
		lo: span.Lo, width: uint64(span.Hi - span.Lo), measure: m.number,
		inside: truthOf(inside), outside: truthOf(inside.Not()), ifNull: truthOf(ifNull),
	}
	if span.Empty() {
		t.inside = t.outside
	}
	return t
}

func (t *threshold) of(v *measured, clock int64) truth {
	if v.state == null {
		return t.ifNull
	}
	inside := truth(-oneIf(uint64(v.value-int64(t.clock)*clock-t.lo) <= t.width))
	return t.inside&inside | t.outside&^inside
}

// threshold returns the threshold that a term is.
func (l *linker) threshold(x plan.Expr) threshold {
	switch x := x.(type) {
	case *plan.Attr:
		return l.comparison(&plan.Cmp{Op: plan.Eq, X: x, Y: plan.IntConst(schema.KindBool, 1)})
	case *plan.Cmp:
		return l.comparison(x)
	case *plan.Did:
		if x.Without == nil {
			return l.frequency(x)
		}
	}
	return threshold{measure: noMeasure}
}

func (l *linker) frequency(x *plan.Did) threshold {
	count := &plan.Agg{Fn: plan.AggCount, Sel: x.Sel, Window: x.Window, Zone: x.Zone}
	if x.Days {
		count.Fn = plan.AggDays
	}
	span := scan.Span{Lo: int64(min(x.Min, math.MaxInt64)), Hi: int64(min(x.Max, math.MaxInt64))}
	return newThreshold(l.measure(count), span, scalar.True, scalar.Truth(x.Max == 0))
}

func (l *linker) comparison(x *plan.Cmp) threshold {
	right, clock := x.Y, int8(0)
	if sum, ok := right.(*plan.Arith); ok {
		if a, ok := sum.Y.(*plan.Attr); ok && a.ID == clockAttr {
			right, clock = sum.X, 1
		}
	}
	c, ok := right.(*plan.Const)
	m, left := l.measureOf(x.X), x.X.Type()
	if !ok || m == nil {
		return threshold{measure: noMeasure}
	}
	var span scan.Span
	switch v := scalar.Of(c.Value); {
	case v.IsNumber() && left.Numeric():
		span = scan.IntSpan(x.Op, v.Num, left.Scale)
	case v.Kind == left.Kind:
		span = scan.IntSpan(x.Op, exact.FromInt(v.I), 0)
	default:
		return threshold{measure: noMeasure}
	}
	t := newThreshold(m, span, scalar.Truth(x.Op != plan.Ne), scalar.Unknown)
	t.clock = clock
	return t
}

// measureOf returns the measure that an expression is, or nil.
func (l *linker) measureOf(x plan.Expr) *measure {
	switch x := x.(type) {
	case *plan.Agg:
		return l.measure(x)
	case *plan.Attr:
		if scan.Integral(x.T.Kind) && x.T.Kind != schema.KindKey && !l.schema.HidesMembers(x.ID) {
			return l.share(x, &measure{attr: l.attr(x.ID)})
		}
	}
	return nil
}

// ratio compiles the comparison of a quotient of two measures with a constant, as one of two products; nil for every other.
func (l *linker) ratio(x *plan.Cmp, slow test) test {
	q, ok := x.X.(*plan.Arith)
	k, fixed := x.Y.(*plan.Const)
	if !ok || !fixed || q.Op != plan.Div || k.Value.Kind != schema.KindInt && k.Value.Kind != schema.KindDecimal {
		return nil
	}
	above, below := l.measureOf(q.X), l.measureOf(q.Y)
	if above == nil || below == nil || !q.X.Type().Numeric() || !q.Y.Type().Numeric() {
		return nil
	}
	// a / 10^i : b / 10^j against k / 10^n is a · 10^(j+n) against b · k · 10^i. Factors below small keep the products in 63 bits.
	const small = 1 << 31
	left, right := math.Pow10(int(q.Y.Type().Scale+k.Value.Scale)), float64(k.Value.I)*math.Pow10(int(q.X.Type().Scale))
	if left >= small || math.Abs(right) >= small {
		return nil
	}
	sign := newThreshold(above, scan.IntSpan(x.Op, exact.FromInt(0), 0), scalar.Truth(x.Op != plan.Ne), scalar.Unknown)
	return func(c *contact) scalar.Tri {
		switch a, b := c.measure(above.number), c.measure(below.number); {
		case a.state == tooLarge || b.state == tooLarge || uint64(a.value|b.value) >= small:
			return slow(c)
		case a.state == null || b.value == 0:
			return scalar.Unknown
		default:
			return sign.of(&measured{value: a.value*int64(left) - b.value*int64(right)}, 0).tri()
		}
	}
}
