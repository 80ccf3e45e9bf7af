package sequence

import (
	"encoding/binary"
	"slices"
)

// search tries choices one after the other, and remembers which could not be continued.
type search struct {
	p      *Pattern
	events []Event
	judge  Judge
	picked []int   // of each positive step: the index of its event
	chosen []Event // of each step
	owed   []owed
	failed map[string]struct{}
	key    []byte
	later  []uint32          // of each positive step: the steps that filters after it depend on
	fit    [MaxSteps][]int32 // of each positive step: the events that may be its own, unless they come NEXT
	tries  int
	visits int     // events offered to a positive step, whether they fit or not; tests bound the work by it
	limits []int64 // of one choice: see allowed

	narrower Narrower // the judge, if it is one
}

// owed is an event that a step with NOT forbids unless it is chosen, which it can only be at its own instant.
type owed struct {
	event int
	at    int64
}

// rememberAfter is the number of tries on one contact after which failures are remembered.
const rememberAfter = 64

// choose finds a choice for a pattern whose filters depend on earlier steps in any way.
func (m *Matcher) choose(p *Pattern, events []Event, judge Judge) (bool, error) {
	s := &m.search
	s.p, s.events, s.judge, s.tries = p, events, judge, 0
	s.visits = 0
	s.picked, s.owed = append(s.picked[:0], make([]int, len(p.steps))...), s.owed[:0]
	s.chosen = append(s.chosen[:0], make([]Event, MaxSteps)...)
	if len(s.failed) > 0 {
		s.failed = nil
	}
	s.later = append(s.later[:0], make([]uint32, len(p.steps))...)
	after := uint32(0)
	for i := len(p.steps) - 1; i >= 0; i-- {
		for _, a := range p.gap(i) {
			after |= p.uses[stepOf(a.bit)]
		}
		s.later[i] = after
		after |= p.uses[p.steps[i].step]
	}
	s.narrower, _ = judge.(Narrower)
	defer func() { s.events, s.judge, s.narrower, s.p = nil, nil, nil, nil }()
	s.list()
	return s.from(m, 0)
}

// list sets s.fit, so that no step goes through events of others once for each choice before it.
func (s *search) list() {
	for i := range s.p.steps {
		s.fit[i] = s.fit[i][:0]
	}
	for e := range s.events {
		for i := range s.p.steps {
			if st := &s.p.steps[i]; s.events[e].Fits&st.bit != 0 {
				s.fit[i] = append(s.fit[i], int32(e))
			}
		}
	}
}

// from chooses the event of positive step i and of all after it.
func (s *search) from(m *Matcher, i int) (bool, error) {
	if i == len(s.p.steps) {
		return s.finish(m)
	}
	if s.tries > rememberAfter && s.known(i) {
		return false, nil
	}
	ok, err := s.pick(m, i)
	if !ok && err == nil && s.tries > rememberAfter {
		s.remember(i)
	}
	return ok, err
}

// pick tries each event for positive step i.
func (s *search) pick(m *Matcher, i int) (bool, error) {
	st := &s.p.steps[i]
	lo, until := 0, int64(forever)
	if i > 0 {
		prev := s.picked[i-1]
		at := s.events[prev].Time
		until = min(st.within.End(at), s.p.spanning.End(s.events[s.picked[0]].Time))
		lo = s.instant(prev)
		limit, err := s.allowed(m, i-1, min(until, s.p.clock))
		if err != nil {
			return false, err
		}
		until = min(until, limit)
		if st.next {
			return s.next(m, i, prev+1, until)
		}
	}
	from, _ := slices.BinarySearch(s.fit[i], int32(lo))
	for left := s.fit[i][from:]; len(left) > 0; left = left[1:] {
		if e := s.skip(m, st.step, int(left[0])); e != int(left[0]) {
			k, _ := slices.BinarySearch(left, int32(min(e, len(s.events))))
			left = left[k:]
		}
		if len(left) == 0 || s.events[left[0]].Time > until {
			break
		}
		if ok, err := s.take(m, i, int(left[0])); ok || err != nil {
			return ok, err
		}
	}
	return false, nil
}

// narrowAfter is the number of tries on one contact after which an index pays.
const narrowAfter = 256

// skip returns the first event from one on that is worth trying for a step. What it spends is noticed at the next try.
func (s *search) skip(m *Matcher, step, e int) int {
	if s.narrower == nil || s.tries < narrowAfter || s.p.uses[step] == 0 {
		return e
	}
	e, looked := s.narrower.Next(step, e, s.chosen)
	m.left -= looked * LookCost
	return e
}

// next tries the one event that may be that of a step with NEXT.
func (s *search) next(m *Matcher, i, e int, until int64) (bool, error) {
	if e >= len(s.events) || s.events[e].Time > until {
		return false, nil
	}
	return s.take(m, i, e)
}

// instant returns the first event of the instant of an event.
func (s *search) instant(e int) int {
	at := s.events[e].Time
	lo, _ := slices.BinarySearchFunc(s.events[:e], at, func(x Event, at int64) int {
		if x.Time < at {
			return -1
		}
		return 1
	})
	return lo
}

// take tries an event for positive step i.
func (s *search) take(m *Matcher, i, e int) (bool, error) {
	s.visits++
	st := &s.p.steps[i]
	if s.events[e].Fits&st.bit == 0 || slices.Contains(s.picked[:i], e) || !s.paid(i, s.events[e].Time) {
		return false, nil
	}
	if ok, err := s.fits(m, st.step, e); !ok || err != nil {
		return false, err
	}
	owing := len(s.owed)
	if i > 0 {
		if err := s.owe(m, i-1, s.events[e].Time); err != nil {
			return false, err
		}
	}
	s.picked[i], s.chosen[st.step] = e, s.events[e]
	ok, err := s.from(m, i+1)
	s.owed = s.owed[:owing]
	return ok, err
}

