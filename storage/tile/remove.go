package tile

import (
	"cmp"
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
	Hashes []uint64 // as View.ContentHashes gives them
	ByID   bool     // Hashes are the ids of the events, whatever their content

	// Removed is nil, or is as long as Rows and gets what each element has removed.
	Removed []Removed
}

// Removed is what a correction needs of the event whose place it takes.
type Removed struct {
	Found  bool
	Serial uint64 // 0 is none
}

// victim is what is known of events to remove.
type victim struct {
	slot int // of the block
	row  uint16
	n    int // events that are equal
	ms   int64
	hash uint64
}

func compareVictims(a, b victim) int {
	switch {
	case a.slot != b.slot:
		return a.slot - b.slot
	case a.row != b.row:
		return int(a.row) - int(b.row)
	case a.ms != b.ms:
		return cmp.Compare(a.ms, b.ms)
	}
	return cmp.Compare(a.hash, b.hash)
}

// momentOf orders events by their row, and then by their time, which is below MaxTime.
func momentOf(row uint16, ms int64) uint64 { return uint64(row)<<48 | uint64(ms) }

// lostEvent is an event that was removed.
type lostEvent struct {
	row          uint16
	ms           int64
	hash, serial uint64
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
	victims := make([]victim, 0, len(elements))
	for _, e := range elements {
		if ms := r.Times[e]; ms >= 0 && ms < MaxTime {
			if slot := d.find(d.info.keptAt(r.Rows[e], ms)); slot >= 0 {
				victims = append(victims, victim{slot: slot, row: uint16(r.Rows[e]), n: 1, ms: ms, hash: r.Hashes[e]})
			}
		}
	}
	slices.SortFunc(victims, compareVictims)
	victims = joinEqual(victims)
	lost := make([]lostEvent, 0, len(elements))
	for end := len(victims); end > 0; { // from the last block on: removing moves those behind
		from := end - 1
		for from > 0 && victims[from-1].slot == victims[end-1].slot {
			from--
		}
		lost = tx.removeIn(d, victims[from:end], r.ByID, lost)
		end = from
	}
	tx.liveFewer(d, lost)
	if r.Removed != nil {
		r.noteRemoved(elements, lost)
	}
	return len(lost)
}

// noteRemoved gives each event that a tile has lost to the first element that names it and has none yet.
func (r *Removal) noteRemoved(elements []uint32, lost []lostEvent) {
	serials := make(map[victim][]uint64, len(lost))
	for _, l := range lost {
		v := victim{row: l.row, ms: l.ms, hash: l.hash}
		serials[v] = append(serials[v], l.serial)
	}
	for _, e := range elements {
		v := victim{row: uint16(r.Rows[e]), ms: r.Times[e], hash: r.Hashes[e]}
		if left := serials[v]; len(left) > 0 {
			r.Removed[e] = Removed{Found: true, Serial: left[0]}
			serials[v] = left[1:]
		}
	}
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

// joinEqual makes one of equal victims, which are neighbours.
func joinEqual(sorted []victim) []victim {
	out := sorted[:0]
	for _, v := range sorted {
		if n := len(out); n > 0 && compareVictims(out[n-1], v) == 0 {
			out[n-1].n++
			continue
		}
		out = append(out, v)
	}
	return out
}

// removeIn removes victims of one block and appends them to lost.
func (tx *Tx) removeIn(d *draft, victims []victim, byID bool, lost []lostEvent) []lostEvent {
	h := d.blocks[victims[0].slot].h
	found, suspects := h.among(victims)
	if len(found) == 0 {
		return lost
	}
	sums := make([]uint64, len(found))
	if !byID {
		h.contents(sums, found, d.info)
	} else if ids := (Block{h}).IDs(); ids != nil {
		for i, e := range found {
			sums[i] = ids[e]
		}
	}
	keep := make([]uint32, 0, h.n)
	for e := range h.n {
		if len(found) > 0 && found[0] == e {
			alike, hash := suspects[0], sums[0]
			found, suspects, sums = found[1:], suspects[1:], sums[1:]
			i, ok := slices.BinarySearchFunc(alike, hash, func(v victim, hash uint64) int { return cmp.Compare(v.hash, hash) })
			if ok && alike[i].n > 0 {
				alike[i].n--
				lost = append(lost, lostEvent{alike[i].row, alike[i].ms, hash, Block{h}.Serial(int(e))})
				continue
			}
		}
		keep = append(keep, e)
	}
	if len(keep) < int(h.n) {
		tx.keepOnly(d, victims[0].slot, keep)
	}
	return lost
}

// among returns the events of a block that have the row and the time of some victims, which are sorted. suspects has those victims for
// each event.
func (h *header) among(victims []victim) (events []uint32, suspects [][]victim) {
	var asked [chunkRows / 64]uint64
	moments := make([]uint64, 0, len(victims))
	starts := make([]int, 0, len(victims)+1) // of the victims of each moment
	for i, v := range victims {
		asked[v.row>>6] |= 1 << (v.row & 63)
		if moment := momentOf(v.row, v.ms); i == 0 || moment != moments[len(moments)-1] {
			moments = append(moments, moment)
			starts = append(starts, i)
		}
	}
	starts = append(starts, len(victims))
	events, suspects = make([]uint32, 0, len(victims)), make([][]victim, 0, len(victims))
	for e, r := range h.rows() {
		if asked[r>>6]>>(r&63)&1 == 0 {
			continue
		}
		if i, ok := slices.BinarySearch(moments, momentOf(r, Block{h}.Time(e))); ok {
			events = append(events, uint32(e))
			suspects = append(suspects, victims[starts[i]:starts[i+1]])
		}
	}
	return events, suspects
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
	var stale [chunkRows / 64]uint64
	for _, l := range lost {
		ops = append(ops, lifeOp{ms: -1, row: l.row, add: -1})
		if last, _ := d.life.Last(l.row); len(d.ops) > 0 || l.ms >= last { // ops that wait may have changed it
			stale[l.row>>6] |= 1 << (l.row & 63)
		}
	}
	ops = d.lasts(ops, &stale)
	tx.live(d, len(ops), func(i int) lifeOp { return ops[i] })
}

// lasts appends the times of the last events of rows given as bits. Rows without events get nothing.
func (d *draft) lasts(ops []lifeOp, rows *[chunkRows / 64]uint64) []lifeOp {
	left := 0
	for _, w := range rows {
		left += bits.OnesCount64(w)
	}
	at := map[uint16]int64{}
	for i := len(d.blocks) - 1; i >= 0 && left > 0; i-- {
		h := d.blocks[i].h
		clear(at)
		for e, r := range h.rows() {
			if rows[r>>6]>>(r&63)&1 != 0 {
				at[r] = max(at[r], Block{h}.Time(e))
			}
		}
		for _, r := range h.rows() { // not in the map's order
			if rows[r>>6]>>(r&63)&1 != 0 {
				rows[r>>6] &^= 1 << (r & 63)
				left--
				ops = append(ops, lifeOp{ms: at[r], row: r, exact: true})
			}
		}
	}
	return ops
}
