package api

import (
	"slices"
	"strings"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// warnOfDivision warns of the first INT that is divided by an INT, if the request asks for that. It binds the statement once more, and
// leaves errors to the statement itself.
func (x *execution) warnOfDivision(stmt ast.Stmt) {
	if !x.req.WarnOfDivision || !strings.Contains(x.req.Text, "/") {
		return
	}
	if !ast.TraitsOf(stmt).Query {
		stmt = questionIn(stmt)
	}
	sch, err := x.node.Schema(x.req.Base)
	if stmt == nil || err != nil {
		return
	}
	opt := bind.Options{Clock: x.node.Clock(sch), Tables: x.node.Tables(sch), Params: bind.UsedParameters(stmt, x.req.Params), Types: map[ast.Span]plan.Type{}}
	if _, err := x.plan(stmt, sch, opt); err != nil {
		return
	}
	division := firstIntDivision(stmt, opt.Types)
	if division == nil || slices.ContainsFunc(x.warnings, func(w diag.Warning) bool { return w.Span == division.Span() }) {
		return
	}
	w := diag.Warning{Span: division.Span(), Msg: "an INT divided by an INT keeps its decimals: 31 / 10 is 3.1", Hint: "write floor(a / b) for a whole number"}
	x.warnings = append(slices.Clip(x.warnings), w)
	x.tell([]diag.Warning{w})
}

// firstIntDivision passes over a quotient that is rounded at once, as the hint advises.
func firstIntDivision(stmt ast.Stmt, types map[ast.Span]plan.Type) (found *ast.Binary) {
	isInt := func(x ast.Expr) bool { return types[x.Span()].Kind == schema.KindInt }
	var floored ast.Expr
	for _, x := range ast.Expressions(stmt) {
		ast.Walk(x, func(x ast.Expr) bool {
			if call, ok := x.(*ast.Call); ok && strings.EqualFold(call.Fn.Name, "floor") && len(call.Args) == 1 {
				floored = ast.Bare(call.Args[0])
			}
			if b, ok := x.(*ast.Binary); ok && found == nil && x != floored && b.Op == ast.OpDiv && isInt(b.X) && isInt(b.Y) {
				found = b
			}
			return found == nil
		})
	}
	return found
}
