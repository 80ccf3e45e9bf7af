package tile

import (
	"math/bits"
	"slices"
	"unsafe"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"

	"github.com/musterdb/muster/storage/slab"
)

// lifeOp adds to one row's count, and raises its last if ms is later; ms is -1 for events removed. If exact
// is set, ms is the last, also if it was later, and the row has events.
type lifeOp struct {
	ms    int64
	row   uint16
	exact bool
	add   int32
}

// rowSums gathers what happens to the rows of one tile: added or removed events and the latest time.
type rowSums struct {
	words [chunkRows / 64]uint64
	// used has a bit for each of words that is not 0, so that a few rows cost no pass over all of them.
	used  [chunkRows / 64 / 64]uint64
	exact [chunkRows / 64]uint64 // rows whose last is what last says, whatever it was before
	add   []int32
	last  []int64
	ms    bool // some last has milliseconds
	fewer bool // events were removed
}

func (s *rowSums) put(op lifeOp) {
	if s.add == nil {
		s.add, s.last = make([]int32, chunkRows), make([]int64, chunkRows)
	}
	w, bit := op.row>>6, uint64(1)<<(op.row&63)
	if s.words[w]&bit == 0 {
		s.words[w] |= bit
		s.used[w>>6] |= 1 << (w & 63)
		s.add[op.row], s.last[op.row] = 0, -1
	}
	s.add[op.row] += op.add
	if op.exact {
		s.exact[w] |= bit
		s.last[op.row] = op.ms
	}
	s.last[op.row] = max(s.last[op.row], op.ms)
	s.ms = s.ms || op.ms > 0 && op.ms%1000 != 0
	s.fewer = s.fewer || op.add < 0
}

func (s *rowSums) reset() {
	s.eachUsedWord(func(w int) {
		s.words[w] = 0
		s.exact[w] = 0
	})
	clear(s.used[:])
	s.ms, s.fewer = false, false
}

// lastOf returns the last of a row for which it was before.
func (s *rowSums) lastOf(row uint16, before int64) int64 {
	if s.exact[row>>6]>>(row&63)&1 != 0 {
		return s.last[row]
	}
	return max(s.last[row], before)
}

// each calls f for every row, ascending.
func (s *rowSums) each(f func(row uint16, add int32, last int64)) {
	s.eachUsedWord(func(w int) {
		for word := s.words[w]; word != 0; word &= word - 1 {
			row := uint16(w<<6 + bits.TrailingZeros64(word))
			f(row, s.add[row], s.last[row])
		}
	})
}

func (s *rowSums) eachUsedWord(f func(w int)) {
	for i, used := range s.used {
		for ; used != 0; used &= used - 1 {
			f(i<<6 + bits.TrailingZeros64(used))
		}
	}
}

// liveMore counts new events in the draft's lifetime columns.
func (tx *Tx) liveMore(d *draft, b *Batch, events []uint32) {
	tx.live(d, len(events), func(i int) lifeOp {
		e := events[i]
		return lifeOp{ms: b.Times[e], row: uint16(b.Rows[e]), add: 1}
	})
}

// live applies n operations to the draft's lifetime columns. Dense ones are changed in place at Commit, unless they
// cannot hold the results or can be seen by a pin; then, and where they are listed, the draft gets a new copy.
func (tx *Tx) live(d *draft, n int, op func(i int) lifeOp) {
	if l := d.life; l != nil && l.arrays.Rows == nil {
		start := len(d.ops)
		for i := range n {
			d.ops = append(d.ops, op(i))
		}
		ms, top := tx.needs(l, d.ops, start)
		fits := (l.arrays.Millis != nil || !ms) && top <= l.countLimit()
		if fits && !l.own && !tx.s.arena.SharedFor(uint32(d.key.event), l.epoch) {
			return
		}
		if !fits || !l.own {
			d.life = tx.copyLife(l, ms, top)
			tx.retire(l)
		}
		d.life.apply(d.ops)
		d.ops = d.ops[:0]
		return
	}
	sums := &tx.s.scr.rows
	sums.reset()
	for i := range n {
		sums.put(op(i))
	}
	l := tx.mergeLife(d.life, sums)
	tx.dropLife(d)
	d.life = l
}

func (tx *Tx) dropLife(d *draft) {
	if d.life != nil {
		tx.retire(d.life)
	}
	d.life = nil
}

