package eval

import (
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/kernel"
)

// isTrue compiles a set of contacts given by a condition, whose complement takes in the rows of which the
// condition is unknown.
func (c *compiler) isTrue(x *plan.IsTrue, in scope, neg bool) (node, error) {
	n, err := c.whole(x.X, false)
	if err != nil {
		return nil, err
	}
	switch k, isConst := n.(constNode); {
	case isConst:
		n = constNode(bool(k) != neg)
	case neg:
		n = &complementNode{n}
	}
	return c.ofContact(n, in), nil
}

// ofContact asks a condition over contacts of what the scope holds.
func (c *compiler) ofContact(n node, in scope) node {
	if _, isConst := n.(constNode); in == ofContact || isConst {
		return n
	}
	return c.gather(n)
}

// complementNode is true of the rows alive of which another condition is not.
type complementNode struct{ of node }

func (n *complementNode) cost() int { return n.of.cost() }

func (n *complementNode) few(*Worker, *Source) bool { return true }

func (n *complementNode) eval(w *Worker, s *Source, alive, out []uint64) error {
	defer w.Release(w.Mark())
	is := w.Words(s.n)
	if err := ask(n.of, w, s, alive, is); err != nil {
		return err
	}
	copy(out, alive)
	kernel.AndNot(out, is)
	return nil
}

// NeverUnknown says of some conditions that they are never unknown.
func (b *Builder) NeverUnknown(x plan.Expr) bool { return b.c.neverUnknown(x) }

func (c *compiler) neverUnknown(x plan.Expr) bool {
	switch x := x.(type) {
	case *plan.IsTrue, *plan.Member, *plan.Did, *plan.Nth, *plan.Sequence, *plan.LastOf, *plan.IsNull, *plan.IsDistinct:
		return true
	case *plan.Related:
		return c.neverUnknown(x.X)
	case *plan.Not:
		return c.neverUnknown(x.X)
	case *plan.RelRef:
		return x.Index < len(c.known) && c.known[x.Index].Bits != nil
	}
	return false
}
