package guard

import (
	"errors"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/catalog/guardrules"
	"github.com/musterdb/muster/cluster/replica/command"
	"github.com/musterdb/muster/engine/incremental/transition"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/section"
)

// The guards as a whole are compared with a model in cluster/live/trigger. These tests are about what that cannot reach.

// numbered is a shard whose contacts are called as their rows.
type numbered struct{}

func (numbered) Row(id string) (uint32, bool) {
	row, err := strconv.Atoi(id)
	return uint32(row), err == nil
}
func (numbered) Number(uint32, string) (int64, bool)                             { return 0, false }
func (numbered) Zone(uint32, string, func(string) *calendar.Zone) *calendar.Zone { return calendar.UTC }
func (numbered) Unsettled(uint32, schema.SegmentID) bool                         { return false }
func (numbered) NextNumber() uint64                                              { return 0 }
func (numbered) Withholds(uint32, schema.SegmentID) bool                         { return false }
func (numbered) Failure(uint32, string) error                                    { return nil }
func (numbered) RestoredBy() int64                                               { return 0 }
func (numbered) HasEvent(uint32, schema.SegmentID, string) bool                  { return false }
func (numbered) Migrated(schema.SegmentID, *Transition)                          {}
func (numbered) Repeats(uint32, schema.SegmentID, string) bool                   { return false }
func (numbered) WakeSender(schema.SegmentID, Transition)                         {}
func (numbered) Record(Mail)                                                     {}
func (numbered) EventTimes(dst []int64, _ uint32, _, _ string, _ int64) []int64  { return dst }

// fixture is a ledger with the trigger 1, which the sender 1 has opened.
type fixture struct {
	*testing.T
	Ledger
	steps, numbers uint64
}

const now = 1_800_000_000_000

func newFixture(t *testing.T, r Rules) *fixture {
	f := &fixture{T: t}
	f.do(Step{Sender: 1, Open: &Opening{Settings: Settings{Rules: r}}})
	return f
}

func (f *fixture) do(s Step) Report {
	f.steps++
	s.Trigger, s.Number = 1, f.steps
	if err := f.Apply(s.Encode(), now, numbered{}); err != nil {
		f.Fatal(err)
	}
	return f.Report(1, now)
}

func (f *fixture) arrival(row uint32, kind ArrivalKind) []Arrival {
	f.numbers++
	key := Key{byte(f.numbers), byte(f.numbers >> 8), byte(f.numbers >> 16)}
	return []Arrival{{Transition: Transition{Key: key, Contact: strconv.Itoa(int(row)), Row: row, Number: f.numbers, At: now, Due: now, Entered: true}, Kind: kind}}
}

func (f *fixture) image() []byte {
	var e section.Encoder
	f.Image().Encode(&e)
	return e.B
}

func TestFormerSenderChangesNothing(t *testing.T) {
	f := newFixture(t, Rules{})
	f.do(Step{Sender: 2, Open: &Opening{Previous: 1}, Arrivals: f.arrival(0, Wanted)})
	f.do(Step{Sender: 3, Open: &Opening{Previous: 1, Settings: Settings{Epoch: 9}}})
	if r := f.do(Step{Sender: 1, Arrivals: f.arrival(1, Wanted), Take: 5}); r.Sender != 2 || r.Waiting != 1 || r.Taken != 0 {
		t.Errorf("got %+v; want the sender 2, and its one transition waiting and not taken", r)
	}
}

func TestLateStepChangesNothing(t *testing.T) {
	f := newFixture(t, Rules{})
	key := f.do(Step{Sender: 1, Arrivals: f.arrival(0, Wanted), Take: 1}).Offered[0].Key
	f.do(Step{Sender: 1, Settled: []Key{key}, Outcome: Refused})
	f.do(Step{Sender: 1, Retry: []Key{key}})
	f.steps -= 2
	if r := f.do(Step{Sender: 1, Settled: []Key{key}, Outcome: Refused}); len(r.Offered) != 1 {
		t.Errorf("got %+v; want the retry still on offer, since the late refusal must not count", r)
	}
}

