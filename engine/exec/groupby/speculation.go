package groupby

import (
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/musterdb/muster/engine/exec/aggregate"
	"github.com/musterdb/muster/engine/exec/answer"
	"github.com/musterdb/muster/engine/internal/nodecodes"
	"github.com/musterdb/muster/engine/reserve"
	"github.com/musterdb/muster/query/fastpath"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/schema"
)

// Speculation is a cheaper way to answer a statement over keys with many values. Each shard works on its own codes and puts few values
// into the table: see topGroups and localDistinct. Whether that gives the exact answer may depend on the data, so it is verified.
//
// All shards of the statement must take part, so they must be in one process. Their programs must stay valid until the end. The
// steps are these, and the shards may take theirs at the same time:
//
//  1. If it Weighs: Weigh, for each shard, and then Choose.
//  2. GroupInto, for each shard, with tables of NewTable, which the caller then joins.
//  3. Verify. Nothing in the table may be used before that.
type Speculation struct {
	query    *plan.Query
	programs []*Program // by shard
	top      *topGroups // nil if no groups are pruned
	local    []localCount

	abandoned atomic.Bool // set when it cannot succeed or would be slower

	mu    sync.Mutex // guards the fields below
	bytes int64      // that the shards keep from step to step
	lease reserve.Lease
}

// UpdateCodes returns each shard's map of a TEXT property, as nodecodes.Store.Update does, or nil if it cannot.
type UpdateCodes func(schema.PropID) []*nodecodes.Map

// MaySpeculate reports whether a grouped statement has a form for which a speculation exists.
func MaySpeculate(q *plan.Query) bool {
	if q.From == 0 || q.Input != nil || hasContactTerm(q) { // groups of contacts finish in their chunk anyway
		return false
	}
	return findRanking(q) != nil || slices.ContainsFunc(q.Totals, countsStoredTexts)
}

// MaySpeculate reports whether the shard's keys have enough values for a speculation. Its statement must satisfy MaySpeculate.
func (p *Program) MaySpeculate() bool {
	return p.findTopGroups() != nil || slices.ContainsFunc(p.Query().Totals, p.countsManyTexts)
}

// Speculate chooses a speculation for the programs of all shards. It returns nil if none is likely to save time. Shards are much
// alike, so the first stands for all.
func Speculate(programs []*Program, update UpdateCodes) *Speculation {
	first := programs[0]
	codesOf := func(x plan.Expr) []*nodecodes.Map {
		prop := x.(*plan.Prop).ByEvent[first.Query().From]
		if len(programs) > 1 && !paysForCodes(programs, prop) {
			return nil
		}
		return update(prop)
	}
	top := first.findTopGroups()
	if top != nil && top.keys == byNodeCode {
		top.codes = codesOf(first.Query().Group[top.term])
		if top.codes == nil {
			top = nil
		}
	}
	var local []localCount
	for i, t := range first.Query().Totals {
		if !first.countsManyTexts(t) {
			continue
		}
		codes := codesOf(t.X)
		if codes != nil && localCountPays(first.manyTexts(t.X), codes[0]) {
			local = append(local, localCount{i, codes})
		}
	}
	return newSpeculation(programs, top, local)
}

// manyTexts returns the dictionary of a TEXT property if it is large, and nil for any other expression.
func (p *Program) manyTexts(x plan.Expr) *column.Dict {
	prop, ok := x.(*plan.Prop)
	if !ok || prop.T.Kind != schema.KindText {
		return nil
	}
	if d := p.View().Events.Texts(p.Query().From, prop.ByEvent[p.Query().From]); d != nil && d.Packs() {
		return d
	}
	return nil
}

// paysForCodes reports whether a statement should have the node codes of a property with manyTexts updated. It must if its texts
// might not fit into a table.
func paysForCodes(programs []*Program, prop schema.PropID) bool {
	const bytesPerGroup = 1 << 10
	q := programs[0].Query()
	var dicts []*column.Dict
	rows := 0
	for _, p := range programs {
		rows += p.rows
		if d := p.View().Events.Texts(q.From, prop); d != nil {
			dicts = append(dicts, d)
		}
	}
	mayNotFit := int64(rows)*bytesPerGroup > answer.GroupBudgetOf(q)
	return (mayNotFit || nodecodes.Pays(nodecodes.Missing(dicts), rows)) && fastpath.On(fastpath.NodeCodes)
}

func newSpeculation(programs []*Program, top *topGroups, local []localCount) *Speculation {
	if top == nil && len(local) == 0 {
		return nil
	}
	if top != nil {
		top.shards = make([]*weighedShard, len(programs))
	}
	return &Speculation{query: programs[0].Query(), programs: programs, top: top, local: local}
}

// Abandoned reports whether the speculation has failed already, so that further steps are of no use.
func (sp *Speculation) Abandoned() bool { return sp.abandoned.Load() }

// Next returns what to try if the speculation has failed: one that speculates on less, or nil.
func (sp *Speculation) Next() *Speculation {
	if sp.top == nil {
		return nil
	}
	return newSpeculation(sp.programs, sp.top.next(), sp.local)
}

// Release gives back the memory that the shards keep.
func (sp *Speculation) Release() {
	if sp.top != nil {
		sp.top.recycle()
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

// Weighs reports whether groups are to be dropped, which takes a first pass.
func (sp *Speculation) Weighs() bool { return sp.top != nil }

// Weigh is the first pass over a shard.
func (sp *Speculation) Weigh(ctx context.Context, shard int) error {
	g := sp.programs[shard].newGrouper(ctx, sp.NewTable())
	defer g.close()
	g.speculation = sp
	return sp.recordOutcome(sp.top.weighShard(g, shard))
}

// Choose selects the candidate groups.
func (sp *Speculation) Choose() {
	if !sp.top.choose() {
		sp.abandoned.Store(true)
	}
}

// NewTable returns an empty table for the shards to add to. It can be joined with others of the speculation, but not be sent.
//
// A localDistinct is a plain count in it. The node codes of the texts that several shards have are counted by one
// more aggregate after the statement's.
func (sp *Speculation) NewTable() *aggregate.Table {
	q := *sp.query
	q.Totals = slices.Clone(q.Totals)
	for _, local := range sp.local {
		q.Totals = append(q.Totals, plan.Total{Fn: plan.TotalDistinct, X: plan.IntConst(schema.KindInt, 0), T: plan.Of(schema.KindInt)})
		q.Totals[local.aggIndex].Fn = plan.TotalCount
	}
	return aggregate.New(&q, answer.GroupBudgetOf(&q))
}

// GroupInto adds the groups of a shard to a table.
func (sp *Speculation) GroupInto(ctx context.Context, shard int, t *aggregate.Table) (err error) {
	g := sp.programs[shard].newGrouper(ctx, t)
	defer g.close()
	g.speculation = sp
	if sp.top != nil && sp.top.isAnswer {
		return sp.recordOutcome(sp.top.addWeights(g, shard))
	}
	if sp.top != nil {
		g.candidates, err = sp.top.candidateRows(g, shard)
		if err != nil {
			return sp.recordOutcome(err)
		}
	}
	for k, local := range sp.local {
		g.aggInputs[local.aggIndex].local = &localDistinct{aggIndex: local.aggIndex, sharedAggregate: len(sp.query.Totals) + k, codes: local.codes[shard]}
	}
	return sp.recordOutcome(g.run())
}

// Verify completes the aggregates of the joined table, and reports whether it gives the exact answer.
func (sp *Speculation) Verify(t *aggregate.Table) bool {
	for k, local := range sp.local {
		counts := t.Counts(local.aggIndex)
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
