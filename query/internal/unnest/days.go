package unnest

import (
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/calendar"
)

// date_trunc by a day or longer is a DATE as a column, and an instant inside an expression. A column that is put into an expression is
// therefore marked, and the binder makes it a DATE. A cast would not do: it would change the names of results, hide aggregates from the
// rewritings, and the dialect postgresql has no such rule.

// TruncatesToDays tells whether an expression is date_trunc by a day or longer, or picks one of the values of that. The date_trunc must
// not be a subselect's column, which is a DATE already.
func TruncatesToDays(x ast.Expr) bool {
	call := dayTruncation(x)
	return call != nil && !ast.WasDayColumn(call)
}

// WithoutDayMark returns the date_trunc of such a column as the instant that it is in its own subselect, and all else as it is.
func WithoutDayMark(x ast.Expr) ast.Expr {
	call, ok := ast.Bare(x).(*ast.Call)
	if !ok || !ast.WasDayColumn(call) {
		return x
	}
	plain := *call
	plain.Fn.At.End = plain.Fn.At.Start + len(plain.Fn.Name)
	return &plain
}

// asColumn returns the expression of a subselect's column as the statement around it takes it in.
func asColumn(x ast.Expr) ast.Expr {
	if !TruncatesToDays(x) {
		return x
	}
	call := dayTruncation(x)
	marked := *call
	marked.Fn.At.End = marked.Fn.At.Start + ast.DayColumnMark
	out := ast.Rewrite(x, func(part ast.Expr) ast.Expr {
		if part == call {
			return &marked
		}
		return nil
	})
	if over, ok := ast.Bare(out).(*ast.Over); ok { // its default may be an instant
		over.Fn.At.End = over.Fn.At.Start + ast.DayColumnMark
	}
	return out
}

// dayTruncation returns the call for which an expression TruncatesToDays, or nil.
func dayTruncation(x ast.Expr) *ast.Call {
	switch x := ast.Bare(x).(type) {
	case *ast.Aggregate:
		if x.Fn.Name == "min" || x.Fn.Name == "max" {
			return dayTruncation(x.Arg)
		}
	case *ast.Over:
		if len(x.Args) > 0 && x.Picks() {
			return dayTruncation(x.Args[0])
		}
	case *ast.Filtered:
		return dayTruncation(x.X)
	case *ast.Call:
		// With a third argument, it is a midnight of another zone, which no DATE of the base stands for.
		if x.Fn.Name == "date_trunc" && len(x.Args) == 2 && isDayOrLonger(x.Args[0]) {
			return x
		}
	}
	return nil
}

func isDayOrLonger(x ast.Expr) bool {
	name, ok := ast.Bare(x).(*ast.Literal)
	if !ok {
		return false
	}
	unit, ok := calendar.ParseUnit(name.Text)
	return ok && unit >= calendar.UnitDay
}
