package eval

import (
	"context"
	"errors"

	"github.com/musterdb/muster/engine/exec/cache"
	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/query/fastpath"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// cacheFinder looks up conditions in the shard's result cache during compilation.
type cacheFinder struct {
	program *Program // which collects the probes
	set     *cache.Set
	env     cache.PredicateEnv
	// depth counts the enclosing cached conditions. A nested condition uses an existing entry, but does not count as a
	// request for one.
	depth int
}

func newCacheFinder(set *cache.Set, p *Program) *cacheFinder {
	if set == nil {
		return nil
	}
	return &cacheFinder{program: p, set: set, env: p.predicateEnv()}
}

func (p *Program) predicateEnv() cache.PredicateEnv {
	return cache.PredicateEnv{Clock: p.env.Clock, Day: p.env.Zone.DayOf(p.env.Clock), Zone: p.query.Zone}
}

// cacheProbe is one look into the result cache. Each shard that shares a program repeats them all, so that the shards agree on
// which conditions are frequent.
type cacheProbe struct {
	predicate *cache.Predicate
	isNested  bool // see cacheFinder.depth
}

// in returns the entry that a shard has, or nil.
func (p cacheProbe) in(set *cache.Set) *cache.Entry {
	if p.isNested {
		return set.Peek(p.predicate)
	}
	return set.Find(p.predicate)
}

// find looks for the cache entry of x, or NOT x if negated, and returns the number of that probe.
func (k *cacheFinder) find(x plan.Expr, negated bool) (probe int, found bool) {
	if k == nil {
		return 0, false
	}
	predicate, ok := cache.PredicateOf(x, negated, k.env)
	if !ok {
		return 0, false
	}
	p := k.program
	probe = len(p.cacheProbes)
	p.cacheProbes = append(p.cacheProbes, cacheProbe{predicate, k.depth > 0})
	p.cacheEntries = append(p.cacheEntries, p.cacheProbes[probe].in(k.set))
	return probe, p.cacheEntries[probe] != nil && fastpath.On(fastpath.ResultCache)
}

// cachedCondition compiles a condition on contacts, using the result cache if the condition is frequent.
func (c *compiler) cachedCondition(x plan.Expr, negated bool) (node, error) {
	probe, found := c.cache.find(x, negated)
	if !found {
		return c.condition(x, contactScope, negated)
	}
	c.cache.depth++
	defer func() { c.cache.depth-- }()
	n, err := c.condition(x, contactScope, negated)
	if _, isConst := n.(constNode); isConst || err != nil {
		return n, err
	}
	return &cachedNode{wrapper{n}, probe}, nil
}

// cachedLeaf adds caching to a compiled leaf, if the leaf costs the same however few rows are alive.
func (c *compiler) cachedLeaf(n node, x plan.Expr, negated bool) node {
	switch n := n.(type) {
	case *didNode, *sumNode:
	case *segmentLeaf:
		if !n.scattered(c.view) {
			return n
		}
	default:
		return n
	}
	if probe, found := c.cache.find(x, negated); found {
		return &cachedNode{wrapper{n}, probe}
	}
	return n
}

// worthCaching reports whether a whole WHERE condition should be cached. A single comparison is about as fast as a cache
// read, and lookups by id rarely repeat.
func worthCaching(q *plan.Query) bool {
	if _, named := q.Asks(); named {
		return false
	}
	x := q.Where
	for {
		not, ok := x.(*plan.Not)
		if !ok {
			break
		}
		x = not.X
	}
	switch x.(type) {
	case *plan.And, *plan.Or:
		return true
	}
	return len(dependenciesOf(x).events) > 0
}

// cachedNode is a condition that has a cache entry in the shard that compiled it.
type cachedNode struct {
	wrapper
	probe int // see Program.cacheProbes
}

// take returns the cache entry's answer for a chunk; nil if the condition has to be evaluated without it.
func (k *cachedNode) take(w *Worker, chunk int) (*cache.Part, error) {
	entry := w.prog.cacheEntries[k.probe]
	if entry == nil {
		return nil, nil
	}
	s := w.pushSource()
	a := w.pushEvaluator()
	*s = Source{n: w.view.ChunkLen(chunk), chunk: chunk}
	*a = cacheEvaluator{w: w, s: s, node: k.node}
	p, spec, err := entry.Take(w.view, chunk, w.prog.cacheProbes[k.probe].predicate.Edges, a)
	w.popEvaluator()
	w.popSource()
	w.cacheStats[spec]++
	if err != nil && (errors.Is(err, context.Canceled) || errors.Is(err, context.DeadlineExceeded)) {
		return nil, err
	}
	return p, nil // other errors may come from rows that this statement does not need
}

func (k *cachedNode) supportsSelection(*Worker, *Source) bool { return true }

func (k *cachedNode) eval(w *Worker, s *Source, alive, out []uint64) error {
	p, err := k.take(w, s.chunk)
	if err != nil {
		return err
	}
	if p == nil {
		return evaluate(k.node, w, s, alive, out)
	}
	defer p.Done()
	if s.rows != nil {
		gatherBits(out, p.Bits(), s.rows)
	} else {
		copy(out, p.Bits())
	}
	kernel.And(out, alive)
	return nil
}

// count returns how many rows of alive, all of a chunk, are in the answer.
func (k *cachedNode) count(w *Worker, s *Source, alive []uint64) (int, error) {
	p, err := k.take(w, s.chunk)
	if err != nil {
		return 0, err
	}
	if p == nil {
		return count(k.node, w, s, alive)
	}
	defer p.Done()
	if live := w.alive(s.chunk); len(alive) > 0 && &live[0] == &alive[0] {
		return p.Count(), nil
	}
	return kernel.AndCount(p.Bits(), alive), nil
}

// cacheEvaluator evaluates a condition for its cache entry.
type cacheEvaluator struct {
	w    *Worker
	s    *Source // the chunk
	node node
}

// Evaluate implements cache.Evaluator.
func (a *cacheEvaluator) Evaluate(alive, out []uint64) error {
	return evaluateAmong(a.node, a.w, a.s, alive, out)
}

// Between implements cache.Evaluator.
func (a *cacheEvaluator) Between(e cache.Edge, from, to int64, rows []uint64) (first, last int64) {
	if from >= to {
		return 1, 0
	}
	if e.Attr != 0 {
		return a.values(e.Attr, scan.Span{Lo: from + 1, Hi: to}, rows)
	}
	w := a.w
	sel := selector{events: e.Events}
	first, last = 1, 0
	for c := w.cursor(&sel, plan.Window{From: from + 1, To: to}, a.s.chunk); c.advance(); {
		mark := w.Mark()
		taken := w.Words(c.block.Len())
		EventsWithin(w, taken, c.block, c.win)
		of := c.block.Rows()
		for i := range scan.RowsOf(taken) {
			first, last = widen(first, last, c.block.Time(i))
			if rows != nil {
				rows[of[i]>>6] |= 1 << (of[i] & 63)
			}
		}
		w.Release(mark)
	}
	return first, last
}

// values is Between for a TIMESTAMP attribute, or for the instants at which members were added.
func (a *cacheEvaluator) values(attr schema.AttrID, in scan.Span, rows []uint64) (first, last int64) {
	first, last = 1, 0
	if m := a.w.view.Members(attr, a.s.chunk); m != nil {
		m.Each(func(row int, at int64) {
			if in.Lo <= at && at <= in.Hi {
				first, last = widen(first, last, at)
				if rows != nil {
					rows[row>>6] |= 1 << (row & 63)
				}
			}
		})
		return first, last
	}
	c := a.w.denseChunk(attr, a.s.chunk)
	if c == nil || c.Enc() == column.AllNull {
		return first, last
	}
	defer a.w.Release(a.w.Mark())
	out := a.w.Words(a.s.n)
	scan.Settle(out, a.s.n, c, scan.TestSpan(&a.w.Stack, out, c, in, nil), false)
	for i := range scan.RowsOf(out) {
		first, last = widen(first, last, c.Int(i))
		if rows != nil {
			rows[i>>6] |= 1 << (i & 63)
		}
	}
	return first, last
}

// widen extends the range [first, last] to include t. The range is empty if first > last.
func widen(first, last, t int64) (int64, int64) {
	if first > last {
		return t, t
	}
	return min(first, t), max(last, t)
}
