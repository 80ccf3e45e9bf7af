package population

import (
	"context"
	"slices"

	"github.com/musterdb/muster/engine/exec/answer"
	"github.com/musterdb/muster/engine/exec/eval"
	"github.com/musterdb/muster/engine/reserve"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/schema"
)

// Pool runs tasks 0 … tasks-1 on a fixed set of workers and returns when all have ended, with the first error.
type Pool interface {
	Each(ctx context.Context, tasks int, run func(ctx context.Context, task int) error) error
}

// Base is the shards of a base, or one node's share of them, in one state, and the means to ask them.
type Base struct {
	Schema   *schema.Schema
	Views    []*storage.View // must stay as they are while they are asked
	History  History         // nil where no transitions are recorded
	Exchange Exchange        // nil where Views are all shards of the base
	Pool     Pool
	Budget   int64 // bytes of memory
}

// Resolve finds what the relatives of a statement come to, and returns what is known of them in each shard. Errors are
// *diag.Error: beyond the budget it is a diag.Limit. That of a value is raised only where its relative is read.
func Resolve(ctx context.Context, base Base, q *plan.Query) ([]eval.Known, error) {
	r := newRun(ctx, base, q)
	return r.known, r.all()
}

func newRun(ctx context.Context, base Base, q *plan.Query) *run {
	return &run{
		ctx: ctx, pool: base.Pool, query: q, schema: base.Schema, views: base.Views, history: base.History, budget: base.Budget,
		known: make([]eval.Known, len(base.Views)), limits: usual, exchange: base.Exchange, lease: reserve.Lease{Account: reserve.From(ctx)},
	}
}

func (r *run) all() error {
	for _, x := range r.query.Relatives {
		if err := r.resolve(x); err != nil {
			return err
		}
	}
	r.lease.Release() // only what is kept stays reserved
	return r.lease.Cover(r.used.Load())
}

// resolve is one, after which only what is kept counts against the budget.
func (r *run) resolve(x plan.Relative) error {
	took := r.used.Load()
	kept, err := r.one(x)
	if cause := failureOfValue(err); cause != nil {
		kept = r.know(slices.Repeat([]eval.Relative{{Err: valueFailure{cause}}}, len(r.views)))
	} else if err != nil {
		return answer.Failure(err)
	}
	r.used.Store(took)
	return r.take(kept)
}

// one finds one relative and adds it to what is known. It returns the bytes that it keeps.
func (r *run) one(x plan.Relative) (int64, error) {
	switch x := x.(type) {
	case *plan.Top:
		return r.top(x)
	case *plan.Ntile:
		return r.ntile(x)
	case *plan.Overall:
		return r.overall(x)
	case *plan.Same:
		return r.same(x)
	case *plan.History:
		rows, err := r.recorded(x)
		return r.know(rows), err
	}
	return 0, unknown(x)
}

func unknown(x plan.Relative) error {
	return diag.New(diag.Internal, diag.Span{}, "this node cannot evaluate %T; are all nodes of one version?", x)
}

// know adds what one relative came to in each shard, and returns its bytes.
func (r *run) know(of []eval.Relative) int64 {
	kept := int64(0)
	for i := range of {
		r.known[i] = append(r.known[i], of[i])
		for _, bits := range of[i].Bits {
			kept += int64(8 * len(bits))
		}
		for k := range of[i].Codes {
			c := &of[i].Codes[k]
			kept += int64(len(c.U8) + 2*len(c.U16) + 4*len(c.U32))
		}
	}
	return kept
}
