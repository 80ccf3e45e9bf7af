package relational

import (
	"cmp"
	"slices"

	"github.com/musterdb/muster/query/fastpath"
	"github.com/musterdb/muster/query/names"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// A correlated subquery or a lateral join runs once for each outer row. This file turns the common ones into joins, which run on batches
// and can be shipped. Such a SELECT reads an Index through a Filter, and then takes its first rows or makes one group of them.

// decorrelate returns a tree with joins in the place of subqueries and lateral joins, where they have the same rows in the same order.
func (d *distributor) decorrelate(op Operator) Operator {
	// A subquery is tried in several ways, which would multiply with each level of nesting.
	if d.decorrelated[op] == nil {
		joined := d.decorrelateOnce(op)
		d.decorrelated[op] = joined
		d.decorrelated[joined] = joined
	}
	return d.decorrelated[op]
}

func (d *distributor) decorrelateOnce(op Operator) Operator {
	switch op := withInputs(op, d.decorrelate).(type) {
	case *Filter:
		return d.decorrelateFilter(op)
	case *LateralJoin:
		return cmp.Or(d.joinSelect(op.Left, op.Right, op.KeepLeft), Operator(op))
	case *Project:
		op.Assignments = d.joinAssignments(&op.Input, op.Assignments)
		return op
	case *Aggregate:
		op.Terms = d.joinAssignments(&op.Input, op.Terms)
		op.Totals = slices.Clone(op.Totals)
		for i, total := range op.Totals {
			if total.X != nil {
				op.Totals[i].X = d.joinSubqueries(&op.Input, total.X)
			}
		}
		return op
	default:
		return op
	}
}

func project(input Operator, assignments []Assignment) Operator {
	if len(assignments) == 0 {
		return input
	}
	return &Project{Input: input, Assignments: assignments}
}

// decorrelateFilter tests the conditions without subqueries first, so that fewer rows are joined.
func (d *distributor) decorrelateFilter(f *Filter) Operator {
	var plain, others []plan.Expr
	for _, condition := range f.Conditions {
		hasSubquery := len(d.Subqueries(&Filter{Conditions: []plan.Expr{condition}})) > 0
		if hasSubquery || len(others) > 0 && mayFail(condition) {
			others = append(others, condition)
		} else {
			plain = append(plain, condition)
		}
	}
	op := filter(f.Input, plain)
	for _, condition := range others {
		if join := d.semiJoin(op, condition); join != nil {
			op = join
			continue
		}
		condition = d.joinMemberships(&op, condition)
		condition = d.joinSubqueries(&op, condition)
		op = filter(op, []plan.Expr{condition})
	}
	return op
}

// joinMemberships is joinSubqueries for each IN that only AND and OR separate from a filter. There unknown counts as false, so it is EXISTS.
func (d *distributor) joinMemberships(outer *Operator, condition plan.Expr) plan.Expr {
	return d.replace(condition, func(x plan.Expr) plan.Expr {
		switch x.(type) {
		case *plan.And, *plan.Or:
			return nil
		}
		sub := d.joinable(*outer, x)
		if sub == nil || sub.Kind != InSubquery {
			return x
		}
		join := d.joinRows(*outer, &Limit{Input: filter(sub.Input, conjuncts(sub.Test)), Count: 1}, true)
		if join == nil {
			return x
		}
		join.Right.(*Index).IsOrdered = false
		*outer = join
		return d.markPartners(join)
	})
}

// joinable returns the subquery that an expression is, if an operator has its outer rows and is not joined to it yet.
func (d *distributor) joinable(outer Operator, x plan.Expr) *Subquery {
	id, ok := ColumnOf(x)
	if !ok || d.Columns[id].Subquery == nil || d.IsParameter(id) {
		return nil
	}
	sub, has := d.Columns[id].Subquery, written(outer)
	if len(setOf(sub.Outer...).among(has)) < len(sub.Outer) || has.overlaps(written(sub.Input)) {
		return nil
	}
	return sub
}

// semiJoin returns the rows that satisfy [NOT] EXISTS or [NOT] IN as a join, or nil.
func (d *distributor) semiJoin(outer Operator, condition plan.Expr) *Join {
	not, isNegated := condition.(*plan.Not)
	if isNegated {
		condition = not.X
	}
	sub := d.joinable(outer, condition)
	if sub == nil || sub.Kind == ScalarSubquery {
		return nil
	}
	input := filter(sub.Input, conjuncts(sub.Test))
	if first, ok := input.(*Limit); ok { // that of EXISTS
		input = first.Input
	}
	join := d.joinPartners(outer, input)
	if join == nil {
		return nil
	}
	if index := join.Right.(*Index); isNegated && sub.Kind == InSubquery {
		if len(join.Conditions) != 1 || len(index.Keys) != 1 {
			return nil
		}
		index.WithUnknown = true
	}
	join.Right.(*Index).IsOrdered = false
	join.MaxPartners = 1
	join.Anti = isNegated
	return join
}

// joinPartners returns the join of some rows to what a SELECT finds for each in an Index, or nil if the SELECT does more.
func (d *distributor) joinPartners(outer, partners Operator) *Join {
	switch op := partners.(type) {
	case *Index:
		if !op.Correlated && fastpath.On(fastpath.Decorrelation) {
			return &Join{Left: outer, Right: &Index{Input: d.decorrelate(op.Input), Columns: op.Columns, IsOrdered: op.IsOrdered}, KeepsOrder: true}
		}
	case *Filter:
		join := d.joinPartners(outer, op.Input)
		if join != nil {
			join.Conditions = slices.Concat(join.Conditions, op.Conditions)
			index := join.Right.(*Index)
			keyed := d.index(index.Input, join.Conditions)
			index.Keys = keyed.Keys
			index.Probes = keyed.Probes
		}
		return join
	case *Project:
		join := d.joinPartners(outer, op.Input)
		exprs, _ := split(op.Assignments)
		if join != nil && d.readsOnlyInput(op) && !slices.ContainsFunc(exprs, mayFail) {
			join.Right.(*Index).add(op.Assignments...)
			return join
		}
	case *Sort:
		join := d.joinPartners(outer, op.Input)
		if join != nil && d.readsOnlyInput(op) {
			index := join.Right.(*Index)
			index.Order = slices.Concat(op.Keys, index.Order)
			return join
		}
	}
	return nil
}

// add gives the rows of an index further columns.
func (o *Index) add(assignments ...Assignment) {
	_, columns := split(assignments)
	o.Input = project(o.Input, assignments)
	o.Columns = slices.Concat(o.Columns, columns)
}

// markPartners returns a condition that is true for the pairs of an outer join, and null for the rows without a partner.
func (d *distributor) markPartners(join *Join) plan.Expr {
	mark := d.newColumn("", plan.Of(schema.KindBool))
	join.Right.(*Index).add(Assignment{mark, plan.IntConst(schema.KindBool, 1)})
	return d.ref(mark)
}

// mayFail says whether an expression fails for ordinary values. A join would evaluate it for rows that the subquery never sees.
func mayFail(x plan.Expr) (may bool) {
	plan.Walk(x, func(x plan.Expr) {
		switch x := x.(type) {
		case *plan.Arith:
			_, isConstant := plan.AsConst(x.Y)
			may = may || x.Op == plan.Div && !isConstant
		case *plan.Cast:
			may = may || x.Strict && x.X.Type().Kind == schema.KindText
		case *plan.Call:
			may = may || x.Fn != plan.FnCoalesce && !slices.ContainsFunc(x.Args, isInstant)
		}
	})
	return may
}

func isInstant(x plan.Expr) bool {
	return x.Type().Kind == schema.KindTimestamp || x.Type().Kind == schema.KindDate
}

func (d *distributor) joinAssignments(outer *Operator, assignments []Assignment) []Assignment {
	joined := slices.Clone(assignments)
	for i := range joined {
		joined[i].X = d.joinSubqueries(outer, joined[i].X)
	}
	return joined
}

// joinSubqueries joins the subqueries of an expression to its rows, and returns it with their results in their place.
func (d *distributor) joinSubqueries(outer *Operator, x plan.Expr) plan.Expr {
	values := map[*Subquery]plan.Expr{}
	return d.replace(x, func(x plan.Expr) plan.Expr {
		id, isColumn := ColumnOf(x)
		if !isColumn {
			return nil
		}
		if sub := d.joinable(*outer, x); sub != nil && sub.Kind != InSubquery {
			if joined, value := d.joinValue(*outer, sub); value != nil && standsFor(value, x.Type()) {
				*outer = joined
				values[sub] = value
			}
		}
		return cmp.Or(values[d.Columns[id].Subquery], x)
	})
}

// joinValue joins EXISTS or a scalar subquery to some rows. The value is nil if that cannot be done.
func (d *distributor) joinValue(outer Operator, sub *Subquery) (_ Operator, value plan.Expr) {
	first, ok := sub.Input.(*Limit)
	if !ok {
		return nil, nil
	}
	if sub.Kind == ExistsSubquery {
		join := d.joinRows(outer, first, true)
		if join == nil {
			return nil, nil
		}
		return join, &plan.Not{X: &plan.IsNull{X: d.markPartners(join)}}
	}
	if join := d.joinRows(outer, first.Input, true); join != nil && (join.MaxPartners == 1 || join.Right.(*Index).isUnique()) {
		return join, d.ref(sub.Result)
	}
	joined, results := d.joinGroup(outer, first.Input)
	if joined == nil {
		return nil, nil
	}
	// What is computed of the totals moves into the expression, where a CASE may guard it.
	value = d.ref(sub.Result)
	for i := len(results) - 1; i >= 0 && value != nil; i-- {
		value = d.inline(value, map[ColumnID]plan.Expr{results[i].Column: results[i].X})
	}
	return joined, value
}

// joinSelect returns a lateral join as a plain one, or nil.
func (d *distributor) joinSelect(outer, inner Operator, keepOuter bool) Operator {
	if join := d.joinRows(outer, inner, keepOuter); join != nil {
		return join
	}
	if joined, results := d.joinGroup(outer, inner); joined != nil {
		return project(joined, results)
	}
	switch inner.(type) {
	case *Filter, *Project:
		if joined := d.joinSelect(outer, Inputs(inner)[0], false); joined != nil && !keepOuter {
			return withInputs(inner, func(Operator) Operator { return joined })
		}
	}
	return nil
}

// joinRows is joinPartners for a SELECT that may have a LIMIT. It needs an equality, without which all pairs would be tested.
func (d *distributor) joinRows(outer, inner Operator, keepOuter bool) *Join {
	var most int64
	if limit, ok := inner.(*Limit); ok && limit.Count > 0 && limit.Offset == 0 {
		most = limit.Count
		inner = limit.Input
	}
	join := d.joinPartners(outer, inner)
	if join == nil || len(join.Right.(*Index).Keys) == 0 || slices.ContainsFunc(join.Conditions, mayFail) || !d.readsOnlyInput(join) {
		return nil
	}
	join.MaxPartners = most
	join.KeepLeft = keepOuter
	return join
}

// joinGroup joins a SELECT that makes one group to some rows, or returns nil. The assignments then compute its columns.
func (d *distributor) joinGroup(outer, inner Operator) (Operator, []Assignment) {
	if above, ok := inner.(*Project); ok {
		joined, results := d.joinGroup(outer, above.Input)
		return joined, slices.Concat(results, above.Assignments)
	}
	group, ok := inner.(*Aggregate)
	if !ok || len(group.Terms)+len(group.Ordered) > 0 {
		return nil, nil
	}
	_, exprs, _ := group.parts()
	join := d.joinRows(outer, group.Input, true)
	if join == nil || slices.ContainsFunc(exprs, mayFail) {
		return nil, nil
	}
	index := join.Right.(*Index)
	isTotal := func(a Assignment) bool { _, ok := a.X.(*plan.TotalRef); return ok }
	onlyTotals := !slices.ContainsFunc(group.Results, func(a Assignment) bool { return !isTotal(a) })
	if len(index.Keys) == len(join.Conditions) && index.hasExactKeys() && join.MaxPartners == 0 && onlyTotals && d.readsOnlyInput(group) {
		return d.groupBeforeJoin(join, *group)
	}
	// Each outer row has a group of its own. That is only known to be small if the partners are of one contact.
	if left := d.byContact.partition(outer, false); left == nil || !isOnKey(index, left, d.byContact.partition(index.Input, false)) {
		return nil, nil
	}
	return d.groupAfterJoin(join, *group), nil
}

// groupBeforeJoin makes a group for each key of a join, which all outer rows with that key share.
func (d *distributor) groupBeforeJoin(join *Join, groups Aggregate) (_ Operator, counts []Assignment) {
	index := join.Right.(*Index)
	groups.Input = index.Input
	join.Conditions = nil
	for i, key := range index.Keys {
		term := d.newColumn("", key.Type())
		groups.Terms = append(groups.Terms, Assignment{term, key})
		join.Conditions = append(join.Conditions, &plan.Cmp{Op: plan.Eq, X: d.ref(term), Y: index.Probes[i]})
	}
	// A row without a partner gets nulls, which is right for all totals but counts.
	groups.Results = slices.Clone(groups.Results)
	for i, result := range groups.Results {
		switch t := result.X.Type(); groups.Totals[result.X.(*plan.TotalRef).Index].Fn {
		case plan.TotalRows, plan.TotalCount, plan.TotalDistinct:
			groups.Results[i].Column = d.newColumn("", t)
			orZero := []plan.Expr{d.ref(groups.Results[i].Column), plan.IntConst(schema.KindInt, 0)}
			counts = append(counts, Assignment{result.Column, &plan.Call{Fn: plan.FnCoalesce, Args: orZero, T: t}})
		}
	}
	index = d.index(&groups, join.Conditions)
	_, _, index.Columns = groups.parts()
	join.Right = index
	return join, counts
}

// groupAfterJoin makes a group of the pairs of each outer row.
func (d *distributor) groupAfterJoin(join *Join, groups Aggregate) Operator {
	number := d.newColumn("the outer row", plan.Of(schema.KindInt))
	join.Left = &Enumerate{Input: join.Left, Column: number}
	isPair := d.markPartners(join)
	groups.Input = join
	groups.Terms = []Assignment{{number, d.ref(number)}}
	groups.KeepsFirstRow = true
	groups.Totals = slices.Clone(groups.Totals)
	for i := range groups.Totals {
		total := &groups.Totals[i]
		if total.X == nil {
			total.Fn = plan.TotalCount
			total.X = isPair
		} else if id, ok := ColumnOf(total.X); !ok || !written(join.Right)[id] {
			total.X = onlyIf(isPair, total.X)
		}
	}
	return &groups
}

// onlyIf returns a value where a condition is true, and else null.
func onlyIf(condition, x plan.Expr) plan.Expr {
	return &plan.Case{Whens: []plan.When{{Cond: condition, Then: x}}, Else: &plan.Const{}, T: x.Type()}
}

// hasExactKeys says whether different keys never equal the same probe.
func (o *Index) hasExactKeys() bool {
	return slices.EqualFunc(o.Keys, o.Probes, func(key, probe plan.Expr) bool { return key.Type() == probe.Type() })
}

// isUnique says whether an index is known to find at most one row.
func (o *Index) isUnique() bool {
	return o.hasExactKeys() && slices.ContainsFunc(o.Keys, func(key plan.Expr) bool { return isUniqueIn(o.Input, key) })
}

// isUniqueIn says whether an expression is known to differ in all rows of an operator.
func isUniqueIn(op Operator, x plan.Expr) bool {
	id, isColumn := ColumnOf(x)
	switch op := op.(type) {
	case *TableScan:
		return isColumn && id == op.Columns[0] && !op.Table.Refusals && !names.IsTransitions(op.Table)
	case *Scan:
		item := slices.Index(op.Columns, id)
		if !isColumn || item < 0 || op.Query.Count {
			return false
		}
		q := op.Query
		_, isTerm := q.Items[item].X.(*plan.GroupRef)
		return isTerm && len(q.Group) == 1 && !q.Group[0].Type().Quotient || q.From == 0 && plan.IsContact(q.Items[item].X)
	case *Filter, *Project:
		return isUniqueIn(Inputs(op)[0], x)
	}
	return false
}
