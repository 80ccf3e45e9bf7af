package trigger

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/live/guard"
	"github.com/musterdb/muster/cluster/webhook"
	"github.com/musterdb/muster/engine/incremental/transition"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/storage/testseed"
)

const tick = 30 * calendar.Minute

var zones = []string{worldZone, "America/New_York", "Asia/Kathmandu", "Europe/London"}

// history is one random life of a base with triggers.
type history struct {
	*world
	rng      *rand.Rand
	triggers []*modelTrigger
	outage   int // for so many ticks yet
	places   map[string]*time.Location
}

func (h *history) one(of int) bool      { return h.rng.IntN(of) == 0 }
func (h *history) ticks(most int) int64 { return int64(1+h.rng.IntN(most)) * tick }

func (h *history) definition() catalog.TriggerDefinition {
	r := &guard.Rules{}
	d := catalog.TriggerDefinition{URL: "http://receiver.example", Segment: 1, Entered: !h.one(4), Batch: 1 + h.rng.IntN(5), Retry: calendar.Day, Guards: r}
	if d.Left = !d.Entered || h.one(4); h.one(4) {
		r.Causes = []string{"write", "time"}
	}
	if r.Delayed = h.one(2); r.Delayed {
		r.After = h.ticks(4) - tick
	}
	if h.one(3) {
		r.Expires = r.After + h.ticks(16)
	}
	if h.one(3) {
		r.Hours = []guard.Hours{{From: 9 * 60, To: 20 * 60}, {From: 22 * 60, To: 6 * 60}, {From: 2*60 + 15, To: 4 * 60}}[h.rng.IntN(3)]
	}
	if d.Entered != d.Left {
		if r.Once = h.one(4); !r.Once && h.one(2) {
			r.Every = h.ticks(20)
		}
		if h.one(2) {
			r.Cap, r.Channel = guard.Quota{Count: 1 + h.rng.IntN(3), Per: h.ticks(30)}, "mail"
		}
		if r.Cap.Given() && h.one(2) {
			r.CapOf, r.Channel = mailEvent, ""
		}
		if !h.one(3) {
			r.Record = mailEvent
		}
	}
	if h.one(4) {
		r.Rate = guard.Quota{Count: 1 + h.rng.IntN(4), Per: h.ticks(3)}
	} else if h.one(2) {
		d.Retry = 100 // so that outages park
	}
	if h.one(4) {
		r.Brake = guard.Quota{Count: 3 + h.rng.IntN(4), Per: h.ticks(3)}
	}
	if h.lowMemory { // the model reads all at once, which comes to the same only where transitions are ready in their order
		r.Delayed, r.Hours, r.Brake = true, guard.Hours{}, guard.Quota{}
	}
	return d
}

func (h *history) somebody() *person {
	return h.contact(fmt.Sprint("c", h.rng.IntN(12)), zones[h.rng.IntN(len(zones))])
}

func (h *history) write() {
	switch p := h.somebody(); h.rng.IntN(20) {
	case 0:
		h.remove(p)
	case 1:
		if target := h.somebody(); target != p {
			h.merge(p, target)
		}
	case 2, 3:
		h.flip(p, transition.Load, 0, h.one(2))
	case 4, 5:
		late := h.ticks(3)
		if h.lowMemory {
			late = 0
		}
		h.flip(p, transition.Time, late, false)
	case 6: // a mail that no trigger has sent
		p.events = append(p.events, h.now)
		p.storedEvents = append(p.storedEvents, h.now)
	case 7: // several mails to one contact are due at once
		for range 4 {
			h.flip(p, transition.Write, 0, false)
		}
	default:
		h.flip(p, transition.Write, 0, false)
	}
}

// resume is RESUME TRIGGER, from a position if that is not empty.
func (h *history) resume(m *modelTrigger, position string) {
	if position != "" {
		h.change(catalog.OpDropParked, catalog.TriggerChange{Name: m.name})
		m.waiting, m.read = nil, len(h.moves)
	}
	h.change(catalog.OpResumeTrigger, catalog.TriggerChange{Name: m.name, Position: position, At: h.now})
	if m.braked || position != "" {
		m.approved = h.now
	}
	m.paused, m.braked = false, false
}

// fromStart rewinds all triggers, which share the feed that it puts the members in.
func (h *history) fromStart() {
	listing := place{len(h.moves), true}
	for _, m := range h.triggers {
		h.resume(m, listing.String())
	}
	for _, id := range slices.Sorted(maps.Keys(h.people)) {
		if p := h.people[id]; p.member {
			h.moves = append(h.moves, move{Transition{Contact: id, Entered: true, Initial: true, At: h.now, Due: h.now, Row: p.row}, p})
		}
	}
}

func (h *history) operate() {
	switch m := h.triggers[h.rng.IntN(len(h.triggers))]; {
	case h.one(40):
		h.fromStart()
	case m.paused && h.one(4):
		h.resume(m, place{n: len(h.moves)}.String())
	case m.paused:
		h.resume(m, "")
	case h.one(12):
		h.change(catalog.OpPauseTrigger, catalog.TriggerChange{Name: m.name})
		m.paused = true
	}
}

func (h *history) local(p *person) time.Time {
	if p.deleted {
		return time.UnixMilli(h.now).In(h.places[worldZone])
	}
	return time.UnixMilli(h.now).In(h.places[p.zone])
}

