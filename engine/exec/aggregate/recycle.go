package aggregate

import "github.com/musterdb/muster/engine/internal/recycle"

// enlarge is withCapacity in place, for elements without pointers. Nothing else may refer to the array, which may be recycled.
// The new capacity holds anything.
func enlarge[T any](s *[]T, n int) {
	if n <= cap(*s) {
		return
	}
	larger := recycle.Dirty[T](capacityFor(n))[:len(*s)]
	copy(larger, *s)
	recycle.Free(s)
	*s = larger
}

// resize is grown in place, as enlarge is. New elements are cleared only now, so that they are in the cache when they are added to.
func resize[T any](s *[]T, n int) {
	enlarge(s, n)
	before := min(len(*s), n)
	*s = (*s)[:n]
	clear((*s)[before:])
}

// Recycle hands the table's arrays to later tables. Neither the table nor what it has returned of them may be used afterwards.
func (t *Table) Recycle() {
	for _, y := range t.tallies {
		switch y := y.(type) {
		case *count:
			recycle.Free(&y.n)
		case *sum:
			recycle.Free(&y.states)
		}
	}
	for i := range t.pairs {
		t.pairs[i].recycle()
		recycle.Free(&t.pairs[i].grid)
	}
	for i := range t.terms {
		recycle.Free(&t.terms[i].integers)
		t.terms[i].words.recycle()
	}
}

func (t *WordTable) recycle() {
	recycle.Free(&t.words)
	recycle.Free(&t.index)
	recycle.Free(&t.window)
}
