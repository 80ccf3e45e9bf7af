package sequence

import (
	"cmp"
	"errors"
	"math"
)

// ErrBudget says that the events of one contact can be chosen in more ways than are tried.
var ErrBudget = errors.New("sequence: too many ways to choose events")

// budget bounds the work on one contact: it takes a second or so.
const budget = 50_000_000

// Judge answers what depends on events that were chosen for earlier steps.
type Judge interface {
	// Fits says whether an event that has the bit of a step fits its filter where earlier steps have the events
	// chosen: chosen[i] is that of step i, and means nothing for steps not yet chosen.
	Fits(step int, e *Event, chosen []Event) (bool, error)
	// Key returns what Pattern.ByKey compares of an event of a step; false if it is null.
	Key(step int, e *Event) (uint64, bool)
	// SameKey says whether equal keys stand for equal values.
	SameKey(step int, e *Event, other int, f *Event) bool
}

// Narrower is a Judge that can pass over events without trying each.
type Narrower interface {
	// Next returns a place among the events, from one on, before which none fits a step; None if none does at all. It also says at
	// how many entries of an index it has looked.
	Next(step, from int, chosen []Event) (place, looked int)
}

// None lies behind all places.
const None = math.MaxInt

// What a Matcher spends of its budget on trying an event against those that are chosen, and on a look into an index.
const (
	PairCost = 20
	LookCost = 4
)

// Matcher holds the memory of matching. It is used by one goroutine at a time.
type Matcher struct {
	Budget int // of one Match, in events that are tried; 0 is a statement's

	waits  []waiting
	alts   []alternative
	ways   []way
	exits  []exit
	masks  masks
	search search
	keyed  keyed
	left   int // of budget
}

// Match says whether events, in total order, hold the sequence. judge may be nil where no step depends on others.
// Errors are ErrBudget and the judge's.
func (m *Matcher) Match(p *Pattern, events []Event, judge Judge) (bool, error) {
	m.left = cmp.Or(m.Budget, budget)
	if p.judged == 0 {
		return m.free(p, events, 0)
	}
	// Without what depends on others, more is found: no loss, and mostly the end of it.
	if ok, err := m.free(p, events, p.judged&p.absents); !ok || err != nil {
		return false, err
	}
	if p.byKey != 0 {
		done, ok, err := m.matchByKey(p, events, judge)
		if done || err != nil {
			return ok, err
		}
	}
	return m.choose(p, events, judge)
}

// spend takes from the budget.
func (m *Matcher) spend(n int) error {
	if m.left -= n; m.left < 0 {
		return ErrBudget
	}
	return nil
}

// free matches by what each event fits alone, but for some steps. It goes through the instants in order and keeps of
// each positive step the choices that end there; of two choices that end with the same event the one that may reach
// further is enough.
func (m *Matcher) free(p *Pattern, events []Event, drop uint32) (bool, error) {
	m.begin(p)
	last := len(p.steps) - 1
	for lo := 0; lo < len(events); {
		hi := lo + 1
		for hi < len(events) && events[hi].Time == events[lo].Time {
			hi++
		}
		if hi == lo+1 {
			if m.one(p, events[lo].Time, events[lo].Fits&^drop) {
				return true, nil
			}
		} else if found, err := m.many(p, events[lo:hi], drop); found || err != nil {
			return found, err
		}
		lo = hi
	}
	return len(p.trailing) > 0 && m.waits[last].survives(p.clock), nil
}

func (m *Matcher) begin(p *Pattern) {
	for len(m.waits) < len(p.steps) {
		m.waits = append(m.waits, waiting{})
	}
	for i := range p.steps {
		w := &m.waits[i]
		w.reset()
		w.absent, w.within = p.gap(i), Span{}
		if i+1 < len(p.steps) {
			w.within = p.steps[i+1].within
		}
		w.alone = true
		for _, a := range w.absent {
			w.alone = w.alone && a.span.d == nil
		}
	}
}

// one takes an event that has its instant to itself. It goes backwards through the steps, so that no choice takes
// the event twice.
func (m *Matcher) one(p *Pattern, at int64, fits uint32) bool {
	last := len(p.steps) - 1
	if fits&p.absents != 0 {
		m.waits[last].forbid(at, fits, nil)
	}
	for i := last; i >= 0; i-- {
		reach, ok := m.enter(p, i, at, fits)
		follows := i < last && p.steps[i+1].next
		if follows {
			m.waits[i].nextSet = false
		}
		if !ok || fits&p.steps[i].bit == 0 || reach < at {
			continue
		}
		if i == last && len(p.trailing) == 0 {
			return true
		}
		m.keep(i, at, reach, follows)
	}
	return false
}

// keep notes a choice that ends at positive step i; adjacent, that the next step's event must come directly after.
func (m *Matcher) keep(i int, at, reach int64, adjacent bool) {
	w := &m.waits[i]
	if adjacent {
		w.next, w.nextSet = held{at: at, reach: reach, until: min(w.within.End(at), reach)}, true
		return
	}
	w.add(at, reach)
}

// enter returns how far a choice may reach whose positive step i is the one event at an instant, and ends those that
// the event forbids.
func (m *Matcher) enter(p *Pattern, i int, at int64, fits uint32) (reach int64, ok bool) {
	if i == 0 {
		return p.spanning.End(at), true
	}
	w := &m.waits[i-1]
	if p.steps[i].next {
		return w.next.reach, w.nextSet && w.next.until >= at
	}
	m.alts = m.alts[:0]
	if fits&p.absents != 0 {
		m.alts = w.forbid(at, fits, m.alts)
	}
	if fits&p.steps[i].bit == 0 {
		return 0, false
	}
	reach, ok = w.best(at)
	for _, a := range m.alts { // what is forbidden is chosen
		if !ok || a.reach > reach {
			reach, ok = a.reach, true
		}
	}
	return reach, ok
}
