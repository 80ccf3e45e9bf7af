package groupby

import (
	"context"
	"sync"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/engine/exec/aggregate"
	"github.com/musterdb/muster/engine/exec/answer"
	"github.com/musterdb/muster/engine/exec/eval"
	"github.com/musterdb/muster/engine/exec/vector"
	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/engine/reserve"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/kernel"
)

// Groups answers a grouped statement with the shard's groups in records of aggregate.Schema. What emit keeps it
// must Retain; its error ends the evaluation and is returned.
func (p *Program) Groups(ctx context.Context, emit func(arrow.Record) error) error {
	table := aggregate.New(p.Query(), p.Budget())
	if err := p.GroupInto(ctx, table); err != nil {
		return err
	}
	return answer.Failure(table.Send(emit))
}

// GroupInto adds the shard's groups of a grouped statement to a table of the same plan, where those of other
// shards may be. It saves what records cost where the shards of one process are asked one after the other.
func (p *Program) GroupInto(ctx context.Context, t *aggregate.Table) error {
	g := p.grouper(ctx, t)
	defer g.close()
	return answer.Failure(g.run())
}

func (p *Program) grouper(ctx context.Context, t *aggregate.Table) *grouper {
	g := &grouper{ctx: ctx, prog: p, w: p.Worker(), table: t, result: t, scratch: scratches.Get().(*scratch)}
	t.ReserveFrom(reserve.From(ctx))
	g.lease.Account = reserve.From(ctx)
	g.newTerms()
	g.newFeeds()
	return g
}

// grouper is one run of a grouped statement over a shard.
type grouper struct {
	*scratch
	ctx  context.Context
	prog *Program
	w    *eval.Worker
	// result is the caller's table, and table is the one that rows are added to. They differ if that is a chunk table.
	result *aggregate.Table
	table  *aggregate.Table
	terms  []term
	feeds  []feed // of each total

	held   int64 // bytes beside the table that grow with the statement or the data
	cached int64 // bytes of the caches of codes, which can be forgotten
	lease  reserve.Lease

	speculation *Speculation  // that the run is a part of; may be nil
	speculative int64         // bytes that it needs for the run
	narrowed    *narrowedRows // nil: all rows that satisfy the condition are grouped

	unnested *unnested // nil unless a term is unnest
}

// scratch is the memory of a grouper that depends on no program. Each array has a place for each row of a source.
type scratch struct {
	list     []uint32 // of rows
	slots    []int32
	cells    []int32 // of an aggregate.Direct
	texts    []int32 // their numbers
	sparse   []int32 // of a codeCache
	results  []int32 // of a textFunction
	combined []uint16
	bytes    []uint8
	numbers  [][]int32   // by term
	bufs     []*codeBufs // the first bufsUsed are in use
	bufsUsed int
	key      []byte
	found    [slotStride]int32

	batch        aggregate.TextBatch
	batchNumbers [aggregate.ProbeBatch]int32
	text         column.TextBuffer

	// Of a Speculation, with a place for each code.
	weights []int64
	reader  column.TextReader
}

// scratches keeps the scratch of groupers that have ended.
var scratches = sync.Pool{New: func() any { return &scratch{} }}

// keptBuffers is for how many terms and coders the scratch is kept.
const keptBuffers = 8

// keptCodes is for how many codes the scratch is kept.
const keptCodes = 1 << 19

func (g *grouper) close() {
	g.w.Close()
	g.lease.Release()
	g.forgetCodes()
	for _, b := range g.bufs[:g.bufsUsed] {
		clear(b.strips[:cap(b.strips)]) // they alias the view's memory
	}
	if max(cap(g.weights), cap(g.list)) > keptCodes {
		g.weights = nil
		g.list = nil
	}
	if g.bufsUsed = 0; len(g.numbers) <= keptBuffers && len(g.bufs) <= keptBuffers {
		scratches.Put(g.scratch)
	}
}

// codeBufs returns the memory for one more coder.
func (s *scratch) codeBufs() *codeBufs {
	if s.bufsUsed == len(s.bufs) {
		s.bufs = append(s.bufs, &codeBufs{})
	}
	b := s.bufs[s.bufsUsed]
	s.bufsUsed, b.chunk = s.bufsUsed+1, -1
	return b
}

// hold reserves so many more bytes.
func (g *grouper) hold(bytes int) error {
	g.held += int64(bytes)
	if g.held > g.prog.Budget() {
		return g.w.Reserve(g.held) // which refuses them
	}
	return g.coverAll()
}

// cache reserves so many more bytes for a cache of codes.
func (g *grouper) cache(bytes int64) error {
	g.cached += bytes
	return g.coverAll()
}

func (g *grouper) coverAll() error { return g.lease.Cover(g.held + g.cached + g.speculative) }

