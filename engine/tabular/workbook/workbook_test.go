package workbook_test

import (
	"archive/zip"
	"bytes"
	"fmt"
	"io"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/xuri/excelize/v2"

	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/engine/tabular/workbook"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/testseed"
)

// sheets writes a workbook: each sheet is a name and rows of cells. formatted cells have a number format of their own.
func sheets(t *testing.T, named map[string][][]any, order ...string) []byte {
	t.Helper()
	f := excelize.NewFile()
	for i, name := range order {
		if i == 0 {
			must(t, f.SetSheetName("Sheet1", name))
		} else if _, err := f.NewSheet(name); err != nil {
			t.Fatal(err)
		}
		for r, row := range named[name] {
			for c, v := range row {
				cell, err := excelize.CoordinatesToCellName(c+1, r+1)
				must(t, err)
				if x, ok := v.(formatted); ok {
					id, err := f.NewStyle(&excelize.Style{CustomNumFmt: &x.format})
					must(t, err)
					must(t, f.SetCellStyle(name, cell, cell, id))
					v = x.value
				}
				if number, ok := v.(stored); ok {
					must(t, f.SetCellDefault(name, cell, string(number)))
				} else if v != nil {
					must(t, f.SetCellValue(name, cell, v))
				}
			}
		}
	}
	var out bytes.Buffer
	must(t, f.Write(&out))
	return out.Bytes()
}

