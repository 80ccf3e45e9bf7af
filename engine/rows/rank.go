package rows

import (
	"math"
	"math/bits"

	"github.com/musterdb/muster/engine/answer"
	"github.com/musterdb/muster/engine/eval"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/engine/scan"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// pruner finds the rows that can come before the last row that a ranking keeps, by the values of the first term
// of the order, a chunk at once. What it lets through is compared exactly.
type pruner struct {
	item int
	desc bool
	typ  plan.Type
	col  eval.Column    // a stored column, if there is no reader
	ints eval.IntReader // an aggregate of events, or the time of an event
}

// prunerOf returns the pruner of an ordered statement, or nil if its first term has no vector path.
func prunerOf(b *eval.Builder, q *plan.Query) (*pruner, error) {
	if len(q.Order) == 0 || q.Limit < 0 || q.Grouped {
		return nil, nil
	}
	x := q.Items[q.Order[0].Item].X
	p := &pruner{item: q.Order[0].Item, desc: q.Order[0].Desc, typ: x.Type()}
	if col, ok := b.Column(x); ok {
		p.col = col
		ordered := scan.Integral(col.Type.Kind) && col.Type.Kind != schema.KindKey || col.Type.Kind == schema.KindFloat
		if !ordered || (col.Props == nil) != (q.From == 0) || col.Type != p.typ.Type {
			return nil, nil
		}
		return p, nil
	}
	var err error
	p.ints, err = b.Ints(&plan.Total{Fn: plan.TotalMax, X: x, T: x.Type()})
	if p.ints == nil || err != nil {
		return nil, err
	}
	return p, nil
}

// prune clears the rows of a source that come after last, a cell of the first term.
func (p *pruner) prune(w *worker, s *eval.Source, rows []uint64, last scalar.Value) error {
	if last.Null() { // nulls come last, so that every row may come before
		return nil
	}
	defer w.Release(w.Mark())
	out := w.Words(s.Len())
	if p.typ.Kind == schema.KindFloat {
		p.floats(w, s, out, last.Num.Float64())
		kernel.And(rows, out)
		return nil
	}
	v := last.I
	if last.IsNumber() {
		var ok bool
		if v, ok = last.Num.Fits(answer.ScaleOf(p.typ)); !ok {
			return nil
		}
	}
	near := scan.Span{Lo: math.MinInt64, Hi: v}
	if p.desc {
		near = scan.Span{Lo: v, Hi: math.MaxInt64}
	}
	if p.ints != nil {
		return p.byInts(w, s, rows, out, near)
	}
	c := w.Column(s, &p.col)
	if c == nil {
		clear(rows)
		return nil
	}
	scan.Settle(out, s.Len(), c, scan.TestSpan(&w.Stack, out, c, near, nil), false)
	kernel.And(rows, out)
	return nil
}

func (p *pruner) floats(w *worker, s *eval.Source, out []uint64, last float64) {
	near := scan.FloatSpan{Lo: math.Inf(-1), Hi: last}
	if p.desc {
		near = scan.FloatSpan{Lo: last, Hi: math.Inf(1)}
	}
	if c := w.Column(s, &p.col); c != nil {
		scan.Settle(out, s.Len(), c, scan.TestFloats(out, c, near), false)
	} else {
		clear(out)
	}
}

// byInts compares what the reader gives, unless it must be evaluated row by row anyway.
func (p *pruner) byInts(w *worker, s *eval.Source, rows, out []uint64, near scan.Span) error {
	vals := &w.ranked
	if err := p.ints.Read(w.Worker, s, vals); err != nil || vals.Slow {
		return err
	}
	switch {
	case vals.None:
		clear(out)
	case vals.U32 != nil && vals.Base == 0: // counts
		lo, hi := max(near.Lo, 0), min(near.Hi, math.MaxUint32)
		if lo > hi {
			clear(out)
		} else {
			kernel.Range32(out, vals.U32, uint32(lo), uint32(hi))
		}
	case vals.I64 != nil:
		kernel.RangeI64(out, vals.I64, near.Lo, near.Hi)
	default:
		return nil
	}
	if vals.Valid != nil {
		kernel.And(out, vals.Valid)
	}
	kernel.And(rows, out)
	return nil
}

// firstRows is how many rows of a source are ranked before the others are compared with the last one kept.
const firstRows = 128

// rank offers the rows of a source to the ranking, in growing batches: after each, rows that cannot be among
// the first any more are passed over without being looked at one by one. kept follows the bytes it holds.
func (w *worker) rank(k *ranking, s *eval.Source, rows []uint64, kept *int64) error {
	defer w.Release(w.Mark())
	left, batch := w.Words(s.Len()), w.Words(s.Len())
	copy(left, rows)
	for size := int64(firstRows); ; size *= 2 {
		if p := w.prog.pruner; p != nil && k.full() && len(k.rows) > 0 {
			if err := p.prune(w, s, left, k.rows[0].cells[p.item]); err != nil {
				return err
			}
		}
		if !kernel.Any(left) {
			return nil
		}
		copy(batch, left)
		if w.prog.pruner != nil {
			keepFirst(batch, max(size, k.limit-int64(len(k.rows))))
		}
		kernel.AndNot(left, batch)
		if err := w.rankBatch(k, s, batch, kept); err != nil {
			return err
		}
	}
}

// keepFirst clears all bits but the first n.
func keepFirst(rows []uint64, n int64) {
	for i, word := range rows {
		if n == 0 {
			clear(rows[i:])
			return
		}
		for int64(bits.OnesCount64(word)) > n {
			word &^= 1 << (63 - bits.LeadingZeros64(word))
		}
		rows[i] = word
		n -= int64(bits.OnesCount64(word))
	}
}

func (w *worker) rankBatch(k *ranking, s *eval.Source, rows []uint64, kept *int64) error {
	lines, err := w.itemLines(s, rows)
	if err != nil {
		return err
	}
	defer w.Free(lines)
	r := w.Row(lines)
	for i := range scan.RowsOf(rows) {
		r.MoveTo(s, i)
		if err := w.offer(k, &r, kept); err != nil {
			return err
		}
		if err := w.Check(); err != nil {
			return err
		}
	}
	return nil
}
