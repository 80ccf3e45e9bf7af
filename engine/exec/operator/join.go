package operator

import (
	"cmp"
	"math"
	"slices"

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
	// The planner has guessed how many rows satisfy the conditions of two scans. A chunk has counted them.
	mirrored, mirroredHas := e.newJoiner(op.Mirrored(), wanted)
	mirrored = e.arranged(mirrored, mirroredHas, has.ids)
	return func(next consumer) error {
		if rows := e.shard.contacts.chunk.rows; rows[left] < rows[right] {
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
	j.matches, err = j.right.find(probes, j.matches)
	if err != nil {
		return err
	}
	j.batch = left
	j.settled = 0
	if j.KeepLeft || j.MaxPartners > 0 {
		j.partners = vector.Fill(e.rowList(left.rows)[:left.rows], 0)
	}
	if j.right.WithUnknown && j.right.rows.rows > 0 {
		// In NOT IN a null may equal anything.
		for row := range j.partners {
			j.partners[row] = uint32(kernel.Bit(len(j.right.nullRows) > 0 || probes.columns[0].isNull(row)))
		}
	}
	j.tested = append(j.tested[:0], j.conditions...)
	j.unlisted = j.matches
	for _, b := range j.right.bounds {
		if narrowed, ok := b.narrow(left, j.unlisted); ok {
			j.unlisted = narrowed
			j.tested = slices.DeleteFunc(j.tested, func(x *expression) bool { return x == b.condition })
		}
	}
	for size := firstBatchRows(j.tested); err == nil && int(j.settled) < left.rows; size *= 2 {
		size = min(size, e.batchRows)
		mark := e.mark()
		err = cmp.Or(j.joinPairs(j.listPairs(size)), e.ctx.Err())
		e.release(mark)
	}
	return err
}

// listPairs takes at most so many pairs out of the matches that are not listed yet.
func (j *joiner) listPairs(most int) (leftRows, rightRows []uint32) {
	leftRows, rightRows = j.e.rowList(most)[:most], j.e.rowList(most)[:most]
	indexed, matches := j.right.clusters.rows, j.unlisted
	longest := uint32(math.MaxInt32)
	if len(j.tested) == 0 {
		longest = j.maxPartners
	}
	count := 0
	for i, m := range matches {
		at, end := m.from, min(m.to, m.from+longest)
		for ; at < end && count < most; at++ {
			leftRows[count] = m.row
			rightRows[count] = indexed[at]
			count++
		}
		if at < end {
			matches[i].from = at
			j.unlisted = matches[i:]
			return leftRows, rightRows
		}
	}
	j.unlisted = nil
	return leftRows[:count], rightRows[:count]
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
				*v = j.e.take(j.batch.columns[read.place], leftRows)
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
			j.columns = append(j.columns, j.e.take(j.batch.columns[i], leftRows))
		}
	}
	j.columns = append(j.columns, j.right.rows.take(rightRows, j.rightWanted).columns...)
	return j.next(batch{len(rightRows), j.columns})
}
