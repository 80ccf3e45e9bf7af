package eval

import (
	"cmp"
	"slices"

	"github.com/musterdb/muster/engine/exec/eval/internal/eventlist"
	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/engine/internal/sequence"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/tile"
)

// Sequences and WITHOUT are mostly evaluated as a series of semi-joins, without gathering all events of a contact. One pass
// lists a selector's events by row, and the next streams another selector's blocks against that list. Only rows with a
// listed event stay pending, so each pass reads fewer events. Rows that the passes cannot decide are deferred to the
// row-by-row path.

// maxProbeLength limits the listed events that one event is compared with. Beyond it, deferring the row is cheaper. Tests
// change it.
var maxProbeLength = 256

// passScratch is the memory of the passes over one chunk.
type passScratch struct {
	lists    []*eventlist.List
	pending  eventlist.RowSet // rows whose events the current pass reads
	unsure   eventlist.RowSet // rows whose match may be a false positive
	deferred eventlist.RowSet // rows whose result is not known at all
	found    eventlist.RowSet
	near     eventlist.Window
	counts   []uint32 // by row

	blocks    []cursor // of the current pass
	positions []uint32 // of the events of a block that a pass reads
	rows      []uint16
	times     []int64
	events    []sequence.Event

	firstRefs map[*uint16]uint32 // of blocks, by the address of their rows
}

// passes is one run of passes over a chunk.
type passes struct {
	*passScratch
	w          *Worker
	eventMerge *eventMerge
	chunk      int
	repeats    bool // two parts share an event type
	nextRef    uint32
	listed     int  // the events that finished passes have listed
	isNear     bool // near has the events around the current block
}

// beginPasses starts passes over the given rows. The caller must call w.popMerge afterwards.
func (merge *eventMerge) beginPasses(w *Worker, s *Source, subset []uint64) passes {
	memory := w.pushMerge()
	if memory.passes == nil {
		memory.passes = &passScratch{firstRefs: map[*uint16]uint32{}}
	}
	p := passes{passScratch: memory.passes, w: w, eventMerge: merge, chunk: s.chunk, repeats: merge.repeats()}
	clear(p.unsure[:])
	clear(p.deferred[:])
	clear(p.found[:])
	clear(p.firstRefs)
	p.setPending(subset)
	return p
}

// repeats reports whether two parts have a type in common, so that an event may be in two lists.
func (merge *eventMerge) repeats() bool {
	return slices.ContainsFunc(merge.types, func(t mergeType) bool { return len(t.parts) > 1 })
}

// setPending sets the rows that the next pass reads.
func (p *passes) setPending(rows []uint64) {
	clear(p.pending[copy(p.pending[:], rows):])
	kernel.AndNot(p.pending[:], p.deferred[:])
}

// deferRow leaves a row to the row-by-row path.
func (p *passes) deferRow(row uint16) {
	p.deferred.Add(row)
	p.pending.Remove(row)
}

// list returns the i-th list, empty.
func (p *passes) list(i int) *eventlist.List {
	for len(p.lists) <= i {
		p.lists = append(p.lists, new(eventlist.List))
	}
	p.lists[i].Reset()
	return p.lists[i]
}

// pass describes one pass over the events of a part.
type pass struct {
	part  int
	sel   *selector // a narrower replacement for the part's, or nil
	keyed bool      // events come with their keys

	// fills is the list that receives the events, or nil. If all lists together exceed mergePartition events, the pending
	// rows are deferred.
	fills *eventlist.List
	// onlyLatest is set if each row's latest event is enough. Blocks are then read newest first.
	onlyLatest bool

	// followedBy lets the pass skip events that no event of this list follows within the span. It may be nil.
	followedBy *eventlist.List
	within     sequence.Span
	// keyIn lets the pass skip events whose row and key are not in this list. It may be nil.
	keyIn *eventlist.List
}

// each calls f with the events of pending rows, block by block. f may clear pending rows.
func (p *passes) each(spec pass, f func(rows []uint16, events []sequence.Event)) error {
	blocks := p.blocksOf(spec)
	defer clear(blocks) // they alias the view's memory
	if spec.followedBy != nil {
		p.near.Begin(spec.followedBy)
	}
	satisfied := 0
	for i := range blocks {
		c := &blocks[i]
		key := schema.PropID(0)
		if spec.keyed {
			key = p.eventMerge.typeOf(c.event).key
		}
		if i+1 < len(blocks) {
			blocks[i+1].block.Fetch(key)
		}
		// Filter by row and by key first, so that times are decoded only for the survivors.
		if err := p.pick(c, p.candidateRows(c.block, spec)); err != nil {
			return err
		}
		if spec.keyIn != nil {
			p.keepKeysIn(spec.keyIn, c)
		}
		if len(p.positions) == 0 {
			continue
		}
		if first := p.read(c); key != 0 {
			p.eventMerge.typeOf(c.event).setKeys(p.w, c.block, first, p.events)
		}
		l := spec.fills
		if l != nil {
			l.BeginBlock(c.block.MinTime(), c.block.MaxTime())
		}
		f(p.rows, p.events)
		if l != nil && p.listed+l.Len() > mergePartition {
			kernel.Or(p.deferred[:], p.pending[:])
			clear(p.pending[:])
			break
		}
		if spec.onlyLatest && i+1 < len(blocks) {
			satisfied = p.dropLaterThan(blocks[i+1].block.MaxTime(), l, satisfied)
		}
	}
	if spec.fills != nil {
		p.listed += spec.fills.Len()
	}
	return p.w.ctx.Err()
}

