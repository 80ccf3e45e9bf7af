package groupby

import (
	"context"
	"iter"
	"sync"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/engine/exec/aggregate"
	"github.com/musterdb/muster/engine/exec/answer"
	"github.com/musterdb/muster/engine/exec/eval"
	"github.com/musterdb/muster/engine/exec/vector"
	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/engine/reserve"
	"github.com/musterdb/muster/query/fastpath"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/kernel"
)

// Groups runs the statement and emits the shard's groups as records of aggregate.Schema. emit must Retain a record to keep
// it. An error from emit stops the run and is returned.
func (p *Program) Groups(ctx context.Context, emit func(arrow.Record) error) error {
	table := aggregate.New(p.Query(), p.Budget())
	if err := p.GroupInto(ctx, table); err != nil {
		return err
	}
	return answer.Failure(table.Send(emit))
}

// GroupInto adds the shard's groups to a table of the same plan, which may already hold other shards' groups. Within one
// process this avoids serialising them.
func (p *Program) GroupInto(ctx context.Context, t *aggregate.Table) error {
	return p.GroupChunksInto(ctx, p.AllChunks, t)
}

// GroupChunksInto is GroupInto for some ascending chunks.
func (p *Program) GroupChunksInto(ctx context.Context, chunks iter.Seq[int], t *aggregate.Table) error {
	g := p.newGrouper(ctx, t)
	g.chunks = chunks
	defer g.close()
	return answer.Failure(g.run())
}

func (p *Program) newGrouper(ctx context.Context, t *aggregate.Table) *grouper {
	g := &grouper{ctx: ctx, prog: p, chunks: p.AllChunks, w: p.Worker(), table: t, result: t, scratch: scratches.Get().(*scratch)}
	t.ReserveFrom(reserve.From(ctx))
	g.lease.Account = reserve.From(ctx)
	g.newTerms()
	g.resetAggregateInputs()
	return g
}

// grouper is one run of a grouped statement over a shard.
type grouper struct {
	*scratch
	ctx  context.Context
	prog *Program
	w    *eval.Worker
	// chunks can be iterated only once, since other workers may be taking from the same ones.
	chunks iter.Seq[int]
	// result is the caller's table, and table is the one that rows are added to. They differ if that is a chunk table.
	result    *aggregate.Table
	table     *aggregate.Table
	terms     []term
	aggInputs []aggregateInput // of each aggregate

	held   int64 // bytes outside the table that count against the budget
	cached int64 // bytes of the code caches, which can be dropped
	lease  reserve.Lease

	speculation *Speculation   // nil unless the run is speculative
	speculative int64          // bytes reserved for the speculation's current step
	candidates  *candidateRows // nil means all rows that satisfy the condition are grouped

	unnested *unnested // nil unless a term is unnest
	repeats  vector.Repeats
}

// scratch holds the buffers that are reused between statements. Most are indexed by the row of a source.
type scratch struct {
	list     []uint32 // the selection vector
	slots    []int32
	texts    []int32 // ordinals of texts
	sparse   []int32 // of a codeCache
	results  []int32 // of a textFunction
	combined []uint16
	bytes    []uint8
	ordinals [][]int32   // by term
	bufs     []*codeBufs // the first bufsUsed are in use
	bufsUsed int
	key      []byte
	found    [slotBatch]int32

	batch         aggregate.TextBatch
	batchOrdinals [aggregate.ProbeBatch]int32
	text          column.TextBuffer
}

// scratches keeps the scratch of groupers that have ended.
var scratches = sync.Pool{New: func() any { return &scratch{} }}

// maxPooledBuffers is the most terms or encoders that a pooled scratch may have buffers for.
const maxPooledBuffers = 8

// maxPooledCodes is the largest array by code that a pooled scratch keeps.
const maxPooledCodes = 1 << 19

func (g *grouper) close() {
	g.w.Close()
	g.lease.Release()
	g.releaseCodeCaches()
	for _, b := range g.bufs[:g.bufsUsed] {
		clear(b.parts[:cap(b.parts)]) // they alias the view's memory
	}
	if cap(g.list) > maxPooledCodes {
		g.list = nil
	}
	g.bufsUsed = 0
	if len(g.ordinals) <= maxPooledBuffers && len(g.bufs) <= maxPooledBuffers {
		scratches.Put(g.scratch)
	}
}

// codeBufs returns the memory for one more encoder.
func (s *scratch) codeBufs() *codeBufs {
	if s.bufsUsed == len(s.bufs) {
		s.bufs = append(s.bufs, &codeBufs{})
	}
	b := s.bufs[s.bufsUsed]
	s.bufsUsed = s.bufsUsed + 1
	b.chunk = -1
	return b
}

// charge reserves bytes that count against the statement's budget.
func (g *grouper) charge(bytes int) error {
	g.held += int64(bytes)
	if g.held > g.prog.Budget() {
		return g.w.Reserve(g.held) // fails with the usual error for the memory limit
	}
	return g.updateLease()
}

// chargeCache reserves bytes for a code cache.
func (g *grouper) chargeCache(bytes int64) error {
	g.cached += bytes
	return g.updateLease()
}

func (g *grouper) updateLease() error { return g.lease.Cover(g.held + g.cached + g.speculative) }

// cacheBudget returns the size at which the code caches are dropped. It is separate from the budget for groups.
func (g *grouper) cacheBudget() int64 { return max(g.prog.Budget()/4, 1<<20) }

