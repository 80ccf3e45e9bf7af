// Package affinity owns the answer to AFFINITY (plan.Affinity): which values go together, counted exactly over all shards of a base
// in one state. It does not pin shards or own workers: package engine does.
//
// # Passes
//
// A pass reads the units of every shard (units.go), so the views must not change in between. The first pass counts for each value the
// units that have it, and the partners that it has in them (items.go). The values then get numbers in their order. Each further
// pass counts the partners of as many values as fit the memory (pairs.go), and keeps the best of each (result.go).
//
// # Memory
//
// Of the statement's budget, half is for the pairs of one pass, a quarter for the values, and a quarter for the result. The first
// pass tells what the pairs of each value take, so no table grows and no pass begins again. As in other statements, each worker may
// hold the budget in gathered events. The first pass also records the units for the others, as far as another quarter suffices
// (recording.go).
//
// # Several nodes
//
// Each node runs the same passes over its share of the shards. All shares learn all values, and so agree on the passes. The pairs
// are added up by the first share alone, which has the result (exchange.go).
package affinity

import (
	"context"

	"github.com/musterdb/muster/engine/exec/answer"
	"github.com/musterdb/muster/engine/exec/eval"
	"github.com/musterdb/muster/engine/exec/population"
	"github.com/musterdb/muster/engine/reserve"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/plan"
)

// Share is the shards of a base that one node has.
type Share struct {
	population.Base
	Known []eval.Known // what the plan's relatives came to, for each view
	First bool         // it gets the result; exactly one share is the first
}

// run is one statement in one share.
type run struct {
	Share
	ctx   context.Context
	query *plan.Query
	items items

	recordings []recording // by view
}

// Find counts the pairs of a plan. The result of a share that is not the first has no rows. Its memory stays reserved from the
// account of the context.
func Find(ctx context.Context, share Share, q *plan.Query) (*Result, error) {
	r := &run{Share: share, ctx: ctx, query: q}
	r.items.memory = r.allowance(4)
	r.recordings = make([]recording, len(r.Views))
	for i := range r.recordings {
		r.recordings[i].memory = r.allowance(recordedShare * int64(len(r.Views)))
		defer r.recordings[i].release()
	}
	result, err := r.find()
	return result, answer.Failure(err)
}

func (r *run) find() (*Result, error) {
	if err := r.countItems(); err != nil {
		return nil, err
	}
	result := &Result{query: r.query, items: &r.items, memory: r.allowance(4)}
	memory := r.allowance(2)
	defer memory.lease.Release()
	for from := 0; from < r.items.len(); {
		table, err := newPairs(&r.items, from, &memory)
		if err == nil {
			err = r.countPairs(table)
		}
		if err == nil && r.First {
			err = result.addBest(r.ctx, table)
		}
		if err != nil {
			return nil, err
		}
		from += len(table.rows)
		result.Passes++
	}
	return result, nil
}

// allowance is the part of the statement's memory that one structure may have.
type allowance struct {
	most, budget int64
	lease        reserve.Lease
}

// allowance returns one of so many equal parts of the budget.
func (r *run) allowance(parts int64) allowance {
	return allowance{most: r.Budget / parts, budget: r.Budget, lease: reserve.Lease{Account: reserve.From(r.ctx)}}
}

// cover lets the structure have so many bytes in all.
func (a *allowance) cover(bytes int64) error {
	if bytes > a.most {
		return diag.New(diag.Limit, diag.Span{}, "the values of AFFINITY and their partners need more than the statement's %d MiB of memory", a.budget>>20).
			WithHint("take a property with fewer values, narrow the events or the window, or lower LIMIT")
	}
	return a.lease.Cover(bytes)
}

// errChanged says that a pass read other values than the first. Erasing a contact takes its texts out of pinned views too.
func errChanged() error {
	return diag.New(diag.Conflict, diag.Span{}, "events were erased while their pairs were counted").WithHint("ask again")
}
