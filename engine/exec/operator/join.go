package operator

import (
	"bytes"
	"cmp"
	"math"
	"slices"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/engine/exec/vector"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/relational"
	"github.com/musterdb/muster/storage/kernel"
)

// joiner runs a Join. For a batch of the left side it finds each row's range in the index, lists the pairs of these ranges a batch at a
// time, and tests the conditions that the index has not decided. Its pairs come in the order of the left side.
type joiner struct {
	*relational.Join
	e     *execution
	left  producer // the columns of leftLayout, and then the probes
	right *index

	// The layout of each side begins with the columns that are passed on.
	leftLayout              layout
	leftWanted, rightWanted int
	conditions              []*expression // over both layouts, without the equalities that the index decides

	maxPartners uint32 // that count for a row of the left side

	next        consumer
	rightPaired []bool // with KeepRight, by row
	columns     []values

	// These are about the batch of the left side that is at hand.
	batch    batch
	tested   []*expression
	matches  []match
	unlisted []match  // the end of matches whose pairs are still to be listed
	partners []uint32 // by row: how many it has so far; nil in a plain inner join
	settled  uint32   // the rows before this one have been passed on
}

func (e *execution) join(op *relational.Join, wanted []relational.ColumnID) (producer, layout) {
	planned, has := e.newJoiner(op, wanted)
	left, isLeftScan := op.Left.(*relational.Scan)
	right, isRightScan := op.Right.(*relational.Index).Input.(*relational.Scan)
	if e.shard == nil || !isLeftScan || !isRightScan || op.KeepsOrder {
		return planned, has
	}
	// The planner has guessed how many rows satisfy the conditions of two scans. The shards have counted them.
	mirrored, mirroredHas := e.newJoiner(op.Mirrored(), wanted)
	mirrored = e.arranged(mirrored, mirroredHas, has.ids)
	return func(next consumer) error {
		if at := e.shard.contacts; at.rowsOfAll(left) < at.rowsOfAll(right) {
			return mirrored(next)
		}
		return planned(next)
	}, has
}

func (e *execution) newJoiner(op *relational.Join, wanted []relational.ColumnID) (producer, layout) {
	right := op.Right.(*relational.Index)
	conditions := slices.DeleteFunc(slices.Clone(op.Conditions), (&index{Index: right}).decides)
	leftOut, rightOut := e.inputLayout(op.Left, wanted), e.inputLayout(right, wanted)
	j := &joiner{Join: op, e: e, leftWanted: len(leftOut.ids), rightWanted: len(rightOut.ids)}
	j.maxPartners = uint32(min(cmp.Or(op.MaxPartners, math.MaxInt32), math.MaxInt32))
	j.leftLayout = e.inputLayout(op.Left, wanted, conditions...)
	j.left = e.evaluated(op.Left, append(e.refs(j.leftLayout.ids), right.Probes...))
	j.right = e.newIndex(right, e.inputLayout(right, wanted, conditions...))
	j.conditions = e.newExpressions(conditions, layoutOf(j.leftLayout.ids, j.right.kept.ids))
	for _, condition := range j.conditions {
		if b := e.boundOf(condition, j.leftLayout, j.right.kept); b != nil && e.Spend == nil {
			j.right.bounds = append(j.right.bounds, b)
		}
	}
	j.right.keepsFirstRows = op.MaxPartners == 1 && len(conditions)+len(right.Order) == 0
	keyScanOf(e, op)
	if maxRows := e.plan.ReductionLimit(op); maxRows > 0 && !j.right.isPerRun {
		j.reduce(maxRows)
	}
	return j.produce, layoutOf(leftOut.ids, rightOut.ids)
}

// decides says whether a condition holds for all rows that the index finds.
func (ix *index) decides(condition plan.Expr) bool {
	c, ok := condition.(*plan.Cmp)
	if !ok || c.Op != plan.Eq || c.Version {
		return false
	}
	for i, key := range ix.Keys {
		if probe := ix.Probes[i]; ix.isExact(i) && (c.X == key && c.Y == probe || c.X == probe && c.Y == key) {
			return true
		}
	}
	return false
}

