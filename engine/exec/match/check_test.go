package match_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"testing"

	"github.com/musterdb/muster/engine"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/slab"
	"github.com/musterdb/muster/storage/testseed"
)

const (
	numberProp = schema.FirstPropID + iota
	totalProp
	orderStamp = 1_800_000_000_000
)

var totalType = schema.Type{Kind: schema.KindInt}

// keyedShard is a shard with the total of each order that it should have.
type keyedShard struct {
	*engine.Shard
	t       *testing.T
	random  *rand.Rand
	keyType schema.Type
	totals  map[int]int64
}

func newKeyedShard(t *testing.T, kind schema.Kind) *keyedShard {
	s := &keyedShard{engine.NewShard(slab.New()), t, rand.New(rand.NewPCG(testseed.Draw(t), 0)), schema.Type{Kind: kind}, map[int]int64{}}
	t.Cleanup(s.Close)
	props := []schema.Property{{ID: numberProp, Name: "no", Type: s.keyType}, {ID: totalProp, Name: "total", Type: totalType}}
	sch := &schema.Schema{Version: 1, NextAttr: schema.FirstAttrID, NextEvent: 2, NextProp: totalProp + 1}
	sch.Events = []schema.EventType{{ID: 1, Name: "order", Props: props}}
	s.apply(&change.Change{Parts: []change.Part{&change.Schema{To: sch}}})
	return s
}

func (s *keyedShard) apply(ch *change.Change) change.Result {
	done, err := s.Apply(ch, orderStamp)
	if err != nil {
		s.t.Fatal(err)
	}
	return done
}

// draw returns a change of new rows as the log has it, and what it must do. With repeats, some have the keys of earlier rows.
func (s *keyedShard) draw(rows int, check *change.EventCheck, repeats bool) (*change.Change, change.Result) {
	track := &change.Track{Event: 1, Check: check}
	var values change.Rows
	var want change.Result
	earlier := len(s.totals)
	for row := range rows {
		order := len(s.totals)
		if repeats && row < min(earlier, 3) { // the newest, the oldest and any other
			order = []int{earlier - 1, 0, 1 + s.random.IntN(earlier-2)}[row]
		}
		total := s.random.Int64N(2)
		switch stored, isStored := s.totals[order]; {
		case isStored && (stored == total || !check.MayReplace()):
			want.Skipped++
		case isStored:
			want.Removed++
			fallthrough
		default:
			want.Events++
			s.totals[order] = total
		}
		const contacts = 700 // which share their numbers
		no := order / contacts
		text := fmt.Sprint(no)
		track.IDs.AppendString(fmt.Sprint("c", order%contacts))
		track.Times = append(track.Times, orderStamp-int64(order)*60_007)
		values.Begin()
		key := schema.Value{Kind: s.keyType.Kind, I: int64(no), F: float64(no) / 4, S: text, Set: []string{text, "+"}}
		if no == 0 {
			key = schema.Value{Kind: key.Kind, F: math.Copysign(0, -1)}
		}
		values.Put(uint32(numberProp), s.keyType, change.OpSet, key)
		values.Put(uint32(totalProp), totalType, change.OpSet, schema.Value{Kind: schema.KindInt, I: total})
	}
	track.Props = values.Columns()
	ch, err := change.Decode(change.Encode(nil, &change.Change{Parts: []change.Part{track}}))
	if err != nil {
		s.t.Fatal(err)
	}
	return ch, want
}

// The shard goes from searching to a filter, outgrows that, and loses it once.
func TestShardStoresEachKeyOnce(t *testing.T) {
	for i, kind := range []schema.Kind{schema.KindInt, schema.KindText, schema.KindFloat, schema.KindSet} {
		s := newKeyedShard(t, kind)
		keeps := &change.EventCheck{Key: []schema.PropID{numberProp}, TimeInKey: i == 2}
		replaces := *keeps
		replaces.ReplacesBefore = math.MaxInt64
		for step := range 100 {
			list := make([]*change.Change, 2)
			want := make([]change.Result, 2)
			for k := range list {
				check := []*change.EventCheck{nil, keeps, keeps, &replaces}[s.random.IntN(4)]
				list[k], want[k] = s.draw(400, check, check != nil && s.random.IntN(3) == 0)
			}
			got := s.ApplyEvents(list, orderStamp)
			if got == nil {
				got = []change.Result{s.apply(list[0]), s.apply(list[1])}
			}
			for k := range got {
				if got[k].Events != want[k].Events || got[k].Removed != want[k].Removed || got[k].Skipped != want[k].Skipped {
					t.Fatalf("a key of %v, step %d: got %+v, want %+v", s.keyType, step, got[k], want[k])
				}
			}
			if step == 30 {
				s.ReleaseIdle()
				s.ReleaseIdle()
			}
		}
	}
}

func TestChangesWithOneKeyDoNotShareACommit(t *testing.T) {
	s := newKeyedShard(t, schema.KindInt)
	ch, _ := s.draw(1, &change.EventCheck{Key: []schema.PropID{numberProp}}, false)
	if done := s.ApplyEvents([]*change.Change{ch, ch}, orderStamp); done != nil {
		t.Fatalf("both were applied: %+v", done)
	}
}
