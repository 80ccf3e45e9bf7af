package admission

import (
	"context"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/musterdb/muster/storage/schema"
)

const quiet, greedy schema.BaseID = 1, 2

func TestQueueHasPlacesForAQuietBase(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := NewQueue(4)
		var held [4]*Place
		for i := range held {
			held[i], _ = q.Enter(t.Context(), greedy)
		}
		for range 20 {
			go q.Enter(t.Context(), greedy)
		}
		synctest.Wait()
		if _, err := q.Enter(t.Context(), quiet); err != nil {
			t.Fatalf("its first statement: %v", err)
		}
		time.AfterFunc(maxWait/2, func() { held[0].Leave(); held[1].Leave() })
		if _, err := q.Enter(t.Context(), quiet); err != nil {
			t.Errorf("its second statement: %v", err)
		}
	})
}

func TestQuietBaseGetsMemoryBesideAGreedyOne(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := poolOf(50, 0)
		var clients sync.WaitGroup
		var over atomic.Bool
		for range 100 {
			clients.Go(func() {
				for !over.Load() {
					grow(t, m, greedy, 20)
					time.Sleep(time.Millisecond)
				}
			})
		}
		for range 5 {
			time.Sleep(claimFor + time.Second)
			hog := m.NewReservation(greedy) // takes whatever is free, as a new statement may at any moment
			for hog.Reserve(1) == nil {
				continue
			}
			time.AfterFunc(100*time.Millisecond, hog.ReleaseAll)
			began := time.Now()
			if err := grow(t, m, quiet, 10); err != nil || time.Since(began) > time.Second {
				t.Errorf("after %v: %v", time.Since(began), err)
			}
		}
		over.Store(true)
		clients.Wait()
		if err := grow(t, m, greedy, 50); err != nil {
			t.Errorf("the whole pool, once the other base is silent: %v", err)
		}
	})
}

func TestWatermarkEndsTheGreedyBaseFirst(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var used atomic.Int64
		m := NewMemory(100, used.Load)
		m.collect = func() {}
		var all sync.WaitGroup
		for base, bytes := range map[schema.BaseID]int64{quiet: 1, greedy: 30} {
			m.NewReservation(base).Reserve(bytes)
			all.Go(func() {
				err := m.Run(t.Context(), base, func(ctx context.Context) error { time.Sleep(time.Second); return ctx.Err() })
				if IsRefusal(err) != (base == greedy) {
					t.Errorf("the statement with %d bytes ended with %v", bytes, err)
				}
			})
		}
		used.Store(statementWatermark + 1)
		all.Wait()
		time.Sleep(time.Second)
	})
}

func TestSpareMemoryLeavesHalfOfThePool(t *testing.T) {
	r := poolOf(50, 0).NewReservation(greedy)
	if !r.Spare(25) || r.Spare(1) || r.Reserve(25) != nil {
		t.Errorf("%d bytes were given", r.bytes)
	}
}

func TestSmallBasesDoNotWaitForALargeOne(t *testing.T) {
	m := poolOf(50, 0)
	m.NewReservation(greedy).Reserve(50)
	a, b, c := m.NewReservation(quiet), m.NewReservation(greedy+1), m.NewReservation(greedy+2)
	if a.Reserve(smallPart) != nil || a.Reserve(1) == nil || b.Reserve(smallPart) != nil || c.Reserve(1) == nil {
		t.Errorf("they have %d, %d and %d bytes", a.bytes, b.bytes, c.bytes)
	}
}
