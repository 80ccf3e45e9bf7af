package match_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/musterdb/muster/engine"
	"github.com/musterdb/muster/engine/exec/match"
	"github.com/musterdb/muster/engine/reserve"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/slab"
	"github.com/musterdb/muster/storage/testseed"
)

// event has the values of store, no and amount, where 0 is null.
type event struct {
	contact int
	time    int64
	values  [3]int64
}

var intType = schema.Type{Kind: schema.KindInt}

func randomEvents(r *rand.Rand, n int) []event {
	events := make([]event, n)
	for i := range events {
		events[i] = event{r.IntN(6), match.Minute + 20_000*r.Int64N(9), [3]int64{r.Int64N(3), r.Int64N(5), r.Int64N(4)}}
	}
	return events
}

func trackOf(events []event, firstID uint32) *change.Track {
	track := &change.Track{Event: 1}
	var cells change.Rows
	for _, e := range events {
		track.IDs.AppendString(fmt.Sprint(e.contact))
		track.Times = append(track.Times, e.time)
		cells.Begin()
		for c, value := range e.values {
			if value != 0 {
				cells.Put(firstID+uint32(c), intType, change.OpSet, schema.Value{Kind: schema.KindInt, I: value})
			}
		}
	}
	track.Props = cells.Columns()
	return track
}

// shardOf returns a shard with some events, and the columns of a file of store 1 with the key no.
func shardOf(t *testing.T, events []event) (func(match.Question) match.Answer, []match.Column) {
	sch := schema.New(1, "shop", schema.BaseOptions{Spread: 1})
	sch.Events = []schema.EventType{{ID: 1, Name: "buy"}}
	var columns []match.Column
	for c, name := range []string{"store", "no", "amount"} {
		sch.Events[0].Props = append(sch.Events[0].Props, schema.Property{ID: sch.NextProp, Name: name, Type: intType})
		columns = append(columns, match.Column{ID: uint32(sch.NextProp), Type: intType, Scope: c == 0, Key: c == 1})
		sch.NextProp++
	}
	sch.NextEvent, sch.Version = 2, 2
	shard := engine.NewShard(slab.New())
	t.Cleanup(shard.Close)
	if _, err := shard.Apply(&change.Change{Parts: []change.Part{&change.Schema{To: sch}, trackOf(events, columns[0].ID)}}, 1); err != nil {
		t.Fatal(err)
	}
	return func(q match.Question) match.Answer {
		q.Spec.Event = 1
		answer, err := shard.Compare(&q, &reserve.Budget{Limit: math.MaxInt64})
		if err != nil {
			t.Fatal(err)
		}
		return answer
	}, columns
}

func TestCandidatesAgainstAScan(t *testing.T) {
	r := rand.New(rand.NewPCG(testseed.Draw(t), 0))
	stored := randomEvents(r, 300)
	ask, columns := shardOf(t, stored)
	some := match.Span{From: 100_000, To: 200_000}
	for lookup, meet := range testseed.InOrder(map[match.Lookup]func(row, e event) bool{
		{}:                          func(row, e event) bool { return row.time/60_000 == e.time/60_000 },
		{Lead: 30_000}:              func(row, e event) bool { return (row.time+30_000)/60_000 == (e.time+30_000)/60_000 },
		{ByKey: true, Within: some}: func(row, e event) bool { return row.values[1] == e.values[1] && some.Has(e.time) },
		{ByKey: true, TimeInKey: true, Within: match.Always}: func(row, e event) bool { return row.values[1] == e.values[1] && row.time == e.time },
	}) {
		for _, row := range randomEvents(r, 100) {
			row.values[0] = 1
			var want []int64
			var differences []match.ColumnSet
			for _, e := range stored {
				if e.contact != row.contact || e.values[0] == 2 || !meet(row, e) {
					continue
				}
				var differing match.ColumnSet
				for c := range e.values {
					if e.values[c] != row.values[c] {
						differing |= match.SetOf(c)
					}
				}
				want = append(want, e.time)
				differences = append(differences, differing)
			}

			a := ask(match.Question{Kind: match.AskEvents, Spec: match.Spec{Columns: columns, Lookup: lookup}, Events: []*change.Track{trackOf([]event{row}, 0)}})
			got := a.Candidates.Times
			if a.Candidates.Twin[0] {
				got = append(got, row.time)
			}
			slices.Sort(got)
			slices.Sort(want)
			if !slices.Equal(got, want) || a.Candidates.Twin[0] && !slices.Contains(stored, row) {
				t.Fatalf("%+v, %v: the candidates lie at %v, want %v", lookup, row, got, want)
			}
			differs := len(want) > 0 && !slices.Contains(differences, 0)
			if differs != (a.Details.Differing != nil) || differs && !slices.Contains(differences, a.Details.Differing[0]) {
				t.Fatalf("%+v, %v: it differs in %b, want one of %b", lookup, row, a.Details.Differing, differences)
			}
		}
	}
}

func TestScopeLimitsCountsAndListings(t *testing.T) {
	stored := randomEvents(rand.New(rand.NewPCG(testseed.Draw(t), 0)), 300)
	ask, columns := shardOf(t, stored)
	for _, span := range []match.Span{match.Always, {From: 100_000, To: 200_000}} {
		var byStore [3]int64
		for _, e := range stored {
			if span.Has(e.time) {
				byStore[e.values[0]]++
			}
		}
		q := match.Question{Kind: match.AskCount, Spec: match.Spec{Columns: columns[:1]}, Span: span, Scope: []schema.Value{{Kind: schema.KindInt, I: 1}}}
		counted := ask(q)
		q.Kind = match.AskList
		listed := ask(q).Page
		if counted.Count != byStore[1] || counted.Unlabelled != byStore[0] || int64(listed.Rows()) != byStore[1] {
			t.Errorf("%v: %d counted, %d without a store, %d listed; the stores have %v", span, counted.Count, counted.Unlabelled, listed.Rows(), byStore)
		}
	}
}
