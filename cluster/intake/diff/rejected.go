package diff

import (
	"context"
	"unicode/utf8"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/engine/ingest"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// rejectedRows tracks whether an event that a range replacement would remove may belong to a rejected row.
type rejectedRows struct {
	count      int64
	unreadable int64           // they may stand for any event
	contacts   map[uint64]bool // hashes of the ids that rows name, and of their merge targets
	instants   map[int64]bool  // of the rows that name nobody

	// These count the events that would be removed.
	ofContacts int64
	atInstants int64
}

func newRejectedRows() rejectedRows {
	return rejectedRows{contacts: map[uint64]bool{}, instants: map[int64]bool{}}
}

func (e *events) noteRejected(ctx context.Context, mapped *ingest.Result) error {
	targets, err := e.mergeTargetsOf(ctx, mapped.Remnants)
	if err != nil {
		return err
	}
	e.rejected.add(mapped, targets)
	const bytesPerKey = 32
	return e.memory.Take((len(mapped.Remnants) + len(targets)) * bytesPerKey)
}

// mergeTargetsOf returns all who may have the events of rejected rows by now. Without the time of a row, any merge of its id may apply.
func (e *events) mergeTargetsOf(ctx context.Context, remnants []ingest.Remnant) (targets []string, _ error) {
	named := &change.Delete{}
	for _, remnant := range remnants {
		if id := remnant.Contact; id != "" && len(id) <= schema.MaxIDBytes && utf8.ValidString(id) {
			named.IDs.Append([]byte(id))
		}
	}
	if named.IDs.Len() == 0 {
		return nil, nil
	}
	answer, err := e.Ask(ctx, idsQuestion(AskPasts, e.Stmt.Target.Name, named.IDs))
	if err != nil {
		return nil, err
	}
	for _, past := range answer.Pasts {
		if past.Owner != "" {
			targets = append(targets, past.Owner)
		}
		for _, merge := range past.Merges {
			targets = append(targets, merge.Into)
		}
	}
	return targets, nil
}

func (r *rejectedRows) add(mapped *ingest.Result, mergeTargets []string) {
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
	for _, id := range mergeTargets {
		r.contacts[xxh3.HashString(id)] = true
	}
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
