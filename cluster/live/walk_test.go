package live_test

import (
	"math"
	"math/rand/v2"
	"os"
	"runtime/debug"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/live"
	"github.com/musterdb/muster/engine/enginetest/oracle/random"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/testseed"
)

const (
	minute int64 = 60_000
	hour         = 60 * minute
	day          = 24 * hour
)

func setting(t *testing.T, name string) (n uint64, given bool) {
	if os.Getenv(name) == "" {
		return 0, false
	}
	n, err := strconv.ParseUint(os.Getenv(name), 10, 64)
	must(t, err)
	return n, true
}

func pick[T any](rng *rand.Rand, from ...T) T { return from[rng.IntN(len(from))] }

// TestWalk holds live segments to the oracle on random walks. A step is one write, a move of the clock, or a change of the
// schema. MUSTER_STEPS takes so many steps, and MUSTER_SEED repeats one walk.
func TestWalk(t *testing.T) {
	first := testseed.Draw(t)
	_, alone := testseed.Given(t)
	steps, long := setting(t, "MUSTER_STEPS")
	if !long {
		steps = 8_000
		if testing.Short() {
			steps = 2_000
		}
	}
	if !alone && !testseed.Quick() {
		first -= first % surveyEvery // so that a survey and a sparse base are among the walks
	}
	wanted := testseed.Rounds(int(steps))
	defer debug.SetGCPercent(debug.SetGCPercent(800)) // the heap is tiny
	var sum struct{ steps, compared, byRecord, dues, transitions, byTime, files, failures int }
	// Walks differ widely in what they show, so a dull beginning is made up for by more of them.
	showsEnough := func() bool {
		return sum.byTime >= wanted/25 && sum.compared >= wanted/4 && (sum.files > 0 || testing.Short()) && sum.byRecord > 0 && sum.dues > 0
	}
	const spareSteps = 20_000
	corpus, seed := readCorpus(t), first
	for ; (sum.steps < wanted || !showsEnough() && sum.steps < wanted+spareSteps) && sum.failures < 8; seed++ {
		passed := t.Run("MUSTER_SEED="+strconv.FormatUint(seed, 10), func(t *testing.T) {
			w := newWalk(t, seed, corpus)
			if seed%surveyEvery == 0 {
				w.survey()
			} else {
				w.run()
			}
			sum.files += w.leader.compareFiles(w.follower)
			sum.steps += w.steps
			sum.compared += w.compared
			sum.byRecord += w.byRecord
			sum.dues += w.duesChecked
			sum.transitions += w.transitions
			sum.byTime += w.byTime
		})
		if alone || passed && sum.steps == 0 { // -run may have left the walk out
			return
		}
		if !passed {
			sum.failures++
		}
	}
	t.Logf("seeds %d to %d: %+v", first, seed-1, sum)
	if !showsEnough() {
		t.Error("too little has moved by time alone, or was compared")
	}
}

// generator makes the writes and conditions of a walk, as random.Walk does.
type generator interface {
	Follow(s *schema.Schema, now int64)
	Span() int64
	Writes() []random.Op
	Condition() (text string, inSteps bool)
}

type walk struct {
	*base
	rng             *rand.Rand
	gen             generator
	turns, segments int
	leaps           bool // the clock also moves far beyond the windows
	goesBack        bool
	warming         float64 // the chance that the leader fills its cache after a turn
}

func newWalk(t *testing.T, seed uint64, corpus []*recording) *walk {
	rng := rand.New(rand.NewPCG(seed, 0))
	w := &walk{rng: rng, turns: 500, leaps: rng.IntN(3) == 0, segments: pick(rng, 1, 2, 4, 6, 8, 12), warming: pick(rng, 1, 1, 1, 0.05)}
	contacts := pick(rng, 2, 4, 6, 8, 12)
	switch seed % surveyEvery { // more than a word of either
	case 0:
		contacts, w.segments, w.turns = 6, 100, 120
	case 10:
		contacts, w.turns = 100, 100
	}
	var first random.Op
	if seed%2 == 0 {
		var gen *random.Walk
		if seed%surveyEvery == 4 { // the chunks of attributes are sparse
			gen, first = random.NewWalk(seed, 60)
			gen.KeepMostlyEmpty()
			w.turns = 200
		} else {
			gen, first = random.NewWalk(seed, contacts)
		}
		w.gen = gen
	} else {
		r := corpus[seed/2*31%uint64(len(corpus))]
		w.gen, first = &replay{recording: r, rng: rng, contacts: contacts}, random.Op{Schema: r.schema, NowMS: r.clock}
		w.turns, w.segments = 100, 1+len(r.conditions)
	}
	// Small feeds have many files, but the watcher must find all that one command brings.
	w.base = newBase(t, first.NowMS, pick(rng, 1, 3, 1000), int64(max(contacts, w.segments))<<11)
	if w.joins, w.goesBack = w.chance(0.4), w.chance(0.5); w.chance(0.2) {
		w.derivation = 1 + int(seed%2) // until the walk upgrades
	}
	w.apply(first)
	return w
}

