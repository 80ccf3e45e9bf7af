package eval

import (
	"cmp"
	"math"
	"slices"

	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/engine/internal/sequence"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/tile"
)

// lastQuick answers FOR … OF LAST n by bits where the property is a TEXT of few values: each row has a bit for every
// value that its events of the one selector have, and the blocks of the other are read from the newest on. A row that
// comes to n within a block and has more events there has these put in order. Rows whose bits may deceive, since there
// are more values than bits, are left to be asked one by one.
type lastQuick struct {
	a     *lastOf
	j     *eventMerge
	holds [][]bool // by how many of the last there are, and how many of them have a match
}

// maxQuick bounds n, which is counted in bytes.
const maxQuick = 100

// quick returns the way by bits, or nil.
func (a *lastOf) quick(j *eventMerge) shortcut {
	of := &j.parts[0]
	same := a.link.Same
	if !j.inline || len(of.sel.events) != 1 || a.x.N > maxQuick {
		return nil
	}
	if same.Prop.T.Kind != schema.KindText || same.Other.T.Kind != schema.KindText {
		return nil
	}
	q := &lastQuick{a: a, j: j}
	for n := range a.x.N + 1 {
		row := make([]bool, n+1)
		for met := range row {
			row[met] = sequence.LastHolds(a.x, n, uint64(met))
		}
		q.holds = append(q.holds, row)
	}
	return q
}

// quickRows is what is known of the rows of a chunk.
type quickRows struct {
	values [kernel.Rows]uint64 // a bit for each value that an event of part 1 has
	seen   [kernel.Rows]uint8  // events of part 0 so far, or seenAll
	met    [kernel.Rows]uint8  // of which so many have a match
	slow   [kernel.RowWords]uint64
	blocks []cursor // scratch of count
	full   []uint16 // scratch of quickBlock: rows that need no older events
	some   []int32  // likewise: events of one row
}

func (j *mergeScratch) quickRows() *quickRows {
	if j.quick == nil {
		j.quick = new(quickRows)
	}
	return j.quick
}

// seenAll marks a row that needs no older events. It is greater than any number that seen can come to.
const seenAll = math.MaxUint8

// answer sets the rows of some that match, and clears in some those that it answered for.
func (q *lastQuick) answer(w *Worker, s *Source, some, out []uint64, neg bool) error {
	defer w.Release(w.Mark())
	k := w.eventMerge().quickRows()
	defer w.endMerge()
	clear(k.seen[:s.n])
	clear(k.met[:s.n])
	clear(k.slow[:])
	if ok, err := q.j.noteClasses(w, s, &k.values); !ok || err != nil {
		return err
	}
	if ok, err := q.count(w, s, k); !ok || err != nil {
		return err
	}
	most := uint8(q.a.x.N)
	for i := range scan.RowsOf(some) {
		if k.slow[i>>6]>>(i&63)&1 == 0 && q.holds[min(k.seen[i], most)][k.met[i]] != neg {
			out[i>>6] |= 1 << (i & 63)
		}
	}
	kernel.And(some, k.slow[:len(some)])
	return nil
}

// count goes through the blocks of part 0 from the newest on.
func (q *lastQuick) count(w *Worker, s *Source, k *quickRows) (bool, error) {
	p := &q.j.parts[0]
	k.blocks = k.blocks[:0]
	for c := w.cursor(p.sel, p.win, s.chunk); c.advance(); {
		k.blocks = append(k.blocks, c)
	}
	defer func() { clear(k.blocks) }()
	for n := len(k.blocks) - 1; n >= 0; n-- {
		c := &k.blocks[n]
		mark := w.Mark()
		l, taken, ok, err := q.j.classesIn(w, c)
		if !ok || err != nil {
			return false, err
		}
		b := quickBlock{quickRows: k, block: c.block, rows: c.block.Rows(), taken: taken, classes: &l, most: uint8(q.a.x.N), sure: q.j.classesDiffer}
		b.count()
		w.Release(mark)
	}
	return true, nil
}

// quickBlock counts the events of one block of part 0.
type quickBlock struct {
	*quickRows
	block   tile.Block
	rows    []uint16
	taken   []uint64 // nil: all
	classes *classLane
	most    uint8
	sure    bool // equal bits are equal values
}

func (b *quickBlock) count() {
	b.full = b.full[:0]
	if b.taken == nil && b.classes.u8 != nil && b.sure {
		b.countAll()
	} else {
		for i := range eventsOfBlock(b.taken, len(b.rows)) {
			b.one(i, b.hit(i))
		}
	}
	for _, r := range b.full {
		b.seen[r] = seenAll
	}
}

// countAll is count of a block of which all events are taken.
func (b *quickBlock) countAll() {
	classes := b.classes.classes
	for i, code := range b.classes.u8[:len(b.rows)] {
		r := b.rows[i]
		hit := uint8(b.values[r] >> (classes[code] & 63) & 1)
		if n := b.seen[r]; n < b.most-1 {
			b.seen[r] = n + 1
			b.met[r] += hit
			continue
		}
		b.one(i, hit)
	}
}

// one counts an event; hit is 1 if its value is among those noted.
func (b *quickBlock) one(i int, hit uint8) {
	r := b.rows[i]
	switch n := b.seen[r]; {
	case n == seenAll:
	case hit == 1 && !b.sure:
		b.leave(r)
	case n < b.most:
		b.met[r] += hit
		if b.seen[r]++; b.seen[r] == b.most {
			b.full = append(b.full, r)
		}
	case len(b.rows) > searched:
		b.leave(r)
	default:
		b.newest(i, r)
	}
}

// leave leaves a row to be asked on its own.
func (b *quickBlock) leave(r uint16) {
	b.slow[r>>6] |= 1 << (r & 63)
	b.seen[r] = seenAll
}

// searched is the length of the longest block that is searched for the events of one row.
const searched = 4096

// newest settles a row that has come to most events with those of the block before event i, which is one more: the
// newest of them count, not the first.
func (b *quickBlock) newest(i int, r uint16) {
	events, before := b.some[:0], 0
	for k, x := range b.rows {
		if x != r || b.taken != nil && b.taken[k>>6]>>(k&63)&1 == 0 {
			continue
		}
		hit := b.hit(k)
		if hit == 1 && !b.sure {
			b.leave(r)
			return
		}
		if k < i {
			before++
			b.met[r] -= hit
		}
		events = append(events, int32(k))
	}
	b.some = events
	slices.SortFunc(events, func(x, y int32) int {
		return cmp.Or(cmp.Compare(b.block.Time(int(y)), b.block.Time(int(x))), cmp.Compare(y, x))
	})
	for _, k := range events[:before] { // as many as were counted
		b.met[r] += b.hit(int(k))
	}
	b.seen[r] = seenAll
}

// hit is 1 if the value of an event is among those noted.
func (b *quickBlock) hit(i int) uint8 { return uint8(min(1, b.values[b.rows[i]]&b.classes.bit(i))) }
