package order

import (
	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/engine/exec/gather"
)

// Output is the destination of sorted rows.
type Output struct {
	Batch   *gather.Batch // empty; its bounds are those of the records
	Columns []int         // for each column of the batch, the one that it is copied from
	// Emit gets the records. It must Retain what it keeps.
	Emit func(arrow.Record) error
	// Lends promises that Emit retains nothing, so that all records can reuse one buffer.
	Lends bool
}

// sources returns for each column of the batch its array in each record.
func (o *Output) sources(records [][]gather.Array) [][]*gather.Array {
	from := make([][]*gather.Array, len(o.Columns))
	for k, column := range o.Columns {
		from[k] = make([]*gather.Array, len(records))
		for i, arrays := range records {
			from[k][i] = &arrays[column]
		}
	}
	return from
}

// add copies rows, and flushes the batch whenever it is full.
func (o *Output) add(from [][]*gather.Array, places []gather.Place) error {
	for len(places) > 0 {
		taken := min(len(places), o.Batch.Room(), o.Batch.StrideRows())
		for k := range from {
			taken = o.Batch.Copy(k, from[k], places[:taken])
		}
		kept := o.Batch.End(taken)
		places = places[kept:]
		if kept < taken || o.Batch.Room() == 0 {
			if err := o.flush(); err != nil {
				return err
			}
		}
	}
	return nil
}

// flush emits the buffered rows.
func (o *Output) flush() error {
	if o.Batch.Rows() == 0 {
		return nil
	}
	if o.Lends {
		return o.Batch.Lend(o.Emit)
	}
	rec := o.Batch.Take()
	defer rec.Release()
	return o.Emit(rec)
}