type formatted struct {
	value  any
	format string
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// read returns the rows of a workbook, and the types that its columns show.
func read(data []byte, options ...string) (string, error) {
	opt := tabular.Options{MaxMemory: 32 << 20}
	for i := 0; i < len(options); i += 2 {
		if err := opt.Dialect.Set(options[i], options[i+1]); err != nil {
			return "", err
		}
	}
	r, err := tabular.NewReader(bytes.NewReader(data), opt)
	if err != nil {
		return "", err
	}
	defer func() { _ = r.Close() }()
	b, err := r.Next()
	if err != nil {
		return strings.Join(r.Columns(), " "), err
	}
	var s tabular.Survey
	s.Add(b)
	var out strings.Builder
	for _, f := range s.Findings() {
		fmt.Fprintf(&out, "%s %s; ", f.Name, f.Type)
		if d := f.Doubt(f.Type); d != nil {
			fmt.Fprint(&out, "? ")
		}
	}
	for i := range b.Rows {
		fmt.Fprintf(&out, "\n%d:", b.Line[i])
		for j := range b.Columns {
			fmt.Fprintf(&out, " %v", b.Columns[j].Value(i, calendar.UTC).S)
		}
	}
	for _, e := range b.RowErrors {
		fmt.Fprintf(&out, "\n%d! %s", e.Line, e.Reason)
	}
	for _, note := range r.Notes() {
		fmt.Fprintf(&out, "\n%s", note)
	}
	return out.String(), nil
}

func TestCells(t *testing.T) {
	at := time.Date(2026, 7, 19, 12, 5, 7, 250e6, time.UTC)
	day := time.Date(2026, 2, 1, 0, 0, 0, 0, time.UTC)
	data := sheets(t, map[string][][]any{"Data": {
		{"id", "signup", "born", "price", "share", "zip", "vip", "tags", "n"},
		{"c1", formatted{at, "m/d/yy h:mm"}, formatted{day, "dd.mm.yyyy"}, formatted{1234.5, `#,##0.00\ "€"`}, formatted{0.125, "0%"}, formatted{1234, "00000"}, true, "a;b", 1.125},
		{},
		{"c2", formatted{at, "yyyy-mm-dd"}, nil, 3, 0.5, formatted{98765, "00000"}, false},
	}}, "Data")
	want := `id TEXT; signup TIMESTAMP; born DATE; price DECIMAL(2); share DECIMAL(3); zip TEXT; vip BOOL; tags TEXT; n DECIMAL(3); 
2: c1 2026-07-19 12:05:07 2026-02-01 1234.5 0.125 01234 TRUE a;b 1.125
4: c2 2026-07-19 12:05:07  3 0.5 98765 FALSE  `
	got, err := read(data)
	if err != nil || got != want {
		t.Errorf("%v\n%s\nwant\n%s", err, got, want)
	}
	if got, err := read(data, "decimal", ","); err != nil || got != want {
		t.Errorf("with a decimal comma, which no number of a workbook has: %v\n%s", err, got)
	}
}

// stored is a number as it stands in the file.
type stored string

// TestNumbersKeepTheirDigits: no style takes digits from a number, and only zeros in front of a whole one are added.
func TestNumbersKeepTheirDigits(t *testing.T) {
	for _, c := range []struct{ held, format, want string }{
		{"4006381333931", "0", "4006381333931"},
		{"4006381333931", "General", "4006381333931"},
		{"4006381333931", "0.00E+00", "4006381333931"},
		{"1234567890.12", "#,##0.00", "1234567890.12"},
		{"0.123456789012", "0%", "0.123456789012"},
		{"1234567890123457", "", "1234567890123457"},
		{"4.000123456789011E+15", "", "4000123456789011"},
		{"-4.000123456789011e15", "@", "-4000123456789011"},
		{"9007199254740993", "0", "9007199254740993"},
		{"12345678901234567891", "", "12345678901234567891"},
		{"1.2345678901234501E+17", "", "123456789012345010"},
		{"1234567890123.456", "", "1234567890123.456"},
		{"0.30000000000000004", "", "0.3"},
		{"19.989999999999998", "0.00", "19.99"},
		{"1E-3", "", "0.001"},
		{"7.125", "000.00", "7.125"},
		{"7.5", "00000", "7.5"},
		{"1067", "00000", "01067"},
		{"5550100", "000-0000", "555-0100"},
		{"4000123456789011", "0000 0000 0000 0000", "4000 1234 5678 9011"},
		{"40001234567891", "000000000000000000", "000040001234567891"},
		{"0", "#,##0;-#,##0;;", "0"},
		{"0.5", "hh:mm", "12:00"},
	} {
		var cell any = stored(c.held)
		if c.format != "" {
			cell = formatted{cell, c.format}
		}
		got, err := read(sheets(t, map[string][][]any{"a": {{"n"}, {cell}}}, "a"))
		if _, got, _ = strings.Cut(got, "\n2: "); err != nil || got != c.want {
			t.Errorf("%s under %q: %s, %v; want %s", c.held, c.format, got, err, c.want)
		}
	}
}

// TestConvertedCells reads numbers of three decimals, which a CSV would leave in doubt.
func TestConvertedCells(t *testing.T) {
	r, err := tabular.NewReader(bytes.NewReader(sheets(t, map[string][][]any{"a": {{"x"}, {1.234}, {12}}}, "a")), tabular.Options{})
	must(t, err)
	b, err := r.Next()
	must(t, err)
	got, errs := tabular.Convert(&b.Columns[0], b.Rows, 1, schema.Type{Kind: schema.KindDecimal, Scale: 3}, calendar.UTC)
	if len(errs) > 0 || got.Op(0) != change.OpSet || got.Ints[0] != 1234 || got.Ints[1] != 12000 {
		t.Errorf("%v, %v", got.Ints, errs)
	}
}

func TestSheets(t *testing.T) {
	table := [][]any{{"id", "city"}, {"c1", "Oslo"}}
	notes := [][]any{{"Exported from Berlin"}, {"Exported on 2026-01-15"}}
	want := "id TEXT; city TEXT; \n2: c1 Oslo"
	for _, c := range []struct {
		name    string
		data    []byte
		options []string
		want    string
	}{
		{"notes behind", sheets(t, map[string][][]any{"Data": table, "Read me": notes}, "Data", "Empty", "Read me"), nil, want + "\nonly the sheet \"Data\" was read; to read another that has rows say sheet = 'Read me'"},
		{"nothing first", sheets(t, map[string][][]any{"Data": table}, "Empty", "Data"), nil, "the first sheet, \"Empty\", is empty; say which to read: sheet = 'Data'"},
		{"lines in one column", sheets(t, map[string][][]any{"Raw": {{"id;city"}, {"c1;Oslo"}}}, "Raw"), nil, "the sheet \"Raw\" has whole lines of a table in one column"},
		{"totals and notes", sheets(t, map[string][][]any{"Data": {{"id", "n"}, {"c1", 5}, {"Grand Total", 5}, {}, {"Made by a report"}}}, "Data"), []string{"totals", "skip"},
			"id TEXT; n INT; \n2: c1 5\nleft out: 1 line of totals (line 3)\nleft out: 1 line of notes below the table (line 5)"},
		{"notes first", sheets(t, map[string][][]any{"Data": table, "Read me": notes}, "Read me", "Data"), nil, "the first sheet, \"Read me\", has notes and no table; say which to read: sheet = 'Data'"},
		{"a sheet by name", sheets(t, map[string][][]any{"Data": table, "Read me": notes}, "Read me", "Data"), []string{"sheet", "data"}, want},
		{"no such sheet", sheets(t, map[string][][]any{"Data": table}, "Data"), []string{"sheet", "Dat"}, "the workbook has no sheet \"Dat\"; its sheets are Data"},
		{"title and an empty column", sheets(t, map[string][][]any{"Data": {{}, {nil, "Berlin report"}, {}, {nil, "id", "city"}, {nil, "c1", "Oslo"}}}, "Data"), nil, "id TEXT; city TEXT; \n5: c1 Oslo"},
		{"no header", sheets(t, map[string][][]any{"Data": {{"c1", "Oslo"}}}, "Data"), []string{"header", "false"}, "column1 TEXT; column2 TEXT; \n1: c1 Oslo"},
		{"a cell beside the table", sheets(t, map[string][][]any{"Data": {{"id", "city"}, {"c1", "Oslo", "x"}}}, "Data"), nil, want},
		{"nothing", sheets(t, map[string][][]any{"Data": {}}, "Data"), nil, "the file is empty"},
	} {
		got, err := read(c.data, c.options...)
		if err != nil {
			got = err.Error()
		}
		if !strings.HasPrefix(got, c.want) {
			t.Errorf("%s: %s, want %s", c.name, got, c.want)
		}
	}
}

// TestHostileWorkbooks opens what is no workbook, is cut off or unpacks to more than there is room for.
func TestHostileWorkbooks(t *testing.T) {
	whole := sheets(t, map[string][][]any{"Data": {{"id"}, {"c1"}}}, "Data")
	var other, bomb bytes.Buffer
	z := zip.NewWriter(&other)
	_, err := z.Create("letter.txt")
	must(t, err)
	must(t, z.Close())
	z = zip.NewWriter(&bomb)
	w, err := z.Create("xl/worksheets/sheet1.xml")
	must(t, err)
	for range 40 {
		_, err = w.Write(make([]byte, 1<<20))
		must(t, err)
	}
	must(t, z.Close())
	for name, c := range map[string]struct {
		data []byte
		want string
	}{
		"cut off":       {whole[:len(whole)/2], "the workbook is damaged"},
		"other archive": {other.Bytes(), "no .xlsx workbook"},
		"bomb":          {bomb.Bytes(), "when it is unpacked"},
		"old":           {[]byte("\xd0\xcf\x11\xe0\xa1\xb1\x1a\xe1 and more"), "old .xls kind or has a password"},
	} {
		if _, err := read(c.data); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: %v, want %s", name, err, c.want)
		}
	}
}

