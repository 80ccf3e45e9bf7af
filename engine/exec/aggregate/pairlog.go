package aggregate

import "github.com/musterdb/muster/engine/internal/recycle"

// pairLog is a set of pairs of a slot and a number. Adding a pair only appends it, which touches no other memory. Repeats are
// dropped for many pairs at once, by sorting. The zero value is empty.
//
// A slot that has a large share of all numbers leaves the log for a set of its own, in which a member takes a bit.
type pairLog struct {
	pairs   []slotNumber
	settled int        // the first so many pairs are different, and in the order of their slots
	ends    []uint32   // by slot: where its settled pairs end; it may end before the slots do
	sets    []*numbers // by slot; nil: its pairs are in the log

	patience int // see patienceFor
	setBytes int64
	sorted   []int32 // scratch: the numbers of the pairs, by slot
	lastSlot []int32 // scratch, by number: the last slot that had it, plus 1
}

type slotNumber struct{ slot, number int32 }

// A slot gets a set when it has more than fewForSet pairs, and these take more memory than a bit for each number would.
const (
	fewForSet   = 32
	bitsPerPair = 64
)

// patienceFor returns the number of pairs up to which repeats are left in the log of a table with a budget. They take at most a
// twentieth of it.
func patienceFor(budget int64) int { return int(min(1<<18, budget>>8)) }

// bytes returns the memory of the log, without what goes by the slots or the numbers.
func (l *pairLog) bytes() int64 { return (8+4)*int64(cap(l.pairs)) + l.setBytes }

// isDue says whether so many pairs have come that settle pays, whose work also goes by the slots and the numbers.
func (l *pairLog) isDue(numbers int) bool {
	return len(l.pairs)-l.settled >= max(l.patience, l.settled, (len(l.sets)+numbers)/8)
}

// settle drops repeats, and adds the pairs that are new to counts, by slot. All numbers are below most.
func (l *pairLog) settle(counts []uint64, most int) {
	if l.settled == len(l.pairs) {
		return
	}
	for _, p := range l.pairs[:l.settled] {
		counts[p.slot]-- // they are counted again below
	}
	l.sortBySlot()
	l.lastSlot = recycle.Make[int32](most)
	defer recycle.Free(&l.lastSlot)
	defer recycle.Free(&l.sorted)
	kept, from := 0, uint32(0)
	for slot, to := range l.ends {
		if to > from {
			different := l.dropRepeats(int32(slot), l.sorted[from:to])
			isDense := len(different) > max(fewForSet, most/bitsPerPair)
			if l.sets[slot] != nil || isDense {
				counts[slot] += l.addToSet(slot, different, most)
			} else {
				counts[slot] += uint64(len(different))
				for _, number := range different {
					l.pairs[kept] = slotNumber{int32(slot), number}
					kept++
				}
			}
		}
		l.ends[slot] = uint32(kept)
		from = to
	}
	l.pairs = l.pairs[:kept]
	l.settled = kept
}

// sortBySlot sets sorted to the numbers of all pairs by slot, and ends to where those of each slot end.
func (l *pairLog) sortBySlot() {
	l.ends = withCapacity(l.ends[:0], len(l.sets))[:len(l.sets)]
	l.sorted = recycle.Dirty[int32](len(l.pairs))
	next, sorted := l.ends, l.sorted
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
		sorted[next[p.slot]] = p.number
		next[p.slot]++
	}
}

// dropRepeats leaves each of the numbers of one slot once. Which repeat cannot be predicted, so each is written and some are kept.
func (l *pairLog) dropRepeats(slot int32, numbers []int32) []int32 {
	lastSlot, kept := l.lastSlot, 0
	for _, number := range numbers {
		numbers[kept] = number
		kept += int(min(uint32(lastSlot[number]^(slot+1)), 1))
		lastSlot[number] = slot + 1
	}
	return numbers[:kept]
}

// addToSet adds numbers to the set of a slot, and returns how many were new.
func (l *pairLog) addToSet(slot int, members []int32, most int) (fresh uint64) {
	set := l.sets[slot]
	if set == nil {
		set = &numbers{bits: make([]uint64, most>>6+1)}
		l.sets[slot] = set
		l.setBytes += numbersBytes + 8*int64(len(set.bits))
	}
	before := set.n
	for _, number := range members {
		_, grew := set.add(uint64(number), uint64(most))
		l.setBytes += grew
	}
	return uint64(set.n - before)
}

// take removes so many pairs of a slot, which has them, and calls f with the number of each. The log must be settled, and nothing
// may be added afterwards.
func (l *pairLog) take(slot int32, n int, f func(number uint64)) {
	if set := l.sets[slot]; set != nil {
		set.take(n, f)
		return
	}
	for range n {
		l.ends[slot]--
		f(uint64(l.pairs[l.ends[slot]].number))
	}
}
