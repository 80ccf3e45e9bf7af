package load

import (
	"slices"

	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/storage/schema"
)

// A header shows whether a column is empty or gone. JSON has none, so a key that no row has may be either: a load warns of it, and a
// strict one stops unless it accepts empty columns.

// optionalKeys returns the keys that the mapping reads only for existing fields which identify no row. Any other key that no row has
// is taken for a mistake.
func (l *loader) optionalKeys(sch *schema.Schema) []string {
	fields := formsOf(sch, l.Stmt.Target.Name)
	if event, exists := sch.Event(l.Stmt.Target.Name); exists && event.Object {
		delete(fields, schema.ObjectID)
	} else if exists {
		id, _ := event.PropByID(event.IDProp)
		delete(fields, id.Name)
	}
	needed := *l.Stmt
	needed.Map = slices.DeleteFunc(slices.Clone(needed.Map), func(a ast.Assign) bool {
		name := ast.Dotted(a.Name.Parts)
		_, exists := fields[name]
		return exists && !l.replace.IsKey(name)
	})
	neededKeys := columnsRead(&needed)
	return slices.DeleteFunc(columnsIn(l.Stmt.Map), func(key string) bool { return slices.Contains(neededKeys, key) })
}

func (l *loader) noteMetKeys(batch *tabular.Batch) {
	for _, name := range l.mapping.options.Keys {
		column, exists := batch.Column(name)
		for row := 0; exists && row < batch.Rows && !slices.Contains(l.metKeys, name); row++ {
			if !column.Missing(row) {
				l.metKeys = append(l.metKeys, name)
			}
		}
	}
}

// absentKeys returns the columns that the statement names, and that all rows lack.
func (l *loader) absentKeys() []string {
	if l.report.read == 0 {
		return nil
	}
	return slices.DeleteFunc(l.reader.Unfilled(l.mapping.options.Keys), func(name string) bool { return slices.Contains(l.metKeys, name) })
}

// noteUnfilled reports the columns that the statement names, and that have no value.
func (l *loader) noteUnfilled() {
	absent := l.absentKeys()
	for _, name := range l.reader.Unfilled(l.mapping.options.Keys) {
		notice := tabular.Notice{Topic: tabular.Outcome, Text: "no row of the file has a value for " + phrase.Name(name)}
		if slices.Contains(absent, name) {
			notice.Topic = tabular.TopicEmptyColumns
			notice.Text += ", or even that key; it may be optional, or have been renamed or dropped"
		}
		l.report.notes = append(l.report.notes, notice)
	}
}
