package eval

import (
	"cmp"
	"slices"

	"github.com/musterdb/muster/engine/internal/sequence"
)

// few is the number of events up to which inserting one after the other beats sorting.
const few = 32

func compareEvents(a, b *sequence.Event) int {
	if a.Time != b.Time {
		return cmp.Compare(a.Time, b.Time)
	}
	return cmp.Compare(a.Ref, b.Ref)
}

// order puts events in total order.
func order(events []sequence.Event) {
	if len(events) > few {
		slices.SortFunc(events, func(a, b sequence.Event) int { return compareEvents(&a, &b) })
		return
	}
	for i := 1; i < len(events); i++ {
		e := events[i]
		k := i
		for k > 0 && (events[k-1].Time > e.Time || events[k-1].Time == e.Time && events[k-1].Ref > e.Ref) {
			events[k] = events[k-1]
			k--
		}
		events[k] = e
	}
}
