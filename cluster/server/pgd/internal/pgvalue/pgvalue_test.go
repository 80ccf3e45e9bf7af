package pgvalue

import (
	"encoding/hex"
	"fmt"
	"strings"
	"testing"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/apache/arrow/go/v17/arrow/memory"

	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/calendar"
)

var warsaw, _ = calendar.Load("Europe/Warsaw")

func decimal(scale int32) arrow.DataType { return &arrow.Decimal128Type{Precision: 38, Scale: scale} }

// forms are values with the text and the bytes that PostgreSQL has for them.
var forms = []struct {
	typ                arrow.DataType
	json, text, binary string
}{
	{arrow.FixedWidthTypes.Boolean, "true", "t", "01"},
	{arrow.PrimitiveTypes.Int64, "-2", "-2", "fffffffffffffffe"},
	{arrow.PrimitiveTypes.Float64, "0.00001", "1e-05", "3ee4f8b588e368f1"},
	{arrow.PrimitiveTypes.Float64, "1e15", "1e+15", "430c6bf526340000"},
	{decimal(2), `"19.99"`, "19.99", "0002000000000002001326ac"},
	{decimal(2), `"0"`, "0.00", "0000000000000002"},
	{decimal(6), `"-0.000012"`, "-0.000012", "0001fffe4000000604b0"},
	{decimal(1), `"100000000"`, "100000000.0", "00010002000000010001"},
	{arrow.FixedWidthTypes.Date32, `"1999-12-31"`, "1999-12-31", "ffffffff"},
	{arrow.FixedWidthTypes.Timestamp_ms, `"2000-01-01T00:00:00.25Z"`, "2000-01-01 01:00:00.25+01", "000000000003d090"},
	{arrow.FixedWidthTypes.Timestamp_ms, `"1900-01-01T00:00:00Z"`, "1900-01-01 01:24:00+01:24", "fff4c9ee7c0b8000"},
	{arrow.FixedWidthTypes.Duration_ms, "-90000001", "-1 days -01:00:00.001", "ffffffff296c5818ffffffff00000000"},
	{arrow.ListOf(arrow.BinaryTypes.String), "[]", "{}", "000000000000000000000019"},
	{arrow.ListOf(arrow.BinaryTypes.String), `["null", "\""]`, `{"null","\""}`, "0000000100000000000000190000000200000001000000046e756c6c0000000122"},
}

func shown(v Value, err error) string {
	if err != nil {
		return err.Error()
	}
	text := fmt.Sprint(v.Kind, " ", bind.ValueText(v.Value))
	for _, element := range v.Elements {
		text += "[" + shown(Value{Value: element}, nil) + "]"
	}
	return text
}

func TestBothFormsBothWays(t *testing.T) {
	for _, form := range forms {
		values, _, err := array.FromJSON(memory.DefaultAllocator, form.typ, strings.NewReader("["+form.json+"]"))
		if err != nil {
			t.Fatal(err)
		}
		inText, inBinary := Format{Type: ofArrow(form.typ), Binary: false, Zone: warsaw}, Format{Type: ofArrow(form.typ), Binary: true, Zone: warsaw}
		text, binary := inText.Encoder(values)(nil, 0), inBinary.Encoder(values)(nil, 0)
		if string(text) != form.text || hex.EncodeToString(binary) != form.binary {
			t.Errorf("%s is written as %s and %x", form.json, text, binary)
		}
		fromText, err := inText.Decode(text)
		if got := shown(inBinary.Decode(binary)); err != nil || got != shown(fromText, nil) {
			t.Errorf("%s is read as %s and %s", form.json, shown(fromText, err), got)
		}
	}
}

func TestTextsOfDrivers(t *testing.T) {
	for _, c := range []struct {
		typ        OID
		text, want string
	}{
		{Date, "2020-01-01 +00", "DATE 2020-01-01"}, {Date, "2020-01-01T23:00:00Z", "DATE 2020-01-01"}, {Date, "0044-03-15 BC", "is not a date"},
		{Timestamp, "2020-01-01 01:00:00.123456", "TIMESTAMP 2020-01-01 00:00:00.123Z"}, {Timestamptz, "infinity", "is not an instant"},
		{Numeric, "1.50E+3", "INT 1500"}, {Numeric, "0.10000000000000000000000", "DECIMAL 0.100000000000000000"}, {Numeric, "1e19", "has more than 18 digits"},
		{Numeric, "1e-30000", "has more than 18 digits"}, {Numeric, "1.-5", "is not a number"}, {Float8, "NaN", "NULL"}, {Float8, "1e999", "is infinite"},
		{Interval, "0 years 0 mons 2 days 0 hours 0 mins 1.5 secs", "DURATION 172801500ms"}, {Interval, "1 year 2 mons", "TEXT 14mo"}, {Interval, "1 mon 1 day", "has months"},
		{TextArray, `{ a b , NULL,"" }`, "NULL [TEXT a b][NULL ][TEXT ]"}, {TextArray, "{{a}}", "is not an array"}, {TextArray, "{a,}", "is not an array"},
		{TextArray, "{" + strings.Repeat("a,", 100_000) + "a}", "has more than 100000 elements"}, {Text, "\xff", "is not UTF-8"},
	} {
		if got := shown(Format{Type: c.typ, Binary: false, Zone: warsaw}.Decode([]byte(c.text))); !strings.HasPrefix(strings.ToUpper(got), strings.ToUpper(c.want)) {
			t.Errorf("%.60s: got %.60s, want %s", c.text, got, c.want)
		}
	}
}

func FuzzDecode(f *testing.F) {
	for _, form := range forms {
		binary, _ := hex.DecodeString(form.binary)
		for i, t := range Types {
			if t.OID == ofArrow(form.typ) {
				f.Add(uint8(i), true, binary)
				f.Add(uint8(i), false, []byte(form.text))
			}
		}
	}
	f.Fuzz(func(t *testing.T, typ uint8, binary bool, data []byte) {
		if v, err := (Format{Type: Types[int(typ)%len(Types)].OID, Binary: binary, Zone: warsaw}).Decode(data); err == nil && v.Scale > 18 {
			t.Errorf("%s has the scale %d", shown(v, nil), v.Scale)
		}
	})
}
