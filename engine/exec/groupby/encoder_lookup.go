package groupby

import (
	"github.com/musterdb/muster/engine/exec/eval"
	"github.com/musterdb/muster/engine/exec/lookup"
	"github.com/musterdb/muster/engine/exec/vector"
	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/query/fastpath"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// lookupEncoder encodes a column of a large look-up whose key is a property. The codes are those of the look-up, so they are the same in
// all shards.
type lookupEncoder struct {
	index  *lookup.Index
	values *lookup.Column
	byRow  []uint16
}

// maxEncodedRows bounds the look-ups whose codes are made while a statement is compiled, which may be under a latch.
const maxEncodedRows = 1 << 20

// lookupEncoder returns the encoder of a term that is such a column, or nil. The column must have been built, and have few values.
func (c compiler) lookupEncoder(x plan.Expr) *encoder {
	look, ok := x.(*plan.Look)
	if !ok || !vector.ReadsLargeLookup(look) || look.Column < 0 || !isTextOrInt(look) || !isTextOrInt(look.Key) {
		return nil
	}
	key, ok := c.Column(look.Key)
	table := lookup.Of(look.Rows)
	if !ok || key.Props == nil || c.Query().From == 0 || table.Rows() > maxEncodedRows {
		return nil
	}
	values := table.BuiltColumn(look.Column)
	if values == nil || values.Lo > values.Hi || uint64(values.Hi-values.Lo) >= cheapCodes-1 {
		return nil
	}
	byRow := values.Codes(lookup.Demand{Keys: c.prog.rows})
	if byRow == nil || !fastpath.On(fastpath.DenseGroups) {
		return nil
	}
	k := &encoder{col: key, lo: values.Lo, lookup: &lookupEncoder{table.Index(lookup.Demand{}), values, byRow}}
	k.setCardinality(int(values.Hi-values.Lo) + 1)
	return k
}

func isTextOrInt(x plan.Expr) bool {
	return x.Type().Kind == schema.KindText || x.Type().Kind == schema.KindInt
}

// encode returns the codes of the selected events (nil selects all), whose keys are in a column.
func (k *lookupEncoder) encode(w *eval.Worker, s *eval.Source, key *eval.Column, rows []uint64, b *codeBufs) codedRows {
	defer w.Release(w.Mark())
	keys := w.OfColumn(w.Column(s, key), s.Len())
	codes := scan.Sized(&b.codes, s.Len())
	kernel.Take(codes, k.byRow, w.LookupRows(w.Context(), k.index, keys, rowsOrAll(w, s, rows)))
	return codedRows{mask: rows, u16: codes}
}
