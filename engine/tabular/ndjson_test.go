package tabular

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"regexp"
	"strings"
	"testing"
	"testing/iotest"
	"unicode/utf16"

	"github.com/musterdb/muster/storage/testseed"
)

// TestJSONValues reads JSON that is not one object a line.
func TestJSONValues(t *testing.T) {
	const rows = "1/1: a=1\"1\"\n2/2: a=1\"2\"\n"
	for _, c := range []struct{ in, want, err string }{
		{`[{"a":1},{"a":2}]`, rows, ""},
		{"\n [\n {\"a\": 1},\n\n {\"a\":\n2}\n ]\n\n", rows, ""},
		{"{\n\"a\": 1\n}\n{\n\"a\": 2\n}", rows, ""},
		{"[]", "", ""},
		{`[{"a":1}, 7 , "x]" ,[[{"a":"]"}]],null,{"a":2}]`, "1/1: a=1\"1\"\n6/6: a=1\"2\"\n" +
			"2/2! it is not a JSON object\n3/3! it is not a JSON object\n4/4! it is not a JSON object\n5/5! it is not a JSON object\n", ""},
		{`[{"a":1},{"\ud800":1,"b":{"c":"}\""}},{"\udc00\ud800":1},{"a":2}]`, "1/1: a=1\"1\"\n4/4: a=1\"2\"\n" +
			"2/2! a text has half of a surrogate pair, which stands for no character\n3/3! a text has half of a surrogate pair, which stands for no character\n", ""},
		{`[{"a":1,"a":2},{"a":2}]`, "2/2: a=1\"2\"\n1/1! column a: the key occurs twice\n", ""},
		{`[{"a":` + strings.Repeat("[", 65) + strings.Repeat("]", 65) + `},{"a":2}]`, "2/2: a=1\"2\"\n1/1! objects and arrays nest deeper than 64 levels\n", ""},
		{`[{"a":1},{"a":2}`, "", "row 3, at line 1, is not JSON: the text ends before it does"},
		{`[{"a":1},{"a":"2`, "", "row 2, at line 1, is not JSON: the text ends before it does"},
		{`[{"a":1},{"a":tru`, "", "row 2, at line 1, is not JSON: the text ends before it does"},
		{`[{"a":1},` + "\n" + `{"a":trux}]`, "", "row 2, at line 2, is not JSON: 't' begins no value at byte 6"},
		{`[{"a":1} {"a":2}]`, "", "row 2, at line 1, is not JSON: '{' stands where a comma or ] must"},
		{`[{"a":1},]`, "", "row 2, at line 1, is not JSON: a comma with nothing behind it"},
		// One behind the other in one line, and with the line ends of old Macs.
		{`{"a":1}{"a":2}`, "1/1: a=1\"1\"\n2/2: a=1\"2\"\n", ""},
		{"{\"a\":1}\r{\"a\":2}\r", rows, ""},
		{`[{"a":1}] x`, "", "text after the end of the array"},
		{`[{"a":1}][{"a":2}]`, "", "text after the end of the array"},
		// Lines of which the first is cut off stay lines.
		{"{\"a\":\n{\"a\":1}\n", "2/2: ~ a=1\"1\"\n1/1! not JSON: no value at byte 6\n", ""},
	} {
		for name, in := range map[string]io.Reader{"whole": strings.NewReader(c.in), "byte by byte": oneByte{strings.NewReader(c.in)}} {
			got, err := dump(in, Options{Format: NDJSON})
			if got != c.want || (err == nil) != (c.err == "") || err != nil && !strings.Contains(err.Error(), c.err) {
				t.Errorf("%s, %s: %v\n%swant %s\n%s", c.in, name, err, got, c.err, c.want)
			}
		}
	}
	for in, want := range map[string]string{"": "it is empty", " \n": "it is empty", "a,b\n1,2": "row 1, at line 1, is not JSON", "{\"a\":1}\n{a}": "row 2, at line 2, is not JSON"} {
		if _, err := dump(strings.NewReader(in), Options{Format: JSON}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q as JSON: %v, want %s", in, err, want)
		}
	}
}

// TestArrayIsCutOff holds that the error of a stream that ends within a value is the stream's.
func TestArrayIsCutOff(t *testing.T) {
	broken := errors.New("the line went dead")
	for _, in := range []string{`[{"a":1},{"a":`, `[{"a":1}`, `[{"a":1},`} {
		if _, err := dump(io.MultiReader(strings.NewReader(in), iotest.ErrReader(broken)), Options{Format: JSON}); !errors.Is(err, broken) {
			t.Errorf("%s: %v", in, err)
		}
	}
}