// boundCaches drops the caches if they exceed their budget. Call it only between sources.
func (g *grouper) boundCaches() {
	if g.cached > g.cacheBudget() {
		g.dropOrdinalCaches()
	}
}

// run chooses the grouping strategy and runs it.
func (g *grouper) run() error {
	if len(g.prog.terms) == 0 {
		if err := g.table.Seed(); err != nil {
			return err
		}
	}
	if d := g.newDense(); d != nil {
		return g.runDense(d)
	}
	if hasContactTerm(g.prog.Query()) && fastpath.On(fastpath.GroupsByChunk) {
		return g.runByContact()
	}
	return g.runHashed()
}

// eachMatch calls f with the rows to be grouped of each source that has some.
func (g *grouper) eachMatch(f func(s *eval.Source, rows []uint64) error) error {
	if g.candidates != nil {
		return g.candidates.each(g, f)
	}
	return g.w.EachSourceIn(g.ctx, g.chunks, func(s *eval.Source, rows []uint64) (bool, error) {
		defer g.w.Release(g.w.Mark())
		return false, f(s, g.withoutRepeats(s, rows))
	})
}

func (g *grouper) runDense(d *denseGrouper) error {
	err := g.eachMatch(func(s *eval.Source, rows []uint64) error {
		g.boundCaches()
		return d.add(s, rows)
	})
	if err != nil {
		return err
	}
	if err := d.flush(); err != nil {
		return err
	}
	return g.flushInputs()
}

func (g *grouper) runHashed() error {
	if err := g.eachMatch(g.addHashed); err != nil {
		return err
	}
	return g.flushInputs()
}

// flushInputs moves the buffered state of all aggregates to the table.
func (g *grouper) flushInputs() error {
	for i := range g.aggInputs {
		if err := g.aggInputs[i].flush(g); err != nil {
			return err
		}
	}
	return nil
}

// selection is a set of rows of a source, both as a bitmap and as a selection vector.
type selection struct {
	mask []uint64
	list []uint32
}

// selected returns the rows of a mask (nil selects all), listed in buf.
func (g *grouper) selected(s *eval.Source, mask []uint64, buf *[]uint32) selection {
	mask = rowsOrAll(g.w, s, mask)
	return selection{mask, kernel.AppendRowsFrom(scan.Sized(buf, s.Len()+64)[:0], mask, 0)}
}

// splitNulls divides rows by a validity bitmap of n rows. null is nil if no selected row is null. The results are allocated
// on the worker's stack.
func (g *grouper) splitNulls(n int, rows selection, valid []uint64) (nonNull selection, null []uint64) {
	if valid == nil || kernel.AndNotCount(rows.mask, valid[:len(rows.mask)]) == 0 {
		return rows, nil
	}
	subset := g.w.Words(n)
	null = g.w.Words(n)
	copy(subset, rows.mask)
	copy(null, rows.mask)
	kernel.And(subset, valid[:len(subset)])
	kernel.AndNot(null, subset)
	list := vector.Buffer[uint32](&g.w.Scratch, len(rows.list)+64)
	return selection{subset, kernel.AppendRowsFrom(list[:0], subset, 0)}, null
}

// addHashed adds the rows of a source by hash grouping.
func (g *grouper) addHashed(s *eval.Source, mask []uint64) error {
	g.boundCaches()
	add := g.addToGroups
	if g.unnested != nil {
		add = g.addUnnested
	}
	if g.prog.sets == nil {
		return add(s, mask, 0)
	}
	return g.prog.sets.each(g.w, s, mask, func(set int, mask []uint64) error { return add(s, mask, set) })
}

// addToGroups interns the terms, finds the slots and updates the aggregates. set is the rows' current set if a term is a
// plan.InSets.
func (g *grouper) addToGroups(s *eval.Source, mask []uint64, set int) error {
	defer g.w.Release(g.w.Mark())
	rows := g.selected(s, mask, &g.list)
	ordinals, err := g.ordinalBuffers(s.Len())
	if err != nil {
		return err
	}
	for i := range g.terms {
		if err := g.terms[i].intern(g, s, rows, set, ordinals[i]); err != nil {
			return err
		}
	}
	slots, err := g.table.Slots(scan.Sized(&g.slots, s.Len()), ordinals, rows.list)
	for i := 0; i < len(g.aggInputs) && err == nil; i++ {
		f := &g.aggInputs[i]
		mark := g.w.Mark()
		err = f.begin(g, s, mask)
		if err == nil {
			err = f.add(g, s, f.rowsToAdd(g, s, rows, slots), slots)
		}
		f.end(g)
		g.w.Release(mark)
	}
	return err
}

// ordinalBuffers returns a buffer of n ordinals for each term.
func (g *grouper) ordinalBuffers(n int) ([][]int32, error) {
	for len(g.ordinals) < len(g.terms) {
		g.ordinals = append(g.ordinals, nil)
	}
	ordinals := g.ordinals[:len(g.terms)]
	for i := range ordinals {
		if more := n - cap(ordinals[i]); more > 0 {
			if err := g.charge(4 * more); err != nil {
				return nil, err
			}
			ordinals[i] = make([]int32, n)
		}
		ordinals[i] = ordinals[i][:n]
	}
	return ordinals, nil
}
