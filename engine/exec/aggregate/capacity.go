package aggregate

import (
	"math/bits"

	"github.com/musterdb/muster/engine/exec/internal/hashtable"
)

// withCapacity returns s with a capacity of at least n.
func withCapacity[T any](s []T, n int) []T {
	if n <= cap(s) {
		return s
	}
	out := make([]T, len(s), hashtable.CapacityFor(n))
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
