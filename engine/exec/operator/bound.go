package operator

import (
	"math"
	"slices"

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
	ascending    []int64 // the same by position, each xor inverted
	inverted     int64   // all bits if the values descend in the order of the index, and else none
	isSearchable bool    // in the index as it is built now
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
		err = zeroed(ix.held, &b.ascending, len(ix.clusters.rows))
		b.isSearchable = err == nil && (b.ascends(&ix.clusters, 0) || b.ascends(&ix.clusters, -1))
		b.values.reset()
	}
	return err
}

// ascends fills ascending, and says whether it deserves its name within each key.
func (b *bound) ascends(c *clusters, inverted int64) bool {
	b.inverted = inverted
	words := b.values.columns[0].words
	for position, row := range c.rows {
		b.ascending[position] = words[row] ^ inverted
	}
	for key, end := range c.starts[1:] {
		if !slices.IsSorted(b.ascending[c.starts[key]:end]) {
			return false
		}
	}
	return true
}

// narrow shortens some matches to the positions that satisfy the bound, and drops the empty ones. It is false if the bound must be tested
// instead.
func (b *bound) narrow(left batch, matches []match) (_ []match, ok bool) {
	if !b.isSearchable || len(matches) == 0 {
		return matches, false
	}
	v, evaluated, _ := b.probing.evaluate(left, nil)
	if evaluated < left.rows || !v.isWords(b.probing.x.Type()) {
		return matches, false
	}
	op := b.op
	if b.inverted != 0 {
		op = op.Flipped()
	}
	afterEqual := op == plan.Gt || op == plan.Le
	isLower := op == plan.Gt || op == plan.Ge
	limits := b.probing.e.scratch.Ints(v.vector)
	if nulls := b.probing.e.nullBits(v, left.rows); kernel.Any(nulls) {
		matches = slices.DeleteFunc(matches, func(m match) bool { return hasBit(nulls, m.row) })
	}
	count := uint64(0)
	var searched match // the rows of one order ask the same, one after the other
	var position uint32
	for _, m := range matches {
		if m.from != searched.from || m.to != searched.to || limits[m.row] != limits[searched.row] {
			position = m.from + countBelow(b.ascending[m.from:m.to], limits[m.row]^b.inverted, afterEqual)
			searched = m
		}
		if isLower {
			m.from = position
		} else {
			m.to = position
		}
		matches[count] = m
		count += kernel.Bit(m.from < m.to)
	}
	return matches[:count], true
}

// countBelow returns how many of some ascending values are less than a limit, or with orEqual not greater. It does not branch on them.
func countBelow(ascending []int64, limit int64, orEqual bool) uint32 {
	if len(ascending) == 0 || orEqual && limit == math.MaxInt64 {
		return uint32(len(ascending))
	}
	limit += int64(kernel.Bit(orEqual))
	first := uint64(0)
	for size := uint64(len(ascending)); size > 1; size -= size / 2 {
		first += size / 2 & -kernel.Bit(ascending[first+size/2] < limit)
	}
	return uint32(first + kernel.Bit(ascending[first] < limit))
}
