package operator

import (
	"github.com/musterdb/muster/engine/exec/internal/bycontact"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// Ranks, lag and lead have no frame, and most frames begin with their partition. Such functions take one pass over the sorted rows of all
// partitions, with few branches, because partitions are often only a few rows long.

// computeRunning sets the results of all rows. It is false if the function needs a sliding frame.
func (f *windowFunction) computeRunning(partitions *clusters) bool {
	rows, starts := partitions.rows, f.order.groupStarts
	switch f.Fn {
	case plan.OverRowNumber:
		runningCounts(f.counts, rows, starts, nil)
	case plan.OverRank:
		runningCounts(f.counts, rows, starts, nil)
		copyFirsts(f.counts, rows, f.order.peerStarts)
	case plan.OverDenseRank:
		denseRanks(f.counts, rows, starts, f.order.peerStarts)
	case plan.OverShift:
		shiftRows(f.picked, partitions, f.N)
	default:
		return f.isRunning() && f.accumulate(rows)
	}
	return true
}

// isRunning says whether all frames of the function begin with their partition, and can be accumulated in a word.
func (f *windowFunction) isRunning() bool {
	return f.key < 0 && f.Preceding == plan.Unbounded && f.Anchor == 0 && f.hasPlainWords()
}

// hasPlainWords is false if the function adds or compares its values, and their words do not do for that.
func (f *windowFunction) hasPlainWords() bool {
	if f.Fn == plan.OverMin || f.Fn == plan.OverMax {
		return f.argument().isOrdered()
	}
	return !f.hasSums() || f.T.Kind != schema.KindFloat
}

// accumulate computes the value up to each row, and then gives each row that of the last one in its frame.
func (f *windowFunction) accumulate(rows []uint32) bool {
	starts := f.order.groupStarts
	var frames []uint64 // where the rows begin that have one frame; nil if each has its own
	switch {
	case f.Peers:
		frames = f.order.peerStarts
	case f.Following == plan.Unbounded:
		frames = starts
	case f.Following != 0:
		return false
	}
	c := f.argument()
	switch f.Fn {
	case plan.OverSum, plan.OverAvg:
		runningSums(f.sums, rows, starts, c.words)
		copyLasts(f.sums, rows, frames)
		fallthrough
	case plan.OverCount:
		runningCounts(f.counts, rows, starts, c.nulls)
		copyLasts(f.counts, rows, frames)
	case plan.OverMin, plan.OverMax:
		runningExtremes(f.picked, rows, starts, c, f.Fn == plan.OverMax)
		copyLasts(f.picked, rows, frames)
	case plan.OverFirst:
		countFrom(f.picked, 0)
		copyFirsts(f.picked, rows, starts)
	case plan.OverLast:
		countFrom(f.picked, 0)
		copyLasts(f.picked, rows, frames)
	default:
		return false
	}
	return true
}

// The functions below take bitmaps by position in rows, and have their arguments and results by row.

// continues returns no bits at the start of a partition, and else all.
func continues(starts []uint64, position int) int64 {
	return int64(starts[position>>6]>>(position&63)&1) - 1
}

//go:noinline
func runningCounts(counts []int64, rows []uint32, starts, nulls []uint64) {
	var count int64
	for i, row := range rows {
		count = count&continues(starts, i) + 1
		if int(row>>6) < len(nulls) {
			count -= int64(nulls[row>>6] >> (row & 63) & 1)
		}
		counts[row] = count
	}
}

//go:noinline
func runningSums(sums []int64, rows []uint32, starts []uint64, words []int64) {
	var sum int64
	for i, row := range rows {
		sum = sum&continues(starts, i) + words[row] // that of a null is 0
		sums[row] = sum
	}
}

//go:noinline
func denseRanks(ranks []int64, rows []uint32, starts, peerStarts []uint64) {
	var rank int64
	for i, row := range rows {
		rank = rank&continues(starts, i) + 1 + continues(peerStarts, i)
		ranks[row] = rank
	}
}

//go:noinline
func runningExtremes(picked, rows []uint32, starts []uint64, c *storedColumn, isMax bool) {
	inverted := -int64(kernel.Bit(isMax)) // the greatest word is the least of the inverted ones
	var best uint32
	var least int64
	for i, row := range rows {
		best |= ^uint32(continues(starts, i)) // noRow has all bits
		if !c.isNull(row) {
			word := c.words[row] ^ inverted
			if kernel.Bit(best == noRow)|kernel.Bit(word < least) != 0 {
				best, least = row, word
			}
		}
		picked[row] = best
	}
}

// copyFirsts gives each row the result of the first row of its run.
//
//go:noinline
func copyFirsts[T uint32 | int64](results []T, rows []uint32, starts []uint64) {
	if kernel.Count(starts) > len(rows) {
		return
	}
	var first T
	for i, row := range rows {
		first ^= (first ^ results[row]) &^ T(continues(starts, i))
		results[row] = first
	}
}

// copyLasts gives each row the result of the last row of its run.
//
//go:noinline
func copyLasts[T uint32 | int64](results []T, rows []uint32, starts []uint64) {
	if starts == nil || kernel.Count(starts) > len(rows) {
		return
	}
	var last T
	for i := len(rows) - 1; i >= 0; i-- {
		row := rows[i]
		last ^= (last ^ results[row]) &^ T(continues(starts, i+1))
		results[row] = last
	}
}

// shiftRows picks for each row the one that is so many positions later in its partition.
//
//go:noinline
func shiftRows(picked []uint32, partitions *clusters, offset int64) {
	rows := partitions.rows
	offset = min(max(offset, -int64(len(rows))), int64(len(rows)))
	back, ahead := int(max(-offset, 0)), int(max(offset, 0))
	if partitions.isInOrder {
		copy(picked[back:], rows[ahead:])
	} else {
		bycontact.Scatter(picked, rows[ahead:], 0, rows[back:len(rows)-ahead])
	}

	// Those at the edge of a partition have picked from the next one.
	for key, end := range partitions.starts[1:] {
		from, to := int(partitions.starts[key]), int(end)
		if offset < 0 {
			to = min(to, from+back)
		} else {
			from = max(from, to-ahead)
		}
		for _, row := range rows[from:to] {
			picked[row] = noRow
		}
	}
}
