package source

import (
	"math/bits"
	"slices"
	"strings"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/storage/change"
)

// A null creates no attribute, since it has no type. It must still keep out an older value that arrives later and creates one. So the
// shards are told of such nulls by name (change.Messages.Nulls).

// nullsOf returns change.Messages.Nulls for some rows. namesAt returns the attributes of one.
func (w *Writer) nullsOf(rows int, namesAt func(row int) []string) (nulls change.Strings) {
	if w.node.Catalog().ClusterVersion() < catalog.VersionOfSafeDefaults {
		return nulls
	}
	var hashes []byte
	for i := range rows {
		names := namesAt(i)
		if len(names) == 0 && nulls.Len() == 0 { // the usual case
			continue
		}
		for nulls.Len() < i {
			nulls.Append(nil)
		}
		hashes = hashes[:0]
		for _, name := range names[:min(len(names), change.MaxNulls)] {
			hashes = change.AppendNull(hashes, name)
		}
		nulls.Append(hashes)
	}
	return nulls
}

// nestedOf returns change.Messages.Nested for the rows of contacts.
func (w *Writer) nestedOf(contacts *table) (nested []change.NestedAttr) {
	if w.node.Catalog().ClusterVersion() < catalog.VersionOfSafeDefaults {
		return nil
	}
	for _, name := range contacts.names {
		f := contacts.fields[name]
		for rest := f.objects; rest != 0 && f.id != 0 && len(nested) < change.MaxNested; rest &= rest - 1 {
			nested = append(nested, change.NestedAttr{Attr: f.id, ObjectBytes: uint32(bits.TrailingZeros64(rest))})
		}
	}
	return nested
}

// absentNulls returns the attributes that a row clears, and that the schema lacks.
func absentNulls(r *Row) (names []string) {
	for k := r.KnownTraits; k < len(r.Cells); k++ {
		if c := &r.Cells[k]; c.Kind == CellNull && c.field.id == 0 {
			names = append(names, c.Name)
		}
	}
	return names
}

// noteAbsentNulls sets row.absentNulls for the rows of a batch. Only an attribute that is mapped directly to a key is cleared by a null.
func (m *mapping) noteAbsentNulls(rows []row, batch *tabular.Batch) {
	if m.spec.stmt.Target.Name != bind.ContactsTable {
		return
	}
	note := func(attribute string, column *tabular.Column) {
		if _, exists := m.sch.Attr(attribute); exists {
			return
		}
		for i, number := range batch.Row {
			if r := &rows[number-1]; column.Null(i) && !column.Missing(i) {
				r.absentNulls = append(r.absentNulls, attribute)
			}
		}
	}
	for _, a := range m.spec.stmt.Map {
		if key, isDirect := a.X.(*ast.Name); isDirect {
			if column, known := batch.Column(ast.Dotted(key.Parts)); known {
				note(ast.Dotted(a.Name.Parts), column)
			}
		}
	}
	named := keysOf(m.spec.stmt)
	for i := 0; i < len(batch.Columns) && takesAll(m.spec.stmt); i++ {
		if column := &batch.Columns[i]; !slices.Contains(named, column.Name) && !isOfOrigin(column.Name) {
			note(strings.Clone(column.Name), column)
		}
	}
}