// retire frees columns that the draft has no more: now if nobody else can have seen them, else at Commit.
func (tx *Tx) retire(l *Life) {
	if l.own {
		l.free()
	} else {
		tx.lives = append(tx.lives, l)
	}
}

// needs returns what dense columns must hold to take the operations: whether milliseconds, and the greatest count that
// they may come to. Those before start were asked about before.
func (tx *Tx) needs(l *Life, ops []lifeOp, start int) (ms bool, top uint32) {
	for _, o := range ops[start:] {
		ms = ms || o.ms > 0 && o.ms%1000 != 0
	}
	if most := uint64(l.maxCount) + uint64(len(ops)); most <= uint64(l.countLimit()) {
		return ms, uint32(most)
	}
	if tx.s.scr.adds == nil {
		tx.s.scr.adds = new([chunkRows]int32)
	}
	adds := tx.s.scr.adds
	top = l.maxCount
	for i := range ops {
		o := &ops[i]
		adds[o.row] += o.add
		top = uint32(max(int64(top), int64(l.count(int(o.row)))+int64(adds[o.row])))
	}
	for i := range ops {
		adds[ops[i].row] = 0
	}
	return ms, top
}

// apply does operations in place on dense columns that hold their results.
func (l *Life) apply(ops []lifeOp) {
	for i := range ops {
		o := &ops[i]
		was := l.count(int(o.row))
		now := uint32(int64(was) + int64(o.add))
		l.setCount(int(o.row), now)
		if o.ms > l.maxTime {
			l.maxTime = o.ms
			l.makeUnitFor(o.ms)
		}
		switch {
		case now == 0:
			l.clearDense(int(o.row))
			l.n--
			continue
		case was == 0:
			l.n++
			l.setLast(int(o.row), o.ms)
		case o.exact || o.ms > l.lastAt(int(o.row)):
			l.setLast(int(o.row), o.ms)
		}
		l.maxCount = max(l.maxCount, now)
	}
}

// mergeLife returns new columns that hold old, which are listed or nil, and what happened since; nil if no row is left
// with an event. What did not change is copied in stretches.
func (tx *Tx) mergeLife(old *Life, sums *rowSums) *Life {
	if old == nil {
		old = new(Life)
	}
	n, top, latest := 0, old.maxCount, old.maxTime
	old.splice(sums, func(from, to int) { n += to - from }, func(_ uint16, count uint32, last int64) {
		n++
		top, latest = max(top, count), max(latest, last)
	})
	if n == 0 {
		return nil
	}
	l := tx.newLife(n, sums.ms || old.arrays.Millis != nil, top, latest)
	l.n, l.maxCount = n, top
	at := 0
	old.splice(sums, func(from, to int) {
		l.take(at, old, from, to)
		at += to - from
	}, func(row uint16, count uint32, last int64) {
		l.set(at, row, count, last)
		at++
	})
	if sums.fewer {
		l.maxTime = l.latest()
	}
	return l
}

// copyLife returns a copy of dense columns with room for milliseconds if ms, and for counts up to top.
func (tx *Tx) copyLife(old *Life, ms bool, top uint32) *Life {
	l := tx.newLife(chunkRows, ms || old.arrays.Millis != nil, max(top, old.countLimit()), old.maxTime)
	copy(l.Offsets(), old.Offsets())
	copy(l.LastMS(), old.LastMS())
	copy(l.Units(), old.Units())
	l.takeCounts(0, old, 0, chunkRows)
	l.unitBase, l.freed = old.unitBase, old.freed
	l.setOlder(slab.Clone(l.arena, old.older))
	l.n, l.maxCount = old.n, old.maxCount
	return l
}

// splice goes through the rows of listed columns and of sums, ascending: it calls keep for each stretch of places that
// stays as it is, and put for each row of sums that has events then.
func (l *Life) splice(sums *rowSums, keep func(from, to int), put func(row uint16, count uint32, last int64)) {
	at := 0
	sums.each(func(row uint16, add int32, last int64) {
		to := at + firstFrom(l.Rows()[at:], row)
		if to > at {
			keep(at, to)
		}
		at = to
		count := int64(add)
		if at < len(l.Rows()) && l.Rows()[at] == row {
			count, last = count+int64(l.count(at)), sums.lastOf(row, l.lastAt(at))
			at++
		}
		if count > 0 {
			put(row, uint32(count), last)
		}
	})
	if at < len(l.Rows()) {
		keep(at, len(l.Rows()))
	}
}

