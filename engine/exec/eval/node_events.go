package eval

import (
	"math"

	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/tile"
)

// selector is a plan's selector with its filter compiled.
type selector struct {
	events []schema.EventID
	filter node                     // nil: all events
	keep   map[schema.EventID]int64 // plan.Selector.Keep
	times  *scan.Span               // outside of which filter is true of no event; may be nil
	reach  *windowReach             // of a window of the contact's own, which is a part of filter; else nil

	onlyWindowCosts bool // but for that window the filter is not costly. Testing it on vectors is not much dearer than leaving out events
}

// from returns the first instant of a window at which an event of a type counts.
func (s *selector) from(event schema.EventID, win plan.Window) int64 {
	if cut, ok := s.keep[event]; ok {
		return max(win.From, cut)
	}
	return win.From
}

// only returns the selector of one of its event types.
func (s *selector) only(i int) *selector {
	one := *s
	one.events = s.events[i : i+1]
	return &one
}

// all says whether every event in the window is taken.
func (s *selector) all() bool { return s.filter == nil }

func (s *selector) cost() int {
	if s.filter == nil {
		return 0
	}
	return s.filter.cost()
}

// costly says whether the filter costs more for an event than finding out whether the event's contact is wanted.
func (s *selector) costly() bool { return s.reach != nil || s.cost() >= 100 }

// cursor walks the blocks of one chunk that may hold events of a selector in a window: type after type,
// and in time order within a type.
type cursor struct {
	w     *Worker
	sel   *selector
	asked plan.Window
	win   plan.Window // of the type at hand: what it keeps of the window asked for
	chunk int
	next  int // index of the next type
	rest  []tile.Block
	ahead tile.Block // the next of them; the zero Block if there is none
	event schema.EventID
	block tile.Block
	reads *Column // a property that is read of each block, or nil

	// wanted is the contacts whose events matter, or nil for all. The events of others may be taken or not.
	wanted *[kernel.RowWords]uint64
}

// cursor returns a cursor over the events of all contacts.
func (w *Worker) cursor(sel *selector, win plan.Window, chunk int) cursor {
	return w.cursorFor(sel, win, chunk, nil)
}

// cursorFor returns a cursor for a caller that needs the events of some contacts only, or with nil of all. The caller may
// clear contacts while it walks.
func (w *Worker) cursorFor(sel *selector, win plan.Window, chunk int, wanted *[kernel.RowWords]uint64) cursor {
	win = sel.narrow(w, win, chunk, wanted)
	c := cursor{w: w, sel: sel, asked: win, win: win, chunk: chunk, wanted: wanted}
	c.nextType()
	return c
}

// wantedOf returns some contacts of a chunk in the form that cursorFor takes, on the stack. It returns nil if a selector has
// no use for them, or if they are so many that leaving out the others would cost more than it saves.
func (w *Worker) wantedOf(sel *selector, contacts []uint64) *[kernel.RowWords]uint64 {
	if !sel.costly() || nearlyAll(contacts) {
		return nil
	}
	return w.pendingOf(sel, contacts)
}

// nearlyAll says whether at least 15 of 16 rows are set, up to the last word, which may be short.
func nearlyAll(rows []uint64) bool { return kernel.Count(rows) > 60*(len(rows)-1) && len(rows) > 1 }

// pendingOf is wantedOf for a caller that clears contacts while it walks, so that many become few.
func (w *Worker) pendingOf(sel *selector, contacts []uint64) *[kernel.RowWords]uint64 {
	if !sel.costly() {
		return nil
	}
	if mostContacts := 2*kernel.Count(contacts) > 64*len(contacts); mostContacts && sel.onlyWindowCosts {
		return nil
	}
	wanted := w.RowBits()
	copy(wanted[:], contacts)
	return wanted
}

// nextType goes to the blocks of the next type, or returns false if there is none.
func (c *cursor) nextType() bool {
	if c.next == len(c.sel.events) {
		return false
	}
	c.event = c.sel.events[c.next]
	c.win.From = c.sel.from(c.event, c.asked)
	c.next++
	c.rest = nil
	if t := c.w.view.Tile(c.event, c.chunk); t != nil && !ruledOut(c.sel.filter, c.w.view, c.event) {
		c.rest = t.Blocks()[t.From(c.win.From):]
	}
	c.fetch(0)
	return true
}

// advance moves to the next block, or returns false at the end.
func (c *cursor) advance() bool {
	for {
		if len(c.rest) > 0 && c.rest[0].MinTime() <= c.win.To {
			c.block, c.rest = c.rest[0], c.rest[1:]
			if c.block.MaxTime() >= c.win.From {
				c.fetch(0)
				return true
			}
			continue
		}
		if !c.nextType() {
			return false
		}
	}
}

// retreat is advance from the last block to the first, for a selector of one type.
func (c *cursor) retreat() bool {
	for len(c.rest) > 0 {
		last := len(c.rest) - 1
		c.block, c.rest = c.rest[last], c.rest[:last]
		if c.block.MinTime() <= c.win.To && c.block.MaxTime() >= c.win.From {
			c.fetch(last - 1)
			return true
		}
	}
	return false
}

