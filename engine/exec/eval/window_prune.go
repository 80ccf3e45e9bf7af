package eval

import (
	"math"

	"github.com/musterdb/muster/engine/exec/vector"
	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/query/fastpath"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// windowPruner finds the earliest start and the latest end among some contacts' windows, so that blocks outside can be
// skipped. The selector's filter still decides each event.
type windowPruner struct {
	from, to endBounds // nil means the window is open on that side, or the end has no vector
}

// endBounds estimates the range of one bound of a per-contact window.
type endBounds interface {
	// bounds returns a span of ms that holds the ends of the given contacts of a chunk. It is empty if all of them are null.
	bounds(w *Worker, chunk int, contacts []uint64) scan.Span
}

var anyTime = scan.Span{Lo: math.MinInt64, Hi: math.MaxInt64}

// windowPruner compiles the ends of a window once, however many selectors have it.
func (c *compiler) windowPruner(ends *plan.Ends) (*windowPruner, error) {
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
		c.reaches = map[*plan.Ends]*windowPruner{}
	}
	c.reaches[ends] = &windowPruner{from, to}
	return c.reaches[ends], nil
}

func (c *compiler) endBounds(x plan.Expr) (endBounds, error) {
	if x == nil || x.Type().Kind != schema.KindTimestamp {
		return nil, nil
	}
	if e := c.attrEnd(x); e != nil {
		return &storedEnd{e.attr, e.offset}, nil
	}
	base, offset := c.splitOffset(x)
	if base.Type().Kind != schema.KindTimestamp {
		base = x
		offset = 0
	}
	values, err := c.values(base, contactScope, c.env)
	if values == nil || values.byRow || err != nil {
		return nil, err
	}
	if values.expr.IsInput() { // an aggregate, which the filter reads too: the worker keeps it once for both
		return &computedEnd{values.inputs[0], offset}, nil
	}
	return &computedEnd{valuesInput{values}, offset}, nil
}

// narrow returns the part of win in which the selector can match events of the wanted contacts (nil for all).
func (s *selector) narrow(w *Worker, win plan.Window, chunk int, wanted *[kernel.RowWords]uint64) plan.Window {
	if s.times != nil {
		win.From = max(win.From, s.times.Lo)
		win.To = min(win.To, s.times.Hi)
	}
	if s.pruner == nil || !fastpath.On(fastpath.WindowPruning) {
		return win
	}
	contacts := w.alive(chunk)
	if wanted != nil {
		contacts = wanted[:len(contacts)]
	}
	// Looking at a contact's ends costs about as much as testing an event.
	if s.estimateEvents(w, win, chunk) < kernel.Count(contacts) {
		return win
	}
	from, to := anyTime, anyTime
	if s.pruner.from != nil {
		from = s.pruner.from.bounds(w, chunk, contacts)
	}
	if s.pruner.to != nil {
		to = s.pruner.to.bounds(w, chunk, contacts)
	}
	if from.Empty() || to.Empty() {
		return plan.Window{From: plan.MinTime, To: -1} // before every event
	}
	win.From = max(win.From, from.Lo)
	win.To = min(win.To, to.Hi)
	return win
}

// estimateEvents returns about how many events of the selector's types are in a window of a chunk.
func (s *selector) estimateEvents(w *Worker, win plan.Window, chunk int) (n int) {
	for _, event := range s.events {
		if t := w.view.Tile(event, chunk); t != nil {
			n += t.About(s.from(event, win), win.To)
		}
	}
	return n
}

// exactBoundsShare selects exact bounds if at most one contact in this many is wanted. Otherwise the chunk's zone map is
// used, which is free.
const exactBoundsShare = 4

// storedEnd is an attribute plus a fixed time.
type storedEnd struct {
	attr   schema.AttrID
	offset int64 // ms; less than longestOffset in magnitude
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
	return shifted(lo, hi, e.offset)
}

// shifted returns the span from lo to hi, a fixed time later.
func shifted(lo, hi, offset int64) scan.Span {
	switch {
	case lo > hi:
		return scan.Span{Lo: lo, Hi: hi}
	case lo < -longestOffset || hi > longestOffset: // adding may overflow
		return anyTime
	}
	return scan.Span{Lo: lo + offset, Hi: hi + offset}
}

// computedEnd is any other instant that has a vector, plus a fixed time.
type computedEnd struct {
	base   input
	offset int64 // as in storedEnd
}

// valuesInput makes an expression an input, so that a worker can keep its values for a chunk.
type valuesInput struct{ values *Values }

func (valuesInput) cost() int { return 100 }

func (in valuesInput) read(w *Worker, s *Source, rows []uint64) (*vector.Vector, error) {
	return in.values.Read(w, s, rows)
}

func (e *computedEnd) bounds(w *Worker, chunk int, contacts []uint64) scan.Span {
	used := w.usedBytes
	v, err := w.memoVector(e.base, chunk)
	if err != nil { // skip nothing; the filter reports the error if it is real
		w.usedBytes = used
		return anyTime
	}
	if v == nil {
		return anyTime
	}
	defer w.Release(w.Mark())
	known := w.Both(v.Len(), contacts, v.Valid)
	if exactBoundsShare*kernel.Count(known) > v.Len() {
		return shifted(v.Lo, v.Hi, e.offset)
	}
	lo, hi := vector.Bounds(w.Ints(v), known)
	return shifted(lo, hi, e.offset)
}