func TestNewSettingsApplyToWhatWaits(t *testing.T) {
	for _, c := range []struct {
		Settings
		waiting, offered int
	}{
		{Settings{}, 1, 1}, {Settings{OmitsEntered: true}, 0, 0}, {Settings{Rules: Rules{Causes: []string{"time"}}}, 0, 0},
		{Settings{Rules: Rules{Delayed: true, After: 1}}, 1, 0},
	} {
		f := newFixture(t, Rules{Delayed: true, After: calendar.Hour})
		f.do(Step{Sender: 1, Arrivals: f.arrival(0, Wanted)})
		if r := f.do(Step{Sender: 2, Open: &Opening{Previous: 1, Settings: c.Settings}, Take: 1}); r.Waiting != c.waiting || len(r.Offered) != c.offered {
			t.Errorf("under %+v: %d wait and %d are offered; want %d and %d", c.Settings, r.Waiting, len(r.Offered), c.waiting, c.offered)
		}
	}
}

func TestOnlyWhatMayHaveArrivedCounts(t *testing.T) {
	for name, c := range map[string]struct {
		outcomes []Outcome
		next     int // so many are offered of the contact's next entry
	}{
		"refused": {[]Outcome{Refused, Refused}, 1}, "unanswered": {[]Outcome{Uncertain}, 0},
		"unanswered and then refused": {[]Outcome{Uncertain, Refused}, 0}, "cut off": {nil, 0},
	} {
		f := newFixture(t, Rules{Once: true, Delayed: true})
		key := f.do(Step{Sender: 1, Arrivals: f.arrival(0, Wanted), Take: 1}).Offered[0].Key
		for i, outcome := range c.outcomes {
			if i > 0 && len(f.do(Step{Sender: 1, Retry: []Key{key}}).Offered) == 0 {
				t.Errorf("%s: the first attempt is in the way of the second", name)
			}
			f.do(Step{Sender: 1, Settled: []Key{key}, Outcome: outcome})
		}
		f.do(Step{Sender: 2, Open: &Opening{Previous: 1, Settings: Settings{Rules: Rules{Once: true, Delayed: true}}}})
		f.do(Step{Sender: 2, Arrivals: append(f.arrival(0, Unwanted), f.arrival(0, Wanted)...), Take: 1})
		if r := f.do(Step{Sender: 2, Take: 1}); len(r.Offered) != c.next {
			t.Errorf("%s: %d of the next entry are offered; want %d", name, len(r.Offered), c.next)
		}
	}
}

func TestMailsTakeEightBytes(t *testing.T) {
	const contacts = 5000
	f := newFixture(t, Rules{Once: true})
	for row := range uint32(contacts) {
		key := f.do(Step{Sender: 1, Arrivals: f.arrival(row*7919%contacts, Wanted), Take: 1}).Offered[0].Key
		f.do(Step{Sender: 1, Settled: []Key{key}})
	}
	if size := len(f.image()); size < 8*contacts || size > 8*contacts+200 {
		t.Errorf("the image has %d bytes; want %d, and at most 200 more", size, 8*contacts)
	}
}

func TestListsAreBounded(t *testing.T) {
	f := newFixture(t, Rules{Delayed: true, After: calendar.Hour})
	const contacts = 5 * maxListed
	for i := range uint32(2 * contacts) {
		f.do(Step{Sender: 1, Arrivals: f.arrival(i%contacts, Wanted)})
	}
	list := Join([][]Held{f.List(1, now)})
	if len(list) != 2*maxListed || list[0].Contact != "0" || list[maxListed].Contact != strconv.Itoa(contacts-1) || len(f.queues[1].recentHeld) > 2*maxRecentHeld {
		t.Errorf("%d are listed, first %+v; want %d, those that wait from the first contact on, then those held back from the last", len(list), list[0], 2*maxListed)
	}
}

