package eval

import (
	"math"

	"github.com/musterdb/muster/engine/exec/cache"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// sharing finds the conditions over events, and the sums, that a statement asks for more than once: segments are made of
// the same parts. Each is evaluated once a chunk, for all of its live contacts, which costs those conditions no more.
type sharing struct {
	env   cache.PredicateEnv
	times map[string]int         // by key
	nodes map[string]*sharedNode // by key
	sums  map[string]int         // slots of the worker's sums, by key
}

// brief is what two questions have in common if they are the same; it costs less than a key.
type brief struct {
	event    schema.EventID
	from, to int64
	min, max uint64
}

func briefOf(x plan.Expr) (b brief, ok bool) {
	var sel *plan.Selector
	switch x := x.(type) {
	case *plan.Did:
		sel, b, ok = x.Sel, brief{0, x.Window.From, x.Window.To, x.Min, x.Max}, x.Without == nil
	case *plan.Agg:
		sel, b, ok = x.Sel, brief{0, x.Window.From, x.Window.To, math.MaxUint64, 0}, x.Fn == plan.AggSum
	}
	if !ok || len(sel.Events) == 0 {
		return brief{}, false
	}
	b.event = sel.Events[0]
	return b, true
}

// newSharing returns nil if a statement asks for nothing twice.
func newSharing(p *Program) *sharing {
	q := p.query
	if q.From != 0 {
		return nil
	}
	var found []plan.Expr
	for _, x := range append([]plan.Expr{q.Where}, q.Group...) {
		found = append(found, usesOf(x).events...)
	}
	if len(found) < 2 {
		return nil
	}
	like := map[brief]int{}
	for _, x := range found {
		if b, ok := briefOf(x); ok {
			like[b]++
		}
	}
	var s *sharing
	for _, x := range found {
		if b, ok := briefOf(x); !ok || like[b] < 2 {
			continue
		}
		if s == nil {
			s = &sharing{p.predicateEnv(), map[string]int{}, map[string]*sharedNode{}, map[string]int{}}
		}
		if key := s.key(x); key != "" {
			s.times[key]++
		}
	}
	return s
}

// key returns the same text for the same question, and "" for one that has none.
func (s *sharing) key(x plan.Expr) string {
	if b, ok := cache.PredicateOf(x, false, s.env); ok {
		return b.Key
	}
	return ""
}

// once returns the node of a condition that is asked for again, in the place of one that was compiled from it.
func (c *compiler) once(n node, x plan.Expr, neg bool) node {
	if c.again == nil {
		return n
	}
	switch n := n.(type) {
	case *didNode:
		key := c.again.key(x)
		if c.again.times[key] < 2 {
			break
		}
		if neg {
			key = "NOT " + key
		}
		if c.again.nodes[key] == nil {
			c.again.nodes[key] = &sharedNode{n, c.memo()}
		}
		return c.again.nodes[key]
	case *sumNode:
		if n.slot == 0 { // a condition round this one may have the same node
			n.slot = c.sumSlot(x)
		}
	}
	return n
}

// sumSlot returns the slot of the sums that a comparison looks at, 0 if it is the only one.
func (c *compiler) sumSlot(x plan.Expr) int {
	for _, y := range plan.Operands(x) {
		a, ok := y.(*plan.Agg)
		if !ok {
			continue
		}
		key := c.again.key(a)
		if c.again.times[key] < 2 {
			return 0
		}
		if c.again.sums[key] == 0 && len(c.again.sums) < mostSums {
			c.again.sums[key] = len(c.again.sums) + 1
		}
		return c.again.sums[key]
	}
	return 0
}

// mostSums is the number of columns of sums that a worker keeps, each of up to half a megabyte.
const mostSums = 4

// sharedNode is a condition over events that several parts of a statement ask for.
type sharedNode struct {
	*didNode
	memo int // slot of the worker's memo
}

func (n *sharedNode) eval(w *Worker, s *Source, alive, out []uint64) error {
	if s.rows != nil {
		return n.didNode.eval(w, s, alive, out)
	}
	bits, err := w.remember(n.didNode, n.memo, s.chunk)
	if err != nil { // maybe of rows that nobody asks for now
		return n.didNode.eval(w, s, alive, out)
	}
	copy(out, bits[:len(out)])
	kernel.And(out, alive)
	return nil
}

func (n *sharedNode) raw(w *Worker, s *Source, alive, out []uint64) error {
	return n.eval(w, s, alive, out)
}

// keptSums are the sums of a chunk's rows that several comparisons look at.
type keptSums struct {
	chunk int // −1: nothing
	acc   accumulators
	seen  [kernel.RowWords]uint64
}

// keptSums returns what there is in a slot.
func (w *Worker) keptSums(slot int) *keptSums {
	for len(w.sums) < slot {
		w.sums = append(w.sums, &keptSums{chunk: -1})
	}
	return w.sums[slot-1]
}
