package relational

import (
	"slices"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/typing"
	"github.com/musterdb/muster/storage/schema"
)

// In Muster's dialect a subselect passes a quotient on as it would show it. This file warns where that can change more than an answer's
// last digit.

// Warnings returns what the caller should know of the plan's answer.
func (p *Plan) Warnings() []diag.Warning {
	if p.planner == nil {
		return nil
	}
	return p.planner.warnings
}

// noteRounding records whether a column, which shows some values, has rounded quotients.
func (p *planner) noteRounding(id ColumnID, x plan.Expr) {
	isQuotient := x.Type().Quotient && x.Type().Kind == schema.KindDecimal
	if p.opt.Dialect == ast.Muster && (isQuotient || p.roundedIn(x) != nil) {
		p.rounded[id] = true
	}
}

// roundedIn returns a column of rounded quotients whose last digits reach the value of an expression, or nil.
func (p *planner) roundedIn(x plan.Expr) (column *plan.Prop) {
	t := x.Type()
	if len(p.rounded) == 0 || t.Kind != schema.KindFloat && t.Scale < typing.QuotientDecimals {
		return nil
	}
	if id, isColumn := ColumnOf(x); isColumn && p.rounded[id] {
		return p.Columns[id].Ref
	}
	plan.Parts(x, func(part *plan.Expr) {
		if column == nil {
			column = p.roundedIn(*part)
		}
	})
	return column
}

// warnOfRounding looks at the operators of one SELECT, before they are optimised.
func (b *selectBuilder) warnOfRounding() {
	if len(b.rounded) == 0 {
		return
	}
	for _, total := range b.Totals {
		if total.Fn == plan.TotalSum {
			b.warnOfSum(total.X)
		}
	}
	for _, over := range b.Overs {
		if over.Fn == plan.OverSum {
			b.warnOfSum(over.X)
		}
	}
	walk(b.op, func(op Operator) {
		_, exprs, _ := op.parts()
		for _, x := range exprs {
			plan.Walk(x, b.warnOfComparison)
		}
	})
}

func (p *planner) warnOfSum(addend plan.Expr) {
	if column := p.roundedIn(addend); column != nil {
		p.warn(diag.Warning{
			Msg:  "a subquery has rounded the quotients of " + phrase.Short(column.Name) + ", so the error of their sum grows with the number of rows",
			Hint: "for more digits, write CAST(… AS FLOAT) around the quotient in the subquery",
		})
	}
}

func (p *planner) warnOfComparison(x plan.Expr) {
	comparison, ok := x.(*plan.Cmp)
	if !ok {
		return
	}
	p.warnOfResidue(comparison.X)
	p.warnOfResidue(comparison.Y)
	left, right := p.roundedIn(comparison.X), p.roundedIn(comparison.Y)
	if left != nil && right != nil && left.Type().Scale != right.Type().Scale {
		p.warn(diag.Warning{
			Msg:  phrase.Short(left.Name) + " and " + phrase.Short(right.Name) + " are rounded to different decimals, so equal quotients may differ",
			Hint: "write round(…, 6) around both quotients in their subqueries",
		})
	}
}

// warnOfResidue warns of a compared difference or ratio of an exact quotient and a rounded one. If the two were equal, the rounding
// alone decides the comparison.
func (p *planner) warnOfResidue(compared plan.Expr) {
	plan.Walk(compared, func(x plan.Expr) {
		both, ok := x.(*plan.Arith)
		if !ok || both.Op != plan.Sub && both.Op != plan.Div {
			return
		}
		for _, pair := range [2][2]plan.Expr{{both.X, both.Y}, {both.Y, both.X}} {
			if id, isColumn := ColumnOf(pair[0]); isColumn && p.rounded[id] && !pair[0].Type().Quotient && pair[1].Type().Quotient {
				p.warn(diag.Warning{
					Msg:  "a subquery has rounded the quotients of " + phrase.Short(p.Columns[id].Ref.Name) + ", so in arithmetic they differ from equal ones",
					Hint: "compare the two directly, as in x > y instead of x - y > 0",
				})
			}
		}
	})
}

// warn keeps the first warning of each kind.
func (p *planner) warn(w diag.Warning) {
	if !slices.ContainsFunc(p.warnings, func(known diag.Warning) bool { return known.Hint == w.Hint }) {
		p.warnings = append(p.warnings, w)
	}
}
