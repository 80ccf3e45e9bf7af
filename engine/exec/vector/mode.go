package vector

import (
	"math/bits"
	"slices"

	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/storage/kernel"
)

// mode returns the most frequent of a contact's words, the lowest value of those that tie. It may reorder them.
func (f *fold) mode(words []int64) (best int64, tied bool) {
	if !paysToTally(words) {
		sortWords(words)
		return f.modeOfSorted(words)
	}
	defer f.Release(f.Mark())
	words, counts := f.tally(words)
	most, ties := slices.Max(counts), 0
	for i, word := range words {
		if counts[i] != most {
			continue
		}
		if ties == 0 || f.texts == nil && word < best || f.texts != nil && f.compareTexts(word, best) < 0 {
			best = word
		}
		ties++
	}
	return best, ties > 1
}

// modeOfSorted returns the most frequent of sorted words, the lowest value of those that tie.
func (f *fold) modeOfSorted(words []int64) (best int64, tied bool) {
	most, run := 0, 0
	for i, word := range words {
		run = run&-int(kernel.Bit(i > 0 && word == words[i-1])) + 1
		most = max(most, run)
	}
	found := false
	for i, word := range words[:len(words)-most+1] {
		if word != words[i+most-1] {
			continue
		}
		if !found || f.texts != nil && f.compareTexts(word, best) < 0 {
			best = word
		}
		tied, found = found, true
	}
	return best, tied
}

// paysToTally reports whether a contact's words are too many to be sorted, and their hash table fits the CPU cache.
func paysToTally(words []int64) bool { return len(words) > fewWords && len(words) <= 1<<13 }

// tally is countWords with its memory in scratch.
func (f *fold) tally(words []int64) (different []int64, counts []uint32) {
	counts = Buffer[uint32](f.Scratch, len(words))
	different = countWords(words, counts, zeros[uint16](f.Scratch, 4<<bits.Len(uint(len(words)))))
	return different, counts[:len(different)]
}

// countWords moves the different words to the front and returns them, with their frequencies in counts. slots is an empty hash table of
// their positions plus 1.
func countWords(words []int64, counts []uint32, slots []uint16) []int64 {
	n, mask := 0, uint64(len(slots)-1)
	for from, to := 0, 0; from < len(words); from = to {
		word := words[from]
		for to < len(words) && words[to] == word {
			to++
		}
		at := kernel.Mix(uint64(word)) & mask
		for slots[at] != 0 && words[slots[at]-1] != word {
			at = (at + 1) & mask
		}
		if slots[at] == 0 {
			words[n] = word
			counts[n] = 0
			n++
			slots[at] = uint16(n)
		}
		counts[slots[at]-1] += uint32(to - from)
	}
	return words[:n]
}

// modeCodeBits bounds the codes of modesOfCodes, which packs a count, a rank and a code into a word.
const modeCodeBits = 15

// modesOfCodes finds the most frequent text of each contact by counting codes, without a sort. Of equally frequent ones it takes the
// lowest. The codes of contact r end at ends[r].
func (f *fold) modesOfCodes(out *[kernel.Rows]int64, have *[kernel.RowWords]uint64, codes []int64, ends *[kernel.Rows]uint32) {
	const mask = 1<<modeCodeBits - 1
	// A contact counts on from the place of its first code, which no count of an earlier one exceeds. So nothing is cleared in between.
	counts, ties := Buffer[uint32](f.Scratch, len(f.ranks)), Buffer[uint32](f.Scratch, len(f.ranks))
	clear(counts)
	for code, rank := range f.ranks {
		ties[code] = uint32(mask-rank)<<modeCodeBits | uint32(code)
	}
	start := uint32(0)
	for r := range scan.RowsOf(have[:]) {
		best := uint64(0)
		for _, code := range codes[start:ends[r]] {
			count := max(counts[code], start) + 1
			counts[code] = count
			best = max(best, uint64(count)<<32|uint64(ties[code]))
		}
		out[r] = int64(best & mask)
		start = ends[r]
	}
}
