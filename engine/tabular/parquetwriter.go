package tabular

import (
	"encoding/base64"
	"io"
	"slices"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/parquet/metadata"

	"github.com/musterdb/muster/engine/tabular/internal/parquetout"
	"github.com/musterdb/muster/engine/tabular/rowtext"
	"github.com/musterdb/muster/storage/schema"
)

func newParquetWriter(w io.Writer, s *arrow.Schema) (Writer, error) {
	notes := parquetTypeNotes(s)
	if err := noteZones(&notes, s); err != nil {
		return nil, err
	}
	p, err := parquetout.NewWriter(w, s, notes)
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
