package aggregate

import (
	"cmp"
	"math"
	"math/bits"
	"slices"

	"github.com/musterdb/muster/storage/kernel"
)

// pile is the words of one slot of a median, kept so that adding one costs a step or two and nothing is ever sorted. Where
// they lie close together, a window has a counter for each number. The others lie loose, as they came. The window grows round its
// centre as far as the words are dense enough to pay for it.
//
// A counter is one byte, so that wide windows stay in the processor's cache. What it cannot hold is carried into a map.
//
// Loose words that are equal take memory each, which those of a bag do not. So piles are settled into bags when memory gets short.
type pile struct {
	lo      int64            // the word of counts[0]
	counts  []uint8          // the window
	carried map[int64]uint64 // by word of the window: how much more often it is there than its counter says
	loose   []int64          // none of them lies in the window
	centre  int64
}

const (
	pileHeaderBytes = 2 * 72 // a pile without words, and as much again while slices grow
	carryBytes      = 48     // an entry of the map
	fewLoose        = 1024   // the number of loose words up to which no window is made of them
	fewWords        = 64     // are sorted to find one of them
	countersForWord = 16     // how many counters may be added for each loose word that they take in
	maxSideBits     = 20     // a window reaches at most 2^20 from its centre
)

func (p *pile) bytes() int64 {
	return int64(cap(p.counts)) + carryBytes*int64(len(p.carried)) + 8*int64(cap(p.loose))
}

// increment is the usual case of add, and small enough to be inlined. It says whether it has added the word.
func (p *pile) increment(w int64) bool {
	at := uint64(w - p.lo)
	if at >= uint64(len(p.counts)) || p.counts[at] == math.MaxUint8 {
		return false
	}
	p.counts[at]++
	return true
}

// add adds a word and returns by how many bytes the pile grew.
func (p *pile) add(w int64) int64 {
	if p.counts == nil && len(p.loose) < cap(p.loose) { // as in most of many groups
		p.loose = append(p.loose, w)
		return 0
	}
	before := p.bytes()
	if len(p.loose) == cap(p.loose) {
		p.makeRoom()
	}
	p.put(w)
	return p.bytes() - before
}

// put counts a word if it lies in the window, and else leaves it loose.
func (p *pile) put(w int64) {
	at := uint64(w - p.lo)
	if at >= uint64(len(p.counts)) {
		p.loose = append(p.loose, w)
		return
	}
	p.counts[at]++
	if p.counts[at] == 0 {
		p.carry(w, 1<<8)
	}
}

func (p *pile) carry(w int64, n uint64) {
	if p.carried == nil {
		p.carried = map[int64]uint64{}
	}
	p.carried[w] += n
}

// carries returns what was carried, in the order of the words.
func (p *pile) carries() []times {
	all := make([]times, 0, len(p.carried))
	for w, n := range p.carried {
		all = append(all, times{w, n})
	}
	slices.SortFunc(all, func(a, b times) int { return cmp.Compare(a.w, b.w) })
	return all
}

// makeRoom leaves at least half of the room for loose words free.
func (p *pile) makeRoom() {
	if len(p.loose) >= fewLoose {
		p.widen()
	}
	if 2*len(p.loose) >= cap(p.loose) {
		p.loose = append(make([]int64, 0, max(8, 2*cap(p.loose))), p.loose...)
	}
}

// widen makes the window as wide as a sample of the loose words says that it should be.
func (p *pile) widen() {
	if p.counts == nil {
		var some [15]int64
		copy(some[:], p.loose[len(p.loose)/2:])
		slices.Sort(some[:])
		p.centre = min(max(some[len(some)/2], math.MinInt64/2), math.MaxInt64/2) // so that the ends of the window do not overflow
		p.lo = p.centre
	}
	var sides [2][65]int // above and below the centre: how many words have a distance of so many bits
	step := len(p.loose)/1024 + 1
	for i := 0; i < len(p.loose); i += step {
		if w := p.loose[i]; w >= p.centre {
			sides[0][bits.Len64(uint64(w-p.centre))] += step
		} else {
			sides[1][bits.Len64(uint64(p.centre-1-w))] += step
		}
	}
	below := int(p.centre - p.lo)
	p.cover(p.centre-reach(&sides[1], below), p.centre+reach(&sides[0], len(p.counts)-below))
}

