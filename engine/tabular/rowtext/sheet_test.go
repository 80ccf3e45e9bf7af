package rowtext

import (
	"testing"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/apache/arrow/go/v17/arrow/decimal128"
	"github.com/apache/arrow/go/v17/arrow/memory"

	"github.com/musterdb/muster/query/calendar"
)

// TestSheet holds CSV for spreadsheets: what Excel would carry out, round or take for a day stays a text.
func TestSheet(t *testing.T) {
	s := arrow.NewSchema([]arrow.Field{
		{Name: "name", Type: arrow.BinaryTypes.String, Nullable: true}, {Name: "n", Type: arrow.PrimitiveTypes.Int64},
		{Name: "amount", Type: &arrow.Decimal128Type{Precision: 38, Scale: 2}}, {Name: "at", Type: arrow.FixedWidthTypes.Timestamp_ms},
	}, nil)
	b := array.NewRecordBuilder(memory.DefaultAllocator, s)
	for _, text := range []string{"Jürgen", "=1+2", "+48 22", "0049", "MAR1", "a;b", `@"x"`, "Marta", ""} {
		b.Field(0).(*array.StringBuilder).Append(text)
	}
	b.Field(0).AppendNull()
	for i := range 10 {
		b.Field(1).(*array.Int64Builder).Append(int64(i) * 1_000_000_000_000_001)
		b.Field(2).(*array.Decimal128Builder).Append(decimal128.FromI64(-9530))
		b.Field(3).(*array.TimestampBuilder).Append(1_783_722_600_123)
	}
	rec := b.NewRecord()
	warsaw, err := calendar.Load("Europe/Warsaw")
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		sheet Sheet
		want  []string // the head and the first rows
	}{
		{Sheet{Excel: true, Decimal: ',', Zone: warsaw}, []string{
			"\uFEFFname;n;amount;at\r\n", "Jürgen;0;-95,30;2026-07-11 00:30:00\r\n", `"=""=1+2""";"=""1000000000000001""";-95,30;2026-07-11 00:30:00` + "\r\n", `"=""+48 22""";`,
		}},
		{Sheet{Delimiter: '\t'}, []string{"name\tn\tamount\tat\n", "Jürgen\t0\t-95.30\t2026-07-10T22:30:00.123Z\n", "=1+2\t1000000000000001\t"}},
		{Sheet{Delimiter: ',', Decimal: ','}, []string{"name,n,amount,at\n", "Jürgen,0,\"-95,30\",2026-07-10T22:30:00.123Z\n"}},
	} {
		out, err := c.sheet.Head(s)
		if err != nil {
			t.Fatal(err)
		}
		if out, err = c.sheet.Append(out, rec); err != nil {
			t.Fatal(err)
		}
		for _, want := range c.want {
			if len(out) < len(want) || string(out[:len(want)]) != want {
				t.Fatalf("%+v: %q, want %q", c.sheet, out[:min(len(out), 2*len(want))], want)
			}
			out = out[len(want):]
		}
	}
	const halfPastTwo = 1_792_888_200_000 // of the night in which the clock shows it twice
	for ms, want := range map[int64]string{halfPastTwo: "2026-10-25 02:30:00", halfPastTwo + calendar.Hour: "2026-10-25 02:30:00+01:00"} {
		if got := (&Sheet{Zone: warsaw}).clock(&column{}, ms); got != want {
			t.Errorf("%d is written %s, want %s", ms, got, want)
		}
	}
	for text, want := range map[string]bool{"Marta": false, "MAR1": true, "Mar 5": true, "March": false, "1/2": true, " =1": true, "\t=1": true, "c-1": false, "": false, "-": true, "Decker 5": false, "March 5": true} {
		if mistaken([]byte(text)) != want {
			t.Errorf("%q is taken for something else: %v", text, !want)
		}
	}
}
