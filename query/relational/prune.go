package relational

import (
	"maps"
	"slices"

	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// prune returns an operator that computes and keeps no columns but the needed ones. Unless ordered is set, nobody sees the order of
// its rows. needed is not changed.
func (p *planner) prune(op Operator, needed columnSet, ordered bool) Operator {
	switch op := op.(type) {
	case *Scan:
		p.pruneScan(op, needed, ordered)
		return op
	case *CTEScan:
		p.pruneCTEScan(op, needed, ordered)
	case *FunctionScan:
		for i, id := range op.Columns {
			if !needed[id] {
				op.Columns[i] = NoColumn
			}
		}
	case *Project:
		op.Assignments = slices.DeleteFunc(op.Assignments, func(a Assignment) bool { return !needed[a.Column] })
		if len(op.Assignments) == 0 {
			return p.prune(op.Input, needed, ordered)
		}
	case *Sort:
		if !ordered {
			return p.prune(op.Input, needed, false)
		}
		op.absorbSort()
		op.Columns = needed.among(written(op))
	case *Limit:
		ordered = true
	case *Index:
		op.IsOrdered = ordered
		op.Columns = needed.among(written(op))
	case *Join:
		op.LeftColumns = needed.among(written(op.Left))
		ordered = false
	case *LateralJoin:
		return p.pruneLateralJoin(op, needed, ordered)
	case *Recursion:
		needed = setOf(op.Columns...)
	case *Aggregate:
		if op.KeepsFirstRow {
			op.Kept = needed.among(written(op.Input))
		}
		needed = setOf(op.Kept...)
		if op.KeepsFirstRow && !ordered {
			op.dropOrderOfTerms()
		}
		// The order of the input decides which row is the first, and breaks the ties of string_agg and array_agg.
		ordered = seesOrder(op, ordered)
	case *Window:
		ordered = true
	}
	inputs, exprs, _ := op.parts()
	below := p.reads(exprs...)
	maps.Copy(below, needed)
	if window, ok := op.(*Window); ok {
		window.Columns = below.among(written(window.Input))
	}
	for _, input := range inputs {
		*input = p.prune(*input, below, ordered)
	}
	return op
}

// absorbSort makes the keys of an earlier Sort the last ones of this one. They are then read only for the rows that tie.
func (o *Sort) absorbSort() {
	for input := &o.Input; ; {
		switch op := (*input).(type) {
		case *Project:
			input = &op.Input
		case *Filter:
			input = &op.Input
		case *Sort:
			o.Keys = slices.Concat(o.Keys, op.Keys)
			*input = op.Input
		default:
			return
		}
	}
}

// dropOrderOfTerms keeps the input of DISTINCT ON from being sorted by the terms, which do not decide which row of a group is the first.
func (o *Aggregate) dropOrderOfTerms() {
	terms, columns := split(o.Terms)
	switch input := o.Input.(type) {
	case *Sort:
		input.Keys = slices.DeleteFunc(input.Keys, func(key plan.OverOrder) bool { return slices.Contains(terms, key.X) })
	case *Scan:
		others := slices.DeleteFunc(slices.Clone(input.Query.Order), func(o plan.Order) bool { return slices.Contains(columns, input.Columns[o.Item]) })
		if input.extensible() && len(others) > 0 { // a piece without an order would break ties in another way
			input.Query.Order = others
		}
	}
}

func (p *planner) pruneLateralJoin(j *LateralJoin, needed columnSet, ordered bool) Operator {
	j.RightColumns = needed.among(written(j.Right))
	j.Right = p.prune(j.Right, needed, ordered)
	ofLeft := setOf(p.OuterColumns(j.Right)...)
	maps.Copy(ofLeft, needed)
	j.Left = p.prune(j.Left, ofLeft, ordered)
	return j
}

// pruneScan leaves a piece the needed items, and hidden after them those that only its order has.
func (p *planner) pruneScan(scan *Scan, needed columnSet, ordered bool) {
	q := scan.Query
	if q.Count {
		return
	}
	if !ordered && scan.extensible() {
		q.Order = nil
	}
	items, columns := q.Items, scan.Columns
	q.Items = nil
	scan.Columns = nil
	moved := map[int]int{}
	for i, id := range columns {
		if needed[id] {
			moved[i] = len(q.Items)
			q.Items = append(q.Items, items[i])
			scan.Columns = append(scan.Columns, id)
		}
	}
	// Rows that are only counted still need a column to travel in.
	if len(q.Items) == 0 {
		q.Items = []plan.Item{{Name: "1", X: plan.IntConst(schema.KindBool, 1)}}
		scan.Columns = []ColumnID{p.newColumn("", plan.Of(schema.KindBool))}
	}
	q.Visible = len(q.Items)
	for i, o := range q.Order {
		if _, ok := moved[o.Item]; !ok {
			moved[o.Item] = len(q.Items)
			q.Items = append(q.Items, items[o.Item])
		}
		q.Order[i].Item = moved[o.Item]
	}
	scan.noteParameters(p.Plan)
}
