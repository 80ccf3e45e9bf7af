package eval

import (
	"math"

	"github.com/musterdb/muster/engine/exec/cache"
	"github.com/musterdb/muster/query/fastpath"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// commonSubexprs finds the event conditions and sums that occur more than once in a statement, as they do when segments
// share parts. Each is evaluated once for each chunk, for all live contacts, which costs no more than for some.
type commonSubexprs struct {
	env         cache.PredicateEnv
	occurrences map[string]int         // by key
	nodes       map[string]*sharedNode // by key
	sums        map[string]int         // slots of the worker's sums, by key
}

// fingerprint is equal for equal expressions, and cheaper to compute than their key.
type fingerprint struct {
	event    schema.EventID
	from, to int64
	min, max uint64
}

func fingerprintOf(x plan.Expr) (b fingerprint, ok bool) {
	var sel *plan.Selector
	switch x := x.(type) {
	case *plan.Did:
		sel = x.Sel
		b = fingerprint{0, x.Window.From, x.Window.To, x.Min, x.Max}
		ok = x.Without == nil
	case *plan.Agg:
		sel = x.Sel
		b = fingerprint{0, x.Window.From, x.Window.To, math.MaxUint64, 0}
		ok = x.Fn == plan.AggSum
	}
	if !ok || len(sel.Events) == 0 {
		return fingerprint{}, false
	}
	b.event = sel.Events[0]
	return b, true
}

// findCommonSubexprs returns nil if nothing can occur twice.
func findCommonSubexprs(p *Program) *commonSubexprs {
	q := p.query
	if q.From != 0 {
		return nil
	}
	var found []plan.Expr
	for _, x := range append([]plan.Expr{q.Where}, q.Group...) {
		found = append(found, dependenciesOf(x).events...)
	}
	if len(found) < 2 {
		return nil
	}
	like := map[fingerprint]int{}
	for _, x := range found {
		if b, ok := fingerprintOf(x); ok {
			like[b]++
		}
	}
	var s *commonSubexprs
	for _, x := range found {
		if b, ok := fingerprintOf(x); !ok || like[b] < 2 {
			continue
		}
		if s == nil {
			s = &commonSubexprs{p.predicateEnv(), map[string]int{}, map[string]*sharedNode{}, map[string]int{}}
		}
		if key := s.key(x); key != "" {
			s.occurrences[key]++
		}
	}
	if s == nil || !fastpath.On(fastpath.CommonSubexpressions) {
		return nil
	}
	return s
}

// key returns a canonical text for x, or "" if it has none.
func (s *commonSubexprs) key(x plan.Expr) string {
	if b, ok := cache.PredicateOf(x, false, s.env); ok {
		return b.Key
	}
	return ""
}

// shareNode replaces n, which was compiled from x, by a shared node if x occurs more than once.
func (c *compiler) shareNode(n node, x plan.Expr, negated bool) node {
	if c.shared == nil {
		return n
	}
	switch n := n.(type) {
	case *didNode:
		key := c.shared.key(x)
		if c.shared.occurrences[key] < 2 {
			break
		}
		if negated {
			key = "NOT " + key
		}
		if c.shared.nodes[key] == nil {
			c.shared.nodes[key] = &sharedNode{n, c.newMemoSlot()}
		}
		return c.shared.nodes[key]
	case *sumNode:
		if n.slot == 0 { // a condition around this one may have the same node
			n.slot = c.sumSlot(x)
		}
	}
	return n
}

// sumSlot returns the slot of the sums that a comparison reads, 0 if it is the only one.
func (c *compiler) sumSlot(x plan.Expr) int {
	for _, y := range plan.Operands(x) {
		a, ok := y.(*plan.Agg)
		if !ok {
			continue
		}
		key := c.shared.key(a)
		if c.shared.occurrences[key] < 2 {
			return 0
		}
		if c.shared.sums[key] == 0 && len(c.shared.sums) < maxSharedSums {
			c.shared.sums[key] = len(c.shared.sums) + 1
		}
		return c.shared.sums[key]
	}
	return 0
}

// maxSharedSums is the number of columns of sums that a worker keeps, each of up to half a megabyte.
const maxSharedSums = 4

// sharedNode memoises a condition that occurs several times in the statement.
type sharedNode struct {
	*didNode
	memo int // slot of the worker's memo
}

func (n *sharedNode) eval(w *Worker, s *Source, alive, out []uint64) error {
	if s.rows != nil {
		return n.didNode.eval(w, s, alive, out)
	}
	bits, err := w.memoised(n.didNode, n.memo, s.chunk)
	if err != nil { // the error may come from rows that are not alive
		return n.didNode.eval(w, s, alive, out)
	}
	copy(out, bits[:len(out)])
	kernel.And(out, alive)
	return nil
}

func (n *sharedNode) evalUnmasked(w *Worker, s *Source, alive, out []uint64) error {
	return n.eval(w, s, alive, out)
}

// sharedSums are the sums of a chunk's rows that several comparisons read.
type sharedSums struct {
	chunk int // -1 if empty
	acc   accumulators
	seen  [kernel.RowWords]uint64
}

// sharedSums returns the entry for a 1-based slot.
func (w *Worker) sharedSums(slot int) *sharedSums {
	for len(w.sums) < slot {
		w.sums = append(w.sums, &sharedSums{chunk: -1})
	}
	return w.sums[slot-1]
}