// TestNoWorkbook names what a file is that only its name calls a workbook.
func TestNoWorkbook(t *testing.T) {
	for text, want := range map[string]string{"": "it is empty", "id,n\n1,2\n": "it is no workbook"} {
		if _, err := workbook.Open([]byte(text), "", 1<<20, nil); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, want %s", text, err, want)
		}
	}
}

// TestMissingParts leaves out each part of a workbook in turn. Programs that export tables often write no styles.
func TestMissingParts(t *testing.T) {
	whole := sheets(t, map[string][][]any{"Data": {{"id", "n"}, {"c1", formatted{5, "0.00"}}}}, "Data")
	want, err := read(whole)
	must(t, err)
	in, err := zip.NewReader(bytes.NewReader(whole), int64(len(whole)))
	must(t, err)
	for _, missing := range in.File {
		var out bytes.Buffer
		z := zip.NewWriter(&out)
		for _, f := range in.File {
			if f != missing {
				must(t, z.Copy(f))
			}
		}
		must(t, z.Close())
		got, err := read(out.Bytes())
		if err != nil && strings.Contains(err.Error(), "runtime error") || missing.Name == "xl/styles.xml" && got != want {
			t.Errorf("without %s: %q, %v", missing.Name, got, err)
		}
	}
}

// TestDamagedParts changes bytes of the parts of a workbook, which are then packed rightly again: whatever comes of it is an
// error or rows, never a panic.
func TestDamagedParts(t *testing.T) {
	seed := testseed.Draw(t)
	r := rand.New(rand.NewPCG(seed, 0))
	whole := sheets(t, map[string][][]any{"Data": {{"id", "at", "n"}, {"c1", time.Unix(1784462707, 0), formatted{5, "000"}}}}, "Data")
	in, err := zip.NewReader(bytes.NewReader(whole), int64(len(whole)))
	must(t, err)
	parts := map[string][]byte{}
	for _, f := range in.File {
		rc, err := f.Open()
		must(t, err)
		parts[f.Name], err = io.ReadAll(rc)
		must(t, err)
	}
	for range testseed.Rounds(400) {
		var out bytes.Buffer
		z := zip.NewWriter(&out)
		for _, f := range in.File {
			part := bytes.Clone(parts[f.Name])
			for range r.IntN(3) {
				at := r.IntN(len(part))
				switch r.IntN(3) {
				case 0:
					part[at] = "0123456789<>/\"-"[r.IntN(15)]
				case 1:
					part = append(part[:at], part[min(len(part), at+r.IntN(20)):]...)
				default:
					part = append(part[:at], append(bytes.Clone(part[at:min(len(part), at+30)]), part[at:]...)...)
				}
				if len(part) == 0 {
					break
				}
			}
			w, err := z.Create(f.Name)
			must(t, err)
			_, err = w.Write(part)
			must(t, err)
		}
		must(t, z.Close())
		_, _ = read(out.Bytes())
	}
}
