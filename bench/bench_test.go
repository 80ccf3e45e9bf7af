package bench

import (
	"context"
	"reflect"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/musterdb/muster/bench/gen"
)

var base = gen.Config{Seed: 1, Contacts: 1000, Clock: Clock}

// TestConstantsAreDrawnPerRequest holds that a request has the same constants in every run, and its own.
func TestConstantsAreDrawnPerRequest(t *testing.T) {
	if !reflect.DeepEqual(Drawn(base, 7), Drawn(base, 7)) {
		t.Error("request 7 has other constants the second time")
	}
	questions, err := Named(Questions(), mixed)
	if err != nil {
		t.Fatal(err)
	}
	for _, q := range questions {
		seen := map[string]bool{}
		for n := range 1000 {
			c := Drawn(base, n)
			seen[q.Text(&c)] = true
		}
		if len(seen) != 1000 {
			t.Errorf("%s: 1000 requests have %d texts: a cache of results would win", q.Name, len(seen))
		}
	}
	for n := range 100 {
		if c := Drawn(base, n); len(c.Five) != 5 || len(c.Three) != 3 || !slices.IsSorted([]int{18, c.Age, 75}) {
			t.Errorf("request %d has the constants %+v", n, c)
		}
	}
}

// stalling answers at once but for one request, during which it stands still for everybody.
type stalling struct {
	asked atomic.Int64
	stall time.Duration
}

func (s *stalling) Ask(context.Context, *Question, *Constants) (int64, error) {
	if s.asked.Add(1) == 5 {
		time.Sleep(s.stall)
	}
	return 0, nil
}

// TestPlanCountsTheWait holds that requests which a stall keeps from being sent are slow too: with one client, a
// request each millisecond and a stall of 200 ms about 200 are.
func TestPlanCountsTheWait(t *testing.T) {
	loop := Loop{Clients: 1, Rate: 1000, For: 400 * time.Millisecond}
	rush, err := loop.Run(t.Context(), Asking(base, Questions()[:1], &stalling{stall: 200 * time.Millisecond}))
	if err != nil {
		t.Fatal(err)
	}
	slow := 0
	for _, took := range rush.Runs {
		if took > 20*time.Millisecond {
			slow++
		}
	}
	if slow < 100 {
		t.Errorf("the stall made %d requests slow", slow)
	}
}

func TestLoopSendsEachRequestOnce(t *testing.T) {
	sent := make([]atomic.Int64, 100)
	rush, err := Loop{Clients: 7, Requests: len(sent)}.Run(t.Context(), func(_ context.Context, _, n int) error {
		sent[n].Add(1)
		return nil
	})
	if err != nil || len(rush.Runs) != len(sent) {
		t.Errorf("%d of %d requests were timed: %v", len(rush.Runs), len(sent), err)
	}
	for n := range sent {
		if times := sent[n].Load(); times != 1 {
			t.Errorf("request %d was sent %d times", n, times)
		}
	}
}
