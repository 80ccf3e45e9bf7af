package eval

import (
	"github.com/musterdb/muster/engine/exec/vector"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/kernel"
)

// vectorNode evaluates any condition on vectors. It is used where no node reads the stored form directly.
type vectorNode struct {
	values   *Values
	want     bool
	fallback node // the same row by row, for a source that has no vector
}

// general compiles a condition without a specialised node: on vectors if possible, with a row-by-row fallback.
func (c *compiler) general(x plan.Expr, in scope, negated bool) (node, error) {
	var values *Values
	if isAggregate(x) || !vector.IsInput(x) { // other inputs are read through a node
		var err error
		values, err = c.values(x, in, c.env)
		if err != nil {
			return nil, err
		}
	}
	fallback, err := c.rowByRow(x, negated)
	if values == nil || values.byRow {
		c.rowByRowTerms++
		c.slow = true
	}
	if values == nil || err != nil {
		return fallback, err
	}
	c.noteEnough(x, values)
	return &vectorNode{values: values, want: !negated, fallback: fallback}, nil
}

// isAggregate reports whether an expression is an aggregate of a contact's events, which may name the row.
func isAggregate(x plan.Expr) bool {
	if r, ok := x.(*plan.Related); ok {
		x = r.X
	}
	_, ok := x.(*plan.Agg)
	return ok
}

func (n *vectorNode) cost() int {
	cost := 100
	for _, in := range n.values.inputs {
		cost += in.cost()
	}
	if n.values.byRow {
		cost += n.fallback.cost()
	}
	return cost
}

func (n *vectorNode) supportsSelection(w *Worker, s *Source) bool {
	return n.values.supportsSelection(w, s)
}

func (n *vectorNode) eval(w *Worker, s *Source, alive, out []uint64) error {
	if !kernel.Any(alive) {
		clear(out)
		return nil
	}
	if done, err := n.values.test(w, s, alive, n.want, out); done || err != nil {
		return err
	}
	return evaluate(n.fallback, w, s, alive, out)
}
