package vector

import (
	"math"

	"github.com/musterdb/muster/engine/exec/internal/pairtable"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/kernel"
)

// mode returns each contact's most frequent value. Of several it takes the lowest, or null if it is strict.
func (f *fold) mode(a *plan.Agg) (*Vector, error) {
	g := f.beginGathering()
	defer g.end()
	if err := f.each(func(rows []uint16, words []int64) error { return g.addRuns(f, rows, words) }); err != nil {
		return nil, err
	}
	f.rankTexts(len(g.words))
	switch lo, n := g.narrowRange(1 << 16); {
	case n > 0:
		return f.modeByContact(g, lo, n, a.Strict)
	case !g.findPairs(f):
		_ = f.Reserve(-int64(len(g.rows)) * (gatheredBytes + countBytes)) // the next reservation fails too, if this does
		*g = gathered{}
		return f.sorted(a)
	}
	pairtable.AddUp(&g.pairs, g.counts)
	g.keepMostFrequent(f)
	return f.breakTies(g, a.Strict), nil
}

// breakTies returns the modes, given the most frequent words of each contact.
func (f *fold) breakTies(g *gathered, isStrict bool) *Vector {
	out, have := places[int64](f.Scratch, f.Contacts), f.emptyContactSet()
	kernel.SetRows(have, g.rows)
	for i, row := range g.rows {
		out[row] = g.words[i]
	}
	for i, row := range g.rows {
		switch word := g.words[i]; {
		case isStrict:
			have[row>>6] &^= kernel.Bit(out[row] != word) << (row & 63)
		case f.texts == nil:
			out[row] = min(out[row], word)
		case f.compareTexts(word, out[row]) < 0:
			out[row] = word
		}
	}
	return f.values(out[:], have)
}

// modeByContact sorts the entries by contact, and counts their n possible words from lo on in an array.
//
// An entry becomes one word: from the top, 16 bits for the contact, 32 for the count and 16 for how far its value lies below the highest.
// So the greatest sum of a contact is its mode, and what earlier contacts have left in the array is less than any of its own.
func (f *fold) modeByContact(g *gathered, lo int64, n int, isStrict bool) (*Vector, error) {
	var codes []int64 // by rank, if ranks stand for the words
	if f.ranks != nil && len(f.ranks) <= 1<<16 && !isStrict {
		codes = f.replaceByRanks(g.words)
		lo, n = 0, len(codes)
	}
	hi := lo + int64(n-1)
	packEntries(g.words, g.rows, g.counts, hi)
	out, have := places[int64](f.Scratch, f.Contacts), f.emptyContactSet()
	if _, err := g.sortByContact(f, have); err != nil {
		return nil, err
	}
	addUpEntries(out, g.byContact, places[uint64](f.Scratch, n))
	if isStrict || f.texts != nil && codes == nil {
		g.rows, g.words = g.rows[:0], g.words[:0]
		for _, sum := range g.byContact {
			if row := uint16(sum >> 48); sum>>16 == out[row]>>16 {
				g.rows = append(g.rows, row)
				g.words = append(g.words, hi-sum&math.MaxUint16)
			}
		}
		return f.breakTies(g, isStrict), nil
	}
	modes := out[:f.Contacts]
	for row, best := range modes {
		modes[row] = hi - best&math.MaxUint16
	}
	if codes != nil {
		kernel.Take(modes, codes, modes)
	}
	return f.values(modes, have), nil
}

// replaceByRanks replaces codes of texts by their ranks, and returns the code of each rank.
func (f *fold) replaceByRanks(words []int64) (codes []int64) {
	codes, ranks := Buffer[int64](f.Scratch, len(f.ranks)), Buffer[int64](f.Scratch, len(f.ranks))
	for code, rank := range f.ranks {
		ranks[code] = int64(rank)
		codes[rank] = int64(code)
	}
	kernel.Take(words, ranks, words)
	return codes
}

//go:noinline
func packEntries(words []int64, rows []uint16, counts []uint32, hi int64) {
	rows, counts = rows[:len(words)], counts[:len(words)]
	for i, word := range words {
		words[i] = int64(rows[i])<<48 | int64(counts[i])<<16 | (hi - word)
	}
}

// addUpEntries adds to each entry the counts of the earlier ones of its contact and value, and sets each contact's greatest.
//
//go:noinline
func addUpEntries(greatest *[kernel.Rows]int64, entries []int64, sums *[1 << 16]uint64) {
	const countBits = math.MaxUint32 << 16
	best := uint64(0)
	for i, word := range entries {
		entry := uint64(word)
		sum := max(sums[uint16(entry)]+entry&countBits, entry)
		sums[uint16(entry)] = sum
		entries[i] = int64(sum)
		best = max(best, sum)
		greatest[entry>>48] = int64(best)
	}
}

// countBytes is what the count of an entry takes.
const countBytes = 4

// addRuns adds events with a count of 1, or one for each run of equal neighbours if that halves them.
func (g *gathered) addRuns(f *fold, rows []uint16, words []int64) error {
	n := len(rows)
	starts := zeros[uint64](f.Scratch, kernel.Words(n))
	kernel.MarkChanges(starts, rows)
	if kernel.Count(starts) <= n/2 {
		kernel.MarkChanges(starts, words[:n])
	}
	if kernel.Count(starts) > n/2 {
		g.counts = append(g.counts, Fill(Buffer[uint32](f.Scratch, n), 1)...)
	} else {
		heads := f.list(starts)
		for i, end := range append(heads, uint32(n))[1:] {
			g.counts = append(g.counts, end-heads[i])
		}
		rows, words = taken(f.Scratch, rows, heads), taken(f.Scratch, words, heads)
	}
	if err := f.Reserve(int64(len(rows)) * countBytes); err != nil {
		return err
	}
	return g.add(f, rows, words)
}

// keepMostFrequent keeps the entries with their contact's highest count. The first of a pair has more than the others of it.
func (g *gathered) keepMostFrequent(f *fold) {
	const batch = 2048
	most := places[uint32](f.Scratch, f.Contacts)
	for i, count := range g.counts[:len(g.rows)] {
		highest := &most[g.rows[i]]
		*highest = max(*highest, count)
	}
	kept := 0
	for from, mark := 0, f.Mark(); from < len(g.rows); from += batch {
		rows := g.rows[from:min(from+batch, len(g.rows))]
		highest, isHighest := Buffer[uint32](f.Scratch, len(rows)), f.Words(len(rows))
		kernel.Take(highest, most[:], rows)
		kernel.Equal(isHighest, f.Ints(OfCounts(f.Scratch, highest, 0)), f.Ints(OfCounts(f.Scratch, g.counts[from:][:len(rows)], 0)))
		positions := f.list(isHighest)
		kernel.Take(g.words[kept:], g.words[from:], positions)
		kernel.Take(g.rows[kept:], rows, positions)
		kept += len(positions)
		f.Release(mark)
	}
	g.rows = g.rows[:kept]
	g.words = g.words[:kept]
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
