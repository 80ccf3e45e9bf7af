package eval

import (
	"math"

	"github.com/musterdb/muster/engine/exec/vector"
	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// windowReach finds the earliest beginning and the latest end of the own windows of some contacts, so that the blocks outside
// them are skipped. It only prunes: the selector's filter still decides each event.
type windowReach struct {
	from, to endBounds // nil: the window is open on that side, or the end has no vector
}

// endBounds is one end of a contact's own window.
type endBounds interface {
	// bounds returns a span of ms that holds the ends of some contacts of a chunk. It is empty if all of them are null.
	bounds(w *Worker, chunk int, contacts []uint64) scan.Span
}

var anyTime = scan.Span{Lo: math.MinInt64, Hi: math.MaxInt64}

// windowReach compiles the ends of a window once, however many selectors have it.
func (c *compiler) windowReach(ends *plan.Ends) (*windowReach, error) {
	if r := c.reaches[ends]; r != nil {
		return r, nil
	}
	from, err := c.endBounds(ends.From)
	if err != nil {
		return nil, err
	}
	to, err := c.endBounds(ends.To)
	if err != nil {
		return nil, err
	}
	if c.reaches == nil {
		c.reaches = map[*plan.Ends]*windowReach{}
	}
	c.reaches[ends] = &windowReach{from, to}
	return c.reaches[ends], nil
}

func (c *compiler) endBounds(x plan.Expr) (endBounds, error) {
	if x == nil || x.Type().Kind != schema.KindTimestamp {
		return nil, nil
	}
	if e := c.attrEnd(x); e != nil {
		return &storedEnd{e.attr, e.plus}, nil
	}
	base, plus := c.splitOffset(x)
	if base.Type().Kind != schema.KindTimestamp {
		base, plus = x, 0
	}
	values, err := c.values(base, ofContact, c.env)
	if values == nil || values.byRow || err != nil {
		return nil, err
	}
	if values.expr.IsInput() { // an aggregate, which the filter reads too: the worker keeps it once for both
		return &computedEnd{values.inputs[0], plus}, nil
	}
	return &computedEnd{valuesInput{values}, plus}, nil
}

// narrow returns the part of a window in which the selector can take an event of some contacts, or with nil of any.
func (s *selector) narrow(w *Worker, win plan.Window, chunk int, wanted *[kernel.RowWords]uint64) plan.Window {
	if s.times != nil {
		win.From = max(win.From, s.times.Lo)
		win.To = min(win.To, s.times.Hi)
	}
	if s.reach == nil {
		return win
	}
	contacts := w.alive(chunk)
	if wanted != nil {
		contacts = wanted[:len(contacts)]
	}
	// Looking at a contact's ends costs about as much as testing an event.
	if s.about(w, win, chunk) < kernel.Count(contacts) {
		return win
	}
	from, to := anyTime, anyTime
	if s.reach.from != nil {
		from = s.reach.from.bounds(w, chunk, contacts)
	}
	if s.reach.to != nil {
		to = s.reach.to.bounds(w, chunk, contacts)
	}
	if from.Empty() || to.Empty() {
		return plan.Window{From: plan.MinTime, To: -1} // before every event
	}
	win.From = max(win.From, from.Lo)
	win.To = min(win.To, to.Hi)
	return win
}

// about returns about how many events of the selector's types lie in a window of a chunk.
func (s *selector) about(w *Worker, win plan.Window, chunk int) (n int) {
	for _, event := range s.events {
		if t := w.view.Tile(event, chunk); t != nil {
			n += t.About(s.from(event, win), win.To)
		}
	}
	return n
}

// exactBoundsShare says that the ends are looked at one by one if at most one in so many contacts of a chunk is asked for. For
// more, the bounds of the whole chunk are taken, which cost nothing.
const exactBoundsShare = 4

// storedEnd is an attribute plus a fixed time.
type storedEnd struct {
	attr schema.AttrID
	plus int64 // ms; less than longestOffset in magnitude
}

func (e *storedEnd) bounds(w *Worker, chunk int, contacts []uint64) scan.Span {
	c := w.denseChunk(e.attr, chunk)
	if c == nil || c.Enc() == column.AllNull {
		return scan.Span{Lo: 1, Hi: 0}
	}
	lo, hi, bounded := c.MinMax()
	if !bounded || exactBoundsShare*kernel.Count(contacts) <= c.Len() {
		lo, hi = math.MaxInt64, math.MinInt64
		for row := range scan.RowsOf(contacts) {
			if row < c.Len() && !c.Null(row) {
				at := c.Int(row)
				lo, hi = min(lo, at), max(hi, at)
			}
		}
	}
	return shifted(lo, hi, e.plus)
}

// shifted returns the span from lo to hi, a fixed time later.
func shifted(lo, hi, plus int64) scan.Span {
	switch {
	case lo > hi:
		return scan.Span{Lo: lo, Hi: hi}
	case lo < -longestOffset || hi > longestOffset: // adding may overflow
		return anyTime
	}
	return scan.Span{Lo: lo + plus, Hi: hi + plus}
}

// computedEnd is any other instant that has a vector, plus a fixed time.
type computedEnd struct {
	base input
	plus int64 // as in storedEnd
}

// valuesInput makes an expression an input, so that a worker can keep its values for a chunk.
type valuesInput struct{ values *Values }

func (valuesInput) cost() int { return 100 }

func (in valuesInput) read(w *Worker, s *Source, rows []uint64) (*vector.Vector, error) {
	return in.values.Read(w, s, rows)
}

func (e *computedEnd) bounds(w *Worker, chunk int, contacts []uint64) scan.Span {
	used := w.used
	v, err := w.keptVector(e.base, chunk)
	if err != nil { // nothing is skipped then. If it is an error of the statement, the filter meets it too
		w.used = used
		return anyTime
	}
	if v == nil {
		return anyTime
	}
	defer w.Release(w.Mark())
	known := w.Both(v.Len(), contacts, v.Valid)
	if exactBoundsShare*kernel.Count(known) > v.Len() {
		return shifted(v.Lo, v.Hi, e.plus)
	}
	lo, hi := vector.Bounds(w.Ints(v), known)
	return shifted(lo, hi, e.plus)
}
