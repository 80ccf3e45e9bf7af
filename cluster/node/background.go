package node

import (
	"context"

	"github.com/musterdb/muster/cluster/admission/yield"
	"github.com/musterdb/muster/engine"
)

// backgroundPool runs tasks that pause while client requests are waiting. They must hold no latch, or the requests would wait for them.
type backgroundPool struct{ *engine.Pool }

func (p backgroundPool) Each(ctx context.Context, tasks int, run func(ctx context.Context, task int) error) error {
	return p.Pool.Each(ctx, tasks, func(ctx context.Context, task int) error {
		y := &yielding{Context: ctx}
		y.pacer.Yield()
		return run(y, task)
	})
}

// yielding is the context of such a task. Evaluation calls Err at least once a chunk, so that is where the task pauses.
type yielding struct {
	context.Context
	pacer yield.Pacer
}

func (y *yielding) Err() error {
	y.pacer.Yield()
	return y.Context.Err()
}