func (w *walk) chance(p float64) bool { return w.rng.Float64() < p }

func (w *walk) run() {
	unwatched := w.rng.IntN(w.turns / 5)
	for turn := range w.turns {
		w.gen.Follow(withoutAskers(w.schema), w.now)
		if turn == unwatched {
			for i := range w.segments {
				w.redefine(i)
			}
		}
		w.turn()
		w.disturb()
	}
	w.check()
}

// surveyEvery is how many seeds have one survey.
const surveyEvery = 40

// survey lets all forms of conditions live at once under one schema, and moves the clock onto the instants where they change.
func (w *walk) survey() {
	gen := w.gen.(*random.Walk)
	write := func() {
		gen.Follow(w.schema, w.now)
		w.apply(slices.DeleteFunc(gen.Writes(), func(op random.Op) bool { return op.Kind == random.Schema })...)
		gen.Follow(w.schema, w.now)
	}
	for range 60 {
		write()
	}
	for i := range gen.Forms() {
		w.defineOneOf(i, 12, func() (string, bool) { return gen.OfForm(i) })
	}
	for range w.turns {
		write()
		w.disturb()
		if w.chance(0.3) {
			w.cross(pick(w.rng, w.leader.Due(), w.nextChange(), w.nextChange()))
			w.check()
		}
	}
}

func (w *walk) turn() {
	if w.chance(0.15) {
		w.operate()
	}
	switch p := w.rng.Float64(); {
	case p > 0.98:
		w.ask(w.rng.IntN(3))
	case p > 0.976 && w.derivation < live.NewestDerivation:
		w.note("upgrade")
		w.derivation = live.NewestDerivation
		w.draft(w.schema)
	case p < 0.02:
		w.redefine(w.rng.IntN(w.segments))
	case p < 0.023:
		w.drop(segmentName(w.rng.IntN(w.segments)))
	case p < 0.05:
		w.catchUp(w.leader)
		w.apply(random.Op{Kind: random.Retain, NowMS: w.now - pick(w.rng, 0, 0, w.gen.Span())})
	case p < 0.056:
		w.note("forget")
		w.write(&change.Forget{})
	case p < 0.30:
		if w.moveClock(); w.chance(0.6) { // else the next write finds the shard behind
			w.check()
		}
		return
	default:
		w.apply(w.gen.Writes()...)
	}
	if w.chance(0.1) {
		w.check()
	}
}

func (w *walk) check() {
	if w.chance(0.05) {
		w.tick()
	}
	if w.rest(pick(w.rng, w.leader, w.leader, w.follower)); w.chance(0.2) {
		w.renew()
	}
}

// disturb does what is not in the log, and so must not change any transition.
func (w *walk) disturb() {
	if w.chance(w.warming) {
		w.leader.warmAll()
	}
	switch p := w.rng.Float64(); {
	case p < 0.005:
		w.follower.takeImage()
	case p < 0.015:
		w.note("the follower restarts")
		w.follower.restart()
	case p < 0.05:
		w.follower.Warm(func() {})
	case p < 0.07:
		w.leader.Definitions().Prepare(w.now + pick(w.rng, 0, w.gen.Span()))
	}
}

func segmentName(i int) string { return "walk" + strconv.Itoa(i) }

func (w *walk) redefine(i int) { w.defineOneOf(i, pick(w.rng, 0, 6, 12), w.gen.Condition) }

// defineOneOf looks among the first few conditions for one that time is about to change: many random ones hold for nobody or for all.
func (w *walk) defineOneOf(i, few int, condition func() (text string, inSteps bool)) {
	defer func() { w.gen.Follow(withoutAskers(w.schema), w.now) }()
	for try := range 20 {
		text, inSteps := condition()
		if try < few && !w.changesSoon(text) {
			continue
		}
		w.inSteps[text] = inSteps
		refresh := pick(w.rng, 0, 1, 1, 1000, minute, minute, hour, day, w.gen.Span(), w.gen.Span())
		if w.define(segmentName(i), text, refresh) == nil {
			return
		}
	}
}

