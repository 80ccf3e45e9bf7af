package relational

import (
	"math"
	"slices"

	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// planJoin is pushDown for a join. It also decides which side is streamed, and which is kept in an Index.
func (p *planner) planJoin(j *Join, conditions []plan.Expr) Operator {
	if !j.KeepLeft && !j.KeepRight {
		return p.planInnerJoins(j, conditions)
	}
	if !j.KeepLeft {
		j = &Join{Left: j.Right, Right: j.Left, Conditions: j.Conditions, KeepLeft: true}
	}
	leftColumns, rightColumns := written(j.Left), written(j.Right)
	if !j.KeepRight && slices.ContainsFunc(conditions, func(x plan.Expr) bool { return rejectsNulls(x, rightColumns) }) {
		return p.planInnerJoins(&Join{Left: j.Left, Right: j.Right, Conditions: j.Conditions}, conditions)
	}
	if !j.KeepRight && len(j.Conditions) == 1 {
		if joined := p.joinByLookup(j.Left, j.Right, j.Conditions[0], true); joined != nil {
			return p.pushDown(joined, conditions)
		}
	}
	var toLeft, toRight, on, above []plan.Expr
	// A condition above the join can move only to a side that is never filled up with nulls.
	for _, x := range conditions {
		switch read := p.reads(x); {
		case !j.KeepRight && !read.overlaps(rightColumns):
			toLeft = append(toLeft, x)
		default:
			above = append(above, x)
		}
	}
	// One of ON can move only to a side whose rows without a partner are dropped anyway.
	for _, x := range p.factored(j.Conditions) {
		switch read := p.reads(x); {
		case !j.KeepRight && !read.overlaps(leftColumns):
			toRight = append(toRight, x)
		default:
			on = append(on, x)
		}
	}
	out := &Join{Left: p.pushDown(j.Left, toLeft), Right: p.pushDown(j.Right, toRight), Conditions: on, KeepLeft: j.KeepLeft, KeepRight: j.KeepRight}
	if p.costToKeep(out.Right) > p.costToKeep(out.Left) {
		out = &Join{Left: out.Right, Right: out.Left, Conditions: on, KeepLeft: j.KeepRight, KeepRight: j.KeepLeft}
	}
	return filter(p.withIndex(out), above)
}

// withIndex finishes a join whose sides are planned.
func (p *planner) withIndex(j *Join) Operator {
	// A lateral join multiplies the rows of its left side. If these have the keys, only they are kept, and only partners are multiplied.
	if multiplied, ok := j.Right.(*LateralJoin); ok && !j.KeepRight && len(p.OuterColumns(multiplied)) == 0 {
		if index := p.index(multiplied.Left, j.Conditions); len(index.Keys) > 0 {
			multiplied.Left = index
			return &LateralJoin{Left: j.Left, Right: filter(multiplied, j.Conditions), KeepLeft: j.KeepLeft}
		}
	}
	j.Right = p.index(j.Right, j.Conditions)
	return j
}

// planLateralJoin is pushDown for a lateral join. Its right side is planned as a correlated subquery is.
func (p *planner) planLateralJoin(j *LateralJoin, conditions []plan.Expr) Operator {
	j.Conditions = slices.DeleteFunc(j.Conditions, func(x plan.Expr) bool { // ON TRUE
		c, ok := x.(*plan.Const)
		return ok && c.Value.Kind == schema.KindBool && c.Value.I == 1
	})
	var toLeft, toRight, above []plan.Expr
	if j.KeepLeft {
		toRight = j.Conditions
	} else {
		conditions = slices.Concat(j.Conditions, conditions)
	}
	rightColumns := written(j.Right)
	for _, x := range conditions {
		switch {
		case !p.reads(x).overlaps(rightColumns):
			toLeft = append(toLeft, x)
		case j.KeepLeft:
			above = append(above, x)
		default:
			toRight = append(toRight, x)
		}
	}
	j.Left = p.pushDown(j.Left, toLeft)
	j.Right = p.keepUncorrelated(p.pushDown(j.Right, toRight))
	j.Conditions = nil
	return filter(j, above)
}

// joinInput is one of the tables of adjacent inner joins.
type joinInput struct {
	op         Operator
	conditions []plan.Expr // on its rows alone
	cost       float64
	joined     bool
}

// joinCondition is a condition on several of these tables.
type joinCondition struct {
	x       plan.Expr
	waiting []int // the inputs that it reads and that are not joined yet
}

// planInnerJoins puts adjacent inner joins in order. The largest input is streamed. Then follows, again and again, the one that
// multiplies the rows least, and of these the smallest. So a cross product arises only where the statement asks for one.
func (p *planner) planInnerJoins(j *Join, conditions []plan.Expr) Operator {
	inputs, conditions := flattenInnerJoins(j, nil, slices.Clone(conditions))
	inputs, conditions = p.absorbLookups(inputs, withImpliedConstants(p.factored(conditions)))
	inputOf := map[ColumnID]int{}
	for i, input := range inputs {
		for id := range written(input.op) {
			inputOf[id] = i
		}
	}
	var pending []joinCondition
	for _, x := range conditions {
		var read []int
		for id := range p.reads(x) {
			if i, ok := inputOf[id]; ok && !slices.Contains(read, i) {
				read = append(read, i)
			}
		}
		switch len(read) {
		case 0:
			inputs[0].conditions = append(inputs[0].conditions, x)
		case 1:
			inputs[read[0]].conditions = append(inputs[read[0]].conditions, x)
		default:
			pending = append(pending, joinCondition{x, read})
		}
	}
	next := 0
	for i, input := range inputs {
		input.op = p.pushDown(input.op, input.conditions)
		input.cost = p.costToKeep(input.op)
		if input.cost > inputs[next].cost {
			next = i
		}
	}
	p.noteForeignKeys(inputs, pending)
	var out Operator
	for ; next >= 0; next = p.nextInput(inputs, pending) {
		inputs[next].joined = true
		var ready []plan.Expr
		for i := range pending {
			c := &pending[i]
			if len(c.waiting) == 1 && c.waiting[0] == next {
				ready = append(ready, c.x)
			}
			c.waiting = slices.DeleteFunc(c.waiting, func(input int) bool { return input == next })
		}
		if out == nil {
			out = inputs[next].op
		} else {
			out = p.withIndex(&Join{Left: out, Right: inputs[next].op, Conditions: ready})
		}
	}
	return out
}

// flattenInnerJoins appends the inputs and the conditions of adjacent inner joins.
func flattenInnerJoins(op Operator, inputs []*joinInput, conditions []plan.Expr) ([]*joinInput, []plan.Expr) {
	j, ok := op.(*Join)
	if !ok || j.KeepLeft || j.KeepRight {
		return append(inputs, &joinInput{op: op}), conditions
	}
	inputs, conditions = flattenInnerJoins(j.Left, inputs, conditions)
	inputs, conditions = flattenInnerJoins(j.Right, inputs, conditions)
	return inputs, append(conditions, j.Conditions...)
}

// noteForeignKeys notes that a column which must equal the key of an input has no more values than that has rows.
func (p *planner) noteForeignKeys(inputs []*joinInput, conditions []joinCondition) {
	for _, c := range conditions {
		if !isEquality(c.x) {
			continue
		}
		x, y := c.x.(*plan.Cmp).X, c.x.(*plan.Cmp).Y
		for _, i := range c.waiting {
			// Joins on the contact are left as they are, since the shards run them.
			if scan, ok := inputs[i].op.(*Scan); ok && (scan.Query.From == 0 || slices.ContainsFunc(scan.Query.Group, plan.IsContact)) {
				continue
			}
			if isUniqueIn(inputs[i].op, x) || isUniqueIn(inputs[i].op, y) {
				p.noteDistinct(x, inputs[i].cost)
				p.noteDistinct(y, inputs[i].cost)
			}
		}
	}
}

// nextInput returns the input that is to be joined next, or −1 if all are.
func (p *planner) nextInput(inputs []*joinInput, pending []joinCondition) int {
	partners := slices.Repeat([]float64{math.Inf(1)}, len(inputs))
	for _, c := range pending {
		if len(c.waiting) == 1 && isEquality(c.x) {
			i := c.waiting[0]
			partners[i] = min(partners[i], p.estimatePartners(inputs[i], c.x.(*plan.Cmp)))
		}
	}
	best := -1
	for i, input := range inputs {
		switch {
		case input.joined:
		case best < 0, partners[i] < partners[best], partners[i] == partners[best] && input.cost < inputs[best].cost:
			best = i
		}
	}
	return best
}

func isEquality(x plan.Expr) bool {
	c, ok := x.(*plan.Cmp)
	return ok && c.Op == plan.Eq && !c.Version
}

// index returns an Index of some rows. Its keys are the sides of those equalities that compare them with other rows.
func (p *Plan) index(input Operator, conditions []plan.Expr) *Index {
	index := &Index{Input: input, Correlated: len(p.OuterColumns(input)) > 0}
	own := written(input)
	isKey := func(x plan.Expr) bool {
		read := p.reads(x)
		return len(read) > 0 && len(read.among(own)) == len(read)
	}
	for _, x := range conditions {
		if !isEquality(x) {
			continue
		}
		key, probe := x.(*plan.Cmp).X, x.(*plan.Cmp).Y
		if !isKey(key) {
			key, probe = probe, key
		}
		if isKey(key) && !p.reads(probe).overlaps(own) {
			index.Keys = append(index.Keys, key)
			index.Probes = append(index.Probes, probe)
		}
	}
	return index
}

// costToKeep ranks the inputs of a join by what an Index of them would cost. One that reads outer rows would be built anew for each.
func (p *planner) costToKeep(op Operator) float64 {
	if len(p.OuterColumns(op)) > 0 {
		return math.Inf(1)
	}
	return p.estimateRows(op)
}
