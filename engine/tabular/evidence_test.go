package tabular

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/storage/schema"
)

// findings returns what a file's columns show, and what must be asked of them.
func findings(t *testing.T, text string, opt Options) string {
	t.Helper()
	r, err := NewReader(strings.NewReader(text), opt)
	if err != nil {
		t.Fatal(err)
	}
	b, err := r.Next()
	if err != nil {
		t.Fatal(err)
	}
	var out []string
	for i := range b.Columns {
		var e Evidence
		e.Add(b, &b.Columns[i])
		f := e.Finding()
		s := strings.TrimSuffix(fmt.Sprintf("%s %s: %s", f.Name, f.Type, f.Reason), ": ")
		if d := f.Doubt(f.Type); d != nil {
			s += "? " + d.Error() + "; " + d.Options()
		}
		out = append(out, s)
	}
	return strings.Join(out, "\n")
}

func TestEvidence(t *testing.T) {
	for _, c := range []struct{ cells, want string }{
		{"31 44 9", "INT"},
		{"0 -5 123456789012345", "INT"},
		{"12.0 13.0", "INT"},
		{"95.30 1234.5", "DECIMAL(2)"},
		{"1.125 12.5", "DECIMAL(3)"},
		{"95,30 1.234,56 1.234", "DECIMAL(2): decimal comma"},
		{"1,234.50 1,234", "DECIMAL(2)"},
		{"1.2e1 1.5e-1", "DECIMAL(2)"},
		{"52.5200066 13", "FLOAT"},
		{"1.234 2.500", "DECIMAL(3)? column x, line 2: \"1.234\" may have decimals or thousands behind its mark; decimal = '.' or decimal = ','"},
		{"$95.30 $1,234.00", "DECIMAL(2): in $"},
		{"95,30_€ 12,00_€", "DECIMAL(2): in €, decimal comma"},
		{"12_EUR 13_USD", "INT"},
		{"12_EUR 13%", "TEXT: some numbers are percentages and some are not"},
		{"TRY10 TRY20", "TEXT: \"TRY10\" in line 2 may be a code and not a price"},
		{"RM1.01", "TEXT: \"RM1.01\" in line 2 may be a code and not a price"},
		{"12.50EUR 9.00EUR", "DECIMAL(2): in EUR"},
		{"'10115 '80331", "TEXT: marked as texts for spreadsheets"},
		{"'-42 7", "INT"},
		{"R$12 R$13", "INT: in R$"},
		{"(212) (415)", "TEXT: every number is in parentheses"},
		{"1,25,000.00", "DECIMAL(2)"},
		{"12_PCS", "TEXT"},
		{"01234 12345", "TEXT: leading zeros"},
		{"12345 01234", "TEXT: leading zeros"},
		{"+4930123456 12", "TEXT: telephone numbers"},
		{"030-1234567", "TEXT: telephone numbers"},
		{"555_123_456", "TEXT: telephone numbers"},
		{"(555)_123-4567", "TEXT: telephone numbers"},
		{"4111111111111111", "TEXT: long ids"},
		{"31 n/a", "INT: null = 'n/a'"},
		{"31 soon", "TEXT: \"soon\" in line 3"},
		{"NULL n/a", "NULL: only NULL, n/a"},
		{"NA", "TEXT: if \"NA\" stands for no value, say null = 'NA'"},
		{"1.1 1.10", "TEXT: 1.1 and 1.10 would be one number"},
		{"1.1 1.20", "DECIMAL(2)"},
		{"{a,b} {c}", "SET"},
		{"{3F2504E0}", "TEXT"},
		{"Anna Ben", "TEXT"},
		{"true FALSE True", "BOOL"},
		{"true yes", "TEXT: its words for true and false are not one pair"},
		{"yes No", "BOOL"},
		{"yes yes", "TEXT"},
		{"Y N maybe", "TEXT: \"maybe\" in line 4"},
		{"Y no", "TEXT: its words for true and false are not one pair"},
		{"1 0", "INT"},
		{"2026-07-19 2026-01-02", "DATE"},
		{"2026-07-19 2026-07-19_10:05", "TIMESTAMP"},
		{"2026-07-19T10:05:00Z", "TIMESTAMP"},
		{"2026-01-15_14:00:11_-0500", "TIMESTAMP"},
		{"19.07.2026 01.02.2026", "DATE: DD.MM.YYYY"},
		{"01/02/2024 19/07/2026_9:05", "TIMESTAMP: DD/MM/YYYY"},
		{"7/19/2026 1/2/26", "DATE: MM/DD/YY"},
		{"01/02/2024 02/03/2024", "DATE? column x, line 2: \"01/02/2024\" may have its day or its month first; dates = 'DD/MM/YYYY' or dates = 'MM/DD/YYYY'"},
		{"19/07/2026 7/19/2026", "TEXT: some dates have their day first and some their month"},
		{"15_Jan_2026", "DATE"},
		{"10.4.11 10.5.1", "TEXT: \"10.5.1\" in line 3"},
		{"10.4.11 10.5.12", "TEXT: \"10.4.11\" may be a date; if it is, say dates = 'DD.MM.YY' or as it is written"},
		{"01-01-90 12-13-04", "DATE: MM-DD-YY"},
		{"01-01-90 02-02-02", "TEXT: \"01-01-90\" may be a date; if it is, say dates = 'DD-MM-YY' or as it is written"},
		{"01.01.90_10:05 02.02.02_12:00", "TIMESTAMP: DD.MM.YY"},
		{"20260115", "INT"},
		{`"[""a"",""b""]" []`, "SET"},
		{`"['A', 'B']"`, "SET"},
		{"[x]", "TEXT"},
		{`""`, "NULL"},
	} {
		var file strings.Builder
		file.WriteString("x\n")
		for _, cell := range strings.Fields(c.cells) {
			if cell = strings.ReplaceAll(cell, "_", " "); strings.Contains(cell, ",") && cell[0] != '"' {
				cell = `"` + cell + `"`
			}
			file.WriteString(cell + "\n")
		}
		if got := findings(t, file.String(), Options{Format: CSV}); got != "x "+c.want {
			t.Errorf("%s: %s, want x %s", c.cells, got, c.want)
		}
	}
}

