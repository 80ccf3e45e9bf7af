package incremental

import (
	"slices"

	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/schema"
)

// compile returns a term. engine/scalar can evaluate every term; the frequent forms have shorter ways.
func (l *linker) compile(x plan.Expr) term {
	t := term{threshold: l.threshold(x)}
	switch t.textTest, t.attr = l.textTest(x); {
	case x == unbindable:
		t.decide = func(b *batch, contacts mask, v *verdict) { b.fail(v, contacts) }
	case t.attr != noAttr:
	case t.measure != noMeasure && l.measures[t.measure].sel == nil:
		t.attr = int32(l.measures[t.measure].attr)
	default:
		t.decide = l.ratio(x, oneByOne(l.test(x)))
	}
	return t
}

func (l *linker) test(x plan.Expr) test {
	if t := l.tests[x]; t != nil {
		return t
	}
	slow := l.scalar(x)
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
	plan.Walk(x, func(x plan.Expr) {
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

// truth is a scalar.Tri in a table, where 0 is none.
type truth uint8

func truthOf(t scalar.Tri) truth { return truth(t) + 1 }

func (t truth) tri() scalar.Tri { return scalar.Tri(t - 1) }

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
	table := l.table(source{attr: x.ID})
	return func(c *contact) scalar.Tri {
		code := uint32(0) // of null
		if chunk, place := c.view.Cell(x.ID, c.row()); chunk != nil {
			if chunk.Enc() == column.Plain {
				return slow(c)
			}
			code = chunk.Code(place) + 1
		}
		if t := c.recall(table, code); t != 0 {
			return t.tri()
		}
		return c.remember(table, code, slow(c))
	}
}
