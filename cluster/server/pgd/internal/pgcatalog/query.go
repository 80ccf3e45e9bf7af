package pgcatalog

import (
	"fmt"
	"math"
	"slices"

	"github.com/musterdb/muster/cluster/server/pgd/internal/pgvalue"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/relational"
)

// rowSet is the rows of a table or a query: the operator that produces them, and their columns.
type rowSet struct {
	op      relational.Operator
	columns []column
}

// column is a column of the plan under its name.
type column struct {
	expr  // reads it
	id    relational.ColumnID
	table string
	name  string
}

func (e *evaluation) newColumn(name string, t pgvalue.OID) column {
	e.allocate(closureBytes)
	id := e.builder.Column(planType(t))
	return column{expr: expr{typ: t, plan: e.builder.Ref(id)}, id: id, name: name}
}

// newColumnsLike returns new columns with the names and types of others.
func (e *evaluation) newColumnsLike(others []column) []column {
	columns := make([]column, len(others))
	for i, other := range others {
		columns[i] = e.newColumn(other.name, other.typ)
		columns[i].declared = other.declared
	}
	return columns
}

func idsOf(columns []column) []relational.ColumnID {
	ids := make([]relational.ColumnID, len(columns))
	for i, c := range columns {
		ids[i] = c.id
	}
	return ids
}

// renamed returns the rows with other names for their first columns.
func (r rowSet) renamed(names []string) rowSet {
	r.columns = slices.Clone(r.columns)
	for i := range min(len(names), len(r.columns)) {
		r.columns[i].name = names[i]
	}
	return r
}

// query translates a query into operators.
func (e *evaluation) query(q *query, outer *scope) rowSet {
	// VALUES and LIMIT see the outer rows, but cannot add to their aggregates.
	sc := &scope{outer: outer}
	for _, f := range q.with {
		sc = &scope{outer: sc, named: f}
	}
	var r rowSet
	switch {
	case q.selection != nil:
		return e.limited(e.selection(q.selection, q.order, &scope{outer: sc}), q, sc)
	case q.values != nil:
		r = e.values(q.values, sc)
	case q.right != nil:
		r = e.setOperation(q, e.query(q.left, sc), e.query(q.right, sc))
	default:
		r = e.query(q.left, sc)
	}
	r.op = sorted(r.op, orderOf(q.order, func(key *node) expr {
		i := outputColumn(key, r.columns)
		if i < 0 {
			unsupported(key.at, "an order by something that the query does not select")
		}
		return r.columns[i].expr
	}))
	return e.limited(r, q, sc)
}

// orderOf returns the keys of ORDER BY as operators take them, which put nulls last.
func orderOf(keys []sortKey, valueOf func(*node) expr) (order []plan.OverOrder) {
	for _, key := range keys {
		x := valueOf(key.x).plan
		if key.nullsFirst {
			order = append(order, plan.OverOrder{X: &plan.IsNull{X: x}, Desc: true})
		}
		order = append(order, plan.OverOrder{X: x, Desc: key.descending})
	}
	return order
}

func sorted(input relational.Operator, order []plan.OverOrder) relational.Operator {
	if len(order) == 0 {
		return input
	}
	return &relational.Sort{Input: input, Keys: order, Limit: -1}
}

// limited applies LIMIT and OFFSET.
func (e *evaluation) limited(r rowSet, q *query, sc *scope) rowSet {
	if q.limit == nil && q.offset == nil {
		return r
	}
	limit := &relational.Limit{Input: r.op, Count: e.count(q.limit, -1, sc), Offset: e.count(q.offset, 0, sc)}
	if limit.Count > 0 {
		limit.Count += min(limit.Offset, math.MaxInt64-limit.Count)
	}
	r.op = limit
	return r
}

// count returns the number after LIMIT or OFFSET, which may be absent or null.
func (e *evaluation) count(n *node, otherwise int64, sc *scope) int64 {
	if n == nil {
		return otherwise
	}
	x := e.as(e.expr(n, sc), bigint)
	if x.value == nil {
		unsupported(n.at, "a LIMIT or an OFFSET that is no constant and no parameter")
	}
	if count, known := x.value().(int64); known {
		return max(count, 0)
	}
	return otherwise
}

