package tabular

import (
	"io"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/parquet/metadata"

	"github.com/musterdb/muster/engine/tabular/internal/parquetout"
	"github.com/musterdb/muster/engine/tabular/rowtext"
	"github.com/musterdb/muster/storage/schema"
)

func newParquetWriter(w io.Writer, s *arrow.Schema) (Writer, error) {
	p, err := parquetout.NewWriter(w, s, parquetTypeNotes(s))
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