// fetch has the next block, which is at a place of rest, brought from memory while this one is read: blocks are too small for the CPU
// to do so.
func (c *cursor) fetch(next int) {
	if len(c.rest) == 0 {
		c.ahead = tile.Block{}
		return
	}
	c.ahead = c.rest[next]
	var prop schema.PropID
	if c.reads != nil {
		prop = c.reads.Props[c.event]
	}
	c.ahead.Fetch(prop)
}

// source returns the block as a source.
func (c *cursor) source() Source {
	return Source{
		n: c.block.Len(), chunk: c.chunk, isBlock: true, event: c.event, block: c.block, ahead: c.ahead,
		walk: blockWalk{c.sel, c.asked, c.wanted},
	}
}

// whole says whether all events of the block are taken.
func (c *cursor) whole() bool { return c.sel.all() && c.withinWindow() }

// withinWindow says whether all events of the block lie in the window.
func (c *cursor) withinWindow() bool {
	return c.win.From <= c.block.MinTime() && c.block.MaxTime() <= c.win.To
}

// events returns a bit for each event of the block that is taken. It is scratch of the worker.
func (c *cursor) events() ([]uint64, error) {
	if c.wanted != nil && c.sel.costly() {
		return c.eventsOf(c.wanted)
	}
	alive := c.w.Words(c.block.Len())
	if c.withinWindow() {
		kernel.Fill(alive, c.block.Len())
	} else {
		EventsWithin(c.w, alive, c.block, c.win)
	}
	return c.filter(alive)
}

// eventsOf is events, of exactly some contacts. The filter is not asked of the events of others.
func (c *cursor) eventsOf(contacts *[kernel.RowWords]uint64) ([]uint64, error) {
	alive := c.w.Words(c.block.Len())
	kernel.GatherBits(alive, contacts, c.block.Rows())
	if c.whole() || !kernel.Any(alive) {
		return alive, nil
	}
	if !c.withinWindow() {
		within := c.w.Words(c.block.Len())
		EventsWithin(c.w, within, c.block, c.win)
		kernel.And(alive, within)
	}
	return c.filter(alive)
}

// filter returns those of some events of the block that pass the selector's filter.
func (c *cursor) filter(alive []uint64) ([]uint64, error) {
	if c.sel.filter == nil {
		return alive, nil
	}
	w, n := c.w, c.block.Len()
	s := w.source()
	defer w.endSource()
	*s = c.source()
	out := w.Words(n)
	return out, c.sel.filter.eval(w, s, alive, out)
}

// EventsWithin finds the events of a block in a window, exactly: those in the very units of its ends look at
// their residual.
func EventsWithin(w *Worker, out []uint64, b tile.Block, win plan.Window) {
	start, unit := b.Start(), b.Unit()
	r16, r32 := b.Res()
	exact := r16 == nil && r32 == nil
	lo, hi := int64(0), int64(math.MaxUint16)
	if win.From > start {
		lo = calendar.FloorDiv(win.From-start, unit)
		if exact {
			lo = scan.CeilDiv(win.From-start, unit)
		}
	}
	if win.To < b.End() {
		hi = calendar.FloorDiv(win.To-start, unit)
	}
	if lo > math.MaxUint16 || hi < 0 || lo > hi {
		clear(out)
		return
	}
	hi = min(hi, math.MaxUint16)
	if exact {
		kernel.Range16(out, b.T(), uint16(lo), uint16(hi))
		return
	}
	defer w.Release(w.Mark())
	at := w.Words(b.Len())
	kernel.Edges16(out, at, b.T(), uint16(lo), uint16(hi))
	for i := range scan.RowsOf(at) {
		if ms := b.Time(i); ms < win.From || ms > win.To {
			out[i>>6] &^= 1 << (i & 63)
		}
	}
}

// didNode is a number of matching events within bounds: existence where the bounds ask for no more.
type didNode struct {
	sel      *selector
	each     []*selector // the same, type by type
	win      plan.Window
	min, max uint64
	neg      bool
}

func newDidNode(sel *selector, x *plan.Did, neg bool) *didNode {
	d := &didNode{sel: sel, win: x.Window, min: x.Min, max: x.Max, neg: neg}
	for i := range sel.events {
		d.each = append(d.each, sel.only(i))
	}
	return d
}

func (d *didNode) cost() int { return 60*len(d.sel.events) + d.sel.cost() }

func (d *didNode) eval(w *Worker, s *Source, alive, out []uint64) error {
	return evalRaw(d, w, s, alive, out)
}

func (d *didNode) raw(w *Worker, s *Source, alive, out []uint64) error {
	neg := d.neg
	var err error
	switch {
	case d.min > d.max:
		clear(out)
	case d.min == 0 && d.max == math.MaxUint64:
		kernel.Fill(out, s.n)
	case d.min == 1 && d.max == math.MaxUint64:
		err = d.exists(w, s, alive, out)
	case d.min == 0 && d.max == 0:
		err = d.exists(w, s, alive, out)
		neg = !neg
	default:
		err = d.counts(w, s, alive, out)
	}
	if neg {
		kernel.NotOf(out, out, s.n)
	}
	return err
}