// outputColumn returns the column of an answer that a number or a name stands for, or −1.
func outputColumn(n *node, columns []column) int {
	if number, ok := n.value.(int64); ok && n.kind == constantNode {
		if number < 1 || number > int64(len(columns)) {
			fail(diag.New(diag.Name, n.at, "the select list has no column %d", number))
		}
		return int(number) - 1
	}
	if n.kind == nameNode && len(n.parts) == 1 {
		return columnNamed(columns, n.name)
	}
	return -1
}

func columnNamed(columns []column, name string) int {
	return slices.IndexFunc(columns, func(c column) bool { return c.name == name })
}

var errWidths = diag.New(diag.Syntax, diag.Span{}, "the rows of VALUES, and the sides of UNION, must have as many columns each")

func (e *evaluation) values(written [][]*node, sc *scope) rowSet {
	byColumn := make([][]expr, len(written[0]))
	for _, row := range written {
		if len(row) != len(byColumn) {
			fail(errWidths)
		}
		for i, x := range e.exprs(row, sc) {
			byColumn[i] = append(byColumn[i], x)
		}
	}
	var columns []column
	rows := make([][]plan.Expr, len(written))
	for i, cells := range byColumn {
		columns = append(columns, e.newColumn(fmt.Sprint("column", i+1), e.unify(cells)))
		for row, x := range cells {
			rows[row] = append(rows[row], x.plan)
		}
	}
	return rowSet{&relational.Values{Rows: rows, Columns: idsOf(columns)}, columns}
}

func (e *evaluation) setOperation(q *query, left, right rowSet) rowSet {
	if len(left.columns) != len(right.columns) {
		fail(errWidths)
	}
	var columns []column
	for i, c := range left.columns {
		columns = append(columns, e.newColumn(c.name, common(c.typ, right.columns[i].typ)))
		if c.declared == right.columns[i].declared {
			columns[i].declared = c.declared
		}
	}
	sides := [2]*relational.Project{e.copied(left, columns), e.copied(right, columns)}
	return rowSet{e.builder.SetOperation(q.op, q.all, sides), columns}
}

// copied returns an operator that copies rows into other columns, which may have other types.
func (e *evaluation) copied(r rowSet, to []column) *relational.Project {
	project := &relational.Project{Input: r.op}
	for i, c := range to {
		project.Assignments = append(project.Assignments, relational.Assignment{Column: c.id, X: e.as(r.columns[i].expr, c.typ).plan})
	}
	return project
}

// namedQuery translates a name of WITH, as it is done for each use. sc is what its query sees.
func (e *evaluation) namedQuery(f *from, sc *scope) rowSet {
	q := f.query
	if !f.recursive || q.right == nil || q.op != ast.Union {
		return e.query(q, sc).renamed(f.columns)
	}
	if q.with != nil || q.order != nil || q.limit != nil || q.offset != nil {
		unsupported(f.at, "WITH, ORDER BY or LIMIT round a recursive union")
	}
	// The right side reads the rows that the round before has added. asyncpg learns the types of arrays so.
	first := e.query(q.left, sc).renamed(f.columns)
	var columns []column
	for _, c := range first.columns {
		columns = append(columns, e.newColumn(c.name, common(c.typ, untyped))) // a column of nulls must hold what later rounds give it
	}
	round := e.newColumn("", bigint)
	readsItself := false
	lastRound := func() rowSet {
		readsItself = true
		own := e.newColumnsLike(columns)
		return rowSet{&relational.LastRound{Round: round.plan, Columns: idsOf(own)}, own}
	}
	next := e.query(q.right, &scope{outer: sc, named: f, lastRound: lastRound})
	if !readsItself || len(next.columns) != len(columns) {
		return e.setOperation(q, first, next)
	}
	recursion := &relational.Recursion{First: e.copied(first, columns), Next: e.copied(next, columns), Columns: idsOf(columns), Distinct: !q.all, Round: round.id}
	return rowSet{recursion, columns}
}
