package tabular

import (
	"strings"
	"testing"
	"testing/iotest"
)

// TestDeclaredEncodingMayBeWrong: a row is rejected, and never garbled, if its bytes contradict the option.
func TestDeclaredEncodingMayBeWrong(t *testing.T) {
	const isUTF8, undefined = "! column name: the text is UTF-8 and not", "! column name: the text has bytes that"
	for _, c := range []struct {
		encoding, rows string
		want           []string
	}{
		{"windows-1252", "M\xfcller\nBob", []string{`"Müller"`, `"Bob"`}},
		{"windows-1252", "Müller\nŁukasz\nBob", []string{"1/2" + isUTF8, "2/3" + isUTF8, `"Bob"`}},
		{"windows-1252", "M\xfcller\nMüller", []string{`1/2: "Müller"`, "2/3" + isUTF8}},
		{"windows-1252", "Müller\nM\xfcller", []string{"1/2" + isUTF8, `2/3: "Müller"`}},
		{"windows-1252", "a\x81b", []string{undefined}},
		{"windows-1250", "\xa3\xf3d\x9f\nR\xd3\xafA", []string{`"Łódź"`, `"RÓŻA"`}},
		{"windows-1251", "Москва", []string{isUTF8}},
		{"gbk", "\xb1\xb1\xbe\xa9\n\xc2\xac", []string{`"北京"`, `"卢"`}},
		{"gbk", "北京", []string{isUTF8}},
		{"shift_jis", "\x95\x5c\x83", []string{undefined}},
		{"gbk", strings.Repeat("a \xb1\xb1", bufferBytes/2), []string{strings.Repeat("a 北", bufferBytes/2)}},
		{"utf-8", "M\xfcller", []string{"not UTF-8; save the file as UTF-8, or say its encoding"}},
	} {
		opt := Options{Format: CSV}
		if err := opt.Dialect.Set("encoding", c.encoding); err != nil {
			t.Fatal(err)
		}
		got, err := dump(strings.NewReader("name\n"+c.rows), opt)
		for _, want := range c.want {
			if err != nil || !strings.Contains(got, want) {
				t.Errorf("%s, %.40q: %.200s, %v; want %.40s", c.encoding, c.rows, got, err, want)
			}
		}
	}
}

// TestAccentsApart: words whose accents stand behind their letters are told, and joined by an encoding.
func TestAccentsApart(t *testing.T) {
	for encoding, want := range map[string][2]string{"": {"Krako\u0301w", "Krako\u0301w East"}, "UTF-8-MAC": {"", "Kraków East"}} {
		accentsApartIn(t, "id,city\n1,Krako\u0301w East\n2,Oslo\n", CSV, encoding, want)
		accentsApartIn(t, "{\"id\":\"1\",\"city\":\"Krako\u0301w East\"}\n", NDJSON, encoding, want)
		accentsApartIn(t, "[{\"id\":\"1\",\"city\":\"Krako\u0301w East\"}]", JSON, encoding, want)
		accentsApartIn(t, "\ufeffid,city\n1,Krako\u0301w East\n", CSV, encoding, want)
		accentsApartIn(t, `{"id":"1","city":"Krako\u0301w East"}`, NDJSON, encoding, want)
	}
	for _, fine := range []string{"x\u0301", "Kraków", "", "\xcc"} { // there is no letter x with an accent
		if got := decomposedWord([]byte(fine)); got != "" {
			t.Errorf("%q: %q", fine, got)
		}
	}
}

func accentsApartIn(t *testing.T, in string, format Format, encoding string, want [2]string) {
	t.Helper()
	opt := Options{Format: format}
	if encoding != "" {
		if err := opt.Dialect.Set("encoding", encoding); err != nil {
			t.Fatal(err)
		}
	}
	r, err := NewReader(strings.NewReader(in), opt)
	if err != nil {
		t.Fatal(err)
	}
	b, err := r.Next()
	if err != nil {
		t.Fatal(err)
	}
	city, _ := b.Column("city")
	if got := [2]string{r.Apart(), string(city.Texts.At(0))}; got != want {
		t.Errorf("%s: %q, want %q", encoding, got, want)
	}
}

func TestDamagedUTF16IsRejected(t *testing.T) {
	const header, damaged = "\xff\xfen\x00\n\x00", "damaged UTF-16"
	for rows, want := range map[string]string{
		"a\x00\x3d\xd8\x00\xde\n\x00": `"a😀"`,
		"a\x00\xfd\xff\n\x00":         "\"a\uFFFD\"", // the file has that character
		"a\x00\x3d\xd8\n\x00":         damaged,
		"a\x00\x00\xdeb\x00\n\x00":    damaged,
		"a\x00b":                      damaged,
	} {
		got, err := dump(iotest.OneByteReader(strings.NewReader(header+rows)), Options{Format: CSV})
		if err != nil || !strings.Contains(got, want) {
			t.Errorf("%q is read as %s, %v; want %s", rows, got, err, want)
		}
	}
}
