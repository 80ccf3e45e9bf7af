package operator

import (
	"cmp"
	"math"

	"github.com/musterdb/muster/engine/exec/answer"
	"github.com/musterdb/muster/engine/exec/vector"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/engine/scalar/exact"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// windowFunction computes one function for one sorted partition after another. What it can compute on words, it does here. The rest is
// left to answer.ComputeWindow, which defines them all.
type windowFunction struct {
	*plan.Over
	w     *windower
	order *ordering
	// These are places in the store, or −1. The last three are of a frame by RANGE.
	of, otherwise, key, first, last int

	partitionStart int  // the position of the partition at hand
	isInOrder      bool // in this run; see clusters
	isBoxed        bool // in this run
	boxedResults   *rowStore
	fractions      [2]exact.Unreduced // scratch of a variance
	windowArrays
}

// windowArrays has the results of a function by row, and its scratch for one partition.
type windowArrays struct {
	picked []uint32     // of a function that returns the value of another row: that row, or noRow. If it is boxed: the row in boxedResults
	counts []int64      // ranks, or how many values a frame has
	sums   []int64      // or the bits of the results that are FLOATs
	totals []int64      // by partition; see computeWhole
	floats []floatTotal // likewise
	best   []uint32     // the positions that no later one beats; the first within the frame has its least or greatest value
}

func (w *windower) newFunction(over *plan.Over, frame *plan.RangeFrame, order *ordering, columns *[]plan.Expr) *windowFunction {
	place := func(x plan.Expr) int {
		if x == nil {
			return -1
		}
		return placeOf(x, columns)
	}
	frame = cmp.Or(frame, &plan.RangeFrame{})
	return &windowFunction{
		Over: over, w: w, order: order, boxedResults: w.e.newStore([]plan.Type{over.T}),
		of: place(over.X), otherwise: place(over.Else), key: place(frame.Key), first: place(frame.First), last: place(frame.Last),
	}
}

func (f *windowFunction) column(place int) *storedColumn { return &f.w.rows.columns[place] }

// argument returns the values that the function reads. Those of count(*) are never null.
func (f *windowFunction) argument() *storedColumn {
	if f.of < 0 {
		return &storedColumn{}
	}
	return f.column(f.of)
}

// picksRows says whether each result is the value of some row.
func (f *windowFunction) picksRows() bool {
	switch f.Fn {
	case plan.OverShift, plan.OverFirst, plan.OverLast, plan.OverNth, plan.OverMin, plan.OverMax:
		return true
	}
	return false
}

// hasSums says whether the function adds up its values.
func (f *windowFunction) hasSums() bool {
	return f.Fn == plan.OverSum || f.Fn == plan.OverAvg || f.spreads()
}

// fitsWords says whether the function can be computed on the words of the rows at hand.
func (f *windowFunction) fitsWords() bool {
	for _, place := range []int{f.key, f.first, f.last} {
		if place < 0 {
			continue
		}
		if c := f.column(place); !c.isOrdered() || len(c.nulls) > 0 || c.typ != f.column(f.key).typ || f.Order[len(f.Order)-1].Desc {
			return false
		}
	}
	switch f.Fn {
	case plan.OverVariance, plan.OverDeviation:
		c := f.column(f.of)
		return f.T.Kind == schema.KindFloat && (c.isOrdered() && c.typ.Numeric() || c.hasModerateFloats())
	case plan.OverSum, plan.OverAvg:
		c := f.column(f.of)
		if f.T.Kind == schema.KindFloat {
			return c.hasModerateFloats()
		}
		lo, hi := kernel.Bounds(c.words)
		limit := math.MaxInt64 / int64(len(c.words)+1)
		hasItsType := f.Fn == plan.OverSum && f.T.Scale == c.typ.Scale && hasOrderedWords(f.T) ||
			f.Fn == plan.OverAvg && f.T.Quotient && f.T.Kind == schema.KindDecimal
		return c.isOrdered() && hasItsType && -limit <= lo && hi <= limit
	case plan.OverMin, plan.OverMax:
		return (f.column(f.of).isComparable() || f.T.IsFraction()) && f.X.Type() == f.T
	}
	return !f.picksRows() || f.X.Type() == f.T && (f.Else == nil || f.Else.Type() == f.T)
}

// begin makes room for the results of all rows. Called again for the same rows, it keeps them.
func (f *windowFunction) begin() error {
	held, rows := f.w.held, f.w.rows.rows
	f.isBoxed = !f.fitsWords()
	switch {
	case f.isBoxed || f.picksRows():
		return resizeRecycling(held, &f.picked, rows)
	case f.hasSums():
		return cmp.Or(resizeRecycling(held, &f.sums, rows), resizeRecycling(held, &f.counts, rows))
	}
	return resizeRecycling(held, &f.counts, rows)
}

// compute sets the results of the rows of some partitions, which the ordering has just sorted.
func (f *windowFunction) compute(partitions *clusters) error {
	f.isInOrder = partitions.isInOrder
	if err := f.begin(); err != nil || !f.isBoxed && f.computeRunning(partitions) {
		return err
	}
	unchecked := 0 // rows since the context was looked at
	for key := range len(partitions.starts) - 1 {
		rows := partitions.rowsOf(key)
		f.partitionStart = int(partitions.starts[key])
		err := f.computePartition(rows)
		unchecked += len(rows)
		if err == nil && unchecked > maxBatchRows {
			unchecked = 0
			err = f.w.e.ctx.Err()
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (f *windowFunction) computePartition(rows []uint32) error {
	if f.isBoxed && f.key < 0 && f.argument().typ.IsFraction() && (f.Fn == plan.OverSum || f.Fn == plan.OverAvg) {
		return f.addUpQuotients(rows)
	}
	if f.isBoxed {
		return f.computeBoxed(rows)
	}
	switch f.Fn {
	case plan.OverNtile:
		for i, row := range rows {
			f.counts[row] = int64(answer.TileOf(i, len(rows), int(f.N)))
		}
	case plan.OverMin, plan.OverMax:
		return f.pickExtremes(rows)
	case plan.OverFirst, plan.OverLast, plan.OverNth:
		f.pickInFrames(rows)
	default:
		if f.T.Kind == schema.KindFloat {
			return f.addUpToFloats(rows)
		}
		f.addUp(rows)
	}
	return nil
}

func rowAt(rows []uint32, position int64) uint32 {
	if uint64(position) < uint64(len(rows)) {
		return rows[position]
	}
	return noRow
}

// frame is the positions of a partition that one row sees. Both its ends only move forward.
type frame struct{ from, to, afterPeers int }

// moveFrame moves a frame from the row before a position to the row there.
func (f *windowFunction) moveFrame(fr *frame, rows []uint32, position int) {
	if f.key >= 0 {
		keys, row := f.column(f.key).words, rows[position]
		for fr.to < len(rows) && (f.last < 0 || keys[rows[fr.to]] <= f.column(f.last).words[row]) {
			fr.to++
		}
		for fr.from < fr.to && f.first >= 0 && keys[rows[fr.from]] < f.column(f.first).words[row] {
			fr.from++
		}
		return
	}
	if f.Peers && fr.afterPeers <= position {
		start := f.partitionStart
		fr.afterPeers = nextSet(f.order.peerStarts, start+position+1, start+len(rows)) - start
	}
	fr.from, fr.to = answer.FrameOf(f.Over, position, fr.afterPeers, len(rows))
}

func (f *windowFunction) pickInFrames(rows []uint32) {
	var fr frame
	for i, row := range rows {
		f.moveFrame(&fr, rows, i)
		seen := rows[min(fr.from, fr.to):fr.to]
		switch f.Fn {
		case plan.OverFirst:
			f.picked[row] = rowAt(seen, 0)
		case plan.OverLast:
			f.picked[row] = rowAt(seen, int64(len(seen)-1))
		default:
			f.picked[row] = rowAt(seen, f.N-1)
		}
	}
}

func (f *windowFunction) pickExtremes(rows []uint32) error {
	if err := extend(f.w.held, &f.best, len(rows)); err != nil {
		return err
	}
	c := f.column(f.of)
	best := f.best[:0]
	var fr frame
	offered := 0
	for i, row := range rows {
		f.moveFrame(&fr, rows, i)
		for ; offered < fr.to; offered++ {
			if c.isNull(rows[offered]) {
				continue
			}
			for len(best) > 0 && f.beats(c, rows[offered], rows[best[len(best)-1]]) {
				best = best[:len(best)-1]
			}
			best = append(best, uint32(offered))
		}
		for len(best) > 0 && int(best[0]) < fr.from {
			best = best[1:]
		}
		f.picked[row] = noRow
		if len(best) > 0 {
			f.picked[row] = rows[best[0]]
		}
	}
	return nil
}

// beats says whether min or max prefers the value of a row to that of another. Neither is null.
func (f *windowFunction) beats(c *storedColumn, a, b uint32) bool {
	if f.Fn == plan.OverMin {
		a, b = b, a
	}
	switch {
	case c.isBoxed:
		return c.compareQuotients(a, b) > 0
	case c.typ.Kind == schema.KindText:
		return f.w.e.scratch.CompareCodes(c.texts.dictionary(), int(c.words[a]), int(c.words[b])) > 0
	case c.typ.Kind == schema.KindFloat:
		return c.float(a) > c.float(b)
	}
	return c.words[a] > c.words[b]
}

// addUp computes counts and sums. Each row enters the frame once, and leaves it once.
func (f *windowFunction) addUp(rows []uint32) {
	c := f.argument()
	hasSums := f.Fn != plan.OverCount
	var count, sum int64
	add := func(row uint32, times int64) {
		if !c.isNull(row) {
			count += times
		}
		if hasSums {
			sum += times * c.words[row] // that of a null is 0
		}
	}
	var fr frame
	from, to := 0, 0
	for i, row := range rows {
		f.moveFrame(&fr, rows, i)
		for ; to < fr.to; to++ {
			add(rows[to], 1)
		}
		for ; from < fr.from; from++ {
			add(rows[from], -1)
		}
		f.counts[row] = count
		if hasSums {
			f.sums[row] = sum
		}
	}
}

// addUpQuotients is addUp for quotients. Rows with the same frame share a row of boxedResults.
func (f *windowFunction) addUpQuotients(rows []uint32) error {
	e, c := f.w.e, f.argument()
	var sums [1]exact.QuotientSum
	sum := &sums[0]
	var fr frame
	from, to := 0, 0
	return e.inBatches(len(rows), maxBatchRows, func(first, count int) error {
		results, added := e.scratch.NewQuotients(count), 0
		for i := first; i < first+count; i++ {
			f.moveFrame(&fr, rows, i)
			hasMoved := added == 0 || to < fr.to || from < fr.from
			if to < fr.to {
				c.addTo(e, sums[:], rows[to:fr.to])
				to = fr.to
			}
			for ; from < fr.from; from++ {
				if !c.isNull(rows[from]) {
					sum.Remove(c.quotient(rows[from]))
				}
			}
			if hasMoved && sum.Count() > 0 {
				x, err := sum.Value(f.Fn == plan.OverAvg)
				if err != nil {
					return answer.Failure(err)
				}
				results.Set(added, x)
			}
			added += int(kernel.Bit(hasMoved))
			f.picked[rows[i]] = uint32(f.boxedResults.rows + added - 1)
		}
		return f.boxedResults.add(e.slice(batch{count, []values{{vector: results.Vector(&e.scratch)}}}, 0, added))
	})
}

// computeBoxed boxes the values of one partition for answer.ComputeWindow.
func (f *windowFunction) computeBoxed(rows []uint32) (err error) {
	e := f.w.e
	held := e.newHolding()
	defer held.release()
	box := func(place int) (boxed []scalar.Value) {
		if place < 0 || err != nil {
			return nil
		}
		err = extend(held, &boxed, len(rows))
		for i := 0; i < len(rows) && err == nil; i++ {
			boxed[i] = e.storedValue(f.column(place), rows[i])
			err = held.add(textBytes(&boxed[i]))
		}
		return boxed
	}
	in := answer.WindowValues{Of: box(f.of), Else: box(f.otherwise), Range: answer.RangeValues{Key: box(f.key), First: box(f.first), Last: box(f.last)}}
	for _, key := range f.order.keys[:len(f.Order)] {
		keys := box(key.column)
		for i := range keys {
			keys[i].Num = key.digits.of(keys[i].Num)
		}
		in.Keys = append(in.Keys, keys)
	}
	var positions []int32
	if err := cmp.Or(err, extend(held, &in.Out, len(rows)), extend(held, &positions, len(rows))); err != nil {
		return err
	}
	for i, row := range rows {
		positions[i] = int32(i)
		f.picked[row] = uint32(f.boxedResults.rows + i)
	}
	over := *f.Over
	over.Partition = nil
	if err := answer.ComputeWindow(e.ctx, &over, positions, in); err != nil {
		return cmp.Or(e.ctx.Err(), answer.Failure(err))
	}
	return e.inBatches(len(rows), maxBatchRows, func(from, count int) error {
		return f.boxedResults.add(batch{count, []values{{boxed: in.Out[from : from+count]}}})
	})
}

// resultsOf returns the results of so many rows from one on.
func (f *windowFunction) resultsOf(from, rows int) values {
	e := f.w.e
	switch {
	case f.isBoxed:
		return e.takeStored(&f.boxedResults.columns[0], f.picked[from:from+rows])
	case f.otherwise >= 0:
		return f.pickedOrElse(from, rows)
	case f.Fn == plan.OverShift && f.isInOrder && f.column(f.of).isOrdered() && f.N >= int64(-from) && f.N <= int64(f.w.rows.rows-from-rows):
		c := f.column(f.of)
		return e.ofWords(c.typ, c.words[from+int(f.N):][:rows], e.validRows(c, f.picked[from:from+rows]))
	case f.picksRows():
		return e.takeStored(f.column(f.of), f.picked[from:from+rows])
	case !f.hasSums():
		return e.ofWords(f.T, f.counts[from:from+rows], nil)
	}
	counts := f.counts[from : from+rows]
	valid := e.allBits(rows)
	kernel.RangeI64(valid, counts, 1, math.MaxInt64)
	setNulls(counts, valid, 1) // a denominator must be positive
	v := e.ofWords(f.T, f.sums[from:from+rows], valid)
	if f.Fn == plan.OverAvg && f.T.Kind != schema.KindFloat {
		v.vector.Scale = f.X.Type().Scale
		v.vector.Den = e.ofWords(intType, counts, nil).vector
	}
	return v
}

// pickedOrElse is resultsOf for lag and lead with a default.
func (f *windowFunction) pickedOrElse(from, rows int) values {
	e := f.w.e
	of, otherwise := f.column(f.of), f.column(f.otherwise)
	if of.isOrdered() && otherwise.isOrdered() {
		words := vector.Buffer[int64](&e.scratch, rows)
		valid := e.allBits(rows)
		for i, row := range f.picked[from : from+rows] {
			c := of
			if row == noRow {
				c = otherwise
				row = uint32(from + i)
			}
			words[i] = c.words[row]
			if c.isNull(row) {
				clearBit(valid, i)
			}
		}
		return e.ofWords(f.T, words, valid)
	}
	boxed := make([]scalar.Value, rows)
	for i, picked := range f.picked[from : from+rows] {
		if picked == noRow {
			boxed[i] = e.storedValue(otherwise, uint32(from+i))
		} else {
			boxed[i] = e.storedValue(of, picked)
		}
	}
	return e.ofBoxed(f.T, boxed)
}
