package eval

import (
	"cmp"
	"slices"

	"github.com/musterdb/muster/engine/internal/sequence"
)

// maxInsertionSort is the length up to which insertion sort is fastest.
const maxInsertionSort = 32

func compareEvents(a, b *sequence.Event) int {
	if a.Time != b.Time {
		return cmp.Compare(a.Time, b.Time)
	}
	return cmp.Compare(a.Ref, b.Ref)
}

// sortEvents sorts by time, and then by Ref.
func sortEvents(events []sequence.Event) {
	if len(events) > maxInsertionSort {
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
