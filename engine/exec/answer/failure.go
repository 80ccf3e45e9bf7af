package answer

import (
	"context"
	"errors"
	"fmt"

	"github.com/musterdb/muster/engine/exec/gather"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/engine/scalar/exact"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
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

// DefaultGroupBudget is what a table of groups may hold, and what may be held beside it to make its answer.
const DefaultGroupBudget = 1 << 30

// GroupBudgetOf returns DefaultGroupBudget, or the lower one that a plan has.
func GroupBudgetOf(q *plan.Query) int64 {
	if q.MaxBytes > 0 {
		return min(q.MaxBytes, DefaultGroupBudget)
	}
	return DefaultGroupBudget
}

// RowBudget returns what the texts of one row may take. Several rows are under way at once, and each is copied as it leaves.
func RowBudget(q *plan.Query) int64 {
	const least = 4 << 20 // well above the stored texts of a row
	return max(least, BudgetOf(q)/8)
}

// CheckStride refuses a stride whose columns have taken more text than rows within their budget can have.
func CheckStride(q *plan.Query, textBytes int) error {
	if textBytes <= gather.StrideTexts || int64(textBytes-gather.StrideTexts) <= RowBudget(q) {
		return nil
	}
	return diag.New(diag.Limit, diag.Span{}, "the texts of one row take more than %d MiB, which is too much for the statement's %d MiB of memory", RowBudget(q)>>20, BudgetOf(q)>>20).
		WithHint("select fewer long texts at once")
}

// Failure gives every error the one form that the frontends render.
func Failure(err error) error {
	var d *diag.Error
	var misfit *scalar.MisfitError
	var undefined *scalar.UndefinedError
	switch {
	case err == nil:
		return nil
	case errors.As(err, &d):
		return d
	case errors.Is(err, context.Canceled):
		return diag.New(diag.Canceled, diag.Span{}, "the statement was canceled")
	case errors.Is(err, context.DeadlineExceeded):
		return diag.New(diag.Limit, diag.Span{}, "the statement ran out of time")
	case errors.As(err, &misfit):
		return diag.New(diag.Type, diag.Span{}, "%v", misfit).WithSQLState(stateOfMisfit(misfit)).
			WithHint("TRY_CAST makes null of such a value; x IS NOT NULL AND TRY_CAST(x AS %s) IS NULL finds it", misfit.To)
	case errors.As(err, &undefined):
		return diag.New(diag.Invalid, diag.Span{}, "%v", undefined).
			WithSQLState(stateOfUndefined(undefined)).WithHint("keep such values out with WHERE, CASE or nullif")
	case errors.Is(err, exact.ErrOverflow):
		return diag.New(diag.Overflow, diag.Span{}, "%v", err)
	}
	// A panic is no fault of the statement, and must keep its stack for the log.
	if _, ok := errors.AsType[*PanicError](err); ok {
		return err
	}
	return diag.New(diag.Invalid, diag.Span{}, "%v", err)
}

func stateOfMisfit(e *scalar.MisfitError) string {
	switch {
	case !e.OfText:
		return diag.NumericValueOutOfRange
	case e.To.Kind == schema.KindDate, e.To.Kind == schema.KindTimestamp:
		return diag.InvalidDatetimeFormat
	}
	return diag.InvalidTextRepresentation
}

// stateOfUndefined has only the reason to go by, since that is all that a plan says of a failure.
func stateOfUndefined(e *scalar.UndefinedError) string {
	if e.Reason == exact.ErrDivision.Error() {
		return diag.DivisionByZero
	}
	return ""
}

// PanicError is a panic of evaluation, which is always a bug of Muster.
type PanicError struct {
	Cause any
	Stack string
}

// Error returns the cause without the stack.
func (e *PanicError) Error() string {
	return fmt.Sprintf("the statement hit a bug in Muster: %v; nothing was changed; please report the statement", e.Cause)
}
