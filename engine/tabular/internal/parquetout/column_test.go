package parquetout

import (
	"bytes"
	"strconv"
	"testing"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/apache/arrow/go/v17/arrow/memory"
	"github.com/apache/arrow/go/v17/parquet"
	"github.com/apache/arrow/go/v17/parquet/file"
)

func TestTextsKeepOneEncoding(t *testing.T) {
	const rows = pageLevels + 50_000
	text := arrow.BinaryTypes.String
	sch := arrow.NewSchema([]arrow.Field{{Name: "few repeats", Type: text}, {Name: "unique later", Type: text}, {Name: "set", Type: arrow.ListOf(text)}}, nil)
	want := []parquet.Encoding{parquet.Encodings.Plain, parquet.Encodings.RLEDict, parquet.Encodings.RLEDict}
	address := func(n int) string { return "customer.number." + strconv.Itoa(n) + "@mail.example.com" }
	b := array.NewRecordBuilder(memory.DefaultAllocator, sch)
	for i := range rows {
		b.Field(0).(*array.StringBuilder).Append(address(i / 2))
		b.Field(1).(*array.StringBuilder).Append(address(max(i, pageLevels)))
		set := b.Field(2).(*array.ListBuilder)
		set.Append(true)
		set.ValueBuilder().(*array.StringBuilder).Append(strconv.Itoa(i))
	}
	record := b.NewRecord()
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	var out bytes.Buffer
	w, err := NewWriter(&out, sch, nil, Snappy)
	check(err)
	check(w.Write(record))
	check(w.writeGroup())
	check(w.Write(record.NewSlice(rows-100, rows))) // by itself, this group would choose the opposite
	check(w.Close())
	r, err := file.NewParquetReader(bytes.NewReader(out.Bytes()))
	check(err)
	for group := range r.NumRowGroups() {
		for i, encoding := range want {
			chunk, err := r.MetaData().RowGroup(group).ColumnChunk(i)
			check(err)
			for _, pages := range chunk.EncodingStats() {
				if pages.PageType.String() == "DATA_PAGE" && pages.Encoding != encoding {
					t.Errorf("%s has pages of %v in group %d", sch.Field(i).Name, pages.Encoding, group)
				}
			}
		}
	}
}
