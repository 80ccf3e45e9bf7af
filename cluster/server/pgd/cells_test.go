package pgd

import (
	"strings"
	"testing"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/apache/arrow/go/v17/arrow/memory"

	"github.com/musterdb/muster/cluster/server/pgd/internal/pgvalue"
	"github.com/musterdb/muster/query/calendar"
)

// TestBareColumns: whatever the options of COPY, a column that is judged as a whole is written as if each cell were looked at.
func TestBareColumns(t *testing.T) {
	var statements []copyStatement
	for _, null := range []string{"", `\N`, "0", "t", "abc", "2026-01-02"} {
		for _, c := range []byte(";-+:. 1tb") {
			statements = append(statements, copyStatement{format: "text", delimiter: c, null: null},
				copyStatement{format: "csv", delimiter: c, quote: '"', escape: '"', null: null},
				copyStatement{format: "csv", delimiter: ',', quote: c, escape: '\\', null: null})
		}
	}
	for typ, list := range map[arrow.DataType]string{
		arrow.BinaryTypes.String:                       `["abc", "", null, "\\.", "a,b", "\"", "\n", "\r", "\t", "\b", "\f", "\u000b", "a text of more than thirty-two bytes", "x"]`,
		arrow.PrimitiveTypes.Int64:                     `[0, -1, null]`,
		arrow.FixedWidthTypes.Boolean:                  `[true, null, false]`,
		arrow.FixedWidthTypes.Date32:                   `["2026-01-02"]`,
		arrow.FixedWidthTypes.Timestamp_ms:             `["2026-01-02T03:04:05.6Z"]`,
		&arrow.Decimal128Type{Precision: 38, Scale: 2}: `["-1.50"]`,
	} {
		all, _, err := array.FromJSON(memory.DefaultAllocator, typ, strings.NewReader(list))
		if err != nil {
			t.Fatal(err)
		}
		format, bare := pgvalue.Format{Type: pgvalue.Text, Zone: calendar.UTC}, 0
		for row := range int64(all.Len()) {
			one := array.NewSlice(all, row, row+1)
			for _, st := range statements {
				whole, each := cellsOf(one, format), cells{encode: format.Encoder(one)}
				if one.IsNull(0) {
					each.valid = []byte{0}
				}
				whole.isBare = st.isBare(&whole, typ)
				if whole.isBare {
					bare++
				}
				if got, want := st.appendLines(nil, []cells{whole}, 1), st.appendLines(nil, []cells{each}, 1); string(got) != string(want) {
					t.Fatalf("%+v: %q, want %q", st, got, want)
				}
			}
		}
		if bare == 0 {
			t.Errorf("no column of %s is bare", typ)
		}
	}
}
