package eval

import (
	"context"
	"errors"

	"github.com/musterdb/muster/engine/exec/answer"
	"github.com/musterdb/muster/engine/exec/vector"
	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/engine/scalar/exact"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/schema"
)

// By is the population and the sort expression of a ranking (AMONG … BY …), compiled for one shard's view. It is
// immutable, and each goroutine needs its own ByWorker.
type By struct {
	prog   *Program
	expr   Expr
	values *Values // nil means row by row
}

// CompileBy compiles the population among (nil for all contacts) and the expression by. known holds the statement's earlier
// relatives.
func CompileBy(q *plan.Query, among, by plan.Expr, sch *schema.Schema, v *storage.View, known Known) (*By, error) {
	inner := &plan.Query{
		Base:    q.Base,
		Schema:  q.Schema,
		Clock:   q.Clock,
		Zone:    q.Zone,
		Where:   among,
		Items:   []plan.Item{{X: by}},
		Visible: 1,
		Limit:   -1,
	}
	build, err := NewBuilder(inner, sch, v, known, nil)
	if err != nil {
		return nil, err
	}
	b := &By{}
	b.expr, err = build.Expr(by)
	if err != nil {
		return nil, answer.Failure(err)
	}
	b.values, err = build.Values(by)
	b.prog = build.Finish()
	return b, answer.Failure(err)
}

// ByWorker evaluates a By in one goroutine.
type ByWorker struct {
	*Worker
	by *By
}

// Worker returns a worker, to be closed.
func (b *By) Worker() *ByWorker { return &ByWorker{Worker: b.prog.Worker(), by: b} }

// Stored reports whether the narrow integers of a chunk's vector last as long as the view. They do if the expression is a column, unless the
// chunk is sparse: that is expanded in the worker's memory.
func (w *ByWorker) Stored(chunk int) bool {
	if w.by.values == nil {
		return false
	}
	stored, ok := w.by.values.Column()
	return ok && !w.view.AttrChunk(stored.Attr, chunk).Sparse()
}

// Vector returns the values of the given rows of a chunk, which are valid until the worker's next run. nil means that they must be
// evaluated row by row: Each.
func (w *ByWorker) Vector(ctx context.Context, chunk int, rows []uint64) (*vector.Vector, error) {
	if err := w.Begin(ctx); err != nil || w.by.values == nil {
		return nil, err
	}
	s := w.Contacts(chunk)
	v, err := w.by.values.Read(w.Worker, &s, rows)
	return v, answer.Failure(err)
}

// Each calls f with the values of the given rows of a chunk that are not null, one after the other. f's error ends it
// and is returned as it is.
func (w *ByWorker) Each(ctx context.Context, chunk int, rows []uint64, f func(row int, v scalar.Value) error) error {
	values, err := w.Vector(ctx, chunk, rows)
	if err != nil {
		return err
	}
	if values != nil {
		for i := range scan.RowsOf(w.Both(values.Len(), rows, values.Valid)) {
			if err := f(i, values.Value(i)); err != nil {
				return err
			}
			if err := w.Check(); err != nil {
				return answer.Failure(err)
			}
		}
		return nil
	}
	var stopped error
	err = w.each(chunk, rows, nil, func(row int, v scalar.Value) error {
		stopped = f(row, v)
		return stopped
	})
	if stopped != nil {
		return stopped
	}
	return answer.Failure(err)
}

// FloatTerms is the exact sum of some FLOATs, and their number.
type FloatTerms struct {
	Sum   exact.FloatSum
	Count uint64
}

func (t *FloatTerms) add(term float64) {
	t.Sum.Add(term)
	t.Count++
}

// Merge adds the terms of another sum.
func (t *FloatTerms) Merge(other *FloatTerms) {
	t.Sum.Merge(&other.Sum)
	t.Count += other.Count
}

// AddTerms adds the terms of the given rows of a chunk. The expression must be a contact's sum of FLOATs.
func (w *ByWorker) AddTerms(ctx context.Context, chunk int, rows []uint64, to *FloatTerms) error {
	if err := w.Begin(ctx); err != nil {
		return err
	}
	var ofBlocks FloatTerms
	if err := w.addBlocks(chunk, rows, &ofBlocks); !errors.Is(err, vector.ErrGaveUp) {
		to.Merge(&ofBlocks)
		return answer.Failure(err)
	}
	add := func(term schema.Value) {
		if !term.Null() {
			to.add(term.F)
		}
	}
	return answer.Failure(w.each(chunk, rows, add, func(int, scalar.Value) error { return nil }))
}

// addBlocks is AddTerms from vectors. Its error is vector.ErrGaveUp where there are none.
func (w *ByWorker) addBlocks(chunk int, rows []uint64, to *FloatTerms) error {
	values := w.by.values
	if values == nil || !values.expr.IsInput() {
		return vector.ErrGaveUp
	}
	sum, ok := values.inputs[0].(*aggregate)
	if !ok {
		return vector.ErrGaveUp
	}
	has := func(set []uint64, i int) bool { return set[i>>6]>>(i&63)&1 != 0 }
	return sum.eachBlock(w.Worker, chunk, nil, false, func(b *vector.Block) error {
		if b.Values.Kind == schema.KindNull {
			return nil
		}
		terms := w.Floats(b.Values)
		for i, contact := range b.Rows {
			if (b.Taken == nil || has(b.Taken, i)) && has(rows, int(contact)) && !b.Values.Null(i) {
				to.add(terms[i])
			}
		}
		return nil
	})
}

func (w *ByWorker) each(chunk int, rows []uint64, onTerm func(schema.Value), f func(row int, v scalar.Value) error) error {
	s := Source{n: w.view.ChunkLen(chunk), chunk: chunk}
	timelines, err := w.AppendTimelines(nil, &w.by.expr, &s, rows)
	if err != nil {
		return err
	}
	defer w.Free(timelines)
	r := Row{w: w.Worker, timelines: timelines}
	r.aggregator.OnTerm = onTerm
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
