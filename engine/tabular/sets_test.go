package tabular

import (
	"fmt"
	"strings"
	"testing"

	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/storage/schema"
)

// TestSetsInCells reads what shops and mail tools write into one cell.
func TestSetsInCells(t *testing.T) {
	for _, c := range []struct {
		name  string
		cells []string // of a column, as they are in the file
		sets  string   // the option
		want  string
	}{
		{"Shopify", []string{`"vip, wholesale"`, `vip`}, "", `["vip" "wholesale"] ["vip"]`},
		{"Mailchimp", []string{`"""VIP"",""Newsletter"""`, `"""VIP"""`}, "", `["Newsletter" "VIP"] ["VIP"]`},
		{"HubSpot", []string{`shoes;hats`, `shoes`}, "", `["hats" "shoes"] ["shoes"]`},
		{"Klaviyo", []string{`['HARD_BOUNCE']`, `"['A', 'it\'s']"`}, "", `["HARD_BOUNCE"] ["A" "it's"]`},
		{"numbers", []string{`"[101, 102]"`}, "", `["101" "102"]`},
		{"bars", []string{`a|b`}, "", `["a" "b"]`},
		{"bars and commas", []string{`"a|b, c"`}, "", `ERROR`},
		{"bars and commas, told", []string{`"a|b, c"`}, "|", `["a" "b, c"]`},
		{"entities", []string{`R&amp;D;it&#39;s`, `R&D;x`}, "", `["R&amp;D" "it&#39;s"] ["R&D" "x"]`},
		{"PostgreSQL", []string{`"{a,""b \""c"",NULL}"`, `{}`}, "", `["a" "b \"c"] []`},
		{"pandas", []string{`['a' 'b']`, `{'a'}`, `set()`, `"['a', None]"`}, "", `["a" "b"] ["a"] [] ["a"]`},
		{"DuckDB", []string{`"[a, 'b, c']"`}, "", `["a" "b, c"]`},
		{"lines", []string{"\"a\nb\""}, "", `["a" "b"]`},
		{"commas that change places", []string{`"a,b"`, `"b,c"`}, "", `["a" "b"] ["b" "c"]`},
		{"beside arrays", []string{`"[""a"",""b""]"`, `"x, y"`, `x`}, "", `["a" "b"] ["x" "y"] ["x"]`},
		{"places", []string{`"Berlin, Germany"`, `"Munich, Germany"`}, "", `ERROR ERROR`},
		{"places, told", []string{`"Berlin, Germany"`, `Munich`}, "whole", `["Berlin, Germany"] ["Munich"]`},
		{"one row, told", []string{`"vip, , wholesale,"`}, ",", `["vip" "wholesale"]`},
	} {
		opt := Options{Format: CSV}
		opt.Dialect.Delimiter = ','
		if c.sets != "" {
			if err := opt.Dialect.Set("sets", c.sets); err != nil {
				t.Fatal(err)
			}
		}
		r, err := NewReader(strings.NewReader("x\n"+strings.Join(c.cells, "\n")+"\n"), opt)
		if err != nil {
			t.Fatal(err)
		}
		b, err := r.Next()
		if err != nil {
			t.Fatal(err)
		}
		out, errs := Convert(&b.Columns[0], b.Rows, 1, schema.Type{Kind: schema.KindSet}, calendar.UTC)
		if got := strings.Join(columnCells(t, &out, b.Rows), " "); got != c.want {
			t.Errorf("%s: %s, want %s (%v)", c.name, got, c.want, errs)
		}
		// A survey of the file decides as the batch does.
		var s Survey
		s.Add(b)
		if d := s.Findings()[0].Doubt(schema.Type{Kind: schema.KindSet}); (d != nil) != strings.Contains(c.want, "ERROR") {
			t.Errorf("%s: the survey asks %v", c.name, d)
		}
	}
}

// TestSurvey settles what one column leaves open by the others.
func TestSurvey(t *testing.T) {
	for _, c := range []struct{ file, want string }{
		{"a;b;c\n1.234;95,30;01.02.2026\n", "a DECIMAL(3) ?; b DECIMAL(2) decimal comma; c DATE DD.MM.YYYY"},
		{"a;b\n1.234;95.3\n", "a DECIMAL(3) ?; b DECIMAL(2)"},
		{"a,b\n01/02/2026,19/07/2026\n", "a DATE ?; b DATE DD/MM/YYYY"},
		{"a,b,c\n01/02/2026,19/07/2026,7/19/2026\n", "a DATE ?; b DATE DD/MM/YYYY; c DATE MM/DD/YYYY"},
		{"a;b\n1.234;x\n", "a DECIMAL(3) ?; b TEXT"},
	} {
		r, err := NewReader(strings.NewReader(c.file), Options{Format: CSV})
		if err != nil {
			t.Fatal(err)
		}
		b, err := r.Next()
		if err != nil {
			t.Fatal(err)
		}
		var s Survey
		s.Add(b)
		var got []string
		for _, f := range s.Findings() {
			line := strings.TrimSpace(fmt.Sprint(f.Name, " ", f.Type, " ", f.Reason))
			if f.Doubt(f.Type) != nil {
				line += " ?"
			}
			got = append(got, line)
		}
		if strings.Join(got, "; ") != c.want {
			t.Errorf("%q: %s, want %s", c.file, strings.Join(got, "; "), c.want)
		}
	}
}
