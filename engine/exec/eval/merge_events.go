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
	parts      []mergeInput
	types      []mergeType   // in creation order
	gathersAll bool          // events that no selector matches are gathered too, up to the clock
	evaluator  rowEvaluator  // evaluates the condition on the merged events of one row
	unordered  bool          // the condition does not need the events sorted
	extra      []plan.Expr   // subexpressions of window bounds and filters that need timelines
	bounds     *windowBounds // see compileBounds
	prefilters []prefilter   // checked first, on bitmaps
	fastPath   mergeFastPath // tried next; may be nil

	hasKeys        bool // every event is gathered with its key (merge_keys.go)
	keysMayCollide bool // two texts may have one key
	classesDiffer  bool // different texts have different classes (merge_classes.go)
}

// mergeFastPath evaluates the condition for most rows of a chunk without gathering their events.
type mergeFastPath interface {
	// decide resolves as many of the undecided rows as it can, and clears their bits. It sets in out those that match, or
	// those that do not if negated.
	decide(w *Worker, s *Source, undecided, out []uint64, negated bool) error
}

// prefilter says that the condition reduces to otherwise for rows that fail the existence test did.
type prefilter struct {
	did       *didNode
	otherwise node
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
	keep  int64         // the retention cutoff: earlier events do not count
	key   schema.PropID // whose key is gathered; 0: none
	keyed bool          // key has been chosen
	texts textKeys      // if the key is a TEXT
}

// rowEvaluator evaluates a condition on the merged events of one row.
type rowEvaluator interface {
	evaluate(r *mergedRow) (bool, error)
}

func (merge *eventMerge) needs() []plan.Expr {
	if merge == nil {
		return nil
	}
	return merge.extra
}

// add adds a selector.
func (merge *eventMerge) add(c *compiler, sel *plan.Selector, filter plan.Expr, win plan.Window) error {
	s, err := c.selectorWithin(&plan.Selector{Events: sel.Events, Filter: filter, Keep: sel.Keep}, win)
	if err != nil {
		return err
	}
	merge.parts = append(merge.parts, mergeInput{s, win})
	return nil
}

// compileBounds prepares mergedRow.windowKnown, for a condition whose result depends on whether a per-contact window is
// null.
func (merge *eventMerge) compileBounds(c *compiler, win plan.Window) error {
	own, needs, err := c.windowBounds(win)
	merge.bounds = own
	merge.extra = append(merge.extra, needs...)
	return err
}

// collectTypes fills types from the parts. If events is not nil, all events of those types up to the clock are gathered, as
// NEXT requires.
func (merge *eventMerge) collectTypes(events []schema.EventID, clock int64) {
	merge.gathersAll = events != nil
	for _, p := range merge.parts {
		events = append(events[:len(events):len(events)], p.sel.events...)
	}
	events = slices.Clone(events)
	slices.Sort(events)
	for _, e := range slices.Compact(events) {
		t := mergeType{event: e, keep: math.MaxInt64, win: plan.Window{From: math.MaxInt64, To: math.MinInt64}}
		for i, p := range merge.parts {
			if merge.gathersAll {
				t.win.From, t.win.To = min(t.win.From, p.win.From), clock
			}
			if slices.Contains(p.sel.events, e) {
				t.parts = append(t.parts, i)
				t.win.From, t.win.To = min(t.win.From, p.win.From), max(t.win.To, p.win.To)
				t.keep = min(t.keep, p.sel.from(e, plan.Window{From: plan.MinTime}))
			}
		}
		t.win.From = max(t.win.From, t.keep)
		merge.types = append(merge.types, t)
	}
}

