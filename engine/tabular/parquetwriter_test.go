package tabular

import (
	"bytes"
	"errors"
	"strings"
	"testing"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/apache/arrow/go/v17/arrow/memory"
	"github.com/apache/arrow/go/v17/parquet/file"
)

func TestParquetClaimsNoDistinctCount(t *testing.T) {
	fields := arrow.NewSchema([]arrow.Field{
		{Name: "n", Type: arrow.PrimitiveTypes.Int64, Nullable: true},
		{Name: "s", Type: arrow.BinaryTypes.String, Nullable: true},
	}, nil)
	rec, _, err := array.RecordFromJSON(memory.DefaultAllocator, fields, strings.NewReader(`[{"n":1,"s":"a"},{"n":2,"s":"b"},{"n":null,"s":null}]`))
	if err != nil {
		t.Fatal(err)
	}
	defer rec.Release()
	var out bytes.Buffer
	w, err := newParquetWriter(&out, 0, fields)
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(w.Write(rec), w.Write(rec), w.Close()); err != nil {
		t.Fatal(err)
	}
	r, err := file.NewParquetReader(bytes.NewReader(out.Bytes()))
	if err != nil {
		t.Fatal(err)
	}
	for i, column := range r.MetaData().RowGroups[0].Columns {
		if stats := column.MetaData.Statistics; stats.IsSetDistinctCount() || stats.GetNullCount() != 2 || !stats.IsSetMaxValue() {
			t.Errorf("column %d: %v", i, stats)
		}
		pages, err := r.RowGroup(0).GetColumnPageReader(i)
		if err != nil {
			t.Fatal(err)
		}
		for pages.Next() {
			if page, ok := pages.Page().(file.DataPage); ok && page.Statistics().HasDistinctCount {
				t.Errorf("a page of column %d claims a count", i)
			}
		}
	}
}
