package operator

import (
	"cmp"
	"math"
	"slices"

	"github.com/musterdb/muster/engine/exec/answer"
	"github.com/musterdb/muster/engine/exec/vector"
	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/relational"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// expression is compiled for batches of one layout.
type expression struct {
	e      *execution
	x      plan.Expr
	places map[relational.ColumnID]int // of the columns that it reads in a batch; all others are of outer rows
	steps  int                         // see Config.Spend
	// runsPlans says that it has a subquery or a call which is evaluated for each row.
	runsPlans bool

	byRow  evaluator
	reads  []columnPlace
	vector *vector.Expr // nil if it has no vector path
	// compiledFor is execution.generation at the time when vector was compiled, and 0 before.
	compiledFor int
	inputs      []*vector.Vector
}

type columnPlace struct {
	id    relational.ColumnID
	place int
}

func (e *execution) newExpression(x plan.Expr, in layout) *expression {
	c := &expression{e: e, x: x, places: map[relational.ColumnID]int{}, byRow: e.compileExpr(x)}
	if e.Spend != nil {
		c.steps = plan.Size(x, math.MaxInt32)
	}
	for _, id := range e.plan.Reads(x) {
		if place, ok := in.places[id]; ok {
			c.places[id] = place
			c.reads = append(c.reads, columnPlace{id, place})
		}
	}
	plan.Walk(x, func(x plan.Expr) {
		if id, ok := relational.ColumnOf(x); ok && e.computed(id) != nil {
			c.runsPlans = c.runsPlans || !e.plan.IsParameter(id)
		}
	})
	return c
}

func (e *execution) newExpressions(exprs []plan.Expr, in layout) []*expression {
	all := make([]*expression, len(exprs))
	for i, x := range exprs {
		all[i] = e.newExpression(x, in)
	}
	return all
}

// firstBatchRows returns for how many rows some expressions are evaluated before their consumer is asked whether it needs more.
func firstBatchRows(exprs []*expression) int {
	if slices.ContainsFunc(exprs, func(x *expression) bool { return x.runsPlans }) {
		return 1
	}
	return maxBatchRows
}

// valueOf evaluates one row.
func (x *expression) valueOf(b batch, row int) (scalar.Value, error) {
	e := x.e
	if err := cmp.Or(e.ctx.Err(), e.spend(x.steps)); err != nil {
		return scalar.Value{}, err
	}
	e.setRow(x.reads, b, row)
	return x.byRow()
}

// setRow makes some columns of a row of a batch the current row.
func (e *execution) setRow(columns []columnPlace, b batch, row int) {
	for _, c := range columns {
		e.row[c.id] = e.valueAt(b.columns[c.place], row)
	}
}

// readInputs sets inputs for a batch. It is false if the batch must be evaluated row by row.
func (x *expression) readInputs(b batch) bool {
	e := x.e
	// A caller who counts steps has small tables, and types that only package scalar takes.
	if b.rows < minVectorRows || x.runsPlans || e.Spend != nil {
		return false
	}
	if x.compiledFor != e.generation {
		x.vector = vector.Compile(x.x, e.env)
		x.compiledFor = e.generation
	}
	if x.vector == nil {
		return false
	}
	x.inputs = x.inputs[:0]
	for _, input := range x.vector.Inputs {
		v := x.input(input, b)
		if v == nil {
			return false
		}
		x.inputs = append(x.inputs, v)
	}
	return true
}

func (x *expression) input(input plan.Expr, b batch) *vector.Vector {
	id, isColumn := relational.ColumnOf(input)
	if !isColumn {
		return nil
	}
	if place, ok := x.places[id]; ok {
		return b.columns[place].vector
	}
	constant := x.e.row[id]
	if parameter := x.e.computed(id); parameter != nil {
		var err error
		constant, err = parameter()
		if err != nil { // it counts only if a row asks for the value
			return nil
		}
	}
	return x.e.repeated(input.Type(), constant, b.rows).vector
}

// maxBatchTexts bounds the texts that are computed for the batches under way, unless each has only one row.
const maxBatchTexts = 1 << 20

// evaluate returns the values of the first rows of a batch, and how many these are. They are fewer than all after an error, which is that
// of the next row, or if their texts are long. rounded is the type of a column to which they are rounded, or nil.
func (x *expression) evaluate(b batch, rounded *plan.Type) (_ values, rows int, _ error) {
	e := x.e
	if v, ok := x.evaluateAtOnce(b, rounded); ok {
		return v, b.rows, nil
	}
	t := x.x.Type()
	if rounded != nil {
		t = *rounded
	}
	return e.collect(t, b.rows, func(row int) (scalar.Value, error) {
		v, err := x.valueOf(b, row)
		if err != nil || rounded == nil {
			return v, err
		}
		v, err = answer.CellOf(v, t)
		return v, answer.Failure(err)
	})
}

// collect is evaluate for values that come one by one.
func (e *execution) collect(t plan.Type, rows int, valueOf func(row int) (scalar.Value, error)) (_ values, collected int, err error) {
	boxed := make([]scalar.Value, 0, rows)
	before := e.batchTexts.bytes
	for row := range rows {
		var v scalar.Value
		v, err = valueOf(row)
		if err == nil {
			err = e.batchTexts.add(textBytes(&v))
		}
		if err != nil {
			break
		}
		boxed = append(boxed, v)
		if e.batchTexts.bytes > max(maxBatchTexts, before+maxBatchTexts/16) {
			break
		}
	}
	return e.ofBoxed(t, boxed), len(boxed), err
}

func (x *expression) evaluateAtOnce(b batch, rounded *plan.Type) (v values, ok bool) {
	e := x.e
	if _, isColumn := relational.ColumnOf(x.x); isColumn && !x.runsPlans && len(x.reads) == 1 {
		v = b.columns[x.reads[0].place]
		// An INT that is only passed on may have more than 64 bits, until an answer shows it.
		if rounded == nil || *rounded == intType && x.x.Type() == intType || !rounded.Numeric() && !x.x.Type().Quotient {
			return v, true
		}
	} else if x.readInputs(b) {
		v.vector = x.vector.Eval(e.ctx, &e.scratch, x.inputs, b.rows, e.allBits(b.rows))
	}
	if v.vector == nil || rounded == nil || v.vector.Kind == schema.KindNull {
		return v, v.vector != nil
	}
	if v.vector.Den != nil && rounded.Kind != schema.KindFloat {
		v.vector = e.scratch.Round(v.vector, int(answer.ScaleOf(*rounded)))
	}
	return v, v.isWords(*rounded)
}

// passing lists the rows of a batch for which all of some conditions are true. After an error it has those before the row that failed.
func (e *execution) passing(conditions []*expression, b batch) (rows []uint32, failed error) {
	alive := e.allBits(b.rows)
	passed := e.allBits(b.rows)
	for _, x := range conditions {
		mark := e.mark()
		if !x.readInputs(b) || !x.vector.Test(e.ctx, &e.scratch, x.inputs, b.rows, alive, true, passed) {
			// A later condition sees only rows before the one that failed, so its error comes first.
			failed = cmp.Or(x.testByRow(b, alive, passed), failed)
		}
		e.release(mark)
		alive, passed = passed, alive
	}
	return kernel.AppendRowsFrom(e.rowList(b.rows), alive, 0), failed
}

func (x *expression) testByRow(b batch, rows, passed []uint64) error {
	clear(passed)
	for row := range scan.RowsOf(rows) {
		v, err := x.valueOf(b, row)
		if err != nil {
			return err
		}
		if v.Tri() == scalar.True {
			passed[row>>6] |= 1 << (row & 63)
		}
	}
	return nil
}

func typesOf(exprs []plan.Expr) []plan.Type {
	types := make([]plan.Type, len(exprs))
	for i, x := range exprs {
		types[i] = x.Type()
	}
	return types
}

// refs returns the expressions that stand for some columns.
func (e *execution) refs(columns []relational.ColumnID) []plan.Expr {
	refs := make([]plan.Expr, len(columns))
	for i, id := range columns {
		refs[i] = e.plan.Columns[id].Ref
	}
	return refs
}
