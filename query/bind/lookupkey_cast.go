package bind

import (
	"slices"
	"strconv"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/typing"
	"github.com/musterdb/muster/storage/schema"
)

// Both an INT and a TEXT can point to the row of a look-up, so its key has implicit casts that other columns lack. A cast applies only
// to the operand that needs it. The column itself keeps its type and its order, whatever else the statement contains.

// keyExprs is the set of a statement's expressions whose values are keys of a look-up.
type keyExprs map[plan.Expr]bool

// add returns e.
func (k *keyExprs) add(e plan.Expr) plan.Expr {
	if *k == nil {
		*k = keyExprs{}
	}
	(*k)[e] = true
	return e
}

func (k keyExprs) has(e plan.Expr) bool { return k[e] }

func (k keyExprs) hasOfKind(e plan.Expr, kind schema.Kind) bool { return k[e] && e.Type().Kind == kind }

// inherit adds an expression if it takes its value from a key.
func (k keyExprs) inherit(e plan.Expr, from ...plan.Expr) {
	if slices.ContainsFunc(from, k.has) {
		k[e] = true
	}
}

// propagate adds a newly bound expression that picks one of the values of a key. g is the grouping in scope, or nil.
func (k keyExprs) propagate(e plan.Expr, g *grouping) {
	if len(k) == 0 {
		return
	}
	switch e := e.(type) {
	case *plan.Case:
		k.inherit(e, e.Else)
		for _, when := range e.Whens {
			k.inherit(e, when.Then)
		}
	case *plan.Call:
		if e.Fn == plan.FnCoalesce || e.Fn == plan.FnLeast || e.Fn == plan.FnGreatest {
			k.inherit(e, e.Args...)
		}
	case *plan.GroupRef:
		if g != nil && e.Index < len(g.q.Group) {
			k.inherit(e, g.q.Group[e.Index])
		}
	}
}

// toText casts an INT key to its digits. Other operands stay as they are.
func (k keyExprs) toText(o *operand) {
	if k.hasOfKind(o.E, schema.KindInt) {
		o.E = k.add(digitsOf(o.E))
	}
}

// toNumber casts a TEXT key to an INT, which fails for a key that is no number. Other operands stay as they are.
func (k keyExprs) toNumber(o *operand) {
	if k.hasOfKind(o.E, schema.KindText) {
		o.E = &plan.Cast{X: o.E, T: plan.Of(schema.KindInt), Strict: true}
	}
}

// coerceComparison gives a key and the other side of a comparison one type. Quoted numbers beside an INT are numbers already.
func (k keyExprs) coerceComparison(sides []operand, op ast.Op) {
	if len(k) == 0 {
		return
	}
	for i := range sides {
		key, other := &sides[i], &sides[1-i]
		switch t := other.E.Type(); {
		case t.Kind == schema.KindText, t.Kind == schema.KindKey:
			k.toText(key)
		case t.Kind == schema.KindInt && isEquality(op) && k.hasOfKind(key.E, schema.KindText):
			other.E = digitsOf(other.E) // as an event points to its row: 7 does not find '007'
		case t.Numeric():
			k.toNumber(key)
		}
	}
}

// numericOrder returns <, <=, > or >= of an INT key and a computed text as a comparison of numbers, which is null if the text is none.
// A cursor such as coalesce($1, '0') then follows the order of the key. It returns nil for other comparisons.
func (k keyExprs) numericOrder(op ast.Op, l, r plan.Expr) plan.Expr {
	isCursor := func(text, key plan.Expr) bool {
		return k.hasOfKind(key, schema.KindInt) && text.Type().Kind == schema.KindText && !typing.IsText(text)
	}
	switch {
	case isEquality(op):
	case isCursor(r, l):
		return &plan.Cmp{Op: cmpOp(op), X: l, Y: &plan.Cast{X: r, T: l.Type()}}
	case isCursor(l, r):
		return &plan.Cmp{Op: cmpOp(op), X: &plan.Cast{X: l, T: r.Type()}, Y: r}
	}
	return nil
}

// coerceAlternatives reconciles the INTs and TEXTs among the values of a CASE, coalesce or UNION of which one is a key. Quoted
// integers take the type of an INT key. Any other text makes all of them texts.
func (k keyExprs) coerceAlternatives(values []operand) {
	if !slices.ContainsFunc(values, func(o operand) bool { return k[o.E] }) {
		return
	}
	if slices.ContainsFunc(values, func(o operand) bool { return o.E.Type().Numeric() && o.E.Type().Kind != schema.KindInt }) {
		k.besideNumbers(values)
	}
	needsText := slices.ContainsFunc(values, func(o operand) bool {
		return o.E.Type().Kind == schema.KindText && quotedInteger(o.E) == nil
	})
	for i, o := range values {
		switch kind := o.E.Type().Kind; {
		case needsText && kind == schema.KindInt:
			values[i].E = digitsOf(o.E)
			k.inherit(values[i].E, o.E)
		case !needsText && kind == schema.KindText:
			values[i].E = quotedInteger(o.E)
		}
	}
}

// besideNumbers casts the TEXT keys among some values to INT, if one of the values is a number.
func (k keyExprs) besideNumbers(values []operand) {
	if slices.ContainsFunc(values, func(o operand) bool { return o.E.Type().Numeric() }) {
		for i := range values {
			k.toNumber(&values[i])
		}
	}
}

func isEquality(op ast.Op) bool { return op == ast.OpEq || op == ast.OpNe }

// quotedInteger returns the INT whose digits a constant text is, or nil.
func quotedInteger(e plan.Expr) plan.Expr {
	if !typing.IsText(e) {
		return nil
	}
	n, ok := plan.IntegerKey(e.(*plan.Const).Value.S)
	if !ok {
		return nil
	}
	return intConst(n)
}

// digitsOf casts an INT to TEXT.
func digitsOf(e plan.Expr) plan.Expr {
	if c, ok := plan.AsConst(e); ok && !c.Value.Null() {
		return plan.TextConst(strconv.FormatInt(c.Value.I, 10))
	}
	return &plan.Cast{X: e, T: textType}
}
