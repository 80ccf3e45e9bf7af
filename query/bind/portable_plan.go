package bind

import (
	"regexp/syntax"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/typing"
	"github.com/musterdb/muster/storage/schema"
)

// This file compares the plans of the two dialects.

// bindUnnested is bind for an expression that may have subqueries.
func (s normaliser) bindUnnested(x ast.Expr) (notedPlan, error) {
	flat, err := Flatten(&ast.Count{Where: x}, s.sch)
	if err != nil {
		return notedPlan{}, err
	}
	return s.bind(flat.(*ast.Count).Where)
}

// meaningOf returns the meaning of an expression in the normaliser's dialect, or "" if it has none.
func (s normaliser) meaningOf(x ast.Expr) string {
	bound, err := s.bindUnnested(x)
	if err != nil {
		return ""
	}
	meaning, _ := bound.meaning()
	return meaning
}

func (s normaliser) meaningOfText(text string) string {
	x, err := parse.ConditionIn(text, s.opt.Dialect)
	if err != nil {
		return ""
	}
	return s.meaningOf(x)
}

// meaning returns a text that two plans share only if they compute the same, where neither fails. It uses the plan up. ok is false if
// its constants are too long to print.
func (p notedPlan) meaning() (text string, ok bool) {
	roots := []*plan.Expr{&p.expr}
	for _, r := range p.relatives {
		plan.RelativeParts(r, func(part *plan.Expr) { roots = append(roots, part) })
	}
	bytes := 0
	for _, root := range roots {
		plan.Walk(*root, func(e plan.Expr) { bytes += constantBytes(e) })
		if bytes > schema.MaxStatementBytes {
			return "", false
		}
		plan.Rewrite(root, func(e plan.Expr) plan.Expr { return normalForm(p.binder, e) })
	}
	return p.planText(), true
}

// constantBytes estimates the printed length of the constants in one node.
func constantBytes(e plan.Expr) (bytes int) {
	var values []schema.Value
	switch e := e.(type) {
	case *plan.Match:
		return len(e.Pattern)
	case *plan.Const:
		values = []schema.Value{e.Value}
	case *plan.SetHas:
		values = []schema.Value{{Set: e.Values}}
	case *plan.In:
		if e.List == 0 {
			values = e.Values
		}
	}
	for _, v := range values {
		bytes += 1 + len(v.S)
		for _, element := range v.Set {
			bytes += 1 + len(element)
		}
	}
	return bytes
}

// normalForm removes from one node what the dialects plan differently for the same value.
func normalForm(b *binder, e plan.Expr) plan.Expr {
	switch e := e.(type) {
	case *plan.Cmp:
		if e.X.Type() == dateType && e.Y.Type() == dateType { // in PostgreSQL, a DATE minus an INTERVAL is a midnight
			return &plan.Cmp{Op: e.Op, X: b.instantOf(e.X), Y: b.instantOf(e.Y)}
		}
		return &plan.Cmp{Op: e.Op, X: comparedForm(b, e.X), Y: comparedForm(b, e.Y)}
	case *plan.In:
		e.X = comparedForm(b, e.X)
	case *plan.Case:
		if len(e.Whens) == 1 && isFailure(e.Whens[0].Then) { // see failOnZeroDivisor
			return e.Else
		}
	case *plan.Cast:
		if e.T == intType && isDaysApart(e.X) {
			return callOf(plan.FnFloor, intType, e.X)
		}
	case *plan.Match:
		if e.Op == plan.Matches {
			e.Pattern = normalRegexp(e.Pattern)
		}
	case *plan.Call:
		if e.Fn == plan.FnCoalesce {
			return flatCoalesce(e)
		}
		if e.Fn == plan.FnDateTrunc { // PostgreSQL truncates a DATE as its midnight
			if midnight, ok := e.Args[1].(*plan.Cast); ok && midnight.T == timestampType && midnight.X.Type() == dateType {
				return b.instantOf(callOf(e.Fn, dateType, e.Args[0], midnight.X))
			}
		}
		rounds := e.Fn == plan.FnFloor || e.Fn == plan.FnCeil || e.Fn == plan.FnRound
		if rounds && len(e.Args) == 1 && e.Args[0].Type() == intType {
			return e.Args[0]
		}
	}
	return e
}

