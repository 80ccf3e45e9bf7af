package node

import (
	"context"
	"slices"
	"sync"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/cluster/admission"
	"github.com/musterdb/muster/cluster/internal/telemetry"
	"github.com/musterdb/muster/cluster/protocol/consistency"
	"github.com/musterdb/muster/engine"
	"github.com/musterdb/muster/engine/exec/aggregate"
	"github.com/musterdb/muster/engine/exec/population"
	"github.com/musterdb/muster/engine/exec/wire"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// The node that receives a query coordinates it. It divides the groups into fragments, one for each node that is to read some of them
// (fragment.go). A fragment is local (fragment_local.go), or remote (fragment_remote.go and fragment_serve.go). All go through
// three steps:
//
//  1. confirm: wait until the replicas are as fresh as the request demands (freshness.go, barrier.go).
//  2. resolve: evaluate the plan's relatives, if it has any. A relative is a subexpression that depends on other contacts, such as a
//     rank or an average. The fragments pin their shards and exchange partial results through the coordinator.
//  3. Produce the answer. Counts, groups and sorted rows are evaluated by all fragments at once, and merged (Node.gather). Plain rows
//     and the rows of UPDATE and DELETE are scanned group by group (openRead.scanGroup).
//
// A read is repeated after a routing error, but only as long as it has neither sent nor written a row.

// readOp is what a fragment does with a plan. The numbers travel between nodes.
type readOp uint8

const (
	opCount        readOp = iota + 1
	opGroups              // of a grouped plan
	opRanked              // each group's rows in the plan's order
	opExplain             // EXPLAIN
	opAnalyze             // EXPLAIN ANALYZE
	opBoundaries          // of a live segment
	opRows                // each group's rows as they are stored
	opRewrite             // the same for a statement that changes them
	opRemovals            // changes that remove each group's matching events
	opAffinity            // all groups count together, and the first fragment answers
	opSend                // opRewrite on shards that are pinned together
	opNumberedSend        // opSend, which first counts the rows of each group
	opEnd
)

// sequential says whether the groups are scanned one after the other.
func (op readOp) sequential() bool {
	return op == opRows || op == opRewrite || op == opRemovals || op.sends()
}

func (op readOp) sends() bool { return op == opSend || op == opNumberedSend }

// answerIsWritten says whether something is stored that depends on the answer.
func (op readOp) answerIsWritten() bool {
	return op == opRewrite || op == opRemovals || op == opBoundaries || op.sends()
}

// task is a plan with what is to be done with it.
type task struct {
	op      readOp
	query   *plan.Query
	schema  *schema.Schema
	targets []groupID // whose rows make the answer
	demand  consistency.Demand
	memory  *admission.Reservation // on this node; nil if the task is never refused
	// integerIDs lets the shards of this node answer opRewrite with engine.Shard.SelectIntegerIDs. It does not travel.
	integerIDs bool
	// inspect, if it is not nil, gets the joined groups in the place of an answer.
	inspect func(*aggregate.Table) error
	lends   bool // the records of the answer, as SelectLent does
}

// newTask follows the request's consistency, unless something is written with the answer, or the plan needs transitions that
// only the leaders can bring up to date.
func newTask(ctx context.Context, op readOp, q *plan.Query, sch *schema.Schema) *task {
	t := &task{op: op, query: q, schema: sch, targets: targetGroups(q, sch)}
	if !op.answerIsWritten() && !slices.ContainsFunc(q.Relatives, isHistory) {
		t.demand = consistency.Of(ctx).Demand()
	}
	return t
}

// relative says whether all groups of the base must work together before any can answer.
func (t *task) relative() bool {
	return len(t.query.Relatives) > 0 || t.op == opBoundaries || t.op == opAffinity || t.op.sends()
}

// isPlainScan says whether the task only counts or returns the rows of one table, each shard by itself.
func (t *task) isPlainScan() bool {
	return (t.op == opCount || t.op == opRows || t.op == opRanked) && t.query.Input == nil && !t.relative()
}

// openFragment is a fragment that is open. Its methods are called in the order in which they stand; of evaluate and scanGroup the task's readOp
// selects one, and opNumberedSend both.
type openFragment interface {
	// confirm returns once the replicas are as fresh as the task demands.
	confirm(ctx context.Context) (progress, error)
	// resolve pins the shards and finds the relatives. It is called only for a relative task.
	resolve(ctx context.Context, exchange population.Exchange) error
	// evaluate answers for all groups. Many goroutines may call add at once.
	evaluate(ctx context.Context, add func(groupID, arrow.Record) error) (partial, error)
	// scanGroup answers for one group, on the calling goroutine, with at least its first limit rows (−1: all). The groups of a remote
	// fragment must be taken one at a time and in order.
	scanGroup(ctx context.Context, id groupID, limit int64, use func(output) error) error
	close()
}

// partial is what a fragment answers beside records.
type partial struct {
	rows        uint64             // that were counted
	groupRows   map[groupID]uint64 // of opNumberedSend
	table       *aggregate.Table   // of a local fragment; those of others come as records
	overall     []*scalar.Value    // nil if the fragment has no shard
	explanation *engine.Explanation
	boundaries  []byte
}

// output is one batch of the scan of a group: rows, or for opRemovals the events to delete.
type output struct {
	record  arrow.Record
	removal *change.DeleteEvents
}

// openRead is a task whose fragments are open.
type openRead struct {
	*task
	n         *Node
	fragments []fragment
	opened    []openFragment // of each fragment
}

// read opens the fragments of a task and calls use, which must see that the openRead is closed. Both are repeated after a routing error.
func (n *Node) read(ctx context.Context, t *task, use func(*openRead) error) error {
	ids := t.targets
	// A rank needs all contacts, even if the answer is about a few.
	if t.relative() {
		ids = groupsOfBase(t.schema)
	}
	if t.op != opBoundaries {
		if err := n.live.prepareHistory(ctx, t.query, t.schema); err != nil {
			return err
		}
	}
	route := readRoute{schema: t.schema, groups: ids, demand: t.demand, leadersOnly: t.op.answerIsWritten(), suitsOneNode: t.suitsOneNode}
	route.onlyHere = engine.NeedsAllShards(t.query)
	return n.followerReads.route(ctx, n, route, func(fragments []fragment, demand consistency.Demand) error {
		t.memory.ReleaseAll() // of the attempt before
		r := &openRead{task: t, n: n, fragments: fragments}
		// A scan keeps its level, by which it is protected from schema changes (beginScan).
		if demand != t.demand && !t.op.sequential() {
			confirmed := *t
			confirmed.demand = demand
			r.task = &confirmed
		}
		if err := r.open(ctx); err != nil {
			r.close()
			return err
		}
		return use(r)
	})
}

// begin opens a task whose groups are scanned one after the other. The caller closes the openRead.
func (n *Node) begin(ctx context.Context, t *task) (opened *openRead, err error) {
	if t.relative() || t.op == opRows {
		n.openReservation(ctx, t)
	}
	err = n.read(ctx, t, func(r *openRead) error {
		opened = r
		return nil
	})
	return opened, err
}

func (r *openRead) open(ctx context.Context) error {
	var encode func() (wire.Encoded, error)
	for i, s := range r.fragments {
		if s.node == r.n.id {
			r.opened = append(r.opened, &localFragment{task: r.task, n: r.n, of: s.of, groups: s.confirmed, first: i == 0, alone: len(r.fragments) == 1})
			continue
		}
		// The plan is encoded once for all remote fragments.
		if encode == nil {
			encode = sync.OnceValues(func() (wire.Encoded, error) { return wire.Encode(r.query, false) })
		}
		r.opened = append(r.opened, newRemoteFragment(ctx, r, i, encode))
	}
	reached := make([]progress, len(r.opened))
	err := eachFragment(ctx, r.fragments, func(ctx context.Context, i int) (err error) {
		reached[i], err = r.opened[i].confirm(ctx)
		return err
	})
	// A clock that is too early must end the statement here, before any row is sent or changed.
	if err == nil {
		err = r.n.noteProgress(ctx, reached)
	}
	if err != nil || !r.relative() {
		return err
	}
	exchanges := population.Relay(len(r.opened))
	return eachFragment(ctx, r.fragments, func(ctx context.Context, i int) error { return r.opened[i].resolve(ctx, exchanges[i]) })
}

func (r *openRead) close() {
	for _, p := range r.opened {
		p.close()
	}
	if r.op.sequential() { // gather still needs its memory after the fragments are closed
		r.memory.ReleaseAll()
	}
}

// fragmentOf returns the number of the fragment that has a group.
func (r *openRead) fragmentOf(id groupID) int {
	return slices.IndexFunc(r.fragments, func(s fragment) bool { return slices.Contains(s.of, id) })
}

// scanGroup hands the output of one group to use. If the group's replica has gone before its first output, another replica is read,
// so a long statement survives the move of a group that it has not reached yet. A task with relatives cannot change replicas, because
// those hold only for its pins. A move leaves pins alone.
func (r *openRead) scanGroup(ctx context.Context, id groupID, limit int64, use func(output) error) error {
	began := false
	take := func(from *openRead) error {
		i := from.fragmentOf(id)
		err := from.opened[i].scanGroup(ctx, id, limit, func(p output) error {
			began = true
			return use(p)
		})
		// Another replica would repeat rows or have other ranks.
		if misrouted(err) && r.n.network != nil && (began || r.relative()) {
			return from.lost(ctx, id, err)
		}
		return from.fragments[i].blame(err)
	}
	if err := take(r); !misrouted(err) || r.n.network == nil {
		return explainClosed(err)
	}
	// Open the one group anew, wherever it is now.
	single := *r.task
	single.targets = []groupID{id}
	return r.n.read(ctx, &single, func(again *openRead) error {
		defer again.close()
		return take(again)
	})
}

// lost returns the error for a group whose scan broke off. It is no routing error, so nothing retries.
func (r *openRead) lost(ctx context.Context, id groupID, cause error) error {
	telemetry.Blame(ctx, id.String())
	node := r.n.member.NameOf(r.fragments[r.fragmentOf(id)].node)
	return diag.New(diag.Unavailable, diag.Span{}, "the node %s was lost while it answered for the group %s: %v", node, id, cause).
		WithHint("the answer is not complete; send the statement again")
}