func (j *joiner) produce(next consumer) error {
	j.next = next
	j.right.isBuilt = j.right.isBuilt && !j.right.isPerRun
	if !j.KeepRight {
		return j.left(j.probe)
	}
	if err := j.right.build(); err != nil {
		return err
	}
	if err := zeroed(j.right.held, &j.rightPaired, j.right.rows.rows); err != nil {
		return err
	}
	if err := j.left(j.probe); err != nil {
		return err
	}
	return j.e.inBatches(len(j.rightPaired), maxBatchRows, func(from, rows int) error {
		unpaired := slices.DeleteFunc(j.e.rowsFrom(from, rows), func(row uint32) bool { return j.rightPaired[row] })
		return j.emit(nil, unpaired)
	})
}

// probe joins one batch of the left side.
func (j *joiner) probe(left batch) (err error) {
	e := j.e
	defer e.release(e.mark())
	if err := j.right.build(); err != nil {
		return err
	}
	probes := batch{left.rows, left.columns[len(j.leftLayout.ids):]}
	numbers, err := j.right.find(probes)
	if err != nil {
		return err
	}
	j.batch = left
	j.settled = 0
	if j.KeepLeft || j.MaxPartners > 0 {
		j.partners = vector.Fill(e.rowList(left.rows)[:left.rows], 0)
	}
	if hasRows, hasNulls := j.right.unknowns(); hasRows {
		// In NOT IN a null may equal anything.
		for row := range j.partners {
			j.partners[row] = uint32(kernel.Bit(hasNulls || probes.columns[0].isNull(row)))
		}
	}
	j.tested = append(j.tested[:0], j.conditions...)
	if j.right.clusters.areSingle() && left.rows <= firstBatchRows(j.tested) {
		return j.joinSingles(numbers)
	}
	j.findMatches(numbers)
	for size := firstBatchRows(j.tested); err == nil && int(j.settled) < left.rows; size *= 2 {
		size = min(size, e.batchRows)
		mark := e.mark()
		err = cmp.Or(j.joinPairs(j.listPairs(size)), e.ctx.Err())
		e.release(mark)
	}
	return err
}

// findMatches sets the matches of the keys that were found. It takes the bounds that it can search out of the tested conditions.
func (j *joiner) findMatches(numbers []int32) {
	e, starts := j.e, j.right.clusters.starts
	found := e.foundBits(numbers)
	limits := make([]*vector.Vector, 0, 2)
	for _, b := range j.right.bounds {
		v := b.limitsOf(j.batch, found)
		limits = append(limits, v)
		if v != nil {
			j.tested = slices.DeleteFunc(j.tested, func(x *expression) bool { return x == b.condition })
		}
	}

	// The lines of an order ask the same, one after the other, so only the first of each run is searched for.
	runs := noBits(e, len(numbers))
	kernel.MarkChanges(runs, numbers)
	for _, v := range limits {
		if v != nil {
			v.MarkChanges(runs)
		}
	}
	kernel.And(found, runs)
	heads := kernel.AppendRowsFrom(e.rowList(len(numbers)), found, 0)
	keys, from, to := e.rowList(len(heads))[:len(heads)], e.rowList(len(heads))[:len(heads)], e.rowList(len(heads))[:len(heads)]
	kernel.Take(keys, asRows(numbers), heads)
	kernel.Take(from, starts, keys)
	kernel.Take(to, starts[1:], keys)
	for i, v := range limits {
		if v != nil {
			j.right.bounds[i].narrow(starts, keys, e.scratch.Ints(vector.Take(&e.scratch, v, heads)), from, to)
		}
	}

	matches, count := slices.Grow(j.matches[:0], len(numbers))[:len(numbers)], 0
	for _, i := range nonEmpty(keys, from, to) {
		m := match{heads[i], from[i], to[i]}
		for more := true; more; more = int(m.row) < len(numbers) && !hasBit(runs, m.row) {
			matches[count] = m
			count++
			m.row++
		}
	}
	j.matches = matches[:count]
	j.unlisted = j.matches
}

