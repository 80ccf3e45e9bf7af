package api

import (
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/storage/schema"
)

// parsesYearlessDates says whether a statement calls parse_date or to_date with a pattern that has no year.
func parsesYearlessDates(stmt ast.Stmt, params map[string]schema.Value) bool {
	return hasExpression(stmt, func(x ast.Expr) bool {
		call, isCall := x.(*ast.Call)
		if !isCall || call.Fn.Name != "parse_date" && call.Fn.Name != "to_date" || len(call.Args) != 2 {
			return false
		}
		pattern := ast.Bare(call.Args[1])
		if name, isParam := ast.ParamName(pattern); isParam {
			return isYearless(params[name].S)
		}
		literal, isLiteral := pattern.(*ast.Literal)
		return isLiteral && isYearless(literal.Text)
	})
}

func isYearless(pattern string) bool {
	parsed, err := calendar.ParsePattern(pattern)
	return err == nil && parsed.Yearless()
}
