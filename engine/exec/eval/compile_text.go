package eval

import (
	"github.com/musterdb/muster/engine/exec/vector"
	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/engine/scalar/text"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// textCondition compiles a comparison of a function of one text column with constants. It returns nil if x is
// of another form.
func (c *compiler) textCondition(x plan.Expr, negated bool) (node, error) {
	switch x := x.(type) {
	case *plan.Match:
		operand, ok := c.textOperand(x.X)
		if !ok {
			return nil, nil
		}
		m, err := text.SharedMatcher(x.Op, x.Pattern)
		if err != nil {
			return nil, err
		}
		return c.textNode(operand, operand.Matches(m), negated), nil
	case *plan.Cmp:
		return c.textComparison(x, negated), nil
	case *plan.In:
		operand, ok := c.textOperand(x.X)
		if !ok || operand.usesIDIndex() || len(x.Values) == 0 || x.Values[0].Kind != schema.KindText {
			return nil, nil
		}

		// NOT IN is never true if the list has a NULL.
		if negated && x.HasNull {
			return constNode(false), nil
		}
		return c.textNode(operand, operand.In(text.SetOf(x.Values)), negated), nil
	case *plan.IsNull:
		operand, ok := c.textOperand(x.X)
		if !ok || len(operand.Chain) == 0 {
			return nil, nil
		}

		// A text node never matches a null source, but a function of a null is null too.
		n := c.textNode(operand, operand.IsNull(), negated)
		if !negated {
			n = orOf([]node{c.isNull(&plan.IsNull{X: operand.source}, false), n})
		}
		return n, nil
	}
	return nil, nil
}

// lookedUpText compiles = or IN on a TEXT column of a small look-up whose key is a property. It returns nil for other
// conditions. The result tests the property's dictionary codes, which is much cheaper than building vectors.
func (c *compiler) lookedUpText(x plan.Expr, negated bool) node {
	var operand plan.Expr
	var values []schema.Value
	switch x := x.(type) {
	case *plan.Cmp:
		if k, ok := plan.AsConst(x.Y); ok && !x.Version && (x.Op == plan.Eq || x.Op == plan.Ne) {
			operand = x.X
			values = []schema.Value{k.Value}
			negated = negated != (x.Op == plan.Ne)
		}
	case *plan.In:
		if !x.HasNull {
			operand = x.X
			values = x.Values
		}
	}
	look, ok := operand.(*plan.Look)
	if !ok || look.Rows == nil || look.T.Kind != schema.KindText || len(values) == 0 || values[0].Kind != schema.KindText {
		return nil
	}
	if vector.ReadsLargeLookup(look) {
		return nil
	}
	key, ok := c.textOperand(look.Key)
	if _, isProperty := key.source.(*plan.Prop); !ok || !isProperty || key.isID() {
		return nil
	}
	wanted := text.SetOf(values)
	return c.textNode(key, key.Where(func(k []byte) bool {
		found := look.Rows.Value(string(k), look.Column)
		return !found.Null() && wanted.Has([]byte(found.S)) != negated
	}), false)
}

// textOperand is a chain of functions over a TEXT column or the contact's id.
type textOperand struct {
	text.Chain
	source plan.Expr
}

func (c *compiler) textOperand(x plan.Expr) (operand textOperand, ok bool) {
	operand.Chain, operand.source = text.ChainOf(x)
	if operand.isID() {
		return operand, true
	}
	col, ok := c.column(operand.source)
	return operand, ok && col.Type.Kind == schema.KindText
}

func (operand textOperand) isID() bool {
	return plan.IsContactID(operand.source) || plan.IsPseudo(operand.source, schema.PropContact)
}

// usesIDIndex reports whether equality on the operand can use the index of contact ids.
func (operand textOperand) usesIDIndex() bool { return len(operand.Chain) == 0 && operand.isID() }

// textComparison compiles an operand, or its length, compared with a constant.
func (c *compiler) textComparison(x *plan.Cmp, negated bool) node {
	if x.Version {
		return nil
	}
	if n := c.textCompared(x.X, x.Op, x.Y, negated); n != nil {
		return n
	}
	return c.textCompared(x.Y, x.Op.Flipped(), x.X, negated)
}

func (c *compiler) textCompared(x plan.Expr, op plan.CmpOp, constant plan.Expr, negated bool) node {
	call, _ := x.(*plan.Call)
	length := call != nil && call.Fn == plan.FnLength
	if length {
		x = call.Args[0]
	}
	operand, ok := c.textOperand(x)
	if !ok {
		return nil
	}
	v, ok := c.constant(constant)
	if negated {
		op = op.Negated()
	}
	switch {
	case ok && length && v.IsNumber():
		span := scan.IntSpan(op, v.Num, 0)
		return c.textNode(operand, operand.LengthWithin(span.Lo, span.Hi), op == plan.Ne)
	case !ok || length || v.Kind != schema.KindText, operand.usesIDIndex() && (op == plan.Eq || op == plan.Ne):
		return nil
	}
	return c.textNode(operand, operand.Compared(op, v.S), op == plan.Ne)
}

// textNode returns the node of the rows of which a test is true, or false if negated.
func (c *compiler) textNode(operand textOperand, t *text.Test, negated bool) node {
	if negated {
		t = t.OrNull()
	}
	switch {
	case plan.IsContactID(operand.source):
		return &idTextLeaf{test: t, negated: negated}
	case operand.isID():
		return c.gather(&idTextLeaf{test: t, negated: negated})
	}
	col, _ := c.column(operand.source)
	return c.textLeaf(col, t, negated)
}

// nameTest lets the shards share the results of a condition's node, if that is a textLeaf. It returns the node.
func (c *compiler) nameTest(n node, x plan.Expr, negated bool) node {
	if l, ok := n.(*textLeaf); ok {
		l.name = testName{condition: x, negated: negated, clock: c.env.Clock}
	}
	return n
}
