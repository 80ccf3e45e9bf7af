package node

import (
	"context"
	"time"

	"github.com/musterdb/muster/cluster/admission/yield"
	"github.com/musterdb/muster/engine"
)

// backgroundPool runs tasks that give way to requests. They must hold no latch.
type backgroundPool struct{ *engine.Pool }

func (p backgroundPool) Each(ctx context.Context, tasks int, run func(ctx context.Context, task int) error) error {
	return p.Pool.Each(ctx, tasks, func(ctx context.Context, task int) error {
		y := &yielding{Context: ctx}
		y.pacer.Yield()
		return run(y, task)
	})
}

// yielding is the context of such a task. Evaluation asks for its Err at least once a chunk.
type yielding struct {
	context.Context
	pacer yield.Pacer
}

func (y *yielding) Err() error {
	y.pacer.Yield()
	return y.Context.Err()
}

const (
	// bulkRows is from how many rows on a change takes milliseconds beside live segments.
	bulkRows = 256
	// bulkPatience bounds the wait for a core, which an entry that sweeps a whole shard may keep for seconds.
	bulkPatience = 50 * time.Millisecond
)

// bulkCores has a place for each core. Such changes wait here and not in the scheduler's queues, where a single write would stand
// behind all of them at each of its steps. nil has no bound.
type bulkCores chan struct{}

// take waits for a core, lets requests go first, and returns what gives it back.
func (c bulkCores) take() (release func()) {
	if c != nil {
		select {
		case c <- struct{}{}:
			new(yield.Pacer).Yield()
			return func() { <-c }
		case <-time.After(bulkPatience):
		}
	}
	return func() {}
}
