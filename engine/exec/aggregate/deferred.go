package aggregate

import (
	"github.com/musterdb/muster/engine/exec/internal/hashtable"
	"github.com/musterdb/muster/query/plan"
)

// deferral lets a large table whose rows mostly bring new groups stop looking for them. Each row then gets a slot of its own, and Complete
// merges the slots of each group by radix partitions; see hashtable.Table.Deduplicate.
type deferral struct {
	isAllowed bool
	hasBegun  bool // a group may have several slots

	rows, newGroups int // of the current sample
	allRows         int
}

// sampledRows is how many rows show whether most are new groups.
const sampledRows = 1 << 14

// AllowDeferral promises that nothing is read of the table before Complete.
func (t *Table) AllowDeferral() {
	// A slot for each row is cheap only where states are small. And groups of contacts are read chunk by chunk.
	t.deferral.isAllowed = t.contact < 0
	for i, agg := range t.aggregators {
		switch agg.(type) {
		case *count, *sum, *wordMinMax:
			if total := &t.query.Totals[i]; total.Fn != plan.TotalDistinct && (total.X == nil || !total.X.Type().Quotient) {
				continue
			}
		}
		t.deferral.isAllowed = false
	}
}

// deferralBudget bounds the memory of slots that may turn out to be few groups after all.
func (t *Table) deferralBudget() int64 { return t.budget / 8 }

// defers reports whether the next rows get slots of their own.
func (t *Table) defers() bool { return t.deferral.hasBegun && t.used < t.deferralBudget() }

// sample notes how many new groups some rows have brought.
func (t *Table) sample(rows, newGroups int) {
	d := &t.deferral
	d.allRows += rows
	if !d.isAllowed || !t.keys.MissesCache() {
		return
	}
	d.rows += rows
	d.newGroups += newGroups
	if d.rows >= sampledRows {
		d.hasBegun = d.hasBegun || d.newGroups > d.rows*3/5 && t.used < t.deferralBudget()/2
		d.rows = 0
		d.newGroups = 0
	}
}

// deferFor begins a deferral at once, with room for all its slots, if nearly each row so far has brought a group and factor times as
// many would miss the cache.
func (t *Table) deferFor(factor int) error {
	d := &t.deferral
	groups := t.Len() * factor
	areMostNew := d.hasBegun || d.allRows >= sampledRows && t.Len() > d.allRows*9/10
	if !d.isAllowed || !areMostNew || groups < 16*sampledRows || t.used+t.bytesOfGroups(groups) > t.deferralBudget() {
		return nil
	}
	d.hasBegun = true
	return t.reserveGroups(groups)
}

// BoundDeferral ends a deferral that has used up its memory, so that the groups which are still to come need not be merged again. It
// invalidates all slots.
func (t *Table) BoundDeferral() error { return t.boundDeferral(0) }

func (t *Table) boundDeferral(moreBytes int64) error {
	if t.used+moreBytes < t.deferralBudget() {
		return nil
	}
	return t.endDeferral()
}

// endDeferral leaves each group one slot.
func (t *Table) endDeferral() error {
	hasBegun := t.deferral.hasBegun
	t.deferral = deferral{}
	if !hasBegun {
		return nil
	}
	return t.keys.Deduplicate(t.memory(), t.moveStates)
}

// moveStates merges each state into a new slot.
func (t *Table) moveStates(slots []int32) error {
	if t.Len() == len(slots) {
		return nil
	}
	capacity := hashtable.CapacityFor(t.Len())
	from := make([]int32, ProbeBatch)
	for i, old := range t.aggregators {
		// As in a merge of two tables, the source counts against the node's memory, but not against the budget.
		if err := t.lease.Cover(t.used + old.bytesPerSlot()*int64(capacity)); err != nil {
			return err
		}
		agg := newAggregator(&t.query.Totals[i])
		agg.grow(t.Len())
		for first := 0; first < len(slots); first += len(from) {
			to := slots[first:min(first+len(from), len(slots))]
			for k := range to {
				from[k] = int32(first + k)
			}
			agg.mergeFrom(to, old, from[:len(to)]) // its growth has been charged for the old states
		}
		t.aggregators[i] = agg
		recycleStates(old)
		t.used -= old.bytesPerSlot() * int64(t.capacity-capacity)
	}
	t.slots = t.Len()
	t.capacity = capacity
	t.lease.Shrink(t.used)
	return nil
}
