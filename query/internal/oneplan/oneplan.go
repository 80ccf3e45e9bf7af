// Package oneplan tells a statement that is wrong from one that is only no single plan of the shards.
package oneplan

import (
	"errors"
	"slices"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
)

// IsObstacle says whether an error of the binder, which may be nil, only shows that one plan does not apply. The rewriting of joins and
// subselects looks at no types, so it applies only if its result binds.
func IsObstacle(stmt ast.Stmt, err error) bool {
	return bind.NeedsGeneralLayer(err) || IsMistake(err) && (IsRewritten(stmt) || namesItsTable(stmt))
}

// namesItsTable says whether a statement is a COUNT with a name such as contacts.age, which only a SELECT resolves.
func namesItsTable(stmt ast.Stmt) (names bool) {
	if count, isCount := stmt.(*ast.Count); isCount {
		ast.Walk(count.Where, func(x ast.Expr) bool {
			n, isName := x.(*ast.Name)
			names = names || isName && len(n.Parts) > 1 && n.Parts[0].Name == bind.ContactsTable
			return !names
		})
	}
	return names
}

// IsRewritten says whether a statement has a join or a subselect.
func IsRewritten(stmt ast.Stmt) bool {
	return slices.ContainsFunc(ast.Selects(stmt), func(s *ast.Select) bool { return s != stmt || s.Source != nil && s.Source.Join != nil })
}

// IsMistake says whether an error, which may be nil, is one in the text of a statement.
func IsMistake(err error) bool {
	e, ok := errors.AsType[*diag.Error](err)
	return ok && (e.Code == diag.Name || e.Code == diag.Type || e.Code == diag.Invalid || e.Code == diag.Syntax)
}
