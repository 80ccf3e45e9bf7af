package avro

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
)

func record(name string, types ...string) string {
	fields := make([]string, len(types))
	for i, typ := range types {
		fields[i] = fmt.Sprintf(`{"name":"f%d","type":%s}`, i, typ)
	}
	return fmt.Sprintf(`{"type":"record","name":%q,"fields":[%s]}`, name, strings.Join(fields, ","))
}

func arrayOf(items string) string { return `{"type":"array","items":` + items + `}` }

// doubling has 2^levels parts once its references are expanded.
func doubling(levels int) string {
	typ := `"int"`
	for i := range levels {
		second := fmt.Sprintf(`"r%d"`, i-1)
		if i == 0 {
			second = `"int"`
		}
		typ = record(fmt.Sprint("r", i), typ, second)
	}
	return typ
}

// The values are encoded by the specification: an integer n as a varint of 2n, and the length before a string.
var values = []struct{ schema, data, want string }{
	{record("r", `"string"`, `"long"`, `"boolean"`, `["null","double"]`), "\x02a\x03\x01\x00", `{"f0":"a","f1":-2,"f2":true,"f3":null}`},
	{`"float"`, "\xcd\xcc\xcc\x3d", `0.1`},
	{`"double"`, "\x00\x00\x00\x00\x00\x00\xf8\x7f", `null`},
	{`"bytes"`, "\x02\xff", `"/w=="`},
	{`{"type":"fixed","name":"f","size":1}`, "\xff", `"/w=="`},
	{`{"type":"fixed","name":"f","size":16,"logicalType":"uuid"}`, strings.Repeat("\x11", 16), `"11111111-1111-1111-1111-111111111111"`},
	{`{"type":"enum","name":"e","symbols":["a","b"]}`, "\x02", `"b"`},
	{`["null",{"type":"bytes","logicalType":"decimal","precision":9,"scale":2}]`, "\x02\x02\xfb", `-0.05`},
	{`["null",{"type":"int","logicalType":"date"}]`, "\x02\x02", `"1970-01-02"`},
	{`{"type":"long","logicalType":"timestamp-micros"}`, "\xd0\x0f", `"1970-01-01T00:00:00.001Z"`},
	{`{"type":"long","logicalType":"local-timestamp-millis"}`, "\x02", `"1970-01-01T00:00:00.001"`},
	{`{"type":"int","logicalType":"time-millis"}`, "\xd0\x0f", `"00:00:01"`},
	{`{"type":"map","values":"int"}`, "\x04\x02b\x02\x02a\x04\x00", `{"a":2,"b":1}`},
	{arrayOf(`["string",` + record("a", `"int"`) + `,` + record("b", `"int"`, `"a"`) + `]`), "\x04\x00\x02x\x04\x02\x04\x00", `["x",{"f0":1,"f1":{"f0":2}}]`},
	{record("n.outer", record("inner", `"int"`), `"inner"`, `"n.inner"`), "\x02\x04\x06", `{"f0":{"f0":1},"f1":{"f0":2},"f2":{"f0":3}}`},
	{record("my-shop.public.1st", record("a-b", `"int"`), `"a-b"`), "\x02\x04", `{"f0":{"f0":1},"f1":{"f0":2}}`},
	{record("r", `"string","default":null`, `["null","int"],"default":"x","order":"up","aliases":"a","doc":1`), "\x02a\x00", `{"f0":"a","f1":null}`},
	{`{"type":"record","name":"r","fields":[{"name":"e-mail","type":"int"}]}`, "\x02", `{"e-mail":1}`},
	{`{"type":"enum","name":"e","symbols":["in stock"],"default":"gone"}`, "\x00", `"in stock"`},
	{`{"type":"string","logicalType":"date"}`, "\x02a", `"a"`},
	{`{"type":"int","logicalType":"time-millis"}`, "\xcf\x0f", `"-00:00:01"`},

	{`"string"`, "\x02\xff", "not UTF-8"},
	{`"string"`, "\x08a", "no Avro of its schema"},
	{`"int"`, "\x02\x02", "1 extra bytes"},
	{arrayOf(`"int"`), "\xfe\xff\xff\xff\x0f", "no Avro of its schema"},
	{arrayOf(`{"type":"enum","name":"e","symbols":["` + strings.Repeat("a", 20_000) + `"]}`), "\x7e" + strings.Repeat("\x00", 64), "more than 1 MiB as JSON"},
	{arrayOf(record("r", append(strings.Fields(strings.Repeat(`"null" `, 1000)), `"int"`)...)), strings.Repeat("\x02\x00", 1000) + "\x00", "the arrays of its schema allow"},
	{arrayOf(`"null"`), "\x00", "take no bytes"},
	{record("r", `["null","r"]`), "\x00", "contains itself"},
	{doubling(20), "", "more than 8192 parts"},
	{strings.Repeat(`{"type":"array","items":`, 40) + `"int"` + strings.Repeat("}", 40), "\x00", "more than 32 deep"},
	{`{"type":"nothing"}`, "", "cannot be read"},
}

func toJSON(schema string, data []byte) ([]byte, error) {
	s, err := Parse(schema)
	if err != nil {
		return nil, err
	}
	return s.ToJSON(data)
}

func TestValuesAndLimits(t *testing.T) {
	for _, v := range values {
		got, err := toJSON(v.schema, []byte(v.data))
		if err == nil && string(got) != v.want || err != nil && !strings.Contains(err.Error(), v.want) {
			t.Errorf("%.100s: %.100s, %v; want %s", v.schema, got, err, v.want)
		}
	}
}

func FuzzToJSON(f *testing.F) {
	for _, v := range values {
		if len(v.schema) < 1000 {
			f.Add(v.schema, []byte(v.data))
		}
	}
	f.Fuzz(func(t *testing.T, schema string, data []byte) {
		s, err := Parse(schema)
		if err != nil {
			return
		}
		got, err := s.ToJSON(data)
		if err != nil {
			return
		}
		if again, _ := s.ToJSON(data); !json.Valid(s.WithConnectSchema(got)) || string(again) != string(got) {
			t.Fatalf("the value is %q, and then %q", got, again)
		}
	})
}
