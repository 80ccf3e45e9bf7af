package feed

import (
	"slices"

	"github.com/musterdb/muster/engine/incremental/transition"
	"github.com/musterdb/muster/storage/schema"
)

// Most readers follow a few segments of a thousand. They need not be woken for the transitions of the others, nor decode them.

// recentMoves has for each segment an upper bound of the number after its last transition. Segments whose ids are equal modulo
// recentEntries share an entry, which only makes the bound larger.
type recentMoves struct {
	opened uint64   // nothing is known before this number
	ends   []uint64 // up to the last entry in use, since most bases have few segments
}

const recentEntries = 1024

func (m *recentMoves) note(moves []transition.Move, end uint64) {
	for _, move := range moves {
		entry := int(move.Segment() % recentEntries)
		for len(m.ends) <= entry {
			m.ends = append(m.ends, 0)
		}
		m.ends[entry] = end
	}
}

// mayHave says whether some segments may have a transition from a number on.
func (m *recentMoves) mayHave(segments []schema.SegmentID, from uint64) bool {
	return from < m.opened || slices.ContainsFunc(segments, func(s schema.SegmentID) bool {
		entry := int(s % recentEntries)
		return entry < len(m.ends) && m.ends[entry] > from
	})
}

// Skip moves the reader to the end of the feed if some segments are known to have no transition on the way, and says whether it did.
// From the first call on, the channel of Notify is woken only by these segments and by the feed's closing.
func (r *Reader) Skip(segments []schema.SegmentID) bool {
	f := r.feed
	f.mu.Lock()
	defer f.mu.Unlock()
	r.segments = segments
	if f.closed || f.recent.mayHave(segments, r.Number()) {
		return false
	}
	r.address = f.tail.address
	r.at = f.published
	r.records = nil
	r.rest = nil
	r.thinned = nil
	return true
}
