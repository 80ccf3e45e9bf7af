package relational

import (
	"maps"
	"slices"

	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// columnSet is a set of columns.
type columnSet map[ColumnID]bool

func setOf(ids ...ColumnID) columnSet {
	set := make(columnSet, len(ids))
	for _, id := range ids {
		set[id] = true
	}
	return set
}

func (s columnSet) sorted() []ColumnID { return slices.Sorted(maps.Keys(s)) }

func (s columnSet) overlaps(other columnSet) bool {
	for id := range s {
		if other[id] {
			return true
		}
	}
	return false
}

// among returns those of the columns that another set has too, in order.
func (s columnSet) among(other columnSet) []ColumnID {
	return slices.DeleteFunc(s.sorted(), func(id ColumnID) bool { return !other[id] })
}

// newColumn adds a column to the statement.
func (p *Plan) newColumn(name string, t plan.Type) ColumnID {
	id := ColumnID(len(p.Columns))
	ref := &plan.Prop{Name: name, ByEvent: map[schema.EventID]schema.PropID{0: schema.FirstPropID + schema.PropID(id)}, T: t}
	p.Columns = append(p.Columns, Column{Ref: ref})
	return id
}

func (p *Plan) ref(id ColumnID) plan.Expr { return p.Columns[id].Ref }

// reads returns the columns that expressions read: those of subqueries too, and the outer columns that these read. In the place of
// the column of a call it has those that its arguments read.
func (p *Plan) reads(exprs ...plan.Expr) columnSet {
	found, calls := columnSet{}, columnSet{}
	var visit func(x plan.Expr)
	visit = func(x plan.Expr) {
		id, ok := ColumnOf(x)
		if !ok || found[id] || calls[id] {
			return
		}
		if call := p.Columns[id].Call; call != nil {
			calls[id] = true
			for _, arg := range call.Args {
				plan.Walk(arg, visit)
			}
			return
		}
		found[id] = true
		if sub := p.Columns[id].Subquery; sub != nil {
			maps.Copy(found, setOf(sub.Outer...))
			if sub.Test != nil {
				plan.Walk(sub.Test, visit)
				for _, result := range sub.results() {
					delete(found, result)
				}
			}
		}
	}
	for _, x := range exprs {
		plan.Walk(x, visit)
	}
	return found
}

// walk calls visit for an operator and all below it, but not for those of subqueries.
func walk(op Operator, visit func(Operator)) {
	visit(op)
	for _, input := range Inputs(op) {
		walk(input, visit)
	}
}

// written returns the columns that an operator and those below it write.
func written(op Operator) columnSet {
	found := columnSet{}
	walk(op, func(op Operator) {
		_, _, writes := op.parts()
		for _, id := range writes {
			found[id] = true
		}
	})
	delete(found, NoColumn)
	return found
}

// OuterColumns returns the columns of outer rows that an operator and those below it read.
func (p *Plan) OuterColumns(op Operator) []ColumnID {
	var all []plan.Expr
	walk(op, func(op Operator) {
		_, exprs, _ := op.parts()
		all = append(all, exprs...)
	})
	own := written(op)
	return slices.DeleteFunc(p.reads(all...).sorted(), func(id ColumnID) bool { return own[id] || p.Columns[id].Subquery != nil })
}

// Constant returns a value of a type as an expression, in the form that the binder would give it.
func Constant(v schema.Value, t plan.Type) plan.Expr {
	if v.Null() {
		return &plan.Cast{X: &plan.Const{}, T: t}
	}
	return &plan.Const{Value: v, T: t}
}

// Reads returns, in order, the columns that some expressions read, directly or in their subqueries and calls.
func (p *Plan) Reads(exprs ...plan.Expr) []ColumnID { return p.reads(exprs...).sorted() }

// Written returns the columns that an operator and those below it write.
func Written(op Operator) map[ColumnID]bool { return written(op) }

// IsParameter says whether a column is a subquery that has one value for the whole statement.
func (p *Plan) IsParameter(id ColumnID) bool {
	sub := p.Columns[id].Subquery
	return sub != nil && sub.Kind != InSubquery && len(sub.Outer) == 0
}
