package load

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/apache/arrow/go/v17/arrow/ipc"
	"github.com/apache/arrow/go/v17/arrow/memory"
	"github.com/apache/arrow/go/v17/parquet"
	parquetfile "github.com/apache/arrow/go/v17/parquet/file"
	parquetschema "github.com/apache/arrow/go/v17/parquet/schema"
)

func TestExpressionsSeeTheTypesOfColumns(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.file("o.csv", `contact;time;shipped;total;refunded;flag;zip;seen;tags
a;29.11.2025;03.12.2025;100;20,5;yes;01234;2025-12-01T08:00:00Z;[x, y]
b;15.12.2025;n/a;50;0;no;9;2025-12-01T13:00:00Z;[y, z]
c;16.12.2025;17.12.2025;7;7,00;no;10;2025-12-01T13:00:00+02:00;
`)
	for where, want := range map[string]string{
		"time >= '2025-12-01'":                                  "b c",
		"time BETWEEN '2025-11-01' AND '2025-12-15'":            "a b",
		"time IN ('2025-11-29', '2025-12-16')":                  "a c",
		"shipped > time":                                        "a c",
		"shipped - time > 2d":                                   "a",
		"coalesce(nullif(shipped, 'n/a'), time) < '2025-12-16'": "a b",
		"seen >= '2025-12-01 12:00'":                            "b",
		"time >= '2025-12-15' WITH (timezone = 'Asia/Tokyo')":   "b c",
		"date(seen) = '2025-12-01'":                             "a b c",
		"TRY_CAST(seen AS DATE) > time":                         "a",
		"refunded < total":                                      "a b",
		"refunded = total":                                      "c",
		"total > 9":                                             "a b",
		"coalesce(refunded, total) > 5":                         "a c",
		"NOT flag":                                              "b c",
		"tags HAS 'z'":                                          "b",

		// These ask about texts.
		"time LIKE '%.12.%' AND refunded < total":    "b",
		"time = '29.11.2025'":                        "a",
		"seen > '2025-12'":                           "a b c",
		"refunded = '7,00'":                          "c",
		"flag = 'yes'":                               "a",
		"CAST(total AS TEXT) BETWEEN '1' AND '6'":    "a b",
		"zip < '2'":                                  "a c",
		"substr(greatest(seen, seen), 12, 2) = '08'": "a",
	} {
		t.Log(where)
		s.ask("DROP EVENT IF EXISTS buy")
		s.says(copyBuy + " (contact = contact, time = time) WHERE " + where)
		s.is("SELECT contact FROM buy ORDER BY 1", strings.ReplaceAll(want, " ", "\n"))
	}
	s.says(copyBuy+" WHERE time >= '01.12.2025'", "error:", "is not a date")

	s.ask("CREATE ATTRIBUTE last TEXT")
	for range 2 { // into new names, and into those that exist
		s.says("COPY contacts FROM '@/o.csv' (id = contact, most = greatest(total, refunded), first = least(time, shipped), last = greatest(seen, seen))")
		s.is("SELECT most, first, last FROM contacts WHERE id = 'a'", "100.00,2025-11-29,2025-12-01T08:00:00Z")
	}
	s.ask("CREATE EVENT coded (total TEXT)")
	s.says("COPY coded FROM '@/o.csv' WHERE total < '2'")
	s.is("SELECT contact FROM coded", "a")
}

func TestDoubtfulComparisonOfTextsStopsTheLoad(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.file("o.csv", "id,day,early,late,n,m\na,29.11.2025,soon,29.11.2025,100,20\nb,15.12.2025,15.12.2025,15.12.2025,5,1\nc,16.12.2025,16.12.2025,soon,5,?x\n")
	const load = "COPY contacts FROM '@/o.csv' (id = id) WHERE "
	s.says(load+"CAST(late AS DATE) >= '2025-12-01' ON ERROR SKIP", "1 row in", "1 rejected")
	s.is("SELECT id FROM contacts", "b")
	for where, column := range map[string]string{
		"late >= '2025-12-01'": "late", "early BETWEEN '2025-12-01' AND '2025-12-31'": "early", "late IN ('2025-12-15', '2025-12-16')": "late",
		"trim(day) >= '2025-12-01'": "day", "m < n": "m", "n >= '2025-12-01'": "n", "n >= '20251201'": "", "greatest(day, late) != ''": "late",
		"day >= '2025-12-01'": "", "late != 'soon'": "", "id < 'c'": "", "CAST(late AS TEXT) >= '2025-12-01'": "",
	} {
		_, err := s.copy(t.Context(), load+where)
		if (err != nil) != (column != "") || err != nil && !strings.Contains(err.Error(), column+" would be compared as text") {
			t.Errorf("%s: %v", where, err)
		}
	}
}

