package operator

import (
	"cmp"
	"slices"

	"github.com/musterdb/muster/engine/exec/vector"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// A total over a whole partition is a GROUP BY whose result goes back to each row. It needs neither clusters nor an order.

// seesWholePartition says whether all rows of a partition have all its rows for their frame.
func (f *windowFunction) seesWholePartition() bool {
	reachesEnd := f.Peers && len(f.Order) == 0 || !f.Peers && f.Following == plan.Unbounded
	return f.key < 0 && f.Preceding == plan.Unbounded && reachesEnd
}

// hasOnlyWholeFrames says whether all functions of a window are such totals, in the rows at hand. Of the FLOATs 0 and −0, the order
// decides which is the least.
func (w *window) hasOnlyWholeFrames() bool {
	return !slices.ContainsFunc(w.functions, func(f *windowFunction) bool {
		isExtreme := (f.Fn == plan.OverMin || f.Fn == plan.OverMax) && f.T.Kind != schema.KindFloat && !f.T.Quotient
		return f.Fn != plan.OverCount && !f.hasSums() && !isExtreme || !f.seesWholePartition() || !f.fitsWords()
	})
}

// computeWhole sets the results of all rows, given the number of each row's partition.
func (f *windowFunction) computeWhole(keyOf []int32, keys int) error {
	if err := cmp.Or(f.begin(), zeroed(f.w.held, &f.totals, keys)); err != nil {
		return err
	}
	c, totals := f.argument(), f.totals
	if f.picksRows() {
		return f.pickWholeExtremes(c, keyOf)
	}
	if f.T.Kind == schema.KindFloat {
		return f.addUpWholeFloats(c, keyOf)
	}
	for row, key := range keyOf {
		totals[key] += int64(kernel.Bit(!c.isNull(uint32(row))))
	}
	kernel.Take(f.counts, totals, keyOf)
	if f.Fn == plan.OverCount {
		return nil
	}
	clear(totals)
	for row, word := range c.words[:len(keyOf)] {
		totals[keyOf[row]] += word // that of a null is 0
	}
	kernel.Take(f.sums, totals, keyOf)
	return nil
}

func (f *windowFunction) pickWholeExtremes(c *storedColumn, keyOf []int32) error {
	if err := zeroed(f.w.held, &f.best, len(f.totals)); err != nil {
		return err
	}
	best, least := vector.Fill(f.best, noRow), f.totals
	if !c.isOrdered() {
		for row, key := range keyOf {
			if !c.isNull(uint32(row)) && (best[key] == noRow || f.beats(c, uint32(row), best[key])) {
				best[key] = uint32(row)
			}
		}
		kernel.Take(f.picked, best, keyOf)
		return nil
	}
	inverted := -int64(kernel.Bit(f.Fn == plan.OverMax)) // the greatest word is the least of the inverted ones
	for row, key := range keyOf {
		word := c.words[row] ^ inverted
		if kernel.Bit(best[key] == noRow)|kernel.Bit(word < least[key]) != 0 && !c.isNull(uint32(row)) {
			best[key], least[key] = uint32(row), word
		}
	}
	kernel.Take(f.picked, best, keyOf)
	return nil
}
