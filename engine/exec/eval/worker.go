package eval

import (
	"context"
	"slices"
	"sync"

	"github.com/musterdb/muster/engine/exec/answer"
	"github.com/musterdb/muster/engine/exec/vector"
	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/engine/reserve"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/kernel"
)

// Worker evaluates one program in one goroutine. Its scratch memory is kept from chunk to chunk, and after
// Close from program to program, so that nothing is allocated per chunk.
type Worker struct {
	*scratch
	prog *Program
	view *storage.View
	ctx  context.Context
	done <-chan struct{} // of ctx

	memo  []memo
	steps uint
	used  int64         // bytes that timelines and the like hold now
	held  int64         // bytes of indexes, which outlast the terms that have made them
	lease reserve.Lease // for the most that they have held

	indexes map[*indexed]*chunkIndex

	testedAhead map[*scan.DictFilter]int // the last chunk, plus 1

	found [4]int64 // chunks by cache.Source
}

// scratch is the memory of a worker that depends on no program.
type scratch struct {
	vector.Scratch
	over SourceCursor
	root Source

	accs  []*accumulators // used as a stack
	deep  int
	srcs  []*Source // likewise
	srcAt int
	leaf  column.Chunk // the property that a leaf looks at
	term  column.Chunk // the property that a sum adds
	props propCell
	texts column.TextReader

	merges  []*mergeScratch // used as a stack
	mergeAt int

	fews     []*fewSource // likewise
	fewAt    int
	gathered fewValues               // the column that a leaf looks at for few rows
	met      [kernel.RowWords]uint64 // of unique; all zero between its calls

	sums []*keptSums // by slot

	expanded expandedChunks

	funnel *funnelRun // nil until a funnel is asked

	postings []posting // of the values that a setLeaf asks for

	lasts   [fewRows + 64]int64 // of existsFew
	counted *[kernel.Rows]int64 // of lastCounted

	inputs  []*vector.Vector // of the expressions that are being read, used as a stack
	vectors []*keptVector

	askers  []*cacheEvaluator // likewise
	askerAt int

	stacked bool // a source, event merge or cache evaluator was used since the last Close
}

// mergeScratch is the memory of an event merge that is being asked.
type mergeScratch struct {
	rows   mergedEvents
	row    mergedRow
	quick  *quickRows
	passes *passScratch
}

// scratches keeps the scratch of closed workers.
var scratches = sync.Pool{New: func() any { return &scratch{} }}

// memo is what is remembered of one chunk.
type memo struct {
	chunk int // −1: nothing
	bits  *[kernel.RowWords]uint64
}

// accumulators are one counter of each width for each row of a chunk.
type accumulators struct {
	u8  *[kernel.Rows]uint8
	u16 *[kernel.Rows]uint16
	u32 *[kernel.Rows]uint32
	i64 *[kernel.Rows]int64
}

// Worker returns a worker for the program. Close it when the program is done with.
func (p *Program) Worker() *Worker {
	w := &Worker{
		scratch: scratches.Get().(*scratch), prog: p, view: p.view, ctx: context.Background(), memo: make([]memo, p.memos),
	}
	for i := range w.memo {
		w.memo[i].chunk = -1
	}
	return w
}

// Close gives the scratch back. The worker must not be used then.
func (w *Worker) Close() {
	s := w.scratch
	if s == nil {
		return
	}
	w.scratch = nil
	for _, x := range w.indexes {
		x.drop(w)
	}
	w.lease.Release()
	w.prog.leaves.Count(w.found)
	s.Reset()
	s.funnel.forget()
	s.expanded.release()
	s.deep, s.srcAt, s.mergeAt, s.fewAt, s.askerAt = 0, 0, 0, 0, 0
	s.over, s.root, s.gathered.chunk = SourceCursor{}, Source{}, column.Chunk{}
	clear(s.postings)
	s.leaf, s.term, s.props = column.Chunk{}, column.Chunk{}, propCell{} // they alias the view's memory
	if s.stacked {
		s.clearStacks()
	}
	scratches.Put(s)
}

