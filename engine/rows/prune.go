package rows

import (
	"math"

	"github.com/musterdb/muster/engine/eval"
	"github.com/musterdb/muster/engine/exact"
	"github.com/musterdb/muster/engine/order"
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

// prune clears the rows of the source that come after last.
func (p *projector) prune(rows []uint64, last order.Key) error {
	if p.w.prog.pruner == nil {
		return nil
	}
	return p.w.prog.pruner.prune(p.w, p.s, rows, last)
}

func (p *pruner) prune(w *worker, s *eval.Source, rows []uint64, last order.Key) error {
	if _, null := last.Null(); null { // nulls come last, so that every row may come before
		return nil
	}
	v, _, ok := last.Int(p.desc)
	if !ok {
		return nil
	}
	defer w.Release(w.Mark())
	out := w.Words(s.Len())
	if p.typ.Kind == schema.KindFloat {
		p.floats(w, s, out, exact.FloatOfRank(v))
		kernel.And(rows, out)
		return nil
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
