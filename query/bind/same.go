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
	if err := b.relativeHere(x); err != nil {
		return nil, err
	}
	b.selectors++
	out := &plan.Same{Fn: sameFns[x.Mode]}
	err := b.within(b.contact(), func() (err error) {
		if out.Attr, err = b.sameAttr(&x.Attr); err == nil {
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

// sameAttr binds the attribute whose equal values make contacts the same.
func (b *binder) sameAttr(n *ast.Name) (*plan.Attr, error) {
	e, err := b.name(n)
	if err != nil {
		return nil, err
	}
	a, ok := e.(*plan.Attr)
	switch {
	case !ok:
		return nil, diag.New(diag.Invalid, n.Span(), "OF SAME takes an attribute of contacts, such as account_id")
	case a.ID == schema.AttrIDOf:
		return nil, diag.New(diag.Invalid, n.Span(), "every contact has an id of its own").WithHint("write an attribute that contacts share, such as account_id")
	case a.T.Kind == schema.KindSet:
		return nil, diag.New(diag.Type, n.Span(), "OF SAME takes an attribute with one value; %s", phrase.Typed(n, a.T))
	}
	return a, nil
}

// ofAccount makes a comparison with COUNT OF SAME false where the account is null, as it is of the other OF SAME.
func ofAccount(e plan.Expr, sides ...ast.Expr) plan.Expr {
	for _, x := range sides {
		if s, ok := ast.Bare(x).(*ast.Same); ok && s.Mode == ast.SameCount {
			return &plan.IsTrue{X: e}
		}
	}
	return e
}

// Living is the error of what asks for the history of membership, which only living segments keep.
func Living(at diag.Span) *diag.Error {
	return diag.New(diag.NotYet, at, "living segments come with the next version")
}

// transition binds the names of ENTERED and LEFT SEGMENT.
func (b *binder) transition(x *ast.Transition) (plan.Expr, error) {
	if b.scope.Kind == names.OfFile || b.scope.Kind == names.OfConstant {
		return nil, diag.New(diag.Invalid, x.At, "a contact's segments cannot be asked for here")
	}
	if _, err := b.segmentNamed(x.Segment); err != nil {
		return nil, err
	}
	return nil, movedIn(x)
}

// movedIn says what there is instead of ENTERED and LEFT.
func movedIn(x *ast.Transition) error {
	e := Living(x.At)
	if w := x.Window; w == nil || w.Kind != ast.WinWithin || w.X != nil || w.D == nil {
		return e.WithHint("compare two instants: IN SEGMENT … AND NOT (IN SEGMENT … AS OF '2026-04-01')")
	}
	name := segmentText(x.Segment)
	if x.Left {
		return e.WithHint("compare two instants: NOT IN SEGMENT %s AND (IN SEGMENT %[1]s AS OF now() - %s)", name, x.Window.D.Text)
	}
	return e.WithHint("compare two instants: IN SEGMENT %s AND NOT (IN SEGMENT %[1]s AS OF now() - %s)", name, x.Window.D.Text)
}
