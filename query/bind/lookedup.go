package bind

import (
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/names"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// lookedUp binds an aggregate of what is no property of its events, and may be a column of a look-up: last(buy).product.name. It is
// the aggregate of the look-up's key, which is looked up afterwards, so only aggregates that pass keys on unchanged can have one.
func (b *binder) lookedUp(x *ast.Aggregate, keys *plan.Agg, types []*schema.EventType, column *ast.Name) (plan.Expr, error) {
	look, err := b.ofEvents(types, false).Column(column)
	switch {
	case err != nil:
		return nil, err
	case look == nil:
		return nil, names.NoProperty(column.Span(), types, ast.Dotted(column.Parts))
	case keys.Fn != plan.AggFirst && keys.Fn != plan.AggLast && keys.Fn != plan.AggValues:
		return nil, diag.New(diag.Invalid, column.Span(), "%s(…) takes a property, and %s is a column of a look-up", x.Fn.Name, phrase.Expr(column)).
			WithHint("first, last and values take such a column: last(%s).%s", phrase.Selector(x.Sel), phrase.Expr(column))
	}
	keys.Prop = look.Key.(*plan.Prop)
	if keys.T, err = aggType(x, keys); err != nil {
		return nil, err
	}
	if look.Key = keys; keys.Fn == plan.AggValues {
		look.T, err = setOf(x, ast.Dotted(column.Parts), look.T)
	}
	return look, err
}

// setOf returns the type of values(…) of something of a type.
func setOf(x *ast.Aggregate, name string, t plan.Type) (plan.Type, error) {
	if t.Kind != schema.KindText && t.Kind != schema.KindInt {
		return t, diag.New(diag.Type, x.At, "values(…) makes a SET of texts or whole numbers; %s is %s", phrase.Name(name), t).
			WithHint("first(…) and last(…) give one value of any type")
	}
	return plan.Of(schema.KindSet), nil
}
