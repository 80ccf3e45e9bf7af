package oracle

import (
	"math/big"
	"slices"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/schema"
)

// ofRow reads what stands behind the name of the statement's row; ok is false if a name begins otherwise.
func (c *compiler) ofRow(n *ast.Name, sc scope) (_ node, ok bool, err error) {
	if sc.row == nil || sc.row.name != n.Parts[0].Name {
		return node{}, false, nil
	}
	x, err := c.name(&ast.Name{Parts: n.Parts[1:]}, scope{event: true, types: sc.row.types, g: sc.g})
	return node{t: x.t, at: x.at, ev: func(en *env) val { return en.readOf(x, en.row) }}, true, err
}

// mentions are the properties of events that a calculation names outside of other aggregates.
func (c *compiler) mentions(e ast.Expr, sc scope) (found []*ast.EventProp) {
	inspect(e, func(x ast.Expr) bool {
		switch x := x.(type) {
		case *ast.EventProp:
			found = append(found, x)
		case *ast.Name:
			if p := c.asEventProp(x, sc); p != nil {
				found = append(found, p)
			}
		case *ast.In:
			return !isContact(x.X)
		case *ast.Aggregate, *ast.Did, *ast.Nth, *ast.Sequence, *ast.InTop, *ast.Ntile, *ast.Population, *ast.Same:
			return false
		}
		return true
	})
	return found
}

// asEventProp is event.property of a name that begins with an event and means nothing else; else nil.
func (c *compiler) asEventProp(n *ast.Name, sc scope) *ast.EventProp {
	first := n.Parts[0]
	if _, ok := c.s().Event(first.Name); !ok || len(n.Parts) == 1 || sc.row != nil && sc.row.name == first.Name {
		return nil
	}
	if _, err := c.name(n, scope{event: sc.event, types: sc.types}); err == nil {
		return nil
	}
	return &ast.EventProp{Sel: &ast.Selector{Events: n.Parts[:1]}, Prop: n.Parts[1:], At: n.Span()}
}

// argument is the calculation of an aggregate of events, as the names in it see it.
type argument struct {
	sel   selector
	outer scope
}

// selectorOf is the selector of an aggregate: its own, or that which its calculation names.
func (c *compiler) selectorOf(a *ast.Aggregate, sc scope) (*ast.Selector, error) {
	if a.Sel != nil {
		return a.Sel, nil
	}
	var out *ast.Selector
	plain := func(s *ast.Selector) bool { return s.Filter == nil && s.Per == nil }
	one := func(x, y *ast.Selector) bool { return equal(&ast.EventProp{Sel: x}, &ast.EventProp{Sel: y}) }
	for _, m := range c.mentions(a.Arg, sc) {
		switch s := m.Sel; {
		case out != nil && (!one(&ast.Selector{Events: s.Events}, &ast.Selector{Events: out.Events}) || !plain(s) && !plain(out) && !one(s, out)):
			return nil, diag.New(diag.Invalid, m.At, "a calculation is of one choice of events")
		case out == nil || !plain(s):
			out = s
		}
	}
	return out, nil
}

// calculated compiles the calculation of an aggregate.
func (c *compiler) calculated(a *ast.Aggregate, fn string, sel selector, sc scope) (node, error) {
	if a.Distinct != (fn == "count") || slices.Contains([]string{"days", "recency", "first", "last", "gap", "share"}, fn) {
		return node{}, diag.New(diag.Invalid, a.At, "%s takes events, not a calculation", fn)
	}
	x, err := c.expr(a.Arg, scope{event: true, types: sel.types, row: sc.row, arg: &argument{sel, sc}})
	if err == nil && x.t.kind == kNull {
		err = diag.New(diag.Type, a.At, "NULL has no type")
	}
	if a.WasOverRows() && x.t.exact && x.t.numeric() {
		return x, err
	}
	return asHeld(x), err
}

// checkOverflow computes a calculation for all of the contact's events of the selector's types. A join may do so before it knows which
// of them belong to a row (rule 4.8).
func (s selector) checkOverflow(en *env, calculation node) {
	for _, e := range slices.Concat(en.c.ordered(), en.c.objects) {
		if s.holds(e) {
			en.readOf(calculation, e)
		}
	}
}

// asHeld is a value as a property would hold it: an overflow beyond 64 bits. A quotient of numbers stays as it is.
func asHeld(x node) node {
	if x.t.exact && x.t.numeric() {
		x.t.aggregated = true
		return x
	}
	if x.t.exact || x.t.scale > schema.MaxScale {
		x = asShown(x)
	}
	return mapped(x, x.t, func(en *env, v val) val {
		if x.t.kind != kInt && x.t.kind != kDecimal {
			return v
		}
		unit := new(big.Int).Exp(big.NewInt(10), big.NewInt(int64(x.t.scale)), nil)
		if !new(big.Rat).Mul(v.r, new(big.Rat).SetInt(unit)).Num().IsInt64() {
			return en.fail(diag.New(diag.Overflow, x.at, "the value of an event holds 64 bits"))
		}
		return v
	})
}

