package tabular

import (
	"encoding/base64"
	"io"
	"slices"
	"strings"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/parquet/metadata"

	"github.com/musterdb/muster/engine/tabular/internal/parquetout"
	"github.com/musterdb/muster/engine/tabular/rowtext"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/schema"
)

// ParquetCodec compresses the pages of a Parquet file. The zero value is Snappy.
type ParquetCodec = parquetout.Codec

// ParquetCodecNamed returns the codec that an export's option compression names.
func ParquetCodecNamed(name string, at diag.Span) (ParquetCodec, error) {
	switch strings.ToLower(name) {
	case "snappy":
		return parquetout.Snappy, nil
	case "zstd":
		return parquetout.Zstd, nil
	}
	return 0, diag.New(diag.Invalid, at, "compression is 'snappy' or 'zstd', not %.40q", name).WithHint("snappy is faster, and zstd makes smaller files")
}

// CreateParquet is Create for Parquet with a codec.
func CreateParquet(path string, codec ParquetCodec, s *arrow.Schema) (*File, error) {
	_, compression := FormatOf(path)
	return create(path, compression, 0, func(w io.Writer) (Writer, error) { return NewParquetWriter(w, codec, s) })
}

// NewParquetWriter is NewWriter for Parquet with a codec.
func NewParquetWriter(w io.Writer, codec ParquetCodec, s *arrow.Schema) (Writer, error) {
	if err := checkColumns(s, Parquet); err != nil {
		return nil, err
	}
	return newParquetWriter(w, codec, s)
}

func newParquetWriter(w io.Writer, codec ParquetCodec, s *arrow.Schema) (Writer, error) {
	notes := parquetTypeNotes(s)
	if err := noteZones(&notes, s); err != nil {
		return nil, err
	}
	p, err := parquetout.NewWriter(w, s, notes, codec)
	if err != nil {
		return nil, err
	}
	return p, nil
}

// parquetTypeNotes names the types for which Parquet has no word.
func parquetTypeNotes(s *arrow.Schema) metadata.KeyValueMetadata {
	notes := metadata.KeyValueMetadata{}
	for _, f := range s.Fields() {
		t, _ := rowtext.TypeOf(f.Type)
		if t.Kind == schema.KindKey || t.Kind == schema.KindDuration {
			_ = notes.Append(typeKey+":"+f.Name, t.String()) // a name that is not UTF-8 gets no note
		}
		if t.Kind == schema.KindDuration {
			_ = notes.Append("muster.unit:"+f.Name, "milliseconds")
		}
	}
	return notes
}

// noteZones stores the Arrow schema if a column has a zone. Parquet's own types have none, and readers such as pandas take it from there.
func noteZones(notes *metadata.KeyValueMetadata, s *arrow.Schema) error {
	fields := s.Fields()
	if !slices.ContainsFunc(fields, func(f arrow.Field) bool { return rowtext.ZoneOf(f) != nil }) {
		return nil
	}
	for i, f := range fields {
		if f.Type.ID() == arrow.DURATION { // it stays the integer that it is without a zone
			fields[i].Type = arrow.PrimitiveTypes.Int64
		}
	}
	stream, err := newArrowWriter(io.Discard, arrow.NewSchema(fields, nil))
	if err != nil {
		return err
	}
	return notes.Append("ARROW:schema", base64.StdEncoding.EncodeToString(stream.schema))
}
