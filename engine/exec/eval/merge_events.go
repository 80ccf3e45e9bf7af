package eval

import (
	"math"
	"math/bits"
	"slices"

	"github.com/musterdb/muster/engine/internal/sequence"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/tile"
)

// eventMerge merges the events of several selectors per contact, for the conditions that compare events with each other or depend on their
// order: sequences, funnels and anti-joins (WITHOUT). A selector is a set of event types with a filter. Each event is gathered once, with a
// bit for every selector that matches it.
type eventMerge struct {
	parts []mergeInput
	types []mergeType // in creation order
	all   bool        // events that no selector matches are gathered too, up to the clock
	ask   asker       // evaluates the condition on the merged events of one row
	loose bool        // the condition does not need the events sorted
	extra []plan.Expr // whose events the ends of windows and the filters look at
	own   *ends       // see needKnown
	need  []need      // checked first, on bitmaps
	quick shortcut    // tried next; may be nil

	inline         bool // every event is gathered with its key (merge_keys.go)
	keysMayCollide bool // two texts may have one key
	classesDiffer  bool // different texts have different classes (merge_classes.go)
}

// shortcut evaluates the condition for most rows of a chunk without gathering their events.
type shortcut interface {
	// answer decides as many of the rows in some as it can, and clears them there. It sets in out those that match, or that do not if neg.
	answer(w *Worker, s *Source, some, out []uint64, neg bool) error
}

// need is a prefilter: for a row that lacks the event did, the condition reduces to the simpler one other.
type need struct {
	did   *didNode
	other node
}

// mergeInput is one selector, with a window that is the same for all contacts. Bounds that differ by contact are part of its filter.
type mergeInput struct {
	sel *selector
	win plan.Window
}

// mergeType is an event type with the selectors that read it, and the union of their windows.
type mergeType struct {
	event schema.EventID
	parts []int
	win   plan.Window
	keep  int64         // the earliest event of the type that counts
	key   schema.PropID // whose key is gathered; 0: none
	keyed bool          // key is settled
	texts textKeys      // if the key is a TEXT
}

// asker evaluates a condition on the merged events of one row.
type asker interface {
	answer(r *mergedRow) (bool, error)
}

func (j *eventMerge) needs() []plan.Expr {
	if j == nil {
		return nil
	}
	return j.extra
}

// add adds a selector.
func (j *eventMerge) add(c *compiler, sel *plan.Selector, filter plan.Expr, win plan.Window) error {
	s, err := c.selectorWithin(&plan.Selector{Events: sel.Events, Filter: filter, Keep: sel.Keep}, win)
	if err != nil {
		return err
	}
	j.parts = append(j.parts, mergeInput{s, win})
	return nil
}

// needKnown prepares mergedRow.known, for an event merge whose answer depends on whether a contact's own window is known.
func (j *eventMerge) needKnown(c *compiler, win plan.Window) error {
	own, needs, err := c.ends(win)
	j.own = own
	j.extra = append(j.extra, needs...)
	return err
}

// index lists the types; events names them if all of their events up to the clock are gathered.
func (j *eventMerge) index(events []schema.EventID, clock int64) {
	j.all = events != nil
	for _, p := range j.parts {
		events = append(events[:len(events):len(events)], p.sel.events...)
	}
	events = slices.Clone(events)
	slices.Sort(events)
	for _, e := range slices.Compact(events) {
		t := mergeType{event: e, keep: math.MaxInt64, win: plan.Window{From: math.MaxInt64, To: math.MinInt64}}
		for i, p := range j.parts {
			if j.all {
				t.win.From, t.win.To = min(t.win.From, p.win.From), clock
			}
			if slices.Contains(p.sel.events, e) {
				t.parts = append(t.parts, i)
				t.win.From, t.win.To = min(t.win.From, p.win.From), max(t.win.To, p.win.To)
				t.keep = min(t.keep, p.sel.from(e, plan.Window{From: plan.MinTime}))
			}
		}
		t.win.From = max(t.win.From, t.keep)
		j.types = append(j.types, t)
	}
}

// size returns about how many events of a chunk lie in the windows.
func (j *eventMerge) size(view *storage.View, chunk int) (n int) {
	for i := range j.types {
		n += j.types[i].size(view, chunk)
	}
	return n
}

// size is eventMerge.size for one type.
func (t *mergeType) size(view *storage.View, chunk int) int {
	tl := view.Tile(t.event, chunk)
	if tl == nil {
		return 0
	}
	return tl.About(t.win.From, t.win.To)
}

// mergedEvents holds the gathered events of one chunk, grouped by row.
type mergedEvents struct {
	of     *eventMerge
	blocks []mergeBlock
	start  []uint32 // of each row's events; one more than rows
	at     []sequence.Event

	rows    []uint16 // scratch: of the events as they were found
	raw     []sequence.Event
	windows []plan.Window // scratch: of each part, as far as the rows' own windows reach

	matcher sequence.Matcher
}

// mergeBlock is a block whose events have the references first, first+1, and so on. References order the events that have equal times.
type mergeBlock struct {
	first uint32
	eventBlock
}

const mergeBytes = 2 + 2*24

func (l *mergedEvents) bytes() int64 { return int64(len(l.at)) * mergeBytes }

// row returns the events of a row, in no order.
func (l *mergedEvents) row(i int) []sequence.Event { return l.at[l.start[i]:l.start[i+1]] }