// reach returns how far one side of a window should reach, which reaches so far now.
func reach(words *[65]int, now int) int64 {
	best, bestGain, covered := now, 0, 0
	for b, n := range words[:maxSideBits+1] {
		covered += n
		if gain := covered*countersForWord - (1<<b - now); 1<<b > now && gain > bestGain {
			best, bestGain = 1<<b, gain
		}
	}
	return int64(best)
}

// cover makes the window reach from lo up to end, which it must lie within, and counts the loose words that are in it then.
func (p *pile) cover(lo, end int64) {
	if int(end-lo) == len(p.counts) {
		return
	}
	counts := make([]uint8, end-lo)
	copy(counts[p.lo-lo:], p.counts)
	p.lo, p.counts = lo, counts
	loose := p.loose
	p.loose = loose[:0]
	for _, w := range loose {
		p.put(w)
	}
}

// join adds the words of another pile, unless their windows lie too far apart for one.
func (p *pile) join(o *pile) bool {
	if len(p.counts) < len(o.counts) {
		*p, *o = *o, *p
	}
	if o.counts != nil {
		lo, end := min(p.lo, o.lo), max(p.lo+int64(len(p.counts)), o.lo+int64(len(o.counts)))
		if uint64(end-lo) > 2*uint64(len(p.counts)+len(o.counts))+countersForWord*fewLoose {
			return false
		}
		p.cover(lo, end)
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
	for _, w := range o.loose {
		p.add(w)
	}
	*o = pile{}
	return true
}

// at returns the word that so many hundredths of the pile do not come after. The pile must have words.
func (p *pile) at(percent uint8) int64 {
	counted, below := uint64(0), uint64(0)
	for _, n := range p.counts {
		counted += uint64(n)
	}
	for _, n := range p.carried {
		counted += n
	}
	for _, w := range p.loose {
		if w < p.lo {
			below++
		}
	}
	rank := rankOf(counted+uint64(len(p.loose)), percent)
	switch {
	case rank <= below:
		return nth(p.loose, int(rank-1))
	case rank > below+counted:
		return nth(p.loose, int(rank-1-counted))
	}
	return p.countedAt(rank - below)
}

// countedAt returns the word of the window that has a rank, from 1, among those that are counted.
func (p *pile) countedAt(rank uint64) int64 {
	carries, passed := p.carries(), uint64(0)
	for w := p.lo; ; w++ {
		passed += uint64(p.counts[w-p.lo])
		if len(carries) > 0 && carries[0].w == w {
			passed += carries[0].n
			carries = carries[1:]
		}
		if passed >= rank {
			return w
		}
	}
}

// nth returns the word that is at place k when the words are sorted. It moves them about: a histogram tells the bucket that has
// the word, those of the bucket are brought to the front, and so on with these.
func nth(words []int64, k int) int64 {
	for len(words) > fewWords {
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
	slices.Sort(words)
	return words[k]
}

// sorted returns the words of the pile in order, each once.
func (p *pile) sorted(scratch *[]times) []times {
	loose := make([]times, len(p.loose))
	for i, w := range p.loose {
		loose[i] = times{w, 1}
	}
	if len(loose) > 0 {
		sortTimes(loose, scratch)
		loose = joined(loose)
	}
	different, below := len(loose)+len(p.carried), 0 // a word that has carried may be counted twice
	for _, n := range p.counts {
		different += int(min(n, 1))
	}
	for below < len(loose) && loose[below].w < p.lo {
		below++
	}
	all := append(make([]times, 0, different+1), loose[:below]...)
	free, n, carries := all[:different+1], below, p.carries()
	for i, count := range p.counts { // writes each and keeps some, since which are empty cannot be predicted
		x := times{p.lo + int64(i), uint64(count)}
		if len(carries) > 0 && carries[0].w == x.w {
			x.n += carries[0].n
			carries = carries[1:]
		}
		free[n] = x
		n += int(min(x.n, 1))
	}
	return append(all[:n], loose[below:]...)
}
