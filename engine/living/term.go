package living

import (
	"slices"

	"github.com/musterdb/muster/engine/exact"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/engine/scan"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/schema"
)

// compile returns the test of a term. engine/scalar evaluates every term; the frequent forms have shorter ways.
func (l *linker) compile(x plan.Expr) test {
	short := l.tests[x]
	switch x := x.(type) {
	case *plan.Attr:
		short = l.compare(&plan.Cmp{Op: plan.Eq, X: x, Y: plan.IntConst(schema.KindBool, 1)})
	case *plan.Cmp:
		short = l.compare(x)
	case *plan.SetHas:
		short = l.setHas(x)
	}
	if short != nil {
		return short
	}
	if a, ok := soleText(x).(*plan.Attr); ok && a.ID != schema.AttrIDOf {
		return l.byCode(a, l.scalar(x))
	}
	return l.scalar(x)
}

func (l *linker) scalar(x plan.Expr) test {
	e, refused := scalar.Compile(x, l.env)
	return func(c *contact) scalar.Tri {
		t, err := scalar.Unknown, refused
		if err == nil {
			t, err = e.Test(c)
		}
		c.check(err)
		return t
	}
}

// soleText returns the TEXT attribute or property on which alone an expression depends, or nil.
func soleText(x plan.Expr) (text plan.Expr) {
	alone := true
	walk(x, func(x plan.Expr) {
		switch x := x.(type) {
		case *plan.Attr, *plan.Prop:
			alone = alone && x.Type().Kind == schema.KindText && (text == nil || plan.String(text) == plan.String(x))
			text = x
		case *plan.Call:
			alone = alone && x.Fn != plan.FnBucket
		case *plan.Member, *plan.StepProp:
			alone = false
		}
		plan.Selections(x, func(*plan.Selector, *plan.Window) { alone = false })
	})
	if !alone {
		return nil
	}
	return text
}

// maxCodes bounds a table of truth values. Dictionaries give codes in order of first use, so the frequent texts have low ones.
const maxCodes = 4096

func (l *linker) table() int {
	l.tables++
	return l.tables - 1
}

func (c *contact) recall(table int, code uint32) truth {
	if t := c.tables[table]; int(code) < len(t) {
		return t[code]
	}
	return 0
}

func (c *contact) remember(table int, code uint32, v scalar.Tri) scalar.Tri {
	if t := &c.tables[table]; code < maxCodes && !c.failed {
		*t = append(*t, make([]truth, max(0, int(code)+1-len(*t)))...)
		(*t)[code] = truthOf(v)
	}
	return v
}

// byCode makes a test of one text attribute once for each text.
func (l *linker) byCode(x *plan.Attr, slow test) test {
	place, table := l.attr(x.ID), l.table()
	return func(c *contact) scalar.Tri {
		a := c.column(place)
		if a.chunk == nil || a.chunk.Enc() == column.Plain {
			return slow(c)
		}
		code := a.chunk.Code(c.place())
		if t := c.recall(table, code); t != 0 {
			return scalar.Tri(t >> 1)
		}
		return c.remember(table, code, slow(c))
	}
}

func (l *linker) setHas(x *plan.SetHas) test {
	attr, ok := x.X.(*plan.Attr)
	if !ok {
		return nil
	}
	place, table := l.attr(attr.ID), l.table()
	wanted := slices.Compact(slices.Sorted(slices.Values(x.Values)))
	return func(c *contact) scalar.Tri {
		a := c.column(place)
		if a.chunk == nil {
			return scalar.Unknown
		}
		found := 0
		for j := range a.chunk.SetLen(c.place()) {
			code := a.chunk.SetCode(c.place(), j)
			t := c.recall(table, code)
			if t == 0 {
				_, ok := slices.BinarySearch(wanted, a.chunk.Dict().Text(code))
				t = truthOf(c.remember(table, code, scalar.Truth(ok)))
			}
			if t == truthOf(scalar.True) {
				found++
			}
		}
		if x.Mode == plan.SetAll {
			return scalar.Truth(found == len(wanted))
		}
		return scalar.Truth((found > 0) == (x.Mode == plan.SetAny))
	}
}

// threshold is what a whole number is compared with.
type threshold struct {
	span    scan.Span
	clock   int64 // 1 if the span is counted from the clock, else 0
	outside bool
}

func (t *threshold) test(v, clock int64) scalar.Tri {
	v -= t.clock * clock
	return scalar.Truth((t.span.Lo <= v && v <= t.span.Hi) != t.outside)
}

// thresholdOf returns the right side of a comparison, if it is a constant or follows the clock, and the left a whole number.
func thresholdOf(x *plan.Cmp) (t threshold, ok bool) {
	left := x.X.Type()
	if x.Version || left.Quotient || left.Kind == schema.KindKey || !scan.Integral(left.Kind) && left.Kind != schema.KindDuration {
		return t, false
	}
	right := x.Y
	if sum, ok := right.(*plan.Arith); ok {
		if a, ok := sum.Y.(*plan.Attr); ok && a.ID == clockAttr {
			right, t.clock = sum.X, 1
		}
	}
	c, ok := right.(*plan.Const)
	if !ok {
		return t, false
	}
	switch v := scalar.Of(c.Value); {
	case v.IsNumber() && left.Numeric():
		t.span = scan.IntSpan(x.Op, v.Num, left.Scale)
	case v.Kind == left.Kind:
		t.span = scan.IntSpan(x.Op, exact.FromInt(v.I), 0)
	default:
		return t, false
	}
	t.outside = x.Op == plan.Ne
	return t, true
}

// compare compiles the comparison of an attribute or a measure with a threshold; nil for every other.
func (l *linker) compare(x *plan.Cmp) test {
	limit, ok := thresholdOf(x)
	if !ok {
		return nil
	}
	switch left := x.X.(type) {
	case *plan.Attr:
		if l.schema.HidesMembers(left.ID) {
			return nil
		}
		place := l.attr(left.ID)
		return func(c *contact) scalar.Tri {
			if a := c.column(place); a.chunk != nil {
				return limit.test(a.bits, c.clock)
			}
			return scalar.Unknown
		}
	case *plan.Agg:
		m := l.measure(left)
		if m == nil {
			return nil
		}
		slow := l.scalar(x)
		return func(c *contact) scalar.Tri {
			switch v := c.measure(m); v.state {
			case null:
				return scalar.Unknown
			case fits:
				return limit.test(v.value, c.clock)
			}
			return slow(c)
		}
	}
	return nil
}
