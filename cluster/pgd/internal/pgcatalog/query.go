package pgcatalog

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/musterdb/muster/cluster/pgd/internal/pgvalue"
	"github.com/musterdb/muster/query/diag"
)

// body is a compiled query before its order and its limit. Its rows may have more cells than it has names: keys to sort by.
type body struct {
	names []string
	types []pgvalue.OID
	order []int // the cell of each key
	rows  func() [][]any
}

// query compiles a query. Unless it is correlated, it is run once at most.
func (e *evaluation) query(q *query, outer *scope) *plan {
	sc := &scope{outer: outer, named: map[string]*plan{}}
	for _, f := range q.with {
		if f.recursive && f.query.right != nil {
			sc.named[f.alias] = e.recursion(f, sc)
		} else {
			sc.named[f.alias] = e.query(f.query, sc).renamed(f.columns)
		}
	}
	b := e.body(q, sc)
	offset, limit := e.count(q.offset, 0, sc), e.count(q.limit, maxSteps, sc)
	return cached(&plan{names: b.names, types: b.types, correlated: sc.correlated}, func() [][]any {
		e.spend(10)
		rows := b.rows()
		slices.SortStableFunc(rows, func(x, y []any) int {
			return e.compareBy(q.order, func(key int) (any, any) { return x[b.order[key]], y[b.order[key]] })
		})
		rows = rows[min(offset(), len(rows)):]
		return rows[:min(limit(), len(rows))]
	})
}

// recursion compiles a union whose right side reads the rows that the round before has added. asyncpg learns the types of arrays so.
func (e *evaluation) recursion(f *from, outer *scope) *plan {
	q, sc := f.query, &scope{outer: outer}
	if q.with != nil || q.order != nil || q.limit != nil || q.offset != nil {
		unsupported(f.at, "WITH, ORDER BY or LIMIT round a recursive union")
	}
	first := e.query(q.left, sc).renamed(f.columns)
	types := slices.Clone(first.types)
	for i, t := range types {
		types[i] = common(t, untyped) // a column of nulls must hold what later rounds give it
	}
	var added [][]any
	var read bool
	sc.named = map[string]*plan{f.alias: {names: first.names, types: types, correlated: true, table: func() *table {
		read = true
		return tableOf(added)
	}}}
	next := e.query(q.right, sc)
	if len(next.types) != len(types) {
		fail(errWidths)
	}
	firstRows, nextRows := e.rowsAs(first, types), e.rowsAs(next, types)
	return cached(&plan{names: first.names, types: types, correlated: sc.correlated}, func() (rows [][]any) {
		add := func(round [][]any) {
			known := len(rows)
			if rows = append(rows, round...); !q.all {
				rows = e.distinct(rows, len(types))
			}
			added = rows[known:]
		}
		add(firstRows())
		for more := true; more; more = read && len(added) > 0 { // a right side that does not read them is run once
			read = false
			add(nextRows())
		}
		return rows
	})
}

// cached gives a plan its rows, which are computed once unless it is correlated.
func cached(p *plan, rows func() [][]any) *plan {
	var result *table
	p.table = func() *table {
		if result == nil || p.correlated {
			result = tableOf(rows())
		}
		return result
	}
	return p
}

// count compiles LIMIT or OFFSET.
func (e *evaluation) count(n *node, otherwise int64, sc *scope) func() int {
	x := e.coalesce([]expr{e.as(e.expr(cmp.Or(n, &node{}), sc), bigint), constant(bigint, otherwise)})
	return func() int { return int(min(max(x.eval().(int64), 0), maxSteps)) }
}

func (e *evaluation) compareBy(keys []sortKey, values func(key int) (any, any)) int {
	for i, key := range keys {
		x, y := values(i)
		order, byNull := e.compare(x, y), x == nil || y == nil
		if byNull && key.nullsFirst || !byNull && key.descending {
			order = -order
		}
		if order != 0 {
			return order
		}
	}
	return 0
}

func (e *evaluation) body(q *query, sc *scope) body {
	var b body
	switch {
	case q.selection != nil:
		return e.selection(q.selection, q.order, &scope{outer: sc})
	case q.values != nil:
		b = e.values(q.values, sc)
	case q.right != nil:
		b = e.union(q.all, e.query(q.left, sc), e.query(q.right, sc))
	default:
		p := e.query(q.left, sc)
		b = body{names: p.names, types: p.types, rows: e.rowsAs(p, p.types)}
	}
	for _, key := range q.order {
		if b.order = append(b.order, outputColumn(key.x, b.names)); b.order[len(b.order)-1] < 0 {
			unsupported(key.x.at, "an order by something that the query does not select")
		}
	}
	return b
}

// outputColumn returns the column of an answer that a number or a name stands for, or −1.
func outputColumn(n *node, names []string) int {
	if number, ok := n.value.(int64); ok && n.kind == constantNode {
		if number < 1 || number > int64(len(names)) {
			fail(diag.New(diag.Name, n.at, "the select list has no column %d", number))
		}
		return int(number) - 1
	}
	if n.kind == nameNode && len(n.parts) == 1 {
		return slices.Index(names, n.name)
	}
	return -1
}

var errWidths = diag.New(diag.Syntax, diag.Span{}, "the rows of VALUES, and the sides of UNION, must have as many columns each")

func (e *evaluation) values(written [][]*node, sc *scope) body {
	var b body
	columns := make([][]expr, len(written[0]))
	for _, row := range written {
		if len(row) != len(columns) {
			fail(errWidths)
		}
		for i, x := range e.exprs(row, sc) {
			columns[i] = append(columns[i], x)
		}
	}
	for i, column := range columns {
		b.names, b.types = append(b.names, fmt.Sprint("column", i+1)), append(b.types, e.unify(column))
	}
	b.rows = func() (rows [][]any) {
		for r := range written {
			rows = append(rows, e.newValues(len(columns)))
			for i, column := range columns {
				rows[r][i] = column[r].eval()
			}
		}
		return rows
	}
	return b
}

// rowsAs returns a function that copies the rows of a plan, with other types.
func (e *evaluation) rowsAs(p *plan, types []pgvalue.OID) func() [][]any {
	s := &source{plan: p}
	columns := make([]expr, len(types))
	for i, t := range types {
		columns[i] = e.as(s.column(i), t)
	}
	return func() (rows [][]any) {
		s.each(e, func() { rows = append(rows, e.evalAll(columns)) })
		return rows
	}
}

func (e *evaluation) union(all bool, left, right *plan) body {
	if len(left.types) != len(right.types) {
		fail(errWidths)
	}
	b := body{names: left.names}
	e.allocate(256 * len(left.types))
	for i, t := range left.types {
		b.types = append(b.types, common(t, right.types[i]))
	}
	first, second := e.rowsAs(left, b.types), e.rowsAs(right, b.types)
	b.rows = func() [][]any {
		rows := append(first(), second()...)
		if all {
			return rows
		}
		return e.distinct(rows, len(b.types))
	}
	return b
}

// distinct leaves out the rows whose first cells are those of an earlier one.
func (e *evaluation) distinct(rows [][]any, cells int) [][]any {
	seen := map[string]bool{}
	return slices.DeleteFunc(rows, func(row []any) bool {
		key := e.keyOf(row[:cells])
		repeated := seen[key]
		seen[key] = true
		return repeated
	})
}
