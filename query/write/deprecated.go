package write

import (
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/storage/schema"
)

// Footprint bounds the cells that an update can change. Only an update that may read a column which it sets has one.
//
// Deprecated: Updates need not wait for each other; see [Target.Checked].
type Footprint struct {
	base     schema.BaseID
	table    string
	assigned map[string]bool
}

// Overlaps says whether two updates may set the same column of the same row.
func (f *Footprint) Overlaps(other *Footprint) bool {
	for column, isSet := range f.assigned {
		if isSet && other.assigned[column] {
			return f.base == other.base && f.table == other.table
		}
	}
	return false
}

// Footprint returns that of an UPDATE of the table, or nil.
//
// Deprecated: Use [Target.Checked].
func (t *Target) Footprint(s *ast.Update, _ map[string]schema.Value) *Footprint {
	if !t.ReadsWhatItSets(s) {
		return nil
	}
	return &Footprint{base: t.Schema.Base, table: t.name.Name, assigned: incrementsOf(s, t.Schema, t.Key()).assigned}
}

// ConflictFootprint returns the Footprint of DO UPDATE, or nil.
//
// Deprecated: Use [Target.Checked].
func (p *InsertPlan) ConflictFootprint([][]schema.Value) *Footprint {
	return p.Footprint(p.ConflictClause(), nil)
}

// ConflictUpdate is ConflictRows for only those rows that meet the condition of DO UPDATE.
//
// Deprecated: Use [InsertPlan.ConflictRows], which tells a row that fails the condition from one that is missing.
func (p *InsertPlan) ConflictUpdate(rows [][]schema.Value, params map[string]schema.Value) (*KeyedUpdate, error) {
	update, condition, err := p.conflictJoin(rows, params)
	if err == nil && condition != nil {
		update.Rows.Where = both(update.Rows.Where, condition)
	}
	return update, err
}
