package incremental

import (
	"sync"

	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// A term fails for a contact if it would raise an error in a statement, or exceeds its budget. In derivation version 1 it is
// then unknown. Since DerivationOfCauses it has no value at all; undecided.go describes the effect on segments.

// mayFail reports whether some term of a condition may fail.
func mayFail(cond plan.Expr) (may bool) {
	plan.Walk(cond, func(x plan.Expr) {
		switch x := x.(type) {
		case *plan.Arith, *plan.Neg, *plan.Call, *plan.Cast, *plan.AddCalendar, *plan.Leads:
			may = true
		case *plan.Agg:
			totals := x.Fn == plan.AggSum || x.Fn == plan.AggAvg
			may = may || x.Arg != nil || x.Rank != nil || totals && x.Prop.T.Kind != schema.KindInt && x.Prop.T.Kind != schema.KindDecimal
		default:
			may = may || x == unbindable || triesPairs(x)
		}
	})
	return may
}

// fail records that a term has failed for the given contacts.
func (b *batch) fail(v *verdict, contacts mask) {
	if contacts != 0 && b.net.holdsOnError {
		v.is[0], v.is[1] = v.is[0]&^contacts, v.is[1]&^contacts
		v.failed = v.failed | contacts
		b.failing = b.failing | contacts
	}
}

// filter compiles an event filter. If part of it fails and the rest does not decide the result, the contact is marked in
// filterFailed, and the event matches only in an optimistic batch.
func (l *linker) filter(x plan.Expr) test {
	whole := l.scalar(x)
	env := l.env
	if !l.holdsOnError {
		return whole
	}
	byParts := sync.OnceValue(func() boundedTest { return (&linker{env: env}).boundedTest(x, scalar.True) })
	return func(c *contact) scalar.Tri {
		t := whole(c)
		if !c.failed {
			return t
		}
		passes := byParts()(c, c.optimistic)
		if passes != byParts()(c, !c.optimistic) {
			c.filterFailed = c.filterFailed | 1<<c.pos
			c.filterErrors = c.filterErrors + 1
		}
		c.failed = false
		return scalar.Truth(passes)
	}
}

// boundedTest evaluates a condition whose parts may fail. It reports whether the condition certainly has the wanted value
// or, if optimistic, possibly has it.
type boundedTest func(c *contact, optimistic bool) bool

func (l *linker) boundedTest(x plan.Expr, want scalar.Tri) boundedTest {
	switch x := x.(type) {
	case *plan.Not:
		return l.boundedTest(x.X, want.Not())
	case *plan.IsTrue:
		isTrue := l.boundedTest(x.X, scalar.True)
		negated := want != scalar.True
		return func(c *contact, optimistic bool) bool { return isTrue(c, optimistic != negated) != negated }
	case *plan.And:
		return l.boundedJunction(x.Terms, want, want == scalar.True)
	case *plan.Or:
		return l.boundedJunction(x.Terms, want, want == scalar.False)
	}
	t := l.scalar(x)
	return func(c *contact, optimistic bool) bool {
		c.failed = false
		if value := t(c); !c.failed {
			return value == want
		}
		return optimistic
	}
}

// boundedJunction combines the tests of terms: all must have the wanted value, or else any one.
func (l *linker) boundedJunction(terms []plan.Expr, want scalar.Tri, all bool) boundedTest {
	var tests []boundedTest
	for _, x := range terms {
		tests = append(tests, l.boundedTest(x, want))
	}
	return func(c *contact, optimistic bool) bool {
		for _, g := range tests {
			if g(c, optimistic) != all {
				return !all
			}
		}
		return all
	}
}

// reconsider evaluates a term again optimistically, and fails it for the contacts whose result differs. So an event whose
// filter fails is harmless if it is outside the window, or other events decide the term.
func (b *batch) reconsider(term int32, contacts mask, v *verdict) {
	other := b.batch()
	defer other.release()
	other.moveTo(b.rows, b.clock)

	// Lend the decoded histories to the second batch, instead of decoding them again.
	swap := func() {
		for i := range scan.BitsOf(contacts) {
			b.histories[i], other.histories[i] = other.histories[i], b.histories[i]
		}
	}
	b.decode(contacts)
	swap()
	other.optimistic = true
	other.decoded = contacts
	w := other.verdict(term, contacts)
	b.fail(v, contacts&(w.failed|(w.is[0]^v.is[0])|(w.is[1]^v.is[1])))
	swap()
	other.optimistic = false
}
