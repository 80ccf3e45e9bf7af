package aggregate

import (
	"math"

	"github.com/musterdb/muster/engine/internal/recycle"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// Days, ages and amounts lie close together. A WordTable finds those of one range, its window, in a direct-addressed array, and
// hashes only the others.

const (
	maxWindow = 1 << 19

	// A window that has only the low end of a wider range still takes most amounts. Beyond this it would take few of anything.
	maxSpanForWindow = 16 * maxWindow

	// Entries cost time whether or not rows have them.
	entriesPerRow = 16
)

// ExpectWords says that about so many rows will bring a term words from lo to hi. It is a hint: any words may come.
func (t *Table) ExpectWords(term int, lo, hi int64, rows int) error {
	v := &t.terms[term]
	span := uint64(hi - lo)
	if v.words.window != nil || v.typ.Kind == schema.KindFloat || lo > hi || span > maxSpanForWindow {
		return nil
	}
	// The bounds of later rows will differ a little.
	slack := int64(min(span, maxWindow)/8 + 1)
	length := min(int64(span)+2*slack, maxWindow)
	if length > entriesPerRow*int64(rows) || 4*length > t.budget/8-t.used || lo < math.MinInt64+slack {
		return nil
	}
	before := v.words.Bytes()
	v.words.openWindow(lo-slack, int(length))
	return t.take(v.words.Bytes() - before)
}

// openWindow gives the table a window of so many words from first on. Those of them that the index has stay there unused.
func (t *WordTable) openWindow(first int64, length int) {
	t.window = recycle.Make[int32](length + 1)
	t.first = first
	for i := range t.index {
		if e := &t.index[i]; e.number != 0 && t.inWindow(e.word()) {
			t.window[e.word()-first] = e.number
		}
	}
}

func (t *WordTable) inWindow(w int64) bool {
	return len(t.window) > 0 && uint64(w-t.first) < uint64(len(t.window)-1)
}

// numberByWindow is Number of the rows whose words lie in the window. It returns the others, in room.
func (t *WordTable) numberByWindow(numbers []int32, words []int64, rows []uint32, room *[ProbeBatch]uint32) []uint32 {
	// The first loop takes no branch on what it loads, so its cache misses overlap.
	window, first, outside := t.window, t.first, uint64(len(t.window)-1)
	all := int32(0)
	for _, row := range rows {
		at := uint64(words[row] - first)
		number := window[at^(at^outside)&-kernel.Bit(at > outside)] - 1
		numbers[row] = number
		all |= number
	}
	if all >= 0 {
		return nil
	}

	others := room[:0]
	for _, row := range Unnumbered(room[:], numbers, rows) {
		if !t.inWindow(words[row]) {
			others = append(others, row)
			continue
		}
		entry := &window[words[row]-first]
		if *entry == 0 {
			t.words = append(t.words, words[row])
			*entry = int32(len(t.words))
		}
		numbers[row] = *entry - 1
	}
	return others
}

// Unnumbered returns those of some rows whose numbers are negative. room has a place for all rows.
func Unnumbered(room []uint32, numbers []int32, rows []uint32) []uint32 {
	n := uint32(0)
	for _, row := range rows {
		room[n] = row
		n += uint32(numbers[row]) >> 31
	}
	return room[:n]
}
