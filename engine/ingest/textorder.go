package ingest

import (
	"fmt"
	"slices"
	"strings"

	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// notesOnTextComparisons names the columns that are compared as texts where the statement seems to mean dates or numbers.
func (im *Import) notesOnTextComparisons() (notes []string) {
	if len(im.found) < len(im.decision.columns) { // the batch needed no survey
		return nil
	}
	for _, t := range im.allTargets(im.decision.plan) {
		plan.VisitExpr(t.x, func(x plan.Expr) {
			operands, ordered := comparedBy(x)
			if len(operands) > 0 && operands[0].Type().Kind == schema.KindText {
				notes = append(notes, im.notesOnOperands(operands, ordered)...)
			}
		})
	}
	slices.Sort(notes)
	return slices.Compact(notes)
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

func (im *Import) notesOnOperands(operands []plan.Expr, ordered bool) (notes []string) {
	var columns []int
	for _, x := range operands {
		columns = append(columns, columnsUnder(x)...)
	}
	hasDate := slices.ContainsFunc(operands, isDateText)
	mayHaveValues := func(i int) bool { return im.found[i].Type.Kind != schema.KindText || im.found[i].Reason != "" }
	ordersNumbers := ordered && !hasDate && slices.ContainsFunc(operands, isNumberText) && slices.ContainsFunc(operands, im.isColumnOfNumbers)
	if !hasDate && !ordersNumbers && (!ordered || len(columns) < 2 || !slices.ContainsFunc(columns, mayHaveValues)) {
		return nil
	}
	for _, i := range columns {
		f := &im.found[i]
		var why string
		switch kind := f.Type.Kind; {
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
		notes = append(notes, fmt.Sprintf("column %s was compared as text, %s; to compare values, write CAST(%s AS …), which rejects the rows that have none",
			f.Name, why, phrase.Name(f.Name)))
	}
	return notes
}

func isNumberText(x plan.Expr) bool {
	constant, isConstant := plan.AsConst(x)
	return isConstant && bind.IsPlainNumber(constant.Value.S)
}

func (im *Import) isColumnOfNumbers(x plan.Expr) bool {
	column, isColumn := x.(*plan.Prop)
	return isColumn && im.decision.columns[ColumnOf(column)].Reads.Numeric()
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
