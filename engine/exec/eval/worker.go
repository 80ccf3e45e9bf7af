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
	"github.com/musterdb/muster/storage/tile"
)

// Worker evaluates one program in one goroutine. Its scratch memory is kept from chunk to chunk, and after
// Close from program to program, so that nothing is allocated per chunk.
type Worker struct {
	*scratch
	prog *Program
	view *storage.View
	ctx  context.Context
	done <-chan struct{} // of ctx

	memo       []memo
	steps      uint
	testedIDs  int
	usedBytes  int64         // bytes that timelines and the like hold now
	indexBytes int64         // indexes outlive the terms that built them, so they are counted separately
	lease      reserve.Lease // covers the peak of both

	indexes map[*indexSpec]*chunkIndex

	testedAhead map[*scan.DictFilter]int // the last chunk, plus 1

	cacheStats [4]int64 // chunks by cache.Source
}

// scratch is the memory of a worker that depends on no program.
type scratch struct {
	vector.Scratch
	sourceCursor SourceCursor
	root         Source

	accs  []*accumulators // used as a stack
	accAt int
	srcs  []*Source // likewise
	srcAt int
	leaf  column.Chunk // of ColumnOnStack
	props propReaders
	texts column.TextReader

	timeSorter tile.TimeSorter

	merges  []*mergeScratch // used as a stack
	mergeAt int

	selections  []*selectionSource // likewise
	selectionAt int
	gathered    gatheredColumn          // the column that a leaf reads through a selection vector
	seenRows    [kernel.RowWords]uint64 // of unique; all zero between its calls

	sums []*sharedSums // by slot

	expanded expandedChunks

	funnel *funnelRun // allocated by the first funnel

	postings []posting // of the values that a setLeaf searches for

	lasts     [maxSelection + 64]int64 // of existsInSelection
	lastTimes *[kernel.Rows]int64      // of lastInWindow

	inputs  []*vector.Vector // of the expressions that are being read, used as a stack
	vectors []*memoVector

	evaluators  []*cacheEvaluator // likewise
	evaluatorAt int

	stacked bool // a source, event merge or cache evaluator was used since the last Close
}

// mergeScratch is the memory of one running event merge.
type mergeScratch struct {
	rows     mergedEvents
	row      mergedRow
	fastPath *lastNState
	passes   *passScratch
}

// scratches keeps the scratch of closed workers.
var scratches = sync.Pool{New: func() any { return &scratch{} }}

// memo is a condition's memoised result for one chunk.
type memo struct {
	chunk int // -1 if empty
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
		scratch: scratches.Get().(*scratch),
		prog:    p,
		view:    p.view,
		ctx:     context.Background(),
		memo:    make([]memo, p.memos),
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
	w.prog.resultCache.Count(w.cacheStats)
	s.Reset()
	s.funnel.invalidate()
	s.expanded.release()
	s.accAt = 0
	s.srcAt = 0
	s.mergeAt = 0
	s.selectionAt = 0
	s.evaluatorAt = 0
	s.sourceCursor = SourceCursor{}
	s.root = Source{}
	s.gathered.chunk = column.Chunk{}
	clear(s.postings)
	// They alias the view's memory.
	s.leaf = column.Chunk{}
	s.props.reset()
	if s.stacked {
		s.clearStacks()
	}
	scratches.Put(s)
}

// clearStacks drops what the stacks hold of a view's memory.
func (s *scratch) clearStacks() {
	s.stacked = false
	for _, a := range s.evaluators {
		*a = cacheEvaluator{}
	}
	for _, merge := range s.merges {
		merge.forget()
	}
	for _, x := range s.srcs {
		*x = Source{}
	}
	s.vectors = slices.Delete(s.vectors, min(len(s.vectors), freeMemoVectors), len(s.vectors))
	for _, k := range s.vectors {
		k.input = nil
		k.chunk = -1
		k.values = nil
		k.memory.Reset()
	}
}

// pushAccumulators returns counters from a stack, because nodes nest. popAccumulators releases them.
func (w *Worker) pushAccumulators() *accumulators {
	if w.accAt == len(w.accs) {
		w.accs = append(w.accs, &accumulators{})
	}
	w.accAt++
	return w.accs[w.accAt-1]
}

func (w *Worker) popAccumulators() { w.accAt-- }

// pushSource returns a Source for the caller to fill. popSource releases it.
func (w *Worker) pushSource() *Source {
	if w.srcAt == len(w.srcs) {
		w.srcs = append(w.srcs, &Source{})
	}
	w.srcAt++
	w.stacked = true
	return w.srcs[w.srcAt-1]
}

func (w *Worker) popSource() { w.srcAt-- }

// pushMerge returns scratch for an event merge. popMerge releases it.
func (w *Worker) pushMerge() *mergeScratch {
	if w.mergeAt == len(w.merges) {
		w.merges = append(w.merges, &mergeScratch{})
	}
	w.mergeAt++
	w.stacked = true
	return w.merges[w.mergeAt-1]
}

func (w *Worker) popMerge() { w.mergeAt-- }

// pushEvaluator returns a cacheEvaluator for the caller to fill. popEvaluator releases it.
func (w *Worker) pushEvaluator() *cacheEvaluator {
	if w.evaluatorAt == len(w.evaluators) {
		w.evaluators = append(w.evaluators, &cacheEvaluator{})
	}
	w.evaluatorAt++
	w.stacked = true
	return w.evaluators[w.evaluatorAt-1]
}

func (w *Worker) popEvaluator() { w.evaluatorAt-- }

// Begin makes the worker ready for another run.
func (w *Worker) Begin(ctx context.Context) error {
	w.Release(0)
	w.ctx = ctx
	w.accAt = 0
	w.srcAt = 0
	w.mergeAt = 0
	w.selectionAt = 0
	w.evaluatorAt = 0
	w.usedBytes = 0
	w.done = ctx.Done()
	w.funnel.invalidate()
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

// memoised evaluates a condition for all live contacts of a chunk, or returns the result that its slot already holds.
func (w *Worker) memoised(n node, slot, chunk int) (*[kernel.RowWords]uint64, error) {
	m := &w.memo[slot]
	if m.chunk == chunk {
		return m.bits, nil
	}
	if m.bits == nil {
		m.bits = new([kernel.RowWords]uint64)
	}
	s := w.pushSource()
	defer w.popSource()
	*s = Source{n: w.view.ChunkLen(chunk), chunk: chunk}
	clear(m.bits[:])
	if err := n.eval(w, s, w.alive(chunk), m.bits[:kernel.Words(s.n)]); err != nil {
		return nil, err
	}
	m.chunk = chunk
	return m.bits, nil
}

// everyRow is the shared live bitmap of all full chunks without deletions. It stays in the CPU cache, unlike a bitmap for
// each chunk.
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