// TestForeignJSON reads what programs write that take JSON for another language's values: the error says what to write.
func TestForeignJSON(t *testing.T) {
	for in, want := range map[string]string{
		`{"a":NaN}`:                   "NaN is no value in JSON; write null, or say null = 'NaN'",
		`{"a":-Infinity}`:             "-Infinity is no value in JSON; write null, or say null = '-Infinity'",
		`{"a":[None]}`:                "None is no value in JSON; write null, or say null = 'None'",
		`{"a":True}`:                  "True is no value in JSON; write null, or say null = 'True'",
		`{'a':1}`:                     "not JSON: single quotes, where JSON has double ones, at byte 2",
		`{"a":'x'}`:                   "not JSON: single quotes, where JSON has double ones, at byte 6",
		`{a:1}`:                       "not JSON: a key without quotes at byte 2",
		`{"a":1,}`:                    "not JSON: a comma with nothing behind it at byte 8",
		"// people\n{\"a\":1}":        "not JSON: a comment, which JSON has not, at byte 1",
		"```json\n{\"a\":1}":          "not JSON: the fence of a text in Markdown at byte 1",
		`{"a":"M` + "\xfc" + `ller"}`: "the text is not UTF-8",
		`{"a":"` + "\x95\x5c\x8e\xa6\x89\xbf\x8a\x69" + `"}`: "the text is not UTF-8", // its second byte is a backslash
	} {
		if got, err := dump(strings.NewReader(in), Options{Format: NDJSON}); err != nil || !strings.Contains(got, want) || !strings.HasPrefix(got, "1/1! ") && !strings.Contains(got, "\n1/1! ") {
			t.Errorf("%s: %v, %s; want %s", in, err, got, want)
		}
	}
	var d Dialect
	for _, word := range []string{"NaN", "n/a"} {
		if err := d.Set("null", word); err != nil {
			t.Fatal(err)
		}
	}
	const rows = `[{"a":NaN,"b":"n/a"},{"a":2,"b":"x"}]`
	if got, err := dump(oneByte{strings.NewReader(rows)}, Options{Format: JSON, Dialect: d}); err != nil || got != "1/1: a=null b=null\n2/2: a=1\"2\" b=0\"x\"\n" {
		t.Errorf("with words for no value: %v\n%s", err, got)
	}
}

