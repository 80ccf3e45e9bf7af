package eval

import (
	"fmt"
	"math"

	"github.com/musterdb/muster/engine/exec/eval/internal/rewrite"
	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/kernel"
)

// A per-contact window, such as WITHIN 7d AFTER first(visit).time, is compiled as a filter that compares each event's time
// with values of its contact. Blocks outside all wanted contacts' windows are skipped (window_prune.go).

// selectorWithin compiles a selector, and adds the window's per-contact bounds to its filter.
func (c *compiler) selectorWithin(s *plan.Selector, win plan.Window) (*selector, error) {
	sel, err := c.selector(s)
	if err != nil || win.Own == nil || len(sel.events) == 0 {
		return sel, err
	}
	sel.onlyWindowCosts = !sel.costly()
	sel.pruner, err = c.windowPruner(win.Own)
	if err != nil {
		return nil, err
	}
	within, err := c.memoiseEnds(endsKey{ends: win.Own, events: fmt.Sprint(s.Events)}, func() (node, error) {
		time := (&plan.Agg{Sel: s}).LastTime().Prop
		general, err := c.general(rewrite.AllOf(rewrite.WithinEnds(time, win.Own)), eventScope, false)
		return c.withStoredEnds(general, win.Own), err
	})
	if err != nil {
		return nil, err
	}
	if sel.filter != nil {
		within = andOf([]node{sel.filter, within})
	}
	sel.filter = within
	return sel, nil
}

// storedEndsNode tests whether events are between two ends that are attributes plus fixed times. Where few events of a block
// are alive it reads just their contacts' values; vectors would decode the attributes of the whole chunk.
type storedEndsNode struct {
	from, to *windowBound
	general  node // the same on vectors
}

// withStoredEnds returns a storedEndsNode if the ends allow it, else the general node.
func (c *compiler) withStoredEnds(general node, ends *plan.Ends) node {
	from, to := c.attrEnd(ends.From), c.attrEnd(ends.To)
	if from == nil && ends.From != nil || to == nil && ends.To != nil {
		return general
	}
	return &storedEndsNode{from, to, general}
}

func (n *storedEndsNode) cost() int { return n.general.cost() }

func (n *storedEndsNode) eval(w *Worker, s *Source, alive, out []uint64) error {
	const slower = 4 // the cost of one event here, relative to vectors
	if slower*kernel.Count(alive) > s.n {
		return n.general.eval(w, s, alive, out)
	}
	clear(out)
	own := windowBounds{n.from, n.to}
	row := w.Row(nil)
	for i := range scan.RowsOf(alive) {
		row.MoveTo(s, i)
		win, known, err := own.narrow(&row, plan.Window{From: plan.MinTime, To: math.MaxInt64})
		if err != nil {
			return err
		}
		at := s.block.Time(i)
		out[i>>6] |= kernel.Bit(known && win.From <= at && at <= win.To) << (i & 63)
	}
	return nil
}

// windowKnown compiles the test that no bound of a per-contact window is null, or its negation. It returns nil for a fixed
// window.
func (c *compiler) windowKnown(win plan.Window, negated bool) (node, error) {
	if win.Own == nil {
		return nil, nil
	}
	var terms []plan.Expr
	for _, end := range []plan.Expr{win.Own.From, win.Own.To} {
		if end != nil {
			terms = append(terms, &plan.Not{X: &plan.IsNull{X: end}})
		}
	}
	return c.memoiseEnds(endsKey{ends: win.Own, negated: negated}, func() (node, error) { return c.condition(rewrite.AllOf(terms), contactScope, negated) })
}

// endsKey names a condition on the ends of a window: that events of some types are between them, or else that they are known.
type endsKey struct {
	ends    *plan.Ends
	events  string
	negated bool
}

// memoiseEnds compiles such a condition once. Otherwise the work would double with each level of nested windows.
func (c *compiler) memoiseEnds(key endsKey, compile func() (node, error)) (node, error) {
	if n := c.windows[key]; n != nil {
		return n, nil
	}
	n, err := compile()
	if c.windows == nil {
		c.windows = map[endsKey]node{}
	}
	c.windows[key] = n
	return n, err
}
