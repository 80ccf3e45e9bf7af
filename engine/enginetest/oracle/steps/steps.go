// Package steps owns the one question of a sequence: can distinct events be chosen for its positive steps so that
// every step holds? It answers by trying every choice, so that nobody has to trust an argument. It knows instants
// and whether an event is of a step; what makes it so (types, filters, windows) is its caller's.
package steps

import "errors"

// Step is one step. The first is neither Not nor Next.
type Step struct {
	Not, Next bool
	// Until is the last instant at which the step's event may lie, given that of the positive step before it; nil
	// without WITHIN.
	Until func(ms int64) int64
	// Is says whether event i is one of the step's, given what was chosen for the steps before: chosen has an entry
	// for each step, −1 for steps with Not. A positive step's event also lies in the sequence's window.
	Is func(chosen []int, i int) bool
}

// Sequence is one contact's events of all the types named, none later than Clock, in the total order, and the steps.
type Sequence struct {
	Times    []int64 // ms, ascending
	Steps    []Step
	Spanning func(ms int64) int64 // the last instant of the last positive step, given that of the first; nil without
	Clock    int64
}

// ErrTooMany says that more choices than MaxChoices would have to be tried.
var ErrTooMany = errors.New("too many choices of events")

// MaxChoices bounds the events tried for one contact.
const MaxChoices = 3_000_000

// Fits tries every choice.
func (s *Sequence) Fits() (bool, error) {
	t := &trial{Sequence: s, left: MaxChoices}
	fits := t.from(nil)
	if t.left < 0 {
		return false, ErrTooMany
	}
	return fits, nil
}

type trial struct {
	*Sequence
	left int
}

// from says whether the steps from len(chosen) on can be filled, given the choices for those before.
func (t *trial) from(chosen []int) bool {
	k := len(chosen)
	switch {
	case k == len(t.Steps):
		return t.holds(chosen)
	case t.Steps[k].Not:
		return t.from(with(chosen, -1))
	}
	for i := range t.Times {
		if t.left--; t.left < 0 {
			return false
		}
		if t.mayFollow(chosen, i) && t.Steps[k].Is(chosen, i) && t.from(with(chosen, i)) {
			return true
		}
	}
	return false
}

func with(chosen []int, i int) []int { return append(chosen[:len(chosen):len(chosen)], i) }

// last returns the event of the last positive step among those chosen, −1 if there is none.
func last(chosen []int) int {
	for k := len(chosen) - 1; k >= 0; k-- {
		if chosen[k] >= 0 {
			return chosen[k]
		}
	}
	return -1
}

func contains(chosen []int, i int) bool {
	for _, c := range chosen {
		if c == i {
			return true
		}
	}
	return false
}

// mayFollow says whether event i is another one than those chosen, at the time of the last of them or later, within
// the step's time, and for THEN NEXT the very next.
func (t *trial) mayFollow(chosen []int, i int) bool {
	before, step := last(chosen), t.Steps[len(chosen)]
	switch {
	case contains(chosen, i):
		return false
	case before < 0:
		return true
	case t.Times[i] < t.Times[before]:
		return false
	case step.Until != nil && t.Times[i] > step.Until(t.Times[before]):
		return false
	}
	return !step.Next || i == before+1
}

// holds asks what needs the whole choice: SPANNING, and that the steps with Not have no events.
func (t *trial) holds(chosen []int) bool {
	first := chosen[0]
	if t.Spanning != nil && t.Times[last(chosen)] > t.Spanning(t.Times[first]) {
		return false
	}
	for k, s := range t.Steps {
		if s.Not && !t.absent(chosen, k) {
			return false
		}
	}
	return true
}

// absent says whether step k, which is one with Not, has no event from the positive step before it on: up to the
// positive step after it, or if there is none to the end of WITHIN, which has then passed, or to the clock.
func (t *trial) absent(chosen []int, k int) bool {
	from := t.Times[last(chosen[:k])]
	to := t.Clock
	if s := t.Steps[k]; s.Until != nil {
		to = s.Until(from)
	}
	after := -1
	for _, c := range chosen[k:] {
		if c >= 0 {
			after = c
			break
		}
	}
	switch {
	case after >= 0:
		to = min(to, t.Times[after])
	case to > t.Clock:
		return false // it may still come
	}
	for i, ms := range t.Times {
		if ms >= from && ms <= to && !contains(chosen, i) && t.Steps[k].Is(chosen[:k], i) {
			return false
		}
	}
	return true
}
