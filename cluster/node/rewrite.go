package node

import (
	"context"
	"errors"
	"slices"
	"sync"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/cluster/node/internal/rpc"
	"github.com/musterdb/muster/engine"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// UPDATE and DELETE of contacts by a condition, and the members of static segments. Such a statement reads the matching rows from a
// pinned snapshot of each shard, and writes its changes like any client. So the log has values, and never a condition.

// Batches of Rewrite, as those of a load: each becomes about a dozen commands of one group.
const (
	rewriteRows   = 8192
	rewriteAtOnce = 4 // groups of this node
)

// Rewrite changes the contacts that satisfy a plan, as each group holds them when the scan reaches it. part turns a batch of the plan's
// rows, which it must not keep, into a change; nil changes nothing. No latch is held meanwhile. A row that the shard rejects stays as
// it is, and is counted. Rewrite is not atomic: after an error, or if ctx ends, Written says exactly what was changed.
func (n *Node) Rewrite(ctx context.Context, q *plan.Query, sch *schema.Schema, part func(arrow.Record) (*change.Upsert, error)) (Written, error) {
	return n.rewrite(ctx, newTask(ctx, opRewrite, q, sch), upsertMaker(part))
}

// Update is Rewrite for a part that also takes the ids, the first column of a batch, as integers (change.Upsert.IntegerIDs). They come so
// from the shards of this node that keep all ids as integers.
func (n *Node) Update(ctx context.Context, q *plan.Query, sch *schema.Schema, part func(arrow.Record) (*change.Upsert, error)) (Written, error) {
	t := newTask(ctx, opRewrite, q, sch)
	t.integerIDs = true
	return n.rewrite(ctx, t, upsertMaker(part))
}

// DeleteContacts is Rewrite for changes that delete the contacts. One that is gone by then is counted as Missing.
func (n *Node) DeleteContacts(ctx context.Context, q *plan.Query, sch *schema.Schema, part func(arrow.Record) (*change.Delete, error)) (Written, error) {
	return n.rewrite(ctx, newTask(ctx, opRewrite, q, sch), func(rec arrow.Record) (change.Part, error) {
		p, err := part(rec)
		if p == nil {
			return nil, err
		}
		return p, err
	})
}

// partMaker makes the change of a batch of a plan's rows; nil changes nothing.
type partMaker func(arrow.Record) (change.Part, error)

// upsertMaker keeps a nil upsert from becoming a part that is not nil.
func upsertMaker(part func(arrow.Record) (*change.Upsert, error)) partMaker {
	return func(rec arrow.Record) (change.Part, error) {
		p, err := part(rec)
		if p == nil {
			return nil, err
		}
		return p, err
	}
}

func (n *Node) rewrite(ctx context.Context, t *task, part partMaker) (Written, error) {
	r, err := n.begin(ctx, t)
	if err != nil {
		return Written{}, err
	}
	defer r.close()
	return r.writeBatches(ctx, func(ctx context.Context, id groupID, rec arrow.Record) (Written, error) {
		p, err := part(rec)
		if err != nil || p == nil {
			return Written{}, err
		}
		return n.writeGroup(ctx, id, t.schema, &change.Change{Parts: []change.Part{p}}, Batch{})
	})
}

// batchWriter writes what follows from a batch of a group's rows. The batches of one group come one after the other.
type batchWriter func(context.Context, groupID, arrow.Record) (Written, error)

// writeBatches hands the rows of all groups to write.
func (r *openRead) writeBatches(ctx context.Context, write batchWriter) (Written, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	results := make([]Written, schema.Groups)
	errs := make([]error, schema.Groups)
	var wg sync.WaitGroup
	// Each fragment has a queue of its groups, and a few goroutines that work it off. The first error stops all of them.
	for _, s := range r.fragments {
		queue := make(chan groupID, len(s.of))
		for _, id := range s.of {
			if slices.Contains(r.targets, id) {
				queue <- id
			}
		}
		close(queue)
		atOnce := rewriteAtOnce
		if s.node != r.n.id { // its groups come over one stream
			atOnce = 1
		}
		for range atOnce {
			wg.Go(func() {
				for id := range queue {
					errs[id] = engine.Guarded(func() (err error) {
						results[id], err = r.rewriteGroup(ctx, id, write)
						return err
					})
					if errs[id] != nil {
						cancel()
						return
					}
				}
			})
		}
	}
	wg.Wait()
	return sum(results), rootCause(errs)
}

// rootCause picks the error to report of several. An unknown outcome comes first. Otherwise it is one that is no cancellation, since
// the other goroutines were only cancelled because of it.
func rootCause(errs []error) error {
	first := firstError(errs)
	if rpc.IsOutcomeUnknown(first) {
		return first
	}
	for _, err := range errs {
		if err != nil && !errors.Is(err, context.Canceled) && !isCanceled(err) {
			return err
		}
	}
	return first
}

func isCanceled(err error) bool {
	var known *diag.Error
	return errors.As(err, &known) && known.Code == diag.Canceled
}

// rewriteGroup changes the contacts of one group. It runs on its own goroutine, not on a worker of the pool,
// because it waits for the log.
func (r *openRead) rewriteGroup(ctx context.Context, id groupID, write batchWriter) (total Written, err error) {
	// A write that was begun is waited for, so that what is said to be changed is changed, and nothing else.
	writing := context.WithoutCancel(ctx)
	err = r.scanGroup(ctx, id, -1, func(p output) error {
		rec := p.record
		most := batchRowsOf(rec)
		for at := int64(0); at < rec.NumRows(); at += most {
			if err := ctx.Err(); err != nil {
				return err
			}
			batch := rec.NewSlice(at, min(at+most, rec.NumRows()))
			w, err := write(writing, id, batch)
			batch.Release()
			w.countRejected()
			total = sum([]Written{total, w})
			if err != nil {
				return err
			}
		}
		return nil
	})
	return total, err
}

// batchRowsOf returns how many rows of a record are written at once. Each batch waits for a sync of its own, which costs as much as
// thousands of rows of numbers. So batches without texts are larger.
func batchRowsOf(rec arrow.Record) int64 {
	for _, column := range rec.Columns() {
		if !arrow.IsPrimitive(column.DataType().ID()) && !arrow.IsDecimal(column.DataType().ID()) {
			return rewriteRows
		}
	}
	return 4 * rewriteRows
}

// countRejected keeps one rejected row of a batch as an example, since a statement may reject millions.
func (w *Written) countRejected() {
	if n := len(w.Rejected); n > 0 {
		w.Refused = uint64(n)
		w.Rejected = w.Rejected[:1]
	}
}

// WriteMembers adds contacts to a static segment, whose members have a value in attr, or takes them from it.
// Ids that no contact has are counted as Missing; one that is given twice counts once.
func (n *Node) WriteMembers(ctx context.Context, sch *schema.Schema, attr schema.AttrID, ids []string, op change.Op, clock int64) (Written, error) {
	return writeMembers(ctx, n, sch, attr, ids, op, clock)
}

func writeMembers(ctx context.Context, to Store, sch *schema.Schema, attr schema.AttrID, ids []string, op change.Op, clock int64) (Written, error) {
	ids = slices.Compact(slices.Sorted(slices.Values(ids)))
	var total Written
	for batch := range slices.Chunk(ids, rewriteRows) {
		part := &change.Upsert{Existing: true, Cols: []change.Column{MemberColumn(attr, len(batch), op, clock)}}
		for _, id := range batch {
			part.IDs.AppendString(id)
		}
		w, err := to.Write(ctx, sch, &change.Change{Parts: []change.Part{part}}, Batch{})
		total = sum([]Written{total, w})
		if err != nil {
			return total, err
		}
	}
	return total, nil
}

// MemberColumn returns what rows do to the members of a static segment: OpFill adds them at an instant, OpNull
// takes them out.
func MemberColumn(attr schema.AttrID, rows int, op change.Op, clock int64) change.Column {
	c := change.Column{ID: uint32(attr), Type: schema.MemberType, Ops: make([]change.Op, rows), Ints: make([]int64, rows)}
	for i := range rows {
		c.Ops[i] = op
		if op.Sets() {
			c.Ints[i] = clock
		}
	}
	return c
}

// CountMembers returns how many contacts are in a static segment.
func (n *Node) CountMembers(ctx context.Context, attr schema.AttrID, sch *schema.Schema) (uint64, error) {
	q := &plan.Query{Base: sch.Base, Schema: sch.Version, Clock: n.Clock(sch), Zone: sch.ZoneName(), Where: &plan.Member{Attr: attr}, Count: true, Limit: -1}
	return n.Count(ctx, q, sch)
}
