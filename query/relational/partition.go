package relational

import (
	"maps"
	"slices"

	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// All rows of a contact are in one chunk. An operator is partitioned by contact if running it for each range of contacts by itself gives
// the same rows as running it once. A scan is. So are a filter, a projection and UNION ALL over partitioned inputs; a join of two of them
// on the contact; a join of one with a few other rows, which every range gets; and groups and windows that have the contact among their
// terms. DISTINCT and the other set operators are groups.
//
// The same rules hold for ranges of another key (partitionkey.go).

// partitioned is an operator in the form in which the shards run it.
type partitioned struct {
	op  Operator
	key *partitionKey // nil for the contact
	// keys has the columns whose values are keys of the range, or null. It says of each whether it is never null, except where the key
	// itself is, which is in one range. Nulls equal nothing, so they do not matter to a join. But they are one group, which all ranges
	// would share.
	keys map[ColumnID]bool
	// either has pairs of these columns of which at least one is not null, as after a FULL JOIN.
	either [][2]ColumnID
	// order is that of the original operator. op has left the sorting to whoever needs it.
	order []plan.OverOrder
	// positions number the rows in the order of the scans. They break the last ties where the key is not the contact, since the rows of one
	// contact and time may then lie in different ranges.
	positions []plan.Expr
	// pays says that op does more than the shards would do anyway.
	pays bool
}

// with returns a copy with another operator.
func (part *partitioned) with(op Operator) *partitioned {
	copied := *part
	copied.op = op
	copied.keys = maps.Clone(part.keys)
	return &copied
}

// wholeOrder returns the order in which the rows of all ranges are to be brought.
func (part *partitioned) wholeOrder() []plan.OverOrder {
	order := slices.Clip(part.order)
	for _, position := range part.positions {
		order = append(order, plan.OverOrder{X: position})
	}
	return order
}

// keyOf says whether an expression is a key of the range or null, and whether it is never null.
func (part *partitioned) keyOf(x plan.Expr) (isKey, neverNull bool) {
	if id, ok := ColumnOf(x); ok {
		neverNull, isKey = part.keys[id]
		return isKey, neverNull
	}
	if c, ok := x.(*plan.Case); ok && len(c.Whens) == 1 && (c.Else == nil || plan.Nothing(c.Else)) { // as FILTER makes it
		return part.isKey(c.Whens[0].Then), false
	}
	call, ok := x.(*plan.Call)
	if !ok || call.Fn != plan.FnCoalesce {
		return false, false
	}
	columns := columnSet{}
	for _, arg := range call.Args {
		isKey, isKnown := part.keyOf(arg)
		if !isKey {
			return false, false
		}
		neverNull = neverNull || isKnown
		if id, ok := ColumnOf(arg); ok {
			columns[id] = true
		}
	}
	return true, neverNull || slices.ContainsFunc(part.either, func(pair [2]ColumnID) bool { return columns[pair[0]] && columns[pair[1]] })
}

func (part *partitioned) isKey(x plan.Expr) bool {
	isKey, _ := part.keyOf(x)
	return isKey
}

// separates says whether rows of different ranges always differ in an expression.
func (part *partitioned) separates(x plan.Expr) bool {
	_, neverNull := part.keyOf(x)
	return neverNull
}

// assign notes that a column gets a value, of which from knows what it is.
func (part *partitioned) assign(a Assignment, from *partitioned) {
	isKey, neverNull := from.keyOf(a.X)
	delete(part.keys, a.Column)
	if isKey {
		part.keys[a.Column] = neverNull
	}
	part.either = slices.DeleteFunc(slices.Clone(part.either), func(pair [2]ColumnID) bool { return slices.Contains(pair[:], a.Column) })
}

// partitioner finds the forms of operators that are partitioned by one key. That of the contact turns to other keys where it fails.
type partitioner struct {
	*distributor
	key        *partitionKey // nil for the contact
	isTrial    bool          // see partitionByKey
	partitions map[request]*partitioned
	ctes       map[*CTE]*CTE
}

func newPartitioner(d *distributor, key *partitionKey) *partitioner {
	return &partitioner{distributor: d, key: key, partitions: map[request]*partitioned{}, ctes: map[*CTE]*CTE{}}
}

// partition returns nil for an operator that is not partitioned.
func (d *partitioner) partition(op Operator, ordered bool) *partitioned {
	key := request{op, ordered}
	part, known := d.partitions[key]
	if !known && d.readsOnlyInput(op) {
		part = d.partitionOnce(op, ordered)
		if part == nil {
			part = d.partitionByKey(op, ordered)
		}
	}
	d.partitions[key] = part
	return part
}

func (d *partitioner) partitionOnce(op Operator, ordered bool) *partitioned {
	if scan, ok := op.(*Scan); ok {
		return d.partitionScan(scan, ordered)
	}
	if scan, ok := op.(*CTEScan); ok {
		return d.partitionCTE(scan, ordered)
	}
	inputs := Inputs(op)
	if len(inputs) == 0 {
		return nil
	}
	input := d.partition(inputs[0], seesOrder(op, ordered))
	if input == nil {
		return nil
	}
	original := op
	out := input.with(withInputs(op, func(Operator) Operator { return input.op }))
	switch op := out.op.(type) {
	case *Filter:
		out.pays = true
	case *Project:
		for _, a := range op.Assignments {
			out.assign(a, out)
		}
	case *Enumerate: // rows with the same number are of one range, as those of a contact are
		out.keys[op.Column] = true
	case *Sort: // if it has a limit, so has the operator above it
		out.op = input.op
		out.order = slices.Concat(op.Keys, input.order)
	case *Window:
		for i := range op.Functions {
			if !slices.ContainsFunc(op.Functions[i].Partition, input.separates) {
				return nil
			}
		}
		op.Ties = slices.Concat(op.Ties, input.order)
		out.pays = true
	case *Aggregate:
		return partitionGroups(op, input)
	case *Append:
		return d.partitionAppend(input, d.partition(inputs[1], ordered), ordered)
	case *Join:
		return d.partitionJoin(op, input, original.(*Join), ordered)
	default:
		return nil
	}
	return out
}

func (d *partitioner) partitionScan(scan *Scan, ordered bool) *partitioned {
	q := scan.Query
	if !scan.extensible() || !canUnfold(q) || slices.ContainsFunc(q.Items, d.isUnnamedValue) {
		return nil
	}
	if q.Grouped && !slices.ContainsFunc(q.Group, plan.IsContact) && !d.hasManyGroups(q) || d.key != nil && d.key.of[scan] == nil {
		return nil
	}
	if q.Grouped || len(q.Order) > 0 {
		unfolded := d.unfold(scan, ordered)
		if d.key != nil {
			d.key.of[Leaves[*Scan](unfolded)[0]] = d.key.of[scan]
		}
		if d.partition(unfolded, ordered) == nil {
			return nil
		}
		part := *d.partition(unfolded, ordered)
		// As a piece, the groups of all contacts would be merged and sorted. Those by the contact alone need no table there.
		part.pays = len(q.Overs) > 0 || len(q.Group) > 1 && !ordered
		if part.key != nil && q.Grouped { // but to sort all groups here would cost more than to merge them
			part.pays = part.pays || !ordered || q.Having != nil
		}
		return &part
	}
	if d.key != nil {
		return d.keyedScan(scan)
	}
	part := &partitioned{op: scan, keys: map[ColumnID]bool{}}
	for i, id := range scan.Columns {
		if plan.IsContact(q.Items[i].X) {
			part.keys[id] = true
		}
	}
	return part
}

// isUnnamedValue says whether only a * has brought in an item that is a named value. It is null where it fails, which takes a piece of its own.
func (d *partitioner) isUnnamedValue(item plan.Item) bool {
	return item.Value != 0 && d.opt.Unnamed != nil && d.sch != nil &&
		slices.ContainsFunc(d.sch.Values, func(v schema.Segment) bool { return v.ID == item.Value && d.opt.Unnamed(v.Name) })
}

// isOnKey says whether an index finds only rows of the probing row's range. right may be nil.
func isOnKey(index *Index, left, right *partitioned) bool {
	for i := 0; i < len(index.Keys) && right != nil && right.key == left.key; i++ {
		// In NOT IN the null of one range would count for all. Of a scan by another key, all ranges know whether it has rows and nulls.
		hasNulls := !right.separates(index.Keys[i]) || !left.separates(index.Probes[i])
		if right.key != nil {
			_, isScan := right.op.(*Scan)
			hasNulls = !isScan
		}
		if right.isKey(index.Keys[i]) && left.isKey(index.Probes[i]) && (!index.WithUnknown || !hasNulls) {
			return true
		}
	}
	return false
}

// partitionGroups changes op, which is a copy.
func partitionGroups(op *Aggregate, input *partitioned) *partitioned {
	terms, _ := split(op.Terms)
	// The texts that string_agg joins are counted on the node that was asked, against what the caller may export. Only ranges of a key
	// are sure to run there.
	if !slices.ContainsFunc(terms, input.separates) || op.joinsInOrder() && input.key == nil {
		return nil
	}
	out := &partitioned{op: op, key: input.key, keys: map[ColumnID]bool{}}
	if op.KeepsFirstRow {
		out = input.with(op)
	}
	if seesOrder(op, false) {
		// The rows of a group agree in its terms, so sorting by these would not change their order.
		keys := slices.DeleteFunc(slices.Clone(input.order), func(key plan.OverOrder) bool { return slices.Contains(terms, key.X) })
		if len(keys) > 0 {
			op.Input = &Sort{Input: op.Input, Keys: keys, Limit: -1}
		}
	}
	for _, term := range op.Terms {
		out.assign(term, input)
	}
	out.pays = true
	return out
}

func (d *partitioner) partitionAppend(left, right *partitioned, ordered bool) *partitioned {
	// No order of columns could put the sorted rows of the left side before those of the right.
	if right == nil || right.key != left.key || ordered && len(left.order)+len(right.order) > 0 {
		return nil
	}
	op := &Append{left.op, right.op}
	out := &partitioned{op: op, key: left.key, keys: map[ColumnID]bool{}, pays: left.pays || right.pays}
	out.positions = d.commonPositions(op, left.positions, right.positions)
	for id, neverNull := range left.keys {
		if neverNullToo, isKey := right.keys[id]; isKey {
			out.keys[id] = neverNull && neverNullToo
		}
	}
	return out
}

// partitionJoin changes op, which is a copy.
func (d *partitioner) partitionJoin(op *Join, left *partitioned, original *Join, ordered bool) *partitioned {
	planned := *op
	planned.Right = original.Right
	index := *original.Right.(*Index)
	op.Right = &index
	out := left.with(op)
	out.pays = true
	if !op.KeepsOrder {
		out.order = nil
	}
	right := d.partition(index.Input, index.IsOrdered)
	if !isOnKey(&index, left, right) {
		// Another key comes before a broadcast, whose rows are computed at once.
		if byKey := d.partitionByKey(original, ordered); byKey != nil {
			return byKey
		}
		// No range could tell that a broadcast row has no partner in any other.
		if op.KeepRight || index.Correlated {
			return nil
		}
		rows := d.broadcast(&planned, d.isTrial)
		if rows == nil {
			return nil
		}
		index.Input = rows
		return out
	}
	index.Input = right.op
	if index.IsOrdered {
		index.Order = slices.Concat(index.Order, right.order)
	}
	if op.KeepRight {
		out.either = nil
		out.positions = slices.Concat(left.positions, right.positions)
	}
	for id, neverNull := range right.keys {
		out.keys[id] = neverNull && !op.KeepLeft
	}
	for id, neverNull := range left.keys {
		out.keys[id] = neverNull && !op.KeepRight
		for other, neverNullToo := range right.keys {
			if neverNull && neverNullToo && op.KeepLeft && op.KeepRight {
				out.either = append(out.either, [2]ColumnID{id, other})
			}
		}
	}
	return out
}