func TestDamagedBytesAreRefused(t *testing.T) {
	f := newFixture(t, Rules{Once: true, Channel: "mail"})
	step := Step{Trigger: 1, Sender: 1, Number: 9, ChannelKeep: 5, Arrivals: append(f.arrival(3, Wanted), f.arrival(4, OtherCause)...), Take: 1}
	f.do(step)
	image, cmd := f.image(), step.Encode()
	for n := range len(image) {
		if new(Ledger).Read(section.NewDecoder(image[:n])) == nil {
			t.Errorf("%d of the %d bytes of an image are read", n, len(image))
		}
	}
	for n := 1; n < len(cmd); n++ {
		if f.Apply(cmd[:n], now, numbered{}) == nil || string(f.image()) != string(image) {
			t.Errorf("%d of the %d bytes of a step are applied", n, len(cmd))
		}
	}
	opening := Step{Open: &Opening{Settings: Settings{Rules: Rules{Once: true}}}}
	for _, newer := range []string{"\x0a", strings.Replace(string(opening.Encode()), "once", "more", 1)} {
		if err := f.Apply([]byte(newer), now, numbered{}); !errors.Is(err, command.ErrVersion) {
			t.Errorf("%q: %v; want command.ErrVersion", newer, err)
		}
	}
}

func TestHoursFollowTheClockOnTheWall(t *testing.T) {
	for _, c := range [][4]string{
		{"09:00-20:00", "UTC", "2026-05-01T19:59:59Z", "2026-05-01T19:59:59Z"},
		{"09:00-20:00", "UTC", "2026-05-01T20:00:00Z", "2026-05-02T09:00:00Z"},
		{"22:00-06:00", "-05:00", "2026-05-01T10:59:00Z", "2026-05-01T10:59:00Z"},
		{"22:00-06:00", "-05:00", "2026-05-01T11:00:00Z", "2026-05-02T03:00:00Z"},
		{"0:00-24:00", "UTC", "2026-05-01T23:59:59Z", "2026-05-01T23:59:59Z"},
		{"09:00-20:00", "Europe/Warsaw", "2026-03-28T20:00:00Z", "2026-03-29T07:00:00Z"},
		{"02:30-04:00", "Europe/Warsaw", "2026-03-28T20:00:00Z", "2026-03-29T01:00:00Z"}, // it begins in the hour that is left out
		{"02:10-02:50", "Europe/Warsaw", "2026-03-28T20:00:00Z", "2026-03-30T00:10:00Z"}, // all of it lies there
		{"02:10-02:50", "Europe/Warsaw", "2026-10-25T00:55:00Z", "2026-10-25T01:10:00Z"}, // it comes twice
	} {
		h, ok := guardrules.ParseHours(c[0])
		from, _ := time.Parse(time.RFC3339, c[2])
		if got := time.UnixMilli(h.Next(from.UnixMilli(), calendar.Find(c[1]))).UTC().Format(time.RFC3339); !ok || got != c[3] {
			t.Errorf("the hours %s in %s, from %s on, begin at %s; want %s", c[0], c[1], c[2], got, c[3])
		}
	}
}

func TestNewSettingsApplyToWhatIsParked(t *testing.T) {
	for _, s := range []Settings{{OmitsEntered: true}, {Rules: Rules{Causes: []string{"time"}}}} {
		f := newFixture(t, Rules{})
		keys := []Key{f.do(Step{Sender: 1, Arrivals: f.arrival(0, Wanted), Take: 1}).Offered[0].Key}
		f.do(Step{Sender: 1, SetsParked: true, Parked: keys})
		if r := f.do(Step{Sender: 2, Open: &Opening{Previous: 1, Settings: s}, Retry: keys}); len(r.Offered)+r.Parked+r.Waiting != 0 {
			t.Errorf("under %+v: got %+v; want nothing offered, parked or waiting", s, r)
		}
	}
}

