package operator

import (
	"cmp"
	"math"

	"github.com/musterdb/muster/engine/exec/aggregate"
	"github.com/musterdb/muster/engine/exec/answer"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/relational"
	"github.com/musterdb/muster/storage/schema"
)

// Expressions over the current row, which has the outer columns, and those of a row that is evaluated by itself.

// evaluator returns the value of an expression for the current row.
type evaluator func() (scalar.Value, error)

// operandRow is the current row as one compiled expression sees it.
type operandRow struct {
	scalar.NoRow
	e        *execution
	columns  []relational.ColumnID // by operand
	computed []evaluator           // by operand: its subquery or call; nil for a column of the row
	err      error                 // the first of these, whose value was null then
}

// Operand returns the value of a column. A subquery or a call runs only now, and so not in a branch of CASE that is not taken.
func (r *operandRow) Operand(i int) scalar.Value {
	if r.computed[i] == nil {
		return r.e.row[r.columns[i]]
	}
	v, err := r.computed[i]()
	r.err = cmp.Or(r.err, err)
	return v
}

// Stopped returns the error with which the statement has ended, or nil.
func (r *operandRow) Stopped() error { return cmp.Or(r.err, r.e.ctx.Err()) }

// evaluator compiles an expression.
func (e *execution) evaluator(x plan.Expr) evaluator {
	evaluate := e.compileExpr(x)
	if e.Spend == nil {
		return evaluate
	}
	steps := plan.Size(x, math.MaxInt32)
	return func() (scalar.Value, error) {
		if err := e.Spend(steps); err != nil {
			return scalar.Value{}, err
		}
		return evaluate()
	}
}

func (e *execution) compileExpr(x plan.Expr) evaluator {
	if id, ok := relational.ColumnOf(x); ok {
		if computed := e.computed(id); computed != nil {
			return computed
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
			r.computed = append(r.computed, e.computed(id))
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

// computed returns the evaluator of a column that is a subquery or a call, and nil for any other.
func (e *execution) computed(id relational.ColumnID) evaluator {
	evaluate, known := e.computedColumns[id]
	if known {
		return evaluate
	}
	switch column := e.plan.Columns[id]; {
	case column.Subquery != nil:
		evaluate = e.subquery(column.Subquery)
	case column.Call != nil:
		evaluate = e.call(column.Call)
	}
	e.computedColumns[id] = evaluate
	return evaluate
}

func (e *execution) call(call *relational.ExternalCall) evaluator {
	arguments := e.arguments(call.Args)
	return func() (scalar.Value, error) {
		args, err := arguments()
		if err != nil {
			return scalar.Value{}, err
		}
		v, err := call.Func(args)
		return scalar.Of(v), err
	}
}

// arguments compiles expressions whose values leave the operators. The slice of these is valid until the next call.
func (e *execution) arguments(exprs []plan.Expr) func() ([]schema.Value, error) {
	evaluators := e.evaluators(exprs)
	values := make([]schema.Value, len(exprs))
	return func() ([]schema.Value, error) {
		for i, evaluate := range evaluators {
			v, err := evaluate()
			if err != nil {
				return nil, err
			}
			values[i], err = scalar.Output(v, exprs[i].Type())
			if err != nil {
				return nil, answer.Failure(err)
			}
		}
		return values, nil
	}
}

func (e *execution) evaluators(exprs []plan.Expr) []evaluator {
	all := make([]evaluator, len(exprs))
	for i, x := range exprs {
		all[i] = e.evaluator(x)
	}
	return all
}

// encode appends some columns of the current row exactly.
func (e *execution) encode(dst []byte, columns []relational.ColumnID) []byte {
	for _, id := range columns {
		dst = aggregate.AppendLossless(dst, e.row[id], e.plan.Columns[id].Ref.T)
	}
	return dst
}

// decode puts what encode has written into the current row, and returns the bytes after it.
func (e *execution) decode(encoded []byte, columns []relational.ColumnID) (_ []byte, err error) {
	for i := 0; i < len(columns) && err == nil; i++ {
		e.row[columns[i]], encoded, err = aggregate.ReadValue(encoded, e.plan.Columns[columns[i]].Ref.T)
	}
	return encoded, err
}
