package relational

import (
	"fmt"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/typing"
	"github.com/musterdb/muster/storage/schema"
)

// recursive translates name AS (first UNION [ALL] next), where next reads the rows that the round before has added.
func (p *planner) recursive(named *namedSelect) (relation, error) {
	misshapen := diag.New(diag.Invalid, named.Name.At, "%s reads itself, which it can do only after its last UNION, and without WITH, ORDER BY or LIMIT of its own", phrase.Name(named.Name.Name)).
		WithHint("write WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 10)")
	q, c := named.Query, named.Query.Compound
	if c == nil || c.Op != ast.Union || len(q.With)+len(q.Order) > 0 || q.Limit != nil || q.Offset != nil {
		return relation{}, misshapen
	}
	itself := *named
	itself.lastRound = func() (relation, error) { return relation{}, misshapen }
	inside := environment{with: &itself, outer: named.sees.outer}
	first, err := p.subselect(c.Left, inside)
	if err != nil {
		return first, err
	}
	if err := rename(first.fields, named.Columns); err != nil {
		return first, err
	}
	return p.recursionFrom(first, c, inside)
}

// recursionFrom translates the later rounds of a recursion. The latest name of the environment is the recursion's own.
func (p *planner) recursionFrom(first relation, c *ast.Compound, inside environment) (relation, error) {
	round := p.newColumn("", plan.Of(schema.KindInt))
	readsItself := false
	inside.with.lastRound = func() (relation, error) {
		readsItself = true
		fields, columns := p.columnsLike(first.fields)
		return relation{op: &LastRound{Round: p.ref(round), Columns: columns}, fields: fields}, nil
	}
	next, err := p.subselect(c.Right, inside)
	if err != nil {
		return next, err
	}
	// An inner WITH may hide the name. Sides of different widths get the error of any UNION.
	if !readsItself || len(next.fields) != len(first.fields) {
		return p.combined(c, first, next)
	}

	fields, columns := p.columnsLike(first.fields)
	sides := [2]*Project{{Input: first.op}, {Input: next.op}}
	for i, id := range columns {
		own := p.ref(id).Type()
		values := []typing.Operand{p.valueOf(fields[i], c.At), p.valueOf(next.fields[i], c.At)}
		common, err := p.binder.Unify(values, fmt.Sprintf("the values of column %d of UNION", i+1))
		if err != nil {
			return next, err
		}
		if p.binder.IsReading(p.ref(id)) && !p.binder.IsReading(values[0].E) {
			return next, diag.New(diag.Type, c.At, "column %d begins as a timestamp without time zone, and later rounds make it an instant", i+1).
				WithHint("cast it to TIMESTAMPTZ before UNION")
		}
		// The decimals of a quotient only say how it is printed, so later rounds may have more.
		if common.Type != own.Type && (!own.IsFraction() || !common.IsFraction()) {
			return next, diag.New(diag.Type, c.At, "column %d begins as %s, and later rounds make it %s", i+1, own, common).
				WithHint("cast it to the same type before and after UNION, as in x::numeric(18, 2)")
		}
		if common.IsFraction() && !own.IsFraction() { // the next round was bound to a column that would round
			return p.recursionFrom(p.withColumnAs(first, i, common), c, inside)
		}
		if p.binder.IsDay(p.ref(id)) && !p.binder.IsDay(values[1].E) && own.Kind == schema.KindTimestamp { // or that would lose its hours
			return p.recursionFrom(p.withColumnAs(first, i, common), c, inside)
		}
		sides[0].Assignments = append(sides[0].Assignments, Assignment{id, p.ref(first.fields[i].column)})
		sides[1].Assignments = append(sides[1].Assignments, Assignment{id, converted(values[1].E, own)})
	}
	return relation{op: &Recursion{First: sides[0], Next: sides[1], Columns: columns, Distinct: !c.All, Round: round}, fields: fields}, nil
}

// withColumnAs converts one column of a relation.
func (p *planner) withColumnAs(r relation, i int, t plan.Type) relation {
	f := &r.fields[i]
	id := p.newColumn(f.name, t)
	r.op = &Project{Input: r.op, Assignments: []Assignment{{id, converted(p.ref(f.column), t)}}}
	f.column = id
	return r
}

// columnsLike adds columns with the names and types of others.
func (p *planner) columnsLike(others []field) (fields []field, columns []ColumnID) {
	for _, f := range others {
		id := p.columnFor(p.binder.Item(f.name, p.ref(f.column)))
		fields = append(fields, field{name: f.name, column: id})
		columns = append(columns, id)
	}
	return fields, columns
}
