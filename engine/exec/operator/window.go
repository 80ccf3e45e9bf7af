package operator

import (
	"cmp"
	"reflect"
	"slices"

	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/relational"
)

// windower runs a Window. It keeps all rows, clusters them by partition, sorts each partition, and computes the functions over it
// (running.go, frame.go). The rows are then passed on in their own order.
type windower struct {
	e         *execution
	input     producer // the wanted columns, what the functions read, and last the terms of the partitions, which are not kept
	wanted    int
	rows      *rowStore
	windows   []*window
	functions []*windowFunction
	held      *holding
	columns   []values
}

// window is a partitioning with an order, and the functions that share it.
type window struct {
	over      *plan.Over
	firstTerm int // its place in the input
	keys      *keyCoder
	clusters  clusters
	order     *ordering
	functions []*windowFunction

	// These are by key, and serve computeByArrival.
	states     []int64
	disordered []uint64
}

// window compiles a Window. topRanks is 0, or the result of topRanksOf.
func (e *execution) window(op *relational.Window, wanted []relational.ColumnID, topRanks int) (producer, layout) {
	out := e.inputLayout(op.Input, wanted)
	w := &windower{e: e, wanted: len(out.ids), held: e.newHolding()}
	exprs := e.refs(out.ids)
	for i := range op.Functions {
		over := &op.Functions[i]
		at := slices.IndexFunc(w.windows, func(other *window) bool {
			return reflect.DeepEqual(other.over.Partition, over.Partition) && reflect.DeepEqual(other.over.Order, over.Order)
		})
		if at < 0 {
			at = len(w.windows)
			order := e.newOrdering(slices.Concat(over.Order, op.Ties), &exprs)
			order.topRanks = topRanks
			order.peerKeys = len(over.Order)
			w.windows = append(w.windows, &window{over: over, order: order, keys: e.newKeyCoder(typesOf(over.Partition))})
		}
		f := w.newFunction(over, op.Ranges[i], w.windows[at].order, &exprs)
		recycleAtClose(e, &f.picked)
		recycleAtClose(e, &f.counts)
		recycleAtClose(e, &f.sums)
		w.functions = append(w.functions, f)
		w.windows[at].functions = append(w.windows[at].functions, f)
		out.add(op.Results[i])
	}
	w.rows = e.newStore(typesOf(exprs))
	for _, window := range w.windows {
		window.clusters.recycleAtClose(e)
		recycleAtClose(e, &window.states)
		window.firstTerm = len(exprs)
		exprs = append(exprs, window.over.Partition...)
	}
	w.input = e.evaluated(op.Input, exprs)
	return w.produce, out
}

func (w *windower) produce(next consumer) error {
	w.restart()
	defer w.restart()
	if err := w.input(w.add); err != nil {
		return err
	}
	for _, window := range w.windows {
		if err := w.compute(window); err != nil {
			return err
		}
	}
	return w.e.inBatches(w.rows.rows, maxBatchRows, func(from, rows int) error {
		w.columns = append(w.columns[:0], w.rows.slice(from, rows, w.wanted).columns...)
		for _, f := range w.functions {
			w.columns = append(w.columns, f.resultsOf(from, rows))
		}
		return next(batch{rows, w.columns})
	})
}

func (w *windower) add(b batch) error {
	defer w.e.release(w.e.mark())
	for _, window := range w.windows {
		numbers, newRows, err := window.keys.number(batch{b.rows, b.columns[window.firstTerm:]})
		if err != nil {
			return err
		}
		if err := window.clusters.add(w.held, numbers, newRows); err != nil {
			return err
		}
	}
	return w.rows.add(b)
}

func (w *windower) compute(window *window) (err error) {
	if keyOf := window.clusters.keyOf; len(keyOf) > 0 && window.hasOnlyWholeFrames() {
		for i := 0; i < len(window.functions) && err == nil; i++ {
			err = cmp.Or(window.functions[i].computeWhole(keyOf, window.keys.len), w.e.ctx.Err())
		}
		return err
	}
	if isComplete, err := w.computeByArrival(window); isComplete || err != nil {
		return err
	}
	if err := window.clusters.build(w.held, window.keys.len); err != nil {
		return err
	}
	partitions := &window.clusters
	if err := window.order.sort(w.rows, partitions, len(partitions.rows)); err != nil {
		return err
	}
	for _, f := range window.functions {
		if err := cmp.Or(f.compute(partitions), w.e.ctx.Err()); err != nil {
			return err
		}
	}
	return nil
}

func (w *windower) restart() {
	w.rows.reset()
	keeps := w.held.isWorthKeeping()
	for _, window := range w.windows {
		window.keys.reset()
		window.order.release()
		window.clusters.reset()
		if !keeps {
			window.clusters = clusters{}
			window.states, window.disordered = nil, nil
		}
	}
	for _, f := range w.functions {
		f.boxedResults.reset()
		if !keeps {
			f.windowArrays = windowArrays{}
		}
	}
	if !keeps {
		w.held.release()
	}
}
