package aggregate

import "math/bits"

// doublingLimit is the capacity from which on arrays grow by a quarter. Doubling them would leave up to half of a budget unused.
const doublingLimit = 1 << 22

// capacityFor returns the capacity of an array of n elements. It depends on n alone, so that memory can be reserved before it is
// allocated.
func capacityFor(n int) int {
	if n <= 1 {
		return n
	}
	capacity := min(1<<bits.Len(uint(n-1)), doublingLimit)
	for capacity < n {
		capacity += capacity / 4
	}
	return capacity
}

// withCapacity returns s with a capacity of at least n.
func withCapacity[T any](s []T, n int) []T {
	if n <= cap(s) {
		return s
	}
	out := make([]T, len(s), capacityFor(n))
	copy(out, s)
	return out
}

// extended returns s with length n. New elements are zero.
func extended[T any](s []T, n int) []T { return withCapacity(s, n)[:n] }

// ProbeBatch is the most keys that a hash table looks up at once. Their cache misses overlap, and what they load is still in the
// first-level cache when it is used.
const ProbeBatch = 256

// cachedEntries is the length up to which an index is expected to stay in the CPU cache.
const cachedEntries = 1 << 14

// indexLength returns the size, a power of two, of a hash index for keys existing entries and more new ones. A small index
// is kept sparse, because there a second probe costs more than the memory does.
func indexLength(keys, more int) int {
	sparse := min(8*keys, cachedEntries)
	threeQuartersFull := (keys+more)*4/3 + 1
	return 1 << bits.Len(uint(max(sparse, threeQuartersFull, 8)-1))
}
