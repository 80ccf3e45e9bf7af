package relational

import (
	"context"
	"slices"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/plan"
)

// Builder makes a Plan for a front end that resolves names and types by itself, as that of PostgreSQL's catalog does. The front end
// stacks operators in the order in which SQL applies its clauses, and leaves steps 3 to 5 of planning to the Builder.
type Builder struct{ p *planner }

// NewBuilder begins a plan.
func NewBuilder(ctx context.Context) Builder { return Builder{newPlanner(ctx, nil, bind.Options{})} }

// Count notes one more table or SELECT. It fails if the statement has too many, or has been cancelled.
func (b Builder) Count() error { return b.p.count() }

// Column adds a column, which some operator must write.
func (b Builder) Column(t plan.Type) ColumnID { return b.p.newColumn("", t) }

// Ref returns the expression that reads a column.
func (b Builder) Ref(id ColumnID) plan.Expr { return b.p.ref(id) }

// Call returns an expression for the value of a function that only the front end knows.
func (b Builder) Call(t plan.Type, call *ExternalCall) plan.Expr {
	id := b.Column(t)
	b.p.Columns[id].Call = call
	return b.Ref(id)
}

// Subquery returns an expression for the value of a subquery, of which Outer need not be set.
func (b Builder) Subquery(sub *Subquery) plan.Expr { return b.p.subqueryColumn(sub) }

// ReadsOnlyOuter says whether some expressions read columns of outer rows, and none of an input.
func (b Builder) ReadsOnlyOuter(input Operator, exprs ...plan.Expr) bool {
	read := b.p.reads(exprs...)
	isOfRows := func(id ColumnID) bool { return b.p.Columns[id].Call == nil && b.p.Columns[id].Subquery == nil }
	return !read.overlaps(written(input)) && slices.ContainsFunc(read.sorted(), isOfRows)
}

// Join finishes a join of which on is the condition, or nil. Its right side may read the row of its left side.
func (b Builder) Join(j *Join, on plan.Expr, at diag.Span) (Operator, error) {
	j.Conditions = conjuncts(on)
	return b.p.lateralIfCorrelated(j, at)
}

// Filter returns the rows that satisfy a condition, which may be nil.
func (b Builder) Filter(input Operator, condition plan.Expr) Operator {
	return filter(input, conjuncts(condition))
}

// FirstOfEach returns the first of the rows that are alike in some columns, in the order of the input.
func (b Builder) FirstOfEach(input Operator, alike []ColumnID) Operator {
	return b.p.firstOfEach(input, alike)
}

// SetOperation puts together the rows of two sides, which assign the same columns.
func (b Builder) SetOperation(op ast.SetOp, all bool, sides [2]*Project) Operator {
	return b.p.setOperation(op, all, sides)
}

// Plan returns the plan that answers some columns of an operator.
func (b Builder) Plan(root Operator, answer []ColumnID) (*Plan, error) {
	for _, id := range answer {
		b.p.Answer = append(b.p.Answer, plan.Item{X: b.Ref(id)})
	}
	return b.p.finish(root)
}
