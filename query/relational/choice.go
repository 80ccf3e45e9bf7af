package relational

import (
	"errors"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/fastpath"
	"github.com/musterdb/muster/query/internal/oneplan"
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
	case oneplan.IsObstacle(stmt, err):
		return onePlan, Choice{obstacle: err}, nil
	case err != nil:
		return onePlan, Choice{}, err
	case oneplan.IsRewritten(stmt) && !fastpath.On(fastpath.Unnest):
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
	if oneplan.IsMistake(err) && oneplan.IsMistake(c.obstacle) && !bind.NeedsGeneralLayer(c.obstacle) {
		return c.obstacle
	}
	return err
}
