package workbook_test

import (
	"bytes"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/xuri/excelize/v2"

	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/calendar"
)

func oneSheet(t *testing.T, rows ...[]any) []byte {
	t.Helper()
	return sheets(t, map[string][][]any{"Data": rows}, "Data")
}

func TestHiddenRowsAndMergedCellsAreCounted(t *testing.T) {
	data := oneSheet(t, []any{"Report of May"}, nil, []any{"id", "Opted\nin"}, []any{"a", "yes"}, []any{"b"}, nil, []any{"c", "no"}, []any{"d", "no"})
	f, err := excelize.OpenReader(bytes.NewReader(data))
	must(t, err)
	for _, row := range []int{1, 6, 7, 8} {
		must(t, f.SetRowVisible("Data", row, false))
	}
	must(t, f.MergeCell("Data", "A1", "B1"))
	must(t, f.MergeCell("Data", "B4", "B5"))
	saved, err := f.WriteToBuffer()
	must(t, err)
	got, err := read(saved.Bytes())
	must(t, err)
	for _, want := range []string{"Opted in BOOL", "2 rows that the sheet hides (the first in line 7)", "1 merged cell (line 4)"} {
		if !strings.Contains(got, want) {
			t.Errorf("%s\nlacks %s", got, want)
		}
	}
}

func TestTextsHaveMarksAndNumbersHaveNone(t *testing.T) {
	for _, c := range []struct {
		other, cells [2]any
		decimal      byte
		want         string
	}{
		{[2]any{"1.234,50", "19,99"}, [2]any{3, "1.200"}, 0, "asks"},
		{[2]any{1, 2}, [2]any{3, "1.200"}, ',', "INT [3 1200]"},
		{[2]any{"1.234,50", 2.5}, [2]any{2.25, "1.200"}, ',', "DECIMAL(2) [225 120000]"},
		{[2]any{"1.234,50", "19,99"}, [2]any{3, 1.125}, 0, "DECIMAL(3) [3000 1125]"},
		{[2]any{1, 2}, [2]any{"19,99", 1.125}, 0, "DECIMAL(3) [19990 1125]"},
		{[2]any{"19.99", 2}, [2]any{3, "1.200"}, '.', "DECIMAL(3) [3000 1200]"},
		{[2]any{1, 2}, [2]any{1.125, "1.200"}, ',', "DECIMAL(3) [1125 1200000]"},
		{[2]any{1, 2.5}, [2]any{3, "1.200"}, 0, "asks"},
	} {
		data := oneSheet(t, []any{"spent", "visits"}, []any{c.other[0], c.cells[0]}, []any{c.other[1], c.cells[1]})
		r, err := tabular.NewReader(bytes.NewReader(data), tabular.Options{MaxMemory: 32 << 20, Dialect: tabular.Dialect{Decimal: c.decimal}})
		must(t, err)
		b, err := r.Next()
		must(t, err)
		var survey tabular.Survey
		survey.Add(b)
		found := survey.Findings()[1]
		b.Columns[1].Form = found.Form
		values, _ := tabular.Convert(&b.Columns[1], b.Rows, 0, found.Type, calendar.UTC)
		got := fmt.Sprint(found.Type, values.Ints)
		if found.Doubt(found.Type) != nil {
			got = "asks"
		}
		if got != c.want {
			t.Errorf("%#v beside %#v: %s, want %s", c.cells, c.other, got, c.want)
		}
		must(t, r.Close())
	}
}

func TestMillisecondsThatAreShownAreKept(t *testing.T) {
	for _, want := range []string{"2026-01-05 09:00:07.8", "2026-01-05 09:00:07.5", "2026-01-05 00:00:00.001", "2026-12-31 23:59:59.999", "2026-01-05 09:00:07"} {
		at, err := time.Parse(time.DateTime, want)
		must(t, err)
		got, err := read(oneSheet(t, []any{"id", "at"}, []any{"a", formatted{at, "dd.mm.yyyy hh:mm:ss.000"}}))
		if err != nil || !strings.HasSuffix(got, "TIMESTAMP; \n2: a "+want) {
			t.Errorf("%s (%v), want %s", got, err, want)
		}
	}
}

// TestPercentagesAreThoseOfTheCSV: a column that may be stored in points must not get fractions from a workbook.
func TestPercentagesAreThoseOfTheCSV(t *testing.T) {
	f := excelize.NewFile()
	percent, err := f.NewStyle(&excelize.Style{NumFmt: 9})
	must(t, err)
	for i, row := range [][]any{{"discount %", "share"}, {0.12, 0.12}, {0.125, 0.125}, {1, 1}} {
		must(t, f.SetSheetRow("Sheet1", fmt.Sprint("A", i+1), &row))
	}
	must(t, f.SetCellStyle("Sheet1", "A2", "B4", percent))
	data, err := f.WriteToBuffer()
	must(t, err)
	const want = "discount % DECIMAL(3); share DECIMAL(3); \n2: 12% 0.12\n3: 12.5% 0.125\n4: 100% 1"
	if got, err := read(data.Bytes()); got != want || err != nil {
		t.Errorf("%s, %v", got, err)
	}
}
