package incremental

import (
	"cmp"
	"math/bits"
	"slices"

	"github.com/musterdb/muster/engine/incremental/internal/eventcache"
	"github.com/musterdb/muster/engine/internal/sequence"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// A link such as [sku = view.sku AND price < view.price] would be asked of every pair of a contact's events. An index of the events
// of the later step passes over those that cannot fit: they have another key, or none of a range has a price that is low enough.

// narrowing is the conjuncts of a link that an index can use.
type narrowing struct {
	key, otherKey property // of an equality with keys, or nil
	keyStep       int
	comparisons   []comparison
}

// comparison holds a value of the event at hand against one of the events that were chosen before.
type comparison struct {
	own, other *scalar.Expr
	op         plan.CmpOp
}

// maxComparisons bounds the memory of an index.
const maxComparisons = 3

// narrowing returns that of a link's condition, or nil if nothing narrows it.
func (l *linker) narrowing(cond plan.Expr) *narrowing {
	n := &narrowing{}
	for _, x := range conjuncts(nil, cond) {
		if _, link := sequence.Split(x); link.Same != nil && n.key == nil {
			n.key, n.otherKey, n.keyStep = l.property(link.Same.Prop), l.property(link.Same.Other), link.Same.Step
		} else if c, ok := l.comparisonOfSteps(x); ok && len(n.comparisons) < maxComparisons {
			n.comparisons = append(n.comparisons, c)
		}
	}
	if n.key == nil && n.comparisons == nil {
		return nil
	}
	return n
}

func (l *linker) comparisonOfSteps(x plan.Expr) (comparison, bool) {
	c, ok := x.(*plan.Cmp)
	if !ok || c.Version {
		return comparison{}, false
	}
	own, other, op := c.X, c.Y, c.Op
	if has[*plan.StepProp](own) {
		own, other, op = other, own, op.Flipped()
	}
	a, b := own.Type(), other.Type()
	if has[*plan.StepProp](own) || has[*plan.Prop](other) || a.Kind == schema.KindSet || a.Kind != b.Kind && (!a.Numeric() || !b.Numeric()) {
		return comparison{}, false
	}
	ownValue, err := scalar.Compile(own, l.env)
	otherValue, err2 := scalar.Compile(other, l.env)
	return comparison{ownValue, otherValue, op}, err == nil && err2 == nil
}

// has says whether an expression has a node of a type.
func has[T plan.Expr](x plan.Expr) (found bool) {
	plan.Walk(x, func(x plan.Expr) {
		_, is := x.(T)
		found = found || is
	})
	return found
}

// pairIndex lists the events of one step by key and place.
type pairIndex struct {
	*narrowing
	listed []listedEvent
	trees  []valueTree // by comparison
	leaves int         // of each tree: a power of two
	looked int         // nodes, since it was reset
}

type listedEvent struct {
	key   uint64
	place int
}

func compareListed(a, b listedEvent) int {
	return cmp.Or(cmp.Compare(a.key, b.key), cmp.Compare(a.place, b.place))
}

// valueTree has the extreme values of ranges of the listed events. Node 1 is the root, and node i has the children 2i and 2i+1.
type valueTree struct {
	values      []scalar.Value // by listed event
	least, most []int32        // by node: a place in values, or −1 if all are null
	against     scalar.Value   // of the events that are chosen
	blind       bool           // some value has met an error, so that the tree rules nothing out
	skipped     bool           // that, or against has
}

// newPairIndex lists some of a contact's events.
func (c *contact) newPairIndex(n *narrowing, events []eventcache.Event, wanted func(place int) bool) *pairIndex {
	x := &pairIndex{narrowing: n, trees: make([]valueTree, len(n.comparisons))}
	for place, e := range events {
		key, ok := uint64(0), wanted(place)
		if ok && n.key != nil {
			key, ok = keyOf(c.valueOf(n.key, e))
		}
		if ok {
			x.listed = append(x.listed, listedEvent{key, place})
		}
	}
	slices.SortFunc(x.listed, compareListed)
	x.leaves = 1 << bits.Len(uint(len(x.listed)))
	outer := c.event
	for i := range x.trees {
		t := &x.trees[i]
		t.values = make([]scalar.Value, len(x.listed))
		for k, e := range x.listed {
			c.event = events[e.place]
			v, ok := c.try(n.comparisons[i].own)
			t.values[k], t.blind = v, t.blind || !ok
		}
		t.least, t.most = t.extremes(x.leaves, -1), t.extremes(x.leaves, 1)
	}
	c.event = outer
	return x
}

// try computes a value, and leaves an error to whoever asks the link itself.
func (c *contact) try(x *scalar.Expr) (v scalar.Value, ok bool) {
	outer := c.failed
	c.failed = false
	v, err := x.Value(c)
	ok, c.failed = err == nil && !c.failed, outer
	return v, ok
}

// extremes returns the place of the greatest value below each node, or with sign −1 of the least.
func (t *valueTree) extremes(leaves, sign int) []int32 {
	nodes := slices.Repeat([]int32{-1}, 2*leaves)
	for k := range t.values {
		if !t.values[k].Null() {
			nodes[leaves+k] = int32(k)
		}
	}
	for i := leaves - 1; i > 0; i-- {
		a, b := nodes[2*i], nodes[2*i+1]
		if nodes[i] = a; a < 0 || b >= 0 && scalar.Compare(t.values[b], t.values[a])*sign > 0 {
			nodes[i] = b
		}
	}
	return nodes
}

// mayHold says whether a comparison may be true of some event below a node.
func (t *valueTree) mayHold(op plan.CmpOp, node int) bool {
	if t.skipped {
		return true
	}
	if t.least[node] < 0 || t.against.Null() {
		return false
	}
	order := func(of []int32) int { return scalar.Compare(t.values[of[node]], t.against) }
	switch op {
	case plan.Lt, plan.Le:
		return op.Holds(order(t.least))
	case plan.Gt, plan.Ge:
		return op.Holds(order(t.most))
	case plan.Eq:
		return order(t.least) <= 0 && order(t.most) >= 0
	}
	return order(t.least) != 0 || order(t.most) != 0
}

// next returns the first place from one on whose event may fit those that are chosen, and how many nodes it has looked at.
func (x *pairIndex) next(c *contact, from int) (place, looked int) {
	key, ok := uint64(0), true
	if x.key != nil {
		key, ok = keyOf(c.valueOf(x.otherKey, c.joint.chosen[x.keyStep]))
	}
	lo, _ := slices.BinarySearchFunc(x.listed, listedEvent{key, from}, compareListed)
	if !ok || lo == len(x.listed) || x.listed[lo].key != key {
		return sequence.None, 1
	}
	for i := range x.trees {
		t := &x.trees[i]
		t.against, ok = c.try(x.comparisons[i].other)
		t.skipped = t.blind || !ok
	}
	hi, _ := slices.BinarySearchFunc(x.listed, listedEvent{key, sequence.None}, compareListed)
	x.looked = 0
	if k := x.first(1, 0, x.leaves, lo, hi); k >= 0 {
		return x.listed[k].place, x.looked
	}
	return sequence.None, x.looked
}

// first returns the first listed event from lo up to hi that may fit, or −1. It looks below a node, which has size of them from begin on.
func (x *pairIndex) first(node, begin, size, lo, hi int) int {
	if begin >= hi || begin+size <= lo {
		return -1
	}
	x.looked++
	for i := range x.trees {
		if !x.trees[i].mayHold(x.comparisons[i].op, node) {
			return -1
		}
	}
	if size == 1 {
		return begin
	}
	if k := x.first(2*node, begin, size/2, lo, hi); k >= 0 {
		return k
	}
	return x.first(2*node+1, begin+size/2, size/2, lo, hi)
}
