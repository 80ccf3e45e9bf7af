package operator

import (
	"cmp"
	"errors"
	"slices"

	"github.com/musterdb/muster/engine/exec/vector"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/relational"
)

// This file has the operators that pass rows on, and keep none.

func (e *execution) filter(op *relational.Filter, wanted []relational.ColumnID) (producer, layout) {
	in := e.inputLayout(op.Input, wanted, op.Conditions...)
	out := e.inputLayout(op.Input, wanted)
	var input producer
	if window, ranks := topRanksOf(op); window != nil {
		ranked, has := e.window(window, in.ids, ranks)
		input = e.counted(window, e.arranged(ranked, has, in.ids))
	} else {
		input = e.compile(op.Input, in.ids)
	}
	conditions := e.newExpressions(op.Conditions, in)
	first := firstBatchRows(conditions)
	var columns []values
	return func(next consumer) error {
		return input(func(all batch) error {
			return e.inBatches(all.rows, first, func(from, rows int) (err error) {
				b := e.slice(all, from, rows)
				passed, failed := e.passing(conditions, b)
				b.columns = b.columns[:len(out.ids)]
				if len(passed) == b.rows {
					err = next(b)
				} else if len(passed) > 0 {
					columns = e.takeAll(columns[:0], b.columns, passed)
					err = next(batch{len(passed), columns})
				}
				return cmp.Or(err, failed)
			})
		})
	}, out
}

func (e *execution) project(op *relational.Project, wanted []relational.ColumnID) (producer, layout) {
	exprs := make([]plan.Expr, len(op.Assignments))
	for i, a := range op.Assignments {
		exprs[i] = a.X
	}
	out := e.inputLayout(op.Input, wanted, exprs...)
	p := &projection{e: e, input: e.compile(op.Input, slices.Clone(out.ids))}
	for _, a := range op.Assignments {
		p.exprs = append(p.exprs, e.newExpression(a.X, out))
		p.rounded = append(p.rounded, e.roundingOf(a.Column))
		out.add(a.Column)
	}
	return p.produce, out
}

// roundingOf returns the type to which the values of a column are rounded, or nil for a quotient, which stays exact.
func (e *execution) roundingOf(id relational.ColumnID) *plan.Type {
	if t := &e.plan.Columns[id].Ref.T; !t.Quotient {
		return t
	}
	return nil
}

// evaluated returns a producer whose columns are the exact values of some expressions for the rows of an operator.
func (e *execution) evaluated(input relational.Operator, exprs []plan.Expr) producer {
	in := e.inputLayout(input, nil, exprs...)
	return e.projected(e.compile(input, in.ids), in, exprs)
}

// projected is evaluated for a producer with a layout.
func (e *execution) projected(input producer, in layout, exprs []plan.Expr) producer {
	p := &projection{e: e, input: input, dropped: len(in.ids)}
	p.exprs = e.newExpressions(exprs, in)
	p.rounded = make([]*plan.Type, len(exprs))
	e.width += len(exprs)
	return p.produce
}

// projection appends computed columns to those of its input.
type projection struct {
	e       *execution
	input   producer
	exprs   []*expression
	rounded []*plan.Type // as expression.evaluate takes it
	dropped int          // how many first columns are not passed on
	columns []values
}

func (p *projection) produce(next consumer) error {
	e := p.e
	size := firstBatchRows(p.exprs)
	return p.input(func(all batch) error {
		for from := 0; from < all.rows; {
			mark := e.mark()
			asked := min(size, all.rows-from)
			b, err := p.compute(e.slice(all, from, asked))
			if b.rows > 0 {
				err = cmp.Or(next(batch{b.rows, b.columns[p.dropped:]}), err)
			}
			e.release(mark)
			if err != nil {
				return err
			}
			from += b.rows
			size = min(2*size, maxBatchRows)
			if b.rows < asked { // the columns before the long texts were computed in vain
				size = b.rows
			}
		}
		return nil
	})
}

// compute returns as many first rows of a batch as all expressions have been evaluated for.
func (p *projection) compute(b batch) (_ batch, failed error) {
	b.columns = append(p.columns[:0], b.columns...)
	for i, x := range p.exprs {
		v, rows, err := x.evaluate(b, p.rounded[i])
		if rows == 0 {
			return batch{}, err
		}
		if rows < b.rows {
			b = p.e.slice(b, 0, rows)
			failed = err
		}
		b.columns = append(b.columns, v)
	}
	p.columns = b.columns
	return b, failed
}

// newEnough returns an error with which one consumer stops its producer, and which no other takes for its own.
func newEnough() error { return errors.New("no more rows are needed") }

// unlessEnough returns the error of a producer, or nil if its consumer has stopped it.
func unlessEnough(err, enough error) error {
	if errors.Is(err, enough) {
		return nil
	}
	return err
}

func (e *execution) limit(op *relational.Limit, wanted []relational.ColumnID) producer {
	input := e.compile(op.Input, wanted)
	enough := newEnough()
	return func(next consumer) error {
		if op.Count == 0 {
			return nil
		}
		var seen int64
		err := input(func(b batch) error {
			defer e.release(e.mark())
			from, to := max(op.Offset-seen, 0), int64(b.rows)
			if op.Count >= 0 {
				to = min(to, op.Count-seen)
			}
			seen += to
			if from < to {
				if err := next(e.slice(b, int(from), int(to-from))); err != nil {
					return err
				}
			}
			if seen == op.Count {
				return enough
			}
			return nil
		})
		return unlessEnough(err, enough)
	}
}

func (e *execution) append(op *relational.Append, wanted []relational.ColumnID) producer {
	left := e.compile(op.Left, wanted)
	right := e.compile(op.Right, wanted)
	return func(next consumer) error {
		if err := left(next); err != nil {
			return err
		}
		return right(next)
	}
}

func (e *execution) enumerate(op *relational.Enumerate, wanted []relational.ColumnID) (producer, layout) {
	in := e.inputLayout(op.Input, wanted)
	input := e.compile(op.Input, in.ids)
	var columns []values
	return func(next consumer) error {
		seen := 0
		return input(func(b batch) error {
			defer e.release(e.mark())
			numbers := vector.Buffer[int64](&e.scratch, b.rows)
			for row := range numbers {
				numbers[row] = int64(seen + row)
			}
			seen += b.rows
			columns = append(append(columns[:0], b.columns...), e.ofWords(intType, numbers, nil))
			return next(batch{b.rows, columns})
		})
	}, layoutOf(in.ids, []relational.ColumnID{op.Column})
}
