package load

import (
	"slices"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/storage/schema"
)

// A header shows whether a column is empty or gone. JSON has none, so a key that no row has may be either: a load warns of it, and a
// strict one stops unless it accepts empty columns.

// optionalKeys returns the keys whose absence can neither change a stored value nor double an event. Any other key that no row has is
// taken for a mistake.
func (l *loader) optionalKeys(sch *schema.Schema) []string {
	event, exists := sch.Event(l.Stmt.Target.Name)
	if l.replace.Replaces() || l.replace.IdentifiesByValues() && exists && !event.HasID {
		return nil
	}
	fields := formsOf(sch, l.Stmt.Target.Name)
	if exists && event.Object {
		delete(fields, schema.ObjectID)
	}
	for _, name := range l.eventIdentifiers(sch) {
		delete(fields, name)
	}
	needed := *l.Stmt
	needed.Map = slices.DeleteFunc(slices.Clone(needed.Map), func(a ast.Assign) bool {
		_, isOrdinary := fields[ast.Dotted(a.Name.Parts)]
		// An absent key leaves a stored value alone, but an expression may make a value of it, as coalesce does.
		_, isBareKey := a.X.(*ast.Name)
		return isOrdinary && (isBareKey || l.hasEvents)
	})
	neededKeys := columnsRead(&needed)
	return slices.DeleteFunc(columnsIn(l.Stmt.Map), func(key string) bool { return slices.Contains(neededKeys, key) })
}

// absentKeys returns the columns that the statement names, and that all rows lack.
func (l *loader) absentKeys() []string {
	if l.presence.rows == 0 {
		return nil
	}
	return slices.DeleteFunc(l.reader.Unfilled(l.mapping.options.Keys), l.presence.isInSomeRow)
}

// lostFields returns the fields that the mapping fills from absent keys alone, unless the statement accepts that. The reader refuses
// such a key only in a file of one batch, since in a longer one it may come later.
func (l *loader) lostFields() (fields []string) {
	if l.mapping.options.KeysMayLack {
		return nil
	}
	absent := l.absentKeys()
	isPresent := func(key string) bool { return !slices.Contains(absent, key) }
	for _, a := range l.Stmt.Map {
		if keys := columnsIn([]ast.Assign{a}); len(keys) > 0 && !slices.ContainsFunc(keys, isPresent) {
			fields = append(fields, ast.Dotted(a.Name.Parts))
		}
	}
	return fields
}

// noteUnfilled reports the columns that the statement names, and that have no value.
func (l *loader) noteUnfilled() {
	absent := l.absentKeys()
	for _, name := range l.reader.Unfilled(l.mapping.options.Keys) {
		if slices.Contains(absent, name) {
			l.report.note(absentKeyNote(name))
		} else {
			l.report.note("no row of the file has a value for " + phrase.Name(name))
		}
	}
}

func absentKeyNote(key string) string {
	return "no row of the file has a value for " + phrase.Name(key) + ", or even that key; it may be optional, or have been renamed or dropped"
}
