package pgcatalog

import (
	"cmp"
	"slices"

	"github.com/musterdb/muster/query/diag"
)

// tuple is a row of a FROM, or the first of a group with the values of its aggregates. It also has those of the window functions.
type tuple struct {
	cursors             []cursor
	aggregates, windows []any
}

// enter has expressions read a tuple.
func (sc *scope) enter(t *tuple) {
	sc.current = t
	for i, at := range t.cursors {
		sc.sources[i].at = at
	}
}

// selectList is the columns of a SELECT, and behind them its keys to sort by.
type selectList struct {
	names  []string
	exprs  []expr
	spread []int // the columns whose arrays become rows
}

func (e *evaluation) selection(s *selection, order []sortKey, sc *scope) body {
	from := e.from(s.from, sc)
	e.filter(from, s.where, sc)
	if len(sc.aggregates)+len(sc.windows) > 0 {
		fail(diag.New(diag.Invalid, diag.Span{}, "an aggregate or a window function cannot stand in FROM or WHERE").WithHint("write HAVING, or a subselect"))
	}
	list := e.selectList(s.items, sc)
	b := body{names: list.names}
	for i, x := range list.exprs {
		if b.types = append(b.types, x.typ); slices.Contains(list.spread, i) {
			b.types[i] = elementOf(x.typ)
		}
	}
	for _, key := range order {
		column := outputColumn(key.x, list.names)
		if column < 0 {
			column, list.exprs = len(list.exprs), append(list.exprs, e.expr(key.x, sc))
		}
		b.order = append(b.order, column)
	}
	group, having := e.groupKeys(s.group, list, sc), e.as(e.expr(cmp.Or(s.having, &node{typ: boolean, value: true}), sc), boolean)
	b.rows = func() (rows [][]any) {
		tuples := e.tuples(from, sc)
		if len(group) > 0 || len(sc.aggregates) > 0 {
			tuples = e.groups(tuples, group, sc)
		}
		tuples = slices.DeleteFunc(tuples, func(t *tuple) bool {
			sc.enter(t)
			return !having.holds()
		})
		e.number(tuples, sc)
		for _, t := range tuples {
			sc.enter(t)
			rows = e.appendSpread(rows, e.evalAll(list.exprs), list.spread)
		}
		if s.distinct {
			return e.distinct(rows, len(b.names))
		}
		return rows
	}
	return b
}

func (e *evaluation) selectList(items []item, sc *scope) (list selectList) {
	add := func(name string, x expr) {
		if e.allocate(128); len(list.names) == maxColumns {
			fail(diag.New(diag.Limit, diag.Span{}, "a select list has at most %d columns", maxColumns))
		}
		list.names, list.exprs = append(list.names, name), append(list.exprs, x)
	}
	for _, it := range items {
		if it.x.kind != starNode {
			if givesRows(it.x) {
				list.spread = append(list.spread, len(list.exprs))
			}
			add(cmp.Or(it.alias, title(it.x), "?column?"), e.expr(it.x, sc))
			continue
		}
		for _, s := range sc.sources {
			if e.spend(1); len(it.x.parts) == 0 || it.x.name == s.alias {
				for i, name := range s.names {
					add(name, s.column(i))
				}
			}
		}
	}
	return list
}

// title returns the name that a column without an alias has, or "".
func title(n *node) string {
	switch {
	case n.kind == castNode:
		return cmp.Or(title(n.args[0]), n.typ.Type().Name, n.name)
	case n.kind == queryNode && n.name == "" && n.query.selection != nil:
		first := n.query.selection.items[0]
		return cmp.Or(first.alias, title(first.x))
	case n.kind == nameNode, n.kind == queryNode, n.kind == callNode && (n.parts != nil || n.args == nil || n.name == "case" || n.name == "array"):
		return n.name
	}
	return ""
}

// groupKeys takes a name for a column of a source before one of the select list.
func (e *evaluation) groupKeys(written []*node, list selectList, sc *scope) (keys []expr) {
	for _, n := range written {
		column := outputColumn(n, list.names)
		if column < 0 || slices.ContainsFunc(sc.sources, func(s *source) bool { return slices.Contains(s.names, n.name) }) {
			keys = append(keys, e.expr(n, sc))
		} else {
			keys = append(keys, list.exprs[column])
		}
	}
	return keys
}

func (e *evaluation) tuples(from rows, sc *scope) (tuples []*tuple) {
	const tupleBytes, cursorBytes = 96, 16
	from.each(e, func() {
		e.allocate(tupleBytes + cursorBytes*len(sc.sources))
		t := &tuple{cursors: make([]cursor, len(sc.sources))}
		for i, s := range sc.sources {
			t.cursors[i] = s.at
		}
		tuples = append(tuples, t)
	})
	return tuples
}

// appendSpread appends a row, once for each element of the longest of the arrays that become rows.
func (e *evaluation) appendSpread(rows [][]any, row []any, spread []int) [][]any {
	if len(spread) == 0 {
		return append(rows, row)
	}
	for position := int64(1); ; position++ {
		next, more := append(e.newValues(len(row))[:0], row...), false
		for _, column := range spread {
			elements, _ := row[column].([]any)
			next[column], more = elementAt(elements, position), more || position <= int64(len(elements))
		}
		if !more {
			return rows
		}
		rows = append(rows, next)
	}
}
