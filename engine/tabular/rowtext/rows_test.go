package rowtext

import (
	"math"
	"strings"
	"testing"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/apache/arrow/go/v17/arrow/decimal128"
	"github.com/apache/arrow/go/v17/arrow/memory"
)

// widestRows is a record of the longest cells of fixed width there are, beside texts of every length up to most, named so
// that keys are short and long.
func widestRows(most int) arrow.Record {
	long := strings.Repeat("k", 40)
	b := array.NewRecordBuilder(memory.DefaultAllocator, arrow.NewSchema([]arrow.Field{
		{Name: "t", Type: arrow.BinaryTypes.String, Nullable: true},
		{Name: long, Type: arrow.PrimitiveTypes.Int64},
		{Name: "m", Type: &arrow.Decimal128Type{Precision: 38, Scale: 2}},
		{Name: "d", Type: &arrow.Decimal128Type{Precision: 38, Scale: 19}},
		{Name: "i", Type: arrow.PrimitiveTypes.Int64}, {Name: "last", Type: arrow.BinaryTypes.String},
	}, nil))
	for n := range most + 1 {
		text := strings.Repeat("x", n)
		b.Field(0).(*array.StringBuilder).Append(text)
		b.Field(1).(*array.Int64Builder).Append(math.MinInt64)
		b.Field(2).(*array.Decimal128Builder).Append(decimal128.FromI64(math.MinInt64))
		b.Field(3).(*array.Decimal128Builder).Append(decimal128.FromI64(math.MinInt64))
		b.Field(4).(*array.Int64Builder).Append(math.MinInt64)
		b.Field(5).(*array.StringBuilder).Append(text)
	}
	return b.NewRecord()
}

// TestRoom: rows have room whatever memory they begin in, and leave what was there as it was.
func TestRoom(t *testing.T) {
	for _, most := range []int{17, 70} {
		rec := widestRows(most)
		for _, f := range []Form{CSV, Lines, Arrays} {
			e, err := New(f, rec.Schema())
			if err != nil {
				t.Fatal(err)
			}
			want, err := e.Append(nil, rec)
			if err != nil {
				t.Fatal(err)
			}
			switch f {
			case Lines:
				if slow := slowLines(rec); string(want) != slow {
					t.Fatal(firstDifference(string(want), slow))
				}
			case CSV:
				checkCSV(t, append(e.Head(), want...), rec)
			}
			for room := range 600 {
				got, err := e.Append(append(make([]byte, 0, 3+room), "abc"...), rec)
				if err != nil || string(got) != "abc"+string(want) {
					t.Fatalf("form %d with room for %d: %v\n%s", f, room, err, firstDifference(string(got), "abc"+string(want)))
				}
			}
		}
	}
}

// TestLongTexts has texts that end blocks early, beside short ones.
func TestLongTexts(t *testing.T) {
	long := strings.Repeat("\"é", blockBytes/4)
	b := array.NewRecordBuilder(memory.DefaultAllocator, arrow.NewSchema([]arrow.Field{
		{Name: "t", Type: arrow.BinaryTypes.String, Nullable: true}, {Name: "s", Type: arrow.ListOf(arrow.BinaryTypes.String)},
		{Name: "n", Type: arrow.PrimitiveTypes.Int64},
	}, nil))
	for i := range 2*blockRows + 1 {
		text := strings.Repeat("x", i%40)
		if i%400 == 1 {
			text = long
		}
		set := b.Field(1).(*array.ListBuilder)
		set.Append(true)
		if i%400 == 2 {
			set.ValueBuilder().(*array.StringBuilder).Append(long)
		}
		b.Field(0).(*array.StringBuilder).Append(text)
		b.Field(2).(*array.Int64Builder).Append(int64(i))
	}
	rec := b.NewRecord()
	if got, want := encoded(t, Lines, rec), slowLines(rec); got != want {
		t.Error("NDJSON is another text")
	}
	checkCSV(t, []byte(encoded(t, CSV, rec)), rec)
}

// TestCleanTexts has texts and sets that need no escapes, of all short lengths and among nulls.
func TestCleanTexts(t *testing.T) {
	b := array.NewRecordBuilder(memory.DefaultAllocator, arrow.NewSchema([]arrow.Field{
		{Name: "text", Type: arrow.BinaryTypes.String, Nullable: true}, {Name: "set", Type: arrow.ListOf(arrow.BinaryTypes.String), Nullable: true},
	}, nil))
	for i := range 2*blockRows + 1 {
		b.Field(0).(*array.StringBuilder).AppendValues([]string{strings.Repeat("x", i%41)}, []bool{i%7 != 0})
		set := b.Field(1).(*array.ListBuilder)
		set.Append(i%5 != 0)
		for k := range i%5 - 1 {
			set.ValueBuilder().(*array.StringBuilder).Append(strings.Repeat("é,", (i+k)%9))
		}
	}
	rec := b.NewRecord().NewSlice(3, 2*blockRows)
	if got, want := encoded(t, Lines, rec), slowLines(rec); got != want {
		t.Error(firstDifference(got, want))
	}
	checkCSV(t, []byte(encoded(t, CSV, rec)), rec)
}

func TestApostropheAfterWhiteSpaceIsQuoted(t *testing.T) {
	for _, text := range []string{"'7'", " '7'", "\t '7'", "\u00a0'7'"} {
		if got := string(appendCSVText(nil, []byte(text))); got != `"`+text+`"` || !MayQuote([]byte(text)) {
			t.Errorf("%q is written as %q", text, got)
		}
	}
}