// clearStacks drops what the stacks hold of a view's memory.
func (s *scratch) clearStacks() {
	s.stacked = false
	for _, a := range s.askers {
		*a = cacheEvaluator{}
	}
	for _, j := range s.merges {
		j.forget()
	}
	for _, x := range s.srcs {
		*x = Source{}
	}
	s.vectors = slices.Delete(s.vectors, min(len(s.vectors), freeKept), len(s.vectors))
	for _, k := range s.vectors {
		k.of, k.chunk, k.values = nil, -1, nil
		k.memory.Reset()
	}
}

// acc returns the accumulators of the next depth; endAcc gives them back.
func (w *Worker) acc() *accumulators {
	if w.deep == len(w.accs) {
		w.accs = append(w.accs, &accumulators{})
	}
	w.deep++
	return w.accs[w.deep-1]
}

func (w *Worker) endAcc() { w.deep-- }

// source returns a source to fill; endSource gives it back.
func (w *Worker) source() *Source {
	if w.srcAt == len(w.srcs) {
		w.srcs = append(w.srcs, &Source{})
	}
	w.srcAt++
	w.stacked = true
	return w.srcs[w.srcAt-1]
}

func (w *Worker) endSource() { w.srcAt-- }

// eventMerge returns the memory of the next event merge; endMerge gives it back.
func (w *Worker) eventMerge() *mergeScratch {
	if w.mergeAt == len(w.merges) {
		w.merges = append(w.merges, &mergeScratch{})
	}
	w.mergeAt++
	w.stacked = true
	return w.merges[w.mergeAt-1]
}

func (w *Worker) endMerge() { w.mergeAt-- }

// asker returns an asker to fill; endAsker gives it back.
func (w *Worker) asker() *cacheEvaluator {
	if w.askerAt == len(w.askers) {
		w.askers = append(w.askers, &cacheEvaluator{})
	}
	w.askerAt++
	w.stacked = true
	return w.askers[w.askerAt-1]
}

func (w *Worker) endAsker() { w.askerAt-- }

// Begin makes the worker ready for another run.
func (w *Worker) Begin(ctx context.Context) error {
	w.Release(0)
	w.ctx, w.deep, w.srcAt, w.mergeAt, w.fewAt, w.askerAt, w.used = ctx, 0, 0, 0, 0, 0, 0
	w.done = ctx.Done()
	w.props.id = 0
	w.funnel.forget()
	w.expanded.forget()
	for i := range w.memo {
		w.memo[i].chunk = -1
	}
	for _, k := range w.vectors {
		k.chunk = -1
	}
	for _, k := range w.sums {
		k.chunk = -1
	}
	for _, x := range w.indexes {
		x.chunk = -1
	}
	if err := ctx.Err(); err != nil {
		return answer.Failure(err)
	}
	return nil
}

// remember returns the contacts of a chunk for which a condition is true. They are found once, and kept in a slot.
func (w *Worker) remember(n node, slot, chunk int) (*[kernel.RowWords]uint64, error) {
	m := &w.memo[slot]
	if m.chunk == chunk {
		return m.bits, nil
	}
	if m.bits == nil {
		m.bits = new([kernel.RowWords]uint64)
	}
	s := w.source()
	defer w.endSource()
	*s = Source{n: w.view.ChunkLen(chunk), chunk: chunk}
	clear(m.bits[:])
	if err := n.eval(w, s, w.alive(chunk), m.bits[:kernel.Words(s.n)]); err != nil {
		return nil, err
	}
	m.chunk = chunk
	return m.bits, nil
}

// everyRow is the live rows of all chunks that are full and had none deleted, which are most: these words stay in the
// cores' caches, where those of each chunk would come from memory.
var everyRow = func() (all [kernel.RowWords]uint64) {
	kernel.Fill(all[:], kernel.Rows)
	return all
}()

// alive returns the live rows of a chunk, as many words as its rows take. They are read only.
func (w *Worker) alive(chunk int) []uint64 {
	if w.view.ChunkLive(chunk) == kernel.Rows {
		return everyRow[:]
	}
	return w.view.Live(chunk)[:kernel.Words(w.view.ChunkLen(chunk))]
}
