package bind

import (
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/typing"
	"github.com/musterdb/muster/storage/schema"
)

// A subselect passes a quotient on as it would show it. A quotient that meets such a column is rounded likewise. Otherwise a third would
// not equal a third, and x = (SELECT max(x) …) would find no row.

// rounding applies that rule. Without scans it does nothing.
type rounding struct {
	scans ScanResolver
	group *grouping // may be nil
}

func roundingOf(b *binder) rounding {
	scans, _ := b.relation.(ScanResolver)
	return rounding{scans, b.scope.group}
}

// compared rounds any quotient that is compared with such a column, or with an expression that passes its values on.
func (r rounding) compared(x, y *operand) {
	for _, pair := range [2][2]*operand{{x, y}, {y, x}} {
		own, other := pair[0], pair[1]
		if r.scans == nil || !isDecimalQuotient(own.E) || plan.Size(other.E, maxRoundingNodes) >= maxRoundingNodes {
			continue
		}
		if column := r.passedOn(other.E); column != nil {
			own.E = r.like(own.E, column)
			other.E = r.like(other.E, column) // another of its branches may be exact
		}
	}
	r.combined(x, y)
}

// passedOn returns the column, of those that may be rounded, whose values an expression can have, as max(m) and coalesce(m, 0) can those
// of m. Of several it is the one with the most decimals, and of none it is nil.
func (r rounding) passedOn(x plan.Expr) (column plan.Expr) {
	if r.isRoundedDecimal(x) || r.scans.MayBeRounded(floatOfNumeric(x)) {
		return x
	}
	for _, source := range r.sourcesOf(x) {
		if source == nil {
			continue
		}
		if found := r.passedOn(source); found != nil && (column == nil || found.Type().Scale > column.Type().Scale) {
			column = found
		}
	}
	return column
}

// sourcesOf returns the operands from which a number takes its value without arithmetic. Some may be nil. An aggregate counts, since
// it is the usual way to read a column that is constant within a group.
func (r rounding) sourcesOf(x plan.Expr) (out []plan.Expr) {
	if t := x.Type(); t.Kind != schema.KindFloat && t.Scale < typing.QuotientDecimals {
		return nil
	}
	switch x := x.(type) {
	case *plan.Cast:
		return []plan.Expr{x.X}
	case *plan.Case:
		for _, when := range x.Whens {
			out = append(out, when.Then)
		}
		return append(out, x.Else)
	case *plan.Call:
		if x.Fn == plan.FnCoalesce || x.Fn == plan.FnLeast || x.Fn == plan.FnGreatest {
			return x.Args
		}
		return []plan.Expr{floatOfNumeric(x)}
	}
	if r.group == nil {
		return nil
	}
	switch x := x.(type) {
	case *plan.GroupRef:
		return []plan.Expr{r.group.q.Group[x.Index]}
	case *plan.TotalRef:
		return []plan.Expr{r.group.q.Totals[x.Index].X}
	case *plan.OverRef:
		return []plan.Expr{r.group.q.Overs[x.Index].X}
	}
	return nil
}

func (r rounding) isRoundedDecimal(column plan.Expr) bool {
	t := column.Type()
	return t.Kind == schema.KindDecimal && !t.Quotient && t.Scale >= typing.QuotientDecimals && r.scans.MayBeRounded(column)
}

// combined rounds a quotient of a table, such as a named average, if the other operand reads such a column anywhere.
func (r rounding) combined(x, y *operand) {
	for _, pair := range [2][2]*operand{{x, y}, {y, x}} {
		own, other := pair[0], pair[1]
		if r.isQuotientOfTable(own.E) {
			r.walk(other.E, func(part plan.Expr) { own.E = r.like(own.E, part) })
		}
	}
}

// like returns a value, which is rounded if it is a quotient and the other expression is such a column.
func (r rounding) like(value, other plan.Expr) plan.Expr {
	if r.scans == nil || !isDecimalQuotient(value) || floatOfNumeric(value) != nil {
		return value
	}
	switch t := other.Type(); {
	case r.scans.MayBeRounded(floatOfNumeric(other)): // the dialect postgresql passes 15 digits on
		return asNumeric(asFloat(value))
	case r.isRoundedDecimal(other):
		return callOf(plan.FnRound, t, value, plan.IntConst(schema.KindInt, int64(t.Scale)))
	}
	return value
}

// isQuotientOfTable reports whether a quotient is computed from one that a scan has left exact.
func (r rounding) isQuotientOfTable(value plan.Expr) (found bool) {
	if r.scans != nil && isDecimalQuotient(value) && floatOfNumeric(value) == nil {
		r.walk(value, func(part plan.Expr) { found = found || part.Type().Quotient && r.scans.Definition(part) != nil })
	}
	return found
}

// maxRoundingNodes bounds the operands that are searched, which would otherwise take quadratic time in a long sum.
const maxRoundingNodes = 1000

// walk is plan.Walk that also enters the terms and the aggregates of groups.
func (r rounding) walk(x plan.Expr, visit func(plan.Expr)) {
	if plan.Size(x, maxRoundingNodes) >= maxRoundingNodes {
		return
	}
	plan.Walk(x, func(part plan.Expr) {
		visit(part)
		if r.group == nil {
			return
		}
		switch part := part.(type) {
		case *plan.GroupRef:
			r.walk(r.group.q.Group[part.Index], visit)
		case *plan.TotalRef:
			if argument := r.group.q.Totals[part.Index].X; argument != nil {
				r.walk(argument, visit)
			}
		}
	})
}

func isDecimalQuotient(x plan.Expr) bool {
	return x.Type().Quotient && x.Type().Kind == schema.KindDecimal
}

// floatOfNumeric returns the argument of asNumeric, or nil for any other expression.
func floatOfNumeric(e plan.Expr) plan.Expr {
	if call, ok := e.(*plan.Call); ok {
		if name, args := call.Named(); name == plan.NamedNumeric {
			return args[0]
		}
	}
	return nil
}
