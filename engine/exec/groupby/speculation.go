package groupby

import (
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/musterdb/muster/engine/exec/aggregate"
	"github.com/musterdb/muster/engine/exec/answer"
	"github.com/musterdb/muster/engine/reserve"
	"github.com/musterdb/muster/query/fastpath"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// Speculation is a cheaper way to answer a statement over large dictionaries. Each shard works on its own codes and puts few texts
// into the table: see topGroups and localDistinct. Whether that gives the exact answer may depend on the data, so it is verified.
//
// All shards of the statement must take part, so they must be in one process. Their programs must stay valid until the end. The
// steps are these, and the shards may take theirs at the same time:
//
//  1. Prepare, for each shard.
//  2. Choose.
//  3. GroupInto, for each shard, with tables of NewTable.
//  4. Reconcile, and then the caller joins the tables.
//  5. Verify. Nothing in the table may be used before that.
type Speculation struct {
	query  *plan.Query
	shards []speculatingShard
	top    *topGroups // nil if no groups are pruned
	local  []int      // the aggregates that are a localDistinct

	abandoned atomic.Bool // set when it cannot succeed or would be slower

	mu    sync.Mutex // guards the fields below, and the candidates in top
	bytes int64      // that the shards keep from step to step
	lease reserve.Lease
}

// speculatingShard is what a shard keeps from step to step.
type speculatingShard struct {
	prog     *Program
	narrowed *candidateRows   // of top
	distinct []*localDistinct // one for each of local
}

// TextSample describes a sample of one shard's dictionary for a property. It is zero for a small dictionary.
type TextSample struct {
	Texts  int // the sample size
	Shared int // how many sampled texts another shard has too
}

// Speculate chooses a speculation for a grouped statement. It returns nil if none is likely to save time.
func Speculate(q *plan.Query, shards int, sample func(schema.PropID) TextSample) *Speculation {
	if q.From == 0 || hasContactTerm(q) { // groups of contacts finish in their chunk anyway
		return nil
	}
	sampleOf := func(x plan.Expr) TextSample {
		prop, ok := x.(*plan.Prop)
		if !ok || prop.T.Kind != schema.KindText || prop.ByEvent[q.From] < schema.FirstPropID {
			return TextSample{}
		}
		return sample(prop.ByEvent[q.From])
	}
	var local []int
	for i, t := range q.Totals {
		if t.Fn != plan.TotalDistinct {
			continue
		}
		if s := sampleOf(t.X); s.Texts > 0 && s.Shared == 0 && fastpath.On(fastpath.LocalDistinct) {
			local = append(local, i)
		}
	}
	return newSpeculation(q, shards, findTopGroups(q, sampleOf), local)
}

func newSpeculation(q *plan.Query, shards int, top *topGroups, local []int) *Speculation {
	if top == nil && len(local) == 0 {
		return nil
	}
	return &Speculation{query: q, shards: make([]speculatingShard, shards), top: top, local: local}
}

// Abandoned reports whether the speculation has failed already, so that further steps are of no use.
func (sp *Speculation) Abandoned() bool { return sp.abandoned.Load() }

// Next returns what to try if the speculation has failed: one that speculates on less, or nil.
func (sp *Speculation) Next() *Speculation {
	if sp.top == nil {
		return nil
	}
	return newSpeculation(sp.query, len(sp.shards), sp.top.next(), sp.local)
}

// Release gives back the memory that the shards keep.
func (sp *Speculation) Release() {
	for _, s := range sp.shards {
		if s.narrowed != nil {
			s.narrowed.hashes.recycle()
		}
		for _, d := range s.distinct {
			d.hashes.recycle()
			d.sets.Recycle()
		}
	}
	sp.lease.Release()
}

// errAbandoned ends a shard's step when the speculation will not pay, or needs more memory than a table of groups may have.
var errAbandoned = errors.New("the speculation is abandoned")

// recordOutcome turns errAbandoned into the abandoned flag, and returns other errors.
func (sp *Speculation) recordOutcome(err error) error {
	if errors.Is(err, errAbandoned) {
		sp.abandoned.Store(true)
		return nil
	}
	return answer.Failure(err)
}

// Prepare takes the program of a shard, and weighs its codes if groups are to be dropped.
func (sp *Speculation) Prepare(ctx context.Context, shard int, p *Program) (err error) {
	s := &sp.shards[shard]
	s.prog = p
	if sp.top == nil {
		return nil
	}
	g := p.newGrouper(ctx, sp.NewTable())
	defer g.close()
	g.speculation = sp
	s.narrowed, err = sp.top.weighShard(g)
	return sp.recordOutcome(err)
}

// Choose selects the candidate groups.
func (sp *Speculation) Choose(ctx context.Context) error {
	if sp.top == nil {
		return nil
	}
	return sp.recordOutcome(sp.top.choose(ctx, sp.shards))
}

// NewTable returns an empty table for the shards to add to. It can be joined with others of the speculation, but not be sent.
//
// A localDistinct is a plain count in it. The texts that several shards have are counted by one more aggregate after the statement's.
func (sp *Speculation) NewTable() *aggregate.Table {
	q := *sp.query
	q.Totals = slices.Clone(q.Totals)
	for _, i := range sp.local {
		q.Totals = append(q.Totals, q.Totals[i])
		q.Totals[i].Fn = plan.TotalCount
	}
	return aggregate.New(&q, answer.GroupBudgetOf(&q))
}

// GroupInto adds the groups of a shard to a table.
func (sp *Speculation) GroupInto(ctx context.Context, shard int, t *aggregate.Table) error {
	s := &sp.shards[shard]
	g := s.prog.newGrouper(ctx, t)
	defer g.close()
	g.speculation = sp
	g.candidates = s.narrowed
	if sp.top != nil && sp.top.byHash {
		if err := s.narrowed.keepHashes(g, &g.terms[sp.top.term], sp.top.chosen); err != nil {
			return sp.recordOutcome(err)
		}
	}
	for k, i := range sp.local {
		d := &localDistinct{table: t, aggIndex: i, sharedAggregate: len(sp.query.Totals) + k}
		s.distinct = append(s.distinct, d)
		g.aggInputs[i].local = d
	}
	return sp.recordOutcome(g.run())
}

// Reconcile finds the texts that several shards have counted, and has the tables count these by their texts instead.
func (sp *Speculation) Reconcile(ctx context.Context) error {
	for k := range sp.local {
		var counts []*localDistinct
		for _, s := range sp.shards {
			counts = append(counts, s.distinct[k])
		}
		if err := reconcile(ctx, counts); err != nil {
			return answer.Failure(err)
		}
	}
	return nil
}

// Verify completes the aggregates of the joined table, and reports whether it gives the exact answer.
func (sp *Speculation) Verify(t *aggregate.Table) bool {
	for k, i := range sp.local {
		counts := t.Counts(i)
		for slot, n := range t.DistinctCounts(len(sp.query.Totals) + k) {
			counts[slot] += n
		}
	}
	return sp.top == nil || sp.top.verify(t)
}

// chargeStep reserves memory for the current step of a speculation.
func (g *grouper) chargeStep(bytes int64) error {
	g.speculative += bytes
	if g.speculative > g.table.Budget() {
		return errAbandoned
	}
	return g.updateLease()
}

// chargeRetained reserves memory that a shard keeps for later steps.
func (sp *Speculation) chargeRetained(g *grouper, bytes int64) error {
	sp.mu.Lock()
	defer sp.mu.Unlock()
	sp.bytes += bytes
	if sp.bytes > g.table.Budget() {
		return errAbandoned
	}
	sp.lease.Account = g.lease.Account
	return sp.lease.Cover(sp.bytes)
}
