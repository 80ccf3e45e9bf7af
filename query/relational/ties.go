package relational

import (
	"slices"

	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// Rows that tie in an order are ordered by contact, time and arrival (rule 21.1). An ordered piece does that by itself. An operator gets
// its rows in an order that depends on the spread and on where it runs, so it has the contact and the time as its last sort keys. Arrival
// needs no key: scans return the events of one contact and time in that order, and all sorts are stable.

// tieBreakers returns the expressions that order the tied rows of an ungrouped piece.
func (p *planner) tieBreakers(q *plan.Query) []plan.Expr {
	text := plan.Of(schema.KindText)
	if q.From == 0 {
		return []plan.Expr{&plan.Attr{ID: schema.AttrIDOf, T: text}}
	}
	property := func(name string, id schema.PropID, t plan.Type) plan.Expr {
		return &plan.Prop{Name: name, ByEvent: map[schema.EventID]schema.PropID{q.From: id}, T: t}
	}
	keys := []plan.Expr{property("contact", schema.PropContact, text)}
	if event, ok := p.sch.EventByID(q.From); ok && !event.Object {
		keys = append(keys, property("time", schema.PropTime, plan.Of(schema.KindTimestamp)))
	}
	return keys
}

// tieKeys returns the sort keys that break ties among the rows of an operator, and has its pieces answer them. It must come before joins
// are reordered, so that the tables count in the order of FROM. There are none if the rows have an order, which then breaks the ties.
func (p *planner) tieKeys(op Operator) (keys []plan.OverOrder) {
	switch op := op.(type) {
	case *Filter, *Project, *Window, *Limit, *LateralJoin:
		return p.tieKeys(Inputs(op)[0])
	case *Sort:
		return nil
	case *Scan:
		if len(op.Query.Order) > 0 {
			return nil
		}
	case *Join:
		keys = p.ordersBelow(op)
	}
	return append(keys, p.tableKeys(op)...)
}

// tableKeys returns the keys of the tables whose rows an operator passes on.
func (p *planner) tableKeys(op Operator) (keys []plan.OverOrder) {
	switch op := op.(type) {
	case *Scan:
		for _, scan := range rowScans(op) {
			for _, x := range p.tieBreakers(scan.Query) {
				keys = append(keys, plan.OverOrder{X: p.exactColumn(scan, plan.Item{X: x})})
			}
		}
	case *Append:
		return p.unionKeys(op)
	case *CTEScan:
		return p.ties[op]
	case *Filter, *Project, *Window, *Sort, *Limit, *Join, *LateralJoin:
		for _, input := range Inputs(op) {
			keys = append(keys, p.tableKeys(input)...)
		}
	}
	return keys
}

// unionKeys has both sides of UNION ALL write their keys into common columns. The first key numbers the branches.
func (p *planner) unionKeys(op *Append) []plan.OverOrder {
	left, isLeftOpen := op.Left.(*Project)
	right, isRightOpen := op.Right.(*Project)
	if keys, isKnown := p.ties[op]; isKnown || !isLeftOpen || !isRightOpen {
		return keys
	}
	p.ties[op] = nil
	leftKeys, rightKeys := p.tieKeys(left), p.tieKeys(right)
	if len(leftKeys)+len(rightKeys) == 0 {
		return nil
	}

	// A chain of unions needs one such number, since the right side's is above all that were given out before.
	var leftBranch plan.Expr = plan.IntConst(schema.KindInt, 0)
	if _, isChain := left.Input.(*Append); isChain && len(leftKeys) > 0 {
		leftBranch = leftKeys[0].X
		leftKeys = leftKeys[1:]
	}
	rightBranch := plan.IntConst(schema.KindInt, int64(len(p.Columns)))
	keys := []plan.OverOrder{{X: p.commonColumn(left, right, leftBranch, rightBranch)}}

	// A key is null on the side that has nothing like it.
	for _, key := range leftKeys {
		other := Constant(schema.Value{}, key.X.Type())
		if len(rightKeys) > 0 && rightKeys[0].X.Type() == key.X.Type() && rightKeys[0].Desc == key.Desc {
			other = rightKeys[0].X
			rightKeys = rightKeys[1:]
		}
		key.X = p.commonColumn(left, right, key.X, other)
		keys = append(keys, key)
	}
	for _, key := range rightKeys {
		key.X = p.commonColumn(left, right, Constant(schema.Value{}, key.X.Type()), key.X)
		keys = append(keys, key)
	}
	p.ties[op] = keys
	return keys
}

// commonColumn returns a column to which each side of a union assigns a value. It adds one if there is none.
func (p *planner) commonColumn(left, right *Project, leftValue, rightValue plan.Expr) plan.Expr {
	for _, a := range left.Assignments {
		if a.X == leftValue && slices.Contains(right.Assignments, Assignment{a.Column, rightValue}) {
			return p.ref(a.Column)
		}
	}
	id := p.newColumn("", leftValue.Type())
	left.Assignments = append(left.Assignments, Assignment{id, leftValue})
	right.Assignments = append(right.Assignments, Assignment{id, rightValue})
	return p.ref(id)
}

// ordersBelow returns the sort keys of the subselects that a join reads. A join does not keep their order by itself.
func (p *planner) ordersBelow(op Operator) (keys []plan.OverOrder) {
	switch op := op.(type) {
	case *Scan:
		for _, o := range op.Query.Order {
			keys = append(keys, plan.OverOrder{X: p.ref(op.Columns[o.Item]), Desc: o.Desc})
		}
	case *Sort:
		keys = slices.Concat(op.Keys, p.ordersBelow(op.Input))
	case *Filter, *Project, *Window, *Limit, *Join, *LateralJoin:
		for _, input := range Inputs(op) {
			keys = append(keys, p.ordersBelow(input)...)
		}
	}
	return keys
}

// withTies returns an order that ends with those of some keys that it lacks.
func withTies(order, ties []plan.OverOrder) []plan.OverOrder {
	order = slices.Clip(order)
	for _, tie := range ties {
		if !sortsBy(order, tie.X) {
			order = append(order, tie)
		}
	}
	return order
}

func sortsBy(order []plan.OverOrder, column plan.Expr) bool {
	return slices.ContainsFunc(order, func(key plan.OverOrder) bool { return key.X == column })
}

// breakWindowTies sets the Ties that some function of a Window needs. A function without an order numbers the rows as they come.
func (p *planner) breakWindowTies(op *Window) {
	for _, tie := range p.tieKeys(op.Input) {
		needsIt := func(f plan.Over) bool {
			return len(f.Order) > 0 && tellsPeersApart(f) && !slices.Contains(f.Partition, tie.X) && !sortsBy(f.Order, tie.X)
		}
		if slices.ContainsFunc(op.Functions, needsIt) {
			op.Ties = append(op.Ties, tie)
		}
	}
}

// tellsPeersApart says whether the values of a window function depend on the order of rows that tie.
func tellsPeersApart(f plan.Over) bool {
	switch f.Fn {
	case plan.OverRank, plan.OverDenseRank:
		return false
	case plan.OverRowNumber, plan.OverNtile, plan.OverShift, plan.OverFirst, plan.OverLast, plan.OverNth:
		return true
	}
	return !f.Peers
}

// breakAggregateTies completes the orders of string_agg and array_agg.
func (p *planner) breakAggregateTies(op *Aggregate) {
	for i := range op.Ordered {
		if total := &op.Ordered[i]; total.showsOrder() && len(total.Order) > 0 && !total.Distinct {
			total.Order = withTies(total.Order, p.tieKeys(op.Input))
		}
	}
}
