package incremental

import (
	"github.com/musterdb/muster/storage/kernel"
)

// A step reads the network's tables at thousands of random positions. Between requests they leave the CPU cache, and each
// read would miss separately. So the tables are a few flat arrays, which are prefetched whole.

const (
	// coldAfter is the idle time, in ms, after which the tables are assumed to have left the cache.
	coldAfter = 10
	// termsPerRow is how many terms it pays to fetch for each row of a step.
	termsPerRow = 1024
)

// prefetchTables prefetches the tables if they are cold and the step has enough rows.
func (b *batch) prefetchTables(rows int, clock int64) {
	n := b.net
	if rows*termsPerRow < len(n.terms) {
		return
	}
	last := b.prefetchedAt
	b.prefetchedAt = clock
	if clock-last < coldAfter {
		return
	}
	kernel.FetchAll(b.verdicts)
	kernel.FetchAll(b.vectorOf)
	kernel.FetchAll(b.finder.dirty)
	kernel.FetchAll(n.terms)
	kernel.FetchAll(n.formulas)
	kernel.FetchAll(n.clauses)
	kernel.FetchAll(n.listed)
	kernel.FetchAll(n.users)
	kernel.FetchAll(n.userStarts)
}
