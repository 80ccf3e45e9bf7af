package engine

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/engine/exec/aggregate"
	"github.com/musterdb/muster/engine/exec/answer"
	"github.com/musterdb/muster/engine/exec/cache"
	"github.com/musterdb/muster/engine/exec/eval"
	"github.com/musterdb/muster/engine/exec/operator"
	"github.com/musterdb/muster/engine/reserve"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/schema"
)

// Plans whose rows come from a shipped subtree of operators (plan.Query.Input). All its scans of one shard read the same pin.

// groupSubtree is GroupTable of such a plan.
func groupSubtree(ctx context.Context, pool *Pool, shards []*Shard, q *plan.Query, sch *schema.Schema) (*aggregate.Table, error) {
	f, err := operator.NewFragment(ctx, q)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	tables := groupTables{newTable: func() *aggregate.Table { return aggregate.New(q, answer.GroupBudgetOf(q)) }}
	if NeedsAllShards(q) {
		return groupByKey(ctx, pool, shards, f, sch, &tables)
	}
	open := func(_ *plan.Query, sch *schema.Schema, v *storage.View, _ eval.Known, leaves *cache.Set) (*operator.ShardScans, error) {
		return f.Open(sch, v, leaves)
	}
	a := asked[*operator.ShardScans]{q, sch, open}
	// The workers share one budget, so a caller whose memory is limited gets no more of them than there are shards.
	workers := pool.workers
	if answer.GroupBudgetOf(q) < answer.DefaultGroupBudget {
		workers = 1
	}
	tasks := splitShards(shards, q, workers)
	defer tasks.release()
	for some := range slices.Chunk(tasks, f.Parallelism()) {
		err := tables.fill(ctx, pool, len(some), func(ctx context.Context, i int, table *aggregate.Table) error {
			return a.pinnedTask(some[i], func(scans *operator.ShardScans) error { return some[i].groupRanges(ctx, f, scans, table) })
		})
		if err != nil {
			return nil, err
		}
	}
	return tables.join(ctx, pool)
}

func (t shardTask) groupRanges(ctx context.Context, f *operator.Fragment, scans *operator.ShardScans, table *aggregate.Table) error {
	for chunk := range t.chunks(scans.Chunks()) {
		ranges, err := scans.Ranges(ctx, chunk)
		for i := 0; err == nil && i < len(ranges); i++ {
			err = f.GroupInto(ctx, ranges[i], table)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// subtreeStream is Records of such a plan. The workers run as many ranges at once as they are, and the caller's goroutine then hands out
// their records in order. So no worker waits for a slow reader.
type subtreeStream struct {
	ctx      context.Context
	pool     *Pool
	fragment *operator.Fragment
	workers  int
	use      func(arrow.Record) error
}

func streamSubtree(ctx context.Context, pool *Pool, shards []*Shard, q *plan.Query, sch *schema.Schema, use func(arrow.Record) error) error {
	f, err := operator.NewFragment(ctx, q)
	if err != nil {
		return err
	}
	defer f.Close()
	s := &subtreeStream{ctx: ctx, pool: pool, fragment: f, workers: min(pool.workers, f.Parallelism()), use: use}
	if NeedsAllShards(q) {
		return withKeyRanges(ctx, pool, shards, f, sch, s.streamAll)
	}
	for some := range slices.Chunk(shards, s.workers) {
		if err := s.streamShards(some, sch); err != nil {
			return err
		}
	}
	return nil
}

func (s *subtreeStream) streamShards(shards []*Shard, sch *schema.Schema) error {
	type chunk struct {
		scans  *operator.ShardScans
		number int
	}
	var chunks []chunk
	for _, shard := range shards {
		pin, err := shard.pinForStatement()
		if err != nil {
			return err
		}
		defer pin.Release()
		scans, err := s.fragment.Open(sch, pin.View(), pin.leaves)
		if err != nil {
			return err
		}
		for number := range scans.Chunks() {
			chunks = append(chunks, chunk{scans, number})
		}
	}
	for some := range slices.Chunk(chunks, s.workers) {
		ranges := make([][]operator.Range, len(some))
		err := s.pool.Each(s.ctx, len(some), func(ctx context.Context, i int) (err error) {
			ranges[i], err = some[i].scans.Ranges(ctx, some[i].number)
			return err
		})
		if err != nil {
			return err
		}
		if err := s.streamAll(slices.Concat(ranges...)); err != nil {
			return err
		}
	}
	return nil
}

func (s *subtreeStream) streamAll(ranges []operator.Range) error {
	for together := range slices.Chunk(ranges, s.workers) {
		if err := s.streamRanges(together); err != nil {
			return err
		}
	}
	return nil
}

// maxBufferedRecords bounds what a worker keeps of one range. Each record has at most answer.MaxBatchBytes.
const maxBufferedRecords = 16

var errBufferFull = errors.New("the rows of a range do not fit into its buffer")

func (s *subtreeStream) streamRanges(ranges []operator.Range) error {
	records := make([][]arrow.Record, len(ranges))
	failed := make([]error, len(ranges))
	isFull := make([]bool, len(ranges)) // the operators reword errBufferFull
	leases := slices.Repeat([]reserve.Lease{{Account: reserve.From(s.ctx)}}, len(ranges))
	defer func() {
		for i := range leases {
			leases[i].Release()
		}
	}()
	err := s.pool.Each(s.ctx, len(ranges), func(ctx context.Context, i int) error {
		failed[i] = s.fragment.Records(ctx, ranges[i], func(rec arrow.Record) error {
			if len(records[i]) == maxBufferedRecords || leases[i].Cover(int64(len(records[i]))*answer.MaxBatchBytes) != nil {
				isFull[i] = true
				return errBufferFull
			}
			rec.Retain() // its memory is the collector's
			records[i] = append(records[i], rec)
			return nil
		})
		return nil
	})
	for i := 0; err == nil && i < len(ranges); i++ {
		// A join may multiply rows without bounds. Such a range is run again here, at the pace of the reader.
		if isFull[i] {
			records[i] = nil
			leases[i].Release()
			failed[i] = s.fragment.Records(s.ctx, ranges[i], s.use)
		}
		for k := 0; err == nil && k < len(records[i]); k++ {
			err = s.use(records[i][k])
		}
		err = cmp.Or(err, failed[i])
	}
	return err
}
