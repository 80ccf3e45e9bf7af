package load

import (
	"fmt"
	"slices"
	"strings"

	"github.com/musterdb/muster/engine/ingest"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/print"
)

// schemaNotes returns the report's lines about renamed, new and widened columns.
func (m *mapping) schemaNotes() []tabular.Notice {
	var lines []tabular.Notice
	r := m.rows.Report()
	if len(r.Renamed) > 0 {
		into := make([]string, len(r.Renamed))
		for i, to := range r.Renamed {
			into[i] = phrase.Name(to.Column) + " into " + phrase.Name(to.Name)
		}
		lines = append(lines, tabular.Notice{Code: tabular.NoticeRenamedColumns, Text: "columns in other letters: " + strings.Join(into, ", ")})
	}
	if len(r.New) > 0 {
		lines = append(lines, tabular.Notice{Code: tabular.NoticeNewColumns, Text: "new" + m.owner() + ": " + m.describeFields(r.New)})
	}
	for _, w := range r.Widened {
		line := fmt.Sprintf("%s%s is %s now, which its values need", phrase.Name(w.Name), m.owner(), w.Type)
		if w.Reason != "" {
			line += ": " + w.Reason
		}
		lines = append(lines, tabular.Notice{Text: line})
	}
	return append(lines, r.Notices...)
}

// describeFields lists fields with their types, and the reasons for surprising ones.
func (m *mapping) describeFields(names []ingest.Typed) string {
	const most = 40
	texts := make([]string, 0, min(len(names), most+1))
	for i, n := range names {
		if i == most {
			texts = append(texts, fmt.Sprintf("and %d more", len(names)-most))
			break
		}
		text := phrase.Name(n.Name) + " " + n.Type.String()
		if n.Reason != "" {
			text += " (" + n.Reason + ")"
		}
		texts = append(texts, text+m.caseVariantNote(n.Name))
	}
	return strings.Join(texts, ", ")
}

// caseVariantNote mentions an attribute that differs from the new one only in case, since one of them may be a mistake.
func (m *mapping) caseVariantNote(name string) string {
	if m.owner() != "" {
		return ""
	}
	for _, a := range m.rows.Schema().Attrs {
		if a.Name != name && strings.EqualFold(a.Name, name) {
			return " beside " + phrase.Name(a.Name)
		}
	}
	return ""
}

// owner names what the new names belong to, if it is not the contacts.
func (m *mapping) owner() string {
	if m.stmt.Target.Name == bind.ContactsTable {
		return ""
	}
	return " of " + print.Name(m.stmt.Target)
}

// replacedColumns returns the names that a list with * gives another value, without using their own columns: these are not read.
func replacedColumns(stmt *ast.CopyFrom) (names []string) {
	used := columnsRead(stmt)
	for _, a := range stmt.Map {
		if name := ast.Dotted(a.Name.Parts); !slices.Contains(used, name) {
			names = append(names, name)
		}
	}
	return names
}

// columnsRead returns the columns that a COPY names.
func columnsRead(stmt *ast.CopyFrom) []string { return columnsIn(expressionsOf(stmt)) }

// expressionsOf returns the list of a COPY, with its WHERE and the column of its option time as assignments to nothing.
func expressionsOf(stmt *ast.CopyFrom) []ast.Assign {
	list := slices.Clip(stmt.Map)
	if stmt.Where != nil {
		list = append(list, ast.Assign{X: stmt.Where})
	}
	if column := stmt.TimeColumn(); column != nil {
		list = append(list, ast.Assign{X: column})
	}
	return list
}
