package eval

import (
	"slices"

	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/tile"
)

// node is a condition in the form that is evaluated.
type node interface {
	// eval sets out to the rows of alive of which the condition is true. alive and out hold
	// kernel.Words(s.n) words and do not overlap; bits beyond s.n are zero in both.
	eval(w *Worker, s *Source, alive, out []uint64) error
	// cost guesses nanoseconds per 64 rows, to order terms; it need only be roughly in proportion.
	cost() int
}

// raw is a node whose answer does not need the rows alive: what is not alive may be set in out as well,
// so that the last AND can be fused with counting.
type raw interface {
	node
	raw(w *Worker, s *Source, alive, out []uint64) error
}

// evalRaw is eval of a raw node.
func evalRaw(r raw, w *Worker, s *Source, alive, out []uint64) error {
	if err := r.raw(w, s, alive, out); err != nil {
		return err
	}
	kernel.And(out, alive)
	return nil
}

// constNode is true of all rows or of none.
type constNode bool

func (c constNode) cost() int { return 0 }

func (c constNode) few(*Worker, *Source) bool { return true }

func (c constNode) eval(_ *Worker, _ *Source, alive, out []uint64) error {
	if c {
		copy(out, alive)
	} else {
		clear(out)
	}
	return nil
}

// andNode holds its terms cheapest first.
type andNode struct {
	terms []node
	rare  []int // the terms that are rareNodes
}

// newAnd puts terms in order.
func newAnd(terms []node) *andNode {
	byCost(terms)
	a := &andNode{terms: terms}
	for i, t := range terms {
		if r, ok := t.(rareNode); ok && r.positive() {
			a.rare = append(a.rare, i)
		}
	}
	return a
}

func (a *andNode) cost() int { return sumCost(a.terms) }

func sumCost(terms []node) int {
	n := 0
	for _, t := range terms {
		n += t.cost()
	}
	return n
}

func byCost(terms []node) {
	slices.SortStableFunc(terms, func(a, b node) int { return a.cost() - b.cost() })
}

func (a *andNode) few(*Worker, *Source) bool { return true }

func (a *andNode) eval(w *Worker, s *Source, alive, out []uint64) error {
	defer w.Release(w.Mark())
	if term := a.rarest(w, s); term >= 0 {
		f := w.few()
		defer w.endFew()
		if few, err := a.askFew(w, s, alive, f, term); few || err != nil {
			f.spread(out)
			return err
		}
	}
	last := len(a.terms) - 1
	cur, err := a.most(w, s, alive)
	if err != nil || cur == nil {
		clear(out)
		return err
	}
	return ask(a.terms[last], w, s, cur, out)
}

// most evaluates all terms but the last into scratch; nil if no row is left.
func (a *andNode) most(w *Worker, s *Source, alive []uint64) ([]uint64, error) {
	cur, next := alive, w.Words(s.n)
	spare := w.Words(s.n)
	for _, t := range a.terms[:len(a.terms)-1] {
		if err := ask(t, w, s, cur, next); err != nil {
			return nil, err
		}
		if !kernel.Any(next) {
			return nil, nil
		}
		cur, next, spare = next, spare, next
	}
	return cur, nil
}

// count returns how many rows of alive make the condition true.
func count(t node, w *Worker, s *Source, alive []uint64) (int, error) {
	defer w.Release(w.Mark())
	if a, ok := t.(*andNode); ok {
		if term := a.rarest(w, s); term >= 0 {
			f := w.few()
			defer w.endFew()
			if few, err := a.askFew(w, s, alive, f, term); few || err != nil {
				return kernel.Count(f.out[:kernel.Words(f.n)]), err
			}
		}
		cur, err := a.most(w, s, alive)
		if err != nil || cur == nil {
			return 0, err
		}
		return count(a.terms[len(a.terms)-1], w, s, cur)
	}
	if k, ok := t.(*keptNode); ok {
		return k.count(w, s, alive)
	}
	if l, ok := t.(*segmentLeaf); ok {
		if n, ok := l.count(w, s, alive); ok {
			return n, nil
		}
	}
	out := w.Words(s.n)
	if r, ok := t.(raw); ok {
		if err := r.raw(w, s, alive, out); err != nil {
			return 0, err
		}
		return kernel.AndCount(out, alive), nil
	}
	if err := t.eval(w, s, alive, out); err != nil {
		return 0, err
	}
	return kernel.Count(out), nil
}

// orNode holds its terms cheapest first; each sees only the rows that none before it took.
type orNode struct{ terms []node }

func (o *orNode) cost() int { return sumCost(o.terms) }

func (o *orNode) few(*Worker, *Source) bool { return true }