// exists finds the rows with at least one event; those not alive may be in out or not.
func (d *didNode) exists(w *Worker, s *Source, alive, out []uint64) error {
	defer w.Release(w.Mark())
	if s.rows != nil {
		d.existsFew(w, s, out)
		return nil
	}
	bits := w.RowBits()
	for _, sel := range d.each {
		if d.byLife(w, s, sel.events[0], alive, bits) {
			continue
		}
		if err := d.byBlocks(w, s, sel, alive, bits); err != nil {
			return err
		}
	}
	copy(out, bits[:len(out)])
	kernel.Trim(out, s.n)
	return nil
}

func (d *didNode) byBlocks(w *Worker, s *Source, sel *selector, alive []uint64, bits *[kernel.RowWords]uint64) error {
	defer w.Release(w.Mark())
	pending := w.pendingOf(sel, alive)
	left := 0 // contacts in pending
	if pending != nil {
		kernel.AndNot(pending[:], bits[:])
		left = kernel.Count(pending[:len(alive)])
	}
	for c := w.cursorFor(sel, d.win, s.chunk, pending); (pending == nil || left > 0) && c.advance(); {
		if c.whole() {
			kernel.SetRows(bits, c.block.Rows())
			continue
		}
		mark := w.Mark()
		taken, err := c.events()
		if err != nil {
			return err
		}
		kernel.SetRowsSel(bits, c.block.Rows(), taken)
		if pending != nil { // one event is enough for a contact
			left -= clearRows(pending, c.block.Rows(), taken)
		}
		w.Release(mark)
	}
	return nil
}

// clearRows clears the contacts of some events, and returns how many of them were set.
func clearRows(contacts *[kernel.RowWords]uint64, rows []uint16, events []uint64) (cleared int) {
	for i := range scan.RowsOf(events) {
		word, bit := &contacts[rows[i]>>6], rows[i]&63
		cleared += int(*word >> bit & 1)
		*word &^= 1 << bit
	}
	return cleared
}

// mostEvents returns a number that no row's count of a selector's events in a window exceeds.
func mostEvents(w *Worker, sel *selector, win plan.Window, chunk int) uint64 {
	most := uint64(0)
	for _, e := range sel.events {
		t := w.view.Tile(e, chunk)
		if t == nil {
			continue
		}
		n := uint64(inBlocks(t, win))
		if l := t.Life(); l != nil {
			n = min(n, uint64(l.MaxCount()))
		}
		most += n
	}
	return most
}

// inBlocks returns the number of events of the blocks that a window touches.
func inBlocks(t *tile.Tile, win plan.Window) (n int) {
	for _, b := range t.Blocks()[t.From(win.From):] {
		if b.MinTime() > win.To {
			break
		}
		n += b.Len()
	}
	return n
}

// counts finds the rows whose number of events lies in [min, max]. The counters are as wide as the
// greatest possible count demands, so they never wrap.
func (d *didNode) counts(w *Worker, s *Source, alive, out []uint64) error {
	most := mostEvents(w, d.sel, d.win, s.chunk)
	if most < d.min {
		clear(out)
		return nil
	}
	if life := lifeCounts(w, d.sel, d.win, s.chunk); life != nil {
		d.countsByLife(w, s, life, out)
		return nil
	}
	acc := w.acc()
	defer w.endAcc()
	defer w.Release(w.Mark())
	c := w.cursorFor(d.sel, d.win, s.chunk, w.wantedOf(d.sel, alive))
	switch hi := min(d.max, most); {
	case most <= math.MaxUint8:
		return countInto(&c, s, &acc.u8, kernel.Count8, kernel.Count8Sel, func(x []uint8) {
			kernel.Range8(out, x, uint8(d.min), uint8(hi))
		})
	case most <= math.MaxUint16:
		return countInto(&c, s, &acc.u16, kernel.Count16, kernel.Count16Sel, func(x []uint16) {
			kernel.Range16(out, x, uint16(d.min), uint16(hi))
		})
	default:
		return countInto(&c, s, &acc.u32, kernel.Count32, kernel.Count32Sel, func(x []uint32) {
			kernel.Range32(out, x, uint32(d.min), uint32(min(hi, math.MaxUint32)))
		})
	}
}

func countInto[T uint8 | uint16 | uint32](c *cursor, s *Source, acc **[kernel.Rows]T,
	all func(*[kernel.Rows]T, []uint16), some func(*[kernel.Rows]T, []uint16, []uint64), test func([]T)) error {
	if *acc == nil {
		*acc = new([kernel.Rows]T)
	}
	x, w := *acc, c.w
	clear(x[:s.n]) // while the first block comes from memory
	for c.advance() {
		if c.whole() {
			all(x, c.block.Rows())
			continue
		}
		mark := w.Mark()
		taken, err := c.events()
		if err != nil {
			return err
		}
		some(x, c.block.Rows(), taken)
		w.Release(mark)
	}
	test(x[:s.n])
	return nil
}
