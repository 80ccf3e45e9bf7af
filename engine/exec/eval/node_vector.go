package eval

import (
	"github.com/musterdb/muster/engine/exec/vector"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/kernel"
)

// vectorNode evaluates any condition on vectors. It is used where no node reads the stored form directly.
type vectorNode struct {
	values *Values
	want   bool
	exact  node // the same row by row, for a source that has no vector
}

// general compiles a condition for which there is no node of its own.
func (c *compiler) general(x plan.Expr, in scope, neg bool) (node, error) {
	var values *Values
	if isAggregate(x) || !vector.IsInput(x) { // other inputs are read through a node
		var err error
		if values, err = c.values(x, in, c.env); err != nil {
			return nil, err
		}
	}
	exact, err := c.rowByRow(x, neg)
	if values == nil || values.byRow {
		c.byRows++
		c.slow = true
	}
	if values == nil || err != nil {
		return exact, err
	}
	return &vectorNode{values: values, want: !neg, exact: exact}, nil
}

// isAggregate says whether an expression is an aggregate of a contact's events, which may name the row.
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
		cost += n.exact.cost()
	}
	return cost
}

func (n *vectorNode) few(w *Worker, s *Source) bool { return n.values.few(w, s) }

func (n *vectorNode) eval(w *Worker, s *Source, alive, out []uint64) error {
	if !kernel.Any(alive) {
		clear(out)
		return nil
	}
	if done, err := n.values.test(w, s, alive, n.want, out); done || err != nil {
		return err
	}
	return ask(n.exact, w, s, alive, out)
}
