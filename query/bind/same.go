package bind

import (
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/names"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

var sameFns = [...]plan.SameFn{ast.SameAny: plan.SameAny, ast.SameNone: plan.SameNone, ast.SameAll: plan.SameAll, ast.SameCount: plan.SameCount}

// same binds ANY, NONE, ALL and COUNT OF SAME.
func (b *binder) same(x *ast.Same) (plan.Expr, error) {
	if err := b.checkRelativeAllowed(x); err != nil {
		return nil, err
	}
	b.selectors++
	out := &plan.Same{Fn: sameFns[x.Mode]}
	err := b.withScope(b.contactScope(), func() (err error) {
		out.Attr, err = b.sameAttr(&x.Attr)
		if err == nil {
			out.Cond, err = b.condition(x.Cond)
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	t := plan.Of(schema.KindBool)
	if out.Fn == plan.SameCount {
		t = plan.Of(schema.KindInt)
	}
	return b.relative(x, out, t)
}

// sameAttr binds the attribute of OF SAME, which groups contacts into accounts.
func (b *binder) sameAttr(n *ast.Name) (*plan.Attr, error) {
	e, err := b.name(n)
	if err != nil {
		return nil, err
	}
	a, ok := e.(*plan.Attr)
	switch {
	case !ok && b.scope.Value(n) != nil:
		return nil, names.UnknownAttribute(b.sch, n)
	case PastAttribute(e, b.sch) != nil:
		return nil, diag.New(diag.Invalid, n.Span(), "OF SAME cannot group contacts by the past values of %s", phrase.Expr(n)).
			WithHint("write a subquery with GROUP BY %s", phrase.Expr(n))
	case !ok:
		return nil, diag.New(diag.Invalid, n.Span(), "OF SAME takes an attribute of contacts, such as account_id")
	case a.ID == schema.AttrIDOf:
		return nil, diag.New(diag.Invalid, n.Span(), "every contact has an id of its own").WithHint("write an attribute that contacts share, such as account_id")
	case a.T.Kind == schema.KindSet:
		return nil, diag.New(diag.Type, n.Span(), "OF SAME takes an attribute with one value; %s", phrase.Typed(n, a.T))
	}
	return a, nil
}

// falseWithoutAccount makes a comparison with COUNT OF SAME false, rather than unknown, if the attribute is null. The other
// OF SAME forms behave that way too.
func falseWithoutAccount(e plan.Expr, sides ...ast.Expr) plan.Expr {
	for _, x := range sides {
		if s, ok := ast.Bare(x).(*ast.Same); ok && s.Mode == ast.SameCount {
			return &plan.IsTrue{X: e}
		}
	}
	return e
}
