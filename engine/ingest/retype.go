package ingest

import (
	"fmt"
	"slices"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/print"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/schema"
)

// A declared type never widens, and converts whatever it can: it stores TRY10 as 10. The statements that a load advises therefore
// leave a type inferred unless the user has chosen it.

// Retype returns the statements that give a target's field a wider type.
func Retype(sch *schema.Schema, target, name string, t schema.Type) []string {
	statements := []string{write.Retype(sch, target, name, t)}
	keepsAnyCell := t.Kind == schema.KindText || t.Kind == schema.KindSet
	if !keepsAnyCell && isInferred(sch, target, name) {
		statements = append(statements, MarkInferred(sch, target, name))
	}
	return statements
}

// isInferredColumn is also true of a column that the look-up has yet to gain.
func isInferredColumn(t *schema.Table, name string) bool {
	i := slices.IndexFunc(t.Columns, func(c schema.Column) bool { return c.Name == name })
	return i < 0 || t.IsInferred(i)
}

// isInferred is false for the columns of a look-up, whose types no statement alters.
func isInferred(sch *schema.Schema, target, name string) bool {
	if event, isEvent := sch.Event(target); isEvent {
		prop, _ := event.Prop(name)
		return prop.Inferred
	}
	attr, _ := sch.Attr(name)
	return target == bind.ContactsTable && attr.Inferred
}

// MarkInferred returns the statement that lets the type of an attribute or a property widen. The event type may not exist yet.
func MarkInferred(sch *schema.Schema, target, name string) string {
	quoted := func(name string) string { return print.Name(ast.Ident{Name: name, Quoted: true}) }
	owner := "EVENT " + quoted(target)
	if event, exists := sch.Event(target); exists && event.Object {
		owner = "OBJECT " + quoted(target)
	} else if target == bind.ContactsTable {
		owner = "ATTRIBUTE"
	} else if _, isLookup := sch.Table(target, false); isLookup && !exists {
		owner = "LOOKUP " + quoted(target)
	}
	return fmt.Sprintf("ALTER %s %s WITH (inferred)", owner, quoted(name))
}
