package load

import (
	"fmt"
	"strings"

	"github.com/musterdb/muster/engine/ingest"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/print"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/schema"
)

// This file writes the declarations that a strict load lacks.

// inMapping begins a remedy that belongs in the list after the file's name.
const inMapping = "in the mapping (*, …): "

func quotedName(name string) string { return print.Name(ast.Ident{Name: name, Quoted: true}) }

// undeclaredMeanings is diff.Options.Undeclared for a strict load of events, and otherwise nil.
func (l *loader) undeclaredMeanings(sch *schema.Schema) []tabular.Notice {
	if l.strict == nil || !l.hasEvents {
		return nil
	}
	var declared schema.CopyDefaults
	if event, exists := sch.Event(l.Stmt.Target.Name); exists {
		declared = event.Copy
	}
	return l.replace.Undeclared(l.Stmt, declared, l.folderFields())
}

// undeclaredColumns returns what a dry run has inferred of the names and types of the columns.
func (l *loader) undeclaredColumns() (notices []tabular.Notice) {
	rows := l.mapping.rows
	created, widened := rows.Drafted()
	if n := l.noticeOfNewFields(created); n != nil {
		notices = append(notices, *n)
	}
	for _, field := range widened {
		text := fmt.Sprintf("%s would become %s", phrase.Name(field.Name), field.Type)
		if field.Reason != "" {
			text += ": " + field.Reason
		}
		remedy := write.Retype(rows.Schema(), l.Stmt.Target.Name, field.Name, field.Type) + ";"
		if rows.Plan().Table != nil {
			remedy = wayOfLookup
		}
		notices = append(notices, tabular.Notice{Text: text, Remedies: []string{remedy}})
	}
	for _, to := range rows.Report().Renamed {
		notices = append(notices, tabular.Notice{
			Text:     "the column " + phrase.Name(to.Column) + " would be taken for " + phrase.Name(to.Name),
			Remedies: []string{inMapping + quotedName(to.Name) + " = " + quotedName(to.Column)},
		})
	}
	return notices
}

const wayOfLookup = "load the file once without strict -- no statement changes the columns of a look-up"

// noticeOfNewFields returns nil if the base has the target and all its fields.
func (l *loader) noticeOfNewFields(created []ingest.Typed) *tabular.Notice {
	var fields []string
	for _, field := range created {
		fields = append(fields, quotedName(field.Name)+" "+field.Type.String())
	}
	target := quotedName(l.Stmt.Target.Name)
	list := ""
	if len(fields) > 0 {
		list = " (" + strings.Join(fields, ", ") + ")"
	}
	text := "the rows have new columns; a mapping such as (*, name = NULL) leaves one out"
	var remedy string
	switch event, exists := l.mapping.rows.Schema().Event(l.Stmt.Target.Name); {
	case l.hasEvents && !exists:
		text = "there is no event " + target
		remedy = "CREATE EVENT " + target + list + ";"
	case len(fields) == 0:
		return nil
	case l.newLookup != nil:
		text = "there is no look-up " + target
		remedy = "CREATE LOOKUP " + target + list + " KEY " + quotedName(l.newLookup.Key) + ";"
	case l.hasEvents:
		remedy = "ALTER EVENT " + target + " ADD" + list + ";"
	case exists && event.Object:
		remedy = "ALTER OBJECT " + target + " ADD" + list + ";"
	case l.Stmt.Target.Name == bind.ContactsTable:
		remedy = "CREATE ATTRIBUTE " + strings.Join(fields, "; CREATE ATTRIBUTE ") + ";"
	default:
		remedy = wayOfLookup
	}
	return &tabular.Notice{Text: text, Remedies: []string{remedy}}
}
