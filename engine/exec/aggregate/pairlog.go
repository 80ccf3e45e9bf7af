package aggregate

import "github.com/musterdb/muster/engine/internal/recycle"

// pairLog is a set of (slot, ordinal) pairs. Adding only appends, which avoids random memory access. Compaction later
// removes the duplicates in bulk. The zero value is empty.
//
// A slot that has a large share of all ordinals moves from the log to a bitmap of its own.
type pairLog struct {
	pairs     []slotOrdinal
	compacted int       // the length of the prefix that is distinct and sorted by slot
	ends      []uint32  // by slot: the end of its compacted pairs; may lack the newest slots
	sets      []*intSet // by slot; nil while the slot's pairs are in the log

	compactAfter int // see compactionThreshold
	setBytes     int64
	sorted       []int32 // scratch: the ordinals of the pairs, by slot
	lastSlot     []int32 // scratch, by ordinal: the last slot that had it, plus 1
}

type slotOrdinal struct{ slot, ordinal int32 }

// A slot gets a set when it has more than minPairsForBitmap pairs, and these take more memory than a bit for each ordinal would.
const (
	minPairsForBitmap = 32
	bitsPerPair       = 64
)

// compactionThreshold returns how many entries a log may collect before it removes duplicates. They take at most a twentieth
// of the budget.
func compactionThreshold(budget int64) int { return int(min(1<<18, budget>>8)) }

// bytes returns the memory of the log, except for the part that is charged for each slot and ordinal.
func (l *pairLog) bytes() int64 { return (8+4)*int64(cap(l.pairs)) + l.setBytes }

// shouldCompact reports whether there are enough new pairs to amortise a compaction, which also visits every slot and
// ordinal.
func (l *pairLog) shouldCompact(ordinals int) bool {
	return len(l.pairs)-l.compacted >= max(l.compactAfter, l.compacted, (len(l.sets)+ordinals)/8)
}

// compact removes duplicates, and adds the number of new pairs of each slot to counts. All ordinals are below limit.
func (l *pairLog) compact(counts []uint64, limit int) {
	if l.compacted == len(l.pairs) {
		return
	}
	for _, p := range l.pairs[:l.compacted] {
		counts[p.slot]-- // they are counted again below
	}
	l.sortBySlot()
	l.lastSlot = recycle.Make[int32](limit)
	defer recycle.Free(&l.lastSlot)
	defer recycle.Free(&l.sorted)

	// Write each slot's distinct ordinals back to the log, or to its bitmap if that is smaller.
	kept := 0
	from := uint32(0)
	for slot, to := range l.ends {
		if to > from {
			unique := l.deduplicate(int32(slot), l.sorted[from:to])
			isDense := len(unique) > max(minPairsForBitmap, limit/bitsPerPair)
			if l.sets[slot] != nil || isDense {
				counts[slot] += l.addToSet(slot, unique, limit)
			} else {
				counts[slot] += uint64(len(unique))
				for _, ordinal := range unique {
					l.pairs[kept] = slotOrdinal{int32(slot), ordinal}
					kept++
				}
			}
		}
		l.ends[slot] = uint32(kept)
		from = to
	}
	l.pairs = l.pairs[:kept]
	l.compacted = kept
}

// sortBySlot sets sorted to the ordinals of all pairs by slot, and ends to where those of each slot end.
func (l *pairLog) sortBySlot() {
	l.ends = withCapacity(l.ends[:0], len(l.sets))[:len(l.sets)]
	l.sorted = recycle.Dirty[int32](len(l.pairs))
	next := l.ends
	sorted := l.sorted
	clear(next)
	for _, p := range l.pairs {
		next[p.slot]++
	}
	start := uint32(0)
	for slot, n := range next {
		next[slot] = start
		start += n
	}
	for _, p := range l.pairs {
		sorted[next[p.slot]] = p.ordinal
		next[p.slot]++
	}
}

// deduplicate removes duplicates from one slot's ordinals, in place. The loop is branch-free, because duplicates are
// unpredictable.
func (l *pairLog) deduplicate(slot int32, ordinals []int32) []int32 {
	lastSlot := l.lastSlot
	kept := 0
	for _, ordinal := range ordinals {
		ordinals[kept] = ordinal
		kept += int(min(uint32(lastSlot[ordinal]^(slot+1)), 1))
		lastSlot[ordinal] = slot + 1
	}
	return ordinals[:kept]
}

// addToSet adds ordinals to the set of a slot, and returns how many were new.
func (l *pairLog) addToSet(slot int, members []int32, limit int) (added uint64) {
	set := l.sets[slot]
	if set == nil {
		set = &intSet{bits: make([]uint64, limit>>6+1)}
		l.sets[slot] = set
		l.setBytes += intSetBytes + 8*int64(len(set.bits))
	}
	before := set.n
	for _, ordinal := range members {
		_, growth := set.add(uint64(ordinal), uint64(limit))
		l.setBytes += growth
	}
	return uint64(set.n - before)
}

// take removes n pairs of a slot and calls f with each ordinal. The slot must have that many, the log must be compacted, and
// nothing may be added afterwards.
func (l *pairLog) take(slot int32, n int, f func(ordinal uint64)) {
	if set := l.sets[slot]; set != nil {
		set.take(n, f)
		return
	}
	for range n {
		l.ends[slot]--
		f(uint64(l.pairs[l.ends[slot]].ordinal))
	}
}
