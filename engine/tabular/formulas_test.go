package tabular

import (
	"bytes"
	"encoding/csv"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/apache/arrow/go/v17/arrow/memory"

	"github.com/musterdb/muster/engine/tabular/rowtext"
)

var (
	formulas = []string{
		"=1+1", "=", " =1", "\t=1", "=1 ", `=HYPERLINK("http://example.com","a")`, "=a\nb", "=f(a;b)", `="007"`, "='a'", "+SUM(1)", "@SUM(A1:A2)", "@SUM (A1:A2)", "-1+LOG10(2)",
		"-2+3+cmd|' /C calc'!A0", `+HYPERLINK ("a")`, "-'file:///a'#$A1", markInQuotes + "=1",
	}
	noFormulas = []string{"+49 (0)30 1234", "+1(555)123-4567", "@bob", "@bob (work)", "-5", "- it's great!", "a=b", "f(x)", "'=1+1", "'=f(a,b)", markInQuotes + "a", "'a", "'", "", "a\n=b", `"=`}
)

// TestGuardedTextsComeBack writes each text under each delimiter and in pieces of any size.
func TestGuardedTextsComeBack(t *testing.T) {
	for _, text := range slices.Concat(formulas, noFormulas) {
		for _, delimiter := range []byte{0, ';', '\t'} {
			exact := csvOfText(t, text, delimiter)
			delimiter = (&rowtext.Sheet{Delimiter: delimiter}).Separator()
			for _, piece := range []int{1, 7, len(exact)} {
				var file bytes.Buffer
				guard := NewGuard(&file, delimiter)
				for part := range slices.Chunk(exact, piece) {
					guard.Write(part)
				}
				want, wantCells := text, uint64(0)
				if slices.Contains(formulas, text) {
					want, wantCells = "'"+text, 1
					if needsQuotes([]byte(text)) || text[0] == '\'' {
						want = markInQuotes + text
					}
				}
				other := csv.NewReader(bytes.NewReader(file.Bytes()))
				other.Comma = rune(delimiter)
				if rows, err := other.ReadAll(); err != nil || len(rows) != 2 || rows[1][1] != want || guard.cells != wantCells {
					t.Fatalf("%q is written as %q with %d guarded cells: %v", text, file.String(), guard.cells, err)
				}
				if got, err := dump(bytes.NewReader(file.Bytes()), Options{Format: CSV}); err != nil || !strings.HasSuffix(got, fmt.Sprintf(` "c1" %q`+"\n", text)) {
					t.Fatalf("%q comes back from %q as %s: %v", text, file.String(), got, err)
				}
			}
		}
	}
}

// csvOfText returns an exact CSV of one row. With a delimiter it is written as with options.
func csvOfText(t *testing.T, text string, delimiter byte) []byte {
	t.Helper()
	s := arrow.NewSchema([]arrow.Field{{Name: "id", Type: arrow.BinaryTypes.String}, {Name: "name", Type: arrow.BinaryTypes.String}}, nil)
	b := array.NewRecordBuilder(memory.DefaultAllocator, s)
	b.Field(0).(*array.StringBuilder).Append("c1")
	b.Field(1).(*array.StringBuilder).Append(text)
	var out bytes.Buffer
	w, err := NewWriter(&out, CSV, s)
	if delimiter != 0 {
		w, err = NewSheetWriter(&out, &rowtext.Sheet{Delimiter: delimiter}, s)
	}
	if err != nil || w.Write(b.NewRecord()) != nil || w.Close() != nil {
		t.Fatal("the row was not written:", err)
	}
	return out.Bytes()
}