// typedFile writes rows of JSON with the columns id and x, as Parquet or Arrow.
func (s *shop) typedFile(name string, x arrow.DataType, rows string) {
	s.t.Helper()
	columns := arrow.NewSchema([]arrow.Field{{Name: "id", Type: arrow.BinaryTypes.String}, {Name: "x", Type: x, Nullable: true}}, nil)
	record, _, err := array.RecordFromJSON(memory.DefaultAllocator, columns, strings.NewReader("["+rows+"]"))
	if err != nil {
		s.t.Fatal(err)
	}
	var file bytes.Buffer
	if strings.HasSuffix(name, ".parquet") {
		err = writeParquet(&file, record)
	} else {
		w := ipc.NewWriter(&file, ipc.WithSchema(columns))
		err = errors.Join(w.Write(record), w.Close())
	}
	if err != nil {
		s.t.Fatal(err)
	}
	s.file(name, file.String())
}

// writeParquet writes texts, floats and decimals. Package pqarrow would do that too, but takes a minute to compile.
func writeParquet(to io.Writer, record arrow.Record) error {
	const noID = -1
	optional := parquet.Repetitions.Optional
	var fields parquetschema.FieldList
	for _, f := range record.Schema().Fields() {
		field, err := parquetschema.NewPrimitiveNodeLogical(f.Name, optional, parquetschema.StringLogicalType{}, parquet.Types.ByteArray, 0, noID)
		switch typ := f.Type.(type) {
		case *arrow.Float64Type:
			field = parquetschema.NewFloat64Node(f.Name, optional, noID)
		case *arrow.Decimal128Type:
			logical := parquetschema.NewDecimalLogicalType(typ.Precision, typ.Scale)
			field, err = parquetschema.NewPrimitiveNodeLogical(f.Name, optional, logical, parquet.Types.FixedLenByteArray, typ.Bytes(), noID)
		}
		fields = append(fields, parquetschema.MustPrimitive(field, err))
	}
	w := parquetfile.NewParquetWriter(to, parquetschema.MustGroup(parquetschema.NewGroupNode("schema", parquet.Repetitions.Required, fields, noID)))
	group := w.AppendRowGroup()
	for _, column := range record.Columns() {
		chunk, err := group.NextColumn()
		for row := 0; row < column.Len() && err == nil; row++ {
			err = writeParquetValue(chunk, column, row)
		}
		if err != nil {
			return err
		}
	}
	return w.Close()
}

func writeParquetValue(chunk parquetfile.ColumnChunkWriter, column arrow.Array, row int) (err error) {
	level := []int16{1}
	if column.IsNull(row) {
		level[0] = 0
	}
	switch chunk := chunk.(type) {
	case *parquetfile.ByteArrayColumnChunkWriter:
		_, err = chunk.WriteBatch([]parquet.ByteArray{[]byte(column.ValueStr(row))}, level, nil)
	case *parquetfile.Float64ColumnChunkWriter:
		_, err = chunk.WriteBatch([]float64{column.(*array.Float64).Value(row)}, level, nil)
	case *parquetfile.FixedLenByteArrayColumnChunkWriter:
		value := column.(*array.Decimal128).Value(row)
		high := binary.BigEndian.AppendUint64(nil, uint64(value.HighBits()))
		_, err = chunk.WriteBatch([]parquet.FixedLenByteArray{binary.BigEndian.AppendUint64(high, value.LowBits())}, level, nil)
	}
	return err
}

