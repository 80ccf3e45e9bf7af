package aggregate

import (
	"math"
	"slices"
	"unsafe"

	"github.com/musterdb/muster/engine/internal/recycle"
	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/storage/kernel"
)

// NumberSets has a set of small numbers for each slot of a table. The zero value is empty.
//
// Most ids are in one group only. So a number is owned by the first slot that has it, which takes 4 bytes and no lookup. Only the
// slots that have it later note it, in a log.
type NumberSets struct {
	owner  []int32  // by number: the slot plus 1, or 0 if it has none yet
	others pairLog  // the numbers that slots have and do not own
	n      []uint64 // by slot: how many numbers it has, but for those that others has not settled

	before []int32 // scratch: the owners that the numbers of a batch had
}

// The bytes of a slot and of a number, with the scratch of the log and of whoever lists the members.
const (
	setSlotBytes   = 8 + 8 + 4 + 4
	setNumberBytes = 4 + 4 + 4
)

// Grow makes room for the slots of a table and for so many numbers, and returns by how many bytes the sets grew.
func (d *NumberSets) Grow(t *Table, numbers int) int64 {
	slotsBefore, numbersBefore := cap(d.n), cap(d.owner)
	d.others.patience = patienceFor(t.budget / int64(len(t.tallies)))
	d.grow(t.Len())
	if d.owner == nil { // most callers know all numbers from the start
		d.owner = recycle.Make[int32](numbers)
	}
	d.owner = grown(d.owner, numbers)
	return setSlotBytes*int64(cap(d.n)-slotsBefore) + setNumberBytes*int64(cap(d.owner)-numbersBefore)
}

// Recycle hands the large arrays to later statements. The sets must not be used afterwards.
func (d *NumberSets) Recycle() {
	recycle.Free(&d.owner)
	recycle.Free(&d.others.pairs)
}

func (d *NumberSets) grow(slots int) {
	d.others.sets = grown(d.others.sets, slots)
	d.n = grown(d.n, slots)
}

// AppendMembers appends the numbers that any slot has, in ascending order.
func (d *NumberSets) AppendMembers(dst []uint32) []uint32 {
	var has [64]uint64
	for first := 0; first < len(d.owner); first += 64 * len(has) {
		owners := d.owner[first:min(first+64*len(has), len(d.owner))]
		kernel.Range32(has[:], unsafe.Slice((*uint32)(unsafe.Pointer(&owners[0])), len(owners)), 1, math.MaxInt32)
		dst = kernel.AppendRowsFrom(dst, has[:kernel.Words(len(owners))], uint32(first))
	}
	return dst
}

// Add adds numbers[row] to slots[row] for each of the rows, and returns by how many bytes the sets grew.
func (d *NumberSets) Add(slots, numbers []int32, rows []uint32) int64 {
	before := d.others.bytes()
	// Numbers and slots only grow, so the log is still empty while both are few.
	if len(d.owner) <= fewNumbers && len(d.n) <= fewSlots {
		d.addToSets(slots, numbers, rows)
		return d.others.bytes() - before
	}
	for batch := range slices.Chunk(rows, ProbeBatch) {
		d.before = withCapacity(d.before, len(batch))[:len(batch)]
		claimNumbers(d.owner, d.before, slots, numbers, batch)
		if countClaimed(d.n, d.before, slots, batch) {
			d.logUnowned(slots, numbers, batch)
		}
		if d.others.isDue(len(d.owner)) {
			d.others.settle(d.n, len(d.owner))
		}
	}
	return d.others.bytes() - before
}

// Neither which numbers are new nor who owns them can be predicted. The next three loops have no branch on that, and are so short that
// their variables stay in registers, which inlining would undo.

// claimNumbers gives the numbers of some rows that have no owner to the rows' slots. It sets before to the owners that each row found.
//
//go:noinline
func claimNumbers(owner, before, slots, numbers []int32, rows []uint32) {
	before = before[:len(rows)]
	for i, row := range rows {
		own, first := slots[row]+1, &owner[numbers[row]]
		before[i] = *first
		*first = before[i] | own&((before[i]-1)>>31)
	}
}

// countClaimed counts the numbers that were claimed, and says whether a row has one that another slot owns.
//
//go:noinline
func countClaimed(n []uint64, before, slots []int32, rows []uint32) bool {
	var others int32
	for i, first := range before[:len(rows)] {
		slot, isNew := slots[rows[i]], (first-1)>>31
		n[slot] -= uint64(isNew)
		others |= (first ^ (slot + 1)) &^ isNew
	}
	return others != 0
}

// logUnowned notes the rows whose numbers another slot owns.
func (d *NumberSets) logUnowned(slots, numbers []int32, rows []uint32) {
	logged := len(d.others.pairs)
	enlarge(&d.others.pairs, logged+len(rows))
	log := d.others.pairs[:logged+len(rows)]
	for i, first := range d.before[:len(rows)] {
		slot := slots[rows[i]]
		log[logged] = slotNumber{slot, numbers[rows[i]]}
		logged += int(min(uint32((first^(slot+1))&^((first-1)>>31)), 1))
	}
	d.others.pairs = log[:logged]
}

// Up to fewNumbers and fewSlots, a set of bits for every slot takes little memory, and is faster than the log.
const (
	fewNumbers = 512
	fewSlots   = 1 << 15
)

// addToSets is Add without the log. Its numbers get owners all the same, since a later row may come by the other way.
func (d *NumberSets) addToSets(slots, numbers []int32, rows []uint32) {
	sets := d.others.sets
	for _, row := range rows {
		slot := slots[row]
		owner := &d.owner[numbers[row]]
		if *owner == 0 {
			*owner = slot + 1
			d.n[slot]++
		}
		if *owner == slot+1 {
			continue
		}
		if set := sets[slot]; set == nil || !set.has(uint64(numbers[row])) {
			d.n[slot] += d.others.addToSet(int(slot), numbers[row:row+1], len(d.owner))
		}
	}
}

// Counts returns how many numbers each slot has. It takes no memory that is not counted already: a set replaces pairs that took more.
func (d *NumberSets) Counts() []uint64 {
	d.others.settle(d.n, len(d.owner))
	return d.n
}

// TakeMarked calls f with each pair of a slot and a number whose bit is set. The sets must not be used afterwards.
func (d *NumberSets) TakeMarked(marked []uint64, f func(slot, number int32)) {
	d.Counts()
	visit := func(slot, number int32) {
		if slot >= 0 && marked[number>>6]>>(number&63)&1 != 0 {
			f(slot, number)
		}
	}
	for number := range scan.RowsOf(marked) {
		visit(d.owner[number]-1, int32(number))
	}
	for _, p := range d.others.pairs {
		visit(p.slot, p.number)
	}
	for slot, set := range d.others.sets {
		if set != nil {
			set.take(set.n, func(number uint64) { visit(int32(slot), int32(number)) })
		}
	}
}