// TestDaysByName: where the name of a column promises days, short years are read, and numbers that may be days are asked.
func TestDaysByName(t *testing.T) {
	for _, c := range []struct{ name, cells, dates, want string }{
		{"signup_date", "46024 46025", "", "INT? column signup_date, line 2: \"46024\" may be a number or 2026-01-02 as spreadsheets count days; dates = 'serial'"},
		{"Created At", "46024.5 46025", "", "DECIMAL(2)? column Created At, line 2: \"46024.5\" may be a number or 2026-01-02 as spreadsheets count days; dates = 'serial'"},
		{"signup_date", "46024 2026-01-03", "serial", "DATE"},
		{"signupDate", "46024.5 46025", "serial", "TIMESTAMP"},
		{"visitors", "46024 46025", "serial", "INT"},
		{"visitors", "46024 46025", "", "INT"},
		{"updated", "46024 12", "", "INT"},
		{"joined", "10.4.11 10.5.12", "", "DATE? column joined, line 2: \"10.4.11\" may have its day or its year first; dates = 'DD.MM.YY' or dates = 'YY.MM.DD'"},
		{"joined", "10.4.11 10.5.85", "", "DATE: DD.MM.YY"},
		{"joined", "11.04.10 85.05.10", "", "DATE: YY.MM.DD"},
		{"joined", "25.03.26 31.04.26", "", "DATE? column joined, line 2: \"25.03.26\" may have its day or its year first; dates = 'DD.MM.YY' or dates = 'YY.MM.DD'"},
		{"joined", "01-02-03 02-03-04", "", "DATE? column joined, line 2: \"01-02-03\" may have its day or its month or its year first; dates = 'DD-MM-YY' or dates = 'MM-DD-YY' or dates = 'YY-MM-DD'"},
	} {
		opt := Options{Format: CSV}
		if c.dates != "" {
			if err := opt.Dialect.Set("dates", c.dates); err != nil {
				t.Fatal(err)
			}
		}
		if got := findings(t, c.name+"\n"+strings.ReplaceAll(c.cells, " ", "\n")+"\n", opt); got != c.name+" "+c.want {
			t.Errorf("%s\nwant %s", got, c.want)
		}
	}
}

func TestEvidenceOfJSON(t *testing.T) {
	got := findings(t, `{"a":1,"b":12,"c":"01","d":true,"e":"2026-07-19","f":["x"],"g":"19.07.2026","h":"true","i":12345678901234567}
{"a":2,"b":12.5,"c":"12","d":false,"e":"2026-07-19T10:00:00Z","f":[],"g":"x","h":"x","i":1}
`, Options{Format: NDJSON})
	want := "a INT\nb DECIMAL(6)\nc TEXT\nd BOOL\ne TIMESTAMP\nf SET\ng TEXT\nh TEXT\ni INT"
	if got != want {
		t.Errorf("%s\nwant\n%s", got, want)
	}
}

