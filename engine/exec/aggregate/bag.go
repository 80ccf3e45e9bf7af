package aggregate

import (
	"cmp"
	"math/bits"
	"slices"
)

// times is a number that was added n times.
type times struct {
	w int64
	n uint64
}

// bag is numbers and how often each was added: those that are in order, each once, then the latest ones as they
// came, of which there are never many more than of the former.
type bag struct {
	all    []times
	sorted int
}

// Sizes in bytes.
const (
	bagBytes   = 32 // a bag without numbers
	timesBytes = 16
)

const (
	fewLate   = 256  // the number of late ones up to which a bag leaves them as they are
	fewSorted = 1024 // the number of those in order up to which each that is added is looked for among them
)

// add adds a number n times and returns by how many bytes the bag grew. scratch is memory that bags share.
func (b *bag) add(w int64, n uint64, scratch *[]times) int64 {
	if b.sorted <= fewSorted && b.addHeld(w, n) {
		return 0
	}
	before := cap(b.all) + cap(*scratch)
	late := len(b.all) - b.sorted
	if len(b.all) == cap(b.all) && late >= max(fewLate, b.sorted/4) {
		b.sort(scratch)
		late = 0
	}
	if late == 0 && (b.sorted == 0 || b.all[b.sorted-1].w < w) { // as where numbers come in order
		b.sorted++
	}
	b.all = append(b.all, times{w, n})
	return timesBytes * int64(cap(b.all)+cap(*scratch)-before)
}

// addHeld adds a number n times if it is among those in order.
func (b *bag) addHeld(w int64, n uint64) bool {
	held := b.all[:b.sorted]
	for len(held) > 1 {
		if half := len(held) / 2; held[half].w <= w {
			held = held[half:]
		} else {
			held = held[:half]
		}
	}
	if len(held) == 0 || held[0].w != w {
		return false
	}
	held[0].n += n
	return true
}

// sort puts all numbers in order, each once.
func (b *bag) sort(scratch *[]times) {
	late := b.all[b.sorted:]
	if len(late) == 0 {
		return
	}
	sortTimes(late, scratch)
	late = joined(late)
	if b.sorted == 0 {
		b.all = late
	} else {
		b.merge(late, scratch)
	}
	b.sorted = len(b.all)
}

// Numbers are sorted by their distance from the least, eleven bits after eleven, where there are enough of them to
// be worth the counting.
const (
	digitBits  = 11
	fewToSort  = 1024
	digitCount = 1 << digitBits
)

func sortTimes(s []times, scratch *[]times) {
	if len(s) < fewToSort {
		slices.SortFunc(s, func(x, y times) int { return cmp.Compare(x.w, y.w) })
		return
	}
	low, high := s[0].w, s[0].w
	for i := range s {
		low, high = min(low, s[i].w), max(high, s[i].w)
	}
	*scratch = slices.Grow((*scratch)[:0], len(s))
	from, to := s, (*scratch)[:len(s)]
	for shift := 0; shift < bits.Len64(uint64(high-low)); shift += digitBits {
		byDigit(to, from, low, shift)
		from, to = to, from
	}
	if &from[0] != &s[0] {
		copy(s, from)
	}
}

// byDigit copies numbers in the order of a digit of their distances from low; those with one digit keep theirs.
func byDigit(to, from []times, low int64, shift int) {
	var at [digitCount]uint32
	for i := range from {
		at[uint64(from[i].w-low)>>shift%digitCount]++
	}
	sum := uint32(0)
	for d := range at {
		at[d], sum = sum, sum+at[d]
	}
	for i := range from {
		d := uint64(from[i].w-low) >> shift % digitCount
		to[at[d]] = from[i]
		at[d]++
	}
}

// joined makes one of equal neighbours.
func joined(s []times) []times {
	last := 0
	for _, x := range s[1:] {
		if x.w == s[last].w {
			s[last].n += x.n
			continue
		}
		last++
		s[last] = x
	}
	return s[:last+1]
}

// merge puts late numbers, in order and behind the sorted ones, into their places: from the back, so that only
// they need room elsewhere.
func (b *bag) merge(late []times, scratch *[]times) {
	held := b.all[:b.sorted]
	fresh := 0
	kept := late[:0]
	for i := 0; len(late) > 0; late = late[1:] {
		for i < len(held) && held[i].w < late[0].w {
			i++
		}
		if i < len(held) && held[i].w == late[0].w {
			held[i].n += late[0].n
			continue
		}
		kept = append(kept, late[0])
		fresh++
	}
	*scratch = append((*scratch)[:0], kept...)
	b.all = b.all[:b.sorted+fresh]
	for at, i := len(b.all), b.sorted; fresh > 0; {
		at--
		if x := (*scratch)[fresh-1]; i == 0 || b.all[i-1].w < x.w {
			b.all[at] = x
			fresh--
			continue
		}
		i--
		b.all[at] = b.all[i]
	}
}

// timesOf returns how many numbers were added.
func timesOf(s []times) (n uint64) {
	for i := range s {
		n += s[i].n
	}
	return n
}

// rankOf returns which of n values, from 1 on, is that of so many hundredths: the nearest rank.
func rankOf(n uint64, percent uint8) uint64 {
	hi, lo := bits.Mul64(n, uint64(percent))
	lo, carry := bits.Add64(lo, 99, 0)
	rank, _ := bits.Div64(hi+carry, lo, 100)
	return rank
}

// at returns the number of that rank. The numbers must be in order.
func (b *bag) at(percent uint8) int64 {
	left := rankOf(timesOf(b.all), percent)
	for i := range b.all {
		if left <= b.all[i].n {
			return b.all[i].w
		}
		left -= b.all[i].n
	}
	return 0
}
