package workbook_test

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"

	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/engine/tabular/workbook"
)

// firstColumn reads a workbook to its end, and returns the name and the cells of its first column.
func firstColumn(t *testing.T, data []byte, opt tabular.Options) string {
	t.Helper()
	r, err := tabular.NewReader(bytes.NewReader(data), opt)
	if err != nil {
		return err.Error()
	}
	defer r.Close()
	var cells []string
	for {
		b, err := r.Next()
		if errors.Is(err, io.EOF) {
			return fmt.Sprint(r.Columns()[0], cells)
		}
		must(t, err)
		for i := range b.Rows {
			cells = append(cells, string(b.Columns[0].Texts.At(i)))
		}
	}
}

func TestHeaderBelowAHeading(t *testing.T) {
	data := oneSheet(t, []any{"Customers", nil, "Page 1"}, []any{"Created by", "admin"}, nil, []any{"id", "name", "city"}, []any{"c1", "Ann", "Rome"})
	if got := firstColumn(t, data, tabular.Options{Needs: []string{"id"}}); got != "id[c1]" {
		t.Errorf("by its names: %s", got)
	}
	for header, want := range map[string]string{"4": "id[c1]", "2": "Created by[id c1]", "3": "line 3 is to name", "6": "line 6 is to name"} {
		opt := tabular.Options{Needs: []string{"id"}}
		must(t, opt.Dialect.Set("header", header))
		if got := firstColumn(t, data, opt); !strings.HasPrefix(got, want) {
			t.Errorf("header = %s: %s, want %s", header, got, want)
		}
	}
}

// reserved counts the bytes that readers ask for. Only parsing a workbook asks for its unpacked size.
type reserved struct{ bytes int64 }

func (r *reserved) Reserve(bytes int64) error { r.bytes += bytes; return nil }
func (*reserved) Release(int64)               {}

func TestWorkbookIsParsedOnce(t *testing.T) {
	const unpacked = 4 << 20
	var memory reserved
	opt := tabular.Options{Workbooks: &tabular.Workbooks{}, Account: &memory, MaxMemory: 3 * unpacked / 2}
	for i, step := range []struct {
		id       string
		isParsed bool
	}{{"a", true}, {"a", false}, {"b", true}, {"c", true}, {"a", false}, {"b", false}, {"c", true}} { // there is no room for c
		memory.bytes = 0
		got := firstColumn(t, withRows(t, step.id, strings.Repeat(" ", unpacked)), opt)
		if got != "id["+step.id+"]" || (memory.bytes >= unpacked) != step.isParsed {
			t.Errorf("reading %d, of %s: %s, with %d bytes", i+1, step.id, got, memory.bytes)
		}
	}
}

func TestRepeatedTextIsKeptOnce(t *testing.T) {
	const rows = 1000
	text, total := strings.Repeat("a", 30_000), 0
	sheet, err := workbook.Open(withRows(t, text, strings.Repeat("<row>"+sharedCell+"</row>", rows)), "", 32<<20, func(bytes int) error {
		total += bytes
		return nil
	})
	must(t, err)
	last, err := sheet.Row(rows + 2)
	if err != nil || last[0] != text || total > rows*len(text)/10 {
		t.Errorf("%d bytes, %v", total, err)
	}
}

func TestNumberOutsideOfACell(t *testing.T) {
	if got, err := read(withRows(t, "c1", "<row><c/></row><row><v>1</v></row>")); err != nil {
		t.Errorf("%s, %v", got, err)
	}
}
