package eval

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"

	"github.com/musterdb/muster/engine/enginetest/evaltest"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/slab"
	"github.com/musterdb/muster/storage/testseed"
)

// tick is the grid of busyShard's times and of the bounds that are asked, so that events meet each other and the ends of bounds.
const tick = 6 * calendar.Hour

// busyShard has contacts with a few events of each type within 40 days, some a millisecond beside a tick.
func busyShard(t *testing.T, rng *rand.Rand, contacts int) *storage.Shard {
	s := storage.New(slab.New(), evaltest.Schema())
	t.Cleanup(s.Free)
	ticks, categories := oneOf[int64](rng, 12, 160, 160), oneOf(rng, 3, 3, 3, 70)
	nulls := rng.IntN(2) == 0
	if contacts > 1000 {
		ticks = 160
	}
	for e, cat := range []schema.PropID{evaltest.EventBuy: evaltest.PropCat, evaltest.EventView: evaltest.PropViewCat, evaltest.EventRare: 0} {
		tr := &change.Track{Stamp: evaltest.Clock, Event: schema.EventID(e)}
		values := make([]schema.Value, contacts*3)
		for i := range values {
			tr.IDs.AppendString(strconv.Itoa(rng.IntN(1 + rng.IntN(contacts))))
			tr.Times = append(tr.Times, evaltest.Clock-rng.Int64N(ticks)*tick-rng.Int64N(8)/7)
			if !nulls || rng.IntN(8) > 0 {
				values[i] = evaltest.TextValue(fmt.Sprint("category ", rng.IntN(categories)))
			}
		}
		if cat != 0 {
			tr.Props = []change.Column{evaltest.NewColumn(uint32(cat), evaltest.Type(schema.KindText), values)}
		}
		if e > 0 {
			evaltest.Apply(t, s, tr)
		}
	}
	return s
}

func randomBound(rng *rand.Rand) *calendar.Duration {
	return oneOf(rng, nil, nil, nil, &calendar.Duration{MS: rng.Int64N(4) * tick}, &calendar.Duration{MS: rng.Int64N(60) * tick}, &calendar.Duration{Months: 1})
}

// randomStep draws a selector whose category may be compared with that of one of some steps.
func randomStep(rng *rand.Rand, before []int) *plan.Selector {
	const buy, view, rare = evaltest.EventBuy, evaltest.EventView, evaltest.EventRare
	sel := &plan.Selector{Events: oneOf(rng, []schema.EventID{buy}, []schema.EventID{buy}, []schema.EventID{view}, []schema.EventID{view}, []schema.EventID{rare}, []schema.EventID{buy, view})}
	switch n := rng.IntN(8); {
	case n == 0:
		sel.Filter = &plan.Cmp{Op: plan.Ne, X: evaltest.Prop("cat"), Y: evaltest.Const(evaltest.TextValue("category 0"))}
	case n <= 3 && len(before) > 0:
		other := &plan.StepProp{Step: oneOf(rng, before...), Prop: evaltest.Prop("cat")}
		sel.Filter = &plan.Cmp{Op: oneOf(rng, plan.Eq, plan.Eq, plan.Eq, plan.Eq, plan.Ne), X: evaltest.Prop("cat"), Y: other}
	}
	return sel
}

func randomPasses(rng *rand.Rand) plan.Expr {
	window := func() plan.Window {
		return plan.Window{From: evaltest.Clock - rng.Int64N(300)*tick, To: evaltest.Clock - rng.Int64N(3)/2*tick}
	}
	if rng.IntN(5) == 0 {
		least := rng.Uint64N(3)
		return &plan.Did{
			Sel: randomStep(rng, nil), Window: window(), Min: least, Max: oneOf(rng, least, least+1, math.MaxUint64),
			Without: &plan.Without{Sel: randomStep(rng, []int{0}), Window: window()},
		}
	}
	x := &plan.Sequence{Clock: evaltest.Clock, Window: window(), Spanning: randomBound(rng)}
	var positive []int
	for i := range 1 + rng.IntN(5) {
		s := plan.Step{Sel: randomStep(rng, positive)}
		if i > 0 {
			s.Within, s.Not = randomBound(rng), rng.IntN(3) == 0
			s.Next = !s.Not && rng.IntN(15) == 0
		}
		if !s.Not {
			positive = append(positive, i)
		}
		x.Steps, x.Events = append(x.Steps, s), append(x.Events, s.Sel.Events...)
	}
	slices.Sort(x.Events)
	x.Events = slices.Compact(x.Events)
	return x
}

// TestPasses holds sequences and WITHOUT that are answered in passes against the same with each contact's events put in order:
// also with lists that are cut short, and with keys that are not trusted.
func TestPasses(t *testing.T) {
	defer func(piece int) { mergePartition = piece }(mergePartition)
	rng := evaltest.Rand(t)
	asked, left := 0, 0
	for _, contacts := range []int{60, 60, 60, 60, 60, 60, 60, 60, 1500} { // the last has many blocks
		s := busyShard(t, rng, contacts)
		for range testseed.Rounds(250 - contacts/12) {
			x := randomPasses(rng)
			where := oneOf[plan.Expr](rng, x, &plan.Not{X: x})
			mergePartition = 1 << 20
			want, _ := passedBits(t, s, where, func(j *eventMerge) { j.fastPath = nil })
			got, open := passedBits(t, s, where, func(*eventMerge) {})
			asked, left = asked+s.ChunkLen(0), left+open
			mergePartition = oneOf(rng, contacts, 3*contacts, 1<<20, 1<<20)
			cut, _ := passedBits(t, s, where, func(j *eventMerge) { j.keysMayCollide = j.keysMayCollide || rng.IntN(2) == 0 })
			if !slices.Equal(got, want) || !slices.Equal(cut, want) {
				t.Fatalf("%d rows by passes, %d by short ones, %d in order: %s", kernel.Count(got), kernel.Count(cut), kernel.Count(want), evaltest.Show(where))
			}
		}
	}
	if left > asked/5 {
		t.Errorf("the passes left %d of %d contacts", left, asked)
	}
}

