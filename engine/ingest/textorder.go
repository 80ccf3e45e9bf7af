package ingest

import (
	"slices"
	"strings"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// checkTextComparisons stops a COPY that would compare a column as a text where the statement seems to mean dates or numbers.
func (im *Import) checkTextComparisons(d *decision) (err error) {
	if im.cfg.Stmt.File == nil || len(im.found) < len(d.columns) { // the latter needed no survey
		return nil
	}
	for _, t := range im.allTargets(d.plan) {
		plan.VisitExpr(t.x, func(x plan.Expr) {
			operands, ordered := comparedBy(x)
			if err == nil && len(operands) > 0 && operands[0].Type().Kind == schema.KindText {
				err = im.checkOperands(d, operands, ordered)
			}
		})
	}
	return err
}

// castsToText says whether the statement has CAST(column AS TEXT), of which the plan keeps no trace.
func castsToText(stmt *ast.CopyFrom, column string) (found bool) {
	for _, root := range ast.Expressions(stmt) {
		ast.Walk(root, func(x ast.Expr) bool {
			if cast, ok := x.(*ast.TryCast); ok && cast.Type.Name == "TEXT" {
				name, isName := ast.Bare(cast.X).(*ast.Name)
				found = found || isName && strings.EqualFold(name.Parts[len(name.Parts)-1].Name, column)
			}
			return !found
		})
	}
	return found
}

func comparedBy(x plan.Expr) (operands []plan.Expr, ordered bool) {
	switch x := x.(type) {
	case *plan.Cmp:
		if !x.Version {
			return []plan.Expr{x.X, x.Y}, x.Op != plan.Eq && x.Op != plan.Ne
		}
	case *plan.In:
		if len(x.Values) > 0 {
			return []plan.Expr{x.X, &plan.Const{Value: x.Values[0]}}, false
		}
	case *plan.Call:
		if x.Fn == plan.FnLeast || x.Fn == plan.FnGreatest {
			return x.Args, true
		}
	}
	return nil, false
}

func (im *Import) checkOperands(d *decision, operands []plan.Expr, ordered bool) error {
	var columns []int
	for _, x := range operands {
		columns = append(columns, columnsUnder(x)...)
	}
	hasDate := slices.ContainsFunc(operands, isDateText)
	mayHaveValues := func(i int) bool { return im.found[i].Type.Kind != schema.KindText || im.found[i].Reason != "" }
	ordersNumbers := ordered && !hasDate && slices.ContainsFunc(operands, isNumberText) && slices.ContainsFunc(operands, d.isColumnOfNumbers)
	if !hasDate && !ordersNumbers && (!ordered || len(columns) < 2 || !slices.ContainsFunc(columns, mayHaveValues)) {
		return nil
	}
	for _, i := range columns {
		f := &im.found[i]
		var why string
		switch kind := f.Type.Kind; {
		case castsToText(im.cfg.Stmt, f.Name):
			continue
		case kind == schema.KindText && f.Reason != "":
			why = "because it is a TEXT (" + f.Reason + ")"
		case kind == schema.KindText:
			why = "because not all its cells are dates or numbers"
		case hasDate && f.Reason != "" && (kind == schema.KindDate || kind == schema.KindTimestamp):
			why = "in its spelling " + f.Reason
		case f.Type.Numeric() && slices.ContainsFunc(operands, isDashedDate):
			why = "because it has numbers, not dates"
		case ordersNumbers:
			why = "because the number is in quotes"
		default:
			continue
		}
		return diag.New(diag.Invalid, im.fileSpan(), "column %s would be compared as text, %s", f.Name, why).
			WithHint("to compare values, write CAST(%s AS DATE) or another type, which rejects the rows that have none; to compare texts, write CAST(%[1]s AS TEXT)",
				phrase.Name(f.Name))
	}
	return nil
}

func isNumberText(x plan.Expr) bool {
	constant, isConstant := plan.AsConst(x)
	return isConstant && bind.IsPlainNumber(constant.Value.S)
}

func (d *decision) isColumnOfNumbers(x plan.Expr) bool {
	column, isColumn := x.(*plan.Prop)
	return isColumn && d.columns[ColumnOf(column)].Reads.Numeric()
}

// isDashedDate excludes dates such as '20260105', which may be meant as digits.
func isDashedDate(x plan.Expr) bool {
	constant, isConstant := plan.AsConst(x)
	return isConstant && strings.Contains(constant.Value.S, "-") && isDateText(x)
}

func isDateText(x plan.Expr) bool {
	constant, isConstant := plan.AsConst(x)
	if !isConstant {
		return false
	}
	_, _, err := calendar.UTC.ParseInstant(constant.Value.S)
	return err == nil
}
