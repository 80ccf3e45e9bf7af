package load

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/musterdb/muster/engine/tabular"
)

// A first load passes its rows on only if no id is repeated, in any spelling, up to the last row.
func TestFirstLoadFindsARepeatedID(t *testing.T) {
	t.Parallel()
	var file strings.Builder
	file.WriteString("contact,time,event_id,amount\n")
	for i := range tabular.BatchRows + 1 {
		fmt.Fprintf(&file, "a,2026-01-05,%d,1\n", i+1)
	}
	s := newShop(t, "CREATE EVENT buy (no INT) ID no")
	s.file("o.csv", file.String()+"a,2026-01-05,7,2\n")
	s.says("COPY fresh FROM '@/o.csv'", "error:", "has the id of another row of the file")
	if strings.Contains(s.ask("SHOW DEFINITIONS"), "fresh") {
		t.Error("the refused load has created its type")
	}
	for _, id := range []string{"7", "7.0", " 7", "+7"} {
		s.file("o.csv", file.String()+"a,2026-01-05,"+id+",2\n")
		s.asks(copyBuy+" (contact = contact, time = time, no = event_id, amount = amount)", "has the id of another row of the file")
	}
	s.file("o.csv", file.String())
	s.says("COPY fresh FROM '@/o.csv'", "8,193 rows in")
	s.says("COPY fresh FROM '@/o.csv'", "8,193 already in")
}

func TestWorkbookIsAskedAboutOnce(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	write := func(name string) {
		book, err := os.ReadFile(filepath.Join("testdata", name+".xlsx"))
		if err != nil {
			t.Fatal(err)
		}
		s.file("b.xlsx", string(book))
	}
	const load = "COPY contacts FROM '@/b.xlsx'"
	write("sheet_of_notes")
	s.says(load, "2 rows in", `only the sheet "Sheet1" was read`)
	write("twin_sheets")
	s.says(load, "error:", `"Other" has the same columns`)
	s.says(load+" WITH (accept = 'other_sheets')", "2 rows in")
	write("twin_sheets_merged")
	s.says(load, "error:", "merged cell")
	s.says(load+" WITH (accept = 'hidden_cells')", "2 rows in")
	s.says(load, "2 rows in")
}
