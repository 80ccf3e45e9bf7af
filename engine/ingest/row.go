package ingest

import (
	"errors"
	"slices"

	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/names"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// row presents one row of a batch to the expression evaluator.
type row struct {
	b     *tabular.Batch
	i     int
	zone  *calendar.Zone
	lacks bool // a referenced column is absent from the row, so a null result means "not given"
}

var errNotInFiles = errors.New("a file has columns, not contacts or events")

// Prop returns a column's value.
func (r *row) Prop(p *plan.Prop) schema.Value {
	if ColumnOf(p) >= len(r.b.Columns) { // a key of JSON that only later rows have
		r.lacks = true
		return schema.Value{}
	}
	c := &r.b.Columns[ColumnOf(p)]
	r.lacks = r.lacks || c.Missing(r.i)
	if v := c.Value(r.i, r.zone); v.Kind != schema.KindText || !c.MeansNull(r.i) {
		return v
	}
	return schema.Value{}
}

// Number is part of scalar.FileRow.
func (r *row) Number() int64 { return r.b.Row[r.i] }

// numbers says whether the row's values in some columns are numbers of JSON or of a workbook.
func (r *row) numbers(columns []int) bool {
	for _, i := range columns {
		if i >= len(r.b.Columns) {
			continue
		}
		if c := &r.b.Columns[i]; !c.Null(r.i) && !c.IsNumber(r.i) {
			return false
		}
	}
	return true
}

// Attr is never called: expressions over a file cannot refer to attributes.
func (r *row) Attr(schema.AttrID) schema.Value { return schema.Value{} }

// ID returns nil: a file's row has no contact.
func (r *row) ID() []byte { return nil }

// Agg fails: a file's row has no events.
func (r *row) Agg(*plan.Agg) (scalar.Value, error) { return scalar.Value{}, errNotInFiles }

// Did fails: a file's row has no events.
func (r *row) Did(*plan.Did) (bool, error) { return false, errNotInFiles }

// Nth fails: a file's row has no events.
func (r *row) Nth(*plan.Nth) (bool, error) { return false, errNotInFiles }

// sortByRow orders rejected rows as the source has them.
func sortByRow(rows []tabular.RowError) {
	slices.SortStableFunc(rows, func(a, b tabular.RowError) int { return int(a.Row - b.Row) })
}

// FileColumn says what the binder must know of a column before its values are surveyed. The cells of a JSON column may
// differ in type from row to row: in expressions they are texts, which are read as what is needed there.
func FileColumn(c *tabular.Column) names.Column {
	if c.Unsupported != "" {
		return names.Column{Name: c.Name, Unreadable: c.Unsupported}
	}
	return names.Column{
		Name:        c.Name,
		Type:        c.Type,
		Text:        c.Untyped,
		Empty:       c.Untyped && !c.Filled && !c.HasObjects,
		OnlyObjects: c.HasObjects && !c.Filled,
		Keyed:       c.Kinds != nil,
	}
}
