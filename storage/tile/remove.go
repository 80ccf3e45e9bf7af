package tile

import (
	"math/bits"
	"slices"

	"github.com/musterdb/muster/storage/schema"
)

// Removal names events of one type to remove: each element one event, the first to arrive of those of its
// row that are equal in time and content.
type Removal struct {
	Event  schema.EventID
	Rows   []uint32 // shard row of each event's contact
	Times  []int64  // ms
	Hashes []uint64 // as View.ContentHashesOf gives them
	ByID   bool     // Hashes are the ids of the events, whatever their content

	// Removed is nil, or is as long as Rows and gets what each element has removed.
	Removed []Removed
}

// Removed is what a correction needs of the event whose place it takes.
type Removed struct {
	Found  bool
	Serial uint64 // 0 is none
}

// lostEvent is an event that was removed.
type lostEvent struct {
	row uint16
	ms  int64
}

// Remove removes events and returns how many it found. What is left keeps its total order. It copies
// the blocks that hold them, whatever else is in there.
func (tx *Tx) Remove(r *Removal) (removed int) {
	t := findType(tx.types, r.Event)
	if t == nil || len(r.Rows) == 0 {
		return 0
	}
	events := tx.byChunk(r.Rows)
	for len(events) > 0 {
		chunk := r.Rows[events[0]] >> 16
		n := chunkRun(r.Rows, events, chunk)
		removed += tx.removeFrom(tx.draft(t, int(chunk)), r, events[:n])
		events = events[n:]
	}
	return removed
}

// removeFrom removes those of the elements that lie in one tile.
func (tx *Tx) removeFrom(d *draft, r *Removal, elements []uint32) int {
	wanted := newVictims(r, len(elements))
	var slots []int
	for _, e := range slices.Backward(elements) {
		ms := r.Times[e]
		if ms < 0 || ms >= MaxTime {
			continue
		}
		slot := d.find(d.info.keptAt(r.Rows[e], ms))
		if slot < 0 {
			continue
		}
		wanted.pushFront(e)
		if len(slots) == 0 || slots[len(slots)-1] != slot {
			slots = append(slots, slot)
		}
	}
	slices.Sort(slots)
	lost := make([]lostEvent, 0, len(elements))
	for _, slot := range slices.Backward(slices.Compact(slots)) { // removing a block moves those after it
		lost = tx.removeIn(d, slot, wanted, lost)
	}
	tx.liveFewer(d, lost)
	return len(lost)
}

// TimeOfID returns the time of a row's event that has an id, as the change so far leaves it. Of several it takes the latest.
func (tx *Tx) TimeOfID(event schema.EventID, row uint32, id uint64) (ms int64, found bool) {
	d := tx.draft(findType(tx.types, event), int(row>>16))
	for i := len(d.blocks) - 1; i >= 0 && !found; i-- {
		b := d.blocks[i]
		ids := b.IDs()
		if ids == nil {
			continue
		}
		for e := range placesOf(b.Rows(), uint16(row)) {
			if ids[e] == id {
				ms = max(ms, b.Time(e))
				found = true
			}
		}
	}
	return ms, found
}

// removeIn removes the victims that one block has, and appends them to lost.
func (tx *Tx) removeIn(d *draft, slot int, wanted *victims, lost []lostEvent) []lostEvent {
	b, r := d.blocks[slot], wanted.removal
	suspects := wanted.suspectsIn(b)
	if len(suspects) == 0 {
		return lost
	}
	hashes := make([]uint64, len(suspects))
	if !r.ByID {
		b.h.contents(hashes, suspects, d.info)
	} else if ids := b.IDs(); ids != nil {
		pick(hashes, ids, suspects)
	}
	all, rows := tx.s.scr.all(b.Len()), b.Rows()
	keep, from := make([]uint32, 0, b.Len()), uint32(0)
	for i, e := range suspects {
		ms := b.Time(int(e))
		element, found := wanted.take(rows[e], ms, hashes[i])
		if !found {
			continue
		}
		if r.Removed != nil {
			r.Removed[element] = Removed{Found: true, Serial: b.Serial(int(e))}
		}
		lost = append(lost, lostEvent{rows[e], ms})
		keep = append(keep, all[from:e]...)
		from = e + 1
	}
	if from > 0 {
		tx.keepOnly(d, slot, append(keep, all[from:]...))
	}
	return lost
}

// liveFewer takes removed events out of the draft's lifetime columns. Rows that lost their last event have
// it looked up in the blocks.
func (tx *Tx) liveFewer(d *draft, lost []lostEvent) {
	if len(lost) == 0 {
		return
	}
	if d.n == 0 {
		tx.dropLife(d)
		d.ops = nil
		return
	}
	ops := make([]lifeOp, 0, 2*len(lost))
	latest := &tx.s.scr.rows
	latest.reset()
	for _, l := range lost {
		ops = append(ops, lifeOp{ms: -1, row: l.row, add: -1})
		latest.put(lifeOp{ms: l.ms, row: l.row, add: 1})
	}
	var stale [chunkRows / 64]uint64
	lasts := lastReader{life: d.life}
	latest.each(func(row uint16, _ int32, ms int64) {
		if len(d.ops) > 0 || ms >= lasts.of(row) { // ops that wait may have changed it
			stale[row>>6] |= 1 << (row & 63)
		}
	})
	ops = d.lasts(ops, &stale, latest)
	tx.live(d, len(ops), func(i int) lifeOp { return ops[i] })
}

// lasts appends the times of the last events of rows given as bits. Rows without events get nothing. latest is scratch.
func (d *draft) lasts(ops []lifeOp, rows *[chunkRows / 64]uint64, latest *rowSums) []lifeOp {
	left := 0
	for _, w := range rows {
		left += bits.OnesCount64(w)
	}
	for i := len(d.blocks) - 1; i >= 0 && left > 0; i-- {
		b := d.blocks[i]
		latest.reset()
		for e, r := range b.Rows() {
			if rows[r>>6]>>(r&63)&1 != 0 {
				latest.put(lifeOp{ms: b.Time(e), row: r, add: 1})
			}
		}
		latest.each(func(r uint16, _ int32, ms int64) {
			rows[r>>6] &^= 1 << (r & 63)
			left--
			ops = append(ops, lifeOp{ms: ms, row: r, exact: true})
		})
	}
	return ops
}

// lastReader reads the times of the last events of ascending rows, which all have events.
type lastReader struct {
	life *Life
	at   int // of listed columns: the place of the previous row
}

func (r *lastReader) of(row uint16) int64 {
	if r.life.arrays.Rows == nil {
		return r.life.lastAt(int(row))
	}
	r.at += firstFrom(r.life.Rows()[r.at:], row)
	return r.life.lastAt(r.at)
}
