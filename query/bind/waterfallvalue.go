package bind

import (
	"errors"
	"slices"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/names"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/typing"
	"github.com/musterdb/muster/storage/schema"
)

// A waterfall is a value of a contact: the name of the part that the contact is in. It is written waterfall(w), or by its
// name alone where that means nothing else.

// nameOrWaterfall binds a name of a row.
func (b *binder) nameOrWaterfall(x *ast.Name) (plan.Expr, error) {
	e, err := b.scope.Name(x)
	if err == nil {
		return b.inPast(e, x.Span())
	}
	if d, ok := errors.AsType[*diag.Error](err); !ok || d.Code != diag.Name {
		return e, err
	}
	if key, err := b.lookupKey(x); key != nil || err != nil {
		return key, err
	}
	n := x.Parts[len(x.Parts)-1]
	ofContact := b.scope.Kind == names.OfContact && len(x.Parts) == 1
	ofEvent := b.scope.Kind == names.OfEvent && len(x.Parts) == 2 && x.Parts[0].Name == names.Contact
	if !ofContact && !ofEvent || !b.isWaterfall(n.Name) {
		return nil, err
	}
	b.rewrites.noteName(x, &ast.Call{Fn: ast.Ident{Name: ast.WaterfallFn}, Args: []ast.Expr{&ast.Name{Parts: []ast.Ident{n}}}, At: x.Span()})
	return b.waterfallValue(n)
}

func (b *binder) isWaterfall(name string) bool {
	seg, ok := b.sch.Segment(name)
	return ok && seg.Waterfall()
}

// notAConditionError reports a value where a condition is expected.
func (b *binder) notAConditionError(x ast.Expr, e plan.Expr) error {
	n, isName := ast.Bare(x).(*ast.Name)
	if _, isCase := e.(*plan.Case); isName && isCase {
		if seg, ok := b.sch.Segment(ast.Dotted(n.Parts)); ok && seg.Waterfall() {
			return diag.New(diag.Type, x.Span(), "%s is a waterfall, whose value is the name of a part, and no condition", phrase.Name(seg.Name)).
				WithHint("write IN SEGMENT %s.%s", phrase.Name(seg.Name), phrase.Name(seg.Parts[0].Name))
		}
	}
	return typing.NoCondition(x, e.Type())
}

// waterfallCall binds waterfall(w).
func (b *binder) waterfallCall(x *ast.Call) (plan.Expr, error) {
	n, ok := x.Waterfall()
	switch {
	case !ok:
		return nil, diag.New(diag.Invalid, x.At, "waterfall(…) takes the name of a waterfall").WithHint("write it without quotes; SHOW WATERFALLS lists them")
	case b.scope.Kind == names.OfFile || b.scope.Kind == names.OfConstant:
		return nil, diag.New(diag.Invalid, x.At, "a contact's segments cannot be asked for here")
	case b.scope.group != nil:
		return nil, b.notGroupedError(x, plan.Of(schema.KindText))
	}
	return b.waterfallValue(n)
}

// waterfallValue binds the name of the first part whose condition is true; null if there is none.
func (b *binder) waterfallValue(n ast.Ident) (plan.Expr, error) {
	seg, err := b.scope.Segment(n)
	if err != nil {
		return nil, err
	}
	name := phrase.Name(seg.Name)
	if !seg.Waterfall() {
		return nil, diag.New(diag.Invalid, n.At, "%s is a segment, not a waterfall", name).WithHint("write IN SEGMENT %s", name)
	}
	selectorsBefore := b.selectors
	conds, err := b.parts(seg, n.At)
	switch {
	case err != nil && slices.ContainsFunc(b.sch.Attrs, func(a schema.Attribute) bool { return a.Personal }):
		// The error may quote a condition that the caller must not see, and masks cannot tell a waterfall by a bare name.
		return nil, diag.New(diag.Invalid, n.At, "the waterfall %s cannot be asked here", name).
			WithHint("IN SEGMENT %s.%s in its place says why", name, phrase.Name(seg.Parts[len(seg.Parts)-1].Name))
	case err != nil:
		return nil, err
	case b.selectors > selectorsBefore && b.scope.Kind == names.OfEvent && !b.scope.Table:
		return nil, diag.New(diag.Invalid, n.At, "inside […] a condition is about one event, and the waterfall %s asks for others", name).
			WithHint("compare %s outside the brackets and join that with AND", name)
	}
	out := &plan.Case{Else: &plan.Const{}, T: plan.Of(schema.KindText)}
	for i, cond := range conds {
		out.Whens = append(out.Whens, plan.When{Cond: cond, Then: plan.TextConst(seg.Parts[i].Name)})
	}
	return out, nil
}
