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

	// Amounts are skewed, so a window over the low end of a wider range still catches most. Beyond this span it would not.
	maxSpanForWindow = 16 * maxWindow

	// Entries cost time whether or not rows have them.
	entriesPerRow = 16
)

// ExpectWords hints that about rows values from lo to hi will be interned for a term. Values outside the range remain valid.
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
	return t.charge(v.words.Bytes() - before)
}

// openWindow creates a window for [first, first+length). Indexed words in that range are copied, and their index entries
// become unused.
func (t *WordTable) openWindow(first int64, length int) {
	t.window = recycle.Make[int32](length + 1)
	t.first = first
	for i := range t.index {
		if e := &t.index[i]; e.ordinal != 0 && t.inWindow(e.word()) {
			t.window[e.word()-first] = e.ordinal
		}
	}
}

func (t *WordTable) inWindow(w int64) bool {
	return len(t.window) > 0 && uint64(w-t.first) < uint64(len(t.window)-1)
}

// internByWindow interns the words inside the window, and returns the other rows in buf.
func (t *WordTable) internByWindow(ordinals []int32, words []int64, rows []uint32, buf *[ProbeBatch]uint32) []uint32 {
	// The first loop takes no branch on what it loads, so its cache misses overlap.
	window := t.window
	first := t.first
	outside := uint64(len(t.window) - 1)
	all := int32(0)
	for _, row := range rows {
		at := uint64(words[row] - first)
		ordinal := window[at^(at^outside)&-kernel.Bit(at > outside)] - 1
		ordinals[row] = ordinal
		all |= ordinal
	}
	if all >= 0 {
		return nil
	}

	others := buf[:0]
	for _, row := range UnresolvedRows(buf[:], ordinals, rows) {
		if !t.inWindow(words[row]) {
			others = append(others, row)
			continue
		}
		entry := &window[words[row]-first]
		if *entry == 0 {
			t.words = append(t.words, words[row])
			*entry = int32(len(t.words))
		}
		ordinals[row] = *entry - 1
	}
	return others
}

// UnresolvedRows returns the rows whose ordinal is negative. buf must be as long as rows.
func UnresolvedRows(buf []uint32, ordinals []int32, rows []uint32) []uint32 {
	n := uint32(0)
	for _, row := range rows {
		buf[n] = row
		n += uint32(ordinals[row]) >> 31
	}
	return buf[:n]
}
