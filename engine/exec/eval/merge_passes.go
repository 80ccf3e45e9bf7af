package eval

import (
	"cmp"
	"errors"
	"math"
	"slices"

	"github.com/musterdb/muster/engine/exec/eval/internal/eventlist"
	"github.com/musterdb/muster/engine/exec/internal/pairtable"
	"github.com/musterdb/muster/engine/exec/vector"
	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/engine/internal/sequence"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/tile"
)

// Sequences and WITHOUT are mostly evaluated as a series of semi-joins, without gathering all events of a contact. A pass lists
// the events of one selector. It reads only the contacts, keys and times that the passes before it have left possible. Rows that the
// lists cannot decide are deferred to the row-by-row path.

// passScratch is the memory of the passes over one chunk.
type passScratch struct {
	lists    [sequence.MaxSteps]eventlist.List // by part
	pending  eventlist.RowSet                  // rows whose events the next pass reads
	unsure   eventlist.RowSet                  // rows whose match may be a false positive
	deferred eventlist.RowSet                  // rows whose result is not known at all
	found    eventlist.RowSet
	tied     eventlist.RowSet // rows that may have a match which was not found
	near     eventlist.RowSet // of neighbours.rowsNear
	merger   eventlist.Merger
	counts   []uint32 // by row
	partners []int64  // by pair

	// Of the events of the first pass with keys:
	pairs   pairtable.Table
	keys    []int64
	keyRows []uint16
	keyless []uint32 // the positions of those whose key is null
}

// passes is one run of passes over a chunk.
type passes struct {
	*passScratch
	w          *Worker
	eventMerge *eventMerge
	chunk      int
	chunkLen   int
	repeats    bool // two parts share an event type
	hasPairs   bool // pairs is built
	listed     int  // the events that finished passes have listed
}

// errListsFull means that the lists of a run have more than mergePartition events.
var errListsFull = errors.New("the events are too many to be listed")

// inPasses implements mergeFastPath.decide with a function that finds the matches among the pending rows. It divides the rows so
// that about so many listed events fit.
func (merge *eventMerge) inPasses(w *Worker, s *Source, events int, undecided, out []uint64, negated bool, match func(*passes) error) error {
	defer w.Release(w.Mark())
	memory := w.pushMerge()
	defer w.popMerge()
	if memory.passes == nil {
		memory.passes = new(passScratch)
	}
	rows := w.Words(s.n)
	partitions := 1 + events/mergePartition
	for i := range partitions {
		copy(rows, undecided)
		keepRows(rows, s.n*i/partitions, s.n*(i+1)/partitions)
		p := passes{passScratch: memory.passes, w: w, eventMerge: merge, chunk: s.chunk, chunkLen: s.n, repeats: merge.repeats()}
		p.begin(rows)
		switch err := match(&p); {
		case err == nil:
			p.finish(rows, undecided, out, negated)
		case !errors.Is(err, errListsFull):
			return err
		}
	}
	return nil
}

func (p *passes) begin(rows []uint64) {
	clear(p.unsure[:len(rows)])
	clear(p.deferred[:len(rows)])
	clear(p.found[:len(rows)])
	clear(p.tied[:len(rows)])
	clear(p.pending[copy(p.pending[:], rows):])
}

// finish takes those of some rows out of undecided that are decided, and sets the matching ones in out.
func (p *passes) finish(rows, undecided, out []uint64, negated bool) {
	for i, some := range rows {
		matching := p.found[i]
		decided := some &^ (p.deferred[i] | matching&p.unsure[i] | p.tied[i]&^matching)
		if negated {
			matching = ^matching
		}
		undecided[i] &^= decided
		out[i] |= decided & matching
	}
}

// repeats reports whether two parts have a type in common, so that an event may be in two lists.
func (merge *eventMerge) repeats() bool {
	return slices.ContainsFunc(merge.types, func(t mergeType) bool { return len(t.parts) > 1 })
}

// pass describes one pass over the events of a part.
type pass struct {
	mergeInput
	list  *eventlist.List
	timed bool // the list has times, and is in their order

	// keyed lists have pairs, which the first such pass of a run numbers. An event with another pair, or with a null key, is
	// dropped, unless keepsUnpaired gives it noPair.
	keyed, keepsUnpaired bool

	// With either, only the first or the last block in which a row has an event is needed. They are for one event type.
	onlyEarliest, onlyLatest bool

	near *neighbours // may be nil

	// drain, if not nil, is called after each block, and the list is emptied. It may clear pending rows.
	drain func(*eventlist.List)
}

// passOf returns the plainest pass over a part.
func (p *passes) passOf(part int) pass {
	return pass{mergeInput: p.eventMerge.parts[part], list: &p.lists[part]}
}

// neighbours restricts a pass to the events whose contact has a listed event at most so many ms before or after them.
type neighbours struct {
	list          *eventlist.List
	before, after int64
	covered       scan.Span // the times for which passScratch.near has the rows
}

// rowsNear returns the rows that may have such an event in a block.
func (n *neighbours) rowsNear(b tile.Block, rows *eventlist.RowSet) *eventlist.RowSet {
	if b.MinTime() < n.covered.Lo || b.MaxTime() > n.covered.Hi {
		// Covering further blocks ensures that each listed event is looked at only a few times.
		n.covered = scan.Span{Lo: b.MinTime(), Hi: b.MaxTime() + n.before + n.after}
		rows.SetTo(n.list.RowsBetween(n.covered.Lo-n.before, n.covered.Hi+n.after))
	}
	return rows
}

