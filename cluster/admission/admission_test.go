package admission

import (
	"context"
	"sync"
	"sync/atomic"
	"testing"
	"testing/fstest"
	"testing/synctest"
	"time"
)

func TestQueueShedsOnlyThoseWhoWaitLong(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := NewQueue(1)
		first, _ := q.Enter(t.Context(), greedy)
		time.AfterFunc(maxWait/2, first.Leave)
		if _, err := q.Enter(t.Context(), greedy); err != nil {
			t.Fatal(err)
		}
		if _, err := q.Enter(t.Context(), greedy); !IsRefusal(err) {
			t.Errorf("a full queue answered %v", err)
		}
	})
}

// sendReads sends reads at a steady pace to a queue that serves 100 a second, and returns the most that were ever under way.
func sendReads(t *testing.T, count int, apart time.Duration) (served, mostAtOnce int64) {
	q := NewQueue(4)
	var underWay, done atomic.Int64
	var all sync.WaitGroup
	for range count {
		mostAtOnce = max(mostAtOnce, underWay.Add(1))
		all.Go(func() {
			defer underWay.Add(-1)
			if place, err := q.Enter(t.Context(), greedy); err == nil {
				time.Sleep(40 * time.Millisecond)
				place.Leave()
				done.Add(1)
			}
		})
		time.Sleep(apart)
	}
	all.Wait()
	return done.Load(), mostAtOnce
}

func TestAFloodOfReadsIsShedBeforeAnyIsLate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		if served, mostAtOnce := sendReads(t, 3000, time.Millisecond); served < 300 || mostAtOnce > 600 {
			t.Errorf("in three seconds %d reads were served, and %d were under way at once", served, mostAtOnce)
		}
	})
}

func TestABurstOfReadsThatFitsASecondIsServed(t *testing.T) {
	for _, apart := range []time.Duration{0, time.Millisecond, 5 * time.Millisecond} {
		synctest.Test(t, func(t *testing.T) {
			if served, _ := sendReads(t, 95, apart); served != 95 {
				t.Errorf("%v apart, %d of 95 reads were served", apart, served)
			}
		})
	}
}

func TestAStallShedsNoReads(t *testing.T) {
	for _, stall := range []time.Duration{300 * time.Millisecond, 900 * time.Millisecond} {
		synctest.Test(t, func(t *testing.T) {
			q := NewQueue(4)
			stalled := make(chan struct{})
			time.AfterFunc(stall, func() { close(stalled) })
			var all sync.WaitGroup
			for range 1500 {
				all.Go(func() {
					place, err := q.Enter(t.Context(), greedy)
					if err != nil {
						t.Errorf("in a stall of %v: %v", stall, err)
					}
					<-stalled
					place.Leave()
				})
				time.Sleep(time.Millisecond)
			}
			all.Wait()
		})
	}
}

func TestExportsBeginInTurnsHoweverLongTheyRun(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := NewQueue(4)
		var begun atomic.Int64
		var all sync.WaitGroup
		for range 40 {
			all.Go(func() {
				leave, err := q.EnterExport(Refusable(t.Context()), greedy)
				if err != nil {
					t.Error(err)
					return
				}
				defer leave()
				begun.Add(1)
				time.Sleep(time.Hour)
			})
		}
		time.Sleep(exportTurn / 2)
		for want := int64(4); want <= 40; want += 4 {
			if begun.Load() != want {
				t.Errorf("%d have begun, want %d", begun.Load(), want)
			}
			time.Sleep(exportTurn)
		}
		all.Wait()
	})
}

func TestMemoryStopsWritesAndThenStatements(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var used atomic.Int64
		m := &Memory{limit: 100, resident: used.Load, collect: func() {}}
		for _, percent := range []int64{50, 85, 95, 50} {
			err := m.Run(t.Context(), greedy, func(ctx context.Context) error {
				used.Store(percent)
				time.Sleep(time.Second)
				return ctx.Err()
			})
			if IsRefusal(err) != (percent == 95) || m.Full() != (percent >= 85) {
				t.Errorf("at %d %%: the statement ended with %v, full is %v", percent, err, m.Full())
			}
			time.Sleep(time.Second)
		}
	})
}

func TestSystemMemoryIsTheLowestLimit(t *testing.T) {
	for groups, want := range map[string]int64{"": 8 << 10, "0::/a/b\n": 5000, "0::/a/c\n": 4000, "0::/a/d\n": 5000, "5:cpu:/a\n4:memory:/hidden\n0::/\n": 6000} {
		root := fstest.MapFS{
			"proc/meminfo":                 {Data: []byte("MemTotal:       8 kB\nMemFree: 1 kB\n")},
			"proc/self/cgroup":             {Data: []byte(groups)},
			"sys/fs/cgroup/a/b/memory.max": {Data: []byte("max\n")},
			"sys/fs/cgroup/a/memory.max":   {Data: []byte("5000\n")},

			"sys/fs/cgroup/a/c/memory.high":              {Data: []byte("4000\n")},
			"sys/fs/cgroup/a/d/memory.high":              {Data: []byte("7000\n")},
			"sys/fs/cgroup/memory/memory.limit_in_bytes": {Data: []byte("6000\n")},
		}
		if got := systemMemory(root); got != want {
			t.Errorf("in %q: %d bytes, want %d", groups, got, want)
		}
	}
}