func (w *walk) changesSoon(condition string) bool {
	where, err := parse.Condition(condition)
	if err != nil {
		return false
	}
	now, _, _ := w.oracle.Members(where, w.now)
	soon, _, _ := w.oracle.Members(where, w.now+3*w.gen.Span())
	return !slices.Equal(now, soon)
}

func (w *walk) moveClock() {
	switch p := w.rng.Float64(); {
	case p < 0.25 && w.leader.Due() > w.now && w.leader.Due() < w.now+4*w.gen.Span():
		w.cross(w.leader.Due())
	case p < 0.33:
		w.setClock(w.now + 1)
	case p < 0.38:
		w.cross(w.nextChange())
	case p < 0.46 && w.leaps:
		w.cross(w.nextInCalendar())
	case p < 0.53:
		if seg := w.someLive(); seg != nil && (w.leaps || seg.Refresh <= w.gen.Span()) {
			w.setClock(w.now - w.now%seg.Refresh + seg.Refresh)
		}
	case p < 0.58 && w.goesBack:
		w.setClock(w.now - pick(w.rng, 1, w.gen.Span(), w.rng.Int64N(3*w.gen.Span()), w.anyLength()))
	case p < 0.62:
		w.setClock(w.now + w.anyLength())
	case p < 0.72:
		w.setClock(w.now + w.gen.Span() + w.rng.Int64N(3) - 1)
	default:
		w.setClock(w.now + 1 + w.rng.Int64N(w.gen.Span())/2)
	}
}

// anyLength is 1 ms to a year if the walk leaps, with every order of magnitude as likely.
func (w *walk) anyLength() int64 {
	if !w.leaps {
		return w.gen.Span()
	}
	return int64(math.Pow(float64(365*day), w.rng.Float64()))
}

// cross moves the clock onto an instant, mostly with a rest just before it.
func (w *walk) cross(instant int64) {
	if instant-1 > w.now && w.chance(0.7) {
		w.setClock(instant - 1)
		w.check()
	}
	w.setClock(instant)
}

func (w *walk) someLive() *schema.Segment {
	for _, i := range w.rng.Perm(len(w.schema.Segments)) {
		if seg := &w.schema.Segments[i]; seg.Live() {
			return seg
		}
	}
	return nil
}

// nextChange finds by bisection an instant at which the oracle's members of some segment change, if there is one soon.
func (w *walk) nextChange() int64 {
	seg := w.someLive()
	if seg == nil {
		return w.now + 1
	}
	membersAt := func(clock int64) []string {
		members, _, _ := w.oracle.Members(w.parsed[seg.Text], clock)
		return members
	}
	members, same, other := membersAt(w.now), w.now, w.now+pick(w.rng, w.gen.Span(), 3*w.gen.Span(), 10*w.anyLength())
	if slices.Equal(members, membersAt(other)) {
		return w.now + 1
	}
	for other-same > 1 {
		if middle := (same + other) / 2; slices.Equal(members, membersAt(middle)) {
			same = middle
		} else {
			other = middle
		}
	}
	return other
}

// nextInCalendar returns the next hour, midnight, end of a month or change of summer time, or an instant a month after such a change.
func (w *walk) nextInCalendar() int64 {
	name := w.schema.Options.TimeZone
	zone, err := time.LoadLocationFromTZData(name, calendar.Data(name))
	if err != nil {
		offset, _ := time.Parse("-07:00", name)
		zone = offset.Location()
	}
	now := time.UnixMilli(w.now).In(zone)
	y, m, d := now.Date()
	midnight := time.Date(y, m, d+1, 0, 0, 0, 0, zone)
	changed, changes := now.ZoneBounds()
	next := pick(w.rng, now.Truncate(time.Hour).Add(time.Hour), midnight, midnight, time.Date(y, m+1, 1-w.rng.IntN(4), 0, 0, 0, 0, zone),
		changes, changed.AddDate(0, 1, 0).Add(-time.Duration(w.rng.IntN(2))*time.Hour))
	if !next.After(now) {
		next = midnight
	}
	return next.UnixMilli()
}
