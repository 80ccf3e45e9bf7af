package aggregate

import (
	"math"
	"sync"

	"github.com/musterdb/muster/query/fastpath"
	"github.com/musterdb/muster/storage/kernel"
)

// The lines of an order and the views of a session are neighbours, so slots often come in runs. Each row of a run would wait for the state
// that the one before has stored. A run is therefore reduced first, and its state updated once.

// runBatch is the most rows whose runs are found at once.
const runBatch = 1024

// runs is the scratch for that.
type runs struct {
	starts [runBatch / 64]uint64
	edges  [runBatch + 65]uint32 // with the spare room of kernel.AppendRowsFrom
	before [runBatch + 1]int64   // the sum of the rows before each
}

var spareRuns = sync.Pool{New: func() any { return new(runs) }}

// edgesOf returns the first row of each run of equal slots and words, and then the number of rows. It is nil if the runs are short.
func (r *runs) edgesOf(slots []int32, words []int64) []uint32 {
	starts := r.starts[:kernel.Words(len(slots))]
	clear(starts)
	kernel.MarkChanges(starts, slots)
	kernel.MarkChanges(starts, words)
	if kernel.Count(starts) > len(slots)/3 {
		return nil
	}
	return append(kernel.AppendRowsFrom(r.edges[:0], starts, 0), uint32(len(slots)))
}

// addRuns adds the first of some ascending rows to an aggregate, for as long as they have no gaps and long runs. It returns the others.
func addRuns(agg aggregator, slots []int32, words []int64, rows []uint32) []uint32 {
	const fewRows = 64
	if len(rows) <= fewRows || !fastpath.On(fastpath.Repeats) {
		return rows
	}
	r := spareRuns.Get().(*runs)
	defer spareRuns.Put(r)
	for len(rows) > 0 {
		n := min(len(rows), runBatch)
		from, to := int(rows[0]), int(rows[n-1])+1
		if to-from != n || !r.add(agg, slots[from:to], words[min(from, len(words)):min(to, len(words))]) {
			break
		}
		rows = rows[n:]
	}
	return rows
}

// add adds all of a batch, or returns false.
func (r *runs) add(agg aggregator, slots []int32, words []int64) bool {
	var edges []uint32
	switch y := agg.(type) {
	case *count:
		edges = r.edgesOf(slots, nil)
		for i := 1; i < len(edges); i++ {
			y.n[slots[edges[i-1]]] += uint64(edges[i] - edges[i-1])
		}
	case *sum:
		edges = r.edgesOf(slots, nil)
		if edges == nil || !r.addUp(words) {
			return false
		}
		for i, to := range edges[1:] {
			from := edges[i]
			y.addWord(slots[from], uint64(to-from), r.before[to]-r.before[from])
		}
	case *wordMinMax:
		edges = r.edgesOf(slots, words)
		y.addWords(slots, words, edges[:max(len(edges)-1, 0)])
	}
	return edges != nil
}

// addUp sets before, unless a sum may overflow.
//
//go:noinline
func (r *runs) addUp(words []int64) bool {
	before, total := r.before[1:][:len(words)], int64(0)
	for i, word := range words {
		total += word
		before[i] = total
	}
	lo, hi := kernel.Bounds(words)
	return lo > math.MinInt64/runBatch && hi < math.MaxInt64/runBatch
}
