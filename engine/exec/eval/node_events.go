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

// selector is a set of event types with a compiled filter.
type selector struct {
	events []schema.EventID
	filter node                     // nil means all events
	keep   map[schema.EventID]int64 // the retention cutoff of each type; see plan.Selector.Keep
	times  *scan.Span               // a time range that filter implies; may be nil
	keys   *spanLeaf                // a range of a property that filter implies; may be nil
	pruner *windowPruner            // set if filter includes a per-contact window

	onlyWindowCosts bool // only that window makes the filter costly, so skipping contacts saves little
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

// isUnfiltered reports whether every event in the window is taken.
func (s *selector) isUnfiltered() bool { return s.filter == nil }

func (s *selector) cost() int {
	if s.filter == nil {
		return 0
	}
	return s.filter.cost()
}

// costly reports whether the filter costs more for an event than finding out whether the event's contact is wanted.
func (s *selector) costly() bool { return s.pruner != nil || s.cost() >= 100 }

// cursor iterates over the blocks of one chunk that may hold events of a selector in a window: type by type, and in time
// order within a type.
type cursor struct {
	w         *Worker
	sel       *selector
	requested plan.Window
	win       plan.Window // requested, cut to the current type's retention
	chunk     int
	next      int // index of the next type
	rest      []tile.Block
	ahead     tile.Block // the next block, or the zero Block
	event     schema.EventID
	block     tile.Block
	reads     *Column // a property to prefetch, or nil

	// wanted is a hint: the contacts whose events matter, or nil for all. Other contacts' events may still be returned.
	wanted *[kernel.RowWords]uint64
}

// cursor returns a cursor over the events of all contacts.
func (w *Worker) cursor(sel *selector, win plan.Window, chunk int) cursor {
	return w.cursorFor(sel, win, chunk, nil)
}

// cursorFor returns a cursor that may skip contacts outside wanted (nil wants all). The caller may clear bits of wanted
// while iterating.
func (w *Worker) cursorFor(sel *selector, win plan.Window, chunk int, wanted *[kernel.RowWords]uint64) cursor {
	win = sel.narrow(w, win, chunk, wanted)
	c := cursor{w: w, sel: sel, requested: win, win: win, chunk: chunk, wanted: wanted}
	c.nextType()
	return c
}

// wantedOf copies contacts to the worker's stack as a hint for cursorFor. It returns nil if the filter is cheap or nearly
// all contacts are wanted.
func (w *Worker) wantedOf(sel *selector, contacts []uint64) *[kernel.RowWords]uint64 {
	if !sel.costly() || nearlyAll(contacts) {
		return nil
	}
	return w.pendingOf(sel, contacts)
}

// nearlyAll reports whether at least 15 of 16 rows are set, up to the last word, which may be short.
func nearlyAll(rows []uint64) bool { return kernel.Count(rows) > 60*(len(rows)-1) && len(rows) > 1 }

// pendingOf is like wantedOf, for a caller that clears contacts as it goes, so that even a full set becomes selective.
func (w *Worker) pendingOf(sel *selector, contacts []uint64) *[kernel.RowWords]uint64 {
	if !sel.costly() {
		return nil
	}
	mostContacts := 2*kernel.Count(contacts) > 64*len(contacts)
	_, isPer := sel.filter.(*leadsNode) // it costs once for the chunk, not for each event
	if mostContacts && (sel.onlyWindowCosts || isPer) {
		return nil
	}
	wanted := w.RowBits()
	copy(wanted[:], contacts)
	return wanted
}

// nextType advances to the blocks of the next event type. It returns false at the end.
func (c *cursor) nextType() bool {
	if c.next == len(c.sel.events) {
		return false
	}
	c.event = c.sel.events[c.next]
	c.win.From = c.sel.from(c.event, c.requested)
	c.next++
	c.rest = nil
	t := c.w.view.Tile(c.event, c.chunk)
	if t != nil && !ruledOut(c.sel.filter, c.w.view, c.event) {
		c.rest = t.Blocks()[t.From(c.win.From):]
	}
	c.prefetch(0)
	return true
}

// advance moves to the next block, or returns false at the end.
func (c *cursor) advance() bool {
	for {
		if len(c.rest) > 0 && c.rest[0].MinTime() <= c.win.To {
			c.block = c.rest[0]
			c.rest = c.rest[1:]
			if c.block.MaxTime() >= c.win.From && c.mayHaveKeys() {
				c.prefetch(0)
				return true
			}
			continue
		}
		if !c.nextType() {
			return false
		}
	}
}

// mayHaveKeys reports whether the block's bounds meet the selector's range of keys.
func (c *cursor) mayHaveKeys() bool {
	keys := c.sel.keys
	if keys == nil {
		return true
	}
	lo, hi, ok := c.block.PropBounds(keys.Props[c.event])
	return ok && lo <= keys.Hi && keys.Lo <= hi
}

// retreat is advance from the last block to the first, for a selector of one type.
func (c *cursor) retreat() bool {
	for len(c.rest) > 0 {
		last := len(c.rest) - 1
		c.block = c.rest[last]
		c.rest = c.rest[:last]
		if c.block.MinTime() <= c.win.To && c.block.MaxTime() >= c.win.From {
			c.prefetch(last - 1)
			return true
		}
	}
	return false
}

// prefetch starts loading c.rest[next]. Blocks are too small for the hardware prefetcher.
func (c *cursor) prefetch(next int) {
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
		n:       c.block.Len(),
		chunk:   c.chunk,
		isBlock: true,
		event:   c.event,
		block:   c.block,
		ahead:   c.ahead,
		walk:    blockScan{c.sel, c.requested, c.wanted},
	}
}

