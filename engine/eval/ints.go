package eval

import (
	"github.com/musterdb/muster/engine/group"
	"github.com/musterdb/muster/query/plan"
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
}

// IntReader gives the values of an expression that are whole numbers, a source at once.
type IntReader interface {
	// Read sets out to the values of a source. They are scratch of the worker.
	Read(w *Worker, s *Source, out *Ints) error
}

// intsOf returns where the values of a total come from, or nil if they must be evaluated row by row.
func (c *compiler) intsOf(t *plan.Total, in scope) (IntReader, error) {
	if !group.Words(t) {
		return nil, nil
	}
	v, err := c.values(t.X, in, c.env)
	if v == nil {
		return nil, err
	}
	return intReader{v}, nil
}

type intReader struct{ values *Values }

func (r intReader) Read(w *Worker, s *Source, out *Ints) error {
	rows := w.Words(s.n)
	kernel.Fill(rows, s.n)
	if !s.isBlock {
		rows = w.alive(s.chunk)
	}
	v, err := r.values.Read(w, s, rows)
	if *out = (Ints{Slow: v == nil || v.Den != nil}); out.Slow {
		return err
	}
	*out = Ints{Valid: v.Valid, Most: max(magnitude(v.Lo), magnitude(v.Hi)), None: v.Kind == schema.KindNull}
	switch v.Width() {
	case 1:
		out.U8, out.Base = v.U8(), v.Base()
	case 2:
		out.U16, out.Base = v.U16(), v.Base()
	case 4:
		out.U32, out.Base = v.U32(), v.Base()
	default:
		out.I64 = w.Ints(v)
	}
	return nil
}

// ColumnOf returns the column that a reader reads, if it reads just that.
func ColumnOf(r IntReader) (Column, bool) {
	if r, ok := r.(intReader); ok {
		return r.values.Column()
	}
	return Column{}, false
}
