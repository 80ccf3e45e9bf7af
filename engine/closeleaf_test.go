package engine

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/musterdb/muster/engine/exec/cache"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/slab"
)

// TestCloseUnderKeptStatements closes a shard while a statement whose answer is to be kept is evaluated row by row, and
// lets others go first that ask the same shard: none of the three may wait for another for ever.
func TestCloseUnderKeptStatements(t *testing.T) {
	var clock atomic.Int64
	pool := NewTimedPool(1, func() time.Duration { return time.Duration(clock.Add(int64(slice))) })
	store := cache.NewStore(slab.New(), 1<<20)
	store.Askings = 1
	city := &plan.Attr{ID: schema.FirstAttrID, T: plan.Of(schema.KindText)}
	shout := &plan.Call{Fn: plan.FnUpper, Args: []plan.Expr{city}, T: city.T}
	id := &plan.Attr{ID: schema.AttrIDOf, T: city.T}
	slow := &plan.And{Terms: []plan.Expr{&plan.Cmp{Op: plan.Ne, X: shout, Y: &plan.Call{Fn: plan.FnLower, Args: []plan.Expr{id}, T: city.T}}, &plan.Not{X: &plan.IsNull{X: city}}}}
	for range 20 {
		s := closingShard(t)
		s.Keep(store)
		sch := s.st.Schema()
		var wg sync.WaitGroup
		for _, where := range []plan.Expr{slow, &plan.IsNull{X: city}, &plan.IsNull{X: city}} {
			q := &plan.Query{Base: 1, Schema: 2, Zone: "UTC", Count: true, Limit: -1, Where: where, Clock: 1_700_000_000_000}
			wg.Go(func() {
				for range 20 {
					if _, err := Count(context.Background(), pool, []*Shard{s}, q, sch); err != nil && !errors.Is(err, ErrShardClosed) {
						t.Error(err)
					}
				}
			})
		}
		time.Sleep(time.Millisecond)
		done := make(chan struct{})
		go func() { defer close(done); s.Close(); wg.Wait() }()
		select {
		case <-done:
		case <-time.After(20 * time.Second):
			t.Fatal("the shard is not closed")
		}
	}
	pool.Close()
	if got := store.Stats(); got.Bytes != 0 {
		t.Errorf("%+v", got)
	}
}