// selectsWholeBlock reports whether all events of the block are taken.
func (c *cursor) selectsWholeBlock() bool { return c.sel.isUnfiltered() && c.withinWindow() }

// withinWindow reports whether all events of the block are in the window.
func (c *cursor) withinWindow() bool {
	return c.win.From <= c.block.MinTime() && c.block.MaxTime() <= c.win.To
}

// events returns a bitmap of the block's matching events, on the worker's stack.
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

// eventsOf is like events, but returns only events of the given contacts, and runs the filter only on those.
func (c *cursor) eventsOf(contacts *[kernel.RowWords]uint64) ([]uint64, error) {
	alive := c.w.Words(c.block.Len())
	kernel.GatherBits(alive, contacts, c.block.Rows())
	if c.selectsWholeBlock() || !kernel.Any(alive) {
		return alive, nil
	}
	if !c.withinWindow() {
		within := c.w.Words(c.block.Len())
		EventsWithin(c.w, within, c.block, c.win)
		kernel.And(alive, within)
	}
	return c.filter(alive)
}

// filter returns those of the given events of the block that pass the selector's filter.
func (c *cursor) filter(alive []uint64) ([]uint64, error) {
	if c.sel.filter == nil {
		return alive, nil
	}
	w := c.w
	n := c.block.Len()
	s := w.pushSource()
	defer w.popSource()
	*s = c.source()
	out := w.Words(n)
	return out, c.sel.filter.eval(w, s, alive, out)
}

// EventsWithin sets out to the events of a block that are in a window. Times are stored as 16-bit units with an optional
// residual, which is read only for events in the two boundary units.
func EventsWithin(w *Worker, out []uint64, b tile.Block, win plan.Window) {
	start := b.Start()
	unit := b.Unit()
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

// didNode tests whether a contact's number of matching events is within [min, max].
type didNode struct {
	sel      *selector
	each     []*selector // sel, split by event type
	win      plan.Window
	min, max uint64
	negated  bool
}

func newDidNode(sel *selector, x *plan.Did, negated bool) *didNode {
	d := &didNode{sel: sel, win: x.Window, min: x.Min, max: x.Max, negated: negated}
	for i := range sel.events {
		d.each = append(d.each, sel.only(i))
	}
	return d
}

func (d *didNode) cost() int { return 60*len(d.sel.events) + d.sel.cost() }

func (d *didNode) eval(w *Worker, s *Source, alive, out []uint64) error {
	return evalMasked(d, w, s, alive, out)
}

func (d *didNode) evalUnmasked(w *Worker, s *Source, alive, out []uint64) error {
	negated := d.negated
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
		negated = !negated
	default:
		err = d.counts(w, s, alive, out)
	}
	if negated {
		kernel.NotOf(out, out, s.n)
	}
	return err
}

