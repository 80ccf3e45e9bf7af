package aggregate

import (
	"math"
	"slices"
	"unsafe"

	"github.com/musterdb/muster/engine/internal/recycle"
	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/storage/kernel"
)

// OrdinalSets keeps a set of ordinals for each slot, for count(DISTINCT x). The zero value is empty.
//
// Most ids occur in one group only. So the first slot to see an ordinal owns it, which takes 4 bytes and no lookup. Other
// slots that see it later record it in a log.
type OrdinalSets struct {
	owner  []int32  // by ordinal: the owning slot plus 1, or 0
	others pairLog  // the members that their slots do not own
	n      []uint64 // by slot: its size, without the uncompacted part of others

	claims *claims // scratch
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

// AppendMembers appends the ordinals that any slot has, in ascending order.
func (d *OrdinalSets) AppendMembers(dst []uint32) []uint32 {
	var has [64]uint64
	for first := 0; first < len(d.owner); first += 64 * len(has) {
		owners := d.owner[first:min(first+64*len(has), len(d.owner))]
		kernel.Range32(has[:], unsafe.Slice((*uint32)(unsafe.Pointer(&owners[0])), len(owners)), 1, math.MaxInt32)
		dst = kernel.AppendRowsFrom(dst, has[:kernel.Words(len(owners))], uint32(first))
	}
	return dst
}

// Add adds ordinals[row] to slots[row] for each of the rows, and returns the growth in bytes.
func (d *OrdinalSets) Add(slots, ordinals []int32, rows []uint32) int64 {
	before := d.others.bytes()
	// Numbers and slots only grow, so the log is still empty while both are few.
	if len(d.owner) <= maxBitmapOrdinals && len(d.n) <= maxBitmapSlots {
		d.addToSets(slots, ordinals, rows)
		return d.others.bytes() - before
	}
	for batch := range slices.Chunk(rows, claimBatch) {
		d.addBatch(slots, ordinals, batch)
		if d.others.shouldCompact(len(d.owner)) {
			d.others.compact(d.n, len(d.owner))
		}
	}
	return d.others.bytes() - before
}

// claims has what became of the ordinal of each row of a batch: 0 if its slot owned it, claimed, or else a positive int32.
type claims struct {
	outcomes [claimBatch]uint32
	found    [claimBatch / 64]uint64
	rows     [claimBatch + 64]uint32
}

const (
	claimBatch = 512
	claimed    = math.MaxUint32
)

// rowsWith returns the indexes of those of n rows whose outcome is in a range, until the next call.
func (c *claims) rowsWith(n int, lo, hi uint32) []uint32 {
	found := c.found[:kernel.Words(n)]
	kernel.Range32(found, c.outcomes[:n], lo, hi)
	return kernel.AppendRowsFrom(c.rows[:0], found, 0)
}

// addBatch counts the ordinals that are new, and logs those that another slot owns.
func (d *OrdinalSets) addBatch(slots, ordinals []int32, rows []uint32) {
	if d.claims == nil {
		d.claims = new(claims)
	}
	claimOrdinals(d.claims.outcomes[:], d.owner, slots, ordinals, rows)
	n := d.n
	for _, i := range d.claims.rowsWith(len(rows), claimed, claimed) {
		n[slots[rows[i]]]++
	}
	unowned := d.claims.rowsWith(len(rows), 1, math.MaxInt32)
	enlarge(&d.others.pairs, len(d.others.pairs)+len(unowned))
	log := d.others.pairs
	for _, i := range unowned {
		log = append(log, slotOrdinal{slots[rows[i]], ordinals[rows[i]]})
	}
	d.others.pairs = log
}

// claimOrdinals makes each row's slot the owner of its ordinal, unless that has one. It has no branch on that, which could not be
// predicted. Inlined, its variables would not stay in registers.
//
//go:noinline
func claimOrdinals(outcomes []uint32, owner, slots, ordinals []int32, rows []uint32) {
	outcomes = outcomes[:len(rows)]
	for i, row := range rows {
		own := slots[row] + 1
		first := &owner[ordinals[row]]
		before := *first
		isNew := (before - 1) >> 31
		*first = before | own&isNew
		outcomes[i] = uint32(before ^ own | isNew)
	}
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
