package eval

import (
	"fmt"
	"math"

	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// A window of the contact's own, such as WITHIN 7d AFTER first(visit).time, is a condition on each event that names values of
// the event's contact. Blocks that lie outside the windows of all contacts in question are not read (window_reach.go).

// selectorWithin compiles a selector that takes events only between the ends that a window has for their contact.
func (c *compiler) selectorWithin(s *plan.Selector, win plan.Window) (*selector, error) {
	sel, err := c.selector(s)
	if err != nil || win.Own == nil || len(sel.events) == 0 {
		return sel, err
	}
	sel.onlyWindowCosts = !sel.costly()
	sel.reach, err = c.windowReach(win.Own)
	if err != nil {
		return nil, err
	}
	within, err := c.ofEnds(endsKey{ends: win.Own, events: fmt.Sprint(s.Events)}, func() (node, error) {
		time := (&plan.Agg{Sel: s}).LastTime().Prop
		general, err := c.general(allOf(withinEnds(time, win.Own)), ofEvent, false)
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

// storedEndsNode tests whether events lie between two ends that are attributes plus fixed times. Where few events of a block
// are alive it reads just their contacts' values; vectors would decode the attributes of the whole chunk.
type storedEndsNode struct {
	from, to *end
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
	const slower = 4 // than vectors are for an event
	if slower*kernel.Count(alive) > s.n {
		return n.general.eval(w, s, alive, out)
	}
	clear(out)
	own, row := ends{n.from, n.to}, w.Row(nil)
	for i := range scan.RowsOf(alive) {
		row.MoveTo(s, i)
		win, known, err := own.of(&row, plan.Window{From: plan.MinTime, To: math.MaxInt64})
		if err != nil {
			return err
		}
		at := s.block.Time(i)
		out[i>>6] |= kernel.Bit(known && win.From <= at && at <= win.To) << (i & 63)
	}
	return nil
}

// withinEnds returns the conditions that an instant lies between the ends that there are.
func withinEnds(at plan.Expr, ends *plan.Ends) (terms []plan.Expr) {
	if ends.From != nil {
		terms = append(terms, &plan.Cmp{Op: plan.Ge, X: at, Y: ends.From})
	}
	if ends.To != nil {
		terms = append(terms, &plan.Cmp{Op: plan.Le, X: at, Y: ends.To})
	}
	return terms
}

// windowKnown compiles that no end of a contact's own window is null, or that one is if neg; nil if there is no such window.
func (c *compiler) windowKnown(win plan.Window, neg bool) (node, error) {
	if win.Own == nil {
		return nil, nil
	}
	var terms []plan.Expr
	for _, end := range []plan.Expr{win.Own.From, win.Own.To} {
		if end != nil {
			terms = append(terms, not(&plan.IsNull{X: end}))
		}
	}
	return c.ofEnds(endsKey{ends: win.Own, neg: neg}, func() (node, error) { return c.condition(allOf(terms), ofContact, neg) })
}

// endsKey names a condition on the ends of a window: that events of some types lie between them, or else that they are known.
type endsKey struct {
	ends   *plan.Ends
	events string
	neg    bool
}

// ofEnds compiles such a condition once, or the work would double with each level of windows within the ends of windows.
func (c *compiler) ofEnds(key endsKey, compile func() (node, error)) (node, error) {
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

// nthWithinEnds rewrites the N-th event in all history up to the clock lying in a window of the contact's own.
func nthWithinEnds(x *plan.Nth, clock int64) plan.Expr {
	at := (&plan.Agg{Sel: x.Sel, Window: plan.Window{From: plan.MinTime, To: clock}}).LastTime()
	if x.N > 0 {
		at.Fn, at.N = plan.AggSmallest, x.N
	}
	forAll := &plan.Ends{From: plan.IntConst(schema.KindTimestamp, x.Window.From), To: plan.IntConst(schema.KindTimestamp, x.Window.To)}
	return orFalse(allOf(append(withinEnds(at, forAll), withinEnds(at, x.Window.Own)...)))
}

// allOf returns the conjunction of any number of terms.
func allOf(terms []plan.Expr) plan.Expr {
	switch len(terms) {
	case 0:
		return plan.IntConst(schema.KindBool, 1)
	case 1:
		return terms[0]
	}
	return &plan.And{Terms: terms}
}

// orFalse returns a condition that is false where x is unknown.
func orFalse(x plan.Expr) plan.Expr {
	return &plan.Call{Fn: plan.FnCoalesce, Args: []plan.Expr{x, plan.IntConst(schema.KindBool, 0)}, T: x.Type()}
}
