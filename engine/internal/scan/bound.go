package scan

import (
	"math"

	"github.com/musterdb/muster/engine/scalar/exact"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// Span is a closed range of a column's integers (INT, BOOL, DATE, TIMESTAMP, KEY, unscaled DECIMAL). It is
// empty if lo > hi.
type Span struct{ Lo, Hi int64 }

var (
	wholeSpan = Span{math.MinInt64, math.MaxInt64}
	emptySpan = Span{1, 0}
)

// Empty says whether nothing lies in s.
func (s Span) Empty() bool { return s.Lo > s.Hi }

// And returns what lies in both.
func (s Span) And(t Span) Span { return Span{max(s.Lo, t.Lo), min(s.Hi, t.Hi)} }

// firstInt returns the smallest int64 of which ok is true, where ok is false up to some value and true
// from there on; none if it is true of no int64.
func firstInt(ok func(int64) bool) (v int64, none bool) {
	if !ok(math.MaxInt64) {
		return 0, true
	}
	lo, hi := int64(math.MinInt64), int64(math.MaxInt64)
	for lo < hi {
		mid := lo + int64(uint64(hi-lo)/2)
		if ok(mid) {
			hi = mid
		} else {
			lo = mid + 1
		}
	}
	return hi, false
}

// IntSpan returns the integers v with v/10^scale op c, exactly, whatever form c has. Ne gives the span of
// Eq: the caller turns its polarity.
func IntSpan(op plan.CmpOp, c exact.Number, scale uint8) Span {
	if v, ok := c.Fits(scale); ok {
		return spanOf(op, v, false, v+1, v == math.MaxInt64)
	}
	at := func(v int64) exact.Number { return exact.Decimal(exact.Int(v), scale) }
	least, noLeast := firstInt(func(v int64) bool { return exact.Cmp(at(v), c) >= 0 }) // first ≥ c
	above, noAbove := firstInt(func(v int64) bool { return exact.Cmp(at(v), c) > 0 })  // first > c
	return spanOf(op, least, noLeast, above, noAbove)
}

func spanOf(op plan.CmpOp, least int64, noLeast bool, above int64, noAbove bool) Span {
	switch op {
	case plan.Lt:
		return spanBelow(least, noLeast)
	case plan.Le:
		return spanBelow(above, noAbove)
	case plan.Gt:
		return spanFrom(above, noAbove)
	case plan.Ge:
		return spanFrom(least, noLeast)
	}
	return spanFrom(least, noLeast).And(spanBelow(above, noAbove))
}

func spanBelow(v int64, none bool) Span {
	switch {
	case none:
		return wholeSpan
	case v == math.MinInt64:
		return emptySpan
	}
	return Span{math.MinInt64, v - 1}
}

func spanFrom(v int64, none bool) Span {
	if none {
		return emptySpan
	}
	return Span{v, math.MaxInt64}
}

// FloatSpan is a closed range of floats; it is empty if lo > hi.
type FloatSpan struct{ Lo, Hi float64 }

func (s FloatSpan) empty() bool { return s.Lo > s.Hi }

var emptyFloats = FloatSpan{1, 0}

// FloatBounds returns the floats f with f op c by exact value. Ne gives the bounds of Eq.
func FloatBounds(op plan.CmpOp, c exact.Number) FloatSpan {
	lowest, highest := exact.RankFloat(math.Inf(-1)), exact.RankFloat(math.Inf(1))
	first := func(ok func(cmp int) bool) int64 { // highest + 1 if none
		lo, hi := lowest, highest+1
		for lo < hi {
			mid := lo + int64(uint64(hi-lo)/2)
			if ok(exact.Cmp(exact.FromFloat(exact.FloatOfRank(mid)), c)) {
				hi = mid
			} else {
				lo = mid + 1
			}
		}
		return lo
	}
	least := first(func(cmp int) bool { return cmp >= 0 })
	above := first(func(cmp int) bool { return cmp > 0 })
	from, to := lowest, highest
	switch op {
	case plan.Lt:
		to = least - 1
	case plan.Le:
		to = above - 1
	case plan.Gt:
		from = above
	case plan.Ge:
		from = least
	default:
		from, to = least, above-1
	}
	if from > to {
		return emptyFloats
	}
	return FloatSpan{exact.FloatOfRank(from), exact.FloatOfRank(to)}
}

// Integral says whether a kind's values are integers in a column.
func Integral(k schema.Kind) bool {
	switch k {
	case schema.KindBool, schema.KindInt, schema.KindDecimal, schema.KindDate, schema.KindTimestamp, schema.KindKey:
		return true
	}
	return false
}

// Testable says whether a column of type t can be tested directly against a constant of kind k: both
// are numbers, or of one kind.
func Testable(t schema.Type, k schema.Kind) bool {
	numeric := schema.Type{Kind: k}.Numeric()
	return t.Numeric() && numeric || !t.Numeric() && t.Kind == k
}
