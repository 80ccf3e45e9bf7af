package load

import (
	"slices"
	"strings"

	"github.com/musterdb/muster/engine/ingest"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// clearAbsentKeys treats each cell of a json column as complete: stored keys that it lacks become null. This applies only if the
// statement takes all columns and overwrites. m may be nil.
func (m *missingRows) clearAbsentKeys(mapped *ingest.Result, from *ingest.Import) {
	if m == nil || mapped.Rows == 0 || len(m.options.Dialect.JSON) == 0 {
		return
	}
	p := from.Plan()
	if !keepsAllNames(m.Stmt) || p.OnlyEmpty || p.SkipEmpty || p.AddToSets {
		return
	}
	clearKey := func(columns *[]change.Column, id uint32, name string, typ schema.Type) {
		isWithin := func(cell string) bool { return strings.HasPrefix(strings.ToLower(name), strings.ToLower(cell)+".") }
		if slices.ContainsFunc(m.options.Dialect.JSON, isWithin) {
			*columns = withNulls(*columns, id, typ, mapped.Rows)
		}
	}
	switch rows := mapped.Part.(type) {
	case *change.Upsert:
		for _, a := range from.Schema().Attrs {
			clearKey(&rows.Cols, uint32(a.ID), a.Name, a.Type)
		}
	case *change.Objects:
		for _, prop := range p.Event.Props {
			clearKey(&rows.Props, uint32(prop.ID), prop.Name, prop.Type)
		}
	default:
		for i, c := range p.Table.Columns {
			clearKey(&mapped.Lookup.Columns, uint32(i), c.Name, c.Type)
		}
	}
}

// withNulls makes the column with the given id write null wherever it would skip, adding the column if it is absent.
func withNulls(columns []change.Column, id uint32, typ schema.Type, rows int) []change.Column {
	i := slices.IndexFunc(columns, func(c change.Column) bool { return c.ID == id })
	if i < 0 {
		var nulls change.Rows
		for range rows {
			nulls.Begin()
			nulls.Put(id, typ, change.OpNull, schema.Value{})
		}
		return slices.Concat(columns, nulls.Columns())
	}
	ops := slices.Clone(columns[i].Ops) // columns may share them
	for row, op := range ops {
		if op == change.OpSkip {
			ops[row] = change.OpNull
		}
	}
	columns[i].Ops = ops
	return columns
}
