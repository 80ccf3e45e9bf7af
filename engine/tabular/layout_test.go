package tabular

import (
	"bufio"
	"strings"
	"testing"
)

// TestLayouts reads files as people, spreadsheets and exports lay them out. Each must give the rows of the clean file.
func TestLayouts(t *testing.T) {
	clean := "id,city,age\nc1,Oslo,31\nc2,\"Bergen, Norway\",44\n"
	want := dumped(t, clean, Options{Format: CSV})
	for name, in := range map[string]string{
		"title":                       "Berlin report,,\n,,\n" + clean,
		"title of one word, blank":    "Customers\n\n" + clean,
		"notes":                       "Report: customers\nDate: 2026-01-15\n" + clean,
		"comments":                    "# Exported: 2026-01-15\n# Source: Berlin\n" + clean,
		"comment in the data":         strings.Replace(clean, "c2", "# half way\nc2", 1),
		"comments, semicolons":        "# all\n#customers\nid;city;age\n# first\nc1;Oslo;31\nc2;Bergen, Norway;44\n# end of it\n# bye\n# bye\n",
		"code fence":                  "```csv\n" + clean + "```\n",
		"returns alone":               strings.ReplaceAll(clean, "\n", "\r"),
		"blanks behind separators":    strings.ReplaceAll(strings.ReplaceAll(clean, ", Norway", "@"), ",", ", "),
		"blanks before separators":    strings.ReplaceAll(strings.ReplaceAll(clean, ", Norway", "@"), ",", " ,"),
		"nameless columns":            "id,city,age,,\nc1,Oslo,31,,\nc2,\"Bergen, Norway\",44,,\n",
		"nameless columns with cells": "id,,city,age\nc1,x,Oslo,31\nc2,y,\"Bergen, Norway\",44\n",
		"separators behind rows":      "id,city,age\nc1,Oslo,31,\nc2,\"Bergen, Norway\",44,,\n",
		"rows of separators":          clean + ",,\n,,\n",
		"bars":                        "id|city|age\nc1|Oslo|31\nc2|Bergen, Norway|44\n",
		"carets":                      "id^city^age\nc1^Oslo^31\nc2^Bergen, Norway^44\n",
		"colons":                      "id:city:age\nc1:Oslo:31\nc2:Bergen, Norway:44\n",
		"semicolons below a title":    "Berlin, all customers\nid;city;age\nc1;Oslo;31\nc2;Bergen, Norway;44\n",
		"quotes round all":            "\"id\",\"city\",\"age\"\n\"c1\",\"Oslo\",\"31\"\n\"\",\"\",\"\"\n\"c2\",\"Bergen, Norway\",\"44\"\n",
	} {
		in = strings.ReplaceAll(strings.ReplaceAll(in, "@ ", ", Norway"), "@", ", Norway")
		if got := dumped(t, in, Options{Format: CSV}); withoutLines(got) != withoutLines(want) {
			t.Errorf("%s: %q\n%swant\n%s", name, in, got, want)
		}
	}
}

func TestNotesAboveTwoColumns(t *testing.T) {
	clean := "id,age\nc1,31\nc2,44\n"
	want := dumped(t, clean, Options{Format: CSV})
	for _, notes := range []string{"Report: customers\nDate: today\n", "Report: customers\nDate: today\n\n"} {
		if got := dumped(t, notes+clean, Options{Format: CSV}); withoutLines(got) != withoutLines(want) {
			t.Errorf("below %q:\n%swant\n%s", notes, got, want)
		}
	}
}

// dumped returns the rows of a text with the columns' names above them.
func dumped(t *testing.T, in string, opt Options) string {
	t.Helper()
	out, err := dump(strings.NewReader(in), opt)
	if err != nil {
		return err.Error() + "\n"
	}
	r, err := NewReader(strings.NewReader(in), opt)
	if err != nil {
		t.Fatal(err)
	}
	_, _ = r.Next()
	return strings.Join(r.Columns(), " ") + "\n" + out
}

// withoutLines takes the numbers of the lines away, which notes above a table move.
func withoutLines(s string) string {
	lines := strings.Split(s, "\n")
	for i, l := range lines {
		if _, cells, ok := strings.Cut(l, ": "); ok && l[0] >= '0' && l[0] <= '9' {
			lines[i] = cells
		}
	}
	return strings.Join(lines, "\n")
}

