package aggregate

import (
	"math"
	"math/bits"
	"slices"
)

// pile is the words of one slot of a median, kept so that adding one costs a step or two and nothing is ever sorted. Where
// they lie close together, a window has a counter for each number. The others lie loose, as they came. The window grows round its
// centre as far as the words are dense enough to pay for it.
//
// Loose words that are equal take memory each, which those of a bag do not. So piles are settled into bags when memory gets short.
type pile struct {
	lo     int64    // the word of counts[0]
	counts []uint32 // the window
	loose  []int64  // none of them lies in the window
	centre int64
}

const (
	pileHeaderBytes = 2 * 64  // a pile without words, and as much again while slices grow
	fewLoose        = 64      // the number of loose words up to which no window is made of them
	countersForWord = 8       // how many counters may be added for each loose word that they take in
	maxSideBits     = 20      // a window reaches at most 2^20 from its centre
	maxPiled        = 1 << 31 // how many words the piles may have, so that no counter overflows when two are joined
)

func (p *pile) bytes() int64 { return 4*int64(cap(p.counts)) + 8*int64(cap(p.loose)) }

// add adds a word and returns by how many bytes the pile grew.
func (p *pile) add(w int64) (grew int64) {
	if len(p.loose) == cap(p.loose) {
		grew = -p.bytes()
		p.makeRoom()
		grew += p.bytes()
	}
	if at := uint64(w - p.lo); at < uint64(len(p.counts)) {
		p.counts[at]++
	} else {
		p.loose = append(p.loose, w)
	}
	return grew
}

// makeRoom leaves at least half of the room for loose words free.
func (p *pile) makeRoom() {
	if len(p.loose) >= fewLoose {
		p.widen()
	}
	if 2*len(p.loose) >= cap(p.loose) {
		p.loose = append(make([]int64, 0, max(4, 2*cap(p.loose))), p.loose...)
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
	counts := make([]uint32, end-lo)
	copy(counts[p.lo-lo:], p.counts)
	p.lo, p.counts = lo, counts
	loose := p.loose[:0]
	for _, w := range p.loose {
		if at := uint64(w - lo); at < uint64(len(counts)) {
			counts[at]++
		} else {
			loose = append(loose, w)
		}
	}
	p.loose = loose
}

// join adds the words of another pile, unless their windows lie too far apart for one.
func (p *pile) join(o *pile) bool {
	if len(p.counts) < len(o.counts) {
		*p, *o = *o, *p
	}
	if o.counts != nil {
		lo, end := min(p.lo, o.lo), max(p.lo+int64(len(p.counts)), o.lo+int64(len(o.counts)))
		if uint64(end-lo) > 2*uint64(len(p.counts)+len(o.counts)) {
			return false
		}
		p.cover(lo, end)
		counts := p.counts[o.lo-lo:]
		for i, n := range o.counts {
			counts[i] += n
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
	at := 0
	for left := rank - below; left > uint64(p.counts[at]); at++ {
		left -= uint64(p.counts[at])
	}
	return p.lo + int64(at)
}

// nth returns the word that is at place k when the words are sorted. It moves them about: a histogram tells the bucket that has
// the word, those of the bucket are brought to the front, and so on with these.
func nth(words []int64, k int) int64 {
	for len(words) > fewLoose {
		lo, hi := words[0], words[0]
		for _, w := range words {
			lo, hi = min(lo, w), max(hi, w)
		}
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
	different, below := len(loose), 0
	for _, n := range p.counts {
		different += int(min(n, 1))
	}
	for below < len(loose) && loose[below].w < p.lo {
		below++
	}
	all := append(make([]times, 0, different+1), loose[:below]...)
	free, n := all[:different+1], below
	for i, count := range p.counts { // writes each and keeps some, since which are empty cannot be predicted
		free[n] = times{p.lo + int64(i), uint64(count)}
		n += int(min(count, 1))
	}
	return append(all[:n], loose[below:]...)
}

// pile returns the pile of a slot, nil if it has no words.
func (m *multisets) pile(slot int32) *pile {
	if int(slot) >= len(m.piles) || m.piles[slot].counts == nil && len(m.piles[slot].loose) == 0 {
		return nil
	}
	return &m.piles[slot]
}

// growPiles gives every slot a pile, makes sure that so many more words can be counted, and returns by how many bytes all grew.
func (m *multisets) growPiles(words uint64) (grew int64) {
	if m.piled+words > maxPiled {
		grew = m.settleAll()
	}
	more := pileHeaderBytes * int64(len(m.bags)-len(m.piles))
	m.piles, m.piled, m.pileBytes = grown(m.piles, len(m.bags)), m.piled+words, m.pileBytes+more
	return grew + more
}

// addWords adds words[row] to slots[row] for each of the rows, and returns by how many bytes the states grew.
func (m *multisets) addWords(slots []int32, words []int64, rows []uint32) int64 {
	grew, more, piles := m.growPiles(uint64(len(rows))), int64(0), m.piles
	for _, row := range rows {
		p, w := &piles[slots[row]], words[row]
		if at := uint64(w - p.lo); at < uint64(len(p.counts)) {
			p.counts[at]++
		} else {
			more += p.add(w)
		}
	}
	m.pileBytes += more
	return grew + more
}

// joinPile takes the pile of a slot of other, or has other settle it, and returns by how many bytes the states grew.
func (m *multisets) joinPile(slot int32, other *multisets, from int32) int64 {
	o := other.pile(from)
	if o == nil {
		return 0
	}
	words := uint64(len(o.loose))
	for _, n := range o.counts {
		words += uint64(n)
	}
	grew := m.growPiles(words)
	p := &m.piles[slot]
	before := p.bytes()
	if !p.join(o) {
		other.settle(from)
	}
	m.pileBytes += p.bytes() - before
	return grew + p.bytes() - before
}

// settle moves the words of a slot's pile into its bag, and returns by how many bytes the states grew.
func (m *multisets) settle(slot int32) (grew int64) {
	p := m.pile(slot)
	if p == nil {
		return 0
	}
	b, before := &m.bags[slot], cap(m.bags[slot].all)+cap(m.scratch)
	words := p.sorted(&m.scratch)
	if len(b.all) == 0 {
		*b = bag{all: words, sorted: len(words)}
	} else {
		b.all = append(b.all, words...)
		b.sort(&m.scratch)
	}
	freed := p.bytes()
	*p, m.pileBytes = pile{}, m.pileBytes-freed
	return timesBytes*int64(cap(b.all)+cap(m.scratch)-before) - freed
}

// settleAll is settle of every slot.
func (m *multisets) settleAll() (grew int64) {
	for slot := range int32(len(m.piles)) {
		grew += m.settle(slot)
	}
	grew -= m.pileBytes + timesBytes*int64(cap(m.scratch))
	m.piles, m.pileBytes, m.piled, m.scratch = nil, 0, 0, nil
	return grew
}
