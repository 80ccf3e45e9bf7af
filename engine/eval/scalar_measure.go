package eval

import (
	"slices"

	"github.com/musterdb/muster/engine/exact"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/plan"
)

// gap returns the mean time between neighbours: that between the first and the last, by the number of steps.
func gap(events []moment) (scalar.Value, error) {
	if len(events) < 2 {
		return scalar.Value{}, nil
	}
	lo, hi := events[0].time, events[0].time
	for _, m := range events[1:] {
		lo, hi = min(lo, m.time), max(hi, m.time)
	}
	x, err := exact.Ratio(exact.Int(hi-lo), exact.Int(int64(len(events)-1)), 0)
	if err != nil {
		return scalar.Value{}, err
	}
	return scalar.Milliseconds(x)
}

// ranked returns a median, mode, largest or smallest value.
func (r *Row) ranked(l *timeline, a *plan.Agg, events []moment) scalar.Value {
	r.values = r.values[:0]
	for _, m := range events {
		if v := scalar.Of(r.value(l, a, m)); !v.Null() {
			r.values = append(r.values, v)
		}
	}
	values := r.values
	if len(values) == 0 || a.N > uint64(len(values)) {
		return scalar.Value{}
	}
	slices.SortFunc(values, scalar.Compare)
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
func mode(values []scalar.Value, strict bool) scalar.Value {
	var best scalar.Value
	most, tied := 0, false
	for from := 0; from < len(values); {
		to := from + 1
		for to < len(values) && scalar.Compare(values[to], values[from]) == 0 {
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
		return scalar.Value{}
	}
	return best
}
