package operator

import (
	"cmp"
	"math"
	"slices"

	"github.com/musterdb/muster/engine/exec/vector"
	"github.com/musterdb/muster/query/fastpath"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/kernel"
)

// Events are read in the order of their times, so a window by time mostly gets the rows of each partition in order, though mixed with
// those of others. Ranks, running totals and the neighbouring row then need only one number for each partition, and one pass over the
// rows as they arrived. Only the partitions that have a row out of order are clustered and sorted.

// followsArrival says whether the function can be computed in such a pass over the rows at hand.
func (f *windowFunction) followsArrival() bool {
	switch f.Fn {
	case plan.OverRowNumber, plan.OverRank, plan.OverDenseRank:
		return true
	case plan.OverShift:
		return (f.N == 1 || f.N == -1) && f.fitsWords()
	case plan.OverCount, plan.OverSum, plan.OverAvg:
		return f.isRunning() && (f.Peers || f.Following == 0) && f.fitsWords()
	}
	return false
}

// seesPeers says whether the result of such a function depends on which rows tie.
func (f *windowFunction) seesPeers() bool {
	return f.Fn != plan.OverRowNumber && f.Fn != plan.OverShift && (f.Peers || f.Fn == plan.OverRank || f.Fn == plan.OverDenseRank)
}

// computeByArrival computes a window for the partitions that have arrived in order, and takes their rows out of its clusters. It does
// nothing if they are too few. isComplete says that no row is left.
func (w *windower) computeByArrival(window *window) (isComplete bool, _ error) {
	keyOf, keys := window.clusters.keyOf, window.keys.len
	if len(keyOf) == 0 || len(window.over.Order) == 0 {
		return false, nil
	}
	first := window.order.keys[0]
	c := &w.rows.columns[first.column]
	isOther := func(f *windowFunction) bool { return !f.followsArrival() }
	if !c.isOrdered() || len(c.nulls) > 0 || slices.ContainsFunc(window.functions, isOther) || !fastpath.On(fastpath.ArrivalOrder) {
		return false, nil
	}
	// The sort is stable, so rows that tie are in order if it is ascending and has no further key.
	allowsTies := !first.desc && len(window.order.keys) == 1 && !slices.ContainsFunc(window.functions, (*windowFunction).seesPeers)
	if err := cmp.Or(resizeRecycling(w.held, &window.states, keys), zeroed(w.held, &window.disordered, kernel.Words(keys))); err != nil {
		return false, err
	}
	if !markDisordered(window.disordered, window.states, keyOf, c.words, allowsTies) {
		return false, nil
	}
	for _, f := range window.functions {
		if err := cmp.Or(f.begin(), w.e.ctx.Err()); err != nil {
			return false, err
		}
		f.computeByArrival(window.states, keyOf, first.desc)
	}
	if !kernel.Any(window.disordered) {
		return true, nil
	}
	keepKeys(keyOf, window.disordered)
	return false, nil
}

// computeByArrival sets the results of all rows as if each partition were in order, or in reverse. states is scratch, by key.
func (f *windowFunction) computeByArrival(states []int64, keyOf []int32, isReversed bool) {
	f.isInOrder = false
	switch f.Fn {
	case plan.OverShift:
		pickPrevious(f.picked, vector.Fill(states, int64(noRow)), keyOf, isReversed == (f.N < 0))
	case plan.OverSum, plan.OverAvg:
		sumByKey(f.sums, vector.Fill(states, 0), keyOf, f.argument().words, isReversed)
		fallthrough
	case plan.OverCount:
		countByKey(f.counts, vector.Fill(states, 0), keyOf, f.argument().nulls, isReversed)
	default:
		countByKey(f.counts, vector.Fill(states, 0), keyOf, nil, isReversed)
	}
}

// markDisordered sets the bits of the keys that have a word below the one before it, or else equal to it without allowsTies. It gives up,
// and returns false, once these are half of all keys, or come at a rate that will soon make them so.
//
//go:noinline
func markDisordered(disordered []uint64, lasts []int64, keyOf []int32, words []int64, allowsTies bool) bool {
	const rowsPerMark, freeMarks = 16, 64
	vector.Fill(lasts, math.MinInt64)
	words = words[:len(keyOf)]
	marks := 0
	for row, key := range keyOf {
		word, last := words[row], lasts[key]
		lasts[key] = word
		if word > last || word == last && allowsTies {
			continue
		}
		marks += int(^disordered[key>>6] >> (key & 63) & 1)
		setBit(disordered, int(key))
		if marks > min(len(lasts)/2, freeMarks+row/rowsPerMark) {
			return false
		}
	}
	return true
}

// keepKeys makes all keys notFound but those whose bits are set.
//
//go:noinline
func keepKeys(keyOf []int32, kept []uint64) {
	for row, key := range keyOf {
		keyOf[row] = key | (int32(kept[key>>6]>>(key&63)&1) - 1)
	}
}

// firstAndStep says how to go through so many rows.
func firstAndStep(rows int, isBackwards bool) (first, step int) {
	if isBackwards {
		return rows - 1, -1
	}
	return 0, 1
}

//go:noinline
func pickPrevious(picked []uint32, lasts []int64, keyOf []int32, isBackwards bool) {
	for row, step := firstAndStep(len(keyOf), isBackwards); uint(row) < uint(len(keyOf)); row += step {
		last := &lasts[keyOf[row]]
		picked[row] = uint32(*last)
		*last = int64(row)
	}
}

//go:noinline
func sumByKey(sums, totals []int64, keyOf []int32, words []int64, isBackwards bool) {
	for row, step := firstAndStep(len(keyOf), isBackwards); uint(row) < uint(len(keyOf)); row += step {
		total := &totals[keyOf[row]]
		*total += words[row] // that of a null is 0
		sums[row] = *total
	}
}

//go:noinline
func countByKey(counts, totals []int64, keyOf []int32, nulls []uint64, isBackwards bool) {
	for row, step := firstAndStep(len(keyOf), isBackwards); uint(row) < uint(len(keyOf)); row += step {
		total := &totals[keyOf[row]]
		*total++
		if row>>6 < len(nulls) {
			*total -= int64(nulls[row>>6] >> (row & 63) & 1)
		}
		counts[row] = *total
	}
}
