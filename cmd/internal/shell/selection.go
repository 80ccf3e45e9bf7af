package shell

import (
	"cmp"
	"slices"
	"strings"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/query/print"
	"github.com/musterdb/muster/query/write"
)

const contactsTable = "contacts"

// selection is what _ stands for: the rows that the last query chose.
type selection struct {
	table   string   // empty if _ stands for nothing
	rowName string   // what the subqueries of where call the row, after a SELECT
	where   ast.Expr // nil for all rows
}

// selectionOf returns what _ stands for after a SELECT. It is TRUE only after one of all contacts, since a DELETE may follow.
func selectionOf(s *ast.Select) selection {
	from := onlyTable(s)
	if from == nil {
		return selection{}
	}
	out := selection{table: tableOf(from), rowName: cmp.Or(from.Alias, from.Table).Name, where: ownWhere(s)}
	keepsAllContacts := out.table == contactsTable && s.Having == nil && s.Qualify == nil
	if out.where == nil && !keepsAllContacts {
		return selection{}
	}
	return out
}

func tableOf(from *ast.Source) string {
	if from.Members() != nil || strings.EqualFold(from.Table.Name, contactsTable) {
		return contactsTable
	}
	return from.Table.Name
}

// at returns the condition for the _ at some place of a statement.
func (s selection) at(place ast.Span, text string, dialect ast.Dialect) (string, error) {
	if s.table == "" {
		return "", diag.New(diag.Name, place, "there is no condition that _ could stand for").
			WithHint("_ is the condition of the last COUNT or SELECT, if that has a WHERE on one table, without a join or WITH: ask one first").In(text)
	}
	if dialect == ast.PostgreSQL && !readsBack(condition(s.where), dialect) {
		return "", diag.New(diag.Invalid, place, "_ cannot repeat the last condition exactly in the dialect postgresql").WithHint("write it out").In(text)
	}
	from := tableAt(place, text, dialect)
	// DID and IN SEGMENT ask about the contact in any table.
	fitsAnyTable := s.table == contactsTable && !hasColumn(s.where, func(*ast.Name) bool { return true })
	switch {
	case from != nil && tableOf(from) == s.table:
		return condition(s.calling(*cmp.Or(from.Alias, from.Table))), nil
	case from == nil || fitsAnyTable:
		return condition(s.where), nil
	}
	return "", diag.New(diag.Name, place, "_ is a condition on %s, not on %s", s.table, tableOf(from)).
		WithHint("if it is meant for both, write it out: %s", condition(s.where)).In(text)
}

// readsBack says whether a printed condition has its tree in a dialect. It has Muster's names of types, such as DECIMAL(2).
func readsBack(printed string, dialect ast.Dialect) bool {
	x, err := parse.ConditionIn(printed, dialect)
	return err == nil && print.Expr(x) == printed
}

// calling returns the condition with another name for the row in its subqueries, unless a table of theirs may have either name.
func (s selection) calling(row ast.Ident) ast.Expr {
	for _, q := range ast.Selects(&ast.Count{Where: s.where}) {
		if hasTableNamed(q.Input(), s.rowName, row.Name) {
			return s.where
		}
	}
	return ast.Rewrite(s.where, func(x ast.Expr) ast.Expr {
		if n, ok := x.(*ast.Name); ok && len(n.Parts) > 1 && n.Parts[0].Name == s.rowName {
			return &ast.Name{Parts: append([]ast.Ident{row}, n.Parts[1:]...)}
		}
		return nil
	})
}

func hasTableNamed(from *ast.Source, names ...string) bool {
	if from == nil {
		return false
	}
	if from.Join != nil {
		return hasTableNamed(from.Join.Left, names...) || hasTableNamed(from.Join.Right, names...)
	}
	name := cmp.Or(from.Alias, from.Table, from.Function)
	return name != nil && slices.Contains(names, name.Name)
}

// tableAt returns the table whose column a name at some place of a statement would be. It is nil in a join, and inside DID and its kind.
func tableAt(place ast.Span, text string, dialect ast.Dialect) *ast.Source {
	stmt, _, err := parse.StatementIn(text, dialect)
	if err != nil {
		return nil
	}
	if explain, ok := stmt.(*ast.Explain); ok {
		stmt = explain.Stmt
	}
	isHere := func(x ast.Expr) bool {
		return hasColumn(x, func(n *ast.Name) bool { return n.Span() == place })
	}
	for _, q := range ast.Selects(stmt) {
		if slices.ContainsFunc(q.Clauses(), isHere) {
			return storedTable(q, stmt)
		}
	}
	if ast.JoinedTo(stmt) != nil || !slices.ContainsFunc(ast.Expressions(stmt), isHere) {
		return nil
	}
	switch stmt.(type) {
	case *ast.Count, *ast.CreateSegment, *ast.CreateWaterfall, *ast.CreateCampaign, *ast.AlterCampaign, *ast.TrackContacts, *ast.ExplainContact:
		return &ast.Source{Table: &ast.Ident{Name: contactsTable}}
	}
	return write.ChangedRows(stmt).Input()
}

// storedTable is onlyTable for a SELECT within a statement, whose table may be that of an outer WITH.
func storedTable(q *ast.Select, stmt ast.Stmt) *ast.Source {
	if slices.ContainsFunc(ast.Selects(stmt), func(outer *ast.Select) bool { return len(outer.With) > 0 }) {
		return nil
	}
	return onlyTable(q)
}

func hasColumn(x ast.Expr, matches func(*ast.Name) bool) (found bool) {
	ast.ReplaceColumns(x, func(n *ast.Name, _ bool) ast.Expr {
		found = found || matches(n)
		return nil
	})
	return found
}
