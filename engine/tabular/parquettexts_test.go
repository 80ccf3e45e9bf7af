package tabular

import (
	"errors"
	"fmt"
	"math/rand"
	"os"
	"path/filepath"
	"testing"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/apache/arrow/go/v17/arrow/decimal128"
	"github.com/apache/arrow/go/v17/arrow/memory"
	"github.com/apache/arrow/go/v17/parquet"
	"github.com/musterdb/muster/storage/testseed"
)

// TestParquetEncodings reads the same rows from files that differ in how their pages are laid out: cells and hashes are
// those of the first file, whose texts the library reads, and what a column says of equal texts is true.
func TestParquetEncodings(t *testing.T) {
	if testing.Short() {
		t.Skip("it takes several seconds")
	}
	seed := int64(testseed.Draw(t))
	r := rand.New(rand.NewSource(seed))
	rec := randomRecord(r, 9_000)
	want, dir, coded := cellsOf(rec), t.TempDir(), 0
	var first []uint64
	for i, props := range [][]parquet.WriterProperty{
		{
			parquet.WithDictionaryDefault(false), parquet.WithEncodingFor("the text", parquet.Encodings.DeltaLengthByteArray),
			parquet.WithEncodingFor("the set.list.element", parquet.Encodings.DeltaLengthByteArray),
		},
		{},
		{parquet.WithDataPageVersion(parquet.DataPageV2)},
		{parquet.WithDictionaryDefault(false)},
		{parquet.WithDictionaryPageSizeLimit(20)}, // the first pages have a dictionary
		{parquet.WithDataPageSize(1000), parquet.WithBatchSize(50)},
		{parquet.WithDataPageSize(5000), parquet.WithDataPageVersion(parquet.DataPageV2), parquet.WithMaxRowGroupLength(3001)},
	} {
		path := filepath.Join(dir, fmt.Sprint(i, ".parquet"))
		writeParquet(t, path, rec, props)
		got, hashes := readAll(t, path)
		compare(t, path, got, want)
		if first == nil {
			first = hashes
		}
		if fmt.Sprint(hashes) != fmt.Sprint(first) {
			t.Errorf("file %d hashes differently", i)
		}
		coded += checkCodes(t, path)
	}
	if coded == 0 {
		t.Error("no column says which of its texts are equal")
	}
}

func writeParquet(t *testing.T, path string, rec arrow.Record, props []parquet.WriterProperty) {
	t.Helper()
	f, err := os.Create(path)
	if err != nil {
		t.Fatal(err)
	}
	w, err := newLibraryWriter(f, rec.Schema(), props...)
	if err != nil {
		t.Fatal(err)
	}
	if err := w.Write(rec); err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(w.Close(), f.Close()); err != nil {
		t.Fatal(err)
	}
}

// checkCodes returns how many columns of batches have codes.
func checkCodes(t *testing.T, path string) (coded int) {
	t.Helper()
	r, err := Open(path, Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	for {
		b, err := r.Next()
		if err != nil {
			return coded
		}
		for i := range b.Columns {
			c := &b.Columns[i]
			if !c.Coded() {
				continue
			}
			coded++
			for k, code := range c.Codes {
				if string(c.Dict.At(int(code))) != string(c.Texts.At(k)) {
					t.Fatalf("%s: text %d of %s is %q, its code says %q", path, k, c.Name, c.Texts.At(k), c.Dict.At(int(code)))
				}
			}
		}
	}
}

// TestParquetMisfits holds that values without a place in their column reject their rows alike, whether the file has a
// dictionary of them or not.
func TestParquetMisfits(t *testing.T) {
	schema := arrow.NewSchema([]arrow.Field{
		{Name: "text", Type: arrow.BinaryTypes.String, Nullable: true},
		{Name: "money", Type: &arrow.Decimal128Type{Precision: 38, Scale: 2}, Nullable: true},
	}, nil)
	b := array.NewRecordBuilder(memory.DefaultAllocator, schema)
	for i := range 3000 {
		text, money := b.Field(0).(*array.StringBuilder), b.Field(1).(*array.Decimal128Builder)
		text.Append([]string{"a", "b", "\xff", ""}[i%4])
		money.Append(decimal128.New([]int64{0, 0, 0, 0, 5}[i%5], uint64(i%7)))
	}
	rec, want := b.NewRecord(), ""
	for i, props := range [][]parquet.WriterProperty{
		{parquet.WithDictionaryDefault(false), parquet.WithEncodingFor("text", parquet.Encodings.DeltaLengthByteArray)},
		{parquet.WithDictionaryDefault(false)}, {}, {parquet.WithDataPageVersion(parquet.DataPageV2), parquet.WithDataPageSize(500)},
	} {
		path := filepath.Join(t.TempDir(), "a.parquet")
		writeParquet(t, path, rec, props)
		r, err := Open(path, Options{})
		if err != nil {
			t.Fatal(err)
		}
		got, err := r.Next()
		if err != nil {
			t.Fatal(err)
		}
		if got.Rows != 1800 || len(got.RowErrors) != 1200 {
			t.Errorf("file %d: %d rows, %d errors", i, got.Rows, len(got.RowErrors))
		}
		text, money := got.Columns[0], got.Columns[1]
		said := fmt.Sprint(got.Hash, got.Row, got.RowErrors, text.Texts, text.Valid, money.Ints, money.Valid)
		if want == "" {
			want = said
		}
		if said != want {
			t.Errorf("file %d is read in another way", i)
		}
		_ = r.Close()
	}
}

// The texts of a plain page are checked together, which must not let two halves of a character pass.
func TestParquetPlainTextsAreValidOneByOne(t *testing.T) {
	const rows, at = 3000, 1500
	for _, bad := range [][]string{{"a\xc3", "\xa4b"}, {"a\xc3", "b\xc3"}, {"a\xffb", "c\xff"}} {
		b := array.NewRecordBuilder(memory.DefaultAllocator, arrow.NewSchema([]arrow.Field{{Name: "text", Type: arrow.BinaryTypes.String}}, nil))
		texts := make([]string, rows)
		for i := range texts {
			texts[i] = fmt.Sprint("ä", i)
		}
		copy(texts[at:], bad)
		b.Field(0).(*array.StringBuilder).AppendValues(texts, nil)
		path := filepath.Join(t.TempDir(), "a.parquet")
		writeParquet(t, path, b.NewRecord(), []parquet.WriterProperty{parquet.WithDictionaryDefault(false)})
		r, err := Open(path, Options{})
		if err != nil {
			t.Fatal(err)
		}
		got, err := r.Next()
		if err != nil || got.Rows != rows-len(bad) {
			t.Fatalf("with %q: %v, and not all other rows", bad, err)
		}
		for i, row := range got.Row {
			if text := string(got.Columns[0].Texts.At(i)); text != texts[row-1] || row == at+1 || row == at+2 {
				t.Fatalf("with %q row %d is %q", bad, row, text)
			}
		}
		_ = r.Close()
	}
}
