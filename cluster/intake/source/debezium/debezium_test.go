package debezium

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"testing"
)

// event returns an envelope whose rows have the column x, of a type that is given as the members of its schema.
func event(typ, op, before, after string) []byte {
	row := `{"type":"struct","fields":[{"type":"int32","field":"id"},{` + typ + `,"field":"x"}],"field":`
	return fmt.Appendf(nil, `{"schema":{"type":"struct","fields":[%s"before"},%[1]s"after"},{"type":"string","field":"op"}]},`+
		`"payload":{"before":%s,"after":%s,"op":%q}}`, row, before, after, op)
}

func named(typ, name string) string { return fmt.Sprintf(`"type":%q,"name":%q`, typ, name) }

func decimal(scale int) string {
	return named("bytes", "org.apache.kafka.connect.data.Decimal") + fmt.Sprintf(`,"parameters":{"scale":"%d"}`, scale)
}

const text = `"type":"string"`

var key = []byte(`{"schema":{"type":"struct"},"payload":{"id":1}}`)

var values = []struct{ typ, in, want string }{
	{decimal(2), `"AeI6"`, `1234.50`},
	{decimal(2), `"+w=="`, `-0.05`},
	{decimal(0), `"AIA="`, `128`},
	{decimal(-2), `"Bw=="`, `700`},
	{decimal(-2), `"AA=="`, `0`},
	{decimal(2), `12.5`, `12.5`},
	{decimal(2), `null`, `null`},
	{decimal(2), `"?"`, "not of the type"},
	{decimal(5000), `"AQ=="`, "too many digits"},
	{named("struct", "io.debezium.data.VariableScaleDecimal"), `{"scale":3,"value":"fQ=="}`, `0.125`},
	{named("int32", "io.debezium.time.Date"), `-165`, `"1969-07-20"`},
	{named("int32", "io.debezium.time.Date"), `2146033979`, `"infinity"`},
	{named("int32", "io.debezium.time.Date"), `-2147472691`, `"-infinity"`},
	{named("int32", "io.debezium.time.Date"), `2147483648`, "not of the type"},
	{named("int64", "io.debezium.time.Timestamp"), `-1`, `"1969-12-31T23:59:59.999"`},
	{named("int64", "io.debezium.time.MicroTimestamp"), `1767323045678901`, `"2026-01-02T03:04:05.678"`},
	{named("int64", "io.debezium.time.MicroTimestamp"), `9223372036854775807`, `"infinity"`},
	{named("int64", "io.debezium.time.Timestamp"), `-9223372036832400000`, `"-infinity"`},
	{named("int64", "io.debezium.time.MicroTimestamp"), `316516204800000000`, `"12000-01-01T00:00:00.000"`},
	{named("int64", "io.debezium.time.NanoTimestamp"), `1767323045678901234`, `"2026-01-02T03:04:05.678"`},
	{named("int64", "io.debezium.time.MicroTime"), `45296500000`, `"12:34:56.5"`},
	{named("int64", "io.debezium.time.MicroTime"), `86400000000`, `"24:00:00"`},
	{named("int64", "io.debezium.time.MicroTime"), `129600000000`, `"36:00:00"`},
	{named("int64", "io.debezium.time.MicroTime"), `-3020399000000`, `"-838:59:59"`},
	{named("int64", "io.debezium.time.MicroTime"), `9223372036854775807`, "not of the type"},
	{named("int64", "io.debezium.time.MicroDuration"), `90000000`, `90.000000`},
	{named("string", "io.debezium.time.ZonedTimestamp"), `"2026-01-02T01:04:05Z"`, `"2026-01-02T01:04:05Z"`},
	{named("int64", "io.debezium.time.PicoTimestamp"), `1`, "is not supported"},
	{`"type":"array","items":{` + named("int32", "io.debezium.time.Date") + `}`, `[0,null]`, `["1970-01-01",null]`},
	{`"type":"array","items":{` + decimal(1000) + `}`, `[` + strings.Repeat(`"AQ==",`, 1100) + `null]`, "more than 1 MiB"},
	{text, `"__debezium_unavailable_value"`, ""},
	{`"type":"array","items":{` + text + `}`, `["__debezium_unavailable_value"]`, ""},
	{`"type":"bytes"`, `"X19kZWJleml1bV91bmF2YWlsYWJsZV92YWx1ZQ=="`, ""},
	{strings.Repeat(`"type":"array","items":{`, 20) + text + strings.Repeat("}", 20), `[]`, "nested more than"},
}

func TestValuesAreThoseOfTheTable(t *testing.T) {
	var d Decoder // one for all, so that it must tell the schemas apart
	for _, v := range values {
		want := `{"id":1,"x":` + v.want + `}`
		if v.want == "" {
			want = `{"id":1}`
		}
		for range 2 { // the second time the schema is known
			c, err := d.Decode(key, event(v.typ, "u", "null", `{"x":`+v.in+`,"id":1}`))
			if err == nil && string(c.Row) != want || err != nil && (v.want == "" || !strings.Contains(err.Error(), v.want)) {
				t.Errorf("%s %.40s: %.80s, %v; want %s", v.typ, v.in, c.Row, err, v.want)
			}
		}
	}
}

func TestOperations(t *testing.T) {
	var d Decoder
	for op, want := range map[string]string{
		"r": `1 {"id":2} <nil>`, "c": `1 {"id":2} <nil>`, "u": `2 {"id":2} <nil>`, "d": `3 {"id":1} <nil>`, "m": `4  <nil>`,
		"t": "0  the table was truncated, which deletes nothing here", "?": "0  the payload has no operation that is known",
	} {
		c, err := d.Decode(key, event(text, op, `{"id":1,"x":""}`, `{"id":2}`))
		if got := fmt.Sprintf("%d %s %v", c.Op, c.Row, err); got != want {
			t.Errorf("%s: %s, want %s", op, got, want)
		}
	}
	if _, err := d.Decode(key, event(text, "c", "null", `{"id":1,"y":2}`)); err == nil {
		t.Error("a column that the schema lacks is taken")
	}
	if c, err := d.Decode([]byte(`{"id":3}`), event(text, "d", "null", "null")); string(c.Row) != `{"id":3}` {
		t.Errorf("a key without a schema: %s, %v", c.Row, err)
	}
	if _, err := d.Decode(nil, event(text, "d", `{"id":1}`, "null")); err == nil {
		t.Error("a deletion without a key is taken")
	}
	for _, value := range []string{`{"before":null,"after":{"id":1},"op":"c"}`, `{"schema":null,"payload":{"after":{"id":1},"op":"c"}}`} {
		if _, err := d.Decode(key, []byte(value)); !errors.Is(err, ErrNoSchema) {
			t.Errorf("%s: %v", value, err)
		}
	}
}

func FuzzEnvelope(f *testing.F) {
	for _, v := range values {
		f.Add(key, event(v.typ, "u", "null", `{"id":1,"x":`+v.in+`}`))
	}
	f.Add(key, event(text, "d", `{"id":1}`, "null"))
	f.Fuzz(func(t *testing.T, key, value []byte) {
		var d Decoder
		c, err := d.Decode(key, value)
		if err == nil && c.Op != Message && !json.Valid(c.Row) {
			t.Fatalf("the row is %q", c.Row)
		}
		if again, failed := d.Decode(key, value); string(again.Row) != string(c.Row) || (failed == nil) != (err == nil) {
			t.Fatalf("with a known schema it is %q, %v; before %q, %v", again.Row, failed, c.Row, err)
		}
	})
}
