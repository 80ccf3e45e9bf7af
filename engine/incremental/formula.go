package incremental

import (
	"slices"

	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// formula is a segment's condition as a conjunction of clauses.
type formula struct {
	id             schema.SegmentID
	from, slow, to int32 // a range of network.clauses; those before slow only compare an attribute with constants
}

// clause tests whether a term has a given truth value, or heads a group: the conjunction of the clauses that follow it.
// Clauses are two-valued, so OR is a negated group of negated clauses.
type clause struct {
	term    int32 // for a group: the bitwise complement of its length, including nested groups
	want    scalar.Tri
	negated int8 // -1 or 0, so that it extends to an XOR mask
}

// masks is a set of contacts after the step (is) and before it (was).
type masks struct{ is, was mask }

// members returns the contacts that certainly are, and certainly were, in a segment.
func (b *batch) members(f *formula, contacts mask) masks {
	return b.pass(b.net.clauses[f.from:f.to], masks{contacts, contacts}, 0)
}

// pass returns the contacts that pass all clauses. It short-circuits: a term is evaluated only for contacts that are still
// left. A failed term counts as passing for the contacts in optimistic, and as not passing for the others.
func (b *batch) pass(clauses []clause, left masks, optimistic mask) masks {
	for i := 0; i < len(clauses) && left.is|left.was != 0; i++ {
		var passed masks
		x := clauses[i]
		if x.term < 0 {
			passed = b.pass(clauses[i+1:][:^x.term], left, optimistic^mask(x.negated))
			i += int(^x.term)
		} else {
			v := &b.verdicts[x.term]
			if !v.knows(b.epoch, left.is|left.was) {
				b.evaluate(x.term, left.is|left.was)
			}
			// The value before the step is the current one with the changed bits flipped back.
			passed = masks{v.is[x.want&1], v.is[x.want&1] ^ v.flipped[x.want&1]}
			if passesOnError := optimistic ^ mask(x.negated); b.failing != 0 {
				passed = masks{passed.is | v.failed&passesOnError, passed.was | (v.failed^v.flippedFailed)&passesOnError}
			}
		}
		left = masks{left.is & (passed.is ^ mask(x.negated)), left.was & (passed.was ^ mask(x.negated))}
	}
	return left
}

// formula compiles a segment's conjuncts, with the cheap ones first.
func (l *linker) formula(id schema.SegmentID, cond plan.Expr) formula {
	from := int32(len(l.clauses))
	l.conjuncts = conjuncts(l.conjuncts[:0], cond)
	rest := slices.DeleteFunc(l.conjuncts, l.addIfCheap)
	slow := int32(len(l.clauses))
	for _, x := range rest {
		l.addClause(x, scalar.True, 0)
	}
	return formula{id, from, slow, int32(len(l.clauses))}
}

// conjuncts appends conditions that are all true exactly where x is.
func conjuncts(to []plan.Expr, x plan.Expr) []plan.Expr {
	switch x := x.(type) {
	case *plan.IsTrue:
		return conjuncts(to, x.X)
	case *plan.And:
		for _, t := range x.Terms {
			to = conjuncts(to, t)
		}
		return to
	}
	return append(to, x)
}

func (l *linker) addIfCheap(x plan.Expr) bool {
	cheap := l.isCheap(x)
	if cheap {
		l.addClause(x, scalar.True, 0)
	}
	return cheap
}

// isCheap reports whether a condition only compares one attribute with constants.
func (l *linker) isCheap(x plan.Expr) bool {
	switch x := x.(type) {
	case *plan.Not:
		return l.isCheap(x.X)
	case *plan.IsTrue, *plan.And, *plan.Or:
		return false
	}
	term := l.termOf(x)
	return l.terms[term].attr != noAttr
}

// addClause appends clauses that test whether x has the value want, which is true or false.
func (l *linker) addClause(x plan.Expr, want scalar.Tri, negated int8) {
	unless := func(b bool) int8 { return -int8(oneIf(!b)) }
	switch x := x.(type) {
	case *plan.Not:
		l.addClause(x.X, want.Not(), negated)
	case *plan.IsTrue:
		l.addClause(x.X, scalar.True, negated^unless(want == scalar.True))
	case *plan.And:
		l.addGroup(x.Terms, want, negated, unless(want == scalar.True))
	case *plan.Or:
		l.addGroup(x.Terms, want, negated, unless(want == scalar.False))
	default:
		l.clauses = append(l.clauses, clause{l.termOf(x), want, negated})
	}
}

// addGroup appends a group that requires the value want of all terms, or of any if anyOf is -1.
func (l *linker) addGroup(terms []plan.Expr, want scalar.Tri, negated, anyOf int8) {
	group := len(l.clauses)
	l.clauses = append(l.clauses, clause{negated: negated ^ anyOf})
	for _, x := range terms {
		l.addClause(x, want, anyOf)
	}
	l.clauses[group].term = ^int32(len(l.clauses) - group - 1)
}

// findUsers builds the inverted index from terms to segments, with a counting sort.
func (n *network) findUsers() {
	n.userStarts = make([]int32, len(n.terms)+1)
	each := func(f func(term, pos int32)) {
		for pos, formula := range n.formulas {
			for _, x := range n.clauses[formula.from:formula.to] {
				if x.term >= 0 {
					f(x.term, int32(pos))
				}
			}
		}
	}
	each(func(term, _ int32) { n.userStarts[term]++ })
	for i := range n.terms {
		n.userStarts[i+1] += n.userStarts[i]
	}
	n.users = make([]int32, n.userStarts[len(n.terms)])
	each(func(term, pos int32) {
		n.userStarts[term]--
		n.users[n.userStarts[term]] = pos
	})
}

// usersOf returns the indexes of the segments that use a term.
func (n *network) usersOf(term int32) []int32 {
	return n.users[n.userStarts[term]:n.userStarts[term+1]]
}
