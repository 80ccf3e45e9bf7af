package engine

import (
	"fmt"
	"math/rand/v2"
	"reflect"
	"testing"

	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/slab"
	"github.com/musterdb/muster/storage/testseed"
)

// eventsShard returns a shard with contacts and a type of events that have ids, a text and a number.
func eventsShard(t *testing.T, contacts int) *Shard {
	t.Helper()
	sch := schema.New(1, "shop", schema.BaseOptions{Spread: 1})
	first := schema.FirstPropID
	sch.Events = []schema.EventType{{ID: 1, Name: "buy", HasID: true, Props: []schema.Property{
		{ID: first, Name: "what", Type: schema.Type{Kind: schema.KindText}},
		{ID: first + 1, Name: "n", Type: schema.Type{Kind: schema.KindInt}},
	}}}
	sch.NextEvent, sch.NextProp, sch.Version = 2, first+2, 2
	s := NewShard(slab.New())
	u := &change.Upsert{}
	for i := range contacts {
		u.IDs.AppendString(fmt.Sprint("c", i))
	}
	if _, err := s.Apply(&change.Change{Parts: []change.Part{&change.Schema{To: sch}, u}}, 1); err != nil {
		t.Fatal(err)
	}
	return s
}

// someEvents returns a change of events at a few instants, of which some repeat each other by their id; some have no
// text, and at times none has a number.
func someEvents(r *rand.Rand, rows, contacts int) *change.Change {
	track := &change.Track{Event: 1}
	var cells change.Rows
	numbers := r.IntN(3) > 0
	for range rows {
		track.IDs.AppendString(fmt.Sprint("c", r.IntN(contacts)))
		track.Times = append(track.Times, int64(r.IntN(40))*86_400_000*20+int64(r.IntN(3)))
		track.EventIDs = append(track.EventIDs, uint64(r.IntN(50)))
		cells.Begin()
		if r.IntN(5) > 0 {
			cells.Put(uint32(schema.FirstPropID), schema.Type{Kind: schema.KindText}, change.OpSet, schema.Value{Kind: schema.KindText, S: fmt.Sprint("thing ", r.IntN(300))})
		}
		if numbers {
			cells.Put(uint32(schema.FirstPropID+1), schema.Type{Kind: schema.KindInt}, change.OpSet, schema.Value{Kind: schema.KindInt, I: r.Int64N(1 << r.IntN(40))})
		}
	}
	track.Props = cells.Columns()
	return &change.Change{Parts: []change.Part{track}}
}

// TestApplyEvents holds that changes that are applied at once do and say what they do one after the other.
func TestApplyEvents(t *testing.T) {
	seed := testseed.Draw(t)
	r := rand.New(rand.NewPCG(seed, 0))
	const contacts = 70_000 // two chunks
	one, all := eventsShard(t, contacts), eventsShard(t, contacts)
	for round := range testseed.Rounds(30) {
		var list []*change.Change
		for range 1 + r.IntN(6) {
			rows := []int{0, 1, 63, 64, 65, 512, 1023}[r.IntN(7)]
			list = append(list, someEvents(r, rows, contacts+500)) // some are of new contacts
		}
		var want []change.Result
		for _, ch := range list {
			res, err := one.Apply(ch, int64(round))
			if err != nil {
				t.Fatal(err)
			}
			want = append(want, res)
		}
		if got := all.ApplyEvents(list, int64(round)); !reflect.DeepEqual(got, want) {
			t.Fatalf("round %d: %+v, want %+v", round, got, want)
		}
		if one.StateHash() != all.StateHash() {
			t.Fatalf("round %d: the shards differ", round)
		}
	}
	// More new contacts than one commit may make: nothing happens.
	before := all.StateHash()
	if got := all.ApplyEvents([]*change.Change{someEvents(r, 3000, 1<<30), someEvents(r, 1, 10)}, 1); got != nil || all.StateHash() != before {
		t.Errorf("%+v", got)
	}
}

// Events that are only for contacts who exist find those whom an earlier change of the same commit brings along.
func TestApplyEventsFindsContactsOfEarlierChanges(t *testing.T) {
	event := func(existing bool) *change.Change {
		track := &change.Track{Event: 1, Existing: existing, Times: []int64{1}}
		track.IDs.AppendString("new")
		return &change.Change{Parts: []change.Part{track}}
	}
	got := eventsShard(t, 1).ApplyEvents([]*change.Change{event(true), event(false), event(true)}, 1)
	if want := []change.Result{{Missing: 1}, {Created: 1, Events: 1}, {Events: 1}}; !reflect.DeepEqual(got, want) {
		t.Errorf("%+v, want %+v", got, want)
	}
}