// run fills a pass's list with the events of the pending rows.
func (p *passes) run(spec pass) error {
	w, l := p.w, spec.list
	l.Reset()
	buildsPairs := spec.keyed && !p.hasPairs
	if buildsPairs {
		p.keys = p.keys[:0]
		p.keyless = p.keyless[:0]
	}
	c := w.cursorFor(spec.sel, spec.win, p.chunk, p.pending.Words())
	for spec.onlyLatest && c.retreat() || !spec.onlyLatest && c.advance() {
		before := l.Len()
		if err := p.readBlock(&spec, &c); err != nil {
			return err
		}
		switch {
		case spec.drain != nil:
			spec.drain(l)
			l.Reset()
		case p.listed+l.Len() > mergePartition:
			return errListsFull
		case spec.onlyEarliest || spec.onlyLatest:
			for _, row := range l.Rows[before:] {
				p.pending.Remove(row)
			}
		}
	}
	p.listed += l.Len()
	if buildsPairs {
		p.buildPairs(l)
	}
	if spec.onlyLatest {
		l.Reverse()
	} else if spec.timed && len(spec.sel.events) > 1 {
		l.SortByTime()
	}
	return w.Err()
}

// noPair returns the number after those of all pairs.
func (p *passes) noPair() uint32 { return uint32(len(p.keys)) }

func (p *passes) buildPairs(l *eventlist.List) {
	p.keyRows = append(p.keyRows[:0], l.Rows...)
	p.pairs.Build(p.chunkLen, p.keyRows, p.keys)
	p.hasPairs = true
	l.Pairs = append(l.Pairs, p.pairs.Firsts...)
	for _, position := range p.keyless {
		l.Pairs[position] = p.noPair()
	}
}

// readBlock appends the events of a block. It filters by row and by key first, so that times are decoded only for the survivors.
func (p *passes) readBlock(spec *pass, c *cursor) error {
	w, l, b := p.w, spec.list, c.block
	defer w.Release(w.Mark())
	taken, err := c.eventsOfAny(p.rowsToRead(spec, b))
	if err != nil || !kernel.Any(taken) {
		return cmp.Or(err, w.Check())
	}
	positions := w.list(taken)
	if spec.timed {
		b.FetchTimes()
		w.timeSorter.Sort(b, positions)
	}
	if spec.onlyLatest {
		slices.Reverse(positions)
	}
	if spec.keyed {
		positions = p.readPairs(spec, c, positions)
	}
	kernel.Take(eventlist.Extend(&l.Rows, len(positions)), b.Rows(), positions)
	if spec.timed {
		readTimes(w, eventlist.Extend(&l.Times, len(positions)), b, positions)
	}
	if p.repeats {
		kernel.Widen32(eventlist.Extend(&l.Refs, len(positions)), positions, p.firstRef(c))
	}
	return w.Check()
}

// rowsToRead returns nil for all rows.
func (p *passes) rowsToRead(spec *pass, b tile.Block) *[kernel.RowWords]uint64 {
	switch {
	case spec.near != nil:
		return spec.near.rowsNear(b, &p.near).Words()
	case p.pending[0] == math.MaxUint64 && kernel.Count(p.pending[:kernel.Words(p.chunkLen)]) == p.chunkLen:
		return nil
	}
	return p.pending.Words()
}

// readTimes decodes all times of a block by vectors if many are needed.
func readTimes(w *Worker, dst []int64, b tile.Block, positions []uint32) {
	if 2*len(positions) > b.Len() {
		kernel.Take(dst, w.Ints(w.OfTimes(b)), positions)
	} else {
		b.TimesAt(dst, positions)
	}
}

// firstRef returns the Ref of a block's first event, from its type and the 16 bits of its span. The objects of a contact lie in
// one block.
func (p *passes) firstRef(c *cursor) int64 {
	typ := slices.IndexFunc(p.eventMerge.types, func(t mergeType) bool { return t.event == c.event })
	span := c.block.Start() / 1000 >> schema.SecondsPerUnitLog2
	return int64(typ)<<48 | span<<32
}

// readPairs appends the pairs of some events of a block, or their keys if the pairs are yet to be built. It returns the events that
// stay.
func (p *passes) readPairs(spec *pass, c *cursor, positions []uint32) []uint32 {
	w, l := p.w, spec.list
	t := p.eventMerge.typeOf(c.event)
	if c.ahead != (tile.Block{}) {
		c.ahead.FetchValues(t.key)
	}
	keys, keyless := t.keysAt(w, c.block, positions)
	if keyless != nil && !spec.keepsUnpaired {
		kernel.NotOf(keyless, keyless, len(positions))
		kept := w.list(keyless)
		positions = pairtable.Keep(positions, kept)
		keys = pairtable.Keep(keys, kept)
		keyless = nil
	}
	if !p.hasPairs {
		p.keyless = kernel.AppendRowsFrom(p.keyless, keyless, uint32(len(p.keys)))
		p.keys = append(p.keys, keys...)
		return positions
	}

	rows := vector.Buffer[uint16](&w.Scratch, len(positions))
	pairs := vector.Buffer[uint32](&w.Scratch, len(positions))
	kernel.Take(rows, c.block.Rows(), positions)
	p.pairs.Find(pairs, rows, keys)
	for i := range scan.RowsOf(keyless) {
		pairs[i] = pairtable.Absent
	}
	if spec.keepsUnpaired {
		for i, pair := range pairs {
			pairs[i] = min(pair, p.noPair())
		}
	} else {
		paired := w.Words(len(pairs))
		kernel.Range32(paired, pairs, 0, pairtable.Absent-1)
		kept := w.list(paired)
		positions = pairtable.Keep(positions, kept)
		pairs = pairtable.Keep(pairs, kept)
	}
	l.Pairs = append(l.Pairs, pairs...)
	return positions
}
