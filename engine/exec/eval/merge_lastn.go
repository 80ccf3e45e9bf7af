package eval

import (
	"cmp"
	"math"
	"slices"

	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/engine/internal/sequence"
	"github.com/musterdb/muster/query/fastpath"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/tile"
)

// lastNBitmask evaluates FOR … OF LAST n when the key is a TEXT with few values. Each row gets a bit mask of the keys in
// part 1. The blocks of part 0 are then read newest first, counting the events whose key is in the mask.
//
// Events within a block are unordered. If a row exceeds n inside a block, its events there are sorted, or in a long block
// the row is left to the general path.
type lastNBitmask struct {
	lastOf *lastNEvaluator
	merge  *eventMerge
	holds  [][]bool // the result, by the number of events seen and of those matched
}

// maxBitmaskN bounds n, which is counted in bytes.
const maxBitmaskN = 100

// fastPath returns a lastNBitmask, or nil if it does not apply.
func (a *lastNEvaluator) fastPath(merge *eventMerge) mergeFastPath {
	of := &merge.parts[0]
	same := a.link.Same
	if !merge.hasKeys || !merge.classesDiffer || len(of.sel.events) != 1 || a.x.N > maxBitmaskN {
		return nil
	}
	if same.Prop.T.Kind != schema.KindText || same.Other.T.Kind != schema.KindText || !fastpath.On(fastpath.LastNBitmask) {
		return nil
	}
	q := &lastNBitmask{lastOf: a, merge: merge}
	for n := range a.x.N + 1 {
		row := make([]bool, n+1)
		for met := range row {
			row[met] = sequence.LastHolds(a.x, n, uint64(met))
		}
		q.holds = append(q.holds, row)
	}
	return q
}

// lastNState holds the counters of a chunk's rows. Rows in deferred are left to the general path.
type lastNState struct {
	values    [kernel.Rows]uint64 // a bit for each value that an event of part 1 has
	seen      [kernel.Rows]uint8  // events of part 0 so far, or seenAll
	matched   [kernel.Rows]uint8  // how many of those have a match
	deferred  [kernel.RowWords]uint64
	blocks    []cursor // scratch of count
	full      []uint16 // scratch of lastNBlock: rows that need no older events
	rowEvents []int32  // likewise: events of one row
}

func (merge *mergeScratch) lastNState() *lastNState {
	if merge.fastPath == nil {
		merge.fastPath = new(lastNState)
	}
	return merge.fastPath
}

// seenAll marks a row that needs no older events. It is greater than any number that seen can come to.
const seenAll = math.MaxUint8

// decide implements mergeFastPath.
func (q *lastNBitmask) decide(w *Worker, s *Source, undecided, out []uint64, negated bool) error {
	defer w.Release(w.Mark())
	k := w.pushMerge().lastNState()
	defer w.popMerge()
	clear(k.seen[:s.n])
	clear(k.matched[:s.n])
	clear(k.deferred[:])
	if ok, err := q.merge.collectClasses(w, s, &k.values); !ok || err != nil {
		return err
	}
	if ok, err := q.count(w, s, k); !ok || err != nil {
		return err
	}
	lastN := uint8(q.lastOf.x.N)
	for i := range scan.RowsOf(undecided) {
		if k.deferred[i>>6]>>(i&63)&1 == 0 && q.holds[min(k.seen[i], lastN)][k.matched[i]] != negated {
			out[i>>6] |= 1 << (i & 63)
		}
	}
	kernel.And(undecided, k.deferred[:len(undecided)])
	return nil
}

// count goes through the blocks of part 0 from the newest on.
func (q *lastNBitmask) count(w *Worker, s *Source, k *lastNState) (bool, error) {
	p := &q.merge.parts[0]
	k.blocks = k.blocks[:0]
	for c := w.cursor(p.sel, p.win, s.chunk); c.advance(); {
		k.blocks = append(k.blocks, c)
	}
	defer func() { clear(k.blocks) }()
	for n := len(k.blocks) - 1; n >= 0; n-- {
		c := &k.blocks[n]
		mark := w.Mark()
		l, taken, ok, err := q.merge.classesIn(w, c)
		if !ok || err != nil {
			return false, err
		}
		b := lastNBlock{
			lastNState: k,
			block:      c.block,
			rows:       c.block.Rows(),
			taken:      taken,
			classes:    &l,
			limit:      uint8(q.lastOf.x.N),
		}
		b.count()
		w.Release(mark)
	}
	return true, nil
}

// lastNBlock counts the events of one block of part 0.
type lastNBlock struct {
	*lastNState
	block   tile.Block
	rows    []uint16
	taken   []uint64 // nil means all
	classes *blockClasses
	limit   uint8
}

func (b *lastNBlock) count() {
	b.full = b.full[:0]
	if b.taken == nil && b.classes.u8 != nil {
		b.countAll()
	} else {
		for i := range eventsOfBlock(b.taken, len(b.rows)) {
			b.countEvent(i, b.hit(i))
		}
	}
	for _, r := range b.full {
		b.seen[r] = seenAll
	}
}

// countAll is count of a block of which all events are taken.
func (b *lastNBlock) countAll() {
	classes := b.classes.classes
	for i, code := range b.classes.u8[:len(b.rows)] {
		r := b.rows[i]
		hit := uint8(b.values[r] >> (classes[code] & 63) & 1)
		if n := b.seen[r]; n < b.limit-1 {
			b.seen[r] = n + 1
			b.matched[r] += hit
			continue
		}
		b.countEvent(i, hit)
	}
}

// countEvent counts event i. hit is 1 if its key is in the row's mask.
func (b *lastNBlock) countEvent(i int, hit uint8) {
	r := b.rows[i]
	switch n := b.seen[r]; {
	case n == seenAll:
	case n < b.limit:
		b.matched[r] += hit
		b.seen[r]++
		if b.seen[r] == b.limit {
			b.full = append(b.full, r)
		}
	case len(b.rows) > maxSearchedBlock:
		b.deferRow(r)
	default:
		b.recountNewest(i, r)
	}
}

// deferRow leaves a row to the general path.
func (b *lastNBlock) deferRow(r uint16) {
	b.deferred[r>>6] |= 1 << (r & 63)
	b.seen[r] = seenAll
}

// maxSearchedBlock is the length of the longest block that is searched for the events of one row.
const maxSearchedBlock = 4096

// recountNewest handles a row for which event i exceeds the limit. It undoes this block's counts, and counts the same number
// of its newest events instead.
func (b *lastNBlock) recountNewest(i int, r uint16) {
	events := b.rowEvents[:0]
	before := 0
	for k, x := range b.rows {
		if x != r || b.taken != nil && b.taken[k>>6]>>(k&63)&1 == 0 {
			continue
		}
		if k < i {
			before++
			b.matched[r] -= b.hit(k)
		}
		events = append(events, int32(k))
	}
	b.rowEvents = events
	slices.SortFunc(events, func(x, y int32) int {
		return cmp.Or(cmp.Compare(b.block.Time(int(y)), b.block.Time(int(x))), cmp.Compare(y, x))
	})
	for _, k := range events[:before] { // as many as were counted
		b.matched[r] += b.hit(int(k))
	}
	b.seen[r] = seenAll
}

// hit returns 1 if the key of event i is in its row's mask, and otherwise 0.
func (b *lastNBlock) hit(i int) uint8 { return uint8(min(1, b.values[b.rows[i]]&b.classes.bit(i))) }
