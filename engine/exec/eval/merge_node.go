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
	merge, err := c.eventMerge(x)
	c.viewSpecific = c.viewSpecific || merge != nil && merge.hasKeys // the keys of its texts are those of this shard
	return merge, err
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
	events  []timelineSpec
	negated bool
}

func (c *compiler) mergeNode(x plan.Expr, negated bool) (node, error) {
	merge, err := c.mergeOf(x)
	if err != nil {
		return nil, err
	}
	n := &mergeNode{eventMerge: merge, negated: negated}
	n.events, err = c.timelineSpecs(merge.extra)
	return n, err
}

func (n *mergeNode) cost() int { return 2000 * (1 + len(n.events)) * len(n.parts) }

// mergePartition is the number of events that are gathered at once: more are gathered in several passes. Tests change it.
var mergePartition = 1 << 20

func (n *mergeNode) eval(w *Worker, s *Source, alive, out []uint64) error {
	defer w.Release(w.Mark())
	undecided := w.Words(s.n)
	copy(undecided, alive)
	clear(out)
	if err := n.applyPrefilters(w, s, undecided, out); err != nil {
		return err
	}
	if n.fastPath != nil && kernel.Any(undecided) {
		if err := n.fastPath.decide(w, s, undecided, out, n.negated); err != nil {
			return err
		}
	}
	if !kernel.Any(undecided) {
		return nil
	}
	timelines, err := w.gatherAll(n.events, s, undecided)
	if err != nil {
		return err
	}
	defer w.Free(timelines)
	partitions := 1 + n.size(w.view, s.chunk)/mergePartition
	for partition := range partitions {
		if err := n.evalPartition(w, s, undecided, out, timelines, s.n*partition/partitions, s.n*(partition+1)/partitions); err != nil {
			return err
		}
	}
	return nil
}

// applyPrefilters decides the rows that lack a required event, and removes them from undecided.
func (n *mergeNode) applyPrefilters(w *Worker, s *Source, undecided, out []uint64) error {
	defer w.Release(w.Mark())
	have := w.Words(s.n)
	answer := w.Words(s.n)
	for _, d := range n.prefilters {
		if !kernel.Any(undecided) {
			return nil
		}
		if err := d.did.evalUnmasked(w, s, undecided, have); err != nil {
			return err
		}
		lack := w.Words(s.n)
		copy(lack, undecided)
		kernel.AndNot(lack, have)
		kernel.And(undecided, have)
		if err := d.otherwise.eval(w, s, lack, answer); err != nil {
			return err
		}
		if n.negated {
			kernel.AndNot(lack, answer)
			answer = lack
		}
		kernel.Or(out, answer)
	}
	return nil
}

// evalPartition gathers the events of the undecided rows in [from, to), and evaluates each row.
func (n *mergeNode) evalPartition(w *Worker, s *Source, undecided, out []uint64, timelines []*timeline, from, to int) error {
	defer w.Release(w.Mark())
	mask := w.RowBits()
	copy(mask[:], undecided)
	keepRows(mask[:], from, to)
	if !kernel.Any(mask[:]) {
		return nil
	}
	merge := w.pushMerge()
	defer w.popMerge()
	l := &merge.rows
	r := &merge.row
	if err := n.gatherInto(l, w, s.chunk, mask); err != nil {
		return err
	}
	*r = mergedRow{Row: Row{w: w, timelines: timelines, inWindow: r.inWindow}, merged: l, keys: r.keys, last: r.last}
	for i := range scan.RowsOf(mask[:len(undecided)]) {
		r.MoveTo(s, i)
		ok, err := r.evaluate(l)
		if err != nil {
			return err
		}
		if ok != n.negated {
			out[i>>6] |= 1 << (i & 63)
		}
		if err := w.Check(); err != nil {
			return err
		}
	}
	return nil
}

// keepRows clears all bits outside [from, to).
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

// evalMerged answers a condition from the gathered events.
func (r *Row) evalMerged(x plan.Expr) (bool, error) {
	merge, err := r.mergedRow(x)
	if err != nil {
		return false, err
	}
	return merge.evaluate(merge.merged)
}

func (r *Row) mergedRow(x plan.Expr) (*mergedRow, error) {
	l, err := r.timelineOf(x)
	if err != nil {
		return nil, err
	}
	of := *r
	of.isEvent = false
	return &mergedRow{Row: of, merged: l.eventMerge}, nil
}

// mergedRow is a contact with the events of an event merge.
type mergedRow struct {
	Row
	merged  *mergedEvents
	events  []sequence.Event // the row's events, sorted unless the merge is unordered
	keys    []pairKey        // scratch of pairs
	last    []int32          // scratch of newest
	chosen  [1]sequence.Event
	step    stepRow     // scratch of fits
	checker linkChecker // likewise
}

// evaluate evaluates the condition for the current row.
func (r *mergedRow) evaluate(l *mergedEvents) (bool, error) {
	r.load(l)
	ok, err := l.merge.evaluator.evaluate(r)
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
	r.merged = l
	r.events = l.row(r.row)
	if !l.merge.unordered {
		sortEvents(r.events)
	}
}

// windowKnown reports whether the contact's window bounds are non-null. A fixed window is always known.
func (r *mergedRow) windowKnown() (bool, error) {
	_, ok, err := r.merged.merge.bounds.narrow(&r.Row, plan.Window{})
	return ok, err
}
