package tabular

import (
	"errors"
	"fmt"
	"io"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/ipc"
	"github.com/musterdb/muster/engine/tabular/internal/parquetout"
	"github.com/musterdb/muster/engine/tabular/rowtext"
	"github.com/musterdb/muster/query/diag"
)

// Writer writes records of one schema. The types are those of Field. Close ends the format but does not
// close the stream below; a Writer that failed is not to be closed into a whole file.
type Writer interface {
	Write(rec arrow.Record) error
	Close() error
}

// NewWriter writes a format to a stream. CSV begins with a header.
func NewWriter(w io.Writer, f Format, s *arrow.Schema) (Writer, error) {
	if err := checkColumns(s, f); err != nil {
		return nil, err
	}
	switch f {
	case CSV:
		return newTextWriter(w, rowtext.CSV, s)
	case NDJSON:
		return newTextWriter(w, rowtext.Lines, s)
	case Markdown:
		return newMarkdownWriter(w, s)
	case Arrow:
		return newArrowWriter(w, s)
	case ArrowFile:
		return ipc.NewFileWriter(&position{w: w}, ipc.WithSchema(s))
	case Parquet:
		return newParquetWriter(w, parquetout.Snappy, s)
	}
	return nil, errors.New("choose a format to write: csv, ndjson, parquet, arrow or markdown")
}

func checkColumns(s *arrow.Schema, f Format) error {
	findsByName := f == NDJSON || f == Parquet
	for _, field := range s.Fields() {
		if findsByName && len(s.FieldIndices(field.Name)) > 1 {
			return diag.New(diag.Invalid, diag.Span{}, "two columns are called %q, which %s cannot tell apart", field.Name, f).
				WithHint("give one of them another name: … AS other_name")
		}
		if _, err := rowtext.TypeOf(field.Type); err != nil {
			return fmt.Errorf("column %s: %w", field.Name, err)
		}
	}
	return nil
}

// InPieces says whether NewWriter makes a PieceWriter of a format.
func InPieces(f Format) bool { return f == CSV || f == NDJSON || f == Arrow }

// position is a stream that knows how far it is, which is all that the Arrow file writer seeks for.
type position struct {
	w io.Writer
	n int64
}

func (p *position) Write(b []byte) (int, error) {
	n, err := p.w.Write(b)
	p.n += int64(n)
	return n, err
}

// Seek returns the position; it moves nowhere.
func (p *position) Seek(offset int64, whence int) (int64, error) {
	if offset != 0 || whence != io.SeekCurrent {
		return 0, errors.New("a stream cannot seek")
	}
	return p.n, nil
}
