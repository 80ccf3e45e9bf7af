package operator

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/musterdb/muster/engine/exec/answer"
	"github.com/musterdb/muster/engine/exec/cache"
	"github.com/musterdb/muster/engine/exec/eval"
	"github.com/musterdb/muster/engine/exec/vector"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/relational"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// ShardScans is the scans of a Fragment, compiled for one shard's view and valid as long as that.
type ShardScans struct {
	fragment *Fragment
	view     *storage.View
	programs map[*relational.Scan]*scanProgram
}

type scanProgram struct {
	*eval.Program
	items   []eval.Expr
	vectors []*eval.Values // by item; nil where it has no vector path
}

// Open compiles the scans for a shard. Arguments and errors are those of eval.CompileWithCache.
func (f *Fragment) Open(sch *schema.Schema, view *storage.View, leaves *cache.Set) (*ShardScans, error) {
	s := &ShardScans{fragment: f, view: view, programs: map[*relational.Scan]*scanProgram{}}
	for scan, q := range f.scans {
		p, err := eval.Build(f.commons[scan], q, sch, view, nil, leaves, func(builder *eval.Builder) (*scanProgram, error) {
			return compileScan(builder, len(scan.Columns))
		})
		if err != nil {
			return nil, err
		}
		s.programs[scan] = p
	}
	return s, nil
}

func compileScan(builder *eval.Builder, columns int) (_ *scanProgram, err error) {
	q := builder.Query()
	p := &scanProgram{items: make([]eval.Expr, columns), vectors: make([]*eval.Values, columns)}
	computed := 0
	for i := range p.items {
		p.items[i], err = builder.Expr(q.Items[i].X)
		if p.items[i].Stored == nil {
			computed++
		}
		if err == nil && !p.items[i].IsID && (p.items[i].Stored != nil || computed <= maxComputedVectors) {
			p.vectors[i], err = builder.Values(q.Items[i].X)
		}
		if err != nil {
			return nil, answer.Failure(err)
		}
	}
	p.Program = builder.Finish()
	return p, nil
}

// maxComputedVectors bounds the items of a scan that are computed for a whole chunk at once, which takes up to a megabyte for each.
const maxComputedVectors = 32

// Chunks returns the number of the shard's chunks.
func (s *ShardScans) Chunks() int { return s.view.Chunks() }

// MayTakeLong says that operators must not run under the latch of a shard.
func (s *ShardScans) MayTakeLong() bool { return true }

// chunkScans has the rows of one chunk that satisfy the condition of each scan.
type chunkScans struct {
	shard    *ShardScans
	number   int
	ids      *contactIDs
	matching map[*relational.Scan][]matchingRows // by source
	rows     map[*relational.Scan]int            // how many these are
	total    int                                 // of all scans together
}

// matchingRows is those of one source.
type matchingRows struct {
	buckets []uint16 // of all its rows: their contacts, or what keyedScans makes of their keys
	rows    []uint64 // nil if none matches
	// Under a key, these bound the buckets of the keys that may be in other shards too, and of all others.
	shared, local bucketSpan
	hasNulls      bool  // among the keys
	firstPosition int64 // see relational.KeyedSubtree
}

// Range is some neighbouring buckets, from first to last: contacts of one chunk, or keys of all chunks.
type Range struct {
	chunk       *chunkScans // nil under a key
	keyed       *keyedScans // nil by contact
	first, last uint16
	rows        int // of all scans together
}

func (r Range) len() int { return int(r.last-r.first) + 1 }

// chunks returns those that may have rows of the range.
func (r Range) chunks() []*chunkScans {
	if r.keyed != nil {
		return r.keyed.chunksOf(r)
	}
	return []*chunkScans{r.chunk}
}

// rowsOfAll returns the rows of a scan in this range and those that were cut with it.
func (r Range) rowsOfAll(op *relational.Scan) int {
	if r.keyed != nil {
		return r.keyed.rows[op]
	}
	return r.chunk.rows[op]
}

// mayHave is false for a source that has no row of the range.
func (r Range) mayHave(source matchingRows) bool {
	return source.rows != nil && (r.keyed == nil || r.keyed.isWhole || source.shared.overlaps(r) || source.local.overlaps(r))
}

// countRows sets how many rows each contact of the range has in a scan.
func (r Range) countRows(op *relational.Scan, counts *[kernel.Rows]uint32) {
	clear(counts[r.first:][:r.len()])
	var rows []uint64
	for _, source := range r.chunk.matching[op] {
		if source.rows != nil {
			rows = slices.Grow(rows[:0], len(source.rows))[:len(source.rows)]
			kernel.Count32Sel(counts, source.buckets, r.rowsOf(source, rows))
		}
	}
}

