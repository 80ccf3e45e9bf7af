package vector

import (
	"context"

	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// batchRows is the number of rows that operations take at once: 16 KiB of int64, so that operands stay in the cache.
const batchRows = 2048

// Expr is a compiled expression. Several goroutines may use it at once, each with a Scratch of its own.
type Expr struct {
	// Inputs are the parts of the expression that the caller reads for it; see [IsInput].
	Inputs []plan.Expr
	// ByRow says that a costly function has no table, and is evaluated for each row: a regular expression, or one without a loop.
	ByRow bool
	// ByText lists the inputs for which the same holds if their texts are not in a dictionary.
	ByText []int
	// LargeLookup says that an evaluation may have to read all rows of a large look-up.
	LargeLookup bool

	root operation
	typ  plan.Type
}

// IsInput says whether the expression is its one input, and computes nothing.
func (e *Expr) IsInput() bool {
	_, ok := e.root.(input)
	return ok
}

// operation computes a part of an expression for the rows of a batch; nil if it gives up. Rows that are not wanted may
// get any value within the bounds, or null.
type operation interface {
	eval(b *batch) *Vector
}

// batch is the evaluation state for the current range of rows.
type batch struct {
	*Scratch
	ctx     context.Context
	done    <-chan struct{} // of ctx
	steps   uint
	inputs  []*Vector // of all rows
	all     []uint64  // the wanted ones of all rows
	from, n int
	wanted  []uint64 // of the batch's rows
}

// begin resets the scratch's only batch. One suffices, because all inputs are read before an evaluation starts.
func (s *Scratch) begin(ctx context.Context, inputs []*Vector, rows []uint64) *batch {
	s.batch = batch{Scratch: s, ctx: ctx, done: ctx.Done(), inputs: inputs, all: rows}
	return &s.batch
}

// next moves to the next batch of n rows that has a wanted one; false if there is none, or the context has ended.
func (b *batch) next(n int) bool {
	for b.from += b.n; b.from < n; b.from += b.n {
		b.n = min(batchRows, n-b.from)
		b.wanted = b.all[b.from>>6:][:kernel.Words(b.n)]
		if kernel.Any(b.wanted) {
			return !b.stopped() && (b.from%(8*batchRows) != 7*batchRows || b.ctx.Err() == nil)
		}
	}
	return false
}

// only evaluates an operation for some of the wanted rows.
func (b *batch) only(rows []uint64, op operation) *Vector {
	wanted := b.wanted
	b.wanted = rows
	v := op.eval(b)
	b.wanted = wanted
	return v
}

// known returns the wanted rows in which v is not null. The caller may modify the bitmap.
func (b *batch) known(v *Vector) []uint64 {
	rows := b.copyOfRows(b.n, v.Valid)
	kernel.And(rows, b.wanted)
	return rows
}

// Eval returns the values of n rows, of which only those set in rows mean something. It needs the values of Inputs for
// these rows. The result has the kind of the expression's type, or KindNull; its Scale is the type's unless it is a quotient.
//
// The result is nil if the rows must be evaluated by engine/scalar, or the context has ended.
func (e *Expr) Eval(ctx context.Context, s *Scratch, inputs []*Vector, n int, rows []uint64) *Vector {
	// These three shapes can usually reuse their input's values, which assembling batches would copy.
	if in, ok := e.root.(input); ok {
		return s.conform(inputs[in], e.typ)
	}
	if d, ok := e.root.(defaulted); ok {
		whole := s.begin(ctx, inputs, rows)
		whole.n = n
		return whole.only(rows, d)
	}
	if r, ok := e.root.(*restricted); ok && r.computesNoValue() {
		taken := Buffer[uint64](s, kernel.Words(n))
		if !(&Expr{root: r.when}).Test(ctx, s, inputs, n, rows, true, taken) {
			return nil
		}
		whole := s.begin(ctx, inputs, taken)
		whole.n = n
		return r.valuesOf(whole, taken)
	}
	return s.evalAll(ctx, e.root, e.typ, inputs, n, rows)
}

func (s *Scratch) evalAll(ctx context.Context, op operation, t plan.Type, inputs []*Vector, n int, rows []uint64) *Vector {
	b := s.begin(ctx, inputs, rows)
	if n <= batchRows {
		if !b.next(n) {
			if b.stopped() {
				return nil
			}
			return s.Nulls(n)
		}
		return s.conform(op.eval(b), t)
	}
	m := s.merger(t, n)
	for mark := s.Mark(); b.next(n); s.Release(mark) {
		if !m.put(b.from, op.eval(b), b.wanted) {
			return nil
		}
	}
	// The loop ends early only on cancellation.
	if b.from < n {
		return nil
	}
	return m.result()
}

// Test sets out to those of rows for which a condition has the truth value want; unknown rows have neither. It returns
// false where Eval returns nil.
func (e *Expr) Test(ctx context.Context, s *Scratch, inputs []*Vector, n int, rows []uint64, want bool, out []uint64) bool {
	clear(out)
	defer s.Release(s.Mark())
	if wanted := kernel.Count(rows); wanted < n/sparse {
		return e.testListed(ctx, s, inputs, kernel.AppendRowsFrom(Buffer[uint32](s, wanted+64)[:0], rows, 0), want, out)
	}
	b, mark := s.begin(ctx, inputs, rows), s.Mark()
	for ; b.next(n); s.Release(mark) {
		passed := b.test(e.root, want)
		if passed == nil {
			return false
		}
		copy(out[b.from>>6:], passed)
	}
	return b.from >= n
}

// test returns the wanted rows for which a condition has a truth value; nil if it gives up.
func (b *batch) test(op operation, want bool) []uint64 {
	if ofLookup, ok := op.(*lookedUp); ok {
		if rows := ofLookup.rowsWhere(b, want); rows != nil {
			return rows
		}
	}
	v := op.eval(b)
	if v == nil {
		return nil
	}
	return b.rowsWhere(v, want)
}

// sparse is the threshold for compaction: if fewer than one row in sparse is wanted, the wanted rows are gathered first.
const sparse = 6

// testListed is Test of a list of rows.
func (e *Expr) testListed(ctx context.Context, s *Scratch, inputs []*Vector, rows []uint32, want bool, out []uint64) bool {
	s.listed = s.listed[:0]
	for _, v := range inputs {
		s.listed = append(s.listed, Take(s, v, rows))
	}
	passed := Buffer[uint64](s, kernel.Words(len(rows)))
	if !e.Test(ctx, s, s.listed, len(rows), s.copyOfRows(len(rows), nil), want, passed) {
		return false
	}
	for i := range scan.RowsOf(passed) {
		out[rows[i]>>6] |= 1 << (rows[i] & 63)
	}
	return true
}

// rowsWhere returns the wanted rows for which a condition has a truth value. They may be changed.
func (b *batch) rowsWhere(v *Vector, truth bool) []uint64 {
	rows := b.known(v)
	switch {
	case v.Kind == schema.KindNull:
	case truth:
		kernel.And(rows, v.Bits())
	default:
		kernel.AndNot(rows, v.Bits())
	}
	return rows
}

// input is the operation that reads one of Expr.Inputs.
type input int

func (in input) eval(b *batch) *Vector {
	if v := b.inputs[in]; v.n == b.n {
		return v
	}
	return b.slice(b.inputs[in], b.from, b.n)
}

// constant is an operation whose value is the same for all rows.
type constant struct{ value Vector }

func (c *constant) eval(b *batch) *Vector {
	switch c.value.Kind {
	case schema.KindNull:
		return b.Nulls(b.n)
	case schema.KindBool:
		return b.OfBits(b.n, b.sameBits(b.n, c.value.base != 0), nil)
	}
	return b.slice(&c.value, 0, b.n)
}

// unary is a null-propagating function of one value. f never gets a vector of KindNull.
type unary struct {
	x operation
	f func(b *batch, x *Vector) *Vector
}

func (u *unary) eval(b *batch) *Vector {
	x := u.x.eval(b)
	if x == nil || x.Kind == schema.KindNull {
		return x
	}
	return u.f(b, x)
}

// binary is a null-propagating function of two values. f never gets a vector of KindNull.
type binary struct {
	x, y operation
	f    func(b *batch, x, y *Vector) *Vector
}

func (o *binary) eval(b *batch) *Vector {
	x, y := o.x.eval(b), o.y.eval(b)
	switch {
	case x == nil || y == nil:
		return nil
	case x.Kind == schema.KindNull || y.Kind == schema.KindNull:
		return b.Nulls(b.n)
	}
	return o.f(b, x, y)
}

// ended checks for cancellation in loops with slow steps. It periodically calls the context's Err, which may yield to other
// statements.
func (b *batch) ended() bool {
	b.steps++
	return b.stopped() || b.steps%256 == 0 && b.ctx.Err() != nil
}

// stopped says whether the context has ended, in a few nanoseconds.
func (b *batch) stopped() bool {
	select {
	case <-b.done:
		return true
	default:
		return false
	}
}