func TestWideDecimalsTakeTheScaleOfTheirValues(t *testing.T) {
	t.Parallel()
	s := newShop(t, "CREATE ATTRIBUTE price DECIMAL(2)")
	wide := &arrow.Decimal128Type{Precision: 38, Scale: 18}
	for _, format := range []string{"parquet", "arrows"} {
		for _, c := range []struct{ last, list, want string }{
			{"12.5", "price = x", "12.50"},
			{"12.5", "price = x * 2", "25.00"},
			{"-1234567.125", "x = x", "-1234567.125"},
			{"12.00048828125", "x = x", "12.00048828125"},
			{"1.5", "x = x", "1.500000000000000000"},
		} {
			s.ask("DROP ATTRIBUTE IF EXISTS x")
			s.typedFile("d."+format, wide, strings.Repeat(`{"id":"a","x":"0.25"},`, 3)+`{"id":"n"},{"id":"b","x":"`+c.last+`"}`)
			s.says("COPY contacts FROM '@/d." + format + "' (id = id, " + c.list + ")")
			s.is("SELECT "+strings.Fields(c.list)[0]+" FROM contacts WHERE id = 'b'", c.want)
		}
	}
}

func TestTypedColumnWidensAnInferredType(t *testing.T) {
	t.Parallel()
	s := newShop(t, "CREATE ATTRIBUTE day DATE")
	const load, all = "COPY contacts FROM '@/d.arrows'", "SELECT x FROM contacts ORDER BY id"
	s.typedFile("d.arrows", arrow.FixedWidthTypes.Date32, `{"id":"a","x":"2026-01-05"}`)
	s.says(load)
	s.says("COPY p FROM '@/d.arrows' WITH (lookup_key = id)")
	s.typedFile("d.arrows", arrow.FixedWidthTypes.Timestamp_ms, `{"id":"b","x":"2026-01-06T10:00:00Z"}`)
	s.says(load+" (id = id, day = x)", "error:", "day is DATE")
	s.says("COPY p FROM '@/d.arrows'", "is TIMESTAMP now")
	s.says(load, "x is TIMESTAMP now")
	s.is(all, "2026-01-05T00:00:00Z\n2026-01-06T10:00:00Z")
	s.typedFile("d.arrows", arrow.FixedWidthTypes.Boolean, `{"id":"a","x":true}`)
	s.says(load, "error:", "x is TIMESTAMP")
	s.ask("ALTER ATTRIBUTE x TYPE TEXT")
	s.says(load + " (id = id, x = CAST(x AS TEXT))")
	s.is(all, "true\n2026-01-06T10:00:00Z")
}

func TestLookupKeyIsReadAsItsProperty(t *testing.T) {
	t.Parallel()
	s := newShop(t, "TRACK buy FOR 'a' (sku = 123, version = '1.0')", "TRACK buy FOR 'b' (sku = 1001)")
	const joined = "COUNT DID buy[p.id = 'x']"
	s.typedFile("p.parquet", arrow.PrimitiveTypes.Float64, `{"id":"x","x":123}`)
	s.says("COPY p FROM '@/p.parquet' (*, sku = x) WITH (lookup_key = sku)")
	s.is(joined, "1")
	s.file("p.csv", "sku,id\n123.0,x\n\"1,001\",x\n")
	s.says("COPY p FROM '@/p.csv'", "plain integer")
	s.is(joined, "2")
	s.says("COPY contacts FROM '@/p.csv' (id = 'c', found = p[sku].id)")
	s.is("COUNT found = 'x'", "1")
	s.file("p.csv", "sku,id\n007,x\n 123,y\n")
	s.says("COPY p FROM '@/p.csv' WITH (accept = 'ids')")
	s.is("SELECT sku FROM p ORDER BY 1", "007\n1001\n123")

	s.file("v.csv", "version,name\n1.0,first\n")
	s.says("COPY v FROM '@/v.csv' WITH (lookup_key = version)")
	s.is("COUNT DID buy[v.name = 'first']", "1")

	// Without a property, nothing says that these keys are numbers.
	s.file("w.csv", "code,name\n100.200.300,x\n")
	s.says("COPY w FROM '@/w.csv' WITH (lookup_key = code)")
	s.is("SELECT code FROM w", "100.200.300")
}

func TestArithmeticOnEmptyColumns(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	const open = "a,2026-01-01,,,,5\n"
	const load = "COPY contacts FROM '@/o.csv' (*, net = total - coalesce(off, 0), days = (shipped - ordered) / 1d, due = shipped + 14d, slow = arrived - shipped > 2d)"
	for _, rows := range []string{open, strings.Repeat(open, 8500) + "b,2026-01-01,2026-01-03,2026-01-09,1,5\n", open, "a,2026-01-01,n/a,,,5\n", ""} {
		s.file("o.csv", "id,ordered,shipped,arrived,off,total\n"+rows)
		s.says(load, " in (")
	}
	s.is("SELECT net::INT, days::INT, due, slow FROM contacts ORDER BY id", "5,,,\n4,2,2026-01-17,true")
}

