package tabular

import (
	"strings"
	"testing"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/apache/arrow/go/v17/arrow/memory"

	"github.com/musterdb/muster/storage/schema"
)

// textRecord returns rows of texts with the columns id and x; an empty text is null.
func textRecord(cells ...string) arrow.Record {
	text := schema.Type{Kind: schema.KindText}
	b := array.NewRecordBuilder(memory.DefaultAllocator, arrow.NewSchema([]arrow.Field{Field("id", text), Field("x", text)}, nil))
	for i, cell := range cells {
		b.Field(i%2).(*array.StringBuilder).AppendValues([]string{cell}, []bool{cell != ""})
	}
	return b.NewRecord()
}

func TestOnlyWhatIsReadIsChecked(t *testing.T) {
	rec := textRecord("a", "\xff\x00", "b", "y")
	for in, want := range map[string]string{
		"id,x\na,Stra\xdfe\nb,y\n":                                         "a ~ | b y",
		"id,x\na," + strings.Repeat("x", schema.MaxTextBytes+1) + "\n":     "a ~",
		"id,Stra\xdfe\na,1\n":                                              "a",
		"id,x,x\na,1,2\n":                                                  "a 1",
		"{\"x\":[\"\xdf\\\"]\"],\"id\":\"a\"}\n{\"id\":\"b\",\"x\":NaN}\n": "x=null id=0a | x=null id=0b",
		string(encoded(t, Parquet, rec)):                                   "a ~ | b y",
		string(encoded(t, Arrow, rec)):                                     "a ~ | b y",
	} {
		toldCase{in, want, ""}.check(t, Options{Only: []string{"ID"}})
		for _, only := range [][]string{nil, {"id", "X"}} {
			if got, _ := told(t, in, Options{Only: only}); got == want {
				t.Errorf("%.40q is not checked with %v", in, only)
			}
		}
	}
	if got, _ := told(t, "x,y\n\xdf,1\n", Options{Only: []string{"id"}, OnlyAndFirst: true}); !strings.Contains(got, "not UTF-8") {
		t.Errorf("the first column: %s", got)
	}
}

func TestArrayOfValues(t *testing.T) {
	const list, want = `["a", 1234, {"id": "b"}, true]`, "1/1: id=0\"a\"\n2/2: id=1\"1234\"\n3/3: id=0\"b\"\n4/4! it is not a JSON object\n"
	for _, format := range []Format{NDJSON, JSON} {
		if got, err := dump(oneByte{strings.NewReader(list)}, Options{Format: format, Only: []string{"id"}, OnlyAndFirst: true}); err != nil || got != want {
			t.Errorf("%v\n%swant\n%s", err, got, want)
		}
	}
}

func TestObjectsInCells(t *testing.T) {
	rec := textRecord("a", `{"age": 42, "home": {"city": "Oslo"}}`, "b", "[1]", "c", "", "d", `{"age": null, "tags": ["x"]}`, "e", `{"age": 1, "age": 2}`, "f", `{"age": 1} x`)
	const want = `a x.age=142 x.home.city=0Oslo ~ | c ~ ~ ~ | d x.age=null ~ x.tags=3["x"] | ` +
		`column x: [1] is not a JSON object | column x.age: the key occurs twice | column x: not JSON: text after the object at byte 11`
	for _, format := range []Format{CSV, NDJSON, Parquet, Arrow} {
		opt := Options{Dialect: Dialect{JSON: []string{"x"}}}
		text, err := dump(strings.NewReader(string(encoded(t, format, rec))), opt)
		var rows []string
		for line := range strings.Lines(strings.NewReplacer(`\"`, `"`, `"`, "", "id=0", "").Replace(text)) {
			rows = append(rows, strings.TrimSpace(line[len("1/1: "):]))
		}
		if got := strings.Join(rows, " | "); err != nil || got != want {
			t.Errorf("%s: %v\n%s\nwant\n%s", format, err, got, want)
		}
	}
	toldCase{"id,x,y\na,{},\"{\"\"n\"\":1}\"\nb\n", "a y.n=11 | 2/3! the row has 1 field, the header has 3", ""}.check(t, Options{}, "json", "x", "json", "Y")
	toldCase{"{\"x\":{\"n\":1}}\n{\"x\":\"{\\\"n\\\":2}\"}\n", "x.n=11 | x.n=12", ""}.check(t, Options{}, "json", "x")
	toldCase{"id,x\na,{}\n", `there is no column "z" to read as JSON`, ""}.check(t, Options{}, "json", "z")

	// Columns keep their places when a key first comes in a later batch, and one that a statement names is there from the first.
	late := "id,x\n" + strings.Repeat("a,{}\n", BatchRows) + "b,\"{\"\"m\"\":1,\"\"n\"\":2}\"\n"
	if got, _ := told(t, late, Options{Keys: []string{"x.n"}}, "json", "x"); !strings.HasPrefix(got, "a ~ | ") || !strings.HasSuffix(got, "b x.n=12 x.m=11") {
		t.Errorf("%.20s … %s", got, got[len(got)-20:])
	}
}

// TestUnreadTextsOfAnotherEncoding: a German word in Windows-1252 rejects a row only where the statement may use it.
func TestUnreadTextsOfAnotherEncoding(t *testing.T) {
	const (
		key     = "{\"id\":\"a\",\"Stra\xdfe\":{\"n\":1}}\n"
		element = "{\"id\":\"a\",\"items\":[{\"n\":1,\"name\":\"M\xfcller\\t\"}]}\n"
		cell    = "id,name\na,M\xfcller\n"
	)
	each := Dialect{Each: "items"}
	for _, c := range []struct {
		in       string
		opt      Options
		rejected bool
	}{
		{key, Options{Only: []string{"id"}}, false},
		{key, Options{Only: []string{"id", "Straße.n"}}, true},
		{key, Options{Except: []string{"name"}}, true},
		{element, Options{Only: []string{"id", "items.n"}, Dialect: each}, false},
		{element, Options{Only: []string{"id", "items.name"}, Dialect: each}, true},
		{element, Options{Dialect: each}, true},
		{cell, Options{Except: []string{"name"}}, false},
		{cell, Options{Except: []string{"Name"}}, true},
		{"name,ID\nM\xfcller,a\n", Options{Only: []string{"id"}, OnlyAndFirst: true, AnyCapitals: true}, false},
		{"name,ID\nM\xfcller,a\n", Options{Only: []string{"id"}, OnlyAndFirst: true}, true},
	} {
		if got, _ := told(t, c.in, c.opt); strings.Contains(got, "not UTF-8") != c.rejected {
			t.Errorf("%q with only %q, except %q: %s", c.in, c.opt.Only, c.opt.Except, got)
		}
	}
}
