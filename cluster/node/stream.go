package node

import (
	"context"
	"errors"
	"slices"
	"sync"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/engine"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// Streaming of unsorted rows, as for an export. Rows leave as they are read, group by group, in the same order on any number of nodes.

// stream hands out the rows of one shard after the other. Workers copy them ahead of the caller, so a client that reads slowly
// blocks no worker.
func (n *Node) stream(ctx context.Context, q *plan.Query, sch *schema.Schema, shards []*engine.Shard, lends bool, emit func(arrow.Record) error) error {
	if engine.AsksForOne(q) {
		for _, s := range shards { // at most one: see targetGroups
			if err := s.Select(ctx, q, sch, emit); err != nil {
				return err
			}
		}
		return nil
	}
	if lends {
		return engine.LentRecords(ctx, n.pool, shards, q, sch, emit)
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

func takeBuffer() *[]byte {
	if b, ok := buffers.Get().(*[]byte); ok {
		return b
	}
	return new([]byte)
}

func recycleBuffer(b *[]byte) {
	if cap(*b) <= maxBufferBytes {
		buffers.Put(b)
	}
}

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
		dst := takeBuffer()
		out.rows = rec.NumRows()
		*dst, err = encode((*dst)[:0], rec)
		out.bytes = dst
		return out, err
	}
	use := func(e encoded) error {
		err := write(*e.bytes, e.rows)
		// After a failure the writer may still be using the piece, so it is not recycled.
		if err == nil {
			recycleBuffer(e.bytes)
		}
		return err
	}
	waiting := &encodeQueue{ctx: r.streaming(ctx), n: n, encode: toBytes, use: use}
	defer waiting.release()
	s := &rowScan{openRead: r, left: q.Limit, emit: waiting.add, endGroup: waiting.flush}
	return s.run(ctx, func(q *plan.Query, shards []*engine.Shard) error {
		return engine.Stream(r.streaming(ctx), n.pool, shards, q, sch, toBytes, func(e encoded) error {
			s.count(e.rows)
			return use(e)
		})
	})
}

// rows hands out the rows of one group after the other.
func (r *openRead) rows(ctx context.Context, emit func(arrow.Record) error) error {
	s := &rowScan{openRead: r, left: r.query.Limit, emit: emit, endGroup: func() error { return nil }}
	return s.run(ctx, func(q *plan.Query, shards []*engine.Shard) error {
		return r.n.stream(r.streaming(ctx), q, r.schema, shards, r.lends, func(rec arrow.Record) error {
			s.count(rec.NumRows())
			return emit(rec)
		})
	})
}

// rowScan reads the groups of a plan in order. Groups of this node that follow each other are one stream, in which the workers run ahead
// into the next shard. The others are read one by one, as records.
type rowScan struct {
	*openRead
	left     int64                    // rows to go; −1: no limit
	emit     func(arrow.Record) error // takes the rows of a group that is read by itself
	endGroup func() error             // is called after such a group
}

// run reads all groups. stream reads shards of this node, and must count their rows.
func (s *rowScan) run(ctx context.Context, stream func(*plan.Query, []*engine.Shard) error) error {
	for rest := s.targets; len(rest) > 0 && s.left != 0; {
		read, err := s.streamLocal(ctx, rest, stream)
		if err == nil && read == 0 {
			read, err = 1, s.readGroup(ctx, rest[0])
		}
		if err != nil {
			return err
		}
		rest = rest[read:]
	}
	return nil
}

func (s *rowScan) count(rows int64) {
	if s.left > 0 {
		s.left -= rows
	}
}

// streamLocal reads the first of some groups as far as this node has them, and returns how many these are. It stops before a replica
// that has moved away since the read began.
func (s *rowScan) streamLocal(ctx context.Context, ids []groupID, stream func(*plan.Query, []*engine.Shard) error) (read int, _ error) {
	p, isLocal := s.opened[s.fragmentOf(ids[0])].(*localFragment)
	mayMove := s.n.network != nil
	tellsUnread := s.query.Input == nil && !engine.AsksForOne(s.query)
	if !isLocal || mayMove && !tellsUnread && !engine.NeedsAllShards(s.query) {
		return 0, nil
	}
	defer p.noteIndexes(ctx)
	for read < len(ids) && slices.Contains(p.of, ids[read]) {
		read++
	}
	q := s.query
	if s.left != q.Limit {
		q = new(*q)
		q.Limit = s.left
	}
	groups, shards := p.shardsOf(ids[:read])
	err := stream(q, shards)
	if unread, ok := errors.AsType[*engine.UnreadError](err); ok && mayMove && tellsUnread {
		if i := slices.Index(shards, unread.Shard); i >= 0 {
			return slices.Index(ids, groups[i].id), nil
		}
	}
	if mayMove && misrouted(err) {
		if engine.NeedsAllShards(q) {
			s.n.followerReads.pause(s.n)
			return 0, ErrNotAllGroups
		}
		return 0, s.lost(ctx, ids[0], err)
	}
	return read, explainClosed(err)
}

var errLimitReached = errors.New("the answer has all its rows")

// readGroup reads one group, wherever it is.
func (s *rowScan) readGroup(ctx context.Context, id groupID) error {
	err := s.scanGroup(ctx, id, s.left, func(p output) error {
		switch {
		case s.left < 0:
			return s.emit(p.record)
		case s.left == 0: // another node knows only the plan's limit
			return errLimitReached
		}
		cut := p.record.NewSlice(0, min(s.left, p.record.NumRows()))
		defer cut.Release()
		s.count(cut.NumRows())
		return s.emit(cut)
	})
	if err != nil && !errors.Is(err, errLimitReached) {
		return err
	}
	return s.endGroup()
}

// encodeQueue collects one record for each worker, encodes them in parallel, and passes them on in order.
type encodeQueue struct {
	ctx     context.Context
	n       *Node
	encode  func(arrow.Record) (encoded, error)
	use     func(encoded) error
	records []arrow.Record
}

func (e *encodeQueue) add(rec arrow.Record) error {
	rec.Retain()
	e.records = append(e.records, rec)
	if len(e.records) < e.n.cfg.Workers {
		return nil
	}
	return e.flush()
}

func (e *encodeQueue) flush() error {
	pieces := make([]encoded, len(e.records))
	err := e.n.pool.Each(e.ctx, len(e.records), func(_ context.Context, i int) (err error) {
		pieces[i], err = e.encode(e.records[i])
		return err
	})
	e.release()
	for i := 0; i < len(pieces) && err == nil; i++ {
		err = e.use(pieces[i])
	}
	return err
}

func (e *encodeQueue) release() {
	for _, rec := range e.records {
		rec.Release()
	}
	e.records = nil
}
