package incremental

import (
	"slices"

	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// formula is a segment as clauses, all of which its members pass.
type formula struct {
	id             schema.SegmentID
	from, slow, to int32 // in the network's clauses; those before slow are quick
}

// clause is passed by the contacts for whom a term has a truth value. A group is passed by those who pass all of the clauses that
// follow it. So there are two values only, and OR is a negated group of negated clauses.
type clause struct {
	term    int32 // of a group: ^ the number of its clauses, with those of inner groups
	want    scalar.Tri
	negated int8 // −1 or 0
}

// masks are contacts by the values of now, and by those of before the step.
type masks struct{ is, was mask }

// members returns which of some contacts are and were in a segment for sure.
func (b *batch) members(f *formula, contacts mask) masks {
	return b.pass(b.net.clauses[f.from:f.to], masks{contacts, contacts}, 0)
}

// pass returns those of some contacts who pass all clauses. A term is evaluated only for who has passed those before it. One that has
// failed counts in favour of the hopeful, and against the others.
func (b *batch) pass(clauses []clause, left masks, hopeful mask) masks {
	for i := 0; i < len(clauses) && left.is|left.was != 0; i++ {
		var passed masks
		x := clauses[i]
		if x.term < 0 {
			passed = b.pass(clauses[i+1:][:^x.term], left, hopeful^mask(x.negated))
			i += int(^x.term)
		} else {
			v := &b.verdicts[x.term]
			if !v.knows(b.round, left.is|left.was) {
				b.evaluate(x.term, left.is|left.was)
			}
			passed = masks{v.is[x.want&1], v.is[x.want&1] ^ v.flipped[x.want&1]}
			if hope := hopeful ^ mask(x.negated); b.failing != 0 {
				passed = masks{passed.is | v.failed&hope, passed.was | (v.failed^v.flippedFailed)&hope}
			}
		}
		left = masks{left.is & (passed.is ^ mask(x.negated)), left.was & (passed.was ^ mask(x.negated))}
	}
	return left
}

// formula links the conjuncts of a segment. The quick ones are tested first, and leave fewer contacts for the others.
func (l *linker) formula(id schema.SegmentID, cond plan.Expr) formula {
	from := int32(len(l.clauses))
	l.conjuncts = conjuncts(l.conjuncts[:0], cond)
	rest := slices.DeleteFunc(l.conjuncts, l.addIfQuick)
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

func (l *linker) addIfQuick(x plan.Expr) bool {
	quick := l.isQuick(x)
	if quick {
		l.addClause(x, scalar.True, 0)
	}
	return quick
}

// isQuick says whether a condition holds one attribute against constants.
func (l *linker) isQuick(x plan.Expr) bool {
	switch x := x.(type) {
	case *plan.Not:
		return l.isQuick(x.X)
	case *plan.IsTrue, *plan.And, *plan.Or:
		return false
	}
	term := l.termOf(x)
	return l.terms[term].attr != noAttr
}

// addClause adds one that asks whether x has the value want, which is true or false.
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

// addGroup is addClause where all terms must have the value, or with some = −1 one of them.
func (l *linker) addGroup(terms []plan.Expr, want scalar.Tri, negated, some int8) {
	group := len(l.clauses)
	l.clauses = append(l.clauses, clause{negated: negated ^ some})
	for _, x := range terms {
		l.addClause(x, want, some)
	}
	l.clauses[group].term = ^int32(len(l.clauses) - group - 1)
}

// findUsers lists the places of the segments that have each term, in one array.
func (n *network) findUsers() {
	n.userStarts = make([]int32, len(n.terms)+1)
	each := func(f func(term, place int32)) {
		for place, formula := range n.formulas {
			for _, x := range n.clauses[formula.from:formula.to] {
				if x.term >= 0 {
					f(x.term, int32(place))
				}
			}
		}
	}
	each(func(term, _ int32) { n.userStarts[term]++ })
	for i := range n.terms {
		n.userStarts[i+1] += n.userStarts[i]
	}
	n.users = make([]int32, n.userStarts[len(n.terms)])
	each(func(term, place int32) {
		n.userStarts[term]--
		n.users[n.userStarts[term]] = place
	})
}

func (n *network) usersOf(term int32) []int32 {
	return n.users[n.userStarts[term]:n.userStarts[term+1]]
}
