package scalar

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/musterdb/muster/engine/scalar/exact"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// Gap returns the mean time between neighbours of n events: that between the first and the last, by the number of steps.
func Gap(first, last int64, n int) (Value, error) {
	if n < 2 {
		return Value{}, nil
	}
	x, err := exact.Ratio(exact.Int(last-first), exact.Int(int64(n-1)), 0)
	if err != nil {
		return Value{}, err
	}
	return Milliseconds(x)
}

// Share returns the part of events that match; null of none.
func Share(matching, all uint64) (Value, error) {
	if all == 0 {
		return Value{}, nil
	}
	x, err := exact.Ratio(exact.Uint(matching), exact.Uint(all), 0)
	return Number(x), err
}

// Aggregator computes the aggregates over one contact's events that need the values of a property and not their order. It holds
// scratch, and is of one goroutine.
type Aggregator struct {
	// Statement is asked now and then whether it has ended. It may be nil.
	Statement Stoppable
	// OnTerm may be nil. Otherwise it takes the terms of each sum, which is then null.
	OnTerm func(schema.Value)

	steps uint
	err   error // with which the statement has ended

	sorted []Value
	values []schema.Value // that are computed
}

// Of returns sum, avg, min, max, distinct, median, mode, largest, smallest or the set of the values of n events.
func (g *Aggregator) Of(a *plan.Agg, n int, value func(i int) schema.Value) (Value, error) {
	v, err := g.of(a, n, func(i int) schema.Value {
		if g.ended() { // nulls are passed over at once
			return schema.Value{}
		}
		return value(i)
	})
	return v, cmp.Or(g.err, err)
}

func (g *Aggregator) of(a *plan.Agg, n int, value func(i int) schema.Value) (Value, error) {
	switch a.Fn {
	case plan.AggSum, plan.AggAvg:
		if g.OnTerm == nil {
			return total(a, n, value)
		}
		for i := range n {
			g.OnTerm(value(i))
		}
		return Value{}, nil
	case plan.AggMin, plan.AggMax:
		return extremeOf(a, n, value), nil
	case plan.AggDistinct:
		return intValue(int64(distinct(n, value))), nil
	case plan.AggValues:
		return valuesOf(n, value)
	}
	return g.ranked(a, n, value), nil
}

var errManyValues = fmt.Errorf("a SET has at most %d values, and values(…) finds more for a contact", schema.MaxSetValues)

// valuesOf returns the texts of n values as a SET; null if all are.
func valuesOf(n int, value func(int) schema.Value) (Value, error) {
	texts := map[string]struct{}{}
	var text []byte
	for i := range n {
		if v := value(i); !v.Null() {
			text = AppendText(text[:0], v)
			texts[string(text)] = struct{}{}
		}
		if len(texts) > schema.MaxSetValues {
			return Value{}, errManyValues
		}
	}
	if len(texts) == 0 {
		return Value{}, nil
	}
	return NewSet(slices.Collect(maps.Keys(texts))), nil
}

func extremeOf(a *plan.Agg, n int, value func(int) schema.Value) Value {
	var best Value
	sign := 1
	if a.Fn == plan.AggMin {
		sign = -1
	}
	for i := range n {
		if v := Of(value(i)); !v.Null() && (best.Null() || Compare(v, best)*sign > 0) {
			best = v
		}
	}
	return best
}

func distinct(n int, value func(int) schema.Value) int {
	seen := map[string]struct{}{}
	var key []byte
	for i := range n {
		if v := value(i); !v.Null() {
			key = AppendText(key[:0], v)
			seen[string(key)] = struct{}{}
		}
	}
	return len(seen)
}

// ranked returns a median, mode, largest or smallest value.
func (g *Aggregator) ranked(a *plan.Agg, n int, value func(int) schema.Value) Value {
	g.sorted = slices.Grow(g.sorted[:0], n)
	for i := range n {
		if v := Of(value(i)); !v.Null() {
			g.sorted = append(g.sorted, v)
		}
	}
	return g.pick(a)
}

