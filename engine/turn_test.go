package engine

import (
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/testseed"
)

func timedPool(workers int) *Pool {
	begin := time.Now()
	return NewTimedPool(workers, func() time.Duration { return time.Since(begin) })
}

// busy works until over says so, and looks at its context as evaluation does.
func busy(ctx context.Context, over func() bool) error {
	for !over() {
		if err := ctx.Err(); err != nil {
			return err
		}
	}
	return nil
}

// TestPoolLightAmongHeavy: with all workers in tasks that do not end, a light statement is answered all the same.
func TestPoolLightAmongHeavy(t *testing.T) {
	const workers, heavy, light = 2, 5, 20
	p := timedPool(workers)
	defer p.Close()
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
	defer cancel()
	var answered atomic.Int32
	var wg sync.WaitGroup
	for range heavy {
		wg.Go(func() {
			err := p.Each(ctx, 4, func(ctx context.Context, _ int) error {
				return busy(ctx, func() bool { return answered.Load() == light })
			})
			if err != nil {
				t.Errorf("a heavy statement: %v; light ones answered meanwhile: %d", err, answered.Load())
			}
		})
	}
	for range light {
		if err := p.Each(ctx, 16, func(context.Context, int) error { return nil }); err != nil {
			t.Errorf("a light statement: %v", err)
			break
		}
		answered.Add(1)
	}
	wg.Wait()
}

// TestPoolHeavyAmongLight: a stream of light statements does not put a heavy one off for ever.
func TestPoolHeavyAmongLight(t *testing.T) {
	p := timedPool(1)
	defer p.Close()
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
	defer cancel()
	var wg sync.WaitGroup
	var over atomic.Bool
	for range 8 {
		wg.Go(func() {
			for !over.Load() && ctx.Err() == nil {
				_ = p.Each(ctx, 1, func(context.Context, int) error { time.Sleep(100 * time.Microsecond); return nil })
			}
		})
	}
	worked, last := time.Duration(0), time.Time{}
	err := p.Each(ctx, 1, func(ctx context.Context, _ int) error {
		return busy(ctx, func() bool {
			now := time.Now()
			if gone := now.Sub(last); !last.IsZero() && gone < slice/2 { // what is longer was a pause
				worked += gone
			}
			last = now
			return worked > 20*time.Millisecond
		})
	})
	over.Store(true)
	wg.Wait()
	if err != nil {
		t.Errorf("the heavy statement: %v after %s of work", err, worked)
	}
}

// TestPoolCancelAmongHeavy: a statement that is cancelled ends though the workers are busy with others, whether
// its tasks run, let others go first, or have not begun.
func TestPoolCancelAmongHeavy(t *testing.T) {
	p := timedPool(1)
	defer p.Close()
	var over atomic.Bool
	var wg sync.WaitGroup
	for range 50 {
		wg.Go(func() {
			_ = p.Each(t.Context(), 1, func(ctx context.Context, _ int) error { return busy(ctx, over.Load) })
		})
	}
	worst := time.Duration(0)
	for range 20 {
		ctx, cancel := context.WithCancel(t.Context())
		var told time.Time
		time.AfterFunc(5*time.Millisecond, func() { told = time.Now(); cancel() })
		err := p.Each(ctx, 40, func(ctx context.Context, _ int) error { return busy(ctx, over.Load) })
		if !errors.Is(err, context.Canceled) {
			t.Errorf("Each = %v", err)
		}
		worst = max(worst, time.Since(told))
	}
	over.Store(true)
	wg.Wait()
	// One turn of all others takes 50 ms: who waits for it is late. The machine may be busy with other tests.
	t.Logf("the slowest took %s", worst)
	if worst > 2*time.Second {
		t.Errorf("a cancelled statement ended after %s", worst)
	}
}

// TestPoolWorkersAtOnce: however often tasks let others go first, no more run than there are workers, and all end,
// with statements that are cancelled, that fail and that panic among them.
func TestPoolWorkersAtOnce(t *testing.T) {
	const workers = 3
	p := timedPool(workers)
	var running, most, extra atomic.Int32
	enter := func() {
		if n := running.Add(1); n > most.Load() {
			most.Store(n)
		}
	}
	seed := testseed.Draw(t)
	var wg sync.WaitGroup
	for client := range 12 {
		wg.Go(func() {
			r := rand.New(rand.NewPCG(seed, uint64(client)))
			for range 15 {
				work, fate := time.Duration(r.IntN(3000))*time.Microsecond, r.IntN(8)
				ctx, cancel := context.WithCancel(context.Background())
				if fate == 0 {
					time.AfterFunc(work, cancel)
					extra.Add(1) // whose tasks may end without a worker
				}
				_ = p.Each(ctx, 1+r.IntN(6), func(ctx context.Context, i int) error {
					enter()
					defer running.Add(-1)
					for begin := time.Now(); time.Since(begin) < work; {
						running.Add(-1)
						err := ctx.Err()
						enter()
						if err != nil {
							return err
						}
					}
					if i == 2 && fate == 1 {
						panic("on purpose")
					}
					return nil
				})
				cancel()
			}
		})
	}
	wg.Wait()
	p.Close()
	if n := most.Load(); n > workers+extra.Load() {
		t.Errorf("%d tasks ran at once on %d workers", n, workers)
	}
}

// TestStatementsGiveWay: with a clock by which every look at a statement's context is due to let others go first,
// streams and counts over the same shards answer what they answer alone. The pattern is tried on each text of a
// dictionary, under a lock that the workers of one stream share.
func TestStatementsGiveWay(t *testing.T) {
	var clock atomic.Int64
	pool := NewTimedPool(2, func() time.Duration { return time.Duration(clock.Add(int64(slice))) })
	defer pool.Close()
	shards := []*Shard{streamShard(t, "a", 70_000, "x"), streamShard(t, "b", 3_000, "y"), streamShard(t, "c", 20_000, "z")}
	text := plan.Of(schema.KindText)
	like := &plan.Match{Op: plan.Like, X: &plan.Attr{ID: streamCity, T: text}, Pattern: "%7%1%"}
	q, young := streamPlan(-1, like), streamPlan(-1, younger(40))
	rows, count := serial(t, shards, q), len(serial(t, shards, young))
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	var wg sync.WaitGroup
	for range 6 {
		wg.Go(func() {
			var got []string
			err := Records(ctx, pool, shards, q, streamSchema(), func(rec arrow.Record) error {
				got = append(got, lines(rec)...)
				return nil
			})
			if err != nil || !slices.Equal(got, rows) {
				t.Errorf("%d rows, %v; want %d", len(got), err, len(rows))
			}
		})
		wg.Go(func() {
			var n atomic.Int64
			err := pool.Each(ctx, len(shards), func(ctx context.Context, i int) error {
				own, err := shards[i].Count(ctx, young, streamSchema())
				n.Add(int64(own))
				return err
			})
			if err != nil || n.Load() != int64(count) {
				t.Errorf("a count of %d, %v; want %d", n.Load(), err, count)
			}
		})
	}
	wg.Wait()
}
