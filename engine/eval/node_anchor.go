package eval

import (
	"math"
	"math/bits"

	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// anchor is a window that lies round an instant of the contact: an event at t counts if t − instant lies between from
// and to. Where the instant is null, none does.
type anchor struct {
	attr     schema.AttrID
	from, to int64 // ms
}

// anchor returns the ends of a window that differ from contact to contact, if both are the same attribute and a fixed
// time; nil if they are not.
func (c *compiler) anchor(w plan.Window) (*anchor, error) {
	e, _, err := c.ends(w)
	if err != nil {
		return nil, err
	}
	a := &anchor{from: math.MinInt64, to: math.MaxInt64}
	for _, end := range []*end{e.from, e.to} {
		switch {
		case end == nil:
			continue
		case end.expr != nil || a.attr != 0 && a.attr != end.attr:
			return nil, nil
		}
		a.attr = end.attr
	}
	if e.from != nil {
		a.from = e.from.plus
	}
	if e.to != nil {
		a.to = e.to.plus
	}
	return a, nil
}

// known is true where the instant is.
func (a *anchor) known(neg bool) node {
	return &nullLeaf{Column{Attr: a.attr, Type: schema.Type{Kind: schema.KindTimestamp}}, !neg}
}

// anchorTimes is the instants of the contacts of one chunk.
type anchorTimes struct {
	attr   schema.AttrID
	chunk  int // −1: nothing
	times  [kernel.Rows]int64
	lo, hi int64 // their bounds; none if lo > hi
}

// farthest bounds instants, so that differences of two do not overflow.
const farthest = 1 << 61

// noInstant is farther from every event than a window reaches.
const noInstant = math.MinInt64

// anchored returns the instants of a chunk.
func (w *Worker) anchored(a *anchor, chunk int) *anchorTimes {
	t := w.anchorOf(a.attr)
	if t.chunk == chunk {
		return t
	}
	t.chunk, t.lo, t.hi = chunk, 1, 0
	c := w.view.Column(a.attr, chunk)
	if c == nil || c.Enc() == column.AllNull {
		return t
	}
	lo, hi, ok := c.MinMax()
	if !ok {
		return t
	}
	t.lo, t.hi = clamped(lo), clamped(hi)
	for i := range c.Len() {
		if t.times[i] = noInstant; !c.Null(i) {
			t.times[i] = clamped(c.Int(i))
		}
	}
	for i := c.Len(); i < w.view.ChunkLen(chunk); i++ {
		t.times[i] = noInstant
	}
	return t
}

// anchorOf returns the memory for an attribute: its own, or what was another's in an earlier chunk.
func (w *Worker) anchorOf(attr schema.AttrID) *anchorTimes {
	var free *anchorTimes
	for _, t := range w.anchors {
		if t.attr == attr {
			return t
		}
		if t.chunk < 0 {
			free = t
		}
	}
	if free == nil {
		free = &anchorTimes{chunk: -1}
		w.anchors = append(w.anchors, free)
	}
	free.attr = attr
	return free
}

func clamped(t int64) int64 { return min(max(t, -farthest), farthest) }

// around returns the part of a window in which an event of the chunk can count.
func (t *anchorTimes) around(a *anchor, win plan.Window) plan.Window {
	if t.lo > t.hi {
		return plan.Window{From: 1, To: 0}
	}
	if a.from > -farthest {
		win.From = max(win.From, t.lo+min(a.from, farthest))
	}
	if a.to < farthest {
		win.To = min(win.To, t.hi+max(a.to, -farthest))
	}
	return win
}

// within clears the events of a block that do not lie in the window of their contact.
func (a *anchor) within(c *cursor, taken []uint64) {
	times, rows := &c.w.anchored(a, c.chunk).times, c.block.Rows()
	for n, word := range taken {
		for left := word; left != 0; left &= left - 1 {
			i := n<<6 | bits.TrailingZeros64(left)
			at := times[rows[i]]
			if d := c.block.Time(i) - at; at == noInstant || d < a.from || d > a.to {
				word &^= left & -left
			}
		}
		taken[n] = word
	}
}
