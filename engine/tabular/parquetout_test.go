package tabular

import (
	"bytes"
	"errors"
	"fmt"
	"math"
	"math/rand"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/apache/arrow/go/v17/arrow/memory"
	"github.com/apache/arrow/go/v17/parquet"
	"github.com/apache/arrow/go/v17/parquet/file"

	"github.com/musterdb/muster/storage/testseed"
)

// ownParquet writes a record in slices of so many rows.
func ownParquet(t *testing.T, rec arrow.Record, step int64) []byte {
	t.Helper()
	var out bytes.Buffer
	w, err := NewWriter(&out, Parquet, rec.Schema())
	for from := int64(0); from < rec.NumRows() && err == nil; from += step {
		err = w.Write(rec.NewSlice(from, min(from+step, rec.NumRows())))
	}
	if err := errors.Join(err, w.Close()); err != nil {
		t.Fatal(err)
	}
	return out.Bytes()
}

func libraryParquet(t *testing.T, rec arrow.Record) []byte {
	t.Helper()
	var out bytes.Buffer
	w, err := newLibraryWriter(&out, rec.Schema())
	if err := errors.Join(err, w.Write(rec), w.Close()); err != nil {
		t.Fatal(err)
	}
	return out.Bytes()
}

func readByLibrary(t *testing.T, data []byte) *file.Reader {
	t.Helper()
	r, err := file.NewParquetReader(bytes.NewReader(data))
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func recordOfColumn(b array.Builder) arrow.Record {
	a := b.NewArray()
	return array.NewRecord(arrow.NewSchema([]arrow.Field{{Name: "c", Type: a.DataType(), Nullable: true}}, nil), []arrow.Array{a}, -1)
}

// TestParquetAgainstLibrary: all types read back from slices at any offset, with the counts and bounds that the library finds.
func TestParquetAgainstLibrary(t *testing.T) {
	r := rand.New(rand.NewSource(int64(testseed.Draw(t))))
	for _, rows := range []int{1, 7, 8, 9, 1025, 5000} {
		rec := randomRecord(r, rows)
		data := ownParquet(t, rec, 1+r.Int63n(int64(rows)))
		path := filepath.Join(t.TempDir(), "a.parquet")
		if err := os.WriteFile(path, data, 0o600); err != nil {
			t.Fatal(err)
		}
		cells, _ := readAll(t, path)
		compare(t, path, cells, cellsOf(rec))
		reference := readByLibrary(t, libraryParquet(t, rec)).MetaData().RowGroups[0]
		for i, chunk := range readByLibrary(t, data).MetaData().RowGroups[0].Columns {
			got, want := chunk.MetaData.Statistics, reference.Columns[i].MetaData.Statistics
			if got == nil { // a KEY
				continue
			}
			sameBounds := bytes.Equal(got.MinValue, want.MinValue) && bytes.Equal(got.MaxValue, want.MaxValue)
			// The library's bounds of texts depend on where an empty one stands. TestParquetDictionaries has those.
			isText := parquet.Type(chunk.MetaData.Type) == parquet.Types.ByteArray
			if got.GetNullCount() != want.GetNullCount() || !sameBounds && !isText {
				t.Errorf("%d rows of %s: %v, want %v", rows, rec.ColumnName(i), got, want)
			}
		}
	}
}

// TestParquetDictionaries: a dictionary of texts is kept or dropped as the values demand, and the library reads each kind of chunk.
func TestParquetDictionaries(t *testing.T) {
	testseed.SkipIfQuick(t)
	r := rand.New(rand.NewSource(int64(testseed.Draw(t))))
	const null, kept, dropped = "null", "[PLAIN RLE_DICTIONARY]", "[PLAIN]"
	for _, c := range []struct {
		name, pages string
		rows        int
		text        func(row int) string
	}{
		{"few", kept, 140_000, func(int) string { return []string{"", "a", "a\x00", null, "longer than a key is"}[r.Intn(5)] }},
		{"thousands", kept, 30_000, func(int) string { return fmt.Sprint("city ", r.Intn(9000)) }},
		{"runs", kept, 20_000, func(row int) string { return fmt.Sprint(row * row / 500_000) }},
		{"unique at first", dropped, 20_000, func(row int) string { return fmt.Sprint(min(row, 5000)) }},
		{"unique later", dropped, 20_000, func(row int) string { return fmt.Sprintf("%0200d", max(row, 9000)) }},
		{"short", dropped, 50, func(row int) string { return fmt.Sprint(row) }},
		{"nulls", kept, 140_000, func(int) string { return null }},
	} {
		b := array.NewStringBuilder(memory.DefaultAllocator)
		var want, present []string
		for row := range c.rows {
			want = append(want, c.text(row))
			b.AppendValues(want[row:], []bool{want[row] != null})
			if want[row] != null {
				present = append(present, want[row])
			}
		}
		rec := recordOfColumn(b)
		data := ownParquet(t, rec, 7001)
		read := readByLibrary(t, data)
		if !slices.Equal(textsOfChunk(t, read, null), want) {
			t.Errorf("%s: the texts differ", c.name)
		}
		meta := read.MetaData().RowGroups[0].Columns[0].MetaData
		var pages []string
		for _, kind := range meta.EncodingStats {
			pages = append(pages, kind.Encoding.String())
		}
		if fmt.Sprint(pages) != c.pages {
			t.Errorf("%s: pages %s, want %s", c.name, pages, c.pages)
		}
		stats := meta.Statistics
		if stats.IsSetMinValue() != (present != nil) || present != nil && (string(stats.MinValue) != slices.Min(present) || string(stats.MaxValue) != slices.Max(present)) {
			t.Errorf("%s: bounds %q and %q", c.name, stats.MinValue, stats.MaxValue)
		}
		if !bytes.Equal(data, ownParquet(t, rec, 7001)) {
			t.Errorf("%s: a second file differs", c.name)
		}
	}
}

func textsOfChunk(t *testing.T, r *file.Reader, null string) (all []string) {
	t.Helper()
	column, err := r.RowGroup(0).Column(0)
	value, level := make([]parquet.ByteArray, 1), make([]int16, 1)
	for err == nil && column.HasNext() {
		value[0] = []byte(null)
		_, _, err = column.(*file.ByteArrayColumnChunkReader).ReadBatch(1, value, level, nil)
		all = append(all, string(value[0]))
	}
	if err != nil {
		t.Fatal(err)
	}
	return all
}

func TestParquetBoundsOfFloats(t *testing.T) {
	for want, floats := range map[string][]float64{
		"[] []": {math.NaN()}, "[-0] [0]": {math.NaN(), 0}, "[-2] [0]": {-1, -2, math.Copysign(0, -1)}, "[-Inf] [3]": {3, math.NaN(), math.Inf(-1)},
	} {
		b := array.NewFloat64Builder(memory.DefaultAllocator)
		b.AppendValues(floats, nil)
		stats := readByLibrary(t, ownParquet(t, recordOfColumn(b), 9)).MetaData().RowGroups[0].Columns[0].MetaData.Statistics
		if got := fmt.Sprint(arrow.Float64Traits.CastFromBytes(stats.MinValue), arrow.Float64Traits.CastFromBytes(stats.MaxValue)); got != want {
			t.Errorf("%v has the bounds %s, want %s", floats, got, want)
		}
	}
}

// refusingWriter takes the first bytes of a file only.
type refusingWriter struct{ writes int }

func (w *refusingWriter) Write(b []byte) (int, error) {
	w.writes++
	if w.writes > 1 {
		return 0, os.ErrDeadlineExceeded
	}
	return len(b), nil
}

// TestParquetWaitsForItsReader: no more than one row group is taken from the caller while nothing can be written.
func TestParquetWaitsForItsReader(t *testing.T) {
	for size, most := range map[int]int{1: 1 << 20, 1 << 10: 64 << 10} {
		b := array.NewStringBuilder(memory.DefaultAllocator)
		b.AppendValues(slices.Repeat([]string{strings.Repeat("x", size)}, 2048), nil)
		rec, to := recordOfColumn(b), &refusingWriter{}
		w, err := NewWriter(to, Parquet, rec.Schema())
		for taken := 0; err == nil && taken <= most; taken += 2048 {
			err = w.Write(rec)
		}
		if !errors.Is(err, os.ErrDeadlineExceeded) || w.Close() == nil || to.writes != 2 {
			t.Errorf("after %d texts of %d bytes: %v, and %d writes", most, size, err, to.writes)
		}
	}
}
