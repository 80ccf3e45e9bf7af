package eval

import (
	"context"
	"errors"

	"github.com/musterdb/muster/engine/exec/cache"
	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// keeper finds the cache entries of the conditions that a compiler meets.
type keeper struct {
	set *cache.Set
	env cache.PredicateEnv
	// within is the number of kept conditions around the one at hand. Parts of what is kept are not asked for on their own;
	// cache entries that they have nevertheless are used.
	within int
}

func newKeeper(set *cache.Set, p *Program) *keeper {
	if set == nil {
		return nil
	}
	return &keeper{set: set, env: p.predicateEnv()}
}

func (p *Program) predicateEnv() cache.PredicateEnv {
	return cache.PredicateEnv{Clock: p.env.Clock, Day: p.env.Zone.DayOf(p.env.Clock), Zone: p.query.Zone}
}

// find returns the cache entry of x, or NOT x if neg, if it has one.
func (k *keeper) find(x plan.Expr, neg bool) (*cache.Entry, []cache.Edge) {
	if k == nil {
		return nil, nil
	}
	q, ok := cache.PredicateOf(x, neg, k.env)
	if !ok {
		return nil, nil
	}
	if k.within > 0 {
		return k.set.Peek(q), q.Edges
	}
	return k.set.Find(q), q.Edges
}

// whole compiles a condition over contacts whose answer is kept if it is asked again and again.
func (c *compiler) whole(x plan.Expr, neg bool) (node, error) {
	l, edges := c.keep.find(x, neg)
	if l == nil {
		return c.condition(x, ofContact, neg)
	}
	c.keep.within++
	defer func() { c.keep.within-- }()
	n, err := c.condition(x, ofContact, neg)
	if _, isConst := n.(constNode); isConst || err != nil {
		return n, err
	}
	return &keptNode{wrapper{n}, l, edges}, nil
}

// part does what whole does for a condition that is compiled already. It is for those that are evaluated for all rows,
// whatever others have left.
func (c *compiler) part(n node, x plan.Expr, neg bool) node {
	switch n := n.(type) {
	case *didNode, *sumNode:
	case *segmentLeaf:
		if !n.scattered(c.view) {
			return n
		}
	default:
		return n
	}
	if l, edges := c.keep.find(x, neg); l != nil {
		return &keptNode{wrapper{n}, l, edges}
	}
	return n
}

// worthKeeping says whether the answer to a statement's whole condition may be kept: one comparison with a column takes
// hardly longer than reading a cache entry, and who asks for contacts by their ids asks for others next time.
func worthKeeping(q *plan.Query) bool {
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
	return len(usesOf(x).events) > 0
}

// keptNode is a condition that has a cache entry.
type keptNode struct {
	wrapper
	entry *cache.Entry
	edges []cache.Edge
}

// take returns the cache entry's answer for a chunk; nil if the condition has to be evaluated without it.
func (k *keptNode) take(w *Worker, chunk int) (*cache.Part, error) {
	s, a := w.source(), w.asker()
	*s = Source{n: w.view.ChunkLen(chunk), chunk: chunk}
	*a = cacheEvaluator{w: w, s: s, node: k.node}
	p, how, err := k.entry.Take(w.view, chunk, k.edges, a)
	w.endAsker()
	w.endSource()
	w.found[how]++
	if err != nil && (errors.Is(err, context.Canceled) || errors.Is(err, context.DeadlineExceeded)) {
		return nil, err
	}
	return p, nil // other errors may be of rows that nobody asks for now
}

func (k *keptNode) few(*Worker, *Source) bool { return true }

func (k *keptNode) eval(w *Worker, s *Source, alive, out []uint64) error {
	p, err := k.take(w, s.chunk)
	if err != nil {
		return err
	}
	if p == nil {
		return ask(k.node, w, s, alive, out)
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
func (k *keptNode) count(w *Worker, s *Source, alive []uint64) (int, error) {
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

// Evaluate implements cache.Evaluator. Few rows are asked alone.
func (a *cacheEvaluator) Evaluate(alive, out []uint64) error {
	n := kernel.Count(alive)
	if n > fewRows || n > a.s.n/16 {
		return a.node.eval(a.w, a.s, alive, out)
	}
	w := a.w
	f := w.few()
	defer w.endFew()
	defer w.Release(w.Mark())
	f.Source = Source{n: n, chunk: a.s.chunk, rows: kernel.AppendRows(f.buf[:0], alive)}
	all := w.Words(n)
	kernel.Fill(all, n)
	if err := ask(a.node, w, &f.Source, all, f.out[:kernel.Words(n)]); err != nil {
		return err
	}
	f.spread(out)
	return nil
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

func widen(first, last, t int64) (int64, int64) {
	if first > last {
		return t, t
	}
	return min(first, t), max(last, t)
}
