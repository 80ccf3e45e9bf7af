package tabular

import (
	"encoding/binary"
	"fmt"
	"io"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/apache/arrow/go/v17/parquet"
	"github.com/apache/arrow/go/v17/parquet/compress"
	"github.com/apache/arrow/go/v17/parquet/file"

	"github.com/musterdb/muster/engine/tabular/internal/parquetout"
)

// libraryWriter writes Parquet with the encoders of Arrow's library. It makes the layouts of other programs for the tests of the
// reader, and is the reference for Muster's own writer.
type libraryWriter struct{ *file.Writer }

func newLibraryWriter(w io.Writer, s *arrow.Schema, how ...parquet.WriterProperty) (libraryWriter, error) {
	declared, err := parquetout.Schema(s)
	if err != nil {
		return libraryWriter{}, err
	}
	props := parquet.NewWriterProperties(append(how, parquet.WithCompression(compress.Codecs.Zstd))...)
	unclosed := struct{ io.Writer }{w}
	return libraryWriter{file.NewParquetWriter(unclosed, declared.Root(), file.WithWriterProps(props), file.WithWriteMetadata(parquetTypeNotes(s)))}, nil
}

func (p libraryWriter) Write(rec arrow.Record) error {
	most := p.Properties().MaxRowGroupLength()
	for from := int64(0); from < rec.NumRows(); from += most {
		group := p.AppendBufferedRowGroup()
		for i, a := range rec.NewSlice(from, min(from+most, rec.NumRows())).Columns() {
			w, err := group.Column(i)
			if err == nil {
				err = new(parquetLevels).write(w, a, rec.Schema().Field(i).Nullable)
			}
			if err != nil {
				return err
			}
		}
	}
	return nil
}

// parquetLevels is an Arrow array as Parquet stores it: only the values that are not null, and levels that say where they belong.
type parquetLevels struct {
	definition []int16 // for each cell or element, how many of these are there: the cell, an element of its list, a value of that
	repetition []int16 // lists only: 0 begins a cell, 1 goes on with it
	present    []int   // the places of the values in their array
}

// write appends an array to its column.
func (l *parquetLevels) write(w file.ColumnChunkWriter, a arrow.Array, nullable bool) error {
	l.definition, l.repetition, l.present = l.definition[:0], l.repetition[:0], l.present[:0]
	var cell int16 // the level of a cell that is not null
	if nullable {
		cell = 1
	}
	list, isList := a.(*array.List)
	if !isList {
		l.addValues(a, 0, a.Len(), cell)
		return l.writeValues(w, a)
	}
	for i := range list.Len() {
		from, to := list.ValueOffsets(i)
		switch {
		case list.IsNull(i):
			l.definition = append(l.definition, 0)
		case from == to:
			l.definition = append(l.definition, cell)
		default:
			l.addValues(list.ListValues(), int(from), int(to), cell+2)
		}
		l.repetition = append(l.repetition, 0)
		for len(l.repetition) < len(l.definition) {
			l.repetition = append(l.repetition, 1)
		}
	}
	return l.writeValues(w, list.ListValues())
}

// addValues gives the values in [from, to) a level, and nulls the one below. Level 0 is for a column that has no nulls.
func (l *parquetLevels) addValues(a arrow.Array, from, to int, level int16) {
	allNull := a.DataType().ID() == arrow.NULL // such an array has no bits that say so
	someNull := level > 0 && a.NullN() > 0
	for i := from; i < to; i++ {
		if allNull || someNull && a.IsNull(i) {
			l.definition = append(l.definition, level-1)
		} else {
			l.definition, l.present = append(l.definition, level), append(l.present, i)
		}
	}
}

func (l *parquetLevels) writeValues(w file.ColumnChunkWriter, a arrow.Array) error {
	switch a := a.(type) {
	case *array.Null:
		return writeBatch(w, l, func(int) int32 { return 0 })
	case *array.Boolean:
		return writeBatch(w, l, a.Value)
	case *array.Int32:
		return writeBatch(w, l, a.Value)
	case *array.Date32:
		return writeBatch(w, l, func(i int) int32 { return int32(a.Value(i)) })
	case *array.Int64:
		return writeBatch(w, l, a.Value)
	case *array.Uint64:
		return writeBatch(w, l, func(i int) int64 { return int64(a.Value(i)) })
	case *array.Duration:
		return writeBatch(w, l, func(i int) int64 { return int64(a.Value(i)) })
	case *array.Timestamp:
		factor := int64(1)
		if a.DataType().(*arrow.TimestampType).Unit == arrow.Second {
			factor = 1000
		}
		return writeBatch(w, l, func(i int) int64 { return int64(a.Value(i)) * factor })
	case *array.Float64:
		return writeBatch(w, l, a.Value)
	case *array.Decimal128:
		all, length := make([]byte, 0, 16*len(l.present)), w.Descr().TypeLength()
		return writeBatch(w, l, func(i int) parquet.FixedLenByteArray {
			all = binary.BigEndian.AppendUint64(all, uint64(a.Value(i).HighBits()))
			all = binary.BigEndian.AppendUint64(all, a.Value(i).LowBits())
			return all[len(all)-length:]
		})
	case *array.String:
		// A copy, because the library keeps the smallest and the largest text until the group ends, and the record may be gone by then.
		all := make([]byte, 0, 16*len(l.present))
		return writeBatch(w, l, func(i int) parquet.ByteArray {
			from := len(all)
			all = append(all, a.Value(i)...)
			return all[from:]
		})
	}
	return fmt.Errorf("columns of type %s cannot be written", a.DataType())
}

// writeBatch writes the levels and their values. T is the physical type of the column.
func writeBatch[T any](w file.ColumnChunkWriter, l *parquetLevels, value func(i int) T) error {
	values := make([]T, len(l.present))
	for k, i := range l.present {
		values[k] = value(i)
	}
	var repetition []int16 // the library tells a column without lists by nil
	if len(l.repetition) > 0 {
		repetition = l.repetition
	}
	_, err := w.(interface {
		WriteBatch(values []T, definition, repetition []int16) (int64, error)
	}).WriteBatch(values, l.definition, repetition)
	return err
}