// nonEmpty lists, in room, the ranges that begin before their end.
//
//go:noinline
func nonEmpty(room, from, to []uint32) []uint32 {
	count := uint64(0)
	for i, end := range to[:len(from)] {
		room[count] = uint32(i)
		count += kernel.Bit(from[i] < end)
	}
	return room[:count]
}

// joinSingles joins a batch to an index whose keys are unique, so that their numbers are the partners.
func (j *joiner) joinSingles(numbers []int32) error {
	e := j.e
	j.unlisted = nil
	if j.KeepLeft && !j.KeepRight && !j.Anti && len(j.tested) == 0 {
		return j.emit(allRows[:len(numbers)], asRows(numbers))
	}
	leftRows := kernel.AppendRowsFrom(e.rowList(len(numbers)), e.foundBits(numbers), 0)
	rightRows := asRows(numbers)
	if len(leftRows) < len(numbers) {
		rightRows = e.rowList(len(leftRows))[:len(leftRows)]
		kernel.Take(rightRows, asRows(numbers), leftRows)
	}
	return j.joinPairs(leftRows, rightRows)
}

// takeLeft returns a column of the left side for some pairs.
func (j *joiner) takeLeft(place int, rows []uint32) values {
	if bytes.Equal(arrow.GetBytes(rows), arrow.GetBytes(allRows[:j.batch.rows])) {
		return j.batch.columns[place]
	}
	return j.e.take(j.batch.columns[place], rows)
}

// listPairs takes at most so many pairs out of the matches that are not listed yet.
func (j *joiner) listPairs(most int) (leftRows, rightRows []uint32) {
	longest := uint32(math.MaxInt32)
	if len(j.tested) == 0 {
		longest = j.maxPartners
	}
	leftRows, rightRows = j.e.rowList(most), j.e.rowList(most)
	var count int
	count, j.unlisted = expandMatches(leftRows[:most+expandStride], rightRows[:most+expandStride], j.unlisted, longest)
	leftRows, rightRows = leftRows[:count], rightRows[:count]
	if !j.right.clusters.isInOrder {
		kernel.Take(rightRows, j.right.clusters.rows, rightRows)
	}
	return leftRows, rightRows
}

// expandStride is how many pairs are written at once. Most matches have no more, so their number takes no branch.
const expandStride = 4

// expandMatches lists the first longest pairs of each match, until the lists have only expandStride places left.
//
//go:noinline
func expandMatches(rows, positions []uint32, matches []match, longest uint32) (count int, rest []match) {
	positions = positions[:len(rows)]
	for i := range matches {
		m := &matches[i]
		row, at := m.row, m.from
		wanted := count + int(min(m.to-at, longest))
		end := min(wanted, len(rows)-expandStride)
		for k := count; k < end; k += expandStride {
			r, p := rows[k:k+expandStride:len(rows)], positions[k:k+expandStride:len(rows)]
			r[0], r[1], r[2], r[3] = row, row, row, row
			p[0], p[1], p[2], p[3] = at, at+1, at+2, at+3
			at += expandStride
		}
		if end < wanted {
			m.from += uint32(end - count)
			return end, matches[i:]
		}
		count = end
	}
	return count, nil
}

// joinPairs tests some pairs, and passes on what follows from them.
func (j *joiner) joinPairs(leftRows, rightRows []uint32) (err error) {
	leftRows, rightRows, failed := j.test(leftRows, rightRows)
	if j.KeepRight {
		for _, row := range rightRows {
			j.rightPaired[row] = true
		}
	}
	if j.partners != nil {
		leftRows, rightRows = j.countPartners(leftRows, rightRows)
	}

	// The rows from settled up to complete are now known to have no further pairs.
	complete := uint32(j.batch.rows)
	switch {
	case failed != nil && len(leftRows) > 0:
		complete = leftRows[len(leftRows)-1] + 1
	case failed != nil:
		complete = j.settled
	case len(j.unlisted) > 0:
		complete = j.unlisted[0].row
	}
	switch {
	case j.Anti:
		leftRows = j.unpaired(complete)
		rightRows = leftRows // no column of that side is read
	case j.KeepLeft:
		leftRows, rightRows = j.withUnpaired(leftRows, rightRows, j.unpaired(complete))
	}
	j.settled = complete
	err = j.e.inBatches(len(leftRows), maxBatchRows, func(from, rows int) error { return j.emit(leftRows[from:from+rows], rightRows[from:from+rows]) })
	return cmp.Or(err, failed)
}

