package ingest

import (
	"fmt"
	"slices"
	"unicode/utf8"

	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// mendedIDs counts the ids of contacts that were not taken as they are written.
type mendedIDs struct {
	blanks, decimals uint64
	example          string // of the latter
}

func (m *mendedIDs) add(more mendedIDs) {
	m.blanks, m.decimals = m.blanks+more.blanks, m.decimals+more.decimals
	if m.example == "" {
		m.example = more.example
	}
}

func (m *mendedIDs) notes() (out []string) {
	const asWritten = "; ids = 'exact' takes them as they are written"
	if m.blanks > 0 {
		out = append(out, "the blanks round "+phrase.Counted(m.blanks, "id")+" were left out"+asWritten)
	}
	if m.decimals > 0 {
		out = append(out, fmt.Sprintf("the decimals of %s such as %s were left out%s", phrase.Counted(m.decimals, "id"), m.example, asWritten))
	}
	return out
}

// mendIDs makes of the ids of contacts what they mean. It rejects rows in which a spreadsheet has rounded any kind of id,
// for different ones would count as one.
func (t *table) mendIDs() {
	t.checkUnrounded(t.m.key)
	t.checkUnrounded(t.m.event)
	if t.ids == nil || t.m.plan.ByText || !t.someToMend() {
		return
	}
	var plain change.Strings
	for i := range t.b.Rows {
		cell := t.ids.Text(i)
		id, mend, err := tabular.PlainID(cell)
		if err != nil {
			t.reject(i, t.columnOf(t.m.id), err.Error())
		}
		if plain.Append(id); len(id) > 0 && mend&tabular.MendBlanks != 0 {
			t.mended.blanks++
		}
		if mend&tabular.MendDecimals != 0 {
			t.mended.add(mendedIDs{decimals: 1, example: scalar.Quote(string(cell))})
		}
	}
	t.ids.Texts = plain
}

func (t *table) someToMend() bool {
	for i := range t.b.Rows {
		if tabular.MayMend(t.ids.Text(i)) {
			return true
		}
	}
	return false
}

// checkUnrounded looks at the texts of the columns from which an id is made.
func (t *table) checkUnrounded(c *cell) {
	if c == nil {
		return
	}
	for _, column := range t.m.idColumns(c) {
		if column >= len(t.b.Columns) {
			continue
		}
		from := &t.b.Columns[column]
		for i := 0; (from.Untyped || from.Type.Kind == schema.KindText) && i < t.b.Rows; i++ {
			if err := tabular.CheckUnrounded(from.Texts.At(i)); err != nil {
				t.reject(i, from.Name, err.Error())
			}
		}
	}
}

func (m *Mapper) idColumns(c *cell) []int {
	if c == m.key {
		return slices.Compact(columnsUnder(m.plan.Key))
	}
	return slices.Compact(columnsUnder(m.plan.EventID))
}

// checkIDs rejects rows without a usable id of a contact, or key of an object or a look-up's row.
func (t *table) checkIDs(c *cell, ids *change.Column) {
	if c == nil {
		return
	}
	if allIDs(ids) {
		return
	}
	column, what := t.columnOf(c), t.what(c)
	for i := range t.b.Rows {
		switch {
		case ids.Op(i) != change.OpSet || len(ids.Text(i)) == 0:
			t.reject(i, column, what+" is empty")
		case len(ids.Text(i)) > schema.MaxIDBytes:
			t.reject(i, column, fmt.Sprintf("%s is longer than the %d bytes allowed", what, schema.MaxIDBytes))
		case !utf8.Valid(ids.Text(i)):
			t.reject(i, column, what+" is not valid UTF-8")
		}
	}
}

// allIDs says whether every row has a usable id.
func allIDs(ids *change.Column) bool {
	if ids.Ops != nil || ids.Codes != nil || !ids.Texts.Valid() {
		return false
	}
	off := ids.Texts.Off
	for i := 1; i < len(off); i++ {
		if n := off[i] - off[i-1]; n == 0 || n > schema.MaxIDBytes {
			return false
		}
	}
	return true
}
