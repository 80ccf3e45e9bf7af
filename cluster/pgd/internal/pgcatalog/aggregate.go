package pgcatalog

import (
	"slices"

	"github.com/musterdb/muster/cluster/pgd/internal/pgvalue"
)

// reduction is what an aggregate makes of the values of a group, of which there is at least one.
type reduction struct {
	takes, result pgvalue.OID // 0: the type of the argument
	reduce        func(e *evaluation, values []any, separator string) any
}

var aggregates = map[string]reduction{
	"count":      {0, bigint, func(_ *evaluation, v []any, _ string) any { return int64(len(v)) }},
	"min":        {0, 0, func(e *evaluation, v []any, _ string) any { return slices.MinFunc(v, e.compare) }},
	"max":        {0, 0, func(e *evaluation, v []any, _ string) any { return slices.MaxFunc(v, e.compare) }},
	"bool_and":   {boolean, boolean, func(_ *evaluation, v []any, _ string) any { return !slices.Contains(v, any(false)) }},
	"bool_or":    {boolean, boolean, func(_ *evaluation, v []any, _ string) any { return slices.Contains(v, any(true)) }},
	"array_agg":  {0, 0, func(_ *evaluation, v []any, _ string) any { return v }},
	"string_agg": {text, text, func(e *evaluation, v []any, separator string) any { return e.join(v, separator) }},
	"sum": {integer, bigint, func(_ *evaluation, v []any, _ string) any {
		var sum int64
		for _, n := range v {
			sum += n.(int64)
		}
		return sum
	}},
}

// aggregate is a compiled call of one.
type aggregate struct {
	*node
	reduction
	inputs            []expr // its argument, then its keys to sort by
	keep, separatedBy expr
}

func (e *evaluation) aggregate(n *node, sc *scope) expr {
	args := append(e.exprs(n.args, sc), constant(text, ""), constant(text, "")) // count(*) has none
	a := &aggregate{node: n, reduction: aggregates[n.name], keep: constant(boolean, true), separatedBy: e.as(args[1], text)}
	x := args[0]
	switch {
	case n.name == "sum" && x.typ != integer && x.typ != 0:
		unsupported(n.at, "a sum of other values than integers of 32 bits")
	case n.name == "array_agg":
		x = e.asElement(x)
		a.result = arrayOf(x.typ)
	case a.takes != 0:
		x = e.as(x, a.takes)
	case a.result == 0:
		a.result = x.typ
	}
	if a.inputs = append([]expr{x}, e.sortKeys(n.order, sc)...); n.filter != nil {
		a.keep = e.as(e.expr(n.filter, sc), boolean)
	}
	slot := len(sc.aggregates)
	sc.aggregates = append(sc.aggregates, a)
	return expr{typ: a.result, eval: func() any { return sc.computed(slot, func(t *tuple) []any { return t.aggregates }) }}
}

// computed returns the value of an aggregate or a window function. It is null where that is not computed yet, as within another.
func (sc *scope) computed(slot int, of func(*tuple) []any) any {
	if sc.current == nil {
		return nil
	}
	return elementAt(of(sc.current), int64(slot+1))
}

func (e *evaluation) sortKeys(order []sortKey, sc *scope) (keys []expr) {
	for _, key := range order {
		keys = append(keys, e.expr(key.x, sc))
	}
	return keys
}

// partition returns the tuples with equal keys, in the order of their first.
func (e *evaluation) partition(tuples []*tuple, keys []expr, sc *scope) (parts [][]*tuple) {
	places := map[string]int{}
	for _, t := range tuples {
		sc.enter(t)
		key := e.keyOf(e.evalAll(keys))
		if _, seen := places[key]; !seen {
			places[key], parts = len(parts), append(parts, nil)
		}
		parts[places[key]] = append(parts[places[key]], t)
	}
	return parts
}

// groups returns a tuple for each group. Without keys there is one group, even of nothing.
func (e *evaluation) groups(tuples []*tuple, keys []expr, sc *scope) (groups []*tuple) {
	parts := [][]*tuple{tuples}
	if len(keys) > 0 {
		parts = e.partition(tuples, keys, sc)
	}
	for _, members := range parts {
		group := &tuple{cursors: make([]cursor, len(sc.sources)), aggregates: e.newValues(len(sc.aggregates))}
		if len(members) > 0 {
			group.cursors = members[0].cursors
		}
		for i, a := range sc.aggregates {
			group.aggregates[i] = e.reduce(a, members, sc)
		}
		groups = append(groups, group)
	}
	return groups
}

func (e *evaluation) reduce(a *aggregate, members []*tuple, sc *scope) any {
	var rows [][]any
	for _, t := range members {
		sc.enter(t)
		if e.spend(1); !a.keep.holds() {
			continue
		}
		if row := e.evalAll(a.inputs); row[0] != nil || a.name == "array_agg" {
			rows = append(rows, row)
		}
	}
	if a.distinct {
		rows = e.distinct(rows, 1)
	}
	if len(rows) == 0 && a.name != "count" {
		return nil
	}
	slices.SortStableFunc(rows, func(x, y []any) int {
		return e.compareBy(a.order, func(key int) (any, any) { return x[1+key], y[1+key] })
	})
	values := e.newValues(len(rows))
	for i, row := range rows {
		values[i] = row[0]
	}
	separator, _ := a.separatedBy.eval().(string)
	return a.reduce(e, values, separator)
}

// window is a call of row_number.
type window struct {
	order           []sortKey
	partition, keys []expr
}

func (e *evaluation) window(n *node, sc *scope) expr {
	if n.name != "row_number" {
		return e.lack(n, "window function", n.name)
	}
	w := &window{order: n.order, partition: e.exprs(n.partition, sc), keys: e.sortKeys(n.order, sc)}
	slot := len(sc.windows)
	sc.windows = append(sc.windows, w)
	return expr{typ: bigint, eval: func() any { return sc.computed(slot, func(t *tuple) []any { return t.windows }) }}
}

// number computes the window functions.
func (e *evaluation) number(tuples []*tuple, sc *scope) {
	type keyed struct {
		*tuple
		keys []any
	}
	for _, w := range sc.windows {
		for _, members := range e.partition(tuples, w.partition, sc) {
			rows := make([]keyed, len(members))
			for i, t := range members {
				sc.enter(t)
				rows[i] = keyed{t, e.evalAll(w.keys)}
			}
			slices.SortStableFunc(rows, func(x, y keyed) int {
				return e.compareBy(w.order, func(key int) (any, any) { return x.keys[key], y.keys[key] })
			})
			for i, row := range rows {
				row.windows = append(row.windows, int64(i+1))
			}
		}
	}
}