// cacheBudget returns the bytes beyond which the caches of codes begin anew. They do not count against the budget of the groups.
func (g *grouper) cacheBudget() int64 { return max(g.prog.Budget()/4, 1<<20) }

// boundCaches has the caches begin anew if they have passed their budget. It is called between sources.
func (g *grouper) boundCaches() {
	if g.cached > g.cacheBudget() {
		g.forgetNumbers()
	}
}

func (g *grouper) run() error {
	if len(g.prog.terms) == 0 {
		if err := g.table.Seed(); err != nil {
			return err
		}
	}
	if d := g.newDense(); d != nil {
		return g.runDense(d)
	}
	if hasContactTerm(g.prog.Query()) {
		return g.runByContact()
	}
	return g.runHashed()
}

// eachMatch calls f with the rows to be grouped of each source that has some.
func (g *grouper) eachMatch(f func(s *eval.Source, rows []uint64) error) error {
	if g.narrowed != nil {
		return g.narrowed.each(g, f)
	}
	return g.w.EachSource(g.ctx, func(s *eval.Source, rows []uint64) (bool, error) { return false, f(s, rows) })
}

func (g *grouper) runDense(d *dense) error {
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
	return g.flushFeeds()
}

func (g *grouper) runHashed() error {
	if err := g.eachMatch(g.addHashed); err != nil {
		return err
	}
	return g.flushFeeds()
}

// flushFeeds hands to the table what the feeds still hold.
func (g *grouper) flushFeeds() error {
	for i := range g.feeds {
		if err := g.feeds[i].flush(g); err != nil {
			return err
		}
	}
	return nil
}

// selection is some rows of a source, as bits and as a list.
type selection struct {
	mask []uint64
	list []uint32
}

// selected returns the rows of a mask (nil: all), listed in buf.
func (g *grouper) selected(s *eval.Source, mask []uint64, buf *[]uint32) selection {
	mask = rowsOr(g.w, s, mask)
	return selection{mask, kernel.AppendRowsFrom(scan.Sized(buf, s.Len()+64)[:0], mask, 0)}
}

// split returns those of some of n rows that are valid (nil: all), and a mask of the others; nil if there are none.
// They lie on the worker's stack.
func (g *grouper) split(n int, rows selection, valid []uint64) (known selection, null []uint64) {
	if valid == nil || kernel.AndNotCount(rows.mask, valid[:len(rows.mask)]) == 0 {
		return rows, nil
	}
	some, null := g.w.Words(n), g.w.Words(n)
	copy(some, rows.mask)
	copy(null, rows.mask)
	kernel.And(some, valid[:len(some)])
	kernel.AndNot(null, some)
	list := vector.Buffer[uint32](&g.w.Scratch, len(rows.list)+64)
	return selection{some, kernel.AppendRowsFrom(list[:0], some, 0)}, null
}

// addHashed groups the rows of a source by the numbers of their values.
func (g *grouper) addHashed(s *eval.Source, mask []uint64) error {
	g.boundCaches()
	add := g.addNumbered
	if g.unnested != nil {
		add = g.addUnnested
	}
	if g.prog.sets == nil {
		return add(s, mask, 0)
	}
	return g.prog.sets.each(g.w, s, mask, func(set int, mask []uint64) error { return add(s, mask, set) })
}

// addNumbered adds rows to their groups. set is the one that they are in, if a term is sets.
func (g *grouper) addNumbered(s *eval.Source, mask []uint64, set int) error {
	defer g.w.Release(g.w.Mark())
	rows := g.selected(s, mask, &g.list)
	numbers, err := g.termNumbers(s.Len())
	if err != nil {
		return err
	}
	for i := range g.terms {
		if err := g.terms[i].number(g, s, rows, set, numbers[i]); err != nil {
			return err
		}
	}
	placed, err := g.place(s, rows, numbers)
	for i := 0; i < len(g.feeds) && err == nil; i++ {
		f, mark := &g.feeds[i], g.w.Mark()
		if err = f.begin(g, s, mask); err == nil {
			err = placed.addTo(f, g, s)
		}
		f.end(g)
		g.w.Release(mark)
	}
	return err
}

// termNumbers returns room for the numbers of n rows of each term.
func (g *grouper) termNumbers(n int) ([][]int32, error) {
	for len(g.numbers) < len(g.terms) {
		g.numbers = append(g.numbers, nil)
	}
	numbers := g.numbers[:len(g.terms)]
	for i := range numbers {
		if more := n - cap(numbers[i]); more > 0 {
			if err := g.hold(4 * more); err != nil {
				return nil, err
			}
			numbers[i] = make([]int32, n)
		}
		numbers[i] = numbers[i][:n]
	}
	return numbers, nil
}
