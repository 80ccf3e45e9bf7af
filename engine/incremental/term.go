package incremental

import (
	"slices"

	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/schema"
)

// compile builds the evaluator of one leaf condition of a live segment.
// Thresholds, text tests and ratios have fast paths, and package scalar evaluates the rest.
func (l *linker) compile(x plan.Expr) term {
	t := term{threshold: l.threshold(x)}
	t.textTest, t.attr = l.textTest(x)
	switch {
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
	e, compileErr := scalar.Compile(x, l.env)
	return func(c *contact) scalar.Tri {
		t := scalar.Unknown
		err := compileErr
		if err == nil {
			t, err = e.Test(c)
		}
		c.recordError(err)
		return t
	}
}

// soleText returns the single TEXT attribute or property that an expression depends on, or nil.
func soleText(x plan.Expr) (text plan.Expr) {
	isSole := true
	plan.Walk(x, func(x plan.Expr) {
		switch x := x.(type) {
		case *plan.Attr, *plan.Prop:
			isSole = isSole && x.Type().Kind == schema.KindText && (text == nil || plan.String(text) == plan.String(x))
			text = x
		case *plan.Call:
			isSole = isSole && x.Fn != plan.FnBucket
		case *plan.Member, *plan.StepProp:
			isSole = false
		}
		plan.Selections(x, func(*plan.Selector, *plan.Window) { isSole = false })
	})
	if !isSole {
		return nil
	}
	return text
}

// maxCodes limits the codes whose results are memoised. Dictionaries assign codes in order of first use, so frequent texts
// have low ones.
const maxCodes = 4096

// truth is a memoised scalar.Tri plus 1. Zero means not computed.
type truth uint8

func truthOf(t scalar.Tri) truth { return truth(t) + 1 }

func (t truth) tri() scalar.Tri { return scalar.Tri(t - 1) }

// truthColumn locates the memoised results of one test on a text column. All tests of the column share a table with a row
// for each code, so that one contact's results are adjacent in memory.
type truthColumn struct{ table, column int32 }

func (l *linker) newTruthColumn(text source) truthColumn {
	table := slices.Index(l.texts, text)
	if table < 0 {
		table = len(l.texts)
		l.texts = append(l.texts, text)
		l.widths = append(l.widths, 0)
	}
	l.widths[table]++
	return truthColumn{int32(table), int32(l.widths[table] - 1)}
}

// recall returns the memoised result for a code, or 0.
func (s *shardContext) recall(t truthColumn, code uint32) truth {
	table := s.truthTables[t.table]
	i := int(code)*s.net.widths[t.table] + int(t.column)
	if i < len(table) {
		return table[i]
	}
	return 0
}

// remember memoises v, unless the code is too large or the test failed. It returns v.
func (c *contact) remember(t truthColumn, code uint32, v scalar.Tri) scalar.Tri {
	table := &c.truthTables[t.table]
	i := int(code)*c.net.widths[t.table] + int(t.column)
	if code < maxCodes && !c.failed {
		*table = append(*table, make([]truth, max(0, i+1-len(*table)))...)
		(*table)[i] = truthOf(v)
	}
	return v
}

// byCode memoises a test of one text attribute by dictionary code.
func (l *linker) byCode(x *plan.Attr, slow test) test {
	table := l.newTruthColumn(source{attr: x.ID})
	return func(c *contact) scalar.Tri {
		code := uint32(0) // of null
		if chunk, pos := c.view.Cell(x.ID, c.row()); chunk != nil {
			if chunk.Enc() == column.Plain {
				return slow(c)
			}
			code = chunk.Code(pos) + 1
		}
		if t := c.recall(table, code); t != 0 {
			return t.tri()
		}
		return c.remember(table, code, slow(c))
	}
}
