package operator

import (
	"cmp"
	"math"
	"slices"

	"github.com/musterdb/muster/engine/exec/vector"
	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/query/fastpath"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/relational"
	"github.com/musterdb/muster/storage/kernel"
)

// A join often bounds the time of one side by that of the other. The rows of each key of its index are then sorted by the first such
// bound, and each bound whose values ascend in that order is searched instead of tested pair by pair. That is all of them for
// b.time BETWEEN a.time AND a.time + 1d, whichever side is indexed.

// bound is a condition of a join that compares an expression of the indexed row with one of the probing row.
type bound struct {
	condition    *expression
	op           plan.CmpOp // of indexed to probing
	indexed      *expression
	probing      *expression
	values       *rowStore // of indexed, by row
	order        *ordering
	ascending    []int64  // the same by position plus 1, each xor inverted
	cursors      []uint32 // by key: the position that narrow found last
	inverted     int64    // all bits if the values descend in the order of the index, and else none
	isSearchable bool     // in the index as it is built now
}

// boundOf returns a condition as a bound, or nil.
func (e *execution) boundOf(condition *expression, left, right layout) *bound {
	c, ok := condition.x.(*plan.Cmp)
	if !ok || c.Op == plan.Eq || c.Op == plan.Ne || condition.runsPlans || c.X.Type() != c.Y.Type() || !hasOrderedWords(c.X.Type()) {
		return nil
	}
	op, indexed, probing := c.Op, c.X, c.Y
	if slices.ContainsFunc(e.plan.Reads(probing), right.has) {
		op, indexed, probing = op.Flipped(), probing, indexed
	}
	isOther := func(id relational.ColumnID) bool { return !right.has(id) }
	if slices.ContainsFunc(e.plan.Reads(probing), right.has) || slices.ContainsFunc(e.plan.Reads(indexed), isOther) {
		return nil
	}
	var columns []plan.Expr
	b := &bound{condition: condition, op: op, indexed: e.newExpression(indexed, right), probing: e.newExpression(probing, left)}
	b.order = e.newOrdering([]plan.OverOrder{{X: indexed}}, &columns)
	b.values = e.newStore(typesOf(columns))
	recycleAtClose(e, &b.ascending)
	recycleAtClose(e, &b.cursors)
	return b
}

// readBounds evaluates the bounds for all rows, and leaves out the rows for which one is null. A bound that fails for some row is left to
// be tested, since that row may have no partner.
func (ix *index) readBounds() error {
	// To test a few pairs costs less than to sort and search them.
	pays := len(ix.bounds) > 0 && !ix.clusters.areSmall() && fastpath.On(fastpath.RangeJoin)
	hasNulls := false
	for _, b := range ix.bounds {
		b.values.reset()
		b.isSearchable = pays
		if !pays {
			continue
		}
		err := ix.rows.produce(func(rows batch) error {
			v, evaluated, _ := b.indexed.evaluate(rows, nil)
			b.isSearchable = b.isSearchable && evaluated == rows.rows
			if !b.isSearchable {
				return nil
			}
			return b.values.add(batch{rows.rows, []values{v}})
		})
		if err != nil {
			return err
		}
		c := &b.values.columns[0]
		b.isSearchable = b.isSearchable && c.isOrdered()
		for row := range scan.RowsOf(c.nulls) {
			if err := ix.clusters.listKeys(ix.held); err != nil {
				return err
			}
			ix.clusters.keyOf[row] = notFound
			hasNulls = true
		}
	}
	if hasNulls {
		return ix.clusters.build(ix.held, ix.keys.len)
	}
	return nil
}

// sortByBounds sorts the rows of each key by the order of the index, or else by the first searchable bound. It then finds out which bounds
// follow that order.
func (ix *index) sortByBounds() (err error) {
	first := slices.IndexFunc(ix.bounds, func(b *bound) bool { return b.isSearchable })
	switch {
	case len(ix.Order) > 0:
		err = ix.sortClusters(ix.order, ix.rows)
	case first >= 0:
		err = ix.sortClusters(ix.bounds[first].order, ix.bounds[first].values)
	}
	for _, b := range ix.bounds {
		if !b.isSearchable || err != nil {
			continue
		}
		err = cmp.Or(resizeRecycling(ix.held, &b.ascending, len(ix.clusters.rows)+1), resizeRecycling(ix.held, &b.cursors, ix.keys.len))
		copy(b.cursors, ix.clusters.starts)
		b.isSearchable = err == nil && (b.ascends(&ix.clusters, 0) || b.ascends(&ix.clusters, -1))
		b.values.reset()
	}
	return err
}

