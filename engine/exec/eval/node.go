package eval

import (
	"slices"

	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// node is a compiled condition.
type node interface {
	// eval sets out to the rows of alive of which the condition is true. alive and out hold
	// kernel.Words(s.n) words and do not overlap; bits beyond s.n are zero in both.
	eval(w *Worker, s *Source, alive, out []uint64) error
	// cost estimates nanoseconds for 64 rows. It only orders terms, so rough proportions are enough.
	cost() int
}

// unmaskedNode can skip the final AND with alive: evalUnmasked may set bits of other rows too. count fuses that AND with its
// population count.
type unmaskedNode interface {
	node
	evalUnmasked(w *Worker, s *Source, alive, out []uint64) error
}

// evalMasked implements eval for an unmaskedNode.
func evalMasked(r unmaskedNode, w *Worker, s *Source, alive, out []uint64) error {
	if err := r.evalUnmasked(w, s, alive, out); err != nil {
		return err
	}
	kernel.And(out, alive)
	return nil
}

// constNode is true of all rows or of none.
type constNode bool

func (c constNode) cost() int { return 0 }

func (c constNode) supportsSelection(*Worker, *Source) bool { return true }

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
	terms     []node
	selective []int // the indexes of the terms that can produce a selection vector
}

// newAnd sorts the terms by cost.
func newAnd(terms []node) *andNode {
	byCost(terms)
	a := &andNode{terms: terms}
	for i, t := range terms {
		if r, ok := t.(selectionProducer); ok && r.canList() {
			a.selective = append(a.selective, i)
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

func (a *andNode) supportsSelection(*Worker, *Source) bool { return true }

func (a *andNode) eval(w *Worker, s *Source, alive, out []uint64) error {
	defer w.Release(w.Mark())
	if term := a.mostSelective(w, s); term >= 0 {
		f := w.pushSelection()
		defer w.popSelection()
		if isSelective, err := a.evalWithSelection(w, s, alive, f, term); isSelective || err != nil {
			f.scatter(out)
			return err
		}
	}
	last := len(a.terms) - 1
	cur, err := a.evalAllButLast(w, s, alive)
	if err != nil || cur == nil {
		clear(out)
		return err
	}
	return evaluate(a.terms[last], w, s, cur, out)
}

// evalAllButLast returns the rows that pass all terms but the last, on the worker's stack, or nil if none does.
func (a *andNode) evalAllButLast(w *Worker, s *Source, alive []uint64) ([]uint64, error) {
	cur := alive
	next := w.Words(s.n)
	spare := w.Words(s.n)
	for _, t := range a.terms[:len(a.terms)-1] {
		if err := evaluate(t, w, s, cur, next); err != nil {
			return nil, err
		}
		if !kernel.Any(next) {
			return nil, nil
		}
		cur, next, spare = next, spare, next
	}
	return cur, nil
}

// count returns the number of alive rows that pass, without building the final bitmap where possible.
func count(t node, w *Worker, s *Source, alive []uint64) (int, error) {
	defer w.Release(w.Mark())

	// A conjunction needs bitmaps for all terms but the last, which is only counted.
	if a, ok := t.(*andNode); ok {
		if term := a.mostSelective(w, s); term >= 0 {
			f := w.pushSelection()
			defer w.popSelection()
			if isSelective, err := a.evalWithSelection(w, s, alive, f, term); isSelective || err != nil {
				return kernel.Count(f.out[:kernel.Words(f.n)]), err
			}
		}
		cur, err := a.evalAllButLast(w, s, alive)
		if err != nil || cur == nil {
			return 0, err
		}
		return count(a.terms[len(a.terms)-1], w, s, cur)
	}

	// Cached results and segments may know their count already.
	if k, ok := t.(*cachedNode); ok {
		return k.count(w, s, alive)
	}
	if l, ok := t.(*segmentLeaf); ok {
		if n, ok := l.count(w, s, alive); ok {
			return n, nil
		}
	}
	out := w.Words(s.n)
	if r, ok := t.(unmaskedNode); ok {
		if err := r.evalUnmasked(w, s, alive, out); err != nil {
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

func (o *orNode) supportsSelection(*Worker, *Source) bool { return true }

func (o *orNode) eval(w *Worker, s *Source, alive, out []uint64) error {
	defer w.Release(w.Mark())
	left := w.Words(s.n)
	one := w.Words(s.n)
	copy(left, alive)
	clear(out)
	for _, t := range o.terms {
		if err := evaluate(t, w, s, left, one); err != nil {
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

// Column returns a column's values in a source, or nil if all are null. Properties and gathered values are valid until the
// next call. A whole attribute chunk is valid until the attribute is read in another chunk.
func (w *Worker) Column(s *Source, r *Column) *column.Chunk {
	switch {
	case s.cells != nil:
		return s.cells
	case r.Props == nil && s.rows != nil:
		c := w.view.AttrChunk(r.Attr, s.chunk)
		return w.gathered.gather(c.Values(), column.Places(c, w.gathered.positions[:], s.rows))
	case r.Props == nil:
		return w.denseChunk(r.Attr, s.chunk)
	}
	p, ok := r.Props[s.event]
	if !ok {
		return nil
	}
	s.prefetch(p)
	return w.props.all(s.block, p)
}

// spanLeaf tests an integer column for a range, or for lying outside of it if negated.
type spanLeaf struct {
	Column
	scan.Span
	negated bool
}

func (l *spanLeaf) cost() int { return 8 + 2*l.width }

func (l *spanLeaf) eval(w *Worker, s *Source, alive, out []uint64) error {
	return evalMasked(l, w, s, alive, out)
}

func (l *spanLeaf) evalUnmasked(w *Worker, s *Source, alive, out []uint64) error {
	if !l.negated && s.isOutside(&l.Column, l.Span) {
		clear(out)
		return nil
	}
	if sparse, ok := w.sparseChunk(s, &l.Column); ok {
		return w.testCells(l, sparse, s, alive, out)
	}
	c := w.Column(s, &l.Column)
	if c == nil {
		clear(out)
		return nil
	}
	scan.Settle(out, s.n, c, scan.TestSpan(&w.Stack, out, c, l.Span, alive), l.negated)
	return nil
}

// floatLeaf is spanLeaf for FLOAT.
type floatLeaf struct {
	Column
	scan.FloatSpan
	negated bool
}

func (l *floatLeaf) cost() int { return 60 }

func (l *floatLeaf) eval(w *Worker, s *Source, alive, out []uint64) error {
	return evalMasked(l, w, s, alive, out)
}

func (l *floatLeaf) evalUnmasked(w *Worker, s *Source, alive, out []uint64) error {
	if sparse, ok := w.sparseChunk(s, &l.Column); ok {
		return w.testCells(l, sparse, s, alive, out)
	}
	c := w.Column(s, &l.Column)
	if c == nil {
		clear(out)
		return nil
	}
	scan.Settle(out, s.n, c, scan.TestFloats(out, c, l.FloatSpan), l.negated)
	return nil
}

// nullLeaf is IS NULL, or IS NOT NULL if negated.
type nullLeaf struct {
	Column
	negated bool
}

func (l *nullLeaf) cost() int { return 1 }

func (l *nullLeaf) eval(w *Worker, s *Source, alive, out []uint64) error {
	return evalMasked(l, w, s, alive, out)
}

func (l *nullLeaf) evalUnmasked(w *Worker, s *Source, alive, out []uint64) error {
	if sparse, ok := w.sparseChunk(s, &l.Column); ok {
		return w.testCells(l, sparse, s, alive, out)
	}
	c := w.Column(s, &l.Column)
	if c == nil {
		clear(out)
	} else {
		scan.Settle(out, s.n, c, scan.AllRow, false)
	}
	if !l.negated {
		kernel.NotOf(out, out, s.n)
	}
	return nil
}

// gatherNode evaluates a condition on contacts for a block of events. The chunk's contacts are evaluated once, and each
// event gathers its contact's bit.
type gatherNode struct {
	inner node
	memo  int // slot of the worker's memo
}

func (g *gatherNode) cost() int { return 20 + g.inner.cost()/4 }

func (g *gatherNode) eval(w *Worker, s *Source, alive, out []uint64) error {
	return evalMasked(g, w, s, alive, out)
}

func (g *gatherNode) evalUnmasked(w *Worker, s *Source, _, out []uint64) error {
	bits, err := w.memoised(g.inner, g.memo, s.chunk)
	if err != nil {
		return err
	}
	kernel.GatherBits(out, bits, s.block.Rows())
	return nil
}