// comparedForm returns a number without the type that only the dialect postgresql gives it, since numbers compare by value.
func comparedForm(b *binder, e plan.Expr) plan.Expr {
	if cast, ok := e.(*plan.Cast); ok && cast.T == floatType && cast.X.Type().Numeric() {
		e = cast.X
	}
	if float := b.rewrites.floats[e]; float != nil {
		return float
	}
	return e
}

// comparedAsBorrowed reports whether a call is bound by PostgreSQL's definition, so that the plans can be compared. Muster's formulas
// compute the same as the functions of their names, in another way.
func comparedAsBorrowed(b *binder, x *ast.Call) bool {
	if b.rewrites == nil || !b.rewrites.comparing {
		return false
	}
	theirs, exists := postgresFunctions[x.Fn.Name]
	_, isFormula := typing.Formulas[x.Fn.Name]
	return exists && isFormula && theirs.min <= len(x.Args) && len(x.Args) <= theirs.max
}

// comparedDay returns a DATE plus a fixed number of days or months as Muster's dialect plans it. It is nil for any other sum, and unless
// plans are compared.
func comparedDay(b *binder, op ast.Op, day plan.Expr, length interval) plan.Expr {
	months, monthsKnown := knownTime(length.months)
	days, daysKnown := knownTime(length.days)
	_, isFolded := knownTime(day)
	switch {
	case b.rewrites == nil || !b.rewrites.comparing || day.Type() != dateType || isFolded:
	case !monthsKnown || !daysKnown || !isZero(length.ms):
	case months == 0:
		return &plan.Arith{Op: arithOp(op), X: day, Y: b.durationOf(length.days, calendar.Day), T: dateType}
	case days == 0:
		if op == ast.OpSub {
			months = -months
		}
		return &plan.AddCalendar{X: day, Months: int(months), T: dateType}
	}
	return nil
}

// normalRegexp returns a pattern without the flags that have no effect.
func normalRegexp(pattern string) string {
	if parsed, err := syntax.Parse(pattern, syntax.Perl); err == nil {
		return parsed.String()
	}
	return pattern
}

func isFailure(e plan.Expr) bool {
	call, ok := e.(*plan.Call)
	if !ok {
		return false
	}
	name, _ := call.Named()
	return name == plan.NamedFail
}

// isDaysApart reports whether e is (DATE - DATE) / 1d, which is a whole number.
func isDaysApart(e plan.Expr) bool {
	quotient, ok := e.(*plan.Arith)
	if !ok || quotient.Op != plan.Div || quotient.Y.Type().Kind != schema.KindDuration {
		return false
	}
	unit, _ := knownTime(quotient.Y)
	apart, ok := quotient.X.(*plan.Arith)
	return ok && unit == calendar.Day && apart.X.Type() == dateType && apart.Y.Type() == dateType
}

func flatCoalesce(e *plan.Call) plan.Expr {
	var values []plan.Expr
	for _, arg := range e.Args {
		if inner, ok := arg.(*plan.Call); ok && inner.Fn == plan.FnCoalesce {
			values = append(values, inner.Args...)
		} else if !isFailure(arg) { // see postgresMath
			values = append(values, arg)
		}
	}
	values = distinctBy(values, plan.String)
	if len(values) == 1 {
		return values[0]
	}
	return callOf(plan.FnCoalesce, e.T, values...)
}

// distinctBy returns the first value of each key, in order.
func distinctBy[T any](values []T, keyOf func(T) string) (distinct []T) {
	seen := map[string]bool{}
	for _, v := range values {
		if key := keyOf(v); !seen[key] {
			seen[key] = true
			distinct = append(distinct, v)
		}
	}
	return distinct
}
