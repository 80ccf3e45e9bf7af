package admission

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

func TestRefusalsBeyondTheirRateWaitForARoundOfTheScheduler(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := NewQueue(1)
		if _, err := q.Enter(t.Context(), greedy); err != nil {
			t.Fatal(err)
		}
		// The round does not end while these stand in for refusals that are in the run queue.
		for range refusalsPerRound {
			q.refusals.yielding <- struct{}{}
		}
		const reads = 500
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		var refused atomic.Int64
		for range reads {
			go func() {
				if _, err := q.Enter(ctx, greedy); IsRefusal(err) {
					refused.Add(1)
				}
			}()
		}
		time.Sleep(2 * maxWait)
		if got := refused.Load(); got != promptRefusals.Burst {
			t.Errorf("%d refusals were sent within one round, want %d", got, promptRefusals.Burst)
		}
		<-q.refusals.yielding
		synctest.Wait()
		if got := refused.Load(); got != reads {
			t.Errorf("%d of %d refusals were sent on free cores", got, reads)
		}
	})
}
