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

// A link such as [sku = view.sku AND price < view.price] would be evaluated for every pair of a contact's events. An index
// on the later step's events skips those that cannot match: it is sorted by key, with a min/max tree for each inequality.

// indexableLink holds the conjuncts of a link that an index can use.
type indexableLink struct {
	key, otherKey property // of an equality with keys, or nil
	keyStep       int
	comparisons   []comparison
}

// comparison compares a value of the candidate event (own) with one of the events chosen earlier (other).
type comparison struct {
	own, other *scalar.Expr
	op         plan.CmpOp
}

// maxComparisons bounds the memory of an index.
const maxComparisons = 3

// indexableLink extracts the indexable conjuncts of a link, or returns nil if there are none.
func (l *linker) indexableLink(cond plan.Expr) *indexableLink {
	n := &indexableLink{}
	for _, x := range conjuncts(nil, cond) {
		if _, link := sequence.Split(x); link.Same != nil && n.key == nil {
			n.key = l.property(link.Same.Prop)
			n.otherKey = l.property(link.Same.Other)
			n.keyStep = link.Same.Step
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
	own := c.X
	other := c.Y
	op := c.Op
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

// has reports whether an expression has a node of a type.
func has[T plan.Expr](x plan.Expr) (found bool) {
	plan.Walk(x, func(x plan.Expr) {
		_, is := x.(T)
		found = found || is
	})
	return found
}

// pairIndex lists the events of one step by key and position.
type pairIndex struct {
	*indexableLink
	listed  []listedEvent
	trees   []valueTree // by comparison
	leaves  int         // of each tree: a power of two
	visited int         // the tree nodes that the current search has visited
}

type listedEvent struct {
	key uint64
	pos int
}

func compareListed(a, b listedEvent) int {
	return cmp.Or(cmp.Compare(a.key, b.key), cmp.Compare(a.pos, b.pos))
}

// valueTree is a segment tree of the minimum and maximum over the listed events. Node 1 is the root, and node i has the
// children 2i and 2i+1.
type valueTree struct {
	values      []scalar.Value // by listed event
	least, most []int32        // by node: a position in values, or -1 if all are null
	probe       scalar.Value   // the value to compare with, from the chosen events
	hasError    bool           // a value failed, so the tree cannot prune
	skipped     bool           // hasError is set, or probe failed
}

// newPairIndex lists some of a contact's events.
func (c *contact) newPairIndex(n *indexableLink, events []eventcache.Event, wanted func(pos int) bool) *pairIndex {
	x := &pairIndex{indexableLink: n, trees: make([]valueTree, len(n.comparisons))}
	for pos, e := range events {
		key := uint64(0)
		ok := wanted(pos)
		if ok && n.key != nil {
			key, ok = keyOf(c.valueOf(n.key, e))
		}
		if ok {
			x.listed = append(x.listed, listedEvent{key, pos})
		}
	}
	slices.SortFunc(x.listed, compareListed)
	x.leaves = 1 << bits.Len(uint(len(x.listed)))
	outer := c.event
	for i := range x.trees {
		t := &x.trees[i]
		t.values = make([]scalar.Value, len(x.listed))
		for k, e := range x.listed {
			c.event = events[e.pos]
			v, ok := c.try(n.comparisons[i].own)
			t.values[k] = v
			t.hasError = t.hasError || !ok
		}
		t.least, t.most = t.extremes(x.leaves, -1), t.extremes(x.leaves, 1)
	}
	c.event = outer
	return x
}

// try evaluates x without failing the term. The link itself reports the error if it matters.
func (c *contact) try(x *scalar.Expr) (v scalar.Value, ok bool) {
	outer := c.failed
	c.failed = false
	v, err := x.Value(c)
	ok = err == nil && !c.failed
	c.failed = outer
	return v, ok
}

// extremes returns the position of the greatest value below each node, or with sign -1 of the least.
func (t *valueTree) extremes(leaves, sign int) []int32 {
	nodes := slices.Repeat([]int32{-1}, 2*leaves)
	for k := range t.values {
		if !t.values[k].Null() {
			nodes[leaves+k] = int32(k)
		}
	}
	for i := leaves - 1; i > 0; i-- {
		a, b := nodes[2*i], nodes[2*i+1]
		nodes[i] = a
		if a < 0 || b >= 0 && scalar.Compare(t.values[b], t.values[a])*sign > 0 {
			nodes[i] = b
		}
	}
	return nodes
}

// mayHold reports whether a comparison may be true of some event below a node.
func (t *valueTree) mayHold(op plan.CmpOp, node int) bool {
	if t.skipped {
		return true
	}
	if t.least[node] < 0 || t.probe.Null() {
		return false
	}
	order := func(of []int32) int { return scalar.Compare(t.values[of[node]], t.probe) }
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

// next returns the first position at or after from whose event may match the chosen ones, and the number of nodes visited.
func (x *pairIndex) next(c *contact, from int) (pos, looked int) {
	key := uint64(0)
	ok := true
	if x.key != nil {
		key, ok = keyOf(c.valueOf(x.otherKey, c.joint.chosen[x.keyStep]))
	}
	lo, _ := slices.BinarySearchFunc(x.listed, listedEvent{key, from}, compareListed)
	if !ok || lo == len(x.listed) || x.listed[lo].key != key {
		return sequence.None, 1
	}
	for i := range x.trees {
		t := &x.trees[i]
		t.probe, ok = c.try(x.comparisons[i].other)
		t.skipped = t.hasError || !ok
	}
	hi, _ := slices.BinarySearchFunc(x.listed, listedEvent{key, sequence.None}, compareListed)
	x.visited = 0
	if k := x.first(1, 0, x.leaves, lo, hi); k >= 0 {
		return x.listed[k].pos, x.visited
	}
	return sequence.None, x.visited
}

// first returns the first listed event in [lo, hi) that may match, or -1. It searches the subtree of node, which covers
// [begin, begin+size).
func (x *pairIndex) first(node, begin, size, lo, hi int) int {
	if begin >= hi || begin+size <= lo {
		return -1
	}
	x.visited++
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
