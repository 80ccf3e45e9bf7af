package admission

import (
	"context"
	"runtime"
	"time"

	"github.com/musterdb/muster/cluster/internal/rate"
)

// To refuse a short read costs a good part of its answer. A client that sends its next request at once can therefore fill the cores with
// refusals. Go's scheduler has no priorities: Raft's heartbeats and the admitted reads would wait behind thousands of runnable requests, at
// each of their steps.
//
// So beyond a modest rate, refusals get a low priority. Only a few pass in each round of the scheduler's run queue, and the others are
// parked meanwhile, with their connections. While a core is free a round takes microseconds, and nothing waits.

// promptRefusals is the rate that passes even if the rounds are long, as they are beside scans.
var promptRefusals = rate.Limit{Interval: 2 * time.Millisecond, Burst: 100}

const refusalsPerRound = 4

// refusalPacer delays the refusals of one queue while the cores have other work.
type refusalPacer struct {
	prompt   rate.Bucket
	yielding chan struct{} // has an element for each refusal that is in the run queue
}

// await returns when a refusal may be sent, or when nobody waits for it any more.
func (p *refusalPacer) await(ctx context.Context) {
	if promptRefusals.Take(&p.prompt) {
		return
	}
	select {
	case p.yielding <- struct{}{}:
		runtime.Gosched()
		<-p.yielding
	case <-ctx.Done():
	}
}
