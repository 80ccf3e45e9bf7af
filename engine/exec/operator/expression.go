package operator

import (
	"cmp"

	"github.com/musterdb/muster/engine/exec/answer"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/relational"
)

// evaluator returns the value of an expression for the current row.
type evaluator func() (scalar.Value, error)

// operandRow is the current row as one compiled expression sees it.
type operandRow struct {
	scalar.NoRow
	e          *execution
	columns    []relational.ColumnID // by operand
	subqueries []evaluator           // by operand; nil for a column of the row
	err        error                 // the first of a subquery, which was null then
}

// Operand returns the value of a column. A subquery runs only now, and so not in a branch of CASE that is not taken.
func (r *operandRow) Operand(i int) scalar.Value {
	if r.subqueries[i] == nil {
		return r.e.row[r.columns[i]]
	}
	v, err := r.subqueries[i]()
	r.err = cmp.Or(r.err, err)
	return v
}

// Stopped returns the error with which the statement has ended, or nil.
func (r *operandRow) Stopped() error { return cmp.Or(r.err, r.e.ctx.Err()) }

// evaluator compiles an expression.
func (e *execution) evaluator(x plan.Expr) evaluator {
	if id, ok := relational.ColumnOf(x); ok {
		if sub := e.subquery(id); sub != nil {
			return sub
		}
		return func() (scalar.Value, error) { return e.row[id], nil }
	}
	r := &operandRow{e: e}
	var operands []plan.Expr
	seen := map[plan.Expr]bool{} // by node, as the compiler finds operands: the binder may have copied a reference
	plan.Walk(x, func(x plan.Expr) {
		if id, ok := relational.ColumnOf(x); ok && !seen[x] {
			seen[x] = true
			operands = append(operands, x)
			r.columns = append(r.columns, id)
			r.subqueries = append(r.subqueries, e.subquery(id))
		}
	})
	compiled, err := scalar.CompileOver(x, operands, e.env)
	e.failed = cmp.Or(e.failed, err)
	return func() (scalar.Value, error) {
		r.err = nil
		v, err := compiled.Value(r)
		if r.err != nil {
			return scalar.Value{}, r.err
		}
		if err != nil {
			return scalar.Value{}, cmp.Or(e.ctx.Err(), answer.Failure(err))
		}
		return v, nil
	}
}

func (e *execution) evaluators(exprs []plan.Expr) []evaluator {
	all := make([]evaluator, len(exprs))
	for i, x := range exprs {
		all[i] = e.evaluator(x)
	}
	return all
}

// conjunction compiles a test whether all of some conditions are true.
func (e *execution) conjunction(conditions []plan.Expr) func() (bool, error) {
	all := e.evaluators(conditions)
	return func() (bool, error) {
		for _, condition := range all {
			v, err := condition()
			if err != nil || v.Tri() != scalar.True {
				return false, err
			}
		}
		return true, nil
	}
}
