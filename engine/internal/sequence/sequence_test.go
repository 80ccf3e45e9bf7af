package sequence

import (
	"errors"
	"math/rand/v2"
	"os"
	"slices"
	"testing"

	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/testseed"
)

func seedOf(t testing.TB) *rand.Rand {
	t.Helper()
	seed := testseed.Draw(t)
	return rand.New(rand.NewPCG(seed, 7))
}

// world is the events of a contact and what judges them: values[ref] is what equalities compare, 0 is null.
type world struct {
	events []Event
	values []uint64
	links  []link // of each step
}

// link is "the value of this step's event op that of step to"; −1 depends on nothing.
type link struct {
	to   int
	more bool // greater, else equal
}

func (w *world) Fits(step int, e *Event, chosen []Event) (bool, error) {
	l := w.links[step]
	x, y := w.values[e.Ref], w.values[chosen[l.to].Ref]
	if x == 0 || y == 0 {
		return false, nil
	}
	if l.more {
		return x > y, nil
	}
	return x == y, nil
}

func (w *world) Key(_ int, e *Event) (uint64, bool) { return w.values[e.Ref], w.values[e.Ref] != 0 }

func (w *world) SameKey(int, *Event, int, *Event) bool { return true }

// brute tries every choice.
type brute struct {
	w      *world
	x      *plan.Sequence
	zone   *calendar.Zone
	picked []int // of each step, −1 for NOT
}

func (b *brute) match(step int) bool {
	if step == len(b.x.Steps) {
		return b.holds()
	}
	b.picked[step] = -1
	if b.x.Steps[step].Not {
		return b.match(step + 1)
	}
	for e := range b.w.events {
		if b.fits(step, e) && !slices.Contains(b.picked[:step], e) {
			b.picked[step] = e
			if b.match(step + 1) {
				return true
			}
		}
	}
	return false
}

func (b *brute) fits(step, e int) bool {
	if b.w.events[e].Fits>>step&1 == 0 {
		return false
	}
	if b.w.links[step].to < 0 {
		return true
	}
	chosen := make([]Event, len(b.x.Steps))
	for i, p := range b.picked[:step] {
		if p >= 0 {
			chosen[i] = b.w.events[p]
		}
	}
	ok, _ := b.w.Fits(step, &b.w.events[e], chosen)
	return ok
}

func (b *brute) holds() bool {
	prev, first := -1, -1
	for i, s := range b.x.Steps {
		if s.Not {
			continue
		}
		e := b.picked[i]
		at := b.w.events[e].Time
		if prev >= 0 {
			was := b.w.events[b.picked[prev]].Time
			if at < was || s.Next && e != b.picked[prev]+1 || s.Within != nil && at > b.zone.Add(was, *s.Within) {
				return false
			}
			if b.between(prev, i, at) {
				return false
			}
		} else {
			first = i
		}
		if b.x.Spanning != nil && at > b.zone.Add(b.w.events[b.picked[first]].Time, *b.x.Spanning) {
			return false
		}
		prev = i
	}
	at := b.w.events[b.picked[prev]].Time
	for _, s := range b.x.Steps[prev+1:] {
		if s.Within != nil && b.zone.Add(at, *s.Within) > b.x.Clock {
			return false
		}
	}
	return !b.between(prev, len(b.x.Steps), b.x.Clock)
}

// between says whether a step with NOT between two steps has an event up to an instant.
func (b *brute) between(from, to int, until int64) bool {
	start := b.w.events[b.picked[from]].Time
	for i := from + 1; i < to; i++ {
		end := until
		if d := b.x.Steps[i].Within; d != nil {
			end = min(end, b.zone.Add(start, *d))
		}
		for e, ev := range b.w.events {
			if start <= ev.Time && ev.Time <= end && !slices.Contains(b.picked, e) && b.fits(i, e) {
				return true
			}
		}
	}
	return false
}

func randomDuration(rng *rand.Rand, longest int64) *calendar.Duration {
	switch rng.IntN(6) {
	case 0, 1:
		return nil
	case 2:
		return &calendar.Duration{Months: 1 + rng.IntN(2)}
	}
	return &calendar.Duration{MS: rng.Int64N(longest + 1)}
}

func randomSequence(rng *rand.Rand, longest, clock int64) *plan.Sequence {
	x := &plan.Sequence{Clock: clock, Spanning: randomDuration(rng, longest)}
	for i := range 1 + rng.IntN(5) {
		s := plan.Step{Within: randomDuration(rng, longest)}
		if i > 0 {
			s.Not = rng.IntN(3) == 0
			s.Next = !s.Not && rng.IntN(4) == 0
		}
		x.Steps = append(x.Steps, s)
	}
	return x
}