// nameInArgument is a property behind its event, or what a name means round the aggregate.
func (c *compiler) nameInArgument(n *ast.Name, sc scope) (node, error) {
	outer := sc.arg.outer
	if p := c.asEventProp(n, outer); p != nil {
		return c.eventProp(p, sc)
	}
	if first := n.Parts[0].Name; len(n.Parts) > 1 && (first == "contact" || outer.table && first == sc.row.name) {
		return c.dotted(n, sc)
	}
	if outer.table {
		return node{}, diag.New(diag.Invalid, n.Span(), "whose property is %q?", joinNames(n.Parts))
	}
	return c.name(n, outer)
}

func (c *compiler) eventProp(p *ast.EventProp, sc scope) (node, error) {
	if sc.arg == nil {
		return node{}, diag.New(diag.Invalid, p.At, "a property of events stands in an aggregate")
	}
	return c.propertyOrColumn(sc.arg.sel, p.Prop, p.At)
}

// bundling says which events count as one, and what is asked of them together.
type bundling struct {
	name  string // of the key; empty if that is a calculation
	key   node
	value node
}

// bundling compiles an expression over the totals of the events that have one key; it may be nil.
func (c *compiler) bundling(name string, key node, e ast.Expr, types []*schema.EventType, per bool) (b *bundling, err error) {
	b = &bundling{name: name, key: key, value: constant(typ{kind: kBool}, boolean(true), diag.Span{})}
	if key.t.kind == kSet {
		return nil, diag.New(diag.Type, key.at, "a SET is several values")
	}
	if e == nil {
		return b, nil
	}
	row := scope{event: true, types: types, bundled: true}
	sc := row
	sc.g = &grouping{row: row, bundle: b, per: per}
	b.value, err = c.expr(e, sc)
	return b, err
}

// ofBundle compiles a name outside of the totals of a bundle: its key, its time, or an attribute of its contact.
func (c *compiler) ofBundle(n *ast.Name, sc scope) (node, error) {
	name, first := joinNames(n.Parts), n.Parts[0].Name
	look, looksUp := c.s().Table(first, false)
	if name != sc.g.bundle.name && (name != "time" || !sc.g.per) && (first != "contact" || len(n.Parts) == 1) && (!looksUp || look.Key != sc.g.bundle.name) {
		return node{}, diag.New(diag.Invalid, n.Span(), "%q is in no total", name)
	}
	x, err := c.name(n, sc.g.row)
	return node{t: x.t, at: x.at, ev: func(en *env) val { return en.readOf(x, en.group[0].e) }}, err
}

// of returns the bundles of events that are in total order, by their keys. Each is a group whose one key is its own.
func (b *bundling) of(en *env, events []*event) (out []*env) {
	var rows []*env
	for _, e := range events {
		if key := en.readOf(b.key, e); key.ok {
			rows = append(rows, &env{db: en.db, clock: en.clock, c: en.c, e: e, keys: []val{key}})
		}
	}
	order := []sortKey{{node: b.key}}
	for _, row := range sortedBy(rows, order) {
		if n := len(out); n == 0 || compareKeys(order, out[n-1].keys, row.keys) != 0 {
			out = append(out, &env{db: en.db, clock: en.clock, c: en.c, keys: row.keys})
		}
		out[len(out)-1].group = append(out[len(out)-1].group, row)
	}
	return out
}

// valueOf asks the expression of a bundle.
func (b *bundling) valueOf(en, bundle *env) val {
	v := b.value.ev(bundle)
	if bundle.err != nil {
		en.fail(bundle.err)
	}
	return v
}

// withPer compiles the PER of a selector, if it has one.
func (c *compiler) withPer(sel selector, per *ast.Per) (selector, error) {
	if per == nil {
		return sel, nil
	}
	key, err := c.property(sel.types, per.Key.Name, per.Key.At)
	if err == nil {
		sel.per, err = c.bundling(per.Key.Name, key, per.Filter, sel.types, true)
	}
	if err == nil && sel.per.value.t.kind != kBool && sel.per.value.t.kind != kNull {
		err = diag.New(diag.Type, per.At, "a condition is expected")
	}
	return sel, err
}

// leading returns the events that stand for all with their key, if these fit together.
func (b *bundling) leading(en *env, events []*event) []*event {
	first := map[*event]bool{}
	for _, bundle := range b.of(en, events) {
		first[bundle.group[0].e] = b.valueOf(en, bundle).isTrue()
	}
	return slices.DeleteFunc(events, func(e *event) bool { return !first[e] })
}

// nthMode is mode(x, n [BY total]): the values by their totals, the greatest first and null last, then by themselves.
func (c *compiler) nthMode(a *ast.Aggregate, value node, sel selector) (folder, error) {
	by := a.By
	if by == nil {
		by = &ast.Aggregate{Fn: ast.Ident{Name: "count"}, Star: true}
	}
	b, err := c.bundling(joinNames(a.Prop), value, by, sel.types, false)
	if err != nil {
		return nil, err
	}
	if t := b.value.t.kind; t == kKey || t == kSet || t == kNull || a.By != nil && sel.per != nil {
		return nil, diag.New(diag.Invalid, a.At, "values cannot be ordered by this")
	}
	n := optionOf(a)
	return func(en *env, events []*event) val {
		bundles := b.of(en, events)
		for _, bundle := range bundles {
			bundle.keys = []val{b.valueOf(en, bundle), bundle.keys[0]}
		}
		if !n.IsInt64() || n.Int64() > int64(len(bundles)) {
			return null
		}
		return sortedBy(bundles, []sortKey{{node: b.value, desc: true}})[n.Int64()-1].keys[1]
	}, nil
}