// randomRow returns a JSON object as a map, with what is hard to find one's way through.
func randomRow(r *rand.Rand, depth int) map[string]any {
	row := map[string]any{}
	for range r.IntN(5) {
		var v any
		switch n := r.IntN(8); {
		case n == 0:
			v = nil
		case n == 1:
			v = r.IntN(2) == 0
		case n == 2:
			v = json.Number(fmt.Sprint(r.Int64()))
		case n == 3:
			v = r.NormFloat64()
		case n == 4 && depth < 3:
			v = randomRow(r, depth+1)
		case n == 5:
			v = []any{"a]", `"`, `\`}[:r.IntN(4)]
		case n == 6:
			v = []any{1, nil, map[string]any{"x": []any{"}"}}}
		default:
			v = []string{"", "{", "]}", `\"`, "\n", "żółć 😀", strings.Repeat("x", r.IntN(3000))}[r.IntN(7)]
		}
		row[string(rune('a'+r.IntN(6)))] = v
	}
	return row
}

// TestJSONForms writes random rows in every form that JSON comes in: each is read as the lines are.
func TestJSONForms(t *testing.T) {
	seed := testseed.Draw(t)
	r := rand.New(rand.NewPCG(seed, 0))
	numbers := regexp.MustCompile(`(?m)^(\d+)/\d+`)
	for range 10 {
		var lines, pretty bytes.Buffer
		var all []any
		for range 1 + r.IntN(600) {
			row := randomRow(r, 0)
			all = append(all, row)
			one, _ := json.Marshal(row)
			lines.Write(append(one, '\n'))
			spread, _ := json.MarshalIndent(row, "\t", " ")
			pretty.Write(append(spread, '\n'))
		}
		compact, _ := json.Marshal(all)
		indented, _ := json.MarshalIndent(all, "", "  ")
		want, err := dump(bytes.NewReader(lines.Bytes()), Options{Format: NDJSON})
		if err != nil {
			t.Fatal(err)
		}
		want = numbers.ReplaceAllString(want, "$1")
		if _, err := dump(bytes.NewReader(utf16Of(string(compact), false, false)), Options{Format: JSON}); !errors.Is(err, errNoText) {
			t.Fatalf("UTF-16 without a mark: %v", err)
		}
		for name, text := range map[string][]byte{
			"array": compact, "indented array": indented, "objects over lines": append([]byte("{\n}\n"), pretty.Bytes()...), "byte-order mark": append([]byte("\xef\xbb\xbf"), compact...),
			"UTF-16": utf16Of(string(indented), true, false), "UTF-16 big": utf16Of(string(compact), true, true),
		} {
			got, err := dump(bytes.NewReader(text), Options{Format: JSON})
			got = numbers.ReplaceAllString(got, "$1")
			if name == "objects over lines" {
				got = strings.Join(strings.Split(got, "\n")[1:], "\n")
				if n := strings.Count(got, "\n"); n != strings.Count(want, "\n") || err != nil {
					t.Fatalf("%s: %d rows, %v", name, n, err)
				}
				continue
			}
			if err != nil || got != want {
				t.Fatalf("%s: %v\n%.2000s\nwant\n%.2000s", name, err, got, want)
			}
		}
	}
}

func utf16Of(text string, mark, big bool) []byte {
	var out []byte
	units := utf16.Encode([]rune(text))
	if mark {
		units = append([]uint16{0xfeff}, units...)
	}
	for _, u := range units {
		if big {
			out = append(out, byte(u>>8), byte(u))
		} else {
			out = append(out, byte(u), byte(u>>8))
		}
	}
	return out
}

// TestLongJSONValue holds that one value takes bounded memory, and that the rows behind it come in.
func TestLongJSONValue(t *testing.T) {
	testseed.SkipIfQuick(t)
	var got string
	var err error
	n := allocated(func() {
		got, err = dump(zeros(`[{"a":1},{"a":"`, 100<<20, `"},{"a":2}]`), Options{Format: JSON})
	})
	if want := "1/1: a=1\"1\"\n3/3: a=1\"2\"\n2/2! the row has more than 16777216 bytes, the most there may be\n"; err != nil || got != want || n > 100<<20 {
		t.Errorf("%v, %d bytes allocated\n%s", err, n, got)
	}
}

// TestEach makes rows of the elements of an array.
func TestEach(t *testing.T) {
	const order = `{"contact":"c\n1","items":[{"sku":"a","n":1},{"sku":"b\t","x":{"y":true}},7,null],"total":5}`
	const want = `1/1: contact=0"c\n1" total=1"5" items.sku=0"a" items.n=1"1" ~ ~
2/1: contact=0"c\n1" total=1"5" items.sku=0"b\t" ~ items.x.y=2"true" ~
3/1: contact=0"c\n1" total=1"5" ~ ~ ~ items=1"7"
4/3! the record has no array items, which the option each names
`
	in := order + "\n" + `{"contact":"d","items":[]}` + "\n" + `{"contact":"e"}` + "\n"
	got, err := dump(strings.NewReader(in), Options{Format: NDJSON, Dialect: Dialect{Each: "items"}})
	if err != nil || got != want {
		t.Errorf("%v\n%s\nwant\n%s", err, got, want)
	}
	// More elements than a batch has rows, and a text beside them that they may not repeat for ever.
	many := `{"id":"x","items":[` + strings.TrimSuffix(strings.Repeat(`{"n":1},`, 20_000), ",") + `]}`
	if got, err := dump(strings.NewReader(many), Options{Format: JSON, Dialect: Dialect{Each: "items"}}); err != nil || strings.Count(got, `id=0"x" items.n=1"1"`) != 20_000 {
		t.Errorf("%d rows of 20,000, %v", strings.Count(got, "\n"), err)
	}
	heavy := strings.Replace(many, `"x"`, `"`+strings.Repeat("x", 1<<20)+`"`, 1)
	r, err := NewReader(strings.NewReader(heavy), Options{Format: JSON, Dialect: Dialect{Each: "items"}})
	if err != nil {
		t.Fatal(err)
	}
	b, err := r.Next()
	if err != nil || b.Rows != 64 || len(b.RowErrors) != BatchRows-64 {
		t.Errorf("%d rows of a MiB each in a batch, %d refused, %v", b.Rows, len(b.RowErrors), err)
	}
}
