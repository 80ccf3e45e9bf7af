package vector

import (
	"cmp"
	"errors"
	"math"

	"github.com/musterdb/muster/query/fastpath"
	"github.com/musterdb/muster/storage/kernel"
)

var errNoRuns = errors.New("the values come in no runs, or lie far apart")

// modeOfRuns is the mode of values that come in runs, as the store of an order's lines does. A run is one entry with a count. It
// returns errNoRuns if that does not halve the events, or their words need more than 16 bits.
func (f *fold) modeOfRuns(isStrict bool) (*Vector, error) {
	g := f.beginGathering()
	defer g.end()
	events := 0
	err := f.each(func(rows []uint16, words []int64) error {
		starts := zeros[uint64](f.Scratch, kernel.Words(len(rows)))
		kernel.MarkChanges(starts, rows)
		kernel.MarkChanges(starts, words[:len(rows)])
		events += len(rows)
		if len(g.rows)+kernel.Count(starts) > events/2 || uint64(f.hi-f.lo) > math.MaxUint16 {
			return errNoRuns
		}
		return g.addRuns(f, rows, words, f.list(starts))
	})
	if err == nil && (events == 0 || !fastpath.On(fastpath.Repeats)) {
		err = errNoRuns
	}
	if err != nil {
		return nil, cmp.Or(f.Reserve(-int64(len(g.rows))*(gatheredBytes+countBytes)), err)
	}
	out, have := places[int64](f.Scratch, f.Contacts), f.emptyContactSet()
	if err := g.keepMostFrequent(f, out, have); err != nil {
		return nil, err
	}
	f.breakTies(g, out, have, isStrict)
	return f.values(out[:], have), nil
}

// breakTies sets the modes, given the most frequent words of each contact. Of several it takes the lowest, or none if it is strict.
func (f *fold) breakTies(g *gathered, out *[kernel.Rows]int64, have *[kernel.RowWords]uint64, isStrict bool) {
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
}

// keepMostFrequent leaves the most frequent words of each contact in g, and sets have to these contacts. greatest is scratch.
//
// An entry becomes one word: from the top, 16 bits for the contact, 32 for the count and 16 for how far its value lies below the highest.
// Sorted by contact, they are added up in an array by value. What earlier contacts have left there is less than any entry.
func (g *gathered) keepMostFrequent(f *fold, greatest *[kernel.Rows]int64, have *[kernel.RowWords]uint64) error {
	packEntries(g.words, g.rows, g.counts, f.hi)
	if _, err := g.sortByContact(f, have); err != nil {
		return err
	}
	addUpEntries(greatest, g.byContact, places[uint64](f.Scratch, int(f.hi-f.lo)+1))
	g.rows, g.words = g.rows[:0], g.words[:0]
	for _, sum := range g.byContact {
		if row := uint16(sum >> 48); sum>>16 == greatest[row]>>16 {
			g.rows = append(g.rows, row)
			g.words = append(g.words, f.hi-sum&math.MaxUint16)
		}
	}
	return nil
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

// addRuns adds an entry for each run of some events, given where the runs begin.
func (g *gathered) addRuns(f *fold, rows []uint16, words []int64, heads []uint32) error {
	if err := f.Reserve(int64(len(heads)) * countBytes); err != nil {
		return err
	}
	for i, end := range append(heads, uint32(len(rows)))[1:] {
		g.counts = append(g.counts, end-heads[i])
	}
	return g.add(f, taken(f.Scratch, rows, heads), taken(f.Scratch, words, heads))
}