func TestFilteredRowsAreNotRejected(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.file("c.csv", "id,n\na,1\nb,2\n")
	s.says("COPY contacts FROM '@/c.csv' WHERE n > 5", "0 rows in (", "2 left out by WHERE")
}

func TestDaysOfColumns(t *testing.T) {
	t.Parallel()
	s := newShop(t, "DROP BASE shop", "CREATE BASE shop WITH (timezone = 'America/New_York')")
	const hourly = "a,2026-03-10T00:00:00Z\nb,2026-03-10T01:00:00Z"
	for _, c := range []struct{ x, rows, want string }{
		{"CAST(x AS DATE)", hourly, "2026-03-09"},
		{"TRY_CAST(x AS DATE)", hourly, "2026-03-09"},
		{"date(x)", "a,2026-03-09 10:30:00", "2026-03-09"},
		{"date(x)", "a,2026-03-10T00:00:00Z", "2026-03-10"},
		{"TRY_CAST(x AS DATE)", hourly + "\nc,soon", "2026-03-09"},
		{"date(x)", "a,2026-03-10T00:00:00+02:00", "2026-03-10"},
		{"date(x)", "a,19.03.2026", "2026-03-19"},
		{"date(x)", "a,20260319", "2026-03-19"},
		{"date_trunc('month', x)", "a,2026-07-19", "2026-07-01"},
	} {
		for _, create := range []string{"COUNT", "CREATE ATTRIBUTE d DATE"} {
			s.ask("DROP ATTRIBUTE IF EXISTS d")
			s.ask(create)
			for _, rows := range []string{c.rows, "a,", c.rows} {
				s.file("c.csv", "id,x\n"+rows)
				s.says("COPY contacts FROM '@/c.csv' (*, d = " + c.x + ")")
			}
			s.is("SELECT d FROM contacts WHERE id = 'a'", c.want)
		}
	}
	s.typedFile("d.arrows", arrow.FixedWidthTypes.Timestamp_ms, `{"id":"a","x":"2026-01-06T10:00:00Z"}`)
	s.says("COPY contacts FROM '@/d.arrows' (*, typed = date(x))")
	s.is("SELECT typed FROM contacts WHERE id = 'a'", "2026-01-06")
}

func TestQuotedNumberAgainstADeclaredOne(t *testing.T) {
	t.Parallel()
	s := newShop(t, "CREATE ATTRIBUTE total DECIMAL(2)")
	s.file("c.csv", "id,total,n\na,5.00,5\nb,100.00,100\n")
	for _, where := range []string{"total > '20'", "total BETWEEN '20.5' AND '600'"} {
		s.says("COPY contacts FROM '@/c.csv' WHERE "+where, "1 left out")
		s.is("SELECT id FROM contacts", "b")
	}
	s.says("COPY contacts FROM '@/c.csv' WHERE n > '20'", "error:", "n would be compared as text")
}

func TestFilterAndRangeShareTheirBounds(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	file := "contact,at_utc,n\n"
	for i := range 96 {
		file += fmt.Sprintf("a,2026-03-%02d %02d:07:03,%d\n", 9+i/24, i%24, i)
	}
	s.file("o.csv", file)
	const load = copyBuy + " (*, time = at_utc)"
	for _, zone := range []string{"Europe/Berlin", "America/New_York"} {
		s.ask("DROP BASE shop")
		s.ask("CREATE BASE shop WITH (timezone = '" + zone + "')")
		s.says(load)
		s.says(load + " WHERE at_utc >= '2026-03-10' AND at_utc < '2026-03-12' WITH (replace_since = '2026-03-10', replace_before = '2026-03-12', accept = 'short_range')")
		s.is("SELECT count(*) FROM buy", "96")
	}
}

func TestUnmendedIDsAreReported(t *testing.T) {
	t.Parallel()
	s := newShop(t, "CREATE OBJECT sub (n INT)")
	s.file("o.csv", "contact,id,n\na,11.0,5\n")
	s.says("COPY sub FROM '@/o.csv' (*, id = CAST(CAST(id AS INT) AS TEXT))")
	s.is("SELECT id FROM sub", "11")
	s.says("COPY sub FROM '@/o.csv'", "took the stored one")
	s.says(copyBuy+" (*, event_id = id, time = now())", "were kept")
}