func (o *orNode) eval(w *Worker, s *Source, alive, out []uint64) error {
	defer w.Release(w.Mark())
	left, one := w.Words(s.n), w.Words(s.n)
	copy(left, alive)
	clear(out)
	for _, t := range o.terms {
		if err := ask(t, w, s, left, one); err != nil {
			return err
		}
		kernel.Or(out, one)
		kernel.AndNot(left, one)
		if !kernel.Any(left) {
			break
		}
	}
	return nil
}

// Column names a column: an attribute of the contact, or a property of the event.
type Column struct {
	Attr  schema.AttrID
	Props map[schema.EventID]schema.PropID
	Type  schema.Type
	width int // of a value of an attribute, in bytes; 0 if it is not known, or bits
}

// Column returns the values of r at s, or nil if all are null. Those of a property, and of few rows, last until the
// next call. Those of an attribute last until it is read in another chunk.
func (w *Worker) Column(s *Source, r *Column) *column.Chunk {
	switch {
	case s.cells != nil:
		return s.cells
	case r.Props == nil && s.rows != nil:
		c := w.view.AttrChunk(r.Attr, s.chunk)
		return w.gathered.gather(c.Values(), column.Places(c, w.gathered.places[:], s.rows))
	case r.Props == nil:
		return w.denseChunk(r.Attr, s.chunk)
	}
	p, ok := r.Props[s.event]
	if !ok || !s.block.PropInto(p, &w.leaf) {
		return nil
	}
	if s.ahead != (tile.Block{}) { // what is read of one block is mostly read of the next
		s.ahead.FetchValues(p)
	}
	return &w.leaf
}

// spanLeaf tests an integer column for a range, or for lying outside of it if neg.
type spanLeaf struct {
	Column
	scan.Span
	neg bool
}

func (l *spanLeaf) cost() int { return 8 + 2*l.width }

func (l *spanLeaf) eval(w *Worker, s *Source, alive, out []uint64) error {
	return evalRaw(l, w, s, alive, out)
}

func (l *spanLeaf) raw(w *Worker, s *Source, alive, out []uint64) error {
	if sparse, ok := w.sparseChunk(s, &l.Column); ok {
		return w.testCells(l, sparse, s, alive, out)
	}
	c := w.Column(s, &l.Column)
	if c == nil {
		clear(out)
		return nil
	}
	scan.Settle(out, s.n, c, scan.TestSpan(&w.Stack, out, c, l.Span, alive), l.neg)
	return nil
}

// floatLeaf is spanLeaf for FLOAT.
type floatLeaf struct {
	Column
	scan.FloatSpan
	neg bool
}

func (l *floatLeaf) cost() int { return 60 }

func (l *floatLeaf) eval(w *Worker, s *Source, alive, out []uint64) error {
	return evalRaw(l, w, s, alive, out)
}

func (l *floatLeaf) raw(w *Worker, s *Source, alive, out []uint64) error {
	if sparse, ok := w.sparseChunk(s, &l.Column); ok {
		return w.testCells(l, sparse, s, alive, out)
	}
	c := w.Column(s, &l.Column)
	if c == nil {
		clear(out)
		return nil
	}
	scan.Settle(out, s.n, c, scan.TestFloats(out, c, l.FloatSpan), l.neg)
	return nil
}

// nullLeaf is IS NULL, or IS NOT NULL if neg.
type nullLeaf struct {
	Column
	neg bool
}

func (l *nullLeaf) cost() int { return 1 }

func (l *nullLeaf) eval(w *Worker, s *Source, alive, out []uint64) error {
	return evalRaw(l, w, s, alive, out)
}

func (l *nullLeaf) raw(w *Worker, s *Source, alive, out []uint64) error {
	if sparse, ok := w.sparseChunk(s, &l.Column); ok {
		return w.testCells(l, sparse, s, alive, out)
	}
	c := w.Column(s, &l.Column)
	if c == nil {
		clear(out)
	} else {
		scan.Settle(out, s.n, c, scan.AllRow, false)
	}
	if !l.neg {
		kernel.NotOf(out, out, s.n)
	}
	return nil
}

// gatherNode asks a condition over the contact of each event of a block: the contacts of the chunk are
// asked once and the events take their contact's bit.
type gatherNode struct {
	inner node
	memo  int // slot of the worker's memo
}

func (g *gatherNode) cost() int { return 20 + g.inner.cost()/4 }

func (g *gatherNode) eval(w *Worker, s *Source, alive, out []uint64) error {
	return evalRaw(g, w, s, alive, out)
}

func (g *gatherNode) raw(w *Worker, s *Source, _, out []uint64) error {
	bits, err := w.remember(g.inner, g.memo, s.chunk)
	if err != nil {
		return err
	}
	kernel.GatherBits(out, bits, s.block.Rows())
	return nil
}
