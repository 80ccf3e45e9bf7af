package answer

import (
	"context"
	"errors"

	"github.com/musterdb/muster/engine/scalar/exact"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/plan"
)

// DefaultBudget is the memory in bytes that a statement may hold in one place, a shard or a merger, beyond its scratch,
// unless SetBudget says otherwise: rows to be sorted, events gathered by contact.
const DefaultBudget = 256 << 20

// BudgetOf returns DefaultBudget, or the lower one that a plan has.
func BudgetOf(q *plan.Query) int64 {
	if q.MaxBytes > 0 {
		return min(q.MaxBytes, DefaultBudget)
	}
	return DefaultBudget
}

// Failure gives every error the one form that the doors render.
func Failure(err error) error {
	var d *diag.Error
	switch {
	case err == nil:
		return nil
	case errors.As(err, &d):
		return d
	case errors.Is(err, context.Canceled):
		return diag.New(diag.Canceled, diag.Span{}, "the statement was canceled")
	case errors.Is(err, context.DeadlineExceeded):
		return diag.New(diag.Limit, diag.Span{}, "the statement ran out of time")
	case errors.Is(err, exact.ErrOverflow):
		return diag.New(diag.Overflow, diag.Span{}, "%v", err)
	}
	return diag.New(diag.Invalid, diag.Span{}, "%v", err)
}
