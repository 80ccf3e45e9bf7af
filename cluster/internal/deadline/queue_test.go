package deadline

import (
	"maps"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/musterdb/muster/storage/testseed"
)

func TestQueueEqualsAMap(t *testing.T) {
	random := rand.New(rand.NewPCG(testseed.Draw(t), 0))
	var q Queue[int]
	model := map[int]int64{}
	for range 10_000 {
		key, at := random.IntN(50), random.Int64N(100)
		switch random.IntN(8) {
		case 0:
			q.Remove(key)
			delete(model, key)
		case 1:
			want := slices.DeleteFunc(slices.Sorted(maps.Keys(model)), func(key int) bool { return model[key] > at })
			maps.DeleteFunc(model, func(_ int, due int64) bool { return due <= at })
			if got := slices.Sorted(slices.Values(q.Take(at))); !slices.Equal(got, want) {
				t.Fatalf("at %d: %v, want %v", at, got, want)
			}
		default:
			q.WakeAt(key, at)
			if old, known := model[key]; !known || at < old {
				model[key] = at
			}
		}
	}
}

func TestWakeDuringAVisitIsKept(t *testing.T) {
	var q Queue[string]
	q.Wake("woken")
	q.Wake("done")
	q.Visit(0, func(key string) int64 {
		if key == "woken" {
			q.Wake(key)
		}
		return Never
	})
	if due := q.Take(Never); !slices.Equal(due, []string{"woken"}) {
		t.Errorf("due: %v", due)
	}
}