// rowsOf returns those of the rows of a source that are in the range, maybe in room. They are read only.
func (r Range) rowsOf(source matchingRows, room []uint64) []uint64 {
	if r.keyed != nil && r.keyed.isWhole || r.keyed == nil && r.len() == r.chunk.shard.view.ChunkLen(r.chunk.number) {
		return source.rows
	}
	kernel.Range16(room, source.buckets, r.first, r.last)
	kernel.And(room, source.rows)
	return room
}

// match evaluates the conditions of the scans over a chunk.
func (s *ShardScans) match(ctx context.Context, number int) (*chunkScans, error) {
	chunk := &chunkScans{shard: s, number: number, matching: map[*relational.Scan][]matchingRows{}, rows: map[*relational.Scan]int{}}
	for scan, p := range s.programs {
		err := p.eachSource(ctx, number, func(_ *eval.Worker, c *eval.SourceCursor, _ int) error {
			rows, err := c.Matching()
			count := kernel.Count(rows)
			if count == 0 {
				rows = nil
			}
			chunk.total += count
			chunk.rows[scan] += count
			chunk.matching[scan] = append(chunk.matching[scan], matchingRows{buckets: contactsOf(c.Source()), rows: slices.Clone(rows)})
			return err
		})
		if err != nil {
			return nil, answer.Failure(err)
		}
	}
	if chunk.total > 0 {
		chunk.ids = &contactIDs{new(vector.Scratch).OfIDs(s.view.IDColumn(number), s.view.ChunkLen(number)).Dict}
	}
	return chunk, nil
}

// Ranges cuts the matching rows of a chunk into ranges of contacts with about equally many.
func (s *ShardScans) Ranges(ctx context.Context, number int) ([]Range, error) {
	chunk, err := s.match(ctx, number)
	if err != nil || chunk.total == 0 {
		return nil, err
	}
	all := Range{chunk: chunk, last: uint16(s.view.ChunkLen(number) - 1), rows: chunk.total}
	if all.rows <= s.fragment.rangeRows {
		return []Range{all}, nil
	}
	return all.cut(s.fragment.rangeRows), nil
}

// cut divides the range of a whole chunk.
func (r Range) cut(maxRows int) []Range {
	totals, counts := make([]int, r.len()), new([kernel.Rows]uint32)
	for op := range r.chunk.matching {
		r.countRows(op, counts)
		for contact := range totals {
			totals[contact] += int(counts[contact])
		}
	}
	return r.cutBy(totals, maxRows)
}

// cutBy divides a range, given the rows of each of its buckets.
func (r Range) cutBy(counts []int, maxRows int) []Range {
	ranges := []Range{r}
	rows := 0
	for i, count := range counts {
		if rows > 0 && count > 0 && rows+count > maxRows {
			next := r
			next.first += uint16(i)
			ranges[len(ranges)-1].last = next.first - 1
			ranges = append(ranges, next)
			rows = 0
		}
		rows += count
		ranges[len(ranges)-1].rows = rows
	}
	return ranges
}

// eachSource calls use for the contacts of a chunk, or for each of its blocks of events, which are numbered from 0.
func (p *scanProgram) eachSource(ctx context.Context, chunk int, use func(w *eval.Worker, c *eval.SourceCursor, i int) error) error {
	if chunk >= p.Chunks() {
		return nil
	}
	w := p.Worker()
	defer w.Close()
	if err := w.Begin(ctx); err != nil {
		return err
	}
	for c, i := w.Sources(chunk), 0; c.Next(); i++ {
		mark := w.Mark()
		err := use(w, c, i)
		w.Release(mark)
		if err := cmp.Or(err, w.Check()); err != nil {
			return err
		}
	}
	return nil
}

var chunkRows = func() (rows [kernel.Rows]uint16) {
	for i := range rows {
		rows[i] = uint16(i)
	}
	return rows
}()

// contactsOf returns the contact of each row of a source.
func contactsOf(s *eval.Source) []uint16 {
	if s.IsBlock() {
		return s.Block().Rows()
	}
	return chunkRows[:s.Len()]
}

// scanRange produces the rows of a Scan in the range at hand, in their stored order.
func (e *execution) scanRange(op *relational.Scan) producer {
	r := &sourceReader{e: e, types: typesOf(e.refs(op.Columns)), whole: make([]*vector.Vector, len(op.Columns))}
	return func(next consumer) error {
		for _, chunk := range e.shard.contacts.chunks() {
			if err := r.produceChunk(chunk, op, next); err != nil {
				return err
			}
		}
		return nil
	}
}

func (r *sourceReader) produceChunk(chunk *chunkScans, op *relational.Scan, next consumer) error {
	at, matching := r.e.shard.contacts, chunk.matching[op]
	if !slices.ContainsFunc(matching, at.mayHave) {
		return nil
	}
	r.chunk = chunk
	r.scanProgram = chunk.shard.programs[op]
	return r.eachSource(r.e.ctx, chunk.number, func(w *eval.Worker, c *eval.SourceCursor, i int) error {
		if !at.mayHave(matching[i]) {
			return nil
		}
		r.worker = w
		r.source = c.Source()
		r.firstPosition = matching[i].firstPosition
		return r.produce(at.rowsOf(matching[i], w.Words(r.source.Len())), next)
	})
}