// TestSpanningFromForbiddenStart has two views. The sequence is too long from the first, and a forbidden event follows the second.
func TestSpanningFromForbiddenStart(t *testing.T) {
	const buy, view, rare = evaltest.EventBuy, evaltest.EventView, evaltest.EventRare
	s := storage.New(slab.New(), evaltest.Schema())
	t.Cleanup(s.Free)
	for event, ticks := range [][]int64{view: {0, 5}, rare: {6}, buy: {8, 12}} {
		for _, at := range ticks {
			tr := &change.Track{Stamp: evaltest.Clock, Event: schema.EventID(event), Times: []int64{evaltest.Clock + (at-20)*tick}}
			tr.IDs.AppendString("1")
			evaltest.Apply(t, s, tr)
		}
	}
	of := func(event schema.EventID) *plan.Selector { return &plan.Selector{Events: []schema.EventID{event}} }
	x := &plan.Sequence{
		Clock: evaltest.Clock, Window: plan.Window{To: evaltest.Clock}, Events: []schema.EventID{buy, view, rare},
		Steps: []plan.Step{{Sel: of(view)}, {Sel: of(rare), Not: true, Within: &calendar.Duration{MS: tick}}, {Sel: of(buy)}, {Sel: of(buy)}},
	}
	for ticks, want := range map[int64]int{11: 0, 12: 1} {
		x.Spanning = &calendar.Duration{MS: ticks * tick}
		if got := len(matchingIDs(t, &s.View, x)); got != want {
			t.Errorf("spanning %d ticks: %d contacts, want %d", ticks, got, want)
		}
	}
}

// TestTextKeys compares the model with event merges whose keys are numbers from a table, codes of one dictionary, and hashes.
func TestTextKeys(t *testing.T) {
	defer func(n int) { maxKeyTable = n }(maxKeyTable)
	m, s := busyModel(t)
	for _, cond := range []string{
		"DID SEQUENCE (view THEN buy[cat = view.cat] WITHIN 30d)",
		"DID SEQUENCE (buy AS one THEN buy[cat = one.cat] WITHIN 30d)",
		"DID SEQUENCE (view THEN NOT buy[cat = view.cat] WITHIN 30d)",
		"DID SEQUENCE (view THEN buy[ref = view.cat])",
		"DID view AT LEAST 2 TIMES WITHOUT buy[cat = view.cat]",
		"DID buy FOR AT LEAST 1 OF LAST 2 view ON cat",
		"DID buy[qty > 4] FOR ALL OF LAST 2 buy ON cat",
	} {
		q, err := bound("COUNT " + cond)
		if err != nil {
			t.Fatal(cond, err)
		}
		for _, maxKeyTable = range []int{0, 1 << 16} {
			compareAnswers(t, m, &s.View, q.Where)
		}
	}
}

// TestWithoutByClasses holds WITHOUT against the events put in order, with fewer and with more values than a word has bits.
func TestWithoutByClasses(t *testing.T) {
	rng := evaltest.Rand(t)
	for _, categories := range []int{5, 64, 65, 300} {
		s := classShard(t, rng, 1000, categories)
		same := &plan.Cmp{Op: plan.Eq, X: evaltest.Prop("cat"), Y: &plan.StepProp{Prop: evaltest.Prop("cat")}}
		all := plan.Window{From: plan.MinTime, To: evaltest.Clock}
		x := &plan.Did{
			Sel: &plan.Selector{Events: []schema.EventID{evaltest.EventView}}, Window: all, Min: 5, Max: 6,
			Without: &plan.Without{Sel: &plan.Selector{Events: []schema.EventID{evaltest.EventBuy}, Filter: same}, Window: all},
		}
		want, _ := passedBits(t, s, x, func(j *eventMerge) { j.fastPath = nil })
		if got, left := passedBits(t, s, x, func(*eventMerge) {}); !slices.Equal(got, want) || left > 0 {
			t.Fatalf("%d categories: %d rows by passes, which leave %d; %d in order", categories, kernel.Count(got), left, kernel.Count(want))
		}
	}
}

// passedBits answers an event merge after a change to it, and says how many contacts its shortcut leaves.
func passedBits(t *testing.T, s *storage.Shard, x plan.Expr, change func(*eventMerge)) (rows []uint64, left int) {
	t.Helper()
	p, err := Compile(evaltest.CountOf(x), s.Schema(), &s.View)
	if err != nil {
		t.Fatal(err)
	}
	n := p.where.(*mergeNode)
	change(n.eventMerge)
	w := p.Worker()
	defer w.Close()
	rows = make([]uint64, kernel.Words(s.ChunkLen(0)))
	if err := w.Bits(t.Context(), 0, rows); err != nil {
		t.Fatal(err)
	}
	some := slices.Clone(w.alive(0))
	if n.fastPath != nil {
		if err := n.fastPath.decide(w, &Source{n: s.ChunkLen(0)}, some, make([]uint64, len(rows)), false); err != nil {
			t.Fatal(err)
		}
	}
	return rows, kernel.Count(some)
}
