package bind

import (
	"cmp"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/names"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/print"
	"github.com/musterdb/muster/storage/schema"
)

// argument is the context for binding the computed argument of a per-contact aggregate, as in sum(line.quantity *
// line.price).
type argument struct {
	aggregate *ast.Aggregate
	sel       *ast.Selector
	outer     scope // the scope around the aggregate
}

// eventPropsIn returns the event properties that x refers to, outside nested aggregates.
func (b *binder) eventPropsIn(x ast.Expr) (found []*ast.EventProp) {
	ast.Walk(x, func(x ast.Expr) bool {
		switch x := x.(type) {
		case *ast.EventProp:
			found = append(found, x)
		case *ast.Name:
			if p := b.asEventProp(x, b.scope); p != nil {
				found = append(found, p)
			}
		case *ast.In:
			return len(x.Values) != 1 || !isContact(x.X)
		case *ast.Aggregate, *ast.Did, *ast.Nth, *ast.Sequence, *ast.LastOf, *ast.HasObject, *ast.InTop, *ast.Ntile, *ast.Population, *ast.Same:
		default:
			return true
		}
		return false
	})
	return found
}

func isContact(x ast.Expr) bool {
	n, ok := ast.Bare(x).(*ast.Name)
	return ok && ast.Dotted(n.Parts) == names.Contact
}

// asEventProp interprets a name as event.property if it starts with an event type and has no other meaning in sc. Otherwise
// it returns nil.
func (b *binder) asEventProp(x *ast.Name, sc scope) *ast.EventProp {
	first := x.Parts[0]
	_, ok := b.sch.Event(first.Name)
	if !ok || len(x.Parts) == 1 || sc.Row != nil && sc.Table && sc.Row.Name == first.Name {
		return nil
	}
	sc.Needs = nil
	if _, err := sc.Name(x); err == nil || sc.Value(x) != nil {
		return nil
	}
	return &ast.EventProp{Sel: &ast.Selector{Events: x.Parts[:1], At: first.At}, Prop: x.Parts[1:], At: x.Span()}
}

// selectorOf returns the selector that all properties of an argument share. A filter on one of them applies to all.
func selectorOf(x *ast.Aggregate, mentions []*ast.EventProp) (*ast.Selector, error) {
	bare := func(s *ast.Selector) string { return print.Selector(&ast.Selector{Events: s.Events, Any: s.Any}) }
	sel := mentions[0].Sel
	for _, m := range mentions[1:] {
		switch hasFilter := m.Sel.Filter != nil || m.Sel.Per != nil; {
		case bare(m.Sel) != bare(sel):
			return nil, diag.New(diag.Invalid, m.At, "%s(…) calculates with one event at a time, and names both %s and %s", x.Fn.Name, phrase.Short(bare(sel)), phrase.Short(bare(m.Sel))).
				WithHint("write an aggregate for each, and calculate with these")
		case !hasFilter:
		case sel.Filter == nil && sel.Per == nil:
			sel = m.Sel
		case print.Selector(m.Sel) != print.Selector(sel):
			return nil, diag.New(diag.Invalid, m.Sel.At, "%s(…) takes one choice of events, and has both %s and %s", x.Fn.Name, phrase.Selector(sel), phrase.Selector(m.Sel)).
				WithHint("write the condition once; it holds for the whole calculation")
		}
	}
	return sel, nil
}

// computedAggregate binds an aggregate whose argument is an expression of one event's properties.
func (b *binder) computedAggregate(x *ast.Aggregate, fn plan.AggFn, mentions []*ast.EventProp) (plan.Expr, error) {
	sel, err := selectorOf(x, mentions)
	if err != nil {
		return nil, err
	}
	name := x.Fn.Name
	events := phrase.Selector(sel)
	switch {
	case x.Distinct && fn != plan.AggCount:
		return nil, diag.New(diag.Invalid, x.At, "DISTINCT counts different values; there is no %s(DISTINCT …)", name).WithHint("write distinct(%s)", phrase.Expr(x.Arg))
	case x.Distinct:
		fn = plan.AggDistinct
	case fn == plan.AggFirst || fn == plan.AggLast:
		return nil, diag.New(diag.Invalid, x.At, "%s(…) takes events, and their property stands after the brackets", name).
			WithHint("calculate with %s(%s).%s", name, events, ast.Dotted(mentions[0].Prop))
	case !takesProperty(fn):
		return nil, diag.New(diag.Invalid, x.At, "%s(…) takes events, not a calculation", name).
			WithHint("a condition on the events stands in square brackets, %s(%s[…]); how many different values there are is distinct(%s)", name, events, phrase.Expr(x.Arg))
	}
	if len(x.Pick) > 0 {
		return nil, diag.New(diag.Invalid, x.At, "%s(…) is a value and has no properties", x.Fn.Name)
	}
	return b.aggregateOf(x, fn, sel)
}