// keepKeysIn drops the picked events that the list's Bloom filter rejects.
func (p *passes) keepKeysIn(l *eventlist.List, c *cursor) {
	t := p.eventMerge.typeOf(c.event)
	if len(p.positions) == 0 {
		return
	}
	values := p.w.props.all(c.block, t.key)
	if values == nil {
		p.positions = p.positions[:0]
		return
	}
	hasAllValues := values.Valid() == nil && values.Len() >= c.block.Len()
	kept := p.positions[:0]
	var keys [64]uint64
	for subset := range slices.Chunk(p.positions, len(keys)) {
		if !hasAllValues {
			subset = scan.AppendChosen(subset[:0], subset, withValues(values, subset))
		}
		t.readKeys(p.w, keys[:len(subset)], values, subset)
		kept = scan.AppendChosen(kept, subset, l.MayHave(c.block.Rows(), subset, keys[:]))
	}
	p.positions = kept
}

// dropLaterThan clears the pending bit for listed events, starting at position, while they are later than time. It returns
// the position reached.
func (p *passes) dropLaterThan(time int64, l *eventlist.List, position int) int {
	for ; position < l.Len(); position++ {
		row, at := l.At(position)
		if at <= time {
			break
		}
		p.pending.Remove(row)
	}
	return position
}

// blocksOf returns a cursor at each block of a pass, in the order of time, or against it for onlyLatest.
func (p *passes) blocksOf(spec pass) []cursor {
	of := &p.eventMerge.parts[spec.part]
	p.blocks = p.blocks[:0]
	for c := p.w.cursorFor(cmp.Or(spec.sel, of.sel), of.win, p.chunk, (*[kernel.RowWords]uint64)(&p.pending)); c.advance(); {
		p.blocks = append(p.blocks, c)
	}
	switch {
	case len(of.sel.events) > 1 && spec.onlyLatest:
		slices.SortFunc(p.blocks, func(a, b cursor) int { return cmp.Compare(b.block.MaxTime(), a.block.MaxTime()) })
	case len(of.sel.events) > 1:
		slices.SortFunc(p.blocks, func(a, b cursor) int { return cmp.Compare(a.block.MinTime(), b.block.MinTime()) })
	case spec.onlyLatest:
		slices.Reverse(p.blocks)
	}
	return p.blocks
}

// candidateRows returns the rows to read in a block. If few events could follow the block, these are only their rows.
func (p *passes) candidateRows(b tile.Block, spec pass) *eventlist.RowSet {
	p.isNear = spec.followedBy != nil && !spec.onlyLatest && p.near.MoveTo(b.MinTime(), spec.within.Horizon(b.MaxTime()), 8*b.Len())
	if p.isNear {
		return &p.near.Rows
	}
	return &p.pending
}

// pick sets p.positions to the block's events that match the selector and belong to pending rows.
func (p *passes) pick(c *cursor, pending *eventlist.RowSet) error {
	w := p.w
	defer w.Release(w.Mark())
	wanted, err := c.eventsOf((*[kernel.RowWords]uint64)(pending))
	if err != nil {
		return err
	}
	p.positions = kernel.AppendRowsFrom(p.positions[:0], wanted, 0)
	return scan.Ended(w.ctx)
}

// read sets the rows, times and refs of the events that were picked, and returns the ref of the block's first event.
func (p *passes) read(c *cursor) (first uint32) {
	b := c.block
	rows := b.Rows()
	first = p.nextRef
	known := false
	if p.repeats {
		first, known = p.firstRefs[&rows[0]]
		if !known {
			first = p.nextRef
			p.firstRefs[&rows[0]] = p.nextRef
		}
	}
	if !known {
		p.nextRef += uint32(len(rows))
	}
	n := len(p.positions)
	p.rows = slices.Grow(p.rows[:0], n)[:n]
	p.events = slices.Grow(p.events[:0], n)[:n]
	picked := p.rows
	events := p.events
	times := b.TimesAt(scan.Sized(&p.times, n), p.positions)
	for k, i := range p.positions {
		picked[k] = rows[i]
		events[k] = sequence.Event{Time: times[k], Ref: first + i}
	}
	return first
}

// listAll fills a pass's list with all of its events; if keyed, with those that have a key.
func (p *passes) listAll(spec pass) error {
	pending := p.pending
	defer p.setPending(pending[:]) // restore the rows that onlyLatest clears
	err := p.each(spec, func(rows []uint16, events []sequence.Event) {
		for k, row := range rows {
			if e := &events[k]; !spec.keyed || e.Fits&sequence.HasKey != 0 {
				spec.fills.Add(row, e, e.Time)
			}
		}
	})
	spec.fills.Finish()
	return err
}

// finish moves the decided rows out of undecided, and sets the matching ones in out.
func (p *passes) finish(undecided, out []uint64, negated bool) {
	for i, rows := range undecided {
		undecided[i] = rows & (p.deferred[i] | p.found[i]&p.unsure[i])
		matching := p.found[i]
		if negated {
			matching = ^matching
		}
		out[i] |= rows &^ undecided[i] & matching
	}
}
