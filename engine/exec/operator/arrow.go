package operator

import (
	"cmp"
	"strings"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"

	"github.com/musterdb/muster/engine/exec/aggregate"
	"github.com/musterdb/muster/engine/exec/answer"
	"github.com/musterdb/muster/engine/exec/gather"
	"github.com/musterdb/muster/engine/exec/vector"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/engine/scalar/exact"
	"github.com/musterdb/muster/engine/scalar/text"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// Batches from Arrow records, and records from batches.

// sentType returns the type in which the values of a column travel from the shards without loss. A sum of integers may need more than
// 64 bits. A quotient has no Arrow type, and is encoded by aggregate.AppendValue.
func sentType(t plan.Type) plan.Type {
	switch {
	case t.Quotient:
		return plan.Of(schema.KindText)
	case t.Kind == schema.KindInt:
		return plan.Of(schema.KindDecimal)
	}
	return t
}

// ofArray returns so many rows of a column of an answer from one on. The array has the type t, or its sentType.
func (e *execution) ofArray(t plan.Type, a arrow.Array, from, rows int) (values, error) {
	if cells, ok := a.(*array.String); ok && t.IsFraction() {
		return readQuotients(e, cells, from, rows, func(into *exact.Fractions, row int, cell []byte) (bool, error) {
			return aggregate.ReadQuotient(into, row, cell, t)
		})
	}
	var valid []uint64
	if a.NullN() > 0 {
		valid = e.allBits(rows)
		for row := range rows {
			if a.IsNull(from + row) {
				clearBit(valid, row)
			}
		}
	}
	if texts, ok := a.(*array.String); ok && !t.Quotient {
		return e.ofTexts(&arrowTexts{texts, from, rows}, allRows[:rows], valid), nil
	}
	words := vector.Buffer[int64](&e.scratch, rows)
	if readWords(words, a, from) && t.Scale <= schema.MaxScale {
		setNulls(words, valid, 0)
		return e.ofWords(t, words, valid), nil
	}
	boxed := make([]scalar.Value, rows)
	for row := range boxed {
		v := answer.CellAt(a, from+row)
		if v.Kind == schema.KindText {
			var err error
			v, _, err = aggregate.ReadValue(text.Bytes(v.S), t)
			if err != nil {
				return values{}, err
			}
		} else if v.IsNumber() {
			v.Kind = t.Kind
		}
		for i, element := range v.Set { // the memory of the record is used again
			v.Set[i] = strings.Clone(element)
		}
		boxed[row] = v
	}
	return e.ofBoxed(t, boxed), nil
}

// readWords fills words with the values of an array from one on. It is false if they have none.
func readWords(words []int64, a arrow.Array, from int) bool {
	switch a := a.(type) {
	case *array.Int64, *array.Uint64, *array.Float64, *array.Timestamp, *array.Duration:
		copy(words, arrow.GetValues[int64](a.Data(), 1)[from:])
	case *array.Date32:
		for i := range words {
			words[i] = int64(a.Value(from + i))
		}
	case *array.Boolean:
		for i := range words {
			words[i] = int64(kernel.Bit(a.Value(from + i)))
		}
	case *array.Decimal128:
		for i, n := range a.Values()[from:][:len(words)] {
			words[i] = int64(n.LowBits())
			if n.HighBits() != words[i]>>63 {
				return false
			}
		}
	default:
		return false
	}
	return true
}

// recordWriter makes records of batches.
type recordWriter struct {
	e     *execution
	types []plan.Type // of the columns of the batches
	out   *gather.Batch
	emit  func(arrow.Record) error
}

// writeRecords hands the rows of a producer to emit. A record is valid during the call, and longer if it is retained.
func (e *execution) writeRecords(produce producer, types []plan.Type, fields *arrow.Schema, emit func(arrow.Record) error) error {
	w := &recordWriter{e: e, types: types, out: gather.New(fields, answer.MaxBatchRows, answer.MaxBatchBytes), emit: emit}
	if err := produce(w.add); err != nil {
		return err
	}
	return w.flush()
}

func (w *recordWriter) flush() error {
	if w.out.Rows() == 0 {
		return nil
	}
	rec := w.out.Take()
	defer rec.Release()
	return w.emit(rec)
}

func (w *recordWriter) add(b batch) error {
	for from := 0; from < b.rows; {
		taken, err := w.addStride(b, from, min(b.rows-from, w.out.StrideRows(), w.out.Room()))
		if err != nil {
			return err
		}
		kept := w.out.End(taken)
		from += kept
		if kept < taken || w.out.Room() == 0 {
			if err := w.flush(); err != nil {
				return err
			}
		}
	}
	return nil
}

// addStride adds some rows to each column, and returns how many all have taken.
func (w *recordWriter) addStride(all batch, from, rows int) (taken int, err error) {
	e := w.e
	defer e.release(e.mark())
	taken = rows
	for k, v := range e.slice(all, from, rows).columns {
		taken, err = w.addColumn(k, v, taken)
		// Thousands of columns may each have the same long text.
		if err := cmp.Or(answer.Failure(err), e.batchTexts.add(int64(w.out.Added(k)))); err != nil {
			return 0, err
		}
	}
	return taken, nil
}

func (w *recordWriter) addColumn(k int, v values, rows int) (taken int, _ error) {
	e, t := w.e, w.types[k]
	switch {
	case t.IsFraction():
		quotients := fractionsOf(e, v)
		return w.out.Texts(k, rows, func(row int) ([]byte, bool) {
			if v.isNull(row) {
				return nil, false
			}
			e.key = aggregate.AppendQuotient(e.key[:0], &quotients, uint32(row))
			return e.key, true
		}), nil
	case t.Quotient || !v.isWords(t):
	case t.Kind == schema.KindText:
		return w.out.Texts(k, rows, func(row int) ([]byte, bool) {
			if v.vector.Null(row) {
				return nil, false
			}
			return v.vector.Text(row, &e.textBuffer), true
		}), nil
	default:
		w.out.Array(k, e.scratch.Array(e.scratch.Slice(v.vector, 0, rows)))
		return rows, nil
	}
	for row := range rows {
		value := e.valueAt(v, row)
		if t.Quotient {
			value = scalar.Text(string(aggregate.AppendValue(nil, value, t)))
		}
		if full, err := w.out.Cell(k, &value); full || err != nil {
			return row + 1, err
		}
	}
	return rows, nil
}
