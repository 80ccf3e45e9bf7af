package eval

import (
	"slices"

	"github.com/musterdb/muster/engine/exec/vector"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// matchInput is a pattern within an expression, such as a CASE, on a property with packed texts. It is tested as a condition is:
// without decoding most texts, and once for all shards.
type matchInput struct{ leaf *textLeaf }

func (c *compiler) matchesPackedTexts(x *plan.Match) bool {
	col, ok := c.column(x.X)
	if !ok || col.Type.Kind != schema.KindText {
		return false
	}
	for event, prop := range col.Props {
		if d := c.view.Events.Texts(event, prop); d != nil && d.Packs() {
			return true
		}
	}
	return false
}

// matchInput compiles a pattern that matchesPackedTexts. It returns nil for an invalid one, which the row-by-row path reports.
func (c *compiler) matchInput(x *plan.Match) input {
	n, _ := c.textCondition(x, false)
	leaf, ok := c.nameTest(n, x, false).(*textLeaf)
	if !ok {
		return nil
	}
	return &matchInput{leaf}
}

func (in *matchInput) cost() int { return in.leaf.cost() }

func (in *matchInput) read(w *Worker, s *Source, rows []uint64) (*vector.Vector, error) {
	bits := w.Words(s.n)
	if err := in.leaf.eval(w, s, rows, bits); err != nil {
		return nil, err
	}
	return w.OfBits(s.n, bits, w.OfColumn(w.Column(s, &in.leaf.Column), s.n).Valid), nil
}

// OnlyMatches reports whether the expression reads nothing but the results of patterns.
func (v *Values) OnlyMatches() bool {
	return !slices.ContainsFunc(v.inputs, func(in input) bool {
		_, isMatch := in.(*matchInput)
		return !isMatch
	})
}
