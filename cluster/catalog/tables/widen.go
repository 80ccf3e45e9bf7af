package tables

import (
	"fmt"
	"slices"
	"strconv"

	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/storage/schema"
)

// HasTypes says whether the rows are stored in the types of some columns.
func (t *Table) HasTypes(columns []schema.Column) bool {
	return slices.EqualFunc(t.types, columns, func(typ schema.Type, c schema.Column) bool { return typ == c.Type })
}

// Converted returns the rows in the types of some columns, which may be more or fewer. A value that does not fit becomes null, and
// is also an error.
func (t *Table) Converted(columns []schema.Column, zone *calendar.Zone, version uint64) (_ *Table, misfit error) {
	next := New(columns, version)
	e := next.rows().Edit()
	cells := make([]schema.Value, max(len(columns), len(t.types)))
	r := t.rows()
	for old := range r.all {
		key := r.key(old)
		r.readCells(old, cells)
		for i := range columns {
			if err := convert(&cells[i], &columns[i], zone, key); err != nil {
				misfit = err
			}
		}
		converted := newRow(key, cells[:len(columns)])
		if len(converted) > schema.MaxTableRow {
			misfit = TooLongError{key, len(converted)}
		}
		e.put(converted)
	}
	next.stored.Store(e.Done())
	next.SettleIfLarge()
	return next, misfit
}

// Convert gives the cells of an Extended change the types that their columns have by now.
func (c *Change) Convert(columns []schema.Column, zone *calendar.Zone) error {
	for _, r := range c.Rows {
		for i := range r.Cells {
			cell := &r.Cells[i]
			if cell.Column >= len(columns) { // Apply refuses it
				continue
			}
			if err := convert(&cell.Value, &columns[cell.Column], zone, r.Key); err != nil {
				return err
			}
		}
	}
	return nil
}

func convert(v *schema.Value, column *schema.Column, zone *calendar.Zone, key string) error {
	to := column.Type
	if v.Null() || v.Type() == to {
		return nil
	}
	converted, fits := scalar.Convert(respelt(*v, column), to, zone, false)
	if !fits {
		*v = schema.Value{}
		return fmt.Errorf("the row %q: %w, %v", key, ErrOverflow, to)
	}
	*v = converted
	return nil
}

// respelt translates a BOOL to the column's word for it, and back for a reader that still has the schema from before the widening.
func respelt(v schema.Value, column *schema.Column) schema.Value {
	words := column.Form.Words
	switch {
	case words == schema.Words{}:
	case v.Kind == schema.KindBool:
		return schema.Value{Kind: schema.KindText, S: words.Of(v.I != 0)}
	case column.Type.Kind == schema.KindBool && (v.S == words.True || v.S == words.False):
		v.S = strconv.FormatBool(v.S == words.True)
	}
	return v
}