// randomWorld has few instants, so that many events share one.
func randomWorld(rng *rand.Rand, x *plan.Sequence, clock, unit int64) *world {
	w := &world{links: make([]link, len(x.Steps))}
	instants := 1 + rng.Int64N(12)
	for range rng.IntN(9) {
		e := Event{Time: max(0, clock-rng.Int64N(instants)*unit)}
		for i := range x.Steps {
			if rng.IntN(5) < 2 {
				e.Fits |= 1 << i
			}
		}
		w.events = append(w.events, e)
	}
	slices.SortStableFunc(w.events, func(a, b Event) int { return int(a.Time - b.Time) })
	for i := range w.events {
		w.events[i].Ref = uint32(i)
		w.values = append(w.values, rng.Uint64N(4))
	}
	for i := range w.links {
		w.links[i].to = -1
	}
	return w
}

// link makes filters depend on earlier positive steps.
func (w *world) link(rng *rand.Rand, x *plan.Sequence) (links Links) {
	chain := rng.IntN(2) == 0
	root := -1
	for i, s := range x.Steps {
		var earlier []int
		for j := range i {
			if !x.Steps[j].Not {
				earlier = append(earlier, j)
			}
		}
		if len(earlier) > 0 && rng.IntN(2) == 0 {
			l := link{to: earlier[rng.IntN(len(earlier))], more: !chain && rng.IntN(2) == 0}
			if chain {
				if root < 0 {
					root = l.to
					links.ByKey |= 1 << root
				}
				l.to = root
				links.ByKey |= 1 << i
			}
			w.links[i] = l
			links.Uses[i] = 1 << l.to
		}
		_ = s
	}
	return links
}

// TestMatch holds the matcher against trying every choice.
func TestMatch(t *testing.T) {
	rng := seedOf(t)
	zone, err := calendar.Load("Europe/Warsaw")
	if err != nil {
		t.Fatal(err)
	}
	var m Matcher
	cases := 150_000
	if os.Getenv("MUSTER_LONG") != "" {
		cases = 5_000_000
	}
	found := 0
	for range cases {
		clock, unit := int64(1000), int64(1+rng.IntN(3))
		if rng.IntN(4) == 0 { // round a change of clocks, a month after 29 and 30 January, 26 March 2023
			clock, unit = 1679799600000+rng.Int64N(4)*3600_000, 1800_000
		}
		x := randomSequence(rng, 12*unit, clock)
		w := randomWorld(rng, x, clock-rng.Int64N(3)*unit, unit)
		var links Links
		if rng.IntN(2) == 0 {
			links = w.link(rng, x)
		}
		b := brute{w: w, x: x, zone: zone, picked: make([]int, len(x.Steps))}
		want := b.match(0)
		p := New(x, &links, zone)
		got, err := m.Match(p, w.events, w)
		if err != nil || got != want {
			t.Fatalf("%v (%v), want %v\n%+v\nspanning %v clock %d\n%+v\nlinks %+v values %v", got, err, want, x.Steps, x.Spanning, clock, w.events, w.links, w.values)
		}
		if links.ByKey != 0 { // the general way must agree
			links.ByKey = 0
			if got, err = m.Match(New(x, &links, zone), w.events, w); err != nil || got != want {
				t.Fatalf("in general %v (%v), want %v\n%+v\n%+v", got, err, want, x.Steps, w.events)
			}
		}
		if want {
			found++
		}
	}
	if found < cases/50 || found > cases*49/50 {
		t.Errorf("%d of %d cases hold", found, cases)
	}
}

// TestBudget has a contact whose events can be chosen in too many ways.
func TestBudget(t *testing.T) {
	x := &plan.Sequence{Clock: 1 << 40}
	w := &world{}
	var links Links
	for i := range MaxSteps {
		x.Steps = append(x.Steps, plan.Step{})
		w.links = append(w.links, link{to: -1})
		if i > 0 {
			w.links[i] = link{to: i - 1, more: true}
			links.Uses[i] = 1 << (i - 1)
		}
	}
	for i := range 2000 {
		w.events = append(w.events, Event{Time: int64(i / 7), Ref: uint32(i), Fits: 1<<MaxSteps - 1})
		w.values = append(w.values, uint64(1+i*i%11))
	}
	var m Matcher
	if _, err := m.Match(New(x, &links, calendar.UTC), w.events, w); !errors.Is(err, ErrBudget) {
		t.Errorf("got %v, want ErrBudget", err)
	}
}

// TestRareStep has many events of one step before the only one of the next, which none of them fits: the search must not
// go through all events for each of them.
func TestRareStep(t *testing.T) {
	const n = 5_000
	x := &plan.Sequence{Clock: 1 << 40, Steps: []plan.Step{{}, {}}}
	w := &world{links: []link{{to: -1}, {to: 0, more: true}}}
	for i := range n {
		e := Event{Time: int64(i), Ref: uint32(i), Fits: 1}
		if i == n-1 {
			e.Fits = 2
		}
		w.events, w.values = append(w.events, e), append(w.values, 5)
	}
	var links Links
	links.Uses[1] = 1
	var m Matcher
	if ok, err := m.Match(New(x, &links, calendar.UTC), w.events, w); ok || err != nil {
		t.Errorf("%v, %v; want false", ok, err)
	}
	if visits := m.search.visits; visits < n-1 || visits > 2*n {
		t.Errorf("the search visited %d events, want each of the first step and one more for it: %d to %d", visits, n-1, 2*n)
	}
}