func TestRangeKeepsWhatAnotherZoneLeavesOut(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	export := func(from, to int) {
		file := "contact,at_utc,n\n"
		for i := from; i < to; i++ {
			file += fmt.Sprintf("a,2026-07-%02d %02d:07:03,%d\n", 9+i/24, i%24, i)
		}
		s.file("o.csv", file)
	}
	const load = copyBuy + " (*, time = at_utc) "
	for _, c := range []struct {
		zone       string
		from, to   int
		rest, want string
	}{
		{"Europe/Berlin", 24, 96, "WITH (replace_since = '2026-07-10')", "2 stored events at the edge"},
		{"Europe/Berlin", 23, 96, "WITH (replace_since = '2026-07-10')", "1 stored event removed"},
		{"Europe/Berlin", 24, 96, "WITH (replace_since = '2026-07-10T00:00:00+02:00')", "2 stored events removed"},
		{"America/New_York", 0, 72, "WITH (replace_before = '2026-07-12')", "4 stored events at the edge"},
		{"America/New_York", 0, 96, "WHERE date(at_utc) >= '2026-07-10' WITH (replace_since = '2026-07-10', timezone = 'UTC')", "4 stored events at the edge"},
		{"America/New_York", 28, 96, "WITH (replace_since = '2026-07-10', timezone = 'UTC')", "4 stored events removed"},
	} {
		s.ask("DROP BASE shop")
		s.ask("CREATE BASE shop WITH (timezone = '" + c.zone + "')")
		export(0, 96)
		s.says(load)
		export(c.from, c.to)
		if strings.Contains(c.want, "removed") {
			s.says(load+c.rest, c.want)
		} else {
			s.asks(load+c.rest, c.want)
			s.says(load+strings.TrimSuffix(c.rest, ")")+", accept = 'short_range')", c.want)
			s.is("SELECT count(*) FROM buy", "96")
		}
	}
}

func TestTimestampCellsBesideADate(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.file("o.csv", "contact,time,day\na,2026-01-19 10:00,2026-01-19\nb,2026-03-01 11:00,2026-02-01\n")
	for _, where := range []string{
		"time < DATE '2026-03-01'", "time < day + 1d", "least(time, today()) < '2026-02-01'", "coalesce(time, today()) < '2026-02-01'",
		"time BETWEEN DATE '2026-01-19' AND DATE '2026-02-01'",
	} {
		s.ask("DROP EVENT IF EXISTS buy")
		s.says(copyBuy + " WHERE " + where)
		s.is("SELECT contact FROM buy", "a")
	}
}

func TestAnAttributeFindsAKeyWithDecimals(t *testing.T) {
	t.Parallel()
	s := newShop(t, "UPSERT CONTACT 'a' SET firm = 1", "CREATE LOOKUP company (plan TEXT) KEY firm")
	s.file("l.csv", "firm,plan\n1.0,pro\n")
	s.says("COPY company FROM '@/l.csv'")
	s.is("COUNT company[firm].plan = 'pro'", "1")
}

// warns runs a COPY, and checks whether its report has some words.
func (s *shop) warns(text, words string, want bool) {
	s.t.Helper()
	report, err := s.copy(s.t.Context(), text)
	if err != nil || strings.Contains(fmt.Sprintf("%+v", report), words) != want {
		s.t.Errorf("%s: %+v, %v\nshould say %q: %v", text, report, err, words, want)
	}
}

