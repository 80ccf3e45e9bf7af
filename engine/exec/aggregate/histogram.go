package aggregate

import (
	"cmp"
	"math"
	"math/bits"
	"slices"

	"github.com/musterdb/muster/storage/kernel"
)

// histogram collects the 64-bit values of one group for a percentile, in constant time for each value and without sorting.
//
// A window around the centre has one counter for each value, and grows while the values are dense enough. Values outside it
// are outliers, kept in an unsorted list. Counters are single bytes, so that a wide window stays in the CPU cache; their
// overflow is carried into a map.
//
// Duplicate outliers each take memory, so histograms are flushed into multisets when memory is short.
type histogram struct {
	lo       int64            // the value that counts[0] counts
	counts   []uint8          // the window
	carried  map[int64]uint64 // by value: the overflow of its counter
	outliers []int64          // none of them is in the window
	centre   int64
}

const (
	histogramHeaderBytes = 2 * 72 // an empty histogram, doubled because slices are copied as they grow
	carryBytes           = 48     // an entry of the map
	minOutliersToWiden   = 1024   // fewer outliers do not justify a window
	fewToSelect          = 64     // selection compares this many values or fewer, instead of counting their digits
	countersPerOutlier   = 16     // the counters that the window may gain for each outlier that it absorbs
	maxSideBits          = 20     // a window reaches at most 2^20 from its centre
)

func (p *histogram) bytes() int64 {
	return int64(cap(p.counts)) + carryBytes*int64(len(p.carried)) + 8*int64(cap(p.outliers))
}

// increment is the usual case of add, and small enough to be inlined. It reports whether it has added the word.
func (p *histogram) increment(w int64) bool {
	at := uint64(w - p.lo)
	if at >= uint64(len(p.counts)) || p.counts[at] == math.MaxUint8 {
		return false
	}
	p.counts[at]++
	return true
}

// add adds a word and returns the growth in bytes.
func (p *histogram) add(w int64) int64 {
	if p.counts == nil && len(p.outliers) < cap(p.outliers) { // the usual case when there are many small groups
		p.outliers = append(p.outliers, w)
		return 0
	}
	before := p.bytes()
	if len(p.outliers) == cap(p.outliers) {
		p.makeRoom()
	}
	p.put(w)
	return p.bytes() - before
}

// minReservedOutliers is the length from which a list of outliers is reserved before it grows.
const minReservedOutliers = 1 << 16

// largeGrowth returns the bytes that the next add may allocate, if they are many, and otherwise 0.
func (p *histogram) largeGrowth() int64 {
	if len(p.outliers) < max(minReservedOutliers, cap(p.outliers)) {
		return 0
	}
	return 8 * int64(cap(p.outliers))
}

// put counts a value in the window, or appends it to the outliers.
func (p *histogram) put(w int64) {
	at := uint64(w - p.lo)
	if at >= uint64(len(p.counts)) {
		p.outliers = append(p.outliers, w)
		return
	}
	p.counts[at]++
	if p.counts[at] == 0 {
		p.carry(w, 1<<8)
	}
}

func (p *histogram) carry(w int64, n uint64) {
	if p.carried == nil {
		p.carried = map[int64]uint64{}
	}
	p.carried[w] += n
}

// carries returns the overflow counts, sorted by value.
func (p *histogram) carries() []valueCount {
	all := make([]valueCount, 0, len(p.carried))
	for w, n := range p.carried {
		all = append(all, valueCount{w, n})
	}
	slices.SortFunc(all, func(a, b valueCount) int { return cmp.Compare(a.value, b.value) })
	return all
}

// makeRoom frees at least half of the outliers' capacity, by widening the window or by growing the list.
func (p *histogram) makeRoom() {
	if len(p.outliers) >= minOutliersToWiden {
		p.widen()
	}
	if 2*len(p.outliers) >= cap(p.outliers) {
		p.outliers = append(make([]int64, 0, max(8, 2*cap(p.outliers))), p.outliers...)
	}
}

// widen grows the window to the size that a sample of the outliers justifies.
func (p *histogram) widen() {
	if p.counts == nil {
		// The median of a small sample becomes the centre.
		var sample [15]int64
		copy(sample[:], p.outliers[len(p.outliers)/2:])
		slices.Sort(sample[:])
		p.centre = min(max(sample[len(sample)/2], math.MinInt64/2), math.MaxInt64/2) // so that the ends of the window do not overflow
		p.lo = p.centre
	}
	var sides [2][65]int // above and below the centre: outliers by the bit length of their distance
	step := len(p.outliers)/1024 + 1
	for i := 0; i < len(p.outliers); i += step {
		if w := p.outliers[i]; w >= p.centre {
			sides[0][bits.Len64(uint64(w-p.centre))] += step
		} else {
			sides[1][bits.Len64(uint64(p.centre-1-w))] += step
		}
	}
	below := int(p.centre - p.lo)
	p.extendWindow(p.centre-bestExtent(&sides[1], below), p.centre+bestExtent(&sides[0], len(p.counts)-below))
}

// bestExtent returns how far one side of the window should extend. now is its current extent.
func bestExtent(words *[65]int, now int) int64 {
	best := now
	bestGain := 0
	covered := 0
	for b, n := range words[:maxSideBits+1] {
		covered += n
		if gain := covered*countersPerOutlier - (1<<b - now); 1<<b > now && gain > bestGain {
			best = 1 << b
			bestGain = gain
		}
	}
	return int64(best)
}

// extendWindow grows the window to [lo, end), which must contain the old one, and absorbs the outliers in that range.
func (p *histogram) extendWindow(lo, end int64) {
	if int(end-lo) == len(p.counts) {
		return
	}
	counts := make([]uint8, end-lo)
	copy(counts[p.lo-lo:], p.counts)
	p.lo = lo
	p.counts = counts
	outliers := p.outliers
	p.outliers = outliers[:0]
	for _, w := range outliers {
		p.put(w)
	}
}

