package eval

import (
	"context"

	"github.com/musterdb/muster/engine/answer"
	"github.com/musterdb/muster/engine/exact"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/engine/scan"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// By is a condition over contacts and an expression of those for which it is true, compiled for one shard's view:
// what ranks a population there. It is immutable; goroutines that use it at once have a ByWorker each.
type By struct {
	prog  *Program
	expr  Expr
	ints  IntReader // nil: row by row, unless float is set
	float *Column   // a FLOAT column
}

// Numbers are whole numbers of the rows of a chunk: Base + one of the slices, or nothing if None. They are
// ordered as the values of the expression are.
type Numbers struct {
	U8    []uint8
	U16   []uint16
	U32   []uint32
	U64   []uint64
	I64   []int64
	Base  int64
	Valid []uint64 // rows that have a value; nil: all
	None  bool     // no row has one
	// Stored says that the slices are the view's own, which stay as long as the view does. Else they are the
	// worker's, until its next call.
	Stored bool
}

// CompileBy compiles a condition, nil for all contacts, and an expression of a statement whose relatives before
// those at hand came to known.
func CompileBy(q *plan.Query, among, by plan.Expr, sch *schema.Schema, v *storage.View, known Known) (*By, error) {
	inner := &plan.Query{
		Base: q.Base, Schema: q.Schema, Clock: q.Clock, Zone: q.Zone, Where: among,
		Items: []plan.Item{{X: by}}, Visible: 1, Limit: -1,
	}
	build, err := NewBuilder(inner, sch, v, known, nil)
	if err != nil {
		return nil, err
	}
	b := &By{}
	if b.expr, err = build.Expr(by); err != nil {
		return nil, answer.Failure(err)
	}
	switch k := by.Type().Kind; {
	case k == schema.KindKey || k == schema.KindText || k == schema.KindSet || by.Type().Quotient:
	case k == schema.KindFloat:
		if col, ok := build.Column(by); ok {
			b.float = &col
		}
	default:
		b.ints, err = build.Ints(&plan.Total{Fn: plan.TotalMax, X: by, T: by.Type()})
	}
	b.prog = build.Finish()
	return b, answer.Failure(err)
}

// ByWorker evaluates a By in one goroutine.
type ByWorker struct {
	*Worker
	by    *By
	ints  Ints
	ranks []int64
	valid []uint64
}

// Worker returns a worker, to be closed.
func (b *By) Worker() *ByWorker { return &ByWorker{Worker: b.prog.Worker(), by: b} }

// Numbers gives the values of all rows of a chunk as whole numbers: unscaled DECIMALs, days of a DATE, ms of a
// TIMESTAMP, exact.RankFloat of a FLOAT. false means that they must be evaluated row by row: Each.
func (w *ByWorker) Numbers(ctx context.Context, chunk int, out *Numbers) (ok bool, err error) {
	if err := w.Begin(ctx); err != nil {
		return false, err
	}
	if w.by.float != nil {
		w.floats(chunk, out)
		return true, nil
	}
	if w.by.ints == nil {
		return false, nil
	}
	s := Source{n: w.view.ChunkLen(chunk), chunk: chunk}
	v := &w.ints
	if err := w.by.ints.Read(w.Worker, &s, v); err != nil || v.Slow {
		return false, answer.Failure(err)
	}
	_, stored := ColumnOf(w.by.ints)
	*out = Numbers{
		U8: v.U8, U16: v.U16, U32: v.U32, U64: v.U64, I64: v.I64, Base: v.Base, Valid: v.Valid, None: v.None,
		Stored: stored && v.I64 == nil,
	}
	return true, nil
}

// floats gives the ranks of a FLOAT column.
func (w *ByWorker) floats(chunk int, out *Numbers) {
	*out = Numbers{}
	c := w.view.Column(w.by.float.Attr, chunk)
	if out.None = c == nil || c.Enc() == column.AllNull; out.None {
		return
	}
	n := w.view.ChunkLen(chunk)
	out.I64 = scan.Sized(&w.ranks, n)
	out.Valid = scan.Sized(&w.valid, kernel.Words(n))
	clear(out.Valid)
	for i := range min(n, c.Len()) {
		if f := c.Float(i); !c.Null(i) && f == f {
			out.I64[i] = exact.RankFloat(f)
			out.Valid[i>>6] |= 1 << (i & 63)
		}
	}
}

// Each calls f with the values of some rows of a chunk that are not null, one after the other. f's error ends it
// and is returned as it is.
func (w *ByWorker) Each(ctx context.Context, chunk int, rows []uint64, f func(row int, v scalar.Value) error) error {
	if err := w.Begin(ctx); err != nil {
		return err
	}
	var stopped error
	err := w.each(chunk, rows, func(row int, v scalar.Value) error {
		stopped = f(row, v)
		return stopped
	})
	if stopped != nil {
		return stopped
	}
	return answer.Failure(err)
}

func (w *ByWorker) each(chunk int, rows []uint64, f func(row int, v scalar.Value) error) error {
	s := Source{n: w.view.ChunkLen(chunk), chunk: chunk}
	lines, err := w.AppendTimelines(nil, &w.by.expr, &s, rows)
	if err != nil {
		return err
	}
	defer w.Free(lines)
	r := Row{w: w.Worker, lines: lines}
	for i := range scan.RowsOf(rows) {
		r.MoveTo(&s, i)
		v, err := w.by.expr.Scalar.Value(&r)
		if err != nil {
			return err
		}
		if !v.Null() {
			if err := f(i, v); err != nil {
				return err
			}
		}
		if err := w.Check(); err != nil {
			return err
		}
	}
	return nil
}
