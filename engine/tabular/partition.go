package tabular

import (
	"maps"
	"slices"
	"strings"

	"github.com/musterdb/muster/engine/scalar"
)

// Partition is a column whose values are in the paths of files, as in country=DE/part-0.parquet.
type Partition struct {
	Name   string
	Values map[string]string // by path; the empty text is null, and a file that is not listed lacks the column
}

// AddPartition adds a column before the first batch is read, and says whether it is new. A file's own column takes precedence.
func (c *Chain) AddPartition(p Partition) (isNew bool) {
	i := slices.IndexFunc(c.heads, func(head Column) bool { return head.inFiles && normalisedName(head.Name) == normalisedName(p.Name) })
	if i >= 0 && (c.heads[i].Name != p.Name || !c.heads[i].Untyped && c.heads[i].Type != textType) {
		return false
	}
	if i < 0 {
		column := Column{Name: p.Name, Type: textType, Untyped: true, Form: c.opt.Dialect.form(), inPath: true}
		*c.headOf(&column) = column
	}
	if c.partitions == nil {
		c.partitions = map[string]Partition{}
	}
	c.partitions[p.Name] = p
	return i < 0
}

// Batch returns a row for each of the partition's values.
func (p Partition) Batch() *Batch {
	b := &Batch{First: 1}
	b.addColumn(Column{Name: p.Name, Type: textType, Untyped: true, inPath: true})
	for _, value := range slices.Compact(slices.Sorted(maps.Values(p.Values))) {
		b.Columns[0].textOrNull(b.Rows, []byte(value))
		b.addRow(int64(b.Rows + 1))
	}
	b.seal(false)
	return b
}

func constantColumn(column Column, value string, rows int) *Column {
	column.Kinds = nil
	column.Filled = column.Untyped && value != ""
	text := []byte(value)
	for row := range rows {
		column.textOrNull(row, text)
	}
	column.dropValid(rows)
	return &column
}

func (c *Column) textOrNull(row int, text []byte) {
	if len(text) == 0 {
		c.null(row)
	} else {
		c.text(row, text)
	}
}

// Programs write paths in one form, whatever their files have: numbers with a decimal point, and a word only where the value is that word.

// hasPointOfPath says whether the numbers of a column are in that form.
func (e *Evidence) hasPointOfPath() bool {
	return e.inPath && (e.numbers.marks|e.numbers.opened)&scalar.Comma == 0
}

// isWordOfPath says whether a placeholder such as none is a value. It is not if earlier loads have stored null for it.
func (e *Evidence) isWordOfPath(text string) bool {
	return e.inPath && !strings.EqualFold(text, "null") && !strings.EqualFold(text, "nan") && !slices.Contains(e.use.Known.NullWords(), text)
}