// countPartners adds some pairs to partners, and returns them without those beyond maxPartners.
func (j *joiner) countPartners(leftRows, rightRows []uint32) (_, _ []uint32) {
	count := uint64(0)
	for i, row := range leftRows {
		leftRows[count] = row
		rightRows[count] = rightRows[i]
		count += kernel.Bit(j.partners[row] < j.maxPartners)
		j.partners[row]++
	}
	if len(j.unlisted) > 0 && j.partners[j.unlisted[0].row] >= j.maxPartners {
		j.unlisted = j.unlisted[1:]
	}
	return leftRows[:count], rightRows[:count]
}

// test keeps the pairs that satisfy the conditions.
func (j *joiner) test(leftRows, rightRows []uint32) (_, _ []uint32, _ error) {
	if len(j.tested) == 0 || len(leftRows) == 0 {
		return leftRows, rightRows, nil
	}
	// Only the columns that the conditions read are taken.
	firstRight := len(j.leftLayout.ids)
	pairs := batch{len(leftRows), make([]values, firstRight+len(j.right.kept.ids))}
	for _, x := range j.tested {
		for _, read := range x.reads {
			switch v := &pairs.columns[read.place]; {
			case v.vector != nil || v.boxed != nil:
			case read.place < firstRight:
				*v = j.takeLeft(read.place, leftRows)
			default:
				*v = j.e.takeStored(&j.right.rows.columns[read.place-firstRight], rightRows)
			}
		}
	}
	passed, err := j.e.passing(j.tested, pairs)
	for i, pair := range passed {
		leftRows[i] = leftRows[pair]
		rightRows[i] = rightRows[pair]
	}
	return leftRows[:len(passed)], rightRows[:len(passed)], err
}

// unpaired lists the rows from settled up to another that have no partner.
func (j *joiner) unpaired(before uint32) []uint32 {
	rows := j.e.allBits(int(before - j.settled))
	kernel.Range32(rows, j.partners[j.settled:before], 0, 0)
	return kernel.AppendRowsFrom(j.e.rowList(int(before-j.settled)), rows, j.settled)
}

// withUnpaired adds a pair with noRow for each of some left rows.
func (j *joiner) withUnpaired(leftRows, rightRows, unpaired []uint32) (lefts, rights []uint32) {
	pairs := len(leftRows) + len(unpaired)
	lefts, rights = j.e.rowList(pairs), j.e.rowList(pairs)
	// The two lists are merged only where their order can be seen.
	for (j.e.shard == nil || j.KeepsOrder) && len(leftRows) > 0 && len(unpaired) > 0 {
		if unpaired[0] < leftRows[0] {
			lefts = append(lefts, unpaired[0])
			rights = append(rights, noRow)
			unpaired = unpaired[1:]
		} else {
			lefts = append(lefts, leftRows[0])
			rights = append(rights, rightRows[0])
			leftRows = leftRows[1:]
			rightRows = rightRows[1:]
		}
	}
	rights = append(rights, rightRows...)
	vector.Fill(rights[len(rights):pairs], noRow)
	return append(append(lefts, leftRows...), unpaired...), rights[:pairs]
}

// emit passes some pairs on. Without leftRows that side is null.
func (j *joiner) emit(leftRows, rightRows []uint32) error {
	if len(rightRows) == 0 {
		return nil
	}
	j.columns = j.columns[:0]
	for i := range j.leftWanted {
		if leftRows == nil {
			j.columns = append(j.columns, j.e.nulls(len(rightRows)))
		} else {
			j.columns = append(j.columns, j.takeLeft(i, leftRows))
		}
	}
	j.columns = append(j.columns, j.right.rows.take(rightRows, j.rightWanted).columns...)
	return j.next(batch{len(rightRows), j.columns})
}
