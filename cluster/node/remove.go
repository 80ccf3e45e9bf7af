package node

import (
	"cmp"
	"context"

	"github.com/musterdb/muster/cluster/live"
	"github.com/musterdb/muster/engine"
	"github.com/musterdb/muster/engine/incremental/transition"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// DeleteEvents removes the events that satisfy a plan over an event type, as each group holds them when the scan reaches it. It returns
// when the removal is durable. It is not atomic: after an error what was removed stays removed, and sending the statement again
// removes the rest. Live segments see one change for each contact.
//
// It runs on the caller's goroutine, one group after the other, because it waits for the log, which would block a worker.
func (n *Node) DeleteEvents(ctx context.Context, q *plan.Query, sch *schema.Schema) (total Written, err error) {
	// A write that was begun is waited for, so that what is said to be removed is removed, and nothing else.
	writing := context.WithoutCancel(ctx)
	r, err := n.begin(ctx, newTask(ctx, opRemovals, q, sch))
	if err != nil {
		return total, err
	}
	defer r.close()
	step := n.NewStep(live.Operation{Cause: transition.Write})
	for _, id := range r.targets {
		err = r.scanGroup(ctx, id, -1, func(p output) error {
			if err := ctx.Err(); err != nil {
				return err
			}
			if p.removal.Rows() == engine.MaxRemoval { // more events of its contacts may follow
				step.Hold(sch)
			}
			w, err := n.writeGroup(step.Context(writing), id, sch, &change.Change{Parts: []change.Part{p.removal}}, Batch{})
			total = sum([]Written{total, w})
			return err
		})
		if err != nil {
			break
		}
	}
	// The step ends after an error too, so that the transitions of what was removed are recorded.
	_, unended := step.End(ctx)
	return total, cmp.Or(err, unended)
}
