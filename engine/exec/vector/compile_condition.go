package vector

import (
	"reflect"

	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/engine/scalar/text"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// comparable compiles one side of a comparison with a kind: a DATE stands for its first midnight beside a TIMESTAMP, and
// a TEXT for its hash beside a KEY.
func (c *compiler) comparable(x plan.Expr, with schema.Kind) operation {
	switch kind := x.Type().Kind; {
	case c.reads[x] == noInput:
		return c.constant(scalar.Comparable(c.value(x), with, c.env.Zone))
	case kind == schema.KindDate && with == schema.KindTimestamp:
		return c.instant(x)
	case kind == schema.KindText && with == schema.KindKey:
		return &unary{c.compile(x), hashes}
	}
	return c.compile(x)
}

func (c *compiler) compare(x *plan.Cmp) operation {
	if x.Version {
		return nil
	}
	left, right := c.comparable(x.X, x.Y.Type().Kind), c.comparable(x.Y, x.X.Type().Kind)
	setHorizon(left, right)
	setHorizon(right, left)
	if x.X.Type().Kind == schema.KindText && x.Y.Type().Kind == schema.KindText && (x.Op == plan.Eq || x.Op == plan.Ne) {
		t := new(translator)
		return &binary{left, right, func(b *batch, p, q *Vector) *Vector { return b.compare(x.Op, t.translate(b, p, q), q) }}
	}
	return &binary{left, right, func(b *batch, p, q *Vector) *Vector { return b.compare(x.Op, p, q) }}
}

// IsRange says whether two conditions compare one computed value with constants, as the two halves of BETWEEN do. Their
// conjunction evaluates it once.
func IsRange(x, y plan.Expr) bool {
	isBound := func(x *plan.Cmp) bool {
		k, ok := plan.AsConst(x.Y)
		return ok && !x.Version && !k.Value.Null() && (k.T.Kind == x.X.Type().Kind || k.T.Numeric())
	}
	lo, isCmp := x.(*plan.Cmp)
	hi, isCmp2 := y.(*plan.Cmp)
	return isCmp && isCmp2 && !IsInput(lo.X) && isBound(lo) && isBound(hi) && (lo.X == hi.X || reflect.DeepEqual(lo.X, hi.X))
}

func (c *compiler) and(x *plan.And) operation {
	if len(x.Terms) != 2 || !IsRange(x.Terms[0], x.Terms[1]) {
		return &junction{c.all(x.Terms), false}
	}
	first, second := x.Terms[0].(*plan.Cmp), x.Terms[1].(*plan.Cmp)
	lo, hi := c.compile(first.Y), c.compile(second.Y)
	return &unary{c.compile(first.X), func(b *batch, v *Vector) *Vector {
		above, below := b.compare(first.Op, v, lo.eval(b)), b.compare(second.Op, v, hi.eval(b))
		if above == nil || below == nil {
			return nil
		}
		kernel.And(above.Bits(), below.Bits())
		return above
	}}
}

// setHorizon tells a distance the constant that it is compared with.
func setHorizon(x, y operation) {
	d, isDistance := x.(*distance)
	k, isConstant := y.(*constant)
	if isDistance && isConstant && k.value.numeric() {
		d.horizon = min(k.value.number(0).Float64(), d.horizon)
	}
}

func (c *compiler) match(x *plan.Match) operation {
	m, err := text.NewMatcher(x.Op, x.Pattern)
	c.failed = c.failed || err != nil
	if err != nil {
		return nil
	}
	return &unary{c.compile(x.X), testTexts(m.Match)}
}

// maxCompared is the longest list that IN compares with value by value. Longer ones are looked up.
const maxCompared = 16

func (c *compiler) in(x *plan.In) operation {
	if len(x.Values) == 0 {
		return nil
	}
	var test func(*batch, *Vector) *Vector
	switch t := x.X.Type(); {
	case t.Kind == schema.KindText && x.Values[0].Kind == schema.KindText:
		test = testTexts(text.SetOf(x.Values).Has)
	case len(x.Values) <= maxCompared:
		test = c.equalsAny(x.Values, t.Kind)
	case !t.Quotient && t.Kind != schema.KindFloat && t.Scale <= schema.MaxScale:
		test = c.inIntegers(x.Values, t)
	}
	if test == nil {
		return nil
	}
	op := &unary{c.comparable(x.X, x.Values[0].Kind), test}
	if x.HasNull {
		return &unary{op, unknownIfFalse}
	}
	return op
}

func (c *compiler) equalsAny(values []schema.Value, kind schema.Kind) func(*batch, *Vector) *Vector {
	constants := make([]operation, len(values))
	for i, v := range values {
		constants[i] = c.constant(scalar.Comparable(scalar.Of(v), kind, c.env.Zone))
	}
	return func(b *batch, x *Vector) *Vector {
		out := b.OfBits(b.n, b.sameBits(b.n, false), x.Valid)
		for _, k := range constants {
			mark := b.Mark()
			equal := b.compare(plan.Eq, x, k.eval(b))
			if equal == nil {
				return nil
			}
			kernel.Or(out.Bits(), equal.Bits())
			b.Release(mark)
		}
		return out
	}
}

// inIntegers turns a list into the integers of a type; values that the type cannot hold drop out. It returns nil if the
// values are of another kind.
func (c *compiler) inIntegers(values []schema.Value, t plan.Type) func(*batch, *Vector) *Vector {
	set := make(intSet, len(values))
	for _, value := range values {
		switch v := scalar.Comparable(scalar.Of(value), t.Kind, c.env.Zone); {
		case v.IsNumber() && t.Numeric():
			if digits, ok := v.Num.Fits(t.Scale); ok {
				set[digits] = struct{}{}
			}
		case v.Kind == t.Kind:
			set[v.I] = struct{}{}
		default:
			return nil
		}
	}
	return func(b *batch, x *Vector) *Vector {
		x = b.conform(x, t)
		if x == nil {
			return nil
		}
		return set.contains(b, x)
	}
}

func (c *compiler) cases(x *plan.Case) operation {
	if k, ok := x.Else.(*plan.Const); len(x.Whens) == 1 && (x.Else == nil || ok && k.Value.Null()) {
		return &restricted{arm{c.compile(x.Whens[0].Cond), c.compile(x.Whens[0].Then)}, x.T}
	}
	out := &choice{typ: x.T}
	for _, w := range x.Whens {
		out.arms = append(out.arms, arm{c.compile(w.Cond), c.compile(w.Then)})
	}
	if x.Else != nil {
		out.arms = append(out.arms, arm{then: c.compile(x.Else)})
	}
	return out
}
