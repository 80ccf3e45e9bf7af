package node

import (
	"context"
	"errors"
	"slices"
	"sync"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/cluster/admission"
	"github.com/musterdb/muster/engine"
	"github.com/musterdb/muster/engine/exec/aggregate"
	"github.com/musterdb/muster/engine/exec/answer"
	"github.com/musterdb/muster/engine/exec/groupby"
	"github.com/musterdb/muster/engine/exec/operator"
	"github.com/musterdb/muster/engine/reserve"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// The coordinator's side of a query: the entry points, and the merging of what the fragments return. read_task.go has the steps.

// explainClosed rewords, for the user, the error of a statement whose shards or replicas were closed while it ran.
func explainClosed(err error) error {
	switch {
	case errors.Is(err, engine.ErrShardClosed):
		return diag.New(diag.Unavailable, diag.Span{}, "the base was dropped, or the server is stopping, while the statement ran")
	case misrouted(err) && !errors.Is(err, engine.ErrPoolClosed):
		return readRefusal(err)
	}
	return err
}

// targetGroups returns the groups that a plan must read, in order: those of the contacts that it names, or else all of the base.
func targetGroups(q *plan.Query, sch *schema.Schema) []groupID {
	if q.Input != nil {
		var read []groupID
		for _, table := range q.Input.Tables() {
			read = append(read, targetGroups(table, sch)...)
		}
		return slices.DeleteFunc(slices.Clone(groupsOfBase(sch)), func(id groupID) bool { return !slices.Contains(read, id) })
	}
	// Only the batch of a trigger or a watch has Rows. Its contacts are mostly of one group.
	for _, term := range plan.Terms(q.Where) {
		if batch, ok := term.(*plan.In); ok && batch.Rows != nil {
			ids := make([]string, len(batch.Values))
			for i := range ids {
				ids[i] = batch.Values[i].S
			}
			return groupsOfContacts(ids, sch)
		}
	}
	ids, ok := q.Asks()
	if !ok {
		return groupsOfBase(sch)
	}
	return groupsOfContacts(ids, sch)
}

// Count returns how many rows of the base satisfy a plan's condition.
func (n *Node) Count(ctx context.Context, q *plan.Query, sch *schema.Schema) (uint64, error) {
	total, err := n.gather(ctx, newTask(ctx, opCount, q, sch), nil)
	return total.rows, err
}

// Select hands the rows of a plan to emit, from the calling goroutine. A record is valid during the call.
func (n *Node) Select(ctx context.Context, q *plan.Query, sch *schema.Schema, emit func(arrow.Record) error) error {
	return n.selectRows(ctx, q, sch, false, emit)
}

// SelectLent is Select for an emit that keeps nothing of a record, not even by Retain. All records may then have the same memory.
func (n *Node) SelectLent(ctx context.Context, q *plan.Query, sch *schema.Schema, emit func(arrow.Record) error) error {
	return n.selectRows(ctx, q, sch, true, emit)
}

func (n *Node) selectRows(ctx context.Context, q *plan.Query, sch *schema.Schema, lends bool, emit func(arrow.Record) error) (err error) {
	q, emit = answer.Skipping(q, emit)
	merge := func(op readOp, q *plan.Query, emit func(arrow.Record) error) error {
		t := newTask(ctx, op, q, sch)
		t.lends = lends
		_, err := n.gather(ctx, t, emit)
		return err
	}
	// Events that are grouped by their contact can be answered as sorted rows of contacts, without a hash table.
	if rows := groupby.PerContact(q, sch); rows != nil {
		begun := false
		err = merge(opRanked, rows, func(rec arrow.Record) error {
			begun = true
			return emit(rec)
		})
		// Rows are sorted by cells of 64 bits. Groups may have larger sums, as long as these are not in the answer.
		if d, ok := errors.AsType[*diag.Error](err); begun || !ok || d.Code != diag.Overflow {
			return err
		}
	}
	// These three need all fragments to have ended before the first row is known.
	switch {
	case q.Affinity != nil:
		return merge(opAffinity, q, emit)
	case q.Grouped:
		return merge(opGroups, q, emit)
	case len(q.Order) > 0:
		return merge(opRanked, q, emit)
	}
	// Plain rows are streamed, one group after the other.
	r, err := n.begin(ctx, newTask(ctx, opRows, q, sch))
	if err != nil {
		return err
	}
	defer r.close()
	r.lends = lends
	return r.rows(ctx, emit)
}

// Groups calls use with the states of a grouped plan's aggregates, for a caller who needs more of them than the answer has. use is
// called again if the statement begins anew, and must not keep the table.
func (n *Node) Groups(ctx context.Context, q *plan.Query, sch *schema.Schema, use func(*aggregate.Table) error) error {
	t := newTask(ctx, opGroups, q, sch)
	t.inspect = use
	_, err := n.gather(ctx, t, nil)
	return err
}

// gather has all fragments evaluate a task at once, and merges their results. Nothing goes to emit before all have answered, so it
// can begin anew whenever a replica goes away or a node refuses it memory.
func (n *Node) gather(ctx context.Context, t *task, emit func(arrow.Record) error) (partial, error) {
	n.openReservation(ctx, t)
	defer t.memory.ReleaseAll()
	j := &resultMerger{op: t.op, query: t.query, account: t.account(), emit: emit}
	if t.lends {
		j.lending = ctx
	}
	defer j.reset()
	admitted := false
	attempt := func() error {
		err := n.admitRead(ctx, t, func(ctx context.Context) error {
			admitted = true
			if err := n.evaluateFragments(ctx, t, j); err != nil {
				return err
			}
			if t.inspect != nil {
				return j.groupMerger().Inspect(t.inspect)
			}
			return j.sortGroups(ctx)
		})
		if err != nil {
			j.reset()
			t.memory.ReleaseAll()
		}
		return err
	}
	err := attempt()
	if admitted && admission.IsRefusal(err) { // it waits without memory and without a place in the queue
		err = n.limiters.memory.Retry(ctx, t.schema.Base, err, attempt)
	}
	// From here on the statement cannot begin anew.
	if err == nil && emit != nil {
		err = j.finish()
	}
	if err != nil {
		return partial{}, err
	}
	return j.total, nil
}

func (n *Node) evaluateFragments(ctx context.Context, t *task, j *resultMerger) error {
	return n.read(ctx, t, func(r *openRead) error {
		defer r.close()
		j.reset()
		partials := make([]partial, len(r.opened))
		err := eachFragment(ctx, r.fragments, func(ctx context.Context, i int) (err error) {
			partials[i], err = r.opened[i].evaluate(ctx, j.add)
			return err
		})
		for i := 0; i < len(partials) && err == nil; i++ {
			err = j.join(partials[i])
		}
		return err
	})
}

// resultMerger merges the results of all fragments into one answer.
type resultMerger struct {
	op      readOp
	query   *plan.Query
	account reserve.Account
	emit    func(arrow.Record) error
	lending context.Context // the statement's, if records are lent to emit; else nil
	total   partial

	mu     sync.Mutex // of add
	groups *answer.GroupMerger
	ranked *answer.Merger // with a part for each data group
	whole  wholeAnswer    // of opAffinity
}

// reset forgets what was added.
func (j *resultMerger) reset() {
	if j.ranked != nil {
		j.ranked.Close()
	}
	j.whole.release()
	j.total = partial{}
	j.groups = nil
	j.ranked = nil
}

func (j *resultMerger) groupMerger() *answer.GroupMerger {
	if j.groups == nil {
		j.groups = answer.NewGroupMerger(j.query, 1, j.emit)
		j.groups.SetWindows(operator.Windows)
		j.groups.ReserveFrom(j.account)
		if j.lending != nil {
			j.groups.Lend(j.lending)
		}
	}
	return j.groups
}

// add takes a record of a group. Fragments call it concurrently.
func (j *resultMerger) add(id groupID, rec arrow.Record) error {
	j.mu.Lock()
	defer j.mu.Unlock()
	if j.op == opAffinity {
		return j.keepWhole(rec)
	}
	if j.query.Grouped {
		return j.groupMerger().Add(0, rec)
	}
	if j.ranked == nil {
		j.ranked = answer.NewMerger(j.query, schema.Groups, j.emit)
		j.ranked.ReserveFrom(j.account)
		if j.lending != nil {
			j.ranked.Lend()
		}
	}
	return j.ranked.Add(int(id), rec)
}

// join takes what a fragment has returned beside its records.
func (j *resultMerger) join(p partial) error {
	j.total.rows += p.rows
	if p.overall != nil {
		j.total.overall = p.overall
	}
	if p.boundaries != nil {
		j.total.boundaries = p.boundaries
	}
	if j.total.explanation == nil {
		j.total.explanation = p.explanation
	} else {
		j.total.explanation.Merge(p.explanation)
	}
	if p.table != nil {
		return j.groupMerger().Join(p.table)
	}
	return nil
}

// sortGroups is the last step that may be refused memory.
func (j *resultMerger) sortGroups(ctx context.Context) error {
	if !j.query.Grouped || j.emit == nil {
		return nil
	}
	j.groupMerger().Know(j.total.overall)
	return j.groups.Sort(ctx)
}

// finish hands the answer's rows to emit.
func (j *resultMerger) finish() (err error) {
	if j.op == opAffinity {
		return j.whole.send(j.emit)
	}
	if j.query.Grouped {
		return j.groups.Done(0)
	}
	for id := 0; j.ranked != nil && id < schema.Groups && err == nil; id++ {
		err = j.ranked.Done(id)
	}
	return err
}
