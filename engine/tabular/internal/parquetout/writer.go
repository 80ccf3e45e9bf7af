// Package parquetout writes Arrow records as a Parquet file.
//
// It uses only what every reader knows: data pages of version 1, plain values or a dictionary, and Snappy or zstd. Arrow's library
// declares the schema and writes the footer. The pages are made here, because the library's encoders box each value, build a compressor
// for each page, and cannot discard a dictionary.
//
// The columns of a record are encoded side by side, and full pages are compressed in the background. The bytes of a file do not depend
// on how many cores took part.
package parquetout

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"io"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/parquet"
	"github.com/apache/arrow/go/v17/parquet/metadata"
)

const (
	magic = "PAR1"
	// createdBy has the form that the format prescribes. Some readers ignore the statistics of a file with another.
	createdBy = "muster version 0.4.0"

	// A row group is held in memory until it is whole. It ends at so many rows, or once its values have so many bytes.
	groupRows  = 1 << 20
	groupBytes = 64 << 20

	stepRows     = 8192 // are added between two looks at the group's size
	parallelRows = 2048 // from here on it pays to wake another core for a column
)

// Writer writes one file. It keeps nothing of a record, and one that is abandoned needs no Close.
type Writer struct {
	out     output
	footer  *metadata.FileMetaDataBuilder
	columns []column
	rows    int // of the current group
	groups  int // that are written
	closed  bool

	compressing tasks
}

// output is a stream that knows its length, and writes nothing after the first error.
type output struct {
	w      io.Writer
	offset int64
	err    error
}

func (o *output) write(b []byte) {
	if o.err == nil {
		_, o.err = o.w.Write(b)
	}
	o.offset += int64(len(b))
}

// NewWriter begins a file. notes go into its footer.
func NewWriter(to io.Writer, s *arrow.Schema, notes metadata.KeyValueMetadata, codec Codec) (*Writer, error) {
	declared, err := Schema(s)
	if err != nil {
		return nil, err
	}
	props := parquet.NewWriterProperties(parquet.WithCompression(codec.inFooter()), parquet.WithCreatedBy(createdBy))
	w := &Writer{out: output{w: to}, footer: metadata.NewFileMetadataBuilder(declared, props, notes)}
	for i, f := range s.Fields() {
		w.columns = append(w.columns, newColumn(newLayout(f, declared.Column(i)), codec, &w.compressing))
	}
	w.out.write([]byte(magic))
	return w, w.out.err
}

// Write adds the rows of a record.
func (w *Writer) Write(rec arrow.Record) error {
	if err := w.checkTypes(rec); err != nil {
		return err
	}
	for from, rows := 0, int(rec.NumRows()); from < rows && w.out.err == nil; {
		if w.isGroupFull() {
			w.out.err = w.writeGroup()
			continue
		}
		n := min(rows-from, stepRows, groupRows-w.rows)
		w.out.err = w.eachColumn(n, func(i int) { w.columns[i].add(rec.Column(i), from, from+n) })
		w.rows += n
		from += n
	}
	return w.out.err
}

func (w *Writer) checkTypes(rec arrow.Record) error {
	if int(rec.NumCols()) != len(w.columns) {
		return fmt.Errorf("a record has %d columns, and the file %d", rec.NumCols(), len(w.columns))
	}
	for i, a := range rec.Columns() {
		if f := w.columns[i].field; !arrow.TypeEqual(a.DataType(), f.Type) {
			return fmt.Errorf("column %s: it is %s in a record, and %s in the file", f.Name, a.DataType(), f.Type)
		}
	}
	return nil
}

func (w *Writer) isGroupFull() bool {
	size := 0
	for i := range w.columns {
		c := &w.columns[i]
		size += c.valueBytes + c.levels
		if c.dictionary != nil {
			size += c.dictionary.indexBytes()
		}
	}
	return w.rows == groupRows || size > groupBytes
}

// eachColumn does some work on so many rows for all columns.
func (w *Writer) eachColumn(rows int, work func(column int)) error {
	var all tasks
	for i := range w.columns {
		all.start(rows >= parallelRows && i < len(w.columns)-1, func() error {
			work(i)
			return nil
		})
	}
	return all.wait()
}

func (w *Writer) writeGroup() error {
	if err := w.eachColumn(w.rows, func(i int) { w.columns[i].finish() }); err != nil {
		return err
	}
	if err := w.compressing.wait(); err != nil {
		return err
	}
	group := w.footer.AppendRowGroup()
	group.SetNumRows(w.rows)
	uncompressed := int64(0)
	for i := range w.columns {
		size, err := w.columns[i].writeTo(&w.out, group.NextColumnChunk())
		if err != nil {
			return err
		}
		uncompressed += size
		w.columns[i] = w.columns[i].next()
	}
	w.rows = 0
	w.groups++
	return group.Finish(uncompressed, int16(w.groups-1))
}

// Close writes the last row group and the footer. A file without rows has no group, since some readers stumble over an empty one.
func (w *Writer) Close() error {
	if w.out.err == nil && w.rows > 0 {
		w.out.err = w.writeGroup()
	}
	if w.out.err == nil && !w.closed {
		w.closed = true
		w.out.err = w.writeFooter()
	}
	return w.out.err
}

func (w *Writer) writeFooter() error {
	meta, err := w.footer.Finish()
	if err != nil {
		return err
	}
	var footer bytes.Buffer
	if _, err := meta.WriteTo(&footer, nil); err != nil {
		return err
	}
	w.out.write(append(binary.LittleEndian.AppendUint32(footer.Bytes(), uint32(footer.Len())), magic...))
	return w.out.err
}