// sourceReader makes batches of the rows of a source. Stored values are not copied unless some rows are left out.
type sourceReader struct {
	*scanProgram
	e             *execution
	types         []plan.Type
	chunk         *chunkScans
	firstPosition int64 // of the source
	worker        *eval.Worker
	source        *eval.Source
	whole         []*vector.Vector // by item: its values for the source; nil if they are read for each batch
	lines         eval.Timelines
	columns       []values
	stretches     []vector.Stretch // of the batch at hand
}

func (r *sourceReader) produce(rows []uint64, next consumer) error {
	e := r.e
	count := kernel.Count(rows)
	if count == 0 {
		return nil
	}
	defer e.release(e.mark())
	r.lines = nil
	defer func() { r.worker.Free(r.lines) }()
	for i := range r.items {
		if err := r.readWhole(i, rows, count); err != nil {
			return answer.Failure(err)
		}
	}
	list := allRows[:min(count, len(allRows))]
	if len(list) < r.source.Len() {
		list = kernel.AppendRowsFrom(e.rowList(count), rows, 0)
	}
	for len(list) > 0 {
		mark := e.mark()
		b, err := r.batchOf(list[:min(len(list), e.batchRows)])
		if b.rows > 0 {
			err = cmp.Or(next(b), err, e.ctx.Err())
		}
		e.release(mark)
		if err != nil {
			return err
		}
		list = list[b.rows:]
	}
	return nil
}

// readWhole sets whole[i] for so many rows, or gathers what the item needs to be evaluated row by row.
func (r *sourceReader) readWhole(i int, rows []uint64, count int) (err error) {
	w, item, t := r.worker, &r.items[i], r.types[i]
	var v *vector.Vector
	switch {
	case item.IsID:
		v = r.chunk.ids.vectorOf(&w.Scratch, contactsOf(r.source))
	case item.IsTime && 4*count < r.source.Len(): // decoding all times would cost more than decoding these one by one
	case r.vectors[i] != nil:
		v, err = r.vectors[i].Read(w, r.source, rows)
	}
	if v != nil && v.Den != nil && !t.Quotient {
		v = w.Round(w.Restrict(v, rows), int(answer.ScaleOf(t)))
	}
	r.whole[i] = v
	if v == nil && err == nil {
		r.lines, err = w.AppendTimelines(r.lines, item, r.source, rows)
	}
	return err
}

// batchOf returns the first of some rows, as many as expression.evaluate would.
func (r *sourceReader) batchOf(rows []uint32) (_ batch, failed error) {
	e := r.e
	b := batch{len(rows), r.columns[:0]}
	var hasFewGaps bool
	r.stretches, hasFewGaps = vector.AppendStretches(r.stretches[:0], rows)
	for i, whole := range r.whole {
		var v values
		switch {
		case whole != nil && hasFewGaps:
			v.vector = e.scratch.TakeStretches(whole, r.stretches)
		case whole != nil:
			v.vector = vector.Take(&e.scratch, whole, rows[:b.rows])
		case r.items[i].IsTime:
			v = e.ofWords(r.types[i], r.source.Block().TimesAt(vector.Buffer[int64](&e.scratch, b.rows), rows[:b.rows]), nil)
		default:
			collected, count, err := e.collect(r.types[i], b.rows, func(k int) (scalar.Value, error) { return r.valueOf(i, rows[k]) })
			if count == 0 {
				return batch{}, err
			}
			if count < b.rows {
				b = e.slice(b, 0, count)
				r.stretches, hasFewGaps = vector.AppendStretches(r.stretches[:0], rows[:count])
				failed = err
			}
			v = collected
		}
		b.columns = append(b.columns, v)
	}
	if at := e.shard.contacts; at.keyed != nil {
		at.keyed.complete(e, at, b, rows[:b.rows], r.firstPosition)
	}
	r.columns = b.columns
	return b, failed
}

func (r *sourceReader) valueOf(item int, number uint32) (scalar.Value, error) {
	row := r.worker.Row(r.lines)
	row.MoveTo(r.source, int(number))
	v, err := r.items[item].Scalar.Value(&row)
	if err == nil && !r.types[item].Quotient {
		v, err = answer.CellOf(v, r.types[item])
	}
	// The texts may lie in the view or in the worker, and a total may keep them longer.
	v.S = strings.Clone(v.S)
	v.Set = slices.Clone(v.Set)
	for i, element := range v.Set {
		v.Set[i] = strings.Clone(element)
	}
	return v, cmp.Or(answer.Failure(err), r.worker.Check())
}
