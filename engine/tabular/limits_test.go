package tabular

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/musterdb/muster/storage/testseed"
)

// TestMemoryPerByteOfText: no line makes a reader allocate much more than a line of letters does.
func TestMemoryPerByteOfText(t *testing.T) {
	testseed.SkipIfQuick(t)
	const size, mostPerByte = 4 << 20, 16
	fill := func(part string) string { return strings.Repeat(part, size/len(part)) }
	for _, c := range []struct {
		name, text, option, value, want string
		format                          Format
	}{
		{name: "letters", text: "id,t\n" + fill("a"), want: "has 1 field"},
		{name: "commas", text: "id,t\nc1,a" + fill(",") + "b\n", want: fmt.Sprintf("the row has %d fields", size+2)},
		{name: "empty fields", text: "id,t\nc1,a" + fill(",") + "\n", want: `"c1" "a"`},
		{name: "a value among empty fields", text: "id,t\nc1,a" + fill(",")[:size/2] + "b" + fill(",")[:size/2] + "\n", want: "the row has"},
		{name: "quoted fields", text: "id,t\n" + fill(`"a",`) + "\n", want: "the row has"},
		{name: "commas in joined lines", text: "id,t\n\"a\n" + fill(",") + "\"b\n", want: "text follows a closing quote"},
		{name: "commas with escapes", text: "id,t\n" + fill(",") + "b\n", option: "escapes", value: "true", want: "the row has"},
		{name: "commas in single lines", text: "id,t\n" + fill(",") + "b\n", option: "multiline", value: "false", want: "the row has"},
		{name: "a header of commas", text: "id" + fill(",") + "\n", want: "columns; the most is"},
		{name: "one key", format: NDJSON, text: "{" + fill(`"a":1,`) + `"a":1}`, want: "key occurs twice"},
		{name: "open arrays", format: NDJSON, text: `{"a":` + fill("["), want: "nest deeper"},
		{name: "open objects", format: NDJSON, text: fill(`{"a":`), want: "nest deeper"},
	} {
		opt := Options{Format: max(c.format, CSV)}
		if c.option != "" {
			if err := opt.Dialect.Set(c.option, c.value); err != nil {
				t.Fatal(err)
			}
		}
		var got string
		bytes := allocated(func() { got = fmt.Sprint(dump(strings.NewReader(c.text), opt)) })
		if !strings.Contains(got, c.want) || bytes > mostPerByte*size {
			t.Errorf("%s: %d bytes for each of the input; %.200s", c.name, bytes/size, got)
		}
	}
}

func TestElementsOfEachAreLimited(t *testing.T) {
	opt := Options{Format: NDJSON, Dialect: Dialect{Each: "a"}}
	got, err := dump(strings.NewReader(`{"a":[`+strings.Repeat("1,", maxElements)+"1]}"), opt)
	if err != nil || !strings.Contains(got, "a has more than 1048576 elements") {
		t.Errorf("%.100s, %v", got, err)
	}
}

// TestLongRowsEndABatch: each file has at least three times BatchBytes in fewer than BatchRows, and is read within an account for two.
func TestLongRowsEndABatch(t *testing.T) {
	testseed.SkipIfQuick(t)
	const rows = 3000
	text := strings.Repeat("a", 20_000)
	var keys strings.Builder
	for i := range maxColumns {
		fmt.Fprintf(&keys, `,"k%d":1`, i)
	}
	for name, data := range map[string][]byte{
		"CSV":               []byte("x\n" + strings.Repeat(text+"\n", rows)),
		"JSON":              []byte(strings.Repeat(`{"x":"`+text+"\"}\n", rows)),
		"JSON, absent keys": []byte("{" + keys.String()[1:] + "}\n" + strings.Repeat("{}\n", rows-1)),
		"Arrow":             streamOf(t, repeated(text, rows)),
		"Parquet":           parquetOf(t, 1, 1, textLeaf, writeTexts(rows, text)),
	} {
		r, err := NewReader(bytes.NewReader(data), Options{Size: int64(len(data)), Account: &pool{2 * BatchBytes}})
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		batches, read := 0, 0
		for b, err := r.Next(); !errors.Is(err, io.EOF); b, err = r.Next() {
			if err != nil {
				t.Fatalf("%s: %v", name, err)
			}
			batches, read = batches+1, read+b.Rows
			if b.Full != (read < rows) {
				t.Errorf("%s: after %d rows Full is %v", name, read, b.Full)
			}
		}
		if read != rows || batches < 3 || batches > 4 {
			t.Errorf("%s: %d rows in %d batches", name, read, batches)
		}
	}
}

func TestUnreadKeysAreNotLimited(t *testing.T) {
	var in strings.Builder
	const rows = 2 * maxColumns
	for i := range rows {
		fmt.Fprintf(&in, `{"id":"k%d","seen":{"p%[1]d":true}}`+"\n", i)
	}
	r, err := NewReader(strings.NewReader(in.String()[:strings.LastIndex(in.String(), "{\"id")]+`{"id":"last","late":7}`), Options{Only: []string{"id", "late"}})
	if err != nil {
		t.Fatal(err)
	}
	b, err := r.Next()
	if err != nil {
		t.Fatal(err)
	}
	late, ok := b.Column("late")
	if b.Rows != rows || !ok || string(late.Texts.At(rows-1)) != "7" {
		t.Errorf("%d rows, %d columns; %v", b.Rows, len(b.Columns), b.RowErrors[:min(1, len(b.RowErrors))])
	}
}

func TestLongRowsOfADictionaryAreLimited(t *testing.T) {
	data := streamOf(t, repeated(strings.Repeat("a", 20_000), 4000))
	if _, err := countRows(data, Options{MaxMemory: 2 * BatchBytes, MaxRatio: 200}); !errors.Is(err, ErrTooLarge) {
		t.Error(err)
	}
}

func TestLongRecordIsParsedFewTimes(t *testing.T) {
	lines := lineBuffer{r: iotest.OneByteReader(strings.NewReader(strings.Repeat(",", 1<<20)))}
	parsed := 0
	for !lines.eof {
		if _, err := lines.more(); err != nil {
			t.Fatal(err)
		}
		if len(lines.data()) > longRecordBytes {
			parsed += len(lines.data())
		}
	}
	if len(lines.data()) != 1<<20 || parsed > 8<<20 {
		t.Errorf("%d bytes are parsed for a record of %d", parsed, len(lines.data()))
	}
}
