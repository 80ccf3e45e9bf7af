package aggregate

import (
	"math"
	"math/bits"
	"slices"

	"github.com/musterdb/muster/engine/internal/recycle"
	"github.com/musterdb/muster/storage/kernel"
)

// wordLog keeps a set of 64-bit values for each slot. Adding only appends to a log. Compaction sorts the log by slot, so
// that each set receives many values while it is in the CPU cache. The zero value is empty.
//
// Small sets are lists in one shared array, which avoids an allocation for each group.
type wordLog struct {
	slots []int32 // the log: slots[i] received words[i]
	words []uint64

	lists  []uint64  // the members of the small sets, slot after slot
	starts []uint32  // by slot: where its list begins
	large  []uint32  // by slot: its index in sets plus 1, or 0 if it has a list
	sets   []*intSet // the large ones
	n      []uint64  // by slot: how many members it has, without the log

	compactAfter int // see compactionThreshold
	setBytes     int64
	reported     int64    // the memory that growth has reported so far
	table        []uint64 // scratch of deduplicate
}

const (
	maxList      = 1024          // a slot with more values, counting duplicates in the log, may get an intSet
	logPerListed = 8             // how much longer than the lists the log may get, up to compactAfter
	logSlotBytes = 4 + 4 + 8 + 4 // including the scratch of compact
)

func (l *wordLog) grow(slots int) {
	resize(&l.starts, slots)
	resize(&l.large, slots)
	resize(&l.n, slots)
}

// growth returns the change in bytes since the last call, including the copy that compact makes. It may be negative.
func (l *wordLog) growth() int64 {
	before := l.reported
	l.reported = (4+8+8)*int64(cap(l.words)) + 8*int64(cap(l.lists)+len(l.lists)+cap(l.table)) + l.setBytes
	return l.reported - before
}

// extend makes the log longer by n entries, and returns them to be filled.
func (l *wordLog) extend(n int) ([]int32, []uint64) {
	l.compactBefore(n, max(maxList*len(l.n), logPerListed*len(l.lists)))
	return l.lengthen(n)
}

// compactBefore compacts the log if n more entries would make it longer than wanted, or than compactAfter.
func (l *wordLog) compactBefore(n, wanted int) {
	// Compaction visits every slot and list, so the log must be long enough to amortise that.
	if len(l.words)+n > max(min(l.compactAfter, wanted), len(l.lists)/4, len(l.n)/2) {
		l.compact()
	}
}

func (l *wordLog) lengthen(n int) ([]int32, []uint64) {
	from := len(l.words)
	enlarge(&l.slots, from+n)
	enlarge(&l.words, from+n)
	l.slots = l.slots[:from+n]
	l.words = l.words[:from+n]
	return l.slots[from:], l.words[from:]
}

// addWords adds words[row] to slots[row] for each of the rows, and returns the growth in bytes.
func (l *wordLog) addWords(slots []int32, words []int64, rows []uint32) int64 {
	for batch := range slices.Chunk(rows, ProbeBatch) {
		toSlots, toWords := l.extend(len(batch))
		for i, row := range batch {
			toSlots[i] = slots[row]
			toWords[i] = uint64(words[row])
		}
	}
	return l.growth()
}

// addTo adds words to one slot, and returns the growth in bytes.
func (l *wordLog) addTo(slot int32, words ...uint64) int64 {
	if l.large[slot] != 0 || len(words) > maxList {
		l.addToSet(slot, words)
		return l.growth()
	}
	l.compactBefore(len(words), l.compactAfter)
	toSlots, toWords := l.lengthen(len(words))
	for i, word := range words {
		toSlots[i] = slot
		toWords[i] = word
	}
	return l.growth()
}

// list returns the members of a slot that has no large set.
func (l *wordLog) list(slot int32) []uint64 { return l.lists[l.starts[slot]:][:l.n[slot]] }

// addToSet adds words to the large set of a slot, which takes the place of its list.
func (l *wordLog) addToSet(slot int32, words []uint64) {
	if l.large[slot] == 0 {
		set := &intSet{}
		l.setBytes += intSetBytes + set.addAll(l.list(slot))
		l.sets = append(l.sets, set)
		l.large[slot] = uint32(len(l.sets))
	}
	set := l.sets[l.large[slot]-1]
	l.setBytes += set.addAll(words)
	l.n[slot] = uint64(set.n)
}