// size returns about how many events of a chunk are in the windows.
func (merge *eventMerge) size(view *storage.View, chunk int) (n int) {
	for i := range merge.types {
		n += merge.types[i].size(view, chunk)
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
	merge  *eventMerge
	blocks []mergeBlock
	start  []uint32 // where each row's events start, with a final end offset
	events []sequence.Event

	rows     []uint16 // scratch: the row of each unsorted event
	unsorted []sequence.Event
	windows  []plan.Window // scratch: each part's window, pruned by the per-contact bounds

	matcher sequence.Matcher
}

// mergeBlock is a block whose events have the references first, first+1, and so on. References order the events that have equal times.
type mergeBlock struct {
	first uint32
	eventBlock
}

const mergeBytes = 2 + 2*24

func (l *mergedEvents) bytes() int64 { return int64(len(l.events)) * mergeBytes }

// row returns the events of a row, in no order.
func (l *mergedEvents) row(i int) []sequence.Event { return l.events[l.start[i]:l.start[i+1]] }

// find returns the block and position of an event.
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

// gather collects the events of the alive rows, and counts their memory.
func (merge *eventMerge) gather(w *Worker, chunk int, alive []uint64) (*mergedEvents, error) {
	l := &mergedEvents{}
	mask := new([kernel.RowWords]uint64)
	copy(mask[:], alive)
	if err := merge.gatherInto(l, w, chunk, mask); err != nil {
		return nil, err
	}
	return l, w.Reserve(l.bytes())
}

// gatherInto is gather into a reused buffer, which does not count against the memory budget.
func (merge *eventMerge) gatherInto(l *mergedEvents, w *Worker, chunk int, mask *[kernel.RowWords]uint64) error {
	l.merge = merge
	l.blocks = l.blocks[:0]
	l.rows = l.rows[:0]
	l.unsorted = l.unsorted[:0]
	n := w.view.ChunkLen(chunk)
	l.start = append(l.start[:0], make([]uint32, n+1)...)

	// Narrow each window to what the rows in the mask need, so that fewer events are read.
	l.windows = l.windows[:0]
	for _, p := range merge.parts {
		l.windows = append(l.windows, p.sel.narrow(w, p.win, chunk, mask))
	}

	// Events are numbered across blocks. first is the number of the next block's first event.
	first := uint32(0)
	for i := range merge.types {
		t := &merge.types[i]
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
			if err := l.gatherBlock(w, t, b, chunk, first, mask); err != nil {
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

// gatherBlock collects the events of a block.
func (l *mergedEvents) gatherBlock(w *Worker, t *mergeType, b tile.Block, chunk int, first uint32, mask *[kernel.RowWords]uint64) error {
	defer w.Release(w.Mark())
	n := b.Len()
	taken := w.Words(n)
	wanted := w.Words(n)
	clear(taken)
	if l.merge.gathersAll {
		EventsWithin(w, taken, b, t.win)
	}

	// Evaluate each selector on the block. An event is gathered if any matches, and its contact is wanted.
	var byPart [sequence.MaxSteps][]uint64
	for k, p := range t.parts {
		part := &l.merge.parts[p]
		c := cursor{
			w:         w,
			sel:       part.sel,
			requested: l.windows[p],
			win:       l.windows[p],
			chunk:     chunk,
			event:     t.event,
			block:     b,
			wanted:    mask,
		}
		c.win.From = part.sel.from(t.event, c.win)
		if c.win.From > b.MaxTime() || c.win.To < b.MinTime() {
			continue
		}
		var err error
		byPart[k], err = c.events()
		if err != nil {
			return err
		}
		kernel.Or(taken, byPart[k])
	}
	if !kernel.Any(taken) {
		return nil
	}
	kernel.GatherBits(wanted, mask, b.Rows())
	kernel.And(taken, wanted)
	from := len(l.unsorted)
	l.appendEvents(t, b, first, taken, &byPart)
	if t.key != 0 {
		t.setKeys(w, b, first, l.unsorted[from:])
	}
	return nil
}

// appendEvents appends the selected events, each with a bit for every part that it matches.
func (l *mergedEvents) appendEvents(t *mergeType, b tile.Block, first uint32, taken []uint64, words *[sequence.MaxSteps][]uint64) {
	rows := b.Rows()
	at := b.T()
	start := b.Start()
	unit := b.Unit()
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
			l.unsorted = append(l.unsorted, e)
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
	if cap(l.events) < len(l.unsorted) {
		l.events = make([]sequence.Event, len(l.unsorted)+len(l.unsorted)/4)
	}
	l.events = l.events[:len(l.unsorted)]
	for i, r := range l.rows {
		l.events[l.start[r]] = l.unsorted[i]
		l.start[r]++
	}
	// Each start is now its row's end, which is the next one's start.
	copy(l.start[1:], l.start)
	l.start[0] = 0
}

// forget drops the pointers into the view's memory.
func (merge *mergeScratch) forget() {
	l := &merge.rows
	clear(l.blocks[:cap(l.blocks)])
	l.merge = nil
	merge.row = mergedRow{Row: Row{inWindow: merge.row.inWindow}, keys: merge.row.keys, last: merge.row.last}
}
