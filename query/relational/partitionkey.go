package relational

import (
	"cmp"
	"slices"

	"github.com/musterdb/muster/query/fastpath"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// A join, a window or groups whose keys lack the contact can still run range by range, if one node has all shards. A range then has
// all rows with some values of one key, from whichever shards. Nothing is assumed about the contacts of a value, and null is a value too.
//
//  1. An operator that is not partitioned by contact names the columns by which it would pay to divide it (keyColumns).
//  2. Such a column is traced down to an item of each scan below it, across the equalities of joins (trace).
//  3. A partitioner for that key checks the whole subtree by the rules of partition.go. So a wrong choice in the first two steps can
//     cost time, but changes no answer.

// partitionKey is what divides the rows of a subtree in the place of the contact.
type partitionKey struct {
	of  map[*Scan]plan.Expr // its value for a row of each piece, before any grouping
	typ plan.Type
	// traced has the results of trace, which would otherwise take exponential time in a chain of CTEs with two references each.
	traced map[columnOfOperator]bool
}

type columnOfOperator struct {
	op     Operator
	column ColumnID
}

// rowsPerGroup is how many rows a value may have on average, and still count as an id. Fewer groups are made faster by a piece, whose
// tables then stay in the cache and cost little to merge.
const rowsPerGroup = 12

// partitionByKey returns an operator as it is partitioned by the best key other than the contact, or nil.
func (d *partitioner) partitionByKey(op Operator, ordered bool) *partitioned {
	if d.key != nil || !d.isPlacing || d.opt.Distinct == nil {
		return nil
	}
	columns := d.keyColumns(op)
	if len(columns) == 0 || d.inputNeedsItsKey(op, ordered) {
		return nil
	}
	for _, column := range columns {
		key := d.keyOfColumn(op, column)
		if key == nil || !d.suits(key, op) {
			continue
		}
		// A trial computes no broadcast, which would be in vain if another key were chosen.
		trial := newPartitioner(d.distributor, key)
		trial.isTrial = true
		if part := trial.partition(op, ordered); part != nil && usesKey(part.op) && fastpath.On(fastpath.PartitionByKey) {
			return newPartitioner(d.distributor, key).partition(op, ordered)
		}
	}
	return nil
}

// inputNeedsItsKey says whether the input of a grouping or a window combines rows by a key already. That mostly leaves fewer rows, and
// would be slower under any other.
func (d *partitioner) inputNeedsItsKey(op Operator, ordered bool) (combines bool) {
	if _, isJoin := op.(*Join); isJoin {
		return false
	}
	input := d.partition(Inputs(op)[0], seesOrder(op, ordered))
	if input == nil {
		return false
	}
	walkShipped(input.op, func(op Operator) {
		switch op.(type) {
		case *Aggregate, *Window, *Join:
			combines = combines || usesKey(op)
		}
	})
	return combines
}

// usesKey is false for a join that has only got its right side broadcast.
func usesKey(op Operator) bool {
	join, isJoin := op.(*Join)
	if !isJoin {
		return true
	}
	_, isBroadcast := join.Right.(*Index).Input.(*Broadcast)
	return !isBroadcast
}

// keyColumns returns the columns by which an operator could be divided, those with most values first.
func (d *partitioner) keyColumns(op Operator) (columns []ColumnID) {
	var keys []plan.Expr
	switch op := op.(type) {
	case *Aggregate:
		// These two have no partial form, and would otherwise get all their rows on the node that was asked.
		if len(op.Ordered) > 0 || op.KeepsFirstRow || d.makesManyGroups(op) {
			keys, _ = split(op.Terms)
		}
	case *Window:
		keys = op.Functions[0].Partition
	case *Join:
		keys = op.Right.(*Index).Probes
	}
	values := map[ColumnID]float64{}
	for _, x := range keys {
		if id, ok := ColumnOf(x); ok {
			columns = append(columns, id)
			values[id], _ = d.valuesOfColumn(op, x)
		}
	}
	slices.SortStableFunc(columns, func(a, b ColumnID) int { return cmp.Compare(values[b], values[a]) })
	return columns
}

// keyOfColumn returns the key that a column of an operator or of its inputs stands for, or nil if it cannot be traced.
func (d *partitioner) keyOfColumn(op Operator, column ColumnID) *partitionKey {
	key := &partitionKey{of: map[*Scan]plan.Expr{}, typ: d.ref(column).Type(), traced: map[columnOfOperator]bool{}}
	if !d.trace(op, column, key) {
		return nil
	}
	return key
}

// trace adds to a key the item of each piece from which a column has its values, or which a join compares with it.
func (d *partitioner) trace(op Operator, column ColumnID, key *partitionKey) bool {
	at := columnOfOperator{op, column}
	if _, isKnown := key.traced[at]; !isKnown {
		key.traced[at] = d.traceOnce(op, column, key)
	}
	return key.traced[at]
}

func (d *partitioner) traceOnce(op Operator, column ColumnID, key *partitionKey) bool {
	switch op := op.(type) {
	case *Scan:
		item := slices.Index(op.Columns, column)
		if item < 0 || op.Query.Count {
			return false
		}
		x := op.Query.Items[item].X
		if term, ok := x.(*plan.GroupRef); ok {
			x = op.Query.Group[term.Index]
		} else if op.Query.Grouped {
			return false
		}
		key.of[op] = x
		return true
	case *CTEScan:
		at := slices.Index(op.Columns, column)
		return at >= 0 && d.trace(d.unplaced[&op.CTE.Input], op.CTE.Columns[at], key)
	case *Project:
		return d.traceAssigned(op, op.Assignments, column, key)
	case *Aggregate:
		return d.traceAssigned(op, op.Terms, column, key)
	case *Append:
		return d.trace(op.Left, column, key) && d.trace(op.Right, column, key)
	case *Join:
		return d.traceJoin(op, column, key)
	case *Filter, *Sort, *Window, *Enumerate:
		return d.trace(Inputs(op)[0], column, key)
	}
	return false
}

func (d *partitioner) traceAssigned(op Operator, assignments []Assignment, column ColumnID, key *partitionKey) bool {
	at := slices.IndexFunc(assignments, func(a Assignment) bool { return a.Column == column })
	if at < 0 {
		return d.trace(Inputs(op)[0], column, key)
	}
	x := assignments[at].X
	if call, ok := x.(*plan.Call); ok && call.Fn == plan.FnCoalesce { // as USING makes it in a FULL JOIN
		x = call.Args[0]
	}
	source, isColumn := ColumnOf(x)
	if slices.ContainsFunc(assignments[:at], func(a Assignment) bool { return a.Column == source }) && isColumn {
		return d.traceAssigned(op, assignments[:at], source, key)
	}
	return isColumn && d.trace(Inputs(op)[0], source, key)
}

func (d *partitioner) traceJoin(op *Join, column ColumnID, key *partitionKey) bool {
	index := op.Right.(*Index)
	for i := range index.Keys {
		left, isLeftColumn := ColumnOf(index.Probes[i])
		right, isRightColumn := ColumnOf(index.Keys[i])
		if isLeftColumn && isRightColumn && (left == column || right == column) {
			// A right side that has no such scans may still be broadcast.
			_ = d.trace(index.Input, right, key)
			return d.trace(op.Left, left, key)
		}
	}
	return d.trace(op.Left, column, key)
}

// suits says whether the shards can divide rows by a key, and whether that is likely to save an operator time.
func (d *partitioner) suits(key *partitionKey, op Operator) bool {
	switch key.typ.Kind {
	case schema.KindText, schema.KindInt, schema.KindDate, schema.KindTimestamp:
	default:
		return false
	}
	areIDs := true
	for scan, x := range key.of {
		// Few rows are better found by themselves, and then filter the other side of their join.
		if x.Type() != key.typ || key.typ.Quotient || d.hasFewRows(scan.Query) {
			return false
		}
		areIDs = areIDs && d.isID(scan.Query, x)
	}
	join, isJoin := op.(*Join)
	if !isJoin || areIDs {
		return true
	}
	// Values that repeat are matched once each with the rows of a broadcast.
	return d.estimateRows(join.Right) > maxBroadcastRows && join.KeyScan() == nil
}

// isID says whether an expression is a stored text of events of which few share a value.
func (d *partitioner) isID(q *plan.Query, x plan.Expr) bool {
	values, known := d.opt.Distinct(x)
	_, isProperty := x.(*plan.Prop)
	return known && isProperty && float64(values)*rowsPerGroup >= d.rowsOfTable(q.From)
}

// hasFewRows says whether a piece asks for some contacts, or for single values of an id.
func (d *partitioner) hasFewRows(q *plan.Query) bool {
	if _, namesContacts := q.Asks(); namesContacts {
		return true
	}
	return slices.ContainsFunc(plan.Terms(q.Where), func(condition plan.Expr) bool {
		switch c := condition.(type) {
		case *plan.Cmp:
			_, isConstant := plan.AsConst(c.Y)
			return c.Op == plan.Eq && isConstant && d.isRare(q, c.X, 1)
		case *plan.In:
			return len(c.Values) > 0 && d.isRare(q, c.X, len(c.Values))
		}
		return false
	})
}

// isRare says whether so many values of an expression are likely to be in a thousandth of a piece's rows at most.
func (d *partitioner) isRare(q *plan.Query, x plan.Expr, count int) bool {
	values, known := d.opt.Distinct(x)
	return known && values > 1000*int64(count) && d.isID(q, x)
}

// hasManyGroups says whether a grouped piece has an id among its terms, or terms that are like one together.
func (d *partitioner) hasManyGroups(q *plan.Query) bool {
	if d.opt.Distinct == nil || !q.Grouped || slices.ContainsFunc(q.Group, plan.IsContact) {
		return false
	}
	// Attributes get their buckets by a hash. That costs more than it saves where the piece drops most of its groups by itself.
	if q.From == 0 && (q.Having != nil || q.Limit >= 0) {
		return false
	}
	var groups groupEstimate
	for _, term := range q.Group {
		groups.add(d.valuesOf(term))
	}
	return groups.areMany(d.rowsOfTable(q.From))
}

// makesManyGroups is hasManyGroups of an operator.
func (d *partitioner) makesManyGroups(op *Aggregate) bool {
	var groups groupEstimate
	for _, term := range op.Terms {
		groups.add(d.valuesOfColumn(op.Input, term.X))
	}
	rows := 0.0
	walkShipped(op.Input, func(op Operator) {
		if scan, ok := op.(*Scan); ok {
			rows = max(rows, d.rowsOfTable(scan.Query.From))
		}
	})
	return groups.areMany(rows)
}

// groupEstimate takes terms for independent.
type groupEstimate struct {
	groups  float64
	isKnown bool // some term's values were counted, and not only guessed
}

func (e *groupEstimate) add(values float64, known bool) {
	e.groups = max(e.groups, 1) * values
	e.isKnown = e.isKnown || known
}

func (e *groupEstimate) areMany(rows float64) bool { return e.isKnown && e.groups*rowsPerGroup >= rows }

// valuesOf returns about how many values an expression of a row has.
func (d *partitioner) valuesOf(x plan.Expr) (values float64, known bool) {
	if counted, known := d.opt.Distinct(x); known {
		return float64(counted), true
	}
	const guessedDays, guessedValues = 100, 4
	if isInstant(x) {
		return guessedDays, false
	}
	return guessedValues, false
}

// valuesOfColumn is valuesOf for an expression over the columns of an operator.
func (d *partitioner) valuesOfColumn(op Operator, x plan.Expr) (values float64, known bool) {
	values, _ = d.valuesOf(x)
	column, isColumn := ColumnOf(x)
	if !isColumn {
		return values, false
	}
	if key := d.keyOfColumn(op, column); key != nil {
		for _, stored := range key.of {
			if counted, isCounted := d.valuesOf(stored); isCounted && (!known || counted > values) {
				values, known = counted, true
			}
		}
	}
	return values, known
}

// keyedScan returns an ungrouped piece with its key as the first column, and the position of each row as the last.
func (d *partitioner) keyedScan(scan *Scan) *partitioned {
	x := d.key.of[scan]
	at := slices.IndexFunc(scan.Query.Items[:len(scan.Columns)], func(item plan.Item) bool { return item.X == x || plan.SameColumn(item.X, x) })
	if at < 0 || x.Type() != d.key.typ || d.ref(scan.Columns[at]).Type() != d.key.typ {
		return nil
	}
	keyed := &Scan{Query: new(*scan.Query), Columns: slices.Clone(scan.Columns), Parameters: scan.Parameters}
	items := slices.Clone(scan.Query.Items[:len(scan.Columns)])
	items[0], items[at] = items[at], items[0]
	keyed.Columns[0], keyed.Columns[at] = keyed.Columns[at], keyed.Columns[0]
	keyed.Query.Items = items

	part := &partitioned{op: keyed, key: d.key, keys: map[ColumnID]bool{}}
	for i, item := range items {
		if item.X == x || plan.SameColumn(item.X, x) {
			part.keys[keyed.Columns[i]] = true
		}
	}
	position := d.newColumn("position", plan.Of(schema.KindInt))
	keyed.add(position, plan.Item{Name: "position", X: plan.IntConst(schema.KindInt, 0)})
	part.positions = []plan.Expr{d.ref(position)}
	return part
}

// commonPositions has both sides of UNION ALL write their positions into the same columns. The shards number the rows of the left side
// first.
func (d *partitioner) commonPositions(op *Append, left, right []plan.Expr) (common []plan.Expr) {
	count := max(len(left), len(right))
	if count == 0 {
		return nil
	}
	leftProject, rightProject := &Project{Input: op.Left}, &Project{Input: op.Right}
	op.Left, op.Right = leftProject, rightProject
	at := func(positions []plan.Expr, i int) plan.Expr {
		if i < len(positions) {
			return positions[i]
		}
		return plan.IntConst(schema.KindInt, 0)
	}
	for i := range count {
		common = append(common, d.commonColumn(leftProject, rightProject, at(left, i), at(right, i)))
	}
	return common
}

// isWorthLifting says whether a grouped piece by itself is better taken apart, so that each range drops its own groups. The shards have
// a shortcut of their own for the groups with the greatest counts and sums.
func (d *partitioner) isWorthLifting(q *plan.Query) bool {
	if q.Count || !canUnfold(q) || q.Having == nil && (q.Limit < 0 || len(q.Order) == 0) {
		return false
	}
	if q.Having == nil {
		switch first := q.Items[q.Order[0].Item].X.(type) {
		case *plan.GroupRef:
			return false
		case *plan.TotalRef:
			fn := q.Totals[first.Index].Fn
			isWeight := fn == plan.TotalRows || fn == plan.TotalCount || fn == plan.TotalDistinct || fn == plan.TotalSum
			if isWeight && q.Order[0].Desc && !slices.ContainsFunc(q.Items, isComputed) {
				return false
			}
		}
	}
	return d.hasManyGroups(q)
}

func isComputed(item plan.Item) bool {
	switch item.X.(type) {
	case *plan.GroupRef, *plan.TotalRef:
		return false
	}
	return true
}
