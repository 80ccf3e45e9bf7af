package api

import (
	"slices"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
)

// opens / sends < 0.1 is about a ratio in Muster's dialect. In PostgreSQL's the quotient is whole, so the condition holds for nearly
// everybody. A SELECT over PostgreSQL's protocol surely means the latter. A COUNT or a definition may mean either, and a DELETE must not
// guess. So while nobody has chosen a dialect, these refuse a division of integers.

// choosesByCondition says whether a statement is a DELETE FROM, or a query that only Muster's language has.
func choosesByCondition(stmt ast.Stmt) bool {
	if explain, ok := stmt.(*ast.Explain); ok {
		stmt = explain.Stmt
	}
	switch stmt.(type) {
	case *ast.Count, *ast.Overlap, *ast.Funnel, *ast.Affinity, *ast.DeleteContacts, *ast.DeleteEvents:
		return true
	}
	return false
}

// refuseDivisionInCondition is the bind.Options.OnIntegerDivision of such a statement. RETURNING chooses no rows, and may divide.
func (x *execution) refuseDivisionInCondition(division *ast.Binary) error {
	holdsIt := func(item ast.Item) bool { return item.X != nil && isAbout(item.X)(diag.Warning{Span: division.OpAt}) }
	if returning := ast.ReturningOf(x.tree.stmt); returning != nil && slices.ContainsFunc(returning.Items, holdsIt) {
		return nil
	}
	return bind.AmbiguousDivision(x.req.Text, division)
}

// divisionAt returns the division that a statement has at a place, or nil.
func divisionAt(stmt ast.Stmt, at diag.Span) (found *ast.Binary) {
	for _, root := range ast.Expressions(stmt) {
		ast.Walk(root, func(x ast.Expr) bool {
			if b, ok := x.(*ast.Binary); ok && b.Op == ast.OpDiv && b.Span() == at {
				found = b
			}
			return found == nil
		})
	}
	return found
}
