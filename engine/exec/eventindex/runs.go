package eventindex

import (
	"github.com/musterdb/muster/storage/kernel"
)

// eventRuns is the runs of a batch: neighbours with one contact and one key, in the order of time, as the lines of an order are.
// The head of a run stands for all of it when bundles and their first events are looked for.
type eventRuns struct {
	starts []uint64 // a bit for each place in Batch.Events
	heads  []uint32 // the events at these places

	words    []int64 // scratch
	contacts []uint16
	later    []uint64
}

// find finds the runs of a batch. It returns false if they are too short for that to pay.
func (r *eventRuns) find(b *Batch) bool {
	const fewEvents = 32
	n := len(b.Events)
	if n < fewEvents {
		return false
	}
	r.starts = sized(r.starts, kernel.Words(n))
	clear(r.starts)
	kernel.MarkChanges(r.starts, chosen(&r.contacts, b.Contacts, b.Events))
	if kernel.Count(r.starts) > n/2 {
		return false
	}
	kernel.MarkChanges(r.starts, chosen(&r.words, b.Keys, b.Events))
	r.markDescents(chosen(&r.words, b.Times, b.Events))
	r.heads = kernel.AppendRowsFrom(r.heads[:0], r.starts, 0)
	kernel.Take(r.heads, b.Events, r.heads)
	return len(r.heads) <= n/2
}

// markDescents has a run start at each event that is earlier than the one before it.
func (r *eventRuns) markDescents(times []int64) {
	r.later = sized(r.later, len(r.starts))
	clear(r.later)
	kernel.Greater(r.later[:kernel.Words(len(times)-1)], times[:len(times)-1], times[1:])
	carried := uint64(0)
	for w, word := range r.later {
		r.starts[w] |= word<<1 | carried
		carried = word >> 63
	}
}