// merge consumes another histogram. It returns false if the windows are too far apart to combine.
func (p *histogram) merge(o *histogram) bool {
	if len(p.counts) < len(o.counts) {
		*p, *o = *o, *p
	}
	if o.counts != nil {
		lo := min(p.lo, o.lo)
		end := max(p.lo+int64(len(p.counts)), o.lo+int64(len(o.counts)))
		if uint64(end-lo) > 2*uint64(len(p.counts)+len(o.counts))+countersPerOutlier*minOutliersToWiden {
			return false
		}
		p.extendWindow(lo, end)
		counts := p.counts[o.lo-lo:]
		for i, n := range o.counts {
			counts[i] += n
			if counts[i] < n {
				p.carry(o.lo+int64(i), 1<<8)
			}
		}
		for w, n := range o.carried {
			p.carry(w, n)
		}
	}
	if p.counts == nil && len(p.outliers)+len(o.outliers) < minOutliersToWiden {
		p.outliers = append(p.outliers, o.outliers...)
		o.outliers = nil
	}
	for _, w := range o.outliers {
		p.add(w)
	}
	*o = histogram{}
	return true
}

// parts returns how many values lie below the window, and how many in it.
func (p *histogram) parts() (below, counted uint64) {
	if p.counts == nil {
		return 0, 0
	}
	for _, n := range p.counts {
		counted += uint64(n)
	}
	for _, n := range p.carried {
		counted += n
	}
	for _, w := range p.outliers {
		if w < p.lo {
			below++
		}
	}
	return below, counted
}

// at returns the value with a rank, from 1, given the results of parts.
func (p *histogram) at(rank, below, counted uint64) int64 {
	// In sorted order the low outliers come first, then the window, then the high outliers.
	switch {
	case rank <= below:
		return radixSelect(p.outliers, int(rank-1))
	case rank > below+counted:
		return radixSelect(p.outliers, int(rank-1-counted))
	}
	return p.countedAt(rank - below)
}

// countedAt returns the value with the given 1-based rank among those in the window.
func (p *histogram) countedAt(rank uint64) int64 {
	carries := p.carries()
	passed := uint64(0)
	for w := p.lo; ; w++ {
		passed += uint64(p.counts[w-p.lo])
		if len(carries) > 0 && carries[0].value == w {
			passed += carries[0].count
			carries = carries[1:]
		}
		if passed >= rank {
			return w
		}
	}
}

// radixSelect returns the value at index k in sorted order, and reorders words. Each round counts the values in 256 buckets
// and keeps only the bucket that contains index k.
func radixSelect(words []int64, k int) int64 {
	for len(words) > fewToSelect {
		lo, hi := kernel.Bounds(words)
		if lo == hi {
			return lo
		}
		shift := uint(max(0, bits.Len64(uint64(hi-lo))-8)) & 63
		var counts [256]int
		for _, w := range words {
			counts[uint8(uint64(w-lo)>>shift)]++
		}
		bucket := 0
		for ; k >= counts[bucket]; bucket++ {
			k -= counts[bucket]
		}
		n := 0
		for i, w := range words {
			if uint64(w-lo)>>shift == uint64(bucket) {
				words[i], words[n] = words[n], w
				n++
			}
		}
		words = words[:n]
	}
	return selectAmongFew(words, k)
}

// selectAmongFew is quickselect. It takes no branch on a comparison, which could not be predicted.
func selectAmongFew(words []int64, k int) int64 {
	for len(words) > 1 {
		first, middle, last := words[0], words[len(words)/2], words[len(words)-1]
		pivot := max(min(first, middle), min(max(first, middle), last))
		less := moveToFront(words, func(w int64) bool { return w < pivot })
		if k < less {
			words = words[:less]
			continue
		}
		upTo := less + moveToFront(words[less:], func(w int64) bool { return w == pivot })
		if k < upTo {
			return pivot
		}
		words, k = words[upTo:], k-upTo
	}
	return words[0]
}

// moveToFront moves the words that satisfy a condition before the others, and returns how many they are.
func moveToFront(words []int64, satisfies func(int64) bool) (n int) {
	for i, w := range words {
		words[i], words[n] = words[n], w
		n += int(kernel.Bit(satisfies(w)))
	}
	return n
}

// sorted returns the distinct values in ascending order, with their counts.
func (p *histogram) sorted(scratch *[]valueCount) []valueCount {
	outliers := make([]valueCount, len(p.outliers))
	for i, w := range p.outliers {
		outliers[i] = valueCount{w, 1}
	}
	if len(outliers) > 0 {
		outliers = combineEqual(outliers) // collapse runs first, such as the lines of one order, to sort fewer entries
		sortByValue(outliers, scratch)
		outliers = combineEqual(outliers)
	}
	// An upper bound: a value with overflow may be counted twice.
	unique := len(outliers) + len(p.carried)
	below := 0
	for _, n := range p.counts {
		unique += int(min(n, 1))
	}
	for below < len(outliers) && outliers[below].value < p.lo {
		below++
	}
	all := append(make([]valueCount, 0, unique+1), outliers[:below]...)
	free := all[:unique+1]
	n := below
	carries := p.carries()
	for i, count := range p.counts { // branch-free, because empty counters are unpredictable
		x := valueCount{p.lo + int64(i), uint64(count)}
		if len(carries) > 0 && carries[0].value == x.value {
			x.count += carries[0].count
			carries = carries[1:]
		}
		free[n] = x
		n += int(min(x.count, 1))
	}
	return append(all[:n], outliers[below:]...)
}
