package relational

import (
	"errors"
	"slices"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/fastpath"
)

// Choice says whether a statement is one plan of the shards, or needs operators. It is made once, before anything runs, and in the same way
// for a query, a subselect and a write.
type Choice struct {
	obstacle error // why the statement is not one plan; nil if it is
}

// Choose binds a statement as one plan, if that applies to it. Its error is a mistake that operators could not mend either.
func Choose[P any](stmt ast.Stmt, bindOnePlan func() (P, error)) (onePlan P, _ Choice, _ error) {
	bound, err := bindOnePlan()
	switch {
	case isObstacle(stmt, err):
		return onePlan, Choice{obstacle: err}, nil
	case err != nil:
		return onePlan, Choice{}, err
	case isRewritten(stmt) && !fastpath.On(fastpath.Unnest):
		return onePlan, Choice{obstacle: errors.ErrUnsupported}, nil
	}
	return bound, Choice{}, nil
}

// NeedsOperators says that one plan does not apply.
func (c Choice) NeedsOperators() bool { return c.obstacle != nil }

// Reword returns the error to report for one of planning the operators, which may be nil. If both ways have found a mistake, the binder of
// one table knows better what was meant.
func (c Choice) Reword(err error) error {
	if missing, ok := errors.AsType[*diag.Error](err); ok && missing.Reason == diag.NoTable { // the binder may have taken it for an event
		return err
	}
	if isMistake(err) && isMistake(c.obstacle) && !bind.NeedsGeneralLayer(c.obstacle) {
		return c.obstacle
	}
	return err
}

// isObstacle says whether an error of the binder, which may be nil, only shows that one plan does not apply. The rewriting of joins and
// subselects looks at no types, so it applies only if its result binds.
func isObstacle(stmt ast.Stmt, err error) bool {
	return bind.NeedsGeneralLayer(err) || isMistake(err) && (isRewritten(stmt) || namesItsTable(stmt))
}

// namesItsTable says whether a statement is a COUNT with a name such as contacts.age, which only a SELECT resolves.
func namesItsTable(stmt ast.Stmt) (names bool) {
	if _, isCount := stmt.(*ast.Count); isCount {
		walkAll(stmt, func(x ast.Expr) {
			n, isName := x.(*ast.Name)
			names = names || isName && len(n.Parts) > 1 && n.Parts[0].Name == bind.ContactsTable
		})
	}
	return names
}

// isRewritten says whether a statement has a join or a subselect.
func isRewritten(stmt ast.Stmt) bool {
	return slices.ContainsFunc(ast.Selects(stmt), func(s *ast.Select) bool { return s != stmt || s.Source != nil && s.Source.Join != nil })
}

func isMistake(err error) bool {
	e, ok := errors.AsType[*diag.Error](err)
	return ok && (e.Code == diag.Name || e.Code == diag.Type || e.Code == diag.Invalid || e.Code == diag.Syntax)
}