// counts returns how many members each slot has.
func (l *wordLog) counts() []uint64 {
	l.compact()
	return l.n
}

// compact moves the log into the sets.
func (l *wordLog) compact() {
	switch {
	case len(l.words) == 0:
		return
	case len(l.n) == 1:
		l.addToSet(0, l.words)
	default:
		l.distribute()
	}
	l.slots = l.slots[:0]
	l.words = l.words[:0]
}

// distribute rebuilds the lists with the logged values, and promotes long or dense lists to sets.
func (l *wordLog) distribute() {
	sorted, ends := l.sortBySlot()
	defer recycle.Free(&ends)
	// A set is filled anew each time it doubles. While the lists grow faster than that, it is cheaper to deduplicate them whole.
	longest := maxList
	if len(sorted) <= l.compactAfter {
		longest = max(maxList, l.compactAfter/2)
	}
	kept := 0
	from := uint32(0)
	for slot, to := range ends {
		words := sorted[from:to]
		from = to
		switch known := int(l.n[slot]); {
		case l.large[slot] != 0:
			l.addToSet(int32(slot), words)
			continue
		case len(words) > longest:
			l.addToSet(int32(slot), words[known:])
			continue
		case len(words) > max(known, 1):
			logged := len(words) - known
			words = l.deduplicate(words, known)
			mostlyRepeats := known+logged > maxList && len(words)-known < logged/2
			if mostlyRepeats || bitsAreSmaller(words) {
				l.addToSet(int32(slot), words[known:])
				continue
			}
		}
		l.starts[slot] = uint32(kept)
		l.n[slot] = uint64(len(words))
		kept += copy(sorted[kept:], words)
	}
	recycle.Free(&l.lists)
	l.lists = sorted[:kept]
}

// bitsAreSmaller reports whether a bitmap is smaller than a list of these distinct values. Compaction holds a list twice.
func bitsAreSmaller(words []uint64) bool {
	listBytes := 2 * 8 * uint64(len(words))
	return listBytes > intSetBytes && intSetBytes+slices.Max(words)/8 < listBytes
}

// sortBySlot is a counting sort. It returns each slot's list followed by its logged values, and the end offset of each slot.
func (l *wordLog) sortBySlot() (sorted []uint64, ends []uint32) {
	sorted = recycle.Dirty[uint64](len(l.lists) + len(l.words))
	ends = recycle.Make[uint32](len(l.n))
	for _, slot := range l.slots {
		ends[slot]++
	}
	at := uint32(0)
	for slot, logged := range ends {
		if l.n[slot] > 0 && l.large[slot] == 0 {
			at += uint32(copy(sorted[at:], l.list(int32(slot))))
		}
		ends[slot] = at
		at += logged
	}
	// Positions are computed in a separate loop, so that no load waits for the address of a store that misses the cache.
	positions := l.slots
	for i, slot := range l.slots {
		positions[i] = int32(ends[slot])
		ends[slot]++
	}
	for i, word := range l.words {
		sorted[positions[i]] = word
	}
	return sorted, ends
}

// deduplicate removes duplicates in place. words[:known] are already distinct.
func (l *wordLog) deduplicate(words []uint64, known int) []uint64 {
	const searched = 12 // new words, up to which a linear search for each beats hashing all
	if len(words)-known <= searched {
		unique := words[:known]
		for _, word := range words[known:] {
			if !slices.Contains(unique, word) {
				unique = append(unique, word)
			}
		}
		return unique
	}
	l.table = l.table[:0]
	if len(words) > maxList {
		return l.deduplicateMany(words)
	}
	resize(&l.table, 4<<bits.Len(uint(len(words)-1)))
	set := intSet{table: l.table}
	unique := words[:0]
	for _, word := range words {
		if set.put(word) {
			unique = append(unique, word)
		}
	}
	return unique
}

