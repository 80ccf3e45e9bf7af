package scenario

import (
	"errors"
	"path/filepath"
	"testing"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/apache/arrow/go/v17/arrow/memory"

	"github.com/musterdb/muster/engine/tabular"
)

// prepareParquet writes and reads a file in real time. The process shares its codecs, which make channels at their first use, and
// a channel that was made in one script's virtual time cannot be used in the next.
func prepareParquet(t *testing.T) {
	path := filepath.Join(t.TempDir(), "one.parquet")
	columns := arrow.NewSchema([]arrow.Field{{Name: "id", Type: arrow.BinaryTypes.String}}, nil)
	rows := array.NewRecordBuilder(memory.NewGoAllocator(), columns)
	rows.Field(0).(*array.StringBuilder).Append("a")
	file, err := tabular.Create(path, tabular.Auto, columns)
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(file.Write(rows.NewRecord()), file.Commit()); err != nil {
		t.Fatal(err)
	}
	reader, err := tabular.Open(path, tabular.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer reader.Close()
	if _, err := reader.Next(); err != nil {
		t.Fatal(err)
	}
}