// eventValue binds such an argument.
func (b *binder) eventValue(x *ast.Aggregate, sel *ast.Selector, types []*schema.EventType, out *plan.Agg) error {
	sc := b.innerEventScope(types)
	sc.argument = &argument{aggregate: x, sel: sel, outer: b.scope}
	return b.withScope(sc, func() error {
		e, err := b.expr(x.Arg)
		if err != nil {
			return err
		}
		if e.Type().Kind == schema.KindNull {
			return diag.New(diag.Type, x.Arg.Span(), "NULL has no type, so there is no %s of it", x.Fn.Name).WithHint("leave it out")
		}
		e = b.held(e)
		out.Prop, _ = e.(*plan.Prop)
		if out.Prop == nil {
			out.Arg = valueOfEvent(b, e)
		}
		return nil
	})
}

// roundedToStorable rounds a quotient to its displayed decimals, as if it were stored in a property.
func roundedToStorable(x plan.Expr) plan.Expr {
	t := x.Type()
	if !t.Quotient && t.Scale <= schema.MaxScale {
		return x
	}
	t = plan.Type{Type: t.Type}
	t.Scale = min(t.Scale, schema.MaxScale)
	return &plan.Call{Fn: plan.FnRound, Args: []plan.Expr{x, plan.IntConst(schema.KindInt, int64(t.Scale))}, T: t}
}

// nameInArgument binds a name in a computed argument: a property qualified by its event, or a name of the outer scope.
func (b *binder) nameInArgument(x *ast.Name) (plan.Expr, error) {
	arg := b.scope.argument
	if p := b.asEventProp(x, arg.outer); p != nil {
		return b.eventProp(p)
	}
	if v := cmp.Or(b.scope.Value(x), arg.outer.Value(x)); v != nil {
		return b.namedValue(v, x.Span())
	}
	name := ast.Dotted(x.Parts)
	e, err := b.scope.Name(x)
	_, ofEvent := e.(*plan.Prop)
	if look, ok := e.(*plan.Look); ok {
		ofEvent = keyProperty(look) != nil
	}
	a, isAttr := b.sch.Attr(name)
	switch {
	case !arg.outer.Table && a.History != 0 && b.past.isSet:
		return nil, pastInBracketsError(name, x.Span())
	case !arg.outer.Table && (isAttr || err != nil):
		err = b.withScope(arg.outer, func() (err error) {
			e, err = b.name(x)
			return err
		})
	case ofEvent:
		d := diag.New(diag.Invalid, x.Span(), "inside %s(…) a property stands behind its event", arg.aggregate.Fn.Name)
		own := phrase.Selector(&ast.Selector{Events: arg.sel.Events, Any: arg.sel.Any}) + "." + phrase.Expr(x)
		if arg.outer.Table {
			return nil, d.WithHint("write %s, or %s.%s for the row's", own, phrase.Name(arg.outer.Row.Name), phrase.Expr(x))
		}
		return nil, d.WithHint("write %s", own)
	case err == nil:
		return b.inPast(e, x.Span())
	}
	return e, err
}

// eventProp binds event.property, or a look-up column, in a computed argument.
func (b *binder) eventProp(x *ast.EventProp) (plan.Expr, error) {
	arg := b.scope.argument
	if arg == nil {
		return nil, diag.New(diag.Invalid, x.At, "%s has a value for each event of the contact", phrase.Expr(x)).
			WithHint("write last(%s).%s, or max(%s) and the like", phrase.Selector(x.Sel), ast.Dotted(x.Prop), phrase.Expr(x))
	}
	return b.valueOfEvents(arg.sel, b.scope.Events, &ast.Name{Parts: x.Prop})
}

// valueOfEvents binds a property of the events of a selector, or else a column of a look-up that they point to.
func (b *binder) valueOfEvents(sel *ast.Selector, types []*schema.EventType, x *ast.Name) (plan.Expr, error) {
	prop, err := b.scope.Property(types, ast.Dotted(x.Parts), x.Span())
	switch {
	case err != nil:
		return nil, err
	case prop != nil:
		return prop, names.PerHas(sel.Per, prop, x.Span())
	}
	look, err := b.eventScope(types, false).Column(x)
	switch {
	case err != nil:
		return nil, err
	case look == nil:
		return nil, b.eventScope(types, false).NoValue(x)
	}
	return look, names.PerHas(sel.Per, keyProperty(look), x.Span())
}

// nestedBehaviourError reports a behavioural expression inside a computed argument.
func (b *binder) nestedBehaviourError(x ast.Expr) error {
	return diag.New(diag.Invalid, x.Span(), "inside %s(…) a calculation is about one event, and %s is about all of them", b.scope.argument.aggregate.Fn.Name, phrase.Expr(x)).
		WithHint("calculate with it outside of the brackets")
}

// combineHas combines the HAS test for constants with one test for each computed text.
func (b *binder) combineHas(x *ast.Has, fixed *plan.SetHas, hasNull bool, texts []plan.Expr) (plan.Expr, error) {
	var terms []plan.Expr
	if len(fixed.Values) > 0 || hasNull || len(texts) == 0 {
		terms = append(terms, withNull(fixed, hasNull))
	}
	for _, text := range texts {
		terms = append(terms, negated(fixed.Mode == plan.SetNone, &plan.SetHolds{Set: fixed.X, Value: text}))
	}
	if err := b.size.countCopies(x.At, len(terms)-1, fixed.X); err != nil || fixed.Mode != plan.SetAny || len(terms) == 1 {
		return conjunction(terms), err
	}
	return &plan.Or{Terms: terms}, nil
}
