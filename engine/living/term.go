package living

import (
	"slices"

	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// compile returns the test of a term. engine/scalar evaluates every term; the frequent forms have shorter ways.
func (l *linker) compile(x plan.Expr) test {
	if t := l.tests[x]; t != nil {
		return t
	}
	var short test
	slow := l.scalar(x)
	switch x := x.(type) {
	case *plan.Cmp:
		short = l.ratio(x, slow)
	case *plan.SetHas:
		short = l.setHas(x)
	}
	if short != nil {
		return short
	}
	if a, ok := soleText(x).(*plan.Attr); ok && a.ID != schema.AttrIDOf {
		return l.byCode(a, slow)
	}
	return slow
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

// table is where the truth values of one test of a text are remembered. All tests of one text share a sheet, with a line for each
// code, so that those of a contact come from memory together.
type table struct{ sheet, column int32 }

func (l *linker) table(text source) table {
	sheet := slices.Index(l.texts, text)
	if sheet < 0 {
		sheet, l.texts, l.widths = len(l.texts), append(l.texts, text), append(l.widths, 0)
	}
	l.widths[sheet]++
	return table{int32(sheet), int32(l.widths[sheet] - 1)}
}

func (s *site) recall(t table, code uint32) truth {
	if sheet, i := s.sheets[t.sheet], int(code)*s.net.widths[t.sheet]+int(t.column); i < len(sheet) {
		return sheet[i]
	}
	return 0
}

func (c *contact) remember(t table, code uint32, v scalar.Tri) scalar.Tri {
	if sheet, i := &c.sheets[t.sheet], int(code)*c.net.widths[t.sheet]+int(t.column); code < maxCodes && !c.failed {
		*sheet = append(*sheet, make([]truth, max(0, i+1-len(*sheet)))...)
		(*sheet)[i] = truthOf(v)
	}
	return v
}

// byCode makes a test of one text attribute once for each text.
func (l *linker) byCode(x *plan.Attr, slow test) test {
	place, table := l.attr(x.ID), l.table(source{attr: x.ID})
	return func(c *contact) scalar.Tri {
		a, code := c.texts(place), uint32(0) // of null
		if len(a.codes) > 0 {
			code = a.codes[0] + 1
		} else if a.chunk != nil {
			return slow(c)
		}
		if t := c.recall(table, code); t != 0 {
			return t.tri()
		}
		return c.remember(table, code, slow(c))
	}
}

func (l *linker) setHas(x *plan.SetHas) test {
	attr, ok := x.X.(*plan.Attr)
	if !ok {
		return nil
	}
	place, table := l.attr(attr.ID), l.table(source{attr: attr.ID})
	wanted := slices.Compact(slices.Sorted(slices.Values(x.Values)))
	return func(c *contact) scalar.Tri {
		a := c.texts(place)
		if a.chunk == nil {
			return scalar.Unknown
		}
		found := 0
		for _, code := range a.codes {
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
