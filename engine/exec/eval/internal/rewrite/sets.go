package rewrite

import (
	"github.com/musterdb/muster/engine/exec/vector"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// maxAllOf is the most texts of HAS ALL for which the events are searched, once for each.
const maxAllOf = 64

// HasAsDid rewrites values(…) HAS constants as existence tests, so that no SET is built. It returns nil for other sets.
func HasAsDid(x *plan.SetHas) plan.Expr {
	a, element := vector.ElementsOf(x.X)
	if a == nil || x.Mode == plan.SetAll && len(x.Values) > maxAllOf {
		return nil
	}
	anyOf := func(texts ...string) plan.Expr {
		in := &plan.In{X: element}
		for _, text := range texts {
			if element.Type().Kind == schema.KindText {
				in.Values = append(in.Values, schema.Value{Kind: schema.KindText, S: text})
			} else if n, ok := plan.IntegerKey(text); ok {
				in.Values = append(in.Values, schema.Value{Kind: schema.KindInt, I: n})
			}
		}
		return exists(narrowed(a.Sel, in), a.Window)
	}
	switch x.Mode {
	case plan.SetAny:
		return anyOf(x.Values...)
	case plan.SetNone:
		return not(anyOf(x.Values...))
	}
	var terms []plan.Expr
	for _, text := range x.Values {
		terms = append(terms, anyOf(text))
	}
	return AllOf(terms)
}

// HoldsAsDid rewrites values(…) HAS text, or its negation, as an existence test. The result is not true if text is null.
func HoldsAsDid(values *plan.Agg, element, text plan.Expr, negated bool) plan.Expr {
	holds := exists(narrowed(values.Sel, &plan.Cmp{Op: plan.Eq, X: element, Y: text}), values.Window)
	if !negated {
		return holds
	}
	return both(not(&plan.IsNull{X: text}), not(holds))
}
