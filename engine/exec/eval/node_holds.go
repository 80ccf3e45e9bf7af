package eval

import (
	"github.com/musterdb/muster/engine/exec/eval/internal/rewrite"
	"github.com/musterdb/muster/engine/exec/vector"
	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// setHolds compiles HAS with a computed text, or returns nil if it has no node.
func (c *compiler) setHolds(x *plan.SetHolds, in scope, negated bool) (node, error) {
	if a, element := vector.ElementsOf(x.Set); a != nil && !dependenciesOf(x.Value).prop {
		value := x.Value
		kind := element.Type().Kind
		if digits, ok := value.(*plan.Cast); ok && kind == schema.KindInt { // integers are equal where their digits are
			value = digits.X
		}
		if value.Type().Kind == kind {
			return c.condition(rewrite.HoldsAsDid(a, element, value, negated), in, false)
		}
	}
	set, ok := c.column(x.Set)
	if !ok {
		return nil, nil
	}
	value, err := c.values(x.Value, in, c.env)
	if value == nil || err != nil {
		return nil, err
	}
	exact, err := c.rowByRow(x, negated)
	c.slow = true
	return &holdsNode{set, value, negated, exact}, err
}

// holdsNode tests a stored SET for a text that differs from row to row.
type holdsNode struct {
	set      Column
	value    *Values
	negated  bool
	fallback node // for a source whose texts have no vector
}

func (n *holdsNode) cost() int {
	return (&vectorNode{values: n.value, fallback: n.fallback}).cost() + 1000
}

func (n *holdsNode) eval(w *Worker, s *Source, alive, out []uint64) error {
	clear(out)
	if !kernel.Any(alive) {
		return nil
	}
	defer w.Release(w.Mark())
	texts, err := n.value.Read(w, s, alive)
	if texts == nil && err == nil {
		return n.fallback.eval(w, s, alive, out)
	}
	if err != nil {
		return err
	}
	sets := w.Column(s, &n.set)
	buf := new(column.TextBuffer)
	if sets == nil || sets.Enc() == column.AllNull {
		return nil
	}
	for i := range scan.RowsOf(w.Both(s.n, alive, texts.Valid)) {
		row := i
		if s.isBlock && n.set.Props == nil {
			row = int(s.block.Rows()[i])
		}
		if row < sets.Len() && !sets.Null(row) && setHasText(sets, row, texts.Text(i, buf)) != n.negated {
			out[i>>6] |= 1 << (i & 63)
		}
	}
	return nil
}

func setHasText(sets *column.Chunk, row int, text []byte) bool {
	for element := range sets.SetLen(row) {
		if sets.Dict().Text(sets.SetCode(row, element)) == string(text) {
			return true
		}
	}
	return false
}