// exists finds the rows with at least one event. It may set rows that are not alive.
func (d *didNode) exists(w *Worker, s *Source, alive, out []uint64) error {
	defer w.Release(w.Mark())
	if s.rows != nil {
		d.existsInSelection(w, s, out)
		return nil
	}
	bits := w.RowBits()
	for _, sel := range d.each {
		if d.byLifetime(w, s, sel.events[0], alive, bits) {
			continue
		}
		if err := d.existsInBlocks(w, s, sel, alive, bits); err != nil {
			return err
		}
	}
	copy(out, bits[:len(out)])
	kernel.Trim(out, s.n)
	return nil
}

// existsInBlocks scans the blocks of one event type, and adds the rows with a matching event to bits.
func (d *didNode) existsInBlocks(w *Worker, s *Source, sel *selector, alive []uint64, bits *[kernel.RowWords]uint64) error {
	defer w.Release(w.Mark())
	pending := w.pendingOf(sel, alive)
	left := 0 // contacts in pending
	if pending != nil {
		kernel.AndNot(pending[:], bits[:])
		left = kernel.Count(pending[:len(alive)])
	}
	for c := w.cursorFor(sel, d.win, s.chunk, pending); (pending == nil || left > 0) && c.advance(); {
		if c.selectsWholeBlock() {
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

// clearRows clears the contacts of the given events, and returns how many of them were set.
func clearRows(contacts *[kernel.RowWords]uint64, rows []uint16, events []uint64) (cleared int) {
	for i := range scan.RowsOf(events) {
		word := &contacts[rows[i]>>6]
		bit := rows[i] & 63
		cleared += int(*word >> bit & 1)
		*word &^= 1 << bit
	}
	return cleared
}

// maxEventsPerRow returns an upper bound for any row's number of matching events.
func maxEventsPerRow(w *Worker, sel *selector, win plan.Window, chunk int) uint64 {
	limit := uint64(0)
	for _, e := range sel.events {
		t := w.view.Tile(e, chunk)
		if t == nil {
			continue
		}
		n := uint64(inBlocks(t, win))
		if l := t.Life(); l != nil {
			n = min(n, uint64(l.MaxCount()))
		}
		limit += n
	}
	return limit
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

// counts finds the rows whose number of events is in [min, max]. The counters are as wide as the
// greatest possible count demands, so they never wrap.
func (d *didNode) counts(w *Worker, s *Source, alive, out []uint64) error {
	limit := maxEventsPerRow(w, d.sel, d.win, s.chunk)
	if limit < d.min {
		clear(out)
		return nil
	}
	if lifetime := lifetimeCounts(w, d.sel, d.win, s.chunk); lifetime != nil {
		d.countsByLifetime(w, s, lifetime, out)
		return nil
	}
	acc := w.pushAccumulators()
	defer w.popAccumulators()
	defer w.Release(w.Mark())
	c := w.cursorFor(d.sel, d.win, s.chunk, w.wantedOf(d.sel, alive))
	switch hi := min(d.max, limit); {
	case limit <= math.MaxUint8:
		return countInto(&c, s, &acc.u8, kernel.Count8, kernel.Count8Sel, func(x []uint8) {
			kernel.Range8(out, x, uint8(d.min), uint8(hi))
		})
	case limit <= math.MaxUint16:
		return countInto(&c, s, &acc.u16, kernel.Count16, kernel.Count16Sel, func(x []uint16) {
			kernel.Range16(out, x, uint16(d.min), uint16(hi))
		})
	default:
		return countInto(&c, s, &acc.u32, kernel.Count32, kernel.Count32Sel, func(x []uint32) {
			kernel.Range32(out, x, uint32(d.min), uint32(min(hi, math.MaxUint32)))
		})
	}
}

// countInto counts each row's events with the kernels for one counter width, and passes the counts to test.
func countInto[T uint8 | uint16 | uint32](c *cursor, s *Source, acc **[kernel.Rows]T,
	countAll func(*[kernel.Rows]T, []uint16), countSelected func(*[kernel.Rows]T, []uint16, []uint64), test func([]T)) error {
	if *acc == nil {
		*acc = new([kernel.Rows]T)
	}
	x := *acc
	w := c.w
	clear(x[:s.n]) // while the first block comes from memory
	for c.advance() {
		if c.selectsWholeBlock() {
			countAll(x, c.block.Rows())
			continue
		}
		mark := w.Mark()
		taken, err := c.events()
		if err != nil {
			return err
		}
		countSelected(x, c.block.Rows(), taken)
		w.Release(mark)
	}
	test(x[:s.n])
	return nil
}
