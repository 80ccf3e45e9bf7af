package grouped

import (
	"github.com/musterdb/muster/engine/eval"
	"github.com/musterdb/muster/engine/group"
	"github.com/musterdb/muster/engine/scan"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/schema"
)

// values is those of an expression for all rows of a source: words, FLOATs, or the texts of a column.
type values struct {
	valid  []uint64 // nil: all
	words  []int64
	floats []float64
	texts  *column.Chunk

	ints  eval.Ints
	buf   []int64
	chunk column.Chunk
	text  column.TextBuffer
}

// read sets v to the values of a source; false if they must be evaluated row by row.
func (v *values) read(w *eval.Worker, x *rowExpr, s *eval.Source) (bool, error) {
	v.valid, v.words, v.floats, v.texts = nil, nil, nil, nil
	if x.ints != nil {
		if err := x.ints.Read(w, s, &v.ints); err != nil || v.ints.Slow {
			return false, err
		}
		v.widen(w, s.Len())
		return true, nil
	}
	if x.Stored == nil || x.Type.Kind != schema.KindText && x.Type.Kind != schema.KindFloat {
		return false, nil
	}
	c := w.Column(s, x.Stored)
	if c == nil || c.Enc() == column.AllNull || c.Len() < s.Len() {
		return false, nil
	}
	if v.valid = c.Valid(); x.Type.Kind == schema.KindText {
		v.chunk = *c
		v.texts = &v.chunk
	} else if c.Enc() == column.Floats {
		v.floats = c.F64()
	}
	return v.texts != nil || v.floats != nil, nil
}

func (v *values) widen(w *eval.Worker, n int) {
	v.valid, v.words = v.ints.Valid, v.ints.I64
	switch in := &v.ints; {
	case in.None:
		v.valid, v.words = w.Words(n), scan.Sized(&v.buf, n)
		clear(v.valid)
	case in.U8 != nil:
		v.words = widened(&v.buf, in.U8, in.Base)
	case in.U16 != nil:
		v.words = widened(&v.buf, in.U16, in.Base)
	case in.U32 != nil:
		v.words = widened(&v.buf, in.U32, in.Base)
	case in.U64 != nil:
		v.words = widened(&v.buf, in.U64, in.Base)
	}
}

func widened[V group.Word](buf *[]int64, raw []V, base int64) []int64 {
	words := scan.Sized(buf, len(raw))
	for i, v := range raw {
		words[i] = base + int64(v)
	}
	return words
}