// TestCellsAsWritten converts columns as they stand in the files of people.
func TestCellsAsWritten(t *testing.T) {
	warsaw, err := calendar.Load("Europe/Warsaw")
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct{ kind, options, cells, want string }{
		{"DECIMAL(2)", "", "１２０．５０ １，２３４．５", "120.50 1234.50"},
		{"DATE", "dates=serial", "46024 2026-01-03", "2026-01-02 2026-01-03"},
		{"TIMESTAMP", "dates=serial", "46024.5 46024.75", "2026-01-02T11:00:00Z 2026-01-02T17:00:00Z"},
		{"DECIMAL(2)", "", "1.234 95,30", "1234.00 95.30"}, // the second cell says what the first is
		{"DECIMAL(2)", "decimal=,", "1.234 95,30", "1234.00 95.30"},
		{"FLOAT", "", "1,234.5 $12 (3.5) 4-", "1234.5 12 -3.5 -4"},
		{"FLOAT", "", "1.234 2.5", "1.234 2.5"},
		{"INT", "", "1,234", "ERROR"},
		{"INT", "decimal=.", "1,234", "1234"},
		{"FLOAT", "", "12%", "0.12"},
		{"DATE", "", "19.07.2026 01.02.2026", "2026-07-19 2026-02-01"},
		{"DATE", "", "01/02/2024 19/07/2026", "2024-02-01 2026-07-19"},
		{"DATE", "", "01/02/2024", "ERROR"},
		{"DATE", "dates=MM/DD/YYYY", "01/02/2024 2024-03-04", "2024-01-02 2024-03-04"},
		{"TIMESTAMP", "", "19.07.2026_12:05", "2026-07-19T10:05:00Z"},
		{"TIMESTAMP", "timezone=UTC", "2026-07-10_22:30:00", "2026-07-10T22:30:00Z"},
		{"SET", "", `"['A','B']"`, `["A" "B"]`},
		{"SET", "sets=;", "shoes;hats x", `["hats" "shoes"] ["x"]`},
		{"TEXT", "null=NULL", "NULL x", "NULL x"},
	} {
		opt := Options{Format: CSV}
		opt.Dialect.Delimiter = '|'
		if name, value, ok := strings.Cut(c.options, "="); ok {
			if err := opt.Dialect.Set(name, value); err != nil {
				t.Fatal(err)
			}
		}
		r, err := NewReader(strings.NewReader("x\n"+strings.ReplaceAll(strings.ReplaceAll(c.cells, " ", "\n"), "_", " ")+"\n"), opt)
		if err != nil {
			t.Fatal(err)
		}
		b, err := r.Next()
		if err != nil {
			t.Fatal(err)
		}
		out, _ := Convert(&b.Columns[0], b.Rows, 1, typeNamed(t, c.kind), warsaw)
		if got := strings.Join(columnCells(t, &out, b.Rows), " "); got != c.want {
			t.Errorf("%s as %s with %q: %s, want %s", c.cells, c.kind, c.options, got, c.want)
		}
	}
}

func typeNamed(t *testing.T, name string) schema.Type {
	t.Helper()
	name, scale, decimal := strings.Cut(strings.TrimSuffix(name, ")"), "(")
	var args []int
	if decimal {
		args = []int{int(scale[0] - '0')}
	}
	typ, err := schema.ParseType(name, args)
	if err != nil {
		t.Fatal(err)
	}
	return typ
}

// TestTextsOfJSON reads JSON's texts into declared types by what the whole column shows, as the fields of a CSV. A JSON
// number has its point whatever the texts beside it have.
func TestTextsOfJSON(t *testing.T) {
	for _, c := range []struct {
		cells, kind string
		want        []int64
	}{
		{`"1.234" "95,30"`, "DECIMAL(3)", []int64{1_234_000, 95_300}},
		{`1.234 "95,30"`, "DECIMAL(3)", []int64{1234, 95_300}},
		{`"02/01/2026" "23/01/2026"`, "DATE", []int64{20_455, 20_476}},
		{`"1/2/2026" "1/23/2026"`, "DATE", []int64{20_455, 20_476}},
	} {
		var in strings.Builder
		for _, cell := range strings.Fields(c.cells) {
			fmt.Fprintf(&in, "{\"a\":%s}\n", cell)
		}
		r, err := NewReader(strings.NewReader(in.String()), Options{Format: NDJSON})
		if err != nil {
			t.Fatal(err)
		}
		b, err := r.Next()
		if err != nil {
			t.Fatal(err)
		}
		out, errs := Convert(&b.Columns[0], b.Rows, 1, typeNamed(t, c.kind), calendar.UTC)
		if !slices.Equal(out.Ints, c.want) || errs != nil {
			t.Errorf("%s as %s: %v, %v; want %v", c.cells, c.kind, out.Ints, errs, c.want)
		}
	}
}

// TestZoneOfNames reads Stripe's "Created date (UTC)" as UTC in a base of another zone.
func TestZoneOfNames(t *testing.T) {
	warsaw, err := calendar.Load("Europe/Warsaw")
	if err != nil {
		t.Fatal(err)
	}
	r, err := NewReader(strings.NewReader("Created date (UTC),Created\n2026-07-10 22:30:00,2026-07-10 22:30:00\n"), Options{Format: CSV})
	if err != nil {
		t.Fatal(err)
	}
	b, err := r.Next()
	if err != nil {
		t.Fatal(err)
	}
	for i, want := range []string{"2026-07-10T22:30:00Z", "2026-07-10T20:30:00Z"} {
		out, _ := Convert(&b.Columns[i], 1, 1, schema.Type{Kind: schema.KindTimestamp}, warsaw)
		if got := columnCells(t, &out, 1)[0]; got != want {
			t.Errorf("%s: %s, want %s", b.Columns[i].Name, got, want)
		}
	}
}
