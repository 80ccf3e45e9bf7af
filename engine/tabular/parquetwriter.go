package tabular

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"io"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/apache/arrow/go/v17/parquet"
	"github.com/apache/arrow/go/v17/parquet/compress"
	"github.com/apache/arrow/go/v17/parquet/file"
	"github.com/apache/arrow/go/v17/parquet/metadata"
	pqschema "github.com/apache/arrow/go/v17/parquet/schema"
	"github.com/musterdb/muster/engine/tabular/rowtext"
	"github.com/musterdb/muster/storage/schema"
)

// parquetWriter collects records into row groups. It does without the library's pqarrow, which would bring all of
// Arrow's compute kernels into the binary.
type parquetWriter struct {
	out    *stickyWriter
	file   *file.Writer
	fields []arrow.Field
	group  file.BufferedRowGroupWriter // nil before the first row
	rows   int64                       // in group
	bytes  int64                       // likewise, as Arrow has them
	column parquetLevels               // its memory serves one column after the other
}

// The most rows of a row group written, and the bytes from which on one ends: a group is held in memory until
// it is whole.
const (
	parquetGroupRows  = 1 << 20
	parquetGroupBytes = 64 << 20
)

// stickyWriter keeps the first error of a stream from the library, which panics at some and drops others. It also hides
// the stream's Close, which the library would call.
type stickyWriter struct {
	w   io.Writer
	err error
}

func (s *stickyWriter) Write(b []byte) (int, error) {
	if s.err == nil {
		_, s.err = s.w.Write(b)
	}
	return len(b), nil
}

func newParquetWriter(w io.Writer, s *arrow.Schema, how ...parquet.WriterProperty) (*parquetWriter, error) {
	p := &parquetWriter{out: &stickyWriter{w: w}, fields: s.Fields()}
	how = append(how, parquet.WithCompression(compress.Codecs.Zstd), parquet.WithCreatedBy("muster"))
	var nodes pqschema.FieldList
	for _, f := range p.fields {
		node, err := parquetNode(f)
		if err != nil {
			return nil, fmt.Errorf("column %s: %w", f.Name, err)
		}
		nodes = append(nodes, node)
		if f.Type.ID() == arrow.UINT64 {
			// The library compares unsigned bounds as signed ones, and readers pass over groups by what it writes.
			how = append(how, parquet.WithStatsFor(f.Name, false))
		}
	}
	// The root is REQUIRED, as the format says: Snowflake and Impala take a REPEATED one for a list.
	root, err := pqschema.NewGroupNode(parquet.DefaultRootName, parquet.Repetitions.Required, nodes, noFieldID)
	if err != nil {
		return nil, err
	}
	p.file = file.NewParquetWriter(p.out, root, file.WithWriterProps(parquet.NewWriterProperties(how...)), file.WithWriteMetadata(metadata.KeyValueMetadata{}))
	for _, f := range p.fields {
		t, _ := rowtext.TypeOf(f.Type)
		if t.Kind != schema.KindKey && t.Kind != schema.KindDuration {
			continue
		}
		// Parquet has no word for these either.
		if err := p.file.AppendKeyValueMetadata(typeKey+":"+f.Name, t.String()); err != nil {
			return nil, err
		}
	}
	return p, p.out.err
}

// Write writes the rows of a record. It begins no row group for a record without rows: some readers stumble over one.
func (p *parquetWriter) Write(rec arrow.Record) error {
	if int(rec.NumCols()) != len(p.fields) {
		return fmt.Errorf("a record has %d columns, and the file %d", rec.NumCols(), len(p.fields))
	}
	most := p.file.Properties().MaxRowGroupLength()
	for from := int64(0); from < rec.NumRows(); from += most {
		to := min(from+most, rec.NumRows())
		if p.group == nil || p.rows+to-from > min(most, parquetGroupRows) || p.bytes > parquetGroupBytes {
			if err := p.closeGroup(); err != nil {
				return err
			}
			p.group, p.rows, p.bytes = p.file.AppendBufferedRowGroup(), 0, 0
		}
		p.rows += to - from
		for i, a := range rec.Columns() {
			if err := p.writeColumn(i, a, from, to); err != nil {
				return fmt.Errorf("column %s: %w", p.fields[i].Name, err)
			}
		}
	}
	return nil
}

func (p *parquetWriter) writeColumn(i int, whole arrow.Array, from, to int64) error {
	if !arrow.TypeEqual(whole.DataType(), p.fields[i].Type) {
		return fmt.Errorf("it is %s in a record, and %s in the file", whole.DataType(), p.fields[i].Type)
	}
	w, err := p.group.Column(i)
	if err != nil {
		return err
	}
	if stats := w.PageStatistics(); stats != nil && stats.HasDistinctCount() {
		stats.Reset() // new statistics claim that there are no distinct values; see writeFooter
	}
	a := array.NewSlice(whole, from, to)
	defer a.Release()
	p.bytes += int64(a.Data().SizeInBytes())
	return p.column.write(w, a, p.fields[i].Nullable)
}

func (p *parquetWriter) closeGroup() error {
	if p.group != nil {
		if err := p.group.Close(); err != nil {
			return err
		}
	}
	return p.out.err
}

// Close writes the last row group and the footer.
func (p *parquetWriter) Close() error {
	if err := p.closeGroup(); err != nil {
		return err
	}
	if err := p.writeFooter(); err != nil {
		return err
	}
	if err := p.file.Close(); err != nil {
		return err
	}
	return p.out.err
}

// writeFooter writes the library's footer without its counts of distinct values, which are 0 whatever the columns hold.
func (p *parquetWriter) writeFooter() error {
	var footer bytes.Buffer
	stream := p.out.w
	p.out.w = &footer
	err := p.file.FlushWithFooter() // the file's Close would drop this error
	p.out.w = stream
	if err != nil {
		return err
	}
	meta, err := metadata.NewFileMetaData(footer.Bytes(), nil)
	if err != nil {
		return err
	}
	for _, group := range meta.RowGroups {
		for _, column := range group.Columns {
			if stats := column.MetaData.Statistics; stats != nil {
				stats.DistinctCount = nil
			}
		}
	}
	size, err := meta.WriteTo(p.out, nil)
	if err != nil {
		return err
	}
	_, err = p.out.Write(append(binary.LittleEndian.AppendUint32(nil, uint32(size)), "PAR1"...))
	return err
}
