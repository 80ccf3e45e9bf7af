package operator

import (
	"context"
	"errors"
	"math"
	"slices"

	"github.com/musterdb/muster/engine/exec/answer"
	"github.com/musterdb/muster/engine/exec/eval"
	"github.com/musterdb/muster/engine/exec/vector"
	"github.com/musterdb/muster/engine/internal/nodecodes"
	"github.com/musterdb/muster/engine/internal/recycle"
	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/relational"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// A relational.KeyedSubtree runs once for each range of its key. The ranges are made in these steps:
//
//  1. The conditions of all scans are evaluated in all shards.
//  2. Each row gets a bucket by its key (keybuckets.go): by its code if the key is a stored text, and else by a hash.
//  3. The buckets are counted, and cut into ranges that fit the budget.
//
// Invariants:
//
//   - Rows with equal keys have the same bucket, in all scans and shards. Null has bucket 0.
//   - One range of all rows is always right. It is taken where buckets cannot be made, or would not pay.
//   - A range hands out its rows in the order of an ordinary scan.

// Workers is what KeyRanges needs of the engine.
type Workers struct {
	Count int
	// Each runs tasks side by side, and returns the first error.
	Each func(ctx context.Context, tasks int, run func(ctx context.Context, task int) error) error
	// NodeCodes returns maps of some dictionaries that cover the shards' views, as nodecodes.Store.Update does.
	NodeCodes func([]*column.Dict) ([]*nodecodes.Map, error)
}

// keyedScans has the matching rows of all shards.
type keyedScans struct {
	fragment *Fragment
	scans    []*relational.Scan
	shards   []*ShardScans
	chunks   []*chunkScans // those with rows, in order
	rows     map[*relational.Scan]int
	total    int
	// sourceRows counts all rows of the sources that have matches.
	sourceRows int

	isWhole  bool // there is one range, and no row has a bucket
	hasNulls map[*relational.Scan]bool
	codes    *codeBuckets // nil unless the buckets go by codes
	buckets  []uint16     // of all sources
}

// bucketSpan is some neighbouring buckets. The zero value has none.
type bucketSpan struct{ first, end int32 }

func (s bucketSpan) overlaps(r Range) bool { return s.first <= int32(r.last) && int32(r.first) < s.end }

// KeyRanges returns the ranges of a fragment whose input is a relational.KeyedSubtree. shards has all that it reads.
func (f *Fragment) KeyRanges(ctx context.Context, shards []*ShardScans, workers Workers) ([]Range, error) {
	k := &keyedScans{fragment: f, shards: shards, scans: relational.Leaves[*relational.Scan](f.subtree.Root), rows: map[*relational.Scan]int{}}
	f.keyed = k
	if err := k.match(ctx, workers); err != nil || k.total == 0 {
		return nil, err
	}
	if k.bucketsPay() {
		if ranges, err := k.divide(ctx, workers); !errors.Is(err, errNoBuckets) {
			return ranges, err
		}
	}
	k.isWhole = true
	return []Range{{keyed: k, last: math.MaxUint16, rows: k.total}}, nil
}

// bucketBytes is taken for each row of a source that has matches, also for those that do not match.
const bucketBytes = 2

// bucketsPay is false where few of the rows match. These then take less memory and time than the buckets of all.
func (k *keyedScans) bucketsPay() bool {
	const rowsPerMatch, shareOfBudget = 8, 4
	f := k.fragment
	return k.sourceRows <= rowsPerMatch*k.total || k.total > f.rangeRows && bucketBytes*int64(k.sourceRows) <= f.memory.budget/shareOfBudget
}

// divide returns ranges by codes or by hashes, or errNoBuckets.
func (k *keyedScans) divide(ctx context.Context, workers Workers) ([]Range, error) {
	k.codes = newCodeBuckets(k, workers)
	if k.codes != nil {
		if ranges, err := k.rangesBy(ctx, workers, k.codes, k.codes.starts); !errors.Is(err, errNoBuckets) {
			return ranges, err
		}
		k.codes = nil
	}
	// To hash a text costs about as much as to group by it.
	if k.total <= k.fragment.rangeRows && (k.keyType().Kind == schema.KindText || workers.Count == 1) {
		return nil, errNoBuckets
	}
	hashed := hashBuckets{k.keyType(), k.bucketCount()}
	return k.rangesBy(ctx, workers, hashed, []int{0, hashed.count})
}

// rangesBy makes the buckets in one way, and cuts them. starts has the buckets at which a range must begin, and last the number of all.
func (k *keyedScans) rangesBy(ctx context.Context, workers Workers, by bucketer, starts []int) (ranges []Range, _ error) {
	if err := k.fillBuckets(ctx, workers, by); err != nil {
		return nil, err
	}
	// Each range goes through the blocks of its shards, so they are no smaller than the memory and the workers demand.
	maxRows := min(k.fragment.rangeRows, k.total/workers.Count+k.total/16+1)
	err := workers.Each(ctx, 1, func(context.Context, int) error {
		ranges = k.cut(starts, maxRows)
		return nil
	})
	return ranges, err
}

func (k *keyedScans) keyType() plan.Type { return k.fragment.scans[k.scans[0]].Items[0].X.Type() }

// bucketCount returns about how many buckets the rows should have. Small inputs take few, since all are counted.
func (k *keyedScans) bucketCount() int {
	const leastBuckets, rowsPerBucket = 256, 64
	return min(max(k.total/rowsPerBucket, leastBuckets), kernel.Rows)
}

// match evaluates the conditions, and numbers the rows.
func (k *keyedScans) match(ctx context.Context, workers Workers) error {
	var all []*chunkScans
	for _, shard := range k.shards {
		for number := range shard.Chunks() {
			all = append(all, &chunkScans{shard: shard, number: number})
		}
	}
	err := workers.Each(ctx, len(all), func(ctx context.Context, i int) (err error) {
		all[i], err = all[i].shard.match(ctx, all[i].number)
		return err
	})
	if err != nil {
		return err
	}
	k.chunks = slices.DeleteFunc(all, func(chunk *chunkScans) bool { return chunk.total == 0 })
	var position int64
	for _, op := range k.scans {
		for _, chunk := range k.chunks {
			k.rows[op] += chunk.rows[op]
			for i := range chunk.matching[op] {
				source := &chunk.matching[op][i]
				source.firstPosition = position
				position += int64(len(source.buckets))
			}
		}
		k.total += k.rows[op]
	}
	k.eachMatching(func(_ *relational.Scan, source *matchingRows) { k.sourceRows += len(source.buckets) })
	return nil
}

// eachMatching calls use for each source that has matching rows.
func (k *keyedScans) eachMatching(use func(*relational.Scan, *matchingRows)) {
	for _, chunk := range k.chunks {
		for _, op := range k.scans {
			for i := range chunk.matching[op] {
				if source := &chunk.matching[op][i]; source.rows != nil {
					use(op, source)
				}
			}
		}
	}
}

// errNoBuckets says that some key is not of the form that a way to make buckets needs, or that there is no memory for them.
var errNoBuckets = errors.New("the keys cannot be put into buckets in this way")

// bucketer sets the buckets and the spans of a source, by the keys of its rows that are not null.
type bucketer interface {
	fill(scratch *vector.Scratch, source *matchingRows, keys *vector.Vector) error
}

// fillBuckets gives each row its bucket.
func (k *keyedScans) fillBuckets(ctx context.Context, workers Workers, by bucketer) error {
	if err := k.allocateBuckets(); err != nil {
		return err
	}
	err := workers.Each(ctx, len(k.chunks), func(ctx context.Context, i int) error {
		chunk := k.chunks[i]
		for _, op := range k.scans {
			p := chunk.shard.programs[op]
			err := p.eachSource(ctx, chunk.number, func(w *eval.Worker, c *eval.SourceCursor, i int) error {
				return fillSource(w, &chunk.matching[op][i], by, func(rows []uint64) (*vector.Vector, error) { return chunk.keysOf(p, w, c.Source(), rows) })
			})
			if err != nil {
				return err
			}
		}
		return nil
	})
	if errors.Is(err, errNoBuckets) {
		return err
	}
	k.hasNulls = map[*relational.Scan]bool{}
	k.eachMatching(func(op *relational.Scan, source *matchingRows) { k.hasNulls[op] = k.hasNulls[op] || source.hasNulls })
	return answer.Failure(err)
}

func (k *keyedScans) allocateBuckets() error {
	if k.buckets != nil {
		return nil
	}
	if k.fragment.memory.Reserve(bucketBytes*int64(k.sourceRows)) != nil {
		return errNoBuckets
	}
	k.buckets = recycle.Dirty[uint16](k.sourceRows)
	rest := k.buckets
	k.eachMatching(func(_ *relational.Scan, source *matchingRows) {
		source.buckets, rest = rest[:len(source.buckets)], rest[len(source.buckets):]
	})
	return nil
}

// keysOf returns the keys of some rows of a source. A key that needs more than a vector, or fails, is left to the operators.
func (c *chunkScans) keysOf(p *scanProgram, w *eval.Worker, source *eval.Source, rows []uint64) (*vector.Vector, error) {
	if p.items[0].IsID {
		return c.ids.vectorOf(&w.Scratch, contactsOf(source)), nil
	}
	if p.vectors[0] == nil {
		return nil, errNoBuckets
	}
	keys, err := p.vectors[0].Read(w, source, rows)
	if keys == nil || err != nil {
		return nil, errNoBuckets
	}
	return keys, nil
}

func fillSource(w *eval.Worker, source *matchingRows, by bucketer, readKeys func(rows []uint64) (*vector.Vector, error)) error {
	if source.rows == nil {
		return nil
	}
	keys, err := readKeys(source.rows)
	if err != nil {
		return err
	}
	source.shared, source.local = bucketSpan{}, bucketSpan{}
	nulls := append(w.Words(len(source.buckets))[:0], source.rows...)
	if keys.Kind != schema.KindNull {
		if err := by.fill(&w.Scratch, source, keys); err != nil {
			return err
		}
		if keys.Valid == nil {
			return nil
		}
		kernel.AndNot(nulls, keys.Valid)
	}
	for row := range scan.RowsOf(nulls) {
		source.buckets[row] = 0
		source.hasNulls = true
	}
	if source.hasNulls {
		source.shared = bucketSpan{0, max(source.shared.end, 1)}
	}
	return nil
}

// cut counts the rows of each bucket, and returns the ranges that have any.
func (k *keyedScans) cut(starts []int, maxRows int) (ranges []Range) {
	counts := recycle.Dirty[uint32](kernel.Rows)
	defer recycle.Free(&counts)
	totals := make([]int, starts[len(starts)-1])
	clear(counts[:len(totals)])
	k.eachMatching(func(_ *relational.Scan, source *matchingRows) {
		kernel.Count32Sel((*[kernel.Rows]uint32)(counts), source.buckets, source.rows)
	})
	for bucket := range totals {
		totals[bucket] = int(counts[bucket])
	}
	for i, first := range starts[:len(starts)-1] {
		if end := starts[i+1]; first < end {
			all := Range{keyed: k, first: uint16(first), last: uint16(end - 1)}
			ranges = append(ranges, all.cutBy(totals[first:end], maxRows)...)
		}
	}
	return slices.DeleteFunc(ranges, func(r Range) bool { return r.rows == 0 })
}

// chunksOf returns the chunks that may have rows of a range.
func (k *keyedScans) chunksOf(r Range) []*chunkScans {
	if k.codes == nil || k.codes.isShared(r) {
		return k.chunks
	}
	shard := k.codes.shardOf(r)
	first := slices.IndexFunc(k.chunks, func(chunk *chunkScans) bool { return chunk.shard == shard })
	end := first
	for end < len(k.chunks) && k.chunks[end].shard == shard {
		end++
	}
	return k.chunks[first:end]
}

// complete gives a batch of a source the positions of its rows. In a range of shared keys it also replaces their codes by node codes.
func (k *keyedScans) complete(e *execution, at Range, b batch, rows []uint32, firstPosition int64) {
	positions := vector.Buffer[int64](&e.scratch, len(rows))
	for i, row := range rows {
		positions[i] = firstPosition + int64(row)
	}
	b.columns[len(b.columns)-1] = values{vector: e.scratch.OfInts(schema.KindInt, positions, nil, positions[0], positions[len(rows)-1])}
	if k.codes != nil && k.codes.isShared(at) {
		b.columns[0] = k.codes.toNodeCodes(e, b.columns[0])
	}
}

// free may be called for nil.
func (k *keyedScans) free() {
	if k != nil {
		recycle.Free(&k.buckets)
	}
}