func (s *search) fits(m *Matcher, step, e int) (bool, error) {
	s.tries++
	if err := m.spend(PairCost); err != nil {
		return false, err
	}
	if s.p.uses[step] == 0 {
		return true, nil
	}
	return s.judge.Fits(step, &s.events[e], s.chosen)
}

// paid says whether all events owed at instants before at were chosen for the first i positive steps.
func (s *search) paid(i int, at int64) bool {
	for _, o := range s.owed {
		if o.at < at && !slices.Contains(s.picked[:i], o.event) {
			return false
		}
	}
	return true
}

// allowed returns the last instant at which the positive step after i may be, for the steps with NOT between: that of
// the first event that they forbid. It sets s.limits to that of each of them.
func (s *search) allowed(m *Matcher, i int, until int64) (int64, error) {
	limit := int64(forever)
	s.limits = s.limits[:0]
	for _, a := range s.p.gap(i) {
		first, err := s.first(m, i, a, until)
		if err != nil {
			return 0, err
		}
		s.limits = append(s.limits, first)
		limit = min(limit, first)
	}
	return limit, nil
}

// first returns the instant of the first event that a step with NOT forbids after positive step i, if it is not
// chosen later; forever if there is none.
func (s *search) first(m *Matcher, i int, a absent, until int64) (int64, error) {
	prev := s.picked[i]
	end := min(until, a.span.End(s.events[prev].Time))
	step := stepOf(a.bit)
	for e := s.skip(m, step, s.instant(prev)); e < len(s.events) && s.events[e].Time <= end; e = s.skip(m, step, e+1) {
		bad, err := s.forbidden(m, i, a, e)
		if err != nil {
			return 0, err
		}
		if bad {
			return s.events[e].Time, nil
		}
	}
	return forever, nil
}

// forbidden says whether an event is one of a step with NOT and not chosen for positive steps up to i.
func (s *search) forbidden(m *Matcher, i int, a absent, e int) (bool, error) {
	if err := m.spend(1); err != nil {
		return false, err
	}
	if s.events[e].Fits&a.bit == 0 || slices.Contains(s.picked[:i+1], e) {
		return false, nil
	}
	return s.fits(m, stepOf(a.bit), e)
}

// owe notes the events at an instant that the steps with NOT after positive step i forbid. None is before it.
func (s *search) owe(m *Matcher, i int, at int64) error {
	prev := s.events[s.picked[i]].Time
	for _, a := range s.p.gap(i) {
		if a.span.End(prev) < at {
			continue
		}
		lo, _ := slices.BinarySearchFunc(s.events, at, func(x Event, at int64) int {
			if x.Time < at {
				return -1
			}
			return 1
		})
		step := stepOf(a.bit)
		for e := s.skip(m, step, lo); e < len(s.events) && s.events[e].Time == at; e = s.skip(m, step, e+1) {
			bad, err := s.forbidden(m, i, a, e)
			if err != nil {
				return err
			}
			if bad {
				s.owed = append(s.owed, owed{e, at})
			}
		}
	}
	return nil
}

// finish says whether what follows the last positive step is as it should be.
func (s *search) finish(m *Matcher) (bool, error) {
	n := len(s.p.steps)
	if !s.paid(n, forever) {
		return false, nil
	}
	at := s.events[s.picked[n-1]].Time
	for _, a := range s.p.trailing {
		if a.span.d != nil && a.span.End(at) > s.p.clock {
			return false, nil
		}
		first, err := s.first(m, n-1, a, s.p.clock)
		if err != nil || first != forever {
			return false, err
		}
	}
	return true, nil
}

// known says whether this was tried before and failed.
func (s *search) known(i int) bool {
	if i == 0 || len(s.failed) == 0 {
		return false
	}
	s.state(i)
	_, ok := s.failed[string(s.key)]
	return ok
}

// remembered bounds the failures kept of one contact; each takes some 100 bytes.
const remembered = 200_000

func (s *search) remember(i int) {
	if i == 0 || len(s.failed) >= remembered {
		return
	}
	s.state(i)
	if s.failed == nil {
		s.failed = map[string]struct{}{}
	}
	s.failed[string(s.key)] = struct{}{}
}

// state sets s.key to what the choices from positive step i on depend on: the step, the event before, the events that
// later filters look at, the first one if the sequence's span is bounded, and what is chosen or owed at the instant
// at hand.
func (s *search) state(i int) {
	key := binary.AppendUvarint(s.key[:0], uint64(i))
	last := s.picked[i-1]
	at := s.events[last].Time
	for j := range i {
		e := s.picked[j]
		if j == i-1 || j == 0 && s.p.spanning.d != nil || s.later[i-1]>>s.p.steps[j].step&1 == 1 || s.events[e].Time == at {
			key = binary.AppendUvarint(key, uint64(j+1))
			key = binary.AppendUvarint(key, uint64(e))
		}
	}
	key = append(key, 0)
	for _, o := range s.owed {
		key = binary.AppendUvarint(key, uint64(o.event))
	}
	s.key = key
}

func stepOf(bit uint32) int {
	n := 0
	for bit > 1 {
		bit >>= 1
		n++
	}
	return n
}
