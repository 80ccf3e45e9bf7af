package load

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/musterdb/muster/engine/ingest"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/print"
	"github.com/musterdb/muster/storage/schema"
)

// This file writes the declarations that a strict load lacks.

func quotedName(name string) string { return print.Name(ast.Ident{Name: name, Quoted: true}) }

// undeclaredColumns returns what a dry run has inferred of the columns and their types.
func (l *loader) undeclaredColumns() (points []strictPoint) {
	rows := l.mapping.rows
	created, widened := rows.Drafted()
	if n := l.pointOfNewFields(created); n != nil {
		points = append(points, *n)
	}
	for _, field := range widened {
		text := fmt.Sprintf("%s would become %s", phrase.Name(field.Name), field.Type)
		if field.Reason != "" {
			text += ": " + field.Reason
		}
		remedy := script(ingest.Retype(rows.Schema(), l.Stmt.Target.Name, field.Name, field.Type))
		if rows.Plan().Table != nil {
			remedy = l.remedyForLookup()
		}
		points = append(points, strictPoint{text, remedy})
	}
	return points
}

// script joins statements that are one remedy.
func script(statements []string) string { return strings.Join(statements, ";\n    ") + ";" }

func (l *loader) remedyForLookup() string {
	stmt := *l.Stmt
	stmt.Options = slices.DeleteFunc(slices.Clone(stmt.Options), func(o ast.Option) bool { return o.Key.Name == ast.OptionStrict })
	return l.asAdvice(&stmt) + "; -- once, because only a load without strict widens a column of a look-up"
}

// pointOfNewFields returns nil if the base has the target and all its fields. The types stay inferred, since one file cannot show
// what later ones need: a value that would change in them then stops the load.
func (l *loader) pointOfNewFields(created []ingest.Typed) *strictPoint {
	sch := l.mapping.rows.Schema()
	var fields, attributes, markings []string
	for _, field := range created {
		typed := quotedName(field.Name) + " " + field.Type.String()
		fields = append(fields, typed)
		if field.Type.Kind == schema.KindKey { // it cannot widen
			attributes = append(attributes, "CREATE ATTRIBUTE "+typed)
			continue
		}
		attributes = append(attributes, "CREATE ATTRIBUTE "+typed+" WITH (inferred)")
		markings = append(markings, ingest.MarkInferred(sch, l.Stmt.Target.Name, field.Name))
	}
	target := quotedName(l.Stmt.Target.Name)
	list := ""
	if len(fields) > 0 {
		list = " (" + strings.Join(fields, ", ") + ")"
	}
	withMarkings := func(statement string) string { return script(append([]string{statement}, markings...)) }
	text := "the rows have new columns; a mapping such as (*, name = NULL) leaves one out" + l.noteOnLackingFields()
	var remedy string
	switch event, exists := sch.Event(l.Stmt.Target.Name); {
	case l.hasEvents && !exists:
		text = "there is no event " + target
		remedy = withMarkings("CREATE EVENT " + target + list)
	case len(fields) == 0:
		return nil
	case l.newLookup != nil:
		text = "there is no look-up " + target
		remedy = "CREATE LOOKUP " + target + list + " KEY " + quotedName(l.newLookup.Key) + " WITH (inferred);"
	case l.hasEvents:
		remedy = withMarkings("ALTER EVENT " + target + " ADD" + list)
	case exists && event.Object:
		remedy = withMarkings("ALTER OBJECT " + target + " ADD" + list)
	case l.Stmt.Target.Name == bind.ContactsTable:
		remedy = script(attributes)
	default:
		remedy = withMarkings("ALTER LOOKUP " + target + " ADD" + list)
	}
	return &strictPoint{text, remedy}
}

// noteOnLackingFields names the target's fields for which the rows have no column, since a new column may be one of them renamed. It
// names all of them, because the one that matters may come after those that other jobs fill.
func (l *loader) noteOnLackingFields() string {
	plan := l.mapping.rows.Plan()
	if plan == nil {
		return ""
	}
	absent := l.absentKeys()
	var lacking []string
	for _, field := range slices.Sorted(maps.Keys(formsOf(l.mapping.rows.Schema(), l.Stmt.Target.Name))) {
		readsAbsent := slices.ContainsFunc(columnsIn(assigned(field, l.Stmt)), func(key string) bool { return slices.Contains(absent, key) })
		if readsAbsent || !fills(plan, field) && !assigns(l.Stmt, field) {
			lacking = append(lacking, phrase.Name(field))
		}
	}
	if len(lacking) == 0 {
		return ""
	}
	return "\n    -- they have no column for " + strings.Join(lacking, ", ") +
		"; if that was renamed, map it with (*, old = new) instead, or it gets no more values"
}
