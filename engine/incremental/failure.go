package incremental

import (
	"sync"

	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// A term fails for a contact where it would end a statement with an error, or costs too much. In the first derivation it is unknown
// then. From DerivationOfCauses on it has no value at all, and undecided.go says what follows for the segments that have it.

// mayFail says whether some term of a condition may fail.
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

// fail says that a term has failed for some contacts.
func (b *batch) fail(v *verdict, contacts mask) {
	if contacts != 0 && b.net.keeps {
		v.is[0], v.is[1] = v.is[0]&^contacts, v.is[1]&^contacts
		v.failed, b.failing = v.failed|contacts, b.failing|contacts
	}
}

// filter compiles a test of an event. Where it fails, and what else it says of the event does not settle the matter, the contact is
// in doubt, and the event passes only in a batch that is hopeful.
func (l *linker) filter(x plan.Expr) test {
	whole, env := l.scalar(x), l.env
	if !l.keeps {
		return whole
	}
	byParts := sync.OnceValue(func() guess { return (&linker{env: env}).guess(x, scalar.True) })
	return func(c *contact) scalar.Tri {
		t := whole(c)
		if !c.failed {
			return t
		}
		passes := byParts()(c, c.hopeful)
		if passes != byParts()(c, !c.hopeful) {
			c.doubted, c.doubts = c.doubted|1<<c.at, c.doubts+1
		}
		c.failed = false
		return scalar.Truth(passes)
	}
}

// guess says whether a condition has a value for sure, or if hopeful, whether it may have it.
type guess func(c *contact, hopeful bool) bool

func (l *linker) guess(x plan.Expr, want scalar.Tri) guess {
	switch x := x.(type) {
	case *plan.Not:
		return l.guess(x.X, want.Not())
	case *plan.IsTrue:
		isTrue, turned := l.guess(x.X, scalar.True), want != scalar.True
		return func(c *contact, hopeful bool) bool { return isTrue(c, hopeful != turned) != turned }
	case *plan.And:
		return l.guessAmong(x.Terms, want, want == scalar.True)
	case *plan.Or:
		return l.guessAmong(x.Terms, want, want == scalar.False)
	}
	t := l.scalar(x)
	return func(c *contact, hopeful bool) bool {
		c.failed = false
		if value := t(c); !c.failed {
			return value == want
		}
		return hopeful
	}
}

// guessAmong is guess where all terms must have the value, or else one of them.
func (l *linker) guessAmong(terms []plan.Expr, want scalar.Tri, all bool) guess {
	var guesses []guess
	for _, x := range terms {
		guesses = append(guesses, l.guess(x, want))
	}
	return func(c *contact, hopeful bool) bool {
		for _, g := range guesses {
			if g(c, hopeful) != all {
				return !all
			}
		}
		return all
	}
}

// reconsider evaluates a term again for contacts in doubt, with the events whose filters fail. It fails where that makes a difference.
// So such an event does not count while it lies outside of the window, or others have decided the term.
func (b *batch) reconsider(term int32, contacts mask, v *verdict) {
	other := b.batch()
	defer other.release()
	other.moveTo(b.rows, b.clock)
	swap := func() {
		for i := range scan.BitsOf(contacts) {
			b.histories[i], other.histories[i] = other.histories[i], b.histories[i]
		}
	}
	b.decode(contacts)
	swap()
	other.hopeful, other.decoded = true, contacts
	w := other.verdict(term, contacts)
	b.fail(v, contacts&(w.failed|(w.is[0]^v.is[0])|(w.is[1]^v.is[1])))
	swap()
	other.hopeful = false
}
