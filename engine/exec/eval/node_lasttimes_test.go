package eval

import (
	"context"
	"math"
	"strconv"
	"testing"

	"github.com/musterdb/muster/engine/enginetest/evaltest"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/slab"
)

// TestExistsByLastTimes asks who has an event since an instant where the times of last events answer: round the units
// in which those are first looked at, with and without milliseconds, with many rows in one unit and with few.
func TestExistsByLastTimes(t *testing.T) {
	const unit = 65_536_000 // ms
	rng := evaltest.Rand(t)
	for _, c := range []struct {
		name   string
		spread int64 // ms before the clock
		step   int64 // of times
	}{{"seconds", 200 * evaltest.Day, 1000}, {"milliseconds", 200 * evaltest.Day, 1}, {"one unit", unit / 3, 1}, {"years", 3000 * evaltest.Day, 1000}} {
		t.Run(c.name, func(t *testing.T) {
			s := storage.New(slab.New(), evaltest.Schema())
			t.Cleanup(s.Free)
			track := &change.Track{Stamp: evaltest.Clock, Event: evaltest.EventView}
			var times []int64
			for i := range 20_000 {
				at := evaltest.Clock - rng.Int64N(c.spread)/c.step*c.step
				track.IDs.AppendString(strconv.Itoa(i))
				track.Times = append(track.Times, at)
				times = append(times, at)
			}
			evaltest.Apply(t, s, track)
			for range 60 {
				from := evaltest.Clock - rng.Int64N(c.spread)
				switch rng.IntN(3) {
				case 0:
					from = from/unit*unit + rng.Int64N(3) - 1
				case 1:
					from = times[rng.IntN(len(times))] + rng.Int64N(3) - 1
				}
				if got, want := sinceInstant(t, s, from), since(times, from); got != want {
					t.Fatalf("%d contacts have an event from %d on, want %d", got, from, want)
				}
			}
		})
	}
}

func since(times []int64, from int64) (n uint64) {
	for _, at := range times {
		if at >= from {
			n++
		}
	}
	return n
}

func sinceInstant(t *testing.T, s *storage.Shard, from int64) uint64 {
	t.Helper()
	did := &plan.Did{Sel: &plan.Selector{Events: []schema.EventID{evaltest.EventView}}, Window: plan.Window{From: from, To: evaltest.Clock}, Min: 1, Max: math.MaxUint64}
	p, err := Compile(evaltest.CountOf(did), s.Schema(), &s.View)
	if err != nil {
		t.Fatal(err)
	}
	n, err := p.Count(context.Background())
	if err != nil {
		t.Fatal(err)
	}
	return n
}
