package bind

import (
	"regexp/syntax"

	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// This file compares the plans of the two dialects.

// bindsTo reports whether a text has a meaning in the normaliser's dialect.
func (s normaliser) bindsTo(text, meaning string) bool {
	x, err := parse.ConditionIn(text, s.opt.Dialect)
	if err != nil {
		return false
	}
	bound, err := s.bind(x)
	if err != nil {
		return false
	}
	own, ok := bound.meaning()
	return ok && own == meaning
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
	case *plan.Case:
		if len(e.Whens) == 1 && isFailure(e.Whens[0].Then) { // see failOnZeroDivisor
			return e.Else
		}
	case *plan.Cast:
		if e.T == intType && isDaysApart(e.X) {
			return callOf(plan.FnFloor, intType, e.X)
		}
	case *plan.Match:
		if e.Op != plan.Matches {
			break
		}
		if parsed, err := syntax.Parse(e.Pattern, syntax.Perl); err == nil {
			e.Pattern = parsed.String() // without the flags that have no effect
		}
	case *plan.Call:
		if e.Fn == plan.FnCoalesce {
			return flatCoalesce(e)
		}
	}
	return e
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
