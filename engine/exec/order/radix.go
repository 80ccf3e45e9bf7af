package order

import "math/bits"

// entry is a row, and the digit of its cell that it is being sorted by.
type entry struct {
	word uint64
	row  uint32
	cell uint32 // the place of the row's cell in the current column
}

// checkRows is the number of rows sorted between cancellation checks: a few milliseconds of work.
const checkRows = 1 << 16

// maxInsertionEntries is the size up to which insertion sort beats radix sort.
const maxInsertionEntries = 24

// sortWords is a stable MSD radix sort. Only the first wanted entries and their ties are sure to end up in order. It partitions
// by the highest bits that differ. Each level consumes at least four bits, which bounds the recursion.
func sortWords(entries, spare []entry, wanted int) {
	if len(entries) <= maxInsertionEntries {
		insertionSort(entries)
		return
	}
	differ := uint64(0)
	for i := range entries {
		differ |= entries[i].word ^ entries[0].word
	}
	if differ == 0 {
		return
	}
	if len(entries) >= minPairedEntries && len(entries) <= maxPairedEntries && wanted >= len(entries) {
		sortByDigitPair(entries, spare, differ)
		return
	}
	width := min(8, bits.Len(uint(len(entries)))-1)
	digit := newRadixDigit(differ, width)
	var next [256]uint32 // where the next entry of each digit goes
	for i := range entries {
		next[uint8(digit.of(entries[i].word))]++
	}
	sum := uint32(0)
	for d, n := range next[:1<<width] {
		next[d], sum = sum, sum+n
	}
	for _, e := range entries {
		d := uint8(digit.of(e.word))
		spare[next[d]] = e
		next[d]++
	}
	copy(entries, spare)
	from := 0
	for _, end := range next[:1<<width] {
		if to := int(end); to-from > 1 && from < wanted {
			sortWords(entries[from:to], spare[from:to], wanted-from)
		}
		from = int(end)
	}
}

// Between these sizes, entries are sorted by two digits at once. Fewer do not repay the histograms, and more overflow the cache.
const (
	minPairedEntries = 128
	maxPairedEntries = 16 << 10
	pairedBits       = 11 // of each digit at most
)

// sortByDigitPair sorts all entries, scattering by the second digit and then by the first. That leaves little for insertion
// sort, whose branches are unpredictable.
func sortByDigitPair(entries, spare []entry, differ uint64) {
	width := min(pairedBits, bits.Len(uint(len(entries))))
	first := newRadixDigit(differ, width)
	differ &= first.below()
	second := newRadixDigit(differ|1, width)
	var next [2][1 << pairedBits]uint16
	countDigits(&next[0], entries, first, width)
	if differ == 0 {
		scatter(spare, entries, &next[0], first)
		copy(entries, spare)
		return
	}
	countDigits(&next[1], entries, second, width)
	scatter(spare, entries, &next[1], second)
	scatter(entries, spare[:len(entries)], &next[0], first)
	if differ&second.below() == 0 {
		return
	}
	// Only entries that agree in both digits can still be out of order.
	settled := ^second.below()
	for from := 0; from < len(entries); {
		to := from + 1
		for to < len(entries) && (entries[to].word^entries[from].word)&settled == 0 {
			to++
		}
		if to-from > 1 {
			sortWords(entries[from:to], spare[from:to], to-from)
		}
		from = to
	}
}

// countDigits sets next, which must be zeroed, to the start of each digit's bucket.
func countDigits(next *[1 << pairedBits]uint16, entries []entry, digit radixDigit, width int) {
	for i := range entries {
		next[digit.of(entries[i].word)%uint16(len(next))]++
	}
	sum := uint16(0)
	for d, n := range next[:1<<width] {
		next[d], sum = sum, sum+n
	}
}

// scatter appends each entry to its digit's bucket.
func scatter(to, entries []entry, next *[1 << pairedBits]uint16, digit radixDigit) {
	for _, e := range entries {
		d := digit.of(e.word) % uint16(len(next))
		to[next[d]] = e
		next[d]++
	}
}

// radixDigit extracts the bits to partition by. They form two ranges, because the bits in between may be equal in all words: in
// a text of decimal digits, only the low half of each byte varies.
type radixDigit struct {
	highShift, lowShift uint
	highMask, lowMask   uint16
}

// newRadixDigit returns a digit of so many bits, at most 16, that has the highest of the bits that differ.
func newRadixDigit(differ uint64, width int) radixDigit {
	top := bits.Len64(differ)
	highBits := bits.LeadingZeros64(^(differ << (64 - top)))
	lowBits := width - highBits
	below := differ & (1<<(top-highBits) - 1)
	if lowBits <= 0 || bits.Len64(below) < lowBits {
		return radixDigit{highShift: uint(max(0, top-width)), highMask: uint16(1<<width - 1)}
	}
	return radixDigit{
		highShift: uint(top - width),
		highMask:  uint16((1<<highBits - 1) << lowBits),
		lowShift:  uint(bits.Len64(below) - lowBits),
		lowMask:   uint16(1<<lowBits - 1),
	}
}

func (d radixDigit) of(word uint64) uint16 {
	return uint16(word>>(d.highShift&63))&d.highMask | uint16(word>>(d.lowShift&63))&d.lowMask
}

// below returns the bits of a word that lie below the digit.
func (d radixDigit) below() uint64 {
	if d.lowMask == 0 {
		return 1<<d.highShift - 1
	}
	return 1<<d.lowShift - 1
}

func insertionSort(entries []entry) {
	for i := 1; i < len(entries); i++ {
		e, at := entries[i], i
		for ; at > 0 && entries[at-1].word > e.word; at-- {
			entries[at] = entries[at-1]
		}
		entries[at] = e
	}
}
