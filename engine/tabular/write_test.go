package tabular

import (
	"bytes"
	"math/rand"
	"testing"

	"github.com/apache/arrow/go/v17/parquet"
	"github.com/apache/arrow/go/v17/parquet/file"

	"github.com/musterdb/muster/storage/testseed"
)

// TestParquetMetadata holds what readers of other makes go by: the root is no list, no row group is empty, and only bounds
// that hold are written. The library's of unsigned numbers, which KEY columns are, do not.
func TestParquetMetadata(t *testing.T) {
	rec := randomRecord(rand.New(rand.NewSource(int64(testseed.Draw(t)))), 100)
	var out bytes.Buffer
	w, err := NewWriter(&out, Parquet, rec.Schema())
	if err != nil {
		t.Fatal(err)
	}
	for _, part := range []int64{0, 0, 100, 100} {
		if err := w.Write(rec.NewSlice(0, part)); err != nil {
			t.Fatal(err)
		}
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	r, err := file.NewParquetReader(bytes.NewReader(out.Bytes()))
	if err != nil {
		t.Fatal(err)
	}
	if got := r.MetaData().Schema.Root().RepetitionType(); got != parquet.Repetitions.Required {
		t.Errorf("the root is %s", got)
	}
	if r.NumRowGroups() != 1 || r.NumRows() != 200 {
		t.Errorf("%d row groups of %d rows", r.NumRowGroups(), r.NumRows())
	}
	for i := range r.MetaData().Schema.NumColumns() {
		chunk, err := r.RowGroup(0).MetaData().ColumnChunk(i)
		if err != nil {
			t.Fatal(err)
		}
		name := r.MetaData().Schema.Column(i).Path()
		if has, _ := chunk.StatsSet(); has == (name == "the key") {
			t.Errorf("column %s has bounds: %v", name, has)
		}
	}
}