// deduplicateMany is deduplicate for a list whose hash table would not stay in the CPU cache. Two bitmaps of hashes find the few values
// that may occur twice, and only these go into a set.
func (l *wordLog) deduplicateMany(words []uint64) []uint64 {
	size := 1 << bits.Len(uint(len(words)/4))
	resize(&l.table, 2*size)
	once, twice := l.table[:size], l.table[size:]
	mask := uint64(size - 1)
	for _, word := range words {
		hash := hashInt(word)
		at, bit := hash>>6&mask, uint64(1)<<(hash&63)
		twice[at] |= once[at] & bit
		once[at] |= bit
	}
	set := intSet{table: recycle.Make[uint64](4 << bits.Len(uint(kernel.Count(twice))))}
	defer recycle.Free(&set.table)
	kept := 0
	for _, word := range words {
		hash := hashInt(word)
		isNew := true
		if twice[hash>>6&mask]>>(hash&63)&1 != 0 {
			isNew, _ = set.add(word, math.MaxUint64)
		}
		words[kept] = word
		kept += int(kernel.Bit(isNew))
	}
	return words[:kept]
}

// take removes and returns up to len(buf) members of a slot. Nothing may be added afterwards.
func (l *wordLog) take(slot int32, buf []uint64) (members []uint64) {
	n := min(int(l.counts()[slot]), len(buf))
	if l.large[slot] == 0 {
		members = l.list(slot)[int(l.n[slot])-n:]
	} else {
		members = buf[:n]
		l.sets[l.large[slot]-1].takeInto(members)
	}
	l.n[slot] -= uint64(n)
	return members
}

// mergeLog moves the members of from[i] in another log to slots[i], and returns the growth in bytes.
func (l *wordLog) mergeLog(slots []int32, other *wordLog, from []int32) (growth int64) {
	var buf [maxList]uint64
	left := other.counts()
	for i, slot := range slots {
		for left[from[i]] > 0 {
			growth += l.addTo(slot, other.take(from[i], buf[:])...)
		}
	}
	return growth
}

func (l *wordLog) recycle() {
	recycle.Free(&l.slots)
	recycle.Free(&l.words)
	recycle.Free(&l.lists)
	recycle.Free(&l.table)
	recycle.Free(&l.starts)
	recycle.Free(&l.large)
	recycle.Free(&l.n)
	for _, set := range l.sets {
		recycle.Free(&set.table)
	}
}

// wordLogOf returns the log of an aggregator, or nil if it has none.
func wordLogOf(agg aggregator) *wordLog {
	switch y := agg.(type) {
	case *wordDistinct:
		return &y.wordLog
	case *computedDistinct:
		return &y.words
	}
	return nil
}

// detachedLog is the uncompacted log of a table that is being merged. It is deduplicated once, with that of the other table.
type detachedLog struct {
	aggIndex int
	slots    []int32
	words    []uint64
	newSlots []int32 // by the old slot; it takes the place of the scratch of compact
}

func (t *Table) detachLogs() (logs []detachedLog) {
	for i, agg := range t.aggregators {
		if l := wordLogOf(agg); l != nil && len(l.words) > 0 {
			logs = append(logs, detachedLog{aggIndex: i, slots: l.slots, words: l.words, newSlots: make([]int32, t.Len())})
			l.slots = nil
			l.words = nil
		}
	}
	return logs
}

func (t *Table) attachLogs(logs []detachedLog) error {
	for _, log := range logs {
		l := wordLogOf(t.aggregators[log.aggIndex])
		l.compactBefore(len(log.words), l.compactAfter)
		slots, words := l.lengthen(len(log.words))
		kernel.Take(slots, log.newSlots, log.slots)
		copy(words, log.words)
		recycle.Free(&log.slots)
		recycle.Free(&log.words)
		if err := t.chargeAggregate(log.aggIndex, l.growth()); err != nil {
			return err
		}
	}
	return nil
}

// Complete finishes deferred deduplication, and charges its memory to the budget. More rows may be added afterwards.
func (t *Table) Complete() error {
	if err := t.endDeferral(); err != nil {
		return err
	}
	return t.compactLogs()
}

func (t *Table) compactLogs() error {
	for i, agg := range t.aggregators {
		log := wordLogOf(agg)
		if log == nil {
			continue
		}
		log.compact()
		if err := t.chargeAggregate(i, log.growth()); err != nil {
			return err
		}
	}
	return nil
}
