package living

import (
	"slices"

	"github.com/musterdb/muster/storage/kernel"
)

// A step reads the tables of a network at thousands of places in no order. Between two batches of events they leave the processor's
// cache, and each place would wait for memory by itself. So they lie in a few arrays, which are fetched whole.

// packed is the memory of a network's short lists.
type packed struct {
	users    []int32
	userBits []uint64
	rungs    []rung
	counters []counter
}

// pack moves lists into one array, and returns it.
func pack[T any](lists [][]T) []T {
	all := slices.Concat(lists...)
	rest := all
	for i, list := range lists {
		lists[i], rest = rest[:len(list):len(list)], rest[len(list):]
	}
	return all
}

// packUsers also gives bits to the terms that have so many users that these are quicker to add.
func (n *network) packUsers() {
	words := kernel.Words(len(n.formulas))
	lists := make([][]int32, len(n.terms))
	for i := range n.terms {
		t := &n.terms[i]
		if t.userBits = noBits; len(t.users) <= max(4, words/4) {
			lists[i] = t.users
			continue
		}
		t.userBits = int32(len(n.packed.userBits))
		n.packed.userBits = append(n.packed.userBits, make([]uint64, words)...)
		setBits(n.packed.userBits[t.userBits:], t.users)
	}
	n.packed.users = pack(lists)
	for i := range n.terms {
		n.terms[i].users = lists[i]
	}
}

const noBits = -1

// addUsers sets the bits of the segments that have a term.
func (n *network) addUsers(segments []uint64, t *term) {
	if t.userBits == noBits {
		setBits(segments, t.users)
	} else {
		kernel.Or(segments, n.packed.userBits[t.userBits:])
	}
}

func setBits(words []uint64, places []int32) {
	for _, place := range places {
		words[place>>6] |= 1 << (place & 63)
	}
}

const (
	// coldAfter is the pause after which a contact's core is taken to have lost the tables, ms.
	coldAfter = 10
	// termsPerRow is how many terms it pays to fetch for each row of a step.
	termsPerRow = 128
)

// fetchTables prepares a step over some rows at a clock.
func (c *contact) fetchTables(rows int, clock int64) {
	n := c.net
	if rows*termsPerRow < len(n.terms) {
		return
	}
	last := c.fetched
	if c.fetched = clock; clock-last < coldAfter {
		return
	}
	kernel.FetchAll(c.numbers)
	kernel.FetchAll(c.noted)
	kernel.FetchAll(c.lists)
	kernel.FetchAll(n.terms)
	kernel.FetchAll(n.formulas)
	kernel.FetchAll(n.branches)
	kernel.FetchAll(n.rungs)
	kernel.FetchAll(n.ladders)
	kernel.FetchAll(n.counters)
	kernel.FetchAll(n.packed.users)
	kernel.FetchAll(n.packed.userBits)
	kernel.FetchAll(n.packed.rungs)
	kernel.FetchAll(n.packed.counters)
	for _, selectors := range n.byType {
		for _, s := range selectors {
			kernel.FetchValue(s)
		}
		for _, s := range selectors {
			kernel.FetchAll(s.types)
		}
	}
}
