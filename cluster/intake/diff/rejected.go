package diff

import (
	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/engine/ingest"
	"github.com/musterdb/muster/engine/reserve"
)

// rejectedRows tells whether an event that a replacement would remove may be that of a row which did not fit.
type rejectedRows struct {
	count      int64
	unreadable int64           // they may stand for any event
	contacts   map[uint64]bool // hashes of the ids that rows name
	instants   map[int64]bool  // of the rows that name nobody

	// These count the events that would be removed.
	ofContacts int64
	atInstants int64
}

func newRejectedRows() rejectedRows {
	return rejectedRows{contacts: map[uint64]bool{}, instants: map[int64]bool{}}
}

func (r *rejectedRows) add(mapped *ingest.Result, memory *reserve.Budget) error {
	count := len(mapped.Rejected) - mapped.Refused // a suppressed contact has no events that a range could lose
	r.count += int64(count)
	r.unreadable += int64(max(0, count-len(mapped.Remnants)))
	for _, remnant := range mapped.Remnants {
		if remnant.Contact == "" {
			r.instants[remnant.Time] = true
		} else {
			r.contacts[xxh3.HashString(remnant.Contact)] = true
		}
	}
	const bytesPerKey = 32
	return memory.Take(len(mapped.Remnants) * bytesPerKey)
}

func (r *rejectedRows) noteRemoval(event *entry) {
	if r.contacts[event.contact] {
		r.ofContacts++
	}
	if r.instants[event.time] {
		r.atInstants++
	}
}

// mayStandForRemovals tolerates a few shared instants, because a guest may order on the day of a cancelled order. Many show that the
// export has lost its contacts.
func (r *rejectedRows) mayStandForRemovals() bool {
	return r.unreadable > 0 || r.ofContacts > 0 || r.atInstants > fewEvents
}
