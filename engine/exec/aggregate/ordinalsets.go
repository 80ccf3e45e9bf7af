package aggregate

import (
	"slices"

	"github.com/musterdb/muster/engine/internal/recycle"
	"github.com/musterdb/muster/engine/internal/scan"
)

// OrdinalSets keeps a set of ordinals for each slot, for count(DISTINCT x). The zero value is empty.
//
// Most ids occur in one group only. So the first slot to see an ordinal owns it, which takes 4 bytes and no lookup. Other
// slots that see it later record it in a log.
type OrdinalSets struct {
	owner  []int32  // by ordinal: the owning slot plus 1, or 0
	others pairLog  // the members that their slots do not own
	n      []uint64 // by slot: its size, without the uncompacted part of others

	before []int32 // scratch: the previous owner for each row of a batch
}

// The memory charged for each slot and each ordinal, including scratch.
const (
	setSlotBytes   = 8 + 8 + 4 + 4
	setNumberBytes = 4 + 4 + 4
)

// Grow makes room for the slots of t and the given number of ordinals. It returns the growth in bytes.
func (d *OrdinalSets) Grow(t *Table, ordinals int) int64 {
	slotsBefore := cap(d.n)
	numbersBefore := cap(d.owner)
	d.others.compactAfter = compactionThreshold(t.budget / int64(len(t.aggregators)))
	d.grow(t.Len())
	if d.owner == nil { // most callers know all ordinals from the start
		d.owner = recycle.Make[int32](ordinals)
	}
	d.owner = extended(d.owner, ordinals)
	return setSlotBytes*int64(cap(d.n)-slotsBefore) + setNumberBytes*int64(cap(d.owner)-numbersBefore)
}

// Recycle hands the large arrays to later statements. The sets must not be used afterwards.
func (d *OrdinalSets) Recycle() {
	recycle.Free(&d.owner)
	recycle.Free(&d.others.pairs)
}

func (d *OrdinalSets) grow(slots int) {
	d.others.sets = extended(d.others.sets, slots)
	d.n = extended(d.n, slots)
}

// Add adds ordinals[row] to slots[row] for each of the rows, and returns the growth in bytes.
func (d *OrdinalSets) Add(slots, ordinals []int32, rows []uint32) int64 {
	before := d.others.bytes()
	// Numbers and slots only grow, so the log is still empty while both are few.
	if len(d.owner) <= maxBitmapOrdinals && len(d.n) <= maxBitmapSlots {
		d.addToSets(slots, ordinals, rows)
		return d.others.bytes() - before
	}
	for batch := range slices.Chunk(rows, ProbeBatch) {
		d.before = withCapacity(d.before, len(batch))[:len(batch)]
		claimOrdinals(d.owner, d.before, slots, ordinals, batch)
		if countClaimed(d.n, d.before, slots, batch) {
			d.logUnowned(slots, ordinals, batch)
		}
		if d.others.shouldCompact(len(d.owner)) {
			d.others.compact(d.n, len(d.owner))
		}
	}
	return d.others.bytes() - before
}

// Neither which ordinals are new nor who owns them can be predicted. The next three loops have no branch on that, and are so short that
// their variables stay in registers, which inlining would undo.

// claimOrdinals makes each row's slot the owner of its ordinal, unless that has one. It sets before to the previous owners.
//
//go:noinline
func claimOrdinals(owner, before, slots, ordinals []int32, rows []uint32) {
	before = before[:len(rows)]
	for i, row := range rows {
		own := slots[row] + 1
		first := &owner[ordinals[row]]
		before[i] = *first
		*first = before[i] | own&((before[i]-1)>>31)
	}
}

// countClaimed counts the newly claimed ordinals, and reports whether any row's ordinal belongs to another slot.
//
//go:noinline
func countClaimed(n []uint64, before, slots []int32, rows []uint32) bool {
	var others int32
	for i, first := range before[:len(rows)] {
		slot := slots[rows[i]]
		isNew := (first - 1) >> 31
		n[slot] -= uint64(isNew)
		others |= (first ^ (slot + 1)) &^ isNew
	}
	return others != 0
}

// logUnowned records the rows whose ordinals another slot owns.
func (d *OrdinalSets) logUnowned(slots, ordinals []int32, rows []uint32) {
	logged := len(d.others.pairs)
	enlarge(&d.others.pairs, logged+len(rows))
	log := d.others.pairs[:logged+len(rows)]
	for i, first := range d.before[:len(rows)] {
		slot := slots[rows[i]]
		log[logged] = slotOrdinal{slot, ordinals[rows[i]]}
		logged += int(min(uint32((first^(slot+1))&^((first-1)>>31)), 1))
	}
	d.others.pairs = log[:logged]
}

// Within these limits a bitmap for every slot is small, and faster than the log.
const (
	maxBitmapOrdinals = 512
	maxBitmapSlots    = 1 << 15
)

// addToSets is Add without the log. It still assigns owners, because later batches may use the log.
func (d *OrdinalSets) addToSets(slots, ordinals []int32, rows []uint32) {
	sets := d.others.sets
	for _, row := range rows {
		slot := slots[row]
		owner := &d.owner[ordinals[row]]
		if *owner == 0 {
			*owner = slot + 1
			d.n[slot]++
		}
		if *owner == slot+1 {
			continue
		}
		if set := sets[slot]; set == nil || !set.hasAtFirstProbe(uint64(ordinals[row])) {
			d.n[slot] += d.others.addToSet(int(slot), ordinals[row:row+1], len(d.owner))
		}
	}
}

// Counts returns the size of each slot's set. Compacting needs no extra budget: a bitmap replaces pairs that took more.
func (d *OrdinalSets) Counts() []uint64 {
	d.others.compact(d.n, len(d.owner))
	return d.n
}

// TakeMarked calls f with each pair of a slot and a number whose bit is set. The sets must not be used afterwards.
func (d *OrdinalSets) TakeMarked(marked []uint64, f func(slot, ordinal int32)) {
	d.Counts()
	visit := func(slot, ordinal int32) {
		if slot >= 0 && marked[ordinal>>6]>>(ordinal&63)&1 != 0 {
			f(slot, ordinal)
		}
	}
	for ordinal := range scan.RowsOf(marked) {
		visit(d.owner[ordinal]-1, int32(ordinal))
	}
	for _, p := range d.others.pairs {
		visit(p.slot, p.ordinal)
	}
	for slot, set := range d.others.sets {
		if set != nil {
			set.take(set.n, func(ordinal uint64) { visit(int32(slot), int32(ordinal)) })
		}
	}
}
