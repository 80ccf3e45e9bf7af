package bind

import (
	"slices"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// passesKeys says whether an aggregate of a column of a look-up can be that of the keys, which are looked up afterwards.
func passesKeys(fn plan.AggFn, look *plan.Look) bool {
	return fn == plan.AggFirst || fn == plan.AggLast || fn == plan.AggValues && look.Key.Type().Kind != schema.KindKey
}

// lookedUp binds such an aggregate: last(buy).product.name.
func lookedUp(x *ast.Aggregate, keys *plan.Agg, look *plan.Look) (_ plan.Expr, err error) {
	keys.Prop, keys.Arg = look.Key.(*plan.Prop), nil
	if keys.T, err = aggType(x, keys); err != nil {
		return nil, err
	}
	if look.Key = keys; keys.Fn == plan.AggValues {
		look.T, err = setOf(x, look.T)
	}
	return look, err
}

// setOf returns the type of values(…) of something of a type.
func setOf(x *ast.Aggregate, t plan.Type) (plan.Type, error) {
	if t.Kind == schema.KindText || t.Kind == schema.KindInt {
		return plan.Of(schema.KindSet), nil
	}
	name := phrase.Name(ast.Dotted(slices.Concat(x.Prop, x.Pick)))
	if x.Arg != nil {
		name = phrase.Expr(x.Arg)
	}
	return t, diag.New(diag.Type, x.At, "values(…) makes a SET of texts or whole numbers; %s is %s", name, t).
		WithHint("first(…) and last(…) give one value of any type")
}

// orEmpty returns a set as HAS and SUBSET OF see it. What a contact did is known, so values(…) of no events is empty to them.
func orEmpty(set plan.Expr) plan.Expr {
	if !isValues(set) {
		return set
	}
	empty := &plan.Const{Value: schema.Value{Kind: schema.KindSet}, T: set.Type()}
	return &plan.Call{Fn: plan.FnCoalesce, Args: []plan.Expr{set, empty}, T: set.Type()}
}

func isValues(e plan.Expr) bool {
	switch e := e.(type) {
	case *plan.Related:
		return isValues(e.X)
	case *plan.Look:
		return isValues(e.Key)
	case *plan.Agg:
		return e.Fn == plan.AggValues
	}
	return false
}
