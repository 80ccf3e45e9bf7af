package node

import (
	"context"
	"time"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/engine"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// Explanation is what EXPLAIN tells of a plan.
type Explanation struct {
	engine.Explanation
	Rows uint64        // of the answer; the contacts or events that a COUNT counts
	Wall time.Duration // of a plan that was run
}

// Explain describes how a plan would be evaluated. With analyze it also evaluates it, each shard on one worker, reports what that
// took, and discards the rows.
func (n *Node) Explain(ctx context.Context, q *plan.Query, sch *schema.Schema, analyze bool) (*Explanation, error) {
	began := time.Now()
	out := &Explanation{}
	op := opExplain
	var emit func(arrow.Record) error
	if analyze {
		op = opAnalyze
		emit = func(rec arrow.Record) error {
			out.Rows += uint64(rec.NumRows())
			return nil
		}
	}
	total, err := n.gather(ctx, newTask(ctx, op, q, sch), emit)
	if err != nil {
		return nil, err
	}
	if analyze && q.Affinity != nil { // so far only its condition was run
		total.rows = 0
		if err := n.Select(ctx, q, sch, emit); err != nil {
			return nil, err
		}
	}
	// Shards count without LIMIT and OFFSET, so those are applied here.
	out.Rows += total.rows
	if !q.Count && q.Limit >= 0 {
		out.Rows = min(out.Rows, uint64(q.Limit))
	}
	out.Rows -= min(out.Rows, uint64(q.Offset))
	out.Explanation = *total.explanation
	out.Wall = time.Since(began)
	return out, nil
}

// started is the origin of the monotonic clock of EXPLAIN ANALYZE.
var started = time.Now()

func nanos() int64 { return int64(time.Since(started)) }

// explain explains the plan in each shard. Under ANALYZE, groups and sorted rows go to add for merging, and other rows are counted.
func (p *localFragment) explain(ctx context.Context, add func(groupID, arrow.Record) error) (*engine.Explanation, uint64, error) {
	groups, shards := p.shardsOf(p.targets)
	parts := make([]*engine.Explanation, len(shards))
	counts := make([]uint64, len(shards))
	err := p.n.pool.Each(ctx, len(shards), func(ctx context.Context, i int) (err error) {
		var run func(*engine.Explained) error
		if p.op == opAnalyze {
			run = func(e *engine.Explained) (err error) {
				counts[i], err = runExplained(ctx, p.query, e, func(rec arrow.Record) error { return add(groups[i].id, rec) })
				return err
			}
		}
		parts[i], err = shards[i].Explain(ctx, p.query, p.schema, nanos, p.first && i == 0, run)
		return err
	})
	if err != nil {
		return nil, 0, err
	}
	total := &engine.Explanation{Dense: true}
	counted := uint64(0)
	for i := range parts {
		total.Merge(parts[i])
		counted += counts[i]
	}
	return total, counted, nil
}

func runExplained(ctx context.Context, q *plan.Query, e *engine.Explained, merge func(arrow.Record) error) (counted uint64, err error) {
	switch {
	case q.Count:
		return e.Count(ctx)
	case q.Grouped:
		return 0, e.Grouped.Groups(ctx, merge)
	case len(q.Order) > 0:
		return 0, e.Rows.Select(ctx, merge)
	}
	err = e.Rows.Select(ctx, func(rec arrow.Record) error {
		counted += uint64(rec.NumRows())
		return nil
	})
	return counted, err
}