// ascends fills ascending, and says whether it deserves its name within each key.
func (b *bound) ascends(c *clusters, inverted int64) bool {
	b.inverted = inverted
	e, ascending := b.probing.e, b.ascending[1:][:len(c.rows)]
	kernel.Take(ascending, b.values.columns[0].words, c.rows)
	for i := 0; i < len(ascending) && inverted != 0; i++ {
		ascending[i] ^= inverted
	}
	defer e.release(e.mark())
	falls := e.allBits(maxBatchRows)
	starts := c.starts
	for from := 0; from < len(ascending); from += maxBatchRows {
		to := min(from+maxBatchRows, len(ascending))
		falls = falls[:kernel.Words(to-from)]
		kernel.Greater(falls, b.ascending[from:to], ascending[from:to])
		for ; int(starts[0]) < to; starts = starts[1:] {
			clearBit(falls, int(starts[0])-from)
		}
		if kernel.Any(falls) {
			return false
		}
	}
	return true
}

// limitsOf returns the values of the probing side, and clears the rows for which they are null. It is nil if the bound must be tested instead.
func (b *bound) limitsOf(left batch, rows []uint64) *vector.Vector {
	if !b.isSearchable || !kernel.Any(rows) {
		return nil
	}
	v, evaluated, _ := b.probing.evaluate(left, nil)
	if evaluated < left.rows || !v.isWords(b.probing.x.Type()) {
		return nil
	}
	if v.vector.Lo == math.MinInt64 || v.vector.Hi == math.MaxInt64 { // narrow needs the next integer
		return nil
	}
	if v.vector.Valid != nil {
		kernel.And(rows, v.vector.Valid)
	}
	return v.vector
}

// narrow shortens the ranges of positions of some keys to those that satisfy the bound. It overwrites limits.
func (b *bound) narrow(starts, keys []uint32, limits []int64, from, to []uint32) {
	op := b.op
	if b.inverted != 0 {
		op = op.Flipped()
	}
	afterEqual := int64(kernel.Bit(op == plan.Gt || op == plan.Le))
	for i, limit := range limits {
		limits[i] = (limit ^ b.inverted) + afterEqual
	}
	b.seek(starts, keys, limits)
	if op == plan.Gt || op == plan.Ge {
		for i, at := range limits[:len(from)] {
			from[i] = max(from[i], uint32(at))
		}
		return
	}
	for i, at := range limits[:len(to)] {
		to[i] = min(to[i], uint32(at))
	}
}

// seek replaces each limit by the first position of its key whose value is not less. Probes come nearly in the order of their times, so
// that is mostly the key's last answer, or a few steps after it.
//
//go:noinline
func (b *bound) seek(starts, keys []uint32, limits []int64) {
	const maxSteps = 8
	ascending, cursors := b.ascending[1:], b.cursors
	for i, key := range keys[:len(limits)] {
		at, end, limit := cursors[key], starts[key+1], limits[i]
		if start := starts[key]; at > start && ascending[at-1] >= limit {
			at = start + countBelow(ascending[start:at], limit)
		}
		for far := at + maxSteps; at < end && ascending[at] < limit; at++ {
			if at == far {
				at += countBelow(ascending[at:end], limit)
				break
			}
		}
		cursors[key] = at
		limits[i] = int64(at)
	}
}

// countBelow returns how many of one or more ascending values are less than a limit. It does not branch on them.
func countBelow(ascending []int64, limit int64) uint32 {
	first := uint64(0)
	for size := uint64(len(ascending)); size > 1; size -= size / 2 {
		first += size / 2 & -kernel.Bit(ascending[first+size/2] < limit)
	}
	return uint32(first + kernel.Bit(ascending[first] < limit))
}
