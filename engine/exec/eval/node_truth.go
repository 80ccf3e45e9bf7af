package eval

import (
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/kernel"
)

// isTrue compiles x IS TRUE, as used for a segment. Its negation includes the rows for which x is unknown.
func (c *compiler) isTrue(x *plan.IsTrue, in scope, negated bool) (node, error) {
	n, err := c.cachedCondition(x.X, false)
	if err != nil {
		return nil, err
	}
	switch k, isConst := n.(constNode); {
	case isConst:
		n = constNode(bool(k) != negated)
	case negated:
		n = &complementNode{n}
	}
	return c.inScope(n, in), nil
}

// inScope adapts a condition on contacts to the scope.
func (c *compiler) inScope(n node, in scope) node {
	if _, isConst := n.(constNode); in == contactScope || isConst {
		return n
	}
	return c.gather(n)
}

// complementNode matches the alive rows that inner does not match.
type complementNode struct{ inner node }

func (n *complementNode) cost() int { return n.inner.cost() }

func (n *complementNode) supportsSelection(*Worker, *Source) bool { return true }

func (n *complementNode) eval(w *Worker, s *Source, alive, out []uint64) error {
	defer w.Release(w.Mark())
	is := w.Words(s.n)
	if err := evaluate(n.inner, w, s, alive, is); err != nil {
		return err
	}
	copy(out, alive)
	kernel.AndNot(out, is)
	return nil
}

// NeverUnknown reports whether x is certain to be true or false. It is conservative.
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
