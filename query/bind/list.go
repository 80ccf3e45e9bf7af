package bind

import (
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/typing"
	"github.com/musterdb/muster/storage/schema"
)

// inList binds x IN LIST name. The values are those of the list, not a copy.
func (b *binder) inList(x *ast.In) (plan.Expr, error) {
	left, err := b.operand(x.X)
	if err != nil {
		return nil, err
	}
	t, err := b.scope.List(*x.List)
	if err != nil {
		return nil, err
	}
	if plan.Nothing(left.E) {
		return typing.Unknown(), nil
	}
	kind := left.E.Type().Type
	if !listable(kind.Kind) {
		return nil, listTypeError(x, left)
	}
	if err := b.checkStoredKey(left.E, listValueFunctions, x.At); err != nil {
		return nil, err
	}
	if b.tables == nil || b.tables.List(t.ID) == nil {
		return nil, diag.New(diag.Unavailable, x.List.At, "this node does not hold the list %s yet", phrase.Name(t.Name)).
			WithHint("try again in a moment")
	}
	rows := b.tables.List(t.ID)
	out := &plan.In{X: left.E, Values: rows.Values(kind), List: t.ID, Version: rows.Version()}
	return falseWithoutAccount(negated(x.Not, out), x.X), nil
}

// listable reports whether the texts of a list can be read as values of a kind.
func listable(k schema.Kind) bool {
	switch k {
	case schema.KindBool, schema.KindSet, schema.KindDuration:
		return false
	}
	return true
}

func listTypeError(x *ast.In, left operand) error {
	e := diag.New(diag.Type, x.X.Span(), "a list holds texts, numbers and dates; %s", left.Describe())
	switch left.E.Type().Kind {
	case schema.KindSet:
		return e.WithHint("test a set with HAS: %s HAS ANY ('a', 'b')", phrase.Expr(x.X))
	case schema.KindBool:
		return e.WithHint("write %s, or NOT %[1]s", phrase.Expr(x.X))
	}
	return e.WithHint("compare it: %s > 30d", phrase.Expr(x.X))
}