func TestCapWaitsForAnOpenAttempt(t *testing.T) {
	rules := Rules{Cap: Quota{Count: 1, Per: calendar.Day}, Channel: "mail"}
	for name, c := range map[string]struct {
		outcomes []Outcome
		leaves   bool
		wait     int64
		want     Reason // none: it is offered
	}{
		"refused": {[]Outcome{Refused}, false, outcomeWait, none}, "accepted": {[]Outcome{Accepted}, false, outcomeWait, Cap},
		"unanswered": {[]Outcome{Uncertain}, false, outcomeWait, Cap}, "still open": {nil, false, outcomeWait, Turn},
		"never settled": {nil, false, longestOpen, Cap}, "left meanwhile": {[]Outcome{Refused}, true, outcomeWait, Overtaken},
	} {
		f := newFixture(t, rules)
		other := func(at int64, s Step) Report {
			f.steps++
			s.Trigger, s.Sender, s.Number, s.Take = 2, 1, f.steps, 1
			if err := f.Apply(s.Encode(), at, numbered{}); err != nil {
				t.Fatal(err)
			}
			return f.Report(2, at)
		}
		key := f.do(Step{Sender: 1, ChannelKeep: calendar.Day, Arrivals: f.arrival(0, Wanted), Take: 1}).Offered[0].Key
		if r := other(now, Step{Open: &Opening{Settings: Settings{Rules: rules}}, Arrivals: f.arrival(0, Wanted)}); r.Waiting != 1 || r.Next != now+outcomeWait {
			t.Fatalf("%s: got %+v; want one transition waiting until %d", name, r, now+outcomeWait)
		}
		for _, outcome := range c.outcomes {
			f.do(Step{Sender: 1, Settled: []Key{key}, Outcome: outcome})
		}
		var s Step
		if c.leaves {
			s.Arrivals = f.arrival(0, Unwanted)
		}
		r, list := other(now+c.wait, s), f.List(2, now+c.wait)
		if (len(r.Offered) == 1) != (c.want == none) || c.want != none && list[0].Reason != c.want {
			t.Errorf("%s: %d are offered, and the list is %+v; want the reason %q, where none means an offer", name, len(r.Offered), list, c.want)
		}
	}
}

// advanced is a shard whose feed is past all transitions of a test.
type advanced struct{ numbered }

func (advanced) NextNumber() uint64 { return 1000 }

func TestPastOfAMergedContactFollowsItsOpenAttempt(t *testing.T) {
	for outcome, want := range map[Outcome]int{Accepted: 2, Uncertain: 2, Refused: 0} {
		f := newFixture(t, Rules{Once: true, Channel: "mail"})
		key := f.do(Step{Sender: 1, ChannelKeep: calendar.Day, Arrivals: f.arrival(0, Wanted), Take: 1}).Offered[0].Key
		if err := f.Apply(Retire("0"), now, advanced{}); err != nil || !f.AwaitsOutcome(0, now) || f.AwaitsOutcome(1, now) {
			t.Fatalf("the attempt is not open for its contact alone: %v", err)
		}
		f.do(Step{Sender: 1, Settled: []Key{key}, Outcome: outcome})
		f.do(Step{Sender: 1, Retry: []Key{key}})
		if past := f.PastOf(0); len(past) != want || f.AwaitsOutcome(0, now) {
			t.Errorf("outcome %d leaves the mails %+v; want %d lists of mails, and no open attempt", outcome, past, want)
		}
	}
}

func TestDeletionBeforeTheLedgerIsKnownByItsTransition(t *testing.T) {
	f := newFixture(t, Rules{})
	all := slices.Concat(f.arrival(0, Wanted), f.arrival(0, Unwanted), f.arrival(0, Wanted))
	all[1].Entered, all[1].Cause = false, transition.Delete
	if r := f.do(Step{Sender: 1, Arrivals: all, Take: 2}); len(r.Offered) != 2 || !slices.Equal(r.Gone, []Key{all[0].Key}) {
		t.Errorf("got %+v; want both entries offered, and only the first marked as of a deleted contact", r)
	}
}

func TestABarredMailCountsAtNoMoment(t *testing.T) {
	settings := Settings{Rules: Rules{Once: true}, Identity: true, ChecksFirst: true}
	for _, diesAfterVerdict := range []bool{false, true} {
		f := &fixture{T: t}
		arrivals := f.arrival(0, Wanted)
		key := arrivals[0].Key
		f.do(Step{Sender: 1, Open: &Opening{Settings: settings}, Arrivals: arrivals, Take: 1})
		if diesAfterVerdict {
			f.do(Step{Sender: 1, Retry: []Key{key}, Verdicts: []Barred{{key, Refusal}}})
		}
		f.do(Step{Sender: 2, Open: &Opening{Previous: 1, Settings: settings}, Retry: []Key{key}, Verdicts: []Barred{{key, Refusal}}})
		if past, held := f.PastOf(0), f.List(1, now); past != nil || held[0].Reason != Refusal {
			t.Errorf("the contact has the mails %+v, and %+v is held; want only a refusal", past, held)
		}
	}
}
