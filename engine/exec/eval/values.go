package eval

import (
	"slices"

	"github.com/musterdb/muster/engine/exec/vector"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/kernel"
)

// Values is an expression that is evaluated for all rows of a source at once.
type Values struct {
	expr   *vector.Expr
	inputs []input
	byRow  bool // part of it still runs row by row
}

// maxAggregates is the most aggregates of one expression. Each holds up to a megabyte while that is evaluated.
const maxAggregates = 32

// Values compiles an expression of the statement's rows. It returns nil if there is no vector path, as for a SET.
func (b *Builder) Values(x plan.Expr) (*Values, error) {
	return part(b, asValues, x, func() (*Values, error) { return b.c.values(x, b.scope(), b.env) })
}

func (c *compiler) values(x plan.Expr, in scope, env scalar.Env) (*Values, error) {
	e := vector.CompileWithout(x, env, func(m *plan.Match) bool { return in == eventScope && c.matchesPackedTexts(m) })
	if e == nil {
		return nil, nil
	}
	v := &Values{expr: e}
	aggregates := 0
	byRows := c.rowByRowTerms
	for _, x := range e.Inputs {
		if isAggregate(x) {
			aggregates++
		}
		read, err := c.input(x, in)
		if read == nil || err != nil || aggregates > maxAggregates {
			return nil, err
		}
		v.inputs = append(v.inputs, read)
	}
	v.byRow = e.ByRow || c.rowByRowTerms > byRows || slices.ContainsFunc(e.ByText, func(i int) bool { return c.isPlainText(e.Inputs[i]) })
	c.slow = c.slow || v.byRow || e.LargeLookup || slices.ContainsFunc(e.Inputs, c.isPlainText)
	return v, nil
}

// Read evaluates the expression. The vector is valid only for the given rows, and aliases the view or the worker's stack,
// which the caller marks and releases. A nil vector means that the caller must use package scalar, because a value may
// overflow 64 bits or a row may fail.
func (v *Values) Read(w *Worker, s *Source, rows []uint64) (*vector.Vector, error) {
	inputs, err := v.readInputs(w, s, rows)
	defer w.endInputs(inputs)
	if len(inputs) < len(v.inputs) {
		return nil, err
	}
	if out := v.expr.Eval(w.ctx, &w.Scratch, inputs, s.n, rows); out != nil {
		return out, nil
	}
	return nil, w.ctx.Err()
}

// PaysToTake reports whether ReadTaken is faster than Read for the given number of rows of a source.
func (v *Values) PaysToTake(s *Source, rows int) bool {
	return !v.expr.IsInput() && 2*rows*len(v.inputs) <= s.n
}

// ReadTaken is like Read, but first compacts the inputs to the selection vector list. Element i of the result belongs to
// list[i].
func (v *Values) ReadTaken(w *Worker, s *Source, rows []uint64, list []uint32) (*vector.Vector, error) {
	inputs, err := v.readInputsBy(w, func(in input) (*vector.Vector, error) { return readTaken(in, w, s, rows, list) })
	defer w.endInputs(inputs)
	if len(inputs) < len(v.inputs) {
		return nil, err
	}
	all := w.Words(len(list))
	kernel.Fill(all, len(list))
	if out := v.expr.Eval(w.ctx, &w.Scratch, inputs, len(list), all); out != nil {
		return out, nil
	}
	return nil, w.ctx.Err()
}

// readTaken reads an input for the listed rows. The value of a contact is fetched for these events only.
func readTaken(in input, w *Worker, s *Source, rows []uint64, list []uint32) (*vector.Vector, error) {
	if ofContact, ok := in.(*broadcastInput); ok {
		v, err := w.memoVector(ofContact.inner, s.chunk)
		if v == nil || err != nil {
			return nil, err
		}
		contacts := vector.Buffer[uint16](&w.Scratch, len(list))
		kernel.Take(contacts, s.block.Rows(), list)
		return vector.Take(&w.Scratch, v, contacts), nil
	}
	v, err := in.read(w, s, rows)
	if v == nil || err != nil {
		return nil, err
	}
	return vector.Take(&w.Scratch, v, list), nil
}

// test sets out to the rows whose value equals want. It returns false where Read would return nil.
func (v *Values) test(w *Worker, s *Source, rows []uint64, want bool, out []uint64) (bool, error) {
	defer w.Release(w.Mark())
	inputs, err := v.readInputs(w, s, rows)
	defer w.endInputs(inputs)
	if len(inputs) < len(v.inputs) {
		return false, err
	}
	if v.expr.Test(w.ctx, &w.Scratch, inputs, s.n, rows, want, out) {
		return true, nil
	}
	return false, w.ctx.Err()
}

// readInputs reads the inputs until one has no vector. The caller must pass the result to endInputs.
//
// Inputs are read eagerly, even for rows that CASE or AND would skip. So an input's error is dropped here: the row-by-row
// path reports it if it is real.
func (v *Values) readInputs(w *Worker, s *Source, rows []uint64) ([]*vector.Vector, error) {
	return v.readInputsBy(w, func(in input) (*vector.Vector, error) { return in.read(w, s, rows) })
}

func (v *Values) readInputsBy(w *Worker, readOne func(input) (*vector.Vector, error)) ([]*vector.Vector, error) {
	first := len(w.inputs)
	used := w.usedBytes
	for _, in := range v.inputs {
		read, err := readOne(in)
		if read == nil || err != nil {
			w.usedBytes = used
			return w.inputs[first:], w.ctx.Err()
		}
		w.inputs = append(w.inputs, read)
	}
	return w.inputs[first:], nil
}

func (w *Worker) endInputs(inputs []*vector.Vector) { w.inputs = w.inputs[:len(w.inputs)-len(inputs)] }

// supportsSelection reports whether all inputs accept the source's selection vector.
func (v *Values) supportsSelection(w *Worker, s *Source) bool {
	for _, in := range v.inputs {
		if f, ok := in.(selectionInput); !ok || !f.supportsSelection(w, s) {
			return false
		}
	}
	return true
}

// Column returns the stored column that the values are, if they are just that.
func (v *Values) Column() (Column, bool) {
	if len(v.inputs) == 1 && v.expr.IsInput() {
		if c, ok := v.inputs[0].(*columnInput); ok {
			return c.Column, true
		}
	}
	return Column{}, false
}

// valuesAt returns the values at ascending positions, on the stack unless they are all. It returns nil of nil.
func valuesAt[T uint16 | int64](w *Worker, values []T, positions []uint32) []T {
	if values == nil || len(values) == len(positions) {
		return values
	}
	some := vector.Buffer[T](&w.Scratch, len(positions))
	kernel.Take(some, values, positions)
	return some
}
