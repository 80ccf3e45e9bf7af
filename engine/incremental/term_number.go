package incremental

import (
	"math"

	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/engine/scalar/exact"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// Most terms compare a measure with constants. One event can affect a hundred of them, so they are plain data rather than
// closures.

// threshold tests whether a measure is in a span.
type threshold struct {
	span    scan.Span
	measure int32 // noMeasure if the term is no threshold
	moving  bool  // the span is relative to the clock

	inside, ifNull scalar.Tri // the results; inside is true or false, and inside^1 applies outside the span
}

const noMeasure = -1

// newThreshold avoids counting where it can: a window has at least n events if it contains the nth newest. That measure is
// shared by all window lengths, and by recency.
func (l *linker) newThreshold(m *measure, span scan.Span, inside, ifNull scalar.Tri) threshold {
	if m.fn == plan.AggRecency && m.sel != nil && m.win.own == nil && m.win.from <= 0 { // clock − the time of the newest event
		times := scan.Span{Lo: -max(span.Hi, -math.MaxInt64), Hi: -max(span.Lo, -math.MaxInt64)}
		return threshold{span: times, moving: true, measure: l.newest(m, 1).number, inside: inside, ifNull: ifNull}
	}
	if m.sel == nil || m.fn != plan.AggCount || m.win.own != nil || span.Hi < 0 || (span.Lo > 0) != (span.Hi == math.MaxInt64) {
		return threshold{span: span, measure: m.number, inside: inside, ifNull: ifNull}
	}

	// "At most k" is the negation of "at least k + 1".
	n := span.Lo
	if n <= 0 {
		n = span.Hi + 1
		inside = inside.Not()
	}
	return threshold{
		span:    scan.Span{Lo: resolve(m.win.from, 0), Hi: math.MaxInt64},
		moving:  followsClock(m.win.from),
		measure: l.newest(m, int(min(n, math.MaxInt32))).number,
		inside:  inside,
		ifNull:  inside.Not(),
	}
}

// bounds returns the span at a clock, saturating on overflow.
func (t *threshold) bounds(clock int64) (lo, hi int64) {
	clock &= -int64(oneIf(t.moving))
	return min(t.span.Lo, math.MaxInt64-clock) + clock, min(t.span.Hi, math.MaxInt64-clock) + clock
}

// test evaluates the threshold on a value that has not overflowed.
func (t *threshold) test(v measured, clock int64) scalar.Tri {
	switch lo, hi := t.bounds(clock); {
	case v.state == null:
		return t.ifNull
	case lo <= v.value && v.value <= hi:
		return t.inside
	}
	return t.inside.Not()
}

// testThreshold evaluates a threshold for the wanted contacts. It returns those whose measure overflowed, which it leaves
// undecided.
func (b *batch) testThreshold(t *threshold, wanted mask, v *verdict) mask {
	x := b.vector(t.measure, wanted)
	lo, hi := t.bounds(b.clock)
	kernel.RangeI64(b.inside[:], x.values[:], lo, hi)
	b.fail(v, wanted&x.failed&^x.tooLarge)
	decided := wanted &^ (x.tooLarge | x.failed)
	v.set(t.ifNull, decided&x.null)
	v.set(t.inside, decided&^x.null&b.inside[0])
	v.set(t.inside^1, decided&^x.null&^b.inside[0])
	return wanted & x.tooLarge
}

// threshold converts a term to a threshold. The measure is noMeasure if that is impossible.
func (l *linker) threshold(x plan.Expr) threshold {
	switch x := x.(type) {
	case *plan.Attr:
		return l.comparison(&plan.Cmp{Op: plan.Eq, X: x, Y: plan.IntConst(schema.KindBool, 1)})
	case *plan.Cmp:
		return l.comparison(x)
	case *plan.Did:
		if x.Without == nil && !isHistory(x) {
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
	return l.newThreshold(l.measure(count), span, scalar.True, scalar.Truth(x.Max == 0))
}

func (l *linker) comparison(x *plan.Cmp) threshold {
	right := x.Y
	fromClock := false
	if sum, ok := right.(*plan.Arith); ok {
		if a, ok := sum.Y.(*plan.Attr); ok && a.ID == clockAttr {
			right = sum.X
			fromClock = true
		}
	}
	c, ok := right.(*plan.Const)
	m := l.measureOf(x.X)
	left := x.X.Type()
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
	inside := scalar.Truth(x.Op != plan.Ne)
	if fromClock {
		return threshold{span: span, moving: true, measure: m.number, inside: inside, ifNull: scalar.Unknown}
	}
	return l.newThreshold(m, span, inside, scalar.Unknown)
}

// measureOf returns the measure that an expression is, or nil.
func (l *linker) measureOf(x plan.Expr) *measure {
	switch x := x.(type) {
	case *plan.Agg:
		return l.measure(x)
	case *plan.Attr:
		if scan.Integral(x.T.Kind) && x.T.Kind != schema.KindKey && !l.schema.HidesMembers(x.ID) {
			return l.share(plan.String(x), &measure{attr: l.attr(x.ID)})
		}
	}
	return nil
}

// ratio compiles "measure / measure op constant" by cross-multiplying. Other terms, and large or negative values, go to
// slow.
func (l *linker) ratio(cond plan.Expr, slow decide) decide {
	x, ok := cond.(*plan.Cmp)
	if !ok {
		return slow
	}
	q, ok := x.X.(*plan.Arith)
	k, fixed := x.Y.(*plan.Const)
	if !ok || !fixed || q.Op != plan.Div || k.Value.Kind != schema.KindInt && k.Value.Kind != schema.KindDecimal {
		return slow
	}
	numerator := l.measureOf(q.X)
	denominator := l.measureOf(q.Y)
	if numerator == nil || denominator == nil || !q.X.Type().Numeric() || !q.Y.Type().Numeric() {
		return slow
	}
	// Comparing (a / 10^i) / (b / 10^j) with k / 10^n is comparing a × 10^(j+n) with b × k × 10^i. Factors below small
	// keep the products within 63 bits.
	const small = 1 << 31
	left := math.Pow10(int(q.Y.Type().Scale + k.Value.Scale))
	right := float64(k.Value.I) * math.Pow10(int(q.X.Type().Scale))
	if left >= small || math.Abs(right) >= small {
		return slow
	}
	signs := scan.IntSpan(x.Op, exact.FromInt(0), 0)
	inside := scalar.Truth(x.Op != plan.Ne)
	return func(b *batch, contacts mask, v *verdict) {
		nums := b.vector(numerator.number, contacts)
		dens := b.vector(denominator.number, contacts)
		large := contacts & (nums.tooLarge | dens.tooLarge | nums.failed | dens.failed)
		var in, out mask
		for i := range scan.BitsOf(contacts &^ (large | nums.null | dens.null)) {
			a := nums.values[i]
			d := dens.values[i]
			difference := a*int64(left) - d*int64(right)
			within := oneIf(signs.Lo <= difference) & oneIf(difference <= signs.Hi)
			divides := oneIf(d != 0)
			large |= mask(oneIf(uint64(a|d) >= small)) << i
			in = in | mask(divides&within)<<i
			out = out | mask(divides&^within)<<i
		}
		v.set(inside, in&^large)
		v.set(inside^1, out&^large)
		if large != 0 {
			slow(b, large, v)
		}
	}
}
