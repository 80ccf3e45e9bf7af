package views

import (
	"cmp"
	"slices"
	"strings"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/lex"
	"github.com/musterdb/muster/query/print"
)

// Renamed returns a text in which each table that is one view has another name. tree is what the text was parsed to. The rest of the
// text stays as it is, and keeps its meaning: where the table's name matters, the old one becomes its alias.
func Renamed(text string, tree ast.Stmt, from, to string) string {
	type edit struct {
		at   ast.Span
		text string
	}
	var edits []edit
	needsAlias := qualifies(tree, from) || qualifies(tree, to) || hasTable(tree, to)
	var w walker
	w.visit = func(table *ast.Source) {
		if table.Table.Name != from {
			return
		}
		e := edit{table.Table.At, Spelling(to)}
		if table.Schema == nil && slices.Contains(w.with, to) {
			e.text = ast.PublicSchema + "." + e.text
		}
		switch {
		case table.Alias == nil && needsAlias:
			e.text += " AS " + Spelling(from)
		case table.Alias != nil && table.Alias.Name == to && len(table.Columns) == 0: // an earlier rename has added it
			e.at = e.at.To(table.Alias.At)
		}
		edits = append(edits, e)
	}
	w.statement(tree)
	// The parser puts some parts of a text into its tree twice.
	slices.SortFunc(edits, func(a, b edit) int { return cmp.Compare(b.at.Start, a.at.Start) })
	for _, e := range slices.Compact(edits) {
		text = text[:e.at.Start] + e.text + text[e.at.End:]
	}
	return text
}

// Spelling returns a name as both dialects read it.
func Spelling(name string) string {
	if name != strings.ToLower(name) {
		return lex.Quote(name, '"')
	}
	return print.Name(ast.Ident{Name: name, Quoted: true})
}

// qualifies says whether a name stands before a column or a star.
func qualifies(tree ast.Stmt, name string) (found bool) {
	isName := func(n ast.Ident) bool { return n.Name == name }
	for _, q := range ast.Selects(tree) {
		found = found || slices.ContainsFunc(q.Items, func(i ast.Item) bool { return i.Of != nil && isName(*i.Of) })
	}
	for _, root := range ast.Expressions(tree) {
		ast.Walk(root, func(x ast.Expr) bool {
			if total, ok := x.(*ast.Aggregate); ok {
				x = total.Argument()
			}
			n, ok := x.(*ast.Name)
			found = found || ok && slices.ContainsFunc(n.Parts[:len(n.Parts)-1], isName)
			return !found
		})
	}
	return found
}

// hasTable says whether some table of a statement is known by a name.
func hasTable(tree ast.Stmt, name string) bool {
	var has func(*ast.Source) bool
	has = func(s *ast.Source) bool {
		if s == nil {
			return false
		}
		if s.Join != nil {
			return has(s.Join.Left) || has(s.Join.Right)
		}
		known := cmp.Or(s.Alias, s.Table)
		return known != nil && known.Name == name
	}
	return slices.ContainsFunc(ast.Selects(tree), func(q *ast.Select) bool { return has(q.Input()) })
}