// find returns the block and place of an event.
func (l *mergedEvents) find(ref uint32) (*eventBlock, int) {
	lo, hi := 0, len(l.blocks)
	for hi-lo > 1 {
		if mid := (lo + hi) / 2; l.blocks[mid].first <= ref {
			lo = mid
		} else {
			hi = mid
		}
	}
	return &l.blocks[lo].eventBlock, int(ref - l.blocks[lo].first)
}

// gather collects the events of the rows alive, and counts their memory.
func (j *eventMerge) gather(w *Worker, chunk int, alive []uint64) (*mergedEvents, error) {
	l := &mergedEvents{}
	mask := new([kernel.RowWords]uint64)
	copy(mask[:], alive)
	if err := j.gatherInto(l, w, chunk, mask); err != nil {
		return nil, err
	}
	return l, w.Reserve(l.bytes())
}

// gatherInto is gather into a reused buffer, which does not count against the memory budget.
func (j *eventMerge) gatherInto(l *mergedEvents, w *Worker, chunk int, mask *[kernel.RowWords]uint64) error {
	l.of, l.blocks, l.rows, l.raw = j, l.blocks[:0], l.rows[:0], l.raw[:0]
	n := w.view.ChunkLen(chunk)
	l.start = append(l.start[:0], make([]uint32, n+1)...)
	l.windows = l.windows[:0]
	for _, p := range j.parts {
		l.windows = append(l.windows, p.sel.narrow(w, p.win, chunk, mask))
	}
	first := uint32(0)
	for i := range j.types {
		t := &j.types[i]
		tl := w.view.Tile(t.event, chunk)
		if tl == nil {
			continue
		}
		for _, b := range tl.Blocks()[tl.From(t.win.From):] {
			if b.MinTime() > t.win.To {
				break
			}
			if b.MaxTime() < t.win.From {
				continue
			}
			l.blocks = append(l.blocks, mergeBlock{first, eventBlock{t.event, b}})
			if err := l.block(w, t, b, chunk, first, mask); err != nil {
				return err
			}
			first += uint32(b.Len())
			if err := w.ctx.Err(); err != nil {
				return err
			}
		}
	}
	l.sort()
	return nil
}

// block collects the events of a block.
func (l *mergedEvents) block(w *Worker, t *mergeType, b tile.Block, chunk int, first uint32, mask *[kernel.RowWords]uint64) error {
	defer w.Release(w.Mark())
	n := b.Len()
	taken, wanted := w.Words(n), w.Words(n)
	clear(taken)
	if l.of.all {
		EventsWithin(w, taken, b, t.win)
	}
	var of [sequence.MaxSteps][]uint64
	for k, p := range t.parts {
		part := &l.of.parts[p]
		c := cursor{w: w, sel: part.sel, asked: l.windows[p], win: l.windows[p], chunk: chunk, event: t.event, block: b, wanted: mask}
		c.win.From = part.sel.from(t.event, c.win)
		if c.win.From > b.MaxTime() || c.win.To < b.MinTime() {
			continue
		}
		var err error
		if of[k], err = c.events(); err != nil {
			return err
		}
		kernel.Or(taken, of[k])
	}
	if !kernel.Any(taken) {
		return nil
	}
	kernel.GatherBits(wanted, mask, b.Rows())
	kernel.And(taken, wanted)
	from := len(l.raw)
	l.take(t, b, first, taken, &of)
	if t.key != 0 {
		t.setKeys(w, b, first, l.raw[from:])
	}
	return nil
}

// take appends events with the bits of the parts that they are of.
func (l *mergedEvents) take(t *mergeType, b tile.Block, first uint32, taken []uint64, words *[sequence.MaxSteps][]uint64) {
	rows, at, start, unit := b.Rows(), b.T(), b.Start(), b.Unit()
	r16, r32 := b.Res()
	for k, word := range taken {
		for ; word != 0; word &= word - 1 {
			i := k<<6 | bits.TrailingZeros64(word)
			e := sequence.Event{Time: start + int64(at[i])*unit, Ref: first + uint32(i)}
			switch {
			case r16 != nil:
				e.Time += int64(r16[i])
			case r32 != nil:
				e.Time += int64(r32[i])
			}
			for n, p := range t.parts {
				if w := words[n]; w != nil {
					e.Fits |= uint32(w[k]>>(i&63)&1) << p
				}
			}
			l.start[rows[i]]++
			l.rows = append(l.rows, rows[i])
			l.raw = append(l.raw, e)
		}
	}
}

// sort groups the events by row, with a counting sort.
func (l *mergedEvents) sort() {
	total := uint32(0)
	for i, n := range l.start {
		l.start[i] = total
		total += n
	}
	if cap(l.at) < len(l.raw) {
		l.at = make([]sequence.Event, len(l.raw)+len(l.raw)/4)
	}
	l.at = l.at[:len(l.raw)]
	for i, r := range l.rows {
		l.at[l.start[r]] = l.raw[i]
		l.start[r]++
	}
	// Each start is now its row's end, which is the next one's start.
	copy(l.start[1:], l.start)
	l.start[0] = 0
}

// forget drops the pointers into the view's memory.
func (j *mergeScratch) forget() {
	l := &j.rows
	clear(l.blocks[:cap(l.blocks)])
	l.of = nil
	if j.passes != nil {
		clear(j.passes.firstRefs)
	}
	j.row = mergedRow{Row: Row{some: j.row.some}, keys: j.row.keys, last: j.row.last}
}
