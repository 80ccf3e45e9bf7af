package relational

import (
	"slices"

	"github.com/musterdb/muster/query/plan"
)

// This file derives from the conditions of a join others that can be tested earlier.

// factored takes the terms that all branches of an OR have out of it. They may be keys of the join, or filters of one table.
func (p *planner) factored(conditions []plan.Expr) (all []plan.Expr) {
	for _, condition := range conditions {
		or, ok := condition.(*plan.Or)
		if !ok {
			all = append(all, condition)
			continue
		}
		common, rest := factor(or)
		all = append(all, common...)
		if rest == nil {
			continue
		}
		if source, ok := p.opt.Sources[or]; ok {
			p.opt.Sources[rest] = source
		}
		all = append(all, rest)
	}
	return all
}

// factor returns the common terms of an OR, and what is left of it. That is nil if a branch has no others.
func factor(or *plan.Or) (common []plan.Expr, rest plan.Expr) {
	branches := disjuncts(or)
	common = slices.DeleteFunc(conjuncts(branches[0]), mayFail)
	for _, branch := range branches[1:] {
		has := spellings(conjuncts(branch))
		common = slices.DeleteFunc(common, func(x plan.Expr) bool { return !has[plan.String(x)] })
		if len(common) == 0 {
			return nil, or
		}
	}
	isCommon := spellings(common)
	for i, branch := range branches {
		others := slices.DeleteFunc(conjuncts(branch), func(x plan.Expr) bool { return isCommon[plan.String(x)] })
		if len(others) == 0 {
			return common, nil
		}
		branches[i] = plan.Conjunction(others)
	}
	return common, &plan.Or{Terms: branches}
}

func disjuncts(x plan.Expr) (all []plan.Expr) {
	or, ok := x.(*plan.Or)
	if !ok || len(or.Terms) == 0 {
		return []plan.Expr{x}
	}
	for _, term := range or.Terms {
		all = append(all, disjuncts(term)...)
	}
	return all
}

// spellings returns the texts of some conditions, those of equalities in both directions.
func spellings(conditions []plan.Expr) map[string]bool {
	texts := map[string]bool{}
	for _, x := range conditions {
		texts[plan.String(x)] = true
		if c, ok := x.(*plan.Cmp); ok && isEquality(c) {
			texts[plan.String(&plan.Cmp{Op: plan.Eq, X: c.Y, Y: c.X})] = true
		}
	}
	return texts
}

// withImpliedConstants adds b = 1 to a = b AND a = 1. So a join that asks for one contact reads only that contact of each table.
func withImpliedConstants(conditions []plan.Expr) []plan.Expr {
	equals := map[ColumnID][]plan.Expr{}
	constants := map[ColumnID]plan.Expr{}
	var known []ColumnID
	for _, condition := range conditions {
		if !isEquality(condition) {
			continue
		}
		c := condition.(*plan.Cmp)
		x, isColumn := ColumnOf(c.X)
		y, isOtherColumn := ColumnOf(c.Y)
		_, isConstant := c.Y.(*plan.Const)
		switch {
		case isColumn && isOtherColumn && c.X.Type() == c.Y.Type():
			equals[x] = append(equals[x], c.Y)
			equals[y] = append(equals[y], c.X)
		case isColumn && isConstant && constants[x] == nil:
			constants[x] = c.Y
			known = append(known, x)
		}
	}
	for i := 0; i < len(known); i++ {
		for _, other := range equals[known[i]] {
			if id, _ := ColumnOf(other); constants[id] == nil {
				constants[id] = constants[known[i]]
				known = append(known, id)
				conditions = append(conditions, &plan.Cmp{Op: plan.Eq, X: other, Y: constants[id]})
			}
		}
	}
	return conditions
}

// rejectsNulls says whether a condition is known not to be true where all of some columns are null. Below it, an outer join that would fill
// them with nulls is an inner one.
func rejectsNulls(condition plan.Expr, columns columnSet) bool {
	isOne := func(x plan.Expr) bool {
		id, ok := ColumnOf(x)
		return ok && columns[id]
	}
	switch x := condition.(type) {
	case *plan.Cmp:
		return isOne(x.X) || isOne(x.Y)
	case *plan.Not:
		isNull, ok := x.X.(*plan.IsNull)
		return ok && isOne(isNull.X)
	}
	return false
}
