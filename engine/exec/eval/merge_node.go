package eval

import (
	"errors"

	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/engine/internal/sequence"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/kernel"
)

// mergeOf compiles a condition or an aggregate that needs the events of several selectors together. It returns nil for any other.
func (c *compiler) mergeOf(x plan.Expr) (*eventMerge, error) {
	j, err := c.eventMerge(x)
	c.own = c.own || j != nil // the keys of its texts are those of this shard
	return j, err
}

func (c *compiler) eventMerge(x plan.Expr) (*eventMerge, error) {
	switch x := x.(type) {
	case *plan.Sequence:
		return c.sequence(x)
	case *plan.FunnelStep:
		f, err := c.funnelOf(x)
		if err != nil {
			return nil, err
		}
		return f.eventMerge, nil
	case *plan.LastOf:
		return c.lastOf(x)
	case *plan.Did:
		if x.Without != nil {
			return c.without(x)
		}
	case *plan.Agg:
		if x.Fn == plan.AggShare {
			return c.share(x)
		}
	}
	return nil, nil
}

// mergeNode evaluates an event merge over a chunk in three steps: bitmaps exclude the rows that cannot match, a shortcut decides most of
// the rest, and the events of the remaining rows are gathered and evaluated row by row.
type mergeNode struct {
	*eventMerge
	events []eventsOf
	neg    bool
}

func (c *compiler) mergeNode(x plan.Expr, neg bool) (node, error) {
	j, err := c.mergeOf(x)
	if err != nil {
		return nil, err
	}
	n := &mergeNode{eventMerge: j, neg: neg}
	n.events, err = c.eventsOf(j.extra)
	return n, err
}

func (n *mergeNode) cost() int { return 2000 * (1 + len(n.events)) * len(n.parts) }

// mergePiece is the number of events that are gathered at once: more are gathered in several passes. Tests change it.
var mergePiece = 1 << 20

func (n *mergeNode) eval(w *Worker, s *Source, alive, out []uint64) error {
	defer w.Release(w.Mark())
	some := w.Words(s.n)
	copy(some, alive)
	clear(out)
	if err := n.narrow(w, s, some, out); err != nil {
		return err
	}
	if n.quick != nil && kernel.Any(some) {
		if err := n.quick.answer(w, s, some, out, n.neg); err != nil {
			return err
		}
	}
	if !kernel.Any(some) {
		return nil
	}
	lines, err := w.gatherAll(n.events, s, some)
	if err != nil {
		return err
	}
	defer w.Free(lines)
	size := 1 + n.size(w.view, s.chunk)/mergePiece
	for piece := range size {
		if err := n.piece(w, s, some, out, lines, s.n*piece/size, s.n*(piece+1)/size); err != nil {
			return err
		}
	}
	return nil
}

// narrow clears the rows that lack an event which is needed, and sets those of them that are an answer anyway.
func (n *mergeNode) narrow(w *Worker, s *Source, some, out []uint64) error {
	defer w.Release(w.Mark())
	have, answer := w.Words(s.n), w.Words(s.n)
	for _, d := range n.need {
		if !kernel.Any(some) {
			return nil
		}
		if err := d.did.raw(w, s, some, have); err != nil {
			return err
		}
		lack := w.Words(s.n)
		copy(lack, some)
		kernel.AndNot(lack, have)
		kernel.And(some, have)
		if err := d.other.eval(w, s, lack, answer); err != nil {
			return err
		}
		if n.neg {
			kernel.AndNot(lack, answer)
			answer = lack
		}
		kernel.Or(out, answer)
	}
	return nil
}

// piece asks the rows from a number to a number.
func (n *mergeNode) piece(w *Worker, s *Source, some, out []uint64, lines []*timeline, from, to int) error {
	defer w.Release(w.Mark())
	mask := w.RowBits()
	copy(mask[:], some)
	keepRows(mask[:], from, to)
	if !kernel.Any(mask[:]) {
		return nil
	}
	j := w.eventMerge()
	defer w.endMerge()
	l, r := &j.rows, &j.row
	if err := n.gatherInto(l, w, s.chunk, mask); err != nil {
		return err
	}
	*r = mergedRow{Row: Row{w: w, lines: lines, some: r.some}, of: l, keys: r.keys, last: r.last}
	for i := range scan.RowsOf(mask[:len(some)]) {
		r.MoveTo(s, i)
		ok, err := r.ask(l)
		if err != nil {
			return err
		}
		if ok != n.neg {
			out[i>>6] |= 1 << (i & 63)
		}
		if err := w.Check(); err != nil {
			return err
		}
	}
	return nil
}

// keepRows clears all bits but those from a number to a number.
func keepRows(bits []uint64, from, to int) {
	clear(bits[:from>>6])
	if from&63 != 0 {
		bits[from>>6] &^= 1<<(from&63) - 1
	}
	if last := to >> 6; last < len(bits) {
		bits[last] &= 1<<(to&63) - 1
		clear(bits[last+1:])
	}
}

// eventMerge answers a condition from the gathered events.
func (r *Row) eventMerge(x plan.Expr) (bool, error) {
	j, err := r.mergedRow(x)
	if err != nil {
		return false, err
	}
	return j.ask(j.of)
}

func (r *Row) mergedRow(x plan.Expr) (*mergedRow, error) {
	for _, l := range r.lines {
		if l.of == x {
			of := *r
			of.isEvent = false
			return &mergedRow{Row: of, of: l.eventMerge}, nil
		}
	}
	return nil, diag.New(diag.Internal, diag.Span{}, "events of a condition were not gathered")
}

// mergedRow is a contact with the events of an event merge.
type mergedRow struct {
	Row
	of     *mergedEvents
	events []sequence.Event // of the row, in total order unless the event merge is loose
	keys   []pairKey        // scratch of pairs
	last   []int32          // scratch of newest
	chosen [1]sequence.Event
	step   stepRow // scratch of fits
	judge  judge   // likewise
}

// ask answers for the row at hand.
func (r *mergedRow) ask(l *mergedEvents) (bool, error) {
	r.load(l)
	ok, err := l.of.ask.answer(r)
	if errors.Is(err, sequence.ErrBudget) {
		return false, r.tooManyCombinations()
	}
	return ok, err
}

func (r *mergedRow) tooManyCombinations() error {
	return diag.New(diag.Limit, diag.Span{}, "contact %q has too many combinations of events for this condition", r.ID()).
		WithHint("narrow the filters, or shorten the windows")
}

// load sets r.events.
func (r *mergedRow) load(l *mergedEvents) {
	r.of, r.events = l, l.row(r.row)
	if !l.of.loose {
		order(r.events)
	}
}

// known says whether the ends of the window of eventMerge.needKnown are: true where they are not the contact's own.
func (r *mergedRow) known() (bool, error) {
	_, ok, err := r.of.of.own.of(&r.Row, plan.Window{})
	return ok, err
}
