package relational

import (
	"slices"

	"github.com/musterdb/muster/query/fastpath"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// The sides of a join that stands for a subquery cannot be swapped, because its rows come in the order of the outer ones. If these are
// fewer, they are read first, and their keys filter the subquery's rows before the Index keeps any. That is a semi-join reduction.

// ReductionLimit returns up to how many rows of a join's left side should reduce the right. It is 0 if that is not worth trying, and in a
// shard.
func (p *Plan) ReductionLimit(join *Join) int {
	index := join.Right.(*Index)
	if p.planner == nil || !join.KeepsOrder || len(index.Keys) == 0 || len(p.OuterColumns(join)) > 0 {
		return 0
	}
	right := p.planner.estimateRows(index)
	if p.planner.estimateRows(join.Left) >= right || !fastpath.On(fastpath.Reduction) {
		return 0
	}
	return int(right)
}

// StoredKey returns the piece that has the rows of an index, and the stored INT or TEXT column that one of the keys is. A condition on that
// column drops just the rows with other keys. Both are nil if there is no such column.
func (o *Index) StoredKey(key int) (*Scan, plan.Expr) {
	input := o.Input
	for {
		_, exprs, _ := input.parts()
		project, ok := input.(*Project)
		if !ok || slices.ContainsFunc(exprs, mayFail) {
			break
		}
		input = project.Input
	}
	scan, isScan := input.(*Scan)
	id, isColumn := ColumnOf(o.Keys[key])
	if !isScan || !isColumn || !scan.extensible() || scan.Query.Grouped || scan.Query.HasWindows() {
		return nil, nil
	}
	// The statement's errors must not depend on how many outer rows there are.
	if slices.ContainsFunc(plan.Terms(scan.Query.Where), mayFail) || slices.ContainsFunc(scan.Query.Items, func(it plan.Item) bool { return mayFail(it.X) }) {
		return nil, nil
	}
	switch x := itemsOf(scan)[id].(type) {
	case *plan.Attr, *plan.Prop:
		_, isParameter := ColumnOf(x)
		if kind := x.Type().Kind; !isParameter && (kind == schema.KindInt || kind == schema.KindText) {
			return scan, x
		}
	}
	return nil, nil
}
