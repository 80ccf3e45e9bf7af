package bind

import (
	"cmp"
	"slices"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// commutesWithLookup reports whether an aggregate of a look-up column can aggregate the keys first, and look up only the
// result.
func commutesWithLookup(fn plan.AggFn, look *plan.Look) bool {
	kind := look.Key.Type().Kind
	findsDecimals := kind == schema.KindInt && plan.DecimalKeysOf(look.Rows) != nil // which the texts of a SET would not
	return fn == plan.AggFirst || fn == plan.AggLast || fn == plan.AggValues && kind != schema.KindKey && !findsDecimals
}

// lookupOfAggregate binds such an aggregate, as in last(buy).product.name.
func lookupOfAggregate(x *ast.Aggregate, keys *plan.Agg, look *plan.Look) (_ plan.Expr, err error) {
	keys.Prop = keyProperty(look)
	keys.Arg = nil
	keys.T, err = aggType(x, keys)
	if err != nil {
		return nil, err
	}
	_, isSoughtAsText := look.Key.(*plan.Cast)
	look.Key = keys
	if keys.Fn == plan.AggValues {
		look.T, err = valuesType(x, look.T)
	} else if isSoughtAsText {
		look.Key = digitsOf(keys)
	}
	return look, err
}

// valuesType returns the type of values(x) for an x of type t.
func valuesType(x *ast.Aggregate, t plan.Type) (plan.Type, error) {
	if t.Kind == schema.KindText || t.Kind == schema.KindInt {
		return plan.Of(schema.KindSet), nil
	}
	name := phrase.Name(ast.Dotted(slices.Concat(x.Prop, x.Pick)))
	if x.Arg != nil {
		name = phrase.Expr(x.Arg)
	}
	return t, diag.New(diag.Type, x.At, "values(…) makes a SET of texts or whole numbers; %s is %s", name, t.Type).
		WithHint("first(…) and last(…) give one value of any type")
}

// orEmpty turns a null values(…) into the empty set for HAS and SUBSET OF, because having no events is not unknown.
// Above a join the scan does that, so the set stays null where an outer join has found no contact. rows may be nil.
func orEmpty(set plan.Expr, rows Resolver) plan.Expr {
	definition := definitionOf(set, rows)
	if !isValues(definition) {
		return set
	}
	empty := &plan.Const{Value: schema.Value{Kind: schema.KindSet}, T: set.Type()}
	filled := &plan.Call{Fn: plan.FnCoalesce, Args: []plan.Expr{definition, empty}, T: set.Type()}
	if definition == set {
		return filled
	}
	return rows.(ScanResolver).Beside(set, filled)
}

// definitionOf returns what a column of some rows, which may be nil, is in its table. Any other expression is its own definition.
func definitionOf(x plan.Expr, rows Resolver) plan.Expr {
	if scans, ok := rows.(ScanResolver); ok {
		return cmp.Or(scans.Definition(x), x)
	}
	return x
}

// asElement converts an INT to text, as values(…) stores it. Other types are unchanged.
func (b *binder) asElement(x plan.Expr) plan.Expr {
	if x.Type().Kind != schema.KindInt || plan.Nothing(x) {
		return x
	}
	return digitsOf(x)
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