// turns lets each trigger do what it will at the clock of now, and compares that with the model.
func (h *history) turns() {
	for _, m := range h.triggers {
		d := 600 * time.Millisecond
		if t := h.catalog.Trigger(1, m.name); h.outage == 0 && (len(t.Parked) > 0 || h.Status(t).Failing) {
			d += backOff.Longest
		}
		h.locked(func() {
			// An attempt that a crash cuts off counts as a mail. The model knows that only if it is repeated at once.
			if h.risk, h.refusal = 60, nil; h.outage > 0 {
				h.risk, h.refusal = 0, &webhook.StatusError{Status: 503}
			}
			if h.lowMemory && (m.Guards.Counts() || m.Guards.Rate.Given()) { // an offer that proves overtaken is not repeated
				h.risk = 0
			}
		})
		accepted := h.play(m.name, d)
		m.catchUp(h.moves)
		if err := m.compare(h.moves, h.now, h.local, accepted, h.outage > 0); err != nil {
			h.describe(m)
			h.Fatalf("at %d, trigger %s (entered %t, left %t, retry %d, %s): %v", h.now, m.name, m.Entered, m.Left, m.Retry, m.Guards, err)
		}
		h.locked(h.compareEvents)
		h.locked(func() { h.checkSum(m) })
		if t := h.catalog.Trigger(1, m.name); t.Paused != m.paused && h.outage == 0 {
			h.Fatalf("at %d, trigger %s (%s): paused is %t, for %q", h.now, m.name, m.Guards, t.Paused, t.Reason)
		}
	}
}

// compareEvents holds that each mail of a trigger with record has become one event.
func (h *history) compareEvents() {
	for _, p := range h.people {
		if !slices.Equal(p.storedEvents, p.events) {
			h.Fatalf("at %d, %s has events at %d, want %d", h.now, p.id, p.storedEvents, p.events)
		}
	}
}

// checkSum holds that each transition that has fired is in exactly one count.
func (h *history) checkSum(m *modelTrigger) {
	id := h.catalog.Trigger(1, m.name).ID
	for _, l := range h.ledgers {
		report, summary := l.Report(id, h.now), l.Summaries(h.now)[id]
		sum := report.Sent + uint64(report.Parked) + summary.Erased
		for _, n := range summary.All {
			sum += n
		}
		if sum != summary.Fired {
			h.Fatalf("at %d, trigger %s (%s) accounts for %d of %+v", h.now, m.name, m.Guards, sum, summary)
		}
	}
}

// describe logs what the ledgers have of a trigger.
func (h *history) describe(m *modelTrigger) {
	id := h.catalog.Trigger(1, m.name).ID
	h.Logf("sent at %d", m.sentAt)
	for _, l := range h.ledgers {
		h.Logf("%+v", l.Report(id, h.now))
		for _, held := range l.List(id, h.now) {
			h.Logf("%s: %s since %d until %d", nameOfMove(held.Contact, held.Entered, held.At, held.Cause, held.Due), held.Reason, held.Since, held.Until)
		}
	}
}

func (h *history) run(ticks int) {
	for i := range 3 {
		m := &modelTrigger{name: fmt.Sprint("t", i), TriggerDefinition: h.definition()}
		h.change(catalog.OpPutTrigger, catalog.TriggerChange{Name: m.name, Position: place{}.String(), Definition: &m.TriggerDefinition})
		h.triggers = append(h.triggers, m)
	}
	h.turns()
	for i := range ticks {
		h.locked(func() {
			h.now += tick
			for range h.rng.IntN(5) {
				h.write()
			}
			if h.outage = max(h.outage-1, 0); h.outage == 0 && i < ticks-5 && h.one(25) {
				h.outage = 1 + h.rng.IntN(4)
			}
			if h.outage == 0 {
				h.operate()
			}
		})
		h.turns()
	}
	h.locked(func() { h.risk = 0 })
	for _, m := range h.triggers {
		h.play(m.name, 2*saveEvery)
		if t := h.catalog.Trigger(1, m.name); int(t.Delivered) != len(m.sentAt) {
			h.Errorf("trigger %s has counted %d of %d transitions", m.name, t.Delivered, len(m.sentAt))
		}
	}
}

// TestGuardsAgainstModel plays two days round a change to or from summer time, with crashes, outages of the receiver, pauses,
// deletions and merges.
func TestGuardsAgainstModel(t *testing.T) { playHistories(t, false) }

// TestGuardsAgainstModelWithoutMemory holds that triggers which read only a page ahead send the same.
func TestGuardsAgainstModelWithoutMemory(t *testing.T) { playHistories(t, true) }

func playHistories(t *testing.T, lowMemory bool) {
	places := map[string]*time.Location{}
	for _, name := range zones {
		places[name], _ = time.LoadLocationFromTZData(name, calendar.Data(name))
	}
	seed, histories := testseed.Draw(t), 6
	if n, err := strconv.Atoi(os.Getenv("MUSTER_GUARD_HISTORIES")); err == nil {
		histories = n
	} else if testing.Short() {
		histories = 2
	}
	var sent, crashes, repeats, lookedAhead int
	for i := range uint64(histories) {
		synctest.Test(t, func(t *testing.T) {
			begin := []time.Time{time.Date(2026, 3, 28, 0, 0, 0, 0, time.UTC), time.Date(2026, 10, 24, 0, 0, 0, 0, time.UTC)}[i%2]
			h := &history{world: newWorld(t, seed+i, begin.UnixMilli(), lowMemory), rng: rand.New(rand.NewPCG(seed, i)), places: places}
			defer func() { h.stop() }()
			h.run(96)
			sent, crashes, repeats = sent+len(h.keys), crashes+h.crashes, repeats+h.repeats
			lookedAhead += h.lookedAhead
		})
	}
	if t.Logf("%d offers were overtaken by unread transitions", lookedAhead); lowMemory && lookedAhead == 0 && histories >= 20 {
		t.Error("no check has had to look ahead")
	}
	if t.Logf("%d transitions were sent through %d crashes, with %d repetitions", sent, crashes, repeats); repeats == 0 && histories >= 20 {
		t.Error("no crash came between a request and its record")
	}
}
