package aggregate

import (
	"cmp"
	"math/bits"
	"slices"
)

// valueCount is a value with the number of times that it occurred.
type valueCount struct {
	value int64
	count uint64
}

// multiset counts how often each 64-bit value occurred. entries[:sorted] are ascending and distinct. The rest is an unsorted
// tail of recent additions, which is merged in when it has grown large.
type multiset struct {
	entries []valueCount
	sorted  int
}

// Sizes in bytes.
const (
	multisetBytes   = 32 // an empty multiset
	valueCountBytes = 16
)

const (
	minTailToSort      = 256  // a shorter unsorted tail is left as it is
	maxSearchedEntries = 1024 // up to this many sorted entries, add searches them before it appends
)

// add adds a value n times and returns the growth in bytes. All multisets share scratch.
func (b *multiset) add(value int64, n uint64, scratch *[]valueCount) int64 {
	if b.sorted <= maxSearchedEntries && b.incrementExisting(value, n) {
		return 0
	}

	// Sort only when the array is full: removing duplicates may make growing unnecessary.
	before := cap(b.entries) + cap(*scratch)
	tail := len(b.entries) - b.sorted
	if len(b.entries) == cap(b.entries) && tail >= max(minTailToSort, b.sorted/4) {
		b.sort(scratch)
		tail = 0
	}
	if tail == 0 && (b.sorted == 0 || b.entries[b.sorted-1].value < value) { // ascending input stays sorted
		b.sorted++
	}
	b.entries = append(b.entries, valueCount{value, n})
	return valueCountBytes * int64(cap(b.entries)+cap(*scratch)-before)
}

// incrementExisting adds n to the count of w if a binary search of the sorted entries finds it, and reports whether it did.
func (b *multiset) incrementExisting(w int64, n uint64) bool {
	candidates := b.entries[:b.sorted]
	for len(candidates) > 1 {
		if half := len(candidates) / 2; candidates[half].value <= w {
			candidates = candidates[half:]
		} else {
			candidates = candidates[:half]
		}
	}
	if len(candidates) == 0 || candidates[0].value != w {
		return false
	}
	candidates[0].count += n
	return true
}

// sort sorts all entries and combines those with equal values.
func (b *multiset) sort(scratch *[]valueCount) {
	tail := b.entries[b.sorted:]
	if len(tail) == 0 {
		return
	}
	sortByValue(tail, scratch)
	tail = combineEqual(tail)
	if b.sorted == 0 {
		b.entries = tail
	} else {
		b.mergeTail(tail, scratch)
	}
	b.sorted = len(b.entries)
}

// Parameters of the radix sort. Short inputs use a comparison sort, because clearing the counters would dominate.
const (
	digitBits    = 11
	minRadixSort = 1024
	digitCount   = 1 << digitBits
)

// sortByValue is an LSD radix sort on each value's distance from the minimum, so a narrow range needs few passes.
func sortByValue(s []valueCount, scratch *[]valueCount) {
	if len(s) < minRadixSort {
		slices.SortFunc(s, func(x, agg valueCount) int { return cmp.Compare(x.value, agg.value) })
		return
	}
	low, high := s[0].value, s[0].value
	for i := range s {
		low, high = min(low, s[i].value), max(high, s[i].value)
	}
	*scratch = slices.Grow((*scratch)[:0], len(s))
	from, to := s, (*scratch)[:len(s)]
	for shift := 0; shift < bits.Len64(uint64(high-low)); shift += digitBits {
		radixPass(to, from, low, shift)
		from, to = to, from
	}
	if &from[0] != &s[0] {
		copy(s, from)
	}
}

// radixPass is a stable counting sort by one digit of value - low.
func radixPass(to, from []valueCount, low int64, shift int) {
	var at [digitCount]uint32
	for i := range from {
		at[uint64(from[i].value-low)>>shift%digitCount]++
	}
	sum := uint32(0)
	for d := range at {
		at[d], sum = sum, sum+at[d]
	}
	// Positions are computed in a separate loop, so that no load waits for the address of a store that misses the cache.
	var positions [ProbeBatch]uint32
	for batch := range slices.Chunk(from, len(positions)) {
		for i := range batch {
			d := uint64(batch[i].value-low) >> shift % digitCount
			positions[i] = at[d]
			at[d]++
		}
		for i, x := range batch {
			to[positions[i]] = x
		}
	}
}

// combineEqual sums the counts of adjacent equal values, in place. s must not be empty.
func combineEqual(s []valueCount) []valueCount {
	last := 0
	for _, x := range s[1:] {
		if x.value == s[last].value {
			s[last].count += x.count
			continue
		}
		last++
		s[last] = x
	}
	return s[:last+1]
}

// mergeTail merges the tail, which the caller has sorted, into the sorted entries.
func (b *multiset) mergeTail(tail []valueCount, scratch *[]valueCount) {
	existing := b.entries[:b.sorted]
	newCount := 0
	newEntries := tail[:0]

	// Values that exist already only add their counts.
	for i := 0; len(tail) > 0; tail = tail[1:] {
		for i < len(existing) && existing[i].value < tail[0].value {
			i++
		}
		if i < len(existing) && existing[i].value == tail[0].value {
			existing[i].count += tail[0].count
			continue
		}
		newEntries = append(newEntries, tail[0])
		newCount++
	}

	// Merge the rest from the back, so that only they need a temporary copy.
	*scratch = append((*scratch)[:0], newEntries...)
	b.entries = b.entries[:b.sorted+newCount]
	for at, i := len(b.entries), b.sorted; newCount > 0; {
		at--
		if x := (*scratch)[newCount-1]; i == 0 || b.entries[i-1].value < x.value {
			b.entries[at] = x
			newCount--
			continue
		}
		i--
		b.entries[at] = b.entries[i]
	}
}

// sumCounts returns the number of values, including duplicates.
func sumCounts(s []valueCount) (n uint64) {
	for i := range s {
		n += s[i].count
	}
	return n
}

// nearestRank returns ceil(n * percent / 100), the 1-based rank of a percentile, without overflow.
func nearestRank(n uint64, percent uint8) uint64 {
	hi, lo := bits.Mul64(n, uint64(percent))
	lo, carry := bits.Add64(lo, 99, 0)
	rank, _ := bits.Div64(hi+carry, lo, 100)
	return rank
}

// at returns the value with a rank, from 1. The multiset must be sorted.
func (b *multiset) at(rank uint64) int64 {
	left := rank
	for i := range b.entries {
		if left <= b.entries[i].count {
			return b.entries[i].value
		}
		left -= b.entries[i].count
	}
	return 0
}
