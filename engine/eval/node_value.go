package eval

import (
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/engine/text"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// byValue compiles a condition that looks at one column as a test of the column's values: of each text of a
// dictionary, or of each of few integers. A look-up by a text is a table of codes then, and so is a function of a
// day. nil if there is no such way, or a value that no row has might be an error.
func (c *compiler) byValue(x plan.Expr, e *scalar.Expr, want scalar.Tri) node {
	col, ok := OnlyColumn(x)
	if !ok || !harmless(x) {
		return nil
	}
	r, ok := c.column(col)
	if !ok {
		return nil
	}
	holds := func(v schema.Value) bool {
		t, err := e.Test(OneValue{Value: v})
		return err == nil && t == want
	}
	var n node
	switch k := r.Type.Kind; {
	case k == schema.KindText:
		n = &textLeaf{Column: r, test: text.Chain{}.Where(func(s []byte) bool {
			return holds(schema.Value{Kind: schema.KindText, S: text.String(s)})
		})}
	case (k == schema.KindDate || k == schema.KindInt) && r.Props == nil:
		values, ok := c.fewValues(&r, holds)
		if !ok {
			return nil
		}
		n = &intsLeaf{Column: r, values: values}
	default:
		return nil
	}
	if holds(schema.Value{}) {
		return orOf([]node{&nullLeaf{r, false}, n})
	}
	return n
}

// fewValues returns the integers of an attribute that pass, ascending, if there are fewer to try than contacts.
func (c *compiler) fewValues(r *Column, holds func(schema.Value) bool) (values []int64, ok bool) {
	lo, hi, any := int64(0), int64(-1), false
	rows := 0
	c.own = true
	for chunk := range c.view.Chunks() {
		rows += c.view.ChunkLen(chunk)
		col := c.view.Column(r.Attr, chunk)
		if col == nil {
			continue
		}
		from, to, known := col.MinMax()
		switch {
		case !known:
			continue
		case !any:
			lo, hi, any = from, to, true
		}
		lo, hi = min(lo, from), max(hi, to)
	}
	if any && (uint64(hi)-uint64(lo) >= kernel.Rows || uint64(hi)-uint64(lo) >= uint64(rows)) {
		return nil, false
	}
	for v := lo; v <= hi; v++ {
		if holds(schema.Value{Kind: r.Type.Kind, I: v}) {
			values = append(values, v)
		}
		if v == hi { // which may be the last integer there is
			break
		}
	}
	return values, true
}

// harmless says whether an expression gives no error, whatever the values.
func harmless(x plan.Expr) bool {
	switch x := x.(type) {
	case *plan.Const, *plan.Attr, *plan.Prop, *plan.Look, *plan.And, *plan.Or, *plan.Not, *plan.Cmp, *plan.In,
		*plan.IsNull, *plan.IsDistinct, *plan.Match, *plan.Case:
	case *plan.Cast:
		if x.Must {
			return false
		}
	case *plan.Call:
		switch x.Fn {
		case plan.FnAbs, plan.FnRound, plan.FnConcat, plan.FnReplace, plan.FnRegexpReplace, plan.FnSplit, plan.FnParseDate, plan.FnParseNumber:
			return false
		}
	default:
		return false
	}
	for _, y := range Operands(x) {
		if !harmless(y) {
			return false
		}
	}
	return true
}
