package node

import (
	"context"
	"errors"
	"sync"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/engine"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// Streaming of unsorted rows, as for an export. Rows leave as they are read, group by group, in the same order on any number of nodes.

// stream hands out the rows of one shard after the other. Workers copy them ahead of the caller, so a client that reads slowly
// blocks no worker.
func (n *Node) stream(ctx context.Context, q *plan.Query, sch *schema.Schema, shards []*engine.Shard, emit func(arrow.Record) error) error {
	if engine.AsksForOne(q) {
		for _, s := range shards { // at most one: see targetGroups
			if err := s.Select(ctx, q, sch, emit); err != nil {
				return err
			}
		}
		return nil
	}
	return engine.Records(ctx, n.pool, shards, q, sch, emit)
}

// Streams says whether the rows of a plan may leave through Stream. Sorted rows and groups cannot, since none is known before all are,
// and a single contact is not worth it.
func Streams(q *plan.Query) bool {
	return !q.Count && !q.Grouped && q.Affinity == nil && len(q.Order) == 0 && q.Offset == 0 && !engine.AsksForOne(q)
}

// encoded is a piece of an answer.
type encoded struct {
	bytes *[]byte
	rows  int64
}

// buffers recycles the buffers of encoded pieces across answers, since each has megabytes.
var buffers sync.Pool

// maxBufferBytes is the size above which a buffer is not recycled.
const maxBufferBytes = 16 << 20

// Stream is Select for a plan that Streams, whose rows leave as bytes: encode appends those of a record, which
// is valid during the call, and is called by many workers at once; write gets the pieces in order, on the
// calling goroutine. A piece is valid during the call, and for ever if the call fails. begin is called before all that, once
// the answer is sure to be one of this schema.
func (n *Node) Stream(ctx context.Context, q *plan.Query, sch *schema.Schema, begin func() error,
	encode func(dst []byte, rec arrow.Record) ([]byte, error), write func(piece []byte, rows int64) error,
) error {
	r, err := n.begin(ctx, newTask(ctx, opRows, q, sch))
	if err != nil {
		return err
	}
	defer r.close()
	if err := begin(); err != nil {
		return err
	}
	toBytes := func(rec arrow.Record) (out encoded, err error) {
		dst, _ := buffers.Get().(*[]byte)
		if dst == nil {
			dst = new([]byte)
		}
		out.rows = rec.NumRows()
		*dst, err = encode((*dst)[:0], rec)
		out.bytes = dst
		return out, err
	}
	use := func(e encoded) error {
		err := write(*e.bytes, e.rows)
		// After a failure the writer may still be using the piece, so it is not recycled.
		if err == nil && cap(*e.bytes) <= maxBufferBytes {
			buffers.Put(e.bytes)
		}
		return err
	}
	if shards, ok := r.localShards(); ok {
		return explainClosed(engine.Stream(r.streaming(ctx), n.pool, shards, q, sch, toBytes, use))
	}
	return r.encodeRows(ctx, toBytes, use)
}

// localShards returns all shards of the read, if the node is alone. No shard can move then, so they are read as one stream, in which
// the workers run ahead into the next shard.
func (r *openRead) localShards() ([]*engine.Shard, bool) {
	if r.n.network != nil || len(r.opened) > 1 {
		return nil, false
	}
	_, shards := r.opened[0].(*localFragment).shardsOf(r.targets)
	return shards, true
}

// rows hands out the rows of one group after the other, as one node would, and calls flush after each.
func (r *openRead) rows(ctx context.Context, emit func(arrow.Record) error, flush func() error) (err error) {
	left := r.query.Limit
	for i := 0; i < len(r.targets) && left != 0 && err == nil; i++ {
		err = r.scanGroup(ctx, r.targets[i], left, func(p output) error {
			switch {
			case left < 0:
				return emit(p.record)
			case left == 0: // another node knows only the plan's limit
				return errLimitReached
			}
			cut := p.record.NewSlice(0, min(left, p.record.NumRows()))
			defer cut.Release()
			left -= cut.NumRows()
			return emit(cut)
		})
		if err == nil || errors.Is(err, errLimitReached) {
			err = flush()
		}
	}
	return err
}

var errLimitReached = errors.New("the answer has all its rows")

// encodeRows is rows with encoding. It collects one record for each worker, encodes them in parallel, and passes them on in order.
func (r *openRead) encodeRows(ctx context.Context, encode func(arrow.Record) (encoded, error), use func(encoded) error) error {
	var waiting []arrow.Record
	release := func() {
		for _, rec := range waiting {
			rec.Release()
		}
		waiting = nil
	}
	defer release()
	flush := func() error {
		pieces := make([]encoded, len(waiting))
		err := r.n.pool.Each(r.streaming(ctx), len(waiting), func(_ context.Context, i int) (err error) {
			pieces[i], err = encode(waiting[i])
			return err
		})
		release()
		for i := 0; i < len(pieces) && err == nil; i++ {
			err = use(pieces[i])
		}
		return err
	}
	return r.rows(ctx, func(rec arrow.Record) error {
		rec.Retain()
		waiting = append(waiting, rec)
		if len(waiting) < r.n.cfg.Workers {
			return nil
		}
		return flush()
	}, flush)
}
