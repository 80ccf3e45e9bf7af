package aggregate

import (
	"math/bits"

	"github.com/musterdb/muster/storage/kernel"
)

// The lines of an order and the views of a session are neighbours, so keys often come in runs. Only the first row of a run is
// kept. Where a run ends is unpredictable, so no loop here has a branch on that.

// runStarts has a bit for each row of a batch that differs from the one before it, and for the first.
type runStarts [ProbeBatch / 64]uint64

// hasRuns reports whether at least half of the first rows repeat the value before them.
func hasRuns[T comparable](values []T, rows []uint32) bool {
	const sample = 24
	return len(rows) >= sample && bits.OnesCount64(changes(values, rows[:sample])) <= sample/2
}

// changes returns a bit for each of 1 to 64 rows that starts a run of equal values.
//
//go:noinline
func changes[T comparable](values []T, rows []uint32) (changed uint64) {
	next := values[rows[len(rows)-1]]
	for i := len(rows) - 2; i >= 0; i-- {
		value := values[rows[i]]
		changed = 2*changed + kernel.Bit(value != next)
		next = value
	}
	return 2*changed + 1
}

// markChanges has a run start wherever the value changes.
func markChanges[T comparable](starts *runStarts, values []T, rows []uint32) {
	for from := 0; from < len(rows); from += 64 {
		starts[from>>6] |= changes(values, rows[from:min(from+64, len(rows))])
	}
}

// heads returns the first row of each run, in buf.
func (s *runStarts) heads(buf *[ProbeBatch]uint32, rows []uint32) []uint32 {
	n := 0
	for w, word := range s {
		for ; word != 0; word &= word - 1 {
			buf[n] = rows[w<<6+bits.TrailingZeros64(word)]
			n++
		}
	}
	return buf[:n]
}

// DropRepeats removes most rows that repeat the slot and value of their predecessor, from at most ProbeBatch rows. It
// returns rows itself or a prefix of buf.
func DropRepeats[T comparable](buf *[ProbeBatch]uint32, slots []int32, values []T, rows []uint32) []uint32 {
	if !hasRuns(values, rows) || !hasRuns(slots, rows) {
		return rows
	}
	var starts runStarts
	markChanges(&starts, values, rows)
	markChanges(&starts, slots, rows)
	return starts.heads(buf, rows)
}
