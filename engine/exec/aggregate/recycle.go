package aggregate

import (
	"github.com/musterdb/muster/engine/exec/internal/hashtable"
	"github.com/musterdb/muster/engine/internal/recycle"
)

// enlarge gives *s capacity for n elements, and recycles the old array. T must have no pointers, and nothing else may refer
// to the array. The new capacity is not zeroed.
func enlarge[T any](s *[]T, n int) {
	if n <= cap(*s) {
		return
	}
	larger := recycle.Dirty[T](hashtable.CapacityFor(n))[:len(*s)]
	copy(larger, *s)
	recycle.Free(s)
	*s = larger
}

// resize sets the length of *s to n, under the rules of enlarge. New elements are zeroed only now, so that they are in the
// CPU cache when they are updated.
func resize[T any](s *[]T, n int) {
	enlarge(s, n)
	before := min(len(*s), n)
	*s = (*s)[:n]
	clear((*s)[before:])
}

// Recycle hands the table's arrays to later tables. Neither the table nor what it has returned of them may be used afterwards.
func (t *Table) Recycle() {
	for _, agg := range t.aggregators {
		recycleStates(agg)
	}
	t.keys.Free()
	t.memos.release()
	for i := range t.terms {
		recycle.Free(&t.terms[i].integers)
		t.terms[i].words.Free()
	}
}

func recycleStates(agg aggregator) {
	if log := wordLogOf(agg); log != nil {
		log.recycle()
	}
	switch y := agg.(type) {
	case *count:
		recycle.Free(&y.n)
	case *wordMinMax:
		recycle.Free(&y.ranks)
		recycle.Free(&y.worst)
	case *textMinMax:
		recycle.Free(&y.places)
	case *quotientSum:
		recycle.Free(&y.sums)
	case *sum:
		recycle.Free(&y.states)
	}
}