// ofQuotients is Of for the values in sorted, which are quotients and not in order yet.
func (g *Aggregator) ofQuotients(a *plan.Agg) (Value, error) {
	switch {
	case a.Fn == plan.AggCount:
		return intValue(int64(len(g.sorted))), nil
	case a.Fn == plan.AggDistinct:
		slices.SortFunc(g.sorted, func(a, b Value) int { return g.compare(&a, &b) })
		different := slices.CompactFunc(g.sorted, func(a, b Value) bool { return Compare(a, b) == 0 })
		return intValue(int64(len(different))), g.err
	case len(g.sorted) == 0:
		return Value{}, nil
	case a.Fn == plan.AggMin:
		return slices.MinFunc(g.sorted, CompareAllDigits), nil
	case a.Fn == plan.AggMax:
		return slices.MaxFunc(g.sorted, CompareAllDigits), nil
	case a.Fn == plan.AggSum, a.Fn == plan.AggAvg:
		var sum exact.QuotientSum
		for i := range g.sorted {
			sum.Add(g.sorted[i].Num)
		}
		return orNull(sum.Value(a.Fn == plan.AggAvg))
	}
	picked := g.pick(a)
	return picked, g.err
}

// pick is ranked of the values in sorted, which it puts in order.
func (g *Aggregator) pick(a *plan.Agg) Value {
	values := g.sorted
	if len(values) == 0 || a.N > uint64(len(values)) {
		return Value{}
	}
	slices.SortFunc(values, func(a, b Value) int { return g.compare(&a, &b) })
	if g.err != nil {
		return Value{}
	}
	switch a.Fn {
	case plan.AggMedian:
		return values[(len(values)-1)/2]
	case plan.AggLargest:
		return values[uint64(len(values))-a.N]
	case plan.AggSmallest:
		return values[a.N-1]
	}
	return mode(values, a.Strict)
}

// mode returns the most frequent of sorted values: the lowest of those that tie, or null if strict.
func mode(values []Value, strict bool) Value {
	var best Value
	most, tied := 0, false
	for from := 0; from < len(values); {
		to := from + 1
		for to < len(values) && Compare(values[to], values[from]) == 0 {
			to++
		}
		switch n := to - from; {
		case n > most:
			best, most, tied = values[from], n, false
		case n == most:
			tied = true
		}
		from = to
	}
	if strict && tied {
		return Value{}
	}
	return best
}

// total computes sum and avg.
func total(a *plan.Agg, events int, value func(int) schema.Value) (Value, error) {
	var whole exact.Int128
	var floats exact.FloatSum
	n, scale, float := uint64(0), uint8(0), false
	for i := range events {
		v := value(i)
		if v.Null() {
			continue
		}
		n++
		if v.Kind == schema.KindFloat {
			float = true
			floats.Add(v.F)
			continue
		}
		scale = v.Scale
		if !whole.AddInt64(v.I) {
			return Value{}, exact.ErrOverflow
		}
	}
	switch {
	case n == 0:
		return Value{}, nil
	case float:
		return floatTotal(&floats, n, a.Fn == plan.AggAvg)
	case a.Fn == plan.AggSum && a.T.Kind == schema.KindDuration:
		v, ok := whole.Int64()
		if !ok {
			return Value{}, exact.ErrOverflow
		}
		return Value{Value: schema.Value{Kind: schema.KindDuration, I: v}}, nil
	case a.Fn == plan.AggSum:
		return Number(exact.Decimal(whole, scale)), nil
	}
	x, err := exact.Ratio(whole, exact.Uint(n), scale)
	if err == nil && a.T.Kind == schema.KindDuration {
		return Milliseconds(x)
	}
	return Number(x), err
}

func floatTotal(s *exact.FloatSum, n uint64, mean bool) (Value, error) {
	f, err := s.Float64()
	if mean {
		f, err = s.Mean(n)
	}
	if errors.Is(err, exact.ErrNaN) {
		return Value{}, nil
	}
	if err != nil {
		return Value{}, err
	}
	return Number(exact.FromFloat(f)), nil
}