// TestWhatIsNoNote holds the first line where it may be a header, however short it is.
func TestWhatIsNoNote(t *testing.T) {
	for in, want := range map[string]string{
		"id,name\nc1,Anna,x\nc2,Ben,y\n":      "id name\n1/2! the row has 3 fields, the header has 2\n2/3! the row has 3 fields, the header has 2\n",
		"id;;\nc1;;\n":                        "id\n1/2: \"c1\"\n",
		",value\n0,5\n1,6\n":                  "value\n1/2: \"5\"\n2/3: \"6\"\n",
		"#,name\n1,Anna\n":                    "# name\n1/2: \"1\" \"Anna\"\n",
		"email\na@x.com\n":                    "email\n1/2: \"a@x.com\"\n",
		"time\n10:05\n11:05\n":                "time\n1/2: \"10:05\"\n2/3: \"11:05\"\n",
		"note\nBerlin: closed\nOslo: x\n":     "note\n1/2: \"Berlin: closed\"\n2/3: \"Oslo: x\"\n",
		"a,b\n,\"\"\n\"\",x\n":                "a b\n1/2: ~ \"\"\n2/3: \"\" \"x\"\n",
		"id,n,city\nTotal,5,\nTotal,5,Oslo\n": "id n city\n2/3: \"Total\" \"5\" \"Oslo\"\n1/2! " + totalsOrRow + "\n",
		"\"a,b\"\n\"\"\n\"x,y\"\n":            "a,b\n1/2: \"\"\n2/3: \"x,y\"\n",
	} {
		if got := dumped(t, in, Options{Format: CSV}); got != want {
			t.Errorf("%q:\n%swant\n%s", in, got, want)
		}
	}
}

func TestFilesWithoutHeader(t *testing.T) {
	opt := Options{Format: CSV}
	if err := opt.Dialect.Set("header", "false"); err != nil {
		t.Fatal(err)
	}
	if got, want := dumped(t, "c1,Oslo\nc2,Bergen\n", opt), "column1 column2\n1/1: \"c1\" \"Oslo\"\n2/2: \"c2\" \"Bergen\"\n"; got != want {
		t.Errorf("%s, want %s", got, want)
	}
	for in, want := range map[string]bool{
		"c1\nc2\nc3\n": true, "a@x.com\nb@y.org\n": true, "c1,31\nc2,44\n": true, "2026-01-01;5\n2026-01-02;x\n": true,
		"id\nc1\nc2\n": false, "email\na@x.com\n": false, "id,age\nc1,31\n": false, "line 1,line 2\nParis,Rue 1\n": false,
		"a\nb\n": false, "": false,
	} {
		if got := layoutOf(bufio.NewReader(strings.NewReader(in)), Dialect{}, 0).headerIsRow; got != want {
			t.Errorf("%q looks like a row: %v", in, got)
		}
	}
}

// TestHeaderIsRow tells a row on top of a file from the names of its columns.
func TestHeaderIsRow(t *testing.T) {
	for in, want := range map[string]bool{
		"17|Ann|x\n18|Bea|y\n":               true,
		"a1,31,\na2,44,2026-01-02\n":         true,
		"# all\n17;5\n# more\n18;6\n":        true,
		"id,age\n17,31\n18,44\n":             false,
		"id,age\n# more\n17,31\n18,44\n":     false,
		"item1,price\nshoe2,12.50\nhat3,4\n": false,
		"name,town\nAnn,Oslo\nBea\n":         false,
	} {
		r, err := NewReader(strings.NewReader(in), Options{Format: CSV})
		if err != nil {
			t.Fatalf("%q: %v", in, err)
		}
		if r.HeaderIsRow() != want {
			t.Errorf("%q: the header is a row: %v, want %v", in, !want, want)
		}
	}
	if got := dumped(t, "# all\n17;5\n# more\n18;6\n", Options{Format: CSV, Dialect: Dialect{Header: HeaderNone}}); !strings.HasPrefix(got, "column1 column2\n") || strings.Count(got, "\n") != 3 {
		t.Errorf("without a header: %s", got)
	}
}
