// Package sequence decides whether the events of one contact hold a sequence: whether distinct events can be
// chosen for its positive steps such that times never decrease, windows hold and no forbidden event lies between
// (plan.Sequence says it in full). It knows neither how events are stored nor how filters are evaluated: it is
// given the events in order, each with the steps that it fits, and a Judge for what depends on earlier choices.
package sequence

import (
	"math"

	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// Event is an event of a contact. Matchers take events in total order.
type Event struct {
	Time int64  // ms
	Ref  uint32 // the caller's name for it, ascending at equal times
	Fits uint32 // bit i: it is one of step i, as far as its filter does not depend on earlier steps
	Key  uint64 // the caller's, as is the bit HasKey
}

// HasKey is a bit of Event.Fits that is no step's.
const HasKey = 1 << 31

// forever is the end of what has no end.
const forever = math.MaxInt64

// Span is a length of time from an instant on. The zero value has no end.
type Span struct {
	d       *calendar.Duration
	zone    *calendar.Zone
	fixedMS int64 // of a duration without months; else 0
}

// NewSpan returns the span of a duration, whose months are those of a zone.
func NewSpan(d *calendar.Duration, zone *calendar.Zone) Span {
	s := Span{d: d, zone: zone}
	if d != nil && d.Months == 0 {
		s.fixedMS = d.MS
	}
	return s
}

// Bounded says whether the span has an end.
func (s Span) Bounded() bool { return s.d != nil }

// Fixed returns the length of the span in ms, which is the greatest of all if it has no end; false if it has months.
func (s Span) Fixed() (ms int64, ok bool) {
	if s.d == nil {
		return forever, true
	}
	return s.d.MS, s.d.Months == 0
}

// End returns the last instant of the span that begins at an instant.
func (s Span) End(from int64) int64 {
	if s.fixedMS > 0 && from <= forever-s.fixedMS { // it is asked for each event, and inlined
		return from + s.fixedMS
	}
	return s.otherEnd(from)
}

func (s Span) otherEnd(from int64) int64 {
	switch {
	case s.d == nil:
		return forever
	case s.d.Months != 0:
		return s.zone.Add(from, *s.d)
	case from > forever-s.d.MS:
		return forever
	}
	return from + s.d.MS
}

// slack is how much later an earlier instant's end may be: months step the local calendar, whose clocks jump.
func (s Span) slack() int64 {
	if s.d == nil || s.d.Months == 0 {
		return 0
	}
	return 2 * calendar.Day
}

// absent is a step with NOT: the bit of its events and how long after the previous positive step they count.
type absent struct {
	bit  uint32
	span Span
}

// positive is a step for which an event is chosen.
type positive struct {
	step   int
	bit    uint32
	next   bool
	within Span
	absent []absent // between the positive step before and this one
}

// Pattern is a sequence prepared for matching. It is immutable.
type Pattern struct {
	steps    []positive
	trailing []absent
	spanning Span
	clock    int64
	need     uint32 // bits of the positive steps
	judged   uint32 // bits of steps whose filter depends on earlier ones
	absents  uint32 // bits of steps with NOT
	adjacent bool   // some step is NEXT
	uses     []uint32
	byKey    uint32 // bits of steps whose events must all have one key; 0 if that is not all that is judged
}

// Links says how the filters of steps depend on earlier steps.
type Links struct {
	Uses [MaxSteps]uint32 // of each step: the bits of the steps that its filter looks at
	// ByKey has the bits of steps whose filters come to this: Judge.Key gives the same for all of them, or, of a step
	// with NOT, for it and the positive ones. It is 0 unless that is all that the filters say of earlier steps.
	ByKey uint32
}

// New prepares a sequence of at most MaxSteps steps.
func New(x *plan.Sequence, links *Links, zone *calendar.Zone) *Pattern {
	uses := links.Uses[:]
	p := &Pattern{spanning: NewSpan(x.Spanning, zone), clock: x.Clock, uses: uses, byKey: links.ByKey}
	var held []absent
	for i, s := range x.Steps {
		bit := uint32(1) << i
		if uses[i] != 0 {
			p.judged |= bit
		}
		if s.Not {
			p.absents |= bit
			held = append(held, absent{bit, NewSpan(s.Within, zone)})
			continue
		}
		p.need |= bit
		p.adjacent = p.adjacent || s.Next
		p.steps = append(p.steps, positive{step: i, bit: bit, next: s.Next, within: NewSpan(s.Within, zone), absent: held})
		held = nil
	}
	p.trailing = held
	return p
}

// MaxSteps is the number of steps that Event.Fits has bits for.
const MaxSteps = schema.MaxSteps

// All says whether a matcher must be given all events of the sequence's types, also those that fit no step.
func (p *Pattern) All() bool { return p.adjacent }

// gap returns the steps with NOT after positive step i.
func (p *Pattern) gap(i int) []absent {
	if i+1 < len(p.steps) {
		return p.steps[i+1].absent
	}
	return p.trailing
}

// At returns the pattern under another clock.
func (p *Pattern) At(clock int64) Pattern {
	moved := *p
	moved.clock = clock
	return moved
}