func TestEventsBetweenTwoMidnightsAreKept(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	export := func(offset string, from, to int) {
		file := head
		for i := from; i < to; i++ {
			file += fmt.Sprintf("a,2026-07-%02dT%02d:07:03%s,%d\n", 9+i/24, i%24, offset, i)
		}
		s.file("o.csv", file)
	}
	begin := func(zone, offset string) {
		s.ask("DROP BASE shop")
		s.ask("CREATE BASE shop WITH (timezone = '" + zone + "')")
		export(offset, 0, 96)
		s.says(copyBuy)
	}
	const since = "replace_since = '2026-07-10'"
	for _, c := range []struct {
		zone, offset string
		from, to     int
		options      string
		asks         bool
		events       int
	}{
		{"Europe/Berlin", "Z", 24, 96, since, true, 96},
		{"America/New_York", "+00:00", 0, 72, "replace_before = '2026-07-12'", true, 96},
		{"Europe/Berlin", "Z", 24, 96, since + ", timezone = 'UTC'", false, 96},
		{"Europe/Berlin", "Z", 24, 96, "replace_since = '2026-07-10T00:00:00+02:00'", false, 94},
		{"Europe/Berlin", "Z", 23, 96, since, false, 95},
		{"Europe/Berlin", "+02:00", 26, 96, since, false, 94},
		{"Europe/Berlin", "", 26, 96, since, false, 94},
		{"UTC", "Z", 26, 96, since, false, 94},
	} {
		begin(c.zone, c.offset)
		export(c.offset, c.from, c.to)
		if c.asks {
			s.asks(copyBuy+" WITH ("+c.options+")", "timezone = 'UTC'")
		} else {
			s.warns(copyBuy+" WITH ("+c.options+")", "at the edge", false)
		}
		s.has(c.events)
	}
	begin("Asia/Tokyo", "Z")
	export("Z", 24, 96)
	s.says(copyBuy+" WITH ("+since+", accept = 'short_range')", "9 stored events at the edge")
	s.says(copyBuy+" WITH ("+since+")", "9 stored events at the edge")
	s.has(96)
	begin("Europe/Berlin", "Z")
	export("Z", 24, 96)
	s.says(copyBuy+" WITH ("+since+", accept = 'whole_range')", "2 stored events removed")
}

func TestTypedMidnightsOnTheDayBeforeAreReported(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	for _, c := range []struct {
		zone, x, second, want string
		warns                 bool
	}{
		{"America/New_York", "CAST(x AS DATE)", `"2026-03-11T00:00:00Z"`, "2026-03-09", true},
		{"America/New_York", "date(x)", "null", "2026-03-09", true},
		{"America/New_York", "CAST(x + 12h AS DATE)", "null", "2026-03-10", false},
		{"America/New_York", "date(x)", `"2026-03-10T01:00:00Z"`, "2026-03-09", false},
		{"Europe/Berlin", "date(x)", "null", "2026-03-10", false},
	} {
		s.ask("DROP BASE shop")
		s.ask("CREATE BASE shop WITH (timezone = '" + c.zone + "')")
		s.typedFile("d.arrows", arrow.FixedWidthTypes.Timestamp_ms, `{"id":"a","x":"2026-03-10T00:00:00Z"},{"id":"b","x":`+c.second+"}")
		for range 2 { // the second load needs no survey
			s.warns("COPY contacts FROM '@/d.arrows' (*, d = "+c.x+")", "CAST(x + 12h AS DATE)", c.warns)
			s.is("SELECT d FROM contacts WHERE id = 'a'", c.want)
		}
	}
}

func TestPaddedKeysBesideAnIntegerAttributeAreReported(t *testing.T) {
	t.Parallel()
	s := newShop(t, "UPSERT CONTACT 'a' SET firm = 7, zip = '00501'")
	s.file("l.csv", "firm,zip,plan\n007,00501,pro\n")
	s.warns("COPY town FROM '@/l.csv' WITH (lookup_key = 'zip')", "no INT", false)
	s.warns("COPY company FROM '@/l.csv' WITH (lookup_key = 'firm', accept = 'ids')", "no INT", true)
	s.warns("COPY company FROM '@/l.csv' (*, firm = CAST(firm AS INT))", "no INT", false)
	s.is("COUNT company[firm].plan = 'pro' AND town[zip].plan = 'pro'", "1")
}

func TestLongFilesFindTheOtherSpelling(t *testing.T) {
	t.Parallel()
	s := newShop(t, "CREATE OBJECT sub (n INT)", "CREATE EVENT bill (id TEXT) ID id")
	for night, ending := range []string{"", ".0", ""} {
		var rows strings.Builder
		for id := range 8_200 + night {
			fmt.Fprintf(&rows, "%d%s,%d%[2]s\n", id%500, ending, id)
		}
		s.file("rows.csv", "contact,id\n"+rows.String())
		s.says("COPY sub FROM '@/rows.csv'")
		s.says("COPY bill FROM '@/rows.csv' (*, time = '2026-01-05') WITH (rows = 'repeat')")
	}
	s.is("SELECT count(*) FROM sub", "8202")
	s.is("SELECT count(*) FROM bill", "8202")
}
