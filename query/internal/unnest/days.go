package unnest

import (
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/calendar"
)

// date_trunc by a day or longer is a DATE as a column, and an instant inside an expression. A column that is put into an expression is
// therefore marked. A cast would not do: it would change the names and types of results, and the dialect postgresql has no such rule.

// dayColumnMark is the width of the span of a marked call's name. No written name of that function is so short.
const dayColumnMark = 1

// TruncatesToDays tells whether an expression is date_trunc by a day or longer, or picks one of the values of that.
func TruncatesToDays(x ast.Expr) bool { return dayTruncation(x) != nil }

// WasDayColumn tells whether an expression TruncatesToDays, and has taken the place of a subselect's column.
func WasDayColumn(x ast.Expr) bool {
	call := dayTruncation(x)
	return call != nil && call.Fn.At.End-call.Fn.At.Start == dayColumnMark
}

// asColumn returns the expression of a subselect's column as the statement around it takes it in.
func asColumn(x ast.Expr) ast.Expr {
	call := dayTruncation(x)
	if call == nil {
		return x
	}
	marked := *call
	marked.Fn.At.End = marked.Fn.At.Start + dayColumnMark
	return ast.Rewrite(x, func(part ast.Expr) ast.Expr {
		if part == call {
			return &marked
		}
		return nil
	})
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
