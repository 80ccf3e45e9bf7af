package eval

import (
	"github.com/musterdb/muster/engine/group"
	"github.com/musterdb/muster/engine/scan"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// Ints is the values of one source as whole numbers: Base + one of the slices.
type Ints struct {
	U8    []uint8
	U16   []uint16
	U32   []uint32
	U64   []uint64
	I64   []int64
	Base  int64
	Valid []uint64 // nil: all
	Most  uint64   // no magnitude is greater
	None  bool     // all are null
	Slow  bool     // they are to be evaluated row by row

	buf    []int64
	counts *[kernel.Rows]uint32
	sums   *[kernel.Rows]int64
}

// clear forgets the values and keeps the buffers.
func (v *Ints) clear() { *v = Ints{buf: v.buf, counts: v.counts, sums: v.sums} }

// IntReader gives the values of an expression that are whole numbers, a source at once.
type IntReader interface {
	// Read sets out to the values of a source. They are scratch of the worker, or lie in out.
	Read(w *Worker, s *Source, out *Ints) error
}

// intsOf returns where the values of a total come from, or nil if they must be evaluated row by row.
func (c *compiler) intsOf(t *plan.Total, from schema.EventID) (IntReader, error) {
	if !group.Words(t) {
		return nil, nil
	}
	if plan.IsPseudo(t.X, schema.PropTime) && from != 0 {
		return timeInts{}, nil
	}
	if a, ok := t.X.(*plan.Agg); ok && from == 0 {
		return c.aggInts(a)
	}
	col, ok := c.column(t.X)
	if !ok || !scan.Integral(col.Type.Kind) || (col.Props == nil) != (from == 0) {
		return nil, nil
	}
	return &columnInts{col}, nil
}

// timeInts is the times of events.
type timeInts struct{}

func (timeInts) Read(_ *Worker, s *Source, out *Ints) error {
	out.clear()
	out.I64 = scan.Sized(&out.buf, s.n)
	for i := range out.I64 {
		out.I64[i] = s.block.Time(i)
	}
	out.Most = max(magnitude(s.block.MinTime()), magnitude(s.block.MaxTime()))
	return nil
}

// columnInts is a stored column.
type columnInts struct{ Column }

func (x *columnInts) Read(w *Worker, s *Source, out *Ints) error {
	out.clear()
	c := w.Column(s, &x.Column)
	if c == nil {
		out.None = true
		return nil
	}
	lo, hi, ok := c.MinMax()
	if out.None = !ok; out.None {
		return nil
	}
	out.Most = max(magnitude(lo), magnitude(hi))
	if c.Len() != s.n {
		out.Slow = true // not so by the contract of views
		return nil
	}
	if valid := c.Valid(); valid != nil {
		out.Valid = valid[:kernel.Words(s.n)]
		if s.rows != nil {
			out.Valid = append(w.Words(s.n)[:0], out.Valid...)
		}
	}
	if c.Enc() != column.Narrow || c.Unit() != 1 || s.rows != nil { // those of few rows last until the next column is looked at
		out.I64 = scan.Sized(&out.buf, s.n)
		for i := range out.I64 {
			out.I64[i] = c.Int(i)
		}
		return nil
	}
	out.Base = c.Base()
	switch c.Width() {
	case 1:
		out.U8 = c.U8()[:s.n]
	case 2:
		out.U16 = c.U16()[:s.n]
	case 4:
		out.U32 = c.U32()[:s.n]
	default:
		out.U64 = c.U64()[:s.n]
	}
	return nil
}

// aggInts returns the values of an aggregate over each contact's events, if there is a way for a whole chunk
// at once.
func (c *compiler) aggInts(a *plan.Agg) (IntReader, error) {
	if a.Window.Own != nil {
		return nil, nil
	}
	if t, ok := instantOf(a, c.env.Clock); ok {
		var err error
		t.sel, err = c.selector(a.Sel)
		return t, err
	}
	if a.Fn != plan.AggCount && a.Fn != plan.AggSum {
		return nil, nil
	}
	var prop Column
	if a.Fn == plan.AggSum {
		var ok bool
		if prop, ok = c.column(a.Prop); !ok || !scan.Integral(prop.Type.Kind) || a.T.Type != prop.Type {
			return nil, nil
		}
	}
	sel, err := c.selector(a.Sel)
	if err != nil {
		return nil, err
	}
	if a.Fn == plan.AggCount {
		return &countInts{sel, a.Window}, nil
	}
	return &sumInts{sumNode{sel: sel, prop: prop, win: a.Window}}, nil
}

// countInts is the number of each contact's events.
type countInts struct {
	sel *selector
	win plan.Window
}

func (x *countInts) Read(w *Worker, s *Source, out *Ints) error {
	out.clear()
	if out.counts == nil {
		out.counts = new([kernel.Rows]uint32)
	}
	clear(out.counts[:s.n])
	for c := w.cursor(x.sel, x.win, s.chunk); c.advance(); {
		out.Most += uint64(c.block.Len())
		if c.whole() {
			kernel.Count32(out.counts, c.block.Rows())
			continue
		}
		mark := w.Mark()
		taken, err := c.events()
		if err != nil {
			return err
		}
		kernel.Count32Sel(out.counts, c.block.Rows(), taken)
		w.Release(mark)
	}
	out.U32 = out.counts[:s.n]
	return nil
}

// sumInts is the sum of a property of each contact's events.
type sumInts struct{ sumNode }

func (x *sumInts) Read(w *Worker, s *Source, out *Ints) error {
	out.clear()
	b := x.bound(w, s)
	if out.Most, out.Slow = b.most, !b.fits; out.Slow {
		return nil
	}
	if out.sums == nil {
		out.sums = new([kernel.Rows]int64)
	}
	seen := w.RowBits()
	if err := addAll(w, &x.sumNode, s, out.sums, seen); err != nil {
		return err
	}
	out.I64, out.Valid = out.sums[:s.n], seen[:kernel.Words(s.n)]
	return nil
}

// ColumnOf returns the column that a reader reads, if it reads just that.
func ColumnOf(r IntReader) (Column, bool) {
	if c, ok := r.(*columnInts); ok {
		return c.Column, true
	}
	return Column{}, false
}
