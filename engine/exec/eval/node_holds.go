package eval

import (
	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// setHolds compiles HAS with a computed text; nil if it has no node.
func (c *compiler) setHolds(x *plan.SetHolds, in scope, neg bool) (node, error) {
	if a := valuesOrEmpty(x.Set); a != nil && a.Value().Type().Kind == schema.KindText && !usesOf(x.Value).prop {
		return c.condition(holdsAsDid(a, x.Value, neg), in, false)
	}
	set, ok := c.column(x.Set)
	if !ok {
		return nil, nil
	}
	value, err := c.values(x.Value, in, c.env)
	if value == nil || err != nil {
		return nil, err
	}
	exact, err := c.rowByRow(x, neg)
	c.slow = true
	return &holdsNode{set, value, neg, exact}, err
}

// valuesOrEmpty returns the aggregate of coalesce(values(…), set()), which is what HAS asks of values(…); nil for another set.
func valuesOrEmpty(set plan.Expr) *plan.Agg {
	call, ok := set.(*plan.Call)
	if !ok || call.Fn != plan.FnCoalesce || len(call.Args) != 2 {
		return nil
	}
	values, ok := call.Args[0].(*plan.Agg)
	other, fixed := plan.AsConst(call.Args[1])
	if !ok || !fixed || values.Fn != plan.AggValues || other.Value.Kind != schema.KindSet || len(other.Value.Set) > 0 {
		return nil
	}
	return values
}

// holdsAsDid is true where values(…) has a text of the contact, or if neg where it is known not to. It makes no SET.
func holdsAsDid(values *plan.Agg, text plan.Expr, neg bool) plan.Expr {
	holds := exists(narrowed(values.Sel, &plan.Cmp{Op: plan.Eq, X: values.Value(), Y: text}), values.Window)
	if !neg {
		return holds
	}
	return both(not(&plan.IsNull{X: text}), not(holds))
}

// holdsNode tests a stored SET for a text that differs from row to row.
type holdsNode struct {
	set   Column
	value *Values
	neg   bool
	exact node // for a source whose texts have no vector
}

func (n *holdsNode) cost() int { return (&vectorNode{values: n.value, exact: n.exact}).cost() + 1000 }

func (n *holdsNode) eval(w *Worker, s *Source, alive, out []uint64) error {
	if clear(out); !kernel.Any(alive) {
		return nil
	}
	defer w.Release(w.Mark())
	texts, err := n.value.Read(w, s, alive)
	if texts == nil && err == nil {
		return n.exact.eval(w, s, alive, out)
	}
	if err != nil {
		return err
	}
	sets, buf := w.Column(s, &n.set), new(column.TextBuffer)
	if sets == nil || sets.Enc() == column.AllNull {
		return nil
	}
	for i := range scan.RowsOf(w.Both(s.n, alive, texts.Valid)) {
		row := i
		if s.isBlock && n.set.Props == nil {
			row = int(s.block.Rows()[i])
		}
		if row < sets.Len() && !sets.Null(row) && setHasText(sets, row, texts.Text(i, buf)) != n.neg {
			out[i>>6] |= 1 << (i & 63)
		}
	}
	return nil
}

func setHasText(sets *column.Chunk, row int, text []byte) bool {
	for j := range sets.SetLen(row) {
		if sets.Dict().Text(sets.SetCode(row, j)) == string(text) {
			return true
		}
	}
	return false
}
