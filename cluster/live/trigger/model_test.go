package trigger

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/live/guard"
	"github.com/musterdb/muster/engine/incremental/transition"
	"github.com/musterdb/muster/query/calendar"
)

// The model says from the words of the manual what the guards let through. It keeps everything, and looks at all of it every time.

// person is a contact from its creation to its deletion.
type person struct {
	id      string
	row     uint32
	zone    string
	member  bool
	deleted bool
	mails   []mail
	// The times of its events of the type mailEvent: as the model expects them, and as the shard has stored them.
	events, storedEvents []int64
}

// mailEvent is the event type that triggers record, and that their caps count.
const mailEvent = "sent"

type mail struct {
	trigger, channel string
	at               int64
}

// move is a transition with whose it is.
type move struct {
	Transition
	who *person
}

// pending is a move that a trigger has neither sent nor held back.
type pending struct {
	place int // among all moves
	// optional says that every or cap would have held it back at a time when the trigger may not have come to look at it.
	optional bool
}

type modelTrigger struct {
	name string
	catalog.TriggerDefinition
	read           int // so many of all moves
	waiting        []pending
	sentAt         []int64
	paused, braked bool
	approved       int64
}

type verdict int

const (
	send verdict = iota
	hold
	drop
	dropForNow // the reason passes with time
)

func (m *modelTrigger) directed(mv move) bool {
	return !mv.Silent && (mv.Entered && m.Entered || !mv.Entered && m.Left)
}

func (m *modelTrigger) chooses(mv move) bool {
	return mv.Initial || len(m.Guards.Causes) == 0 || slices.Contains(m.Guards.Causes, mv.Cause.String())
}

func (m *modelTrigger) catchUp(moves []move) {
	for ; m.read < len(moves); m.read++ {
		if mv := moves[m.read]; m.directed(mv) && m.chooses(mv) {
			m.waiting = append(m.waiting, pending{place: m.read})
		}
	}
	if m.paused || !m.Guards.Brake.Given() {
		return
	}
	var times []int64
	for _, mv := range moves {
		if m.directed(mv) && m.chooses(mv) && !mv.Initial && mv.At > m.approved {
			times = append(times, mv.At)
		}
	}
	for i, n := 0, m.Guards.Brake.Count; i+n < len(times); i++ {
		if times[i+n]-times[i] < m.Guards.Brake.Per {
			m.paused, m.braked = true, true
		}
	}
}

func (m *modelTrigger) judge(moves []move, place int, now int64, local func(*person) time.Time) verdict {
	r, mv := m.Guards, moves[place]
	hours := r.Hours.From != r.Hours.To
	checks, counts := r.Delayed || hours, r.Once || r.Every > 0 || r.Channel != "" || r.Record != "" || r.CapOf != ""
	switch {
	case mv.who.deleted && (checks || counts) && (mv.Entered || !m.Entered),
		checks && slices.ContainsFunc(moves[place+1:], func(later move) bool { return later.Contact == mv.Contact }),
		r.Expires > 0 && now >= mv.Due+r.Expires:
		return drop
	case now < mv.Due+r.After, r.Brake.Given() && now < mv.At+2000:
		return hold
	}
	clock := local(mv.who)
	minute := int64(clock.Hour()*60 + clock.Minute())
	if h := r.Hours; h.From < h.To && (minute < h.From || minute >= h.To) || h.From > h.To && minute < h.From && minute >= h.To {
		return hold
	}
	onChannel := 0
	for _, had := range mv.who.mails {
		switch {
		case had.trigger == m.name && r.Once:
			return drop
		case had.trigger == m.name && now < had.at+r.Every:
			return dropForNow
		case had.channel == r.Channel && now < had.at+r.Cap.Per:
			onChannel++
		}
	}
	capped := onChannel
	if r.CapOf != "" {
		capped = 0
		for _, at := range mv.who.events {
			if now < at+r.Cap.Per {
				capped++
			}
		}
	}
	if r.Cap.Given() && capped >= r.Cap.Count {
		return dropForNow
	}
	return send
}

func nameOfMove(contact string, entered bool, at int64, cause transition.Cause, due int64) string {
	if cause == transition.Unknown {
		due = 0
	}
	return fmt.Sprintf("%s %s at %d for %q due %d", contact, Direction(entered), at, cause, due)
}

// replaced says that a later move of the contact was sent in the place of one that may have been parked. That happens if a crash
// leaves it open whether the later one was sent already.
func (m *modelTrigger) replaced(mv move, accepted []string) bool {
	later := func(name string) bool { return strings.HasPrefix(name, mv.Contact+" ") }
	return m.Retry < calendar.Day && m.Guards.Counts() && slices.ContainsFunc(accepted, later)
}

// compare goes through what waits at an instant, given what the receiver has newly accepted then. stuck says that it accepts nothing.
func (m *modelTrigger) compare(moves []move, now int64, local func(*person) time.Time, accepted []string, stuck bool) error {
	if rate := m.Guards.Rate; rate.Given() {
		recent := len(accepted)
		for _, at := range m.sentAt {
			if now < at+rate.Per {
				recent++
			}
		}
		if recent > rate.Count {
			return fmt.Errorf("%d were sent within the period of the rate", recent)
		}
		stuck = stuck || recent == rate.Count
	}
	var still []pending
	for _, p := range m.waiting {
		mv := moves[p.place]
		name := nameOfMove(mv.Contact, mv.Entered, mv.At, mv.Cause, mv.Due)
		v, i := m.judge(moves, p.place, now, local), slices.Index(accepted, name)
		switch {
		case v == send && i >= 0 && !m.paused:
			accepted, m.sentAt = slices.Delete(accepted, i, i+1), append(m.sentAt, now)
			mv.who.mails = append(mv.who.mails, mail{m.name, m.Guards.Channel, now})
			if m.Guards.Record != "" {
				mv.who.events = append(mv.who.events, now)
			}
		case v == send && mv.who.deleted && m.Guards.Hours != (guard.Hours{}): // another zone counts from the next look on
			still = append(still, p)
		case v == hold, v != drop && (stuck || m.paused):
			still = append(still, pending{p.place, p.optional || v == dropForNow})
		case v == send && !p.optional && !m.replaced(mv, accepted):
			return fmt.Errorf("%s is missing", name)
		}
	}
	if m.waiting = still; len(accepted) > 0 {
		return fmt.Errorf("%q must not be sent", accepted)
	}
	return nil
}