// firstFrom returns the number of ascending rows that are before row. It looks near the front first.
func firstFrom(rows []uint16, row uint16) int {
	if len(rows) == 0 || rows[0] >= row {
		return 0
	}
	step := 1
	for step < len(rows) && rows[step] < row {
		step *= 2
	}
	from := step / 2
	n, _ := slices.BinarySearch(rows[from:min(step+1, len(rows))], row)
	return from + n
}

// take copies places from … to−1 of listed columns: to the places from at on, or each row to its own if l is dense.
func (l *Life) take(at int, src *Life, from, to int) {
	if l.arrays.Rows == nil {
		for i := from; i < to; i++ {
			l.set(0, src.Rows()[i], src.count(i), src.lastAt(i))
		}
		return
	}
	copy(l.Rows()[at:], src.Rows()[from:to])
	copy(l.seconds()[at:], src.seconds()[from:to])
	if src.arrays.Millis != nil {
		copy(l.LastMS()[at:], src.LastMS()[from:to])
	}
	l.takeCounts(at, src, from, to)
}

// takeCounts copies the counts of places from … to−1 to the places from at on, which may be wider.
func (l *Life) takeCounts(at int, src *Life, from, to int) {
	switch {
	case l.arrays.Counts8 != nil:
		copy(l.counts8()[at:], src.counts8()[from:to])
	case l.arrays.Counts16 != nil && src.arrays.Counts16 != nil:
		copy(l.counts16()[at:], src.counts16()[from:to])
	case l.arrays.Counts32 != nil && src.arrays.Counts32 != nil:
		copy(l.counts32()[at:], src.counts32()[from:to])
	default:
		for i := from; i < to; i++ {
			l.setCount(at+i-from, src.count(i))
		}
	}
}

// set writes the values of a row: at a place of listed columns, or at its own of dense ones.
func (l *Life) set(at int, row uint16, count uint32, last int64) {
	if l.arrays.Rows == nil {
		at = int(row)
	} else {
		l.Rows()[at] = row
	}
	l.setCount(at, count)
	l.setLast(at, last)
}

// latest returns when the last event of all rows was.
func (l *Life) latest() (ms int64) {
	for i := range max(len(l.seconds()), len(l.Units())) {
		ms = max(ms, l.lastAt(i))
	}
	return ms
}

// newLife allocates columns for n rows, dense if they are many, with counts up to top and times up to latest.
func (tx *Tx) newLife(n int, ms bool, top uint32, latest int64) *Life {
	l := &Life{arena: tx.s.arena, own: true, epoch: tx.s.arena.Epoch(), maxTime: latest, unitBase: unitBaseFor(latest)}
	width := max(1, int(widthFor(uint64(top))))
	dense, perRow := n >= denseAt, 6+width
	if dense {
		n, perRow = chunkRows, 3+width
	}
	if ms {
		perRow += 2
	}
	l.mem = l.arena.Allocate(n * perRow)
	rest := l.mem // wide columns first, so that all are aligned
	a, types := &l.arrays, arrow.PrimitiveTypes
	if !dense {
		a.Seconds = carveArray[array.Uint32](&rest, types.Uint32, n)
	}
	if width == 4 {
		a.Counts32 = carveArray[array.Uint32](&rest, types.Uint32, n)
	}
	if dense {
		a.Offsets = carveArray[array.Uint16](&rest, types.Uint16, n)
	} else {
		a.Rows = carveArray[array.Uint16](&rest, types.Uint16, n)
	}
	if ms {
		a.Millis = carveArray[array.Uint16](&rest, types.Uint16, n)
	}
	if width == 2 {
		a.Counts16 = carveArray[array.Uint16](&rest, types.Uint16, n)
	}
	if width == 1 {
		a.Counts8 = carveArray[array.Uint8](&rest, types.Uint8, n)
	}
	if dense {
		a.Units = carveArray[array.Uint8](&rest, types.Uint8, n)
	}
	return l
}

func (l *Life) free() {
	l.arena.Free(l.mem)
	slab.Release(l.arena, l.older)
}

// Bytes returns the memory of the columns.
func (l *Life) Bytes() int64 {
	return int64(cap(l.mem)+4*cap(l.older)) + int64(unsafe.Sizeof(*l)) + l.arrays.headerBytes()
}
