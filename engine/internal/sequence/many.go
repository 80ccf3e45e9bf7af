package sequence

import "math/bits"

// way is an alternative to begin with positive step i at an instant of several events.
type way struct {
	i int
	alternative
}

// exit is how far choices reach whose last positive step is one of an instant: at all, and where its event is the
// instant's last one.
type exit struct {
	reach, lastReach int64
	ok, lastOK       bool
}

// many takes events of one instant. Some of the steps, one after the other, are chosen among them.
func (m *Matcher) many(p *Pattern, events []Event, drop uint32) (bool, error) {
	union := uint32(0)
	for i := range events {
		union |= events[i].Fits &^ drop
	}
	at, last := events[0].Time, len(p.steps)-1
	m.begins(p, at, union)
	m.exits = append(m.exits[:0], make([]exit, len(p.steps))...)
	for _, w := range m.ways {
		if w.reach < at {
			continue
		}
		for j := w.i; j <= last && union&p.steps[j].bit != 0; j++ {
			if err := m.try(p, events, drop, w, j); err != nil {
				return false, err
			}
		}
	}
	if m.exits[last].ok && len(p.trailing) == 0 {
		return true, nil
	}
	for i, e := range m.exits {
		if i < last && p.steps[i+1].next {
			if e.lastOK {
				m.keep(i, at, e.lastReach, true)
			}
		} else if e.ok {
			m.keep(i, at, e.reach, false)
		}
	}
	return false, nil
}

// begins sets m.ways, and ends the choices that events of the instant forbid.
func (m *Matcher) begins(p *Pattern, at int64, union uint32) {
	m.ways = append(m.ways[:0], way{0, alternative{0, p.spanning.End(at)}})
	for i := range p.steps {
		w := &m.waits[i]
		if i+1 < len(p.steps) && p.steps[i+1].next {
			if w.nextSet && w.next.until >= at {
				m.ways = append(m.ways, way{i + 1, alternative{w.endsBy(w.next.at, at, union), w.next.reach}})
			}
			w.nextSet = false
			continue
		}
		m.alts = w.forbid(at, union, m.alts[:0])
		if i+1 == len(p.steps) {
			break
		}
		if reach, ok := w.best(at); ok {
			m.ways = append(m.ways, way{i + 1, alternative{0, reach}})
		}
		for _, a := range m.alts {
			m.ways = append(m.ways, way{i + 1, a})
		}
	}
}

// try looks whether steps w.i to j can be chosen among the events of an instant.
func (m *Matcher) try(p *Pattern, events []Event, drop uint32, w way, j int) error {
	e := &m.exits[j]
	if e.ok && e.reach >= w.reach && e.lastOK && e.lastReach >= w.reach {
		return nil
	}
	must := w.bits
	for i := w.i; i <= j; i++ {
		for _, a := range p.gap(i) {
			must |= a.bit
		}
	}
	ok, last, err := m.masks.fill(m, p.steps[w.i:j+1], events, drop, must&^drop)
	if err != nil {
		return err
	}
	if ok && (!e.ok || w.reach > e.reach) {
		e.ok, e.reach = true, w.reach
	}
	if last && (!e.lastOK || w.reach > e.lastReach) {
		e.lastOK, e.lastReach = true, w.reach
	}
	return nil
}

// masks finds out which sets of steps can be given events of one instant.
type masks struct {
	now, then []uint32
	seen      []uint32 // by state: the round in which it was noted
	round     uint32
}

// A state is the set of steps that have events, and the step that must have the next one, or none.
const stepBits = 5

const noStep = 1<<stepBits - 1

// fill says whether each of the steps can have an event of its own, such that all events with a bit of must are
// among them and steps with NEXT directly follow the one before; the first of them, if it is NEXT, is the instant's
// first. last tells whether the last step can then have the last event.
func (k *masks) fill(m *Matcher, steps []positive, events []Event, drop, must uint32) (ok, last bool, err error) {
	musts := 0
	for i := range events {
		if events[i].Fits&must != 0 {
			musts++
		}
	}
	if len(steps) > len(events) || musts > len(steps) {
		return false, false, nil
	}
	k.begin(len(steps))
	first := uint32(noStep)
	if steps[0].next {
		first = 0
	}
	k.now = append(k.now[:0], first)
	full := uint32(1)<<len(steps) - 1
	for i := range events {
		if err := m.spend(1 + len(k.now)*len(steps)); err != nil {
			return false, false, err
		}
		last = k.step(steps, events[i].Fits&^drop, events[i].Fits&must != 0, full)
	}
	for _, s := range k.now {
		ok = ok || s == full<<stepBits|noStep
	}
	return ok, ok && last, nil
}

func (k *masks) begin(steps int) {
	n := 1 << (steps + stepBits)
	if len(k.seen) < n {
		k.seen, k.round = make([]uint32, n), 0
	}
}

// step takes an event and says whether it can be the last step's where all others have theirs.
func (k *masks) step(steps []positive, fits uint32, must bool, full uint32) (last bool) {
	if k.round++; k.round == 0 {
		clear(k.seen)
		k.round = 1
	}
	k.then = k.then[:0]
	for _, s := range k.now {
		mask, due := s>>stepBits, s&noStep
		if due == noStep && !must {
			k.note(s)
		}
		for left := ^mask & full; left != 0; left &= left - 1 {
			i := uint32(bits.TrailingZeros32(left))
			if fits&steps[i].bit == 0 || due != i && (due != noStep || steps[i].next) {
				continue
			}
			then := uint32(noStep)
			if int(i)+1 < len(steps) && steps[i+1].next {
				then = i + 1
			}
			k.note((mask|1<<i)<<stepBits | then)
			last = last || mask|1<<i == full && int(i) == len(steps)-1
		}
	}
	k.now, k.then = k.then, k.now
	return last
}

func (k *masks) note(state uint32) {
	if k.seen[state] != k.round {
		k.seen[state] = k.round
		k.then = append(k.then, state)
	}
}
