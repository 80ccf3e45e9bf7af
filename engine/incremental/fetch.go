package incremental

import (
	"github.com/musterdb/muster/storage/kernel"
)

// A step reads the tables of a network at thousands of places in no order. Between two requests they leave the processor's
// cache, and each place would wait for memory by itself. So they lie in a few arrays, which are fetched whole.

const (
	// coldAfter is the pause after which a batch's core is taken to have lost the tables, ms.
	coldAfter = 10
	// termsPerRow is how many terms it pays to fetch for each row of a step.
	termsPerRow = 1024
)

// fetchTables prepares a step over some rows at a clock.
func (b *batch) fetchTables(rows int, clock int64) {
	n := b.net
	if rows*termsPerRow < len(n.terms) {
		return
	}
	last := b.fetched
	if b.fetched = clock; clock-last < coldAfter {
		return
	}
	kernel.FetchAll(b.verdicts)
	kernel.FetchAll(b.vectorOf)
	kernel.FetchAll(b.finder.suspected)
	kernel.FetchAll(n.terms)
	kernel.FetchAll(n.formulas)
	kernel.FetchAll(n.clauses)
	kernel.FetchAll(n.listed)
	kernel.FetchAll(n.users)
	kernel.FetchAll(n.userStarts)
}
