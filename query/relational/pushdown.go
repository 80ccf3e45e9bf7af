package relational

import (
	"maps"
	"slices"

	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/typing"
	"github.com/musterdb/muster/storage/schema"
)

// maxInlinedGrowth is by how many nodes an expression may grow when columns are replaced by what they stand for. Without a bound
// each subselect could double it.
const maxInlinedGrowth = 1000

// pushDown returns an operator for those rows of another that satisfy some conditions. It tests each as early as it can, and leaves to
// the shards what directly follows a piece. It uses the given tree up.
func (p *planner) pushDown(op Operator, conditions []plan.Expr) Operator {
	switch op := op.(type) {
	case *Scan:
		return filter(op, p.filterInShards(op, conditions))
	case *TableScan:
		op.Sought = p.soughtTexts(op, conditions)
	case *Filter:
		return p.pushDown(op.Input, slices.Concat(op.Conditions, conditions))
	case *Project:
		below, above := p.divide(conditions, op.Assignments, nil)
		op.Input = p.pushDown(op.Input, below)
		if scan, ok := op.Input.(*Scan); ok && p.projectInShards(scan, op) {
			return filter(scan, p.filterInShards(scan, above))
		}
		return filter(op, above)
	case *Join:
		return p.planJoin(op, conditions)
	case *LateralJoin:
		return p.planLateralJoin(op, conditions)
	case *Recursion:
		op.First = p.pushDown(op.First, nil)
		op.Next = p.keepUncorrelated(p.pushDown(op.Next, nil))
	case *Aggregate:
		return p.pushDownAggregate(op, conditions)
	case *Append:
		op.Left = p.pushDown(op.Left, conditions)
		op.Right = p.pushDown(op.Right, conditions)
		return op
	case *Sort:
		ties := p.tieKeys(op.Input)
		// A Sort with a limit lies directly below a Limit, which passes no condition on.
		op.Input = p.pushDown(op.Input, conditions)
		if scan, ok := op.Input.(*Scan); ok && p.sortInShards(scan, op) {
			return scan
		}
		op.Keys = withTies(op.Keys, ties)
		return op
	case *Limit:
		op.Input = p.pushDown(op.Input, nil)
		if table, ok := op.Input.(*TableScan); ok {
			table.IsLimited = op.Count >= 0
		}
		if scan, ok := op.Input.(*Scan); ok && scan.extensible() {
			scan.Query.Limit = op.Count
			scan.Query.Offset = op.Offset
			return filter(scan, conditions)
		}
	case *Window:
		p.breakWindowTies(op)
		below, above := p.divide(conditions, nil, op.varyingColumns())
		op.Input = p.pushDown(op.Input, below)
		return filter(op, above)
	}
	return filter(op, conditions)
}

// soughtTexts returns TableScan.Sought.
func (p *planner) soughtTexts(scan *TableScan, conditions []plan.Expr) map[string]string {
	sought := map[string]string{}
	for _, condition := range conditions {
		if !isEquality(condition) {
			continue
		}
		id, isColumn := ColumnOf(condition.(*plan.Cmp).X)
		text, isConstant := plan.AsConst(condition.(*plan.Cmp).Y)
		if isColumn && isConstant && text.Value.Kind == schema.KindText && slices.Contains(scan.Columns, id) {
			sought[p.Columns[id].Ref.Name] = text.Value.S
		}
	}
	return sought
}

// varyingColumns returns the columns that may differ within a partition. A condition that reads none chooses whole partitions.
func (o *Window) varyingColumns() columnSet {
	varying := written(o)
	for _, term := range o.Functions[0].Partition {
		lacksIt := func(f plan.Over) bool { return !slices.Contains(f.Partition, term) }
		if id, ok := ColumnOf(term); ok && !slices.ContainsFunc(o.Functions, lacksIt) {
			delete(varying, id)
		}
	}
	return varying
}

func (p *planner) pushDownAggregate(op *Aggregate, conditions []plan.Expr) Operator {
	p.breakAggregateTies(op)
	// A condition on the terms alone chooses whole groups. But the one group of an Aggregate without terms exists also without rows.
	var below []plan.Expr
	if len(op.Terms) > 0 {
		blocked := setOf(op.results()...)
		if op.KeepsFirstRow {
			maps.Copy(blocked, written(op.Input))
			for _, term := range op.Terms {
				delete(blocked, term.Column)
			}
		}
		below, conditions = p.divide(conditions, op.Terms, blocked)
	}
	op.Input = p.pushDown(op.Input, below)
	if scan, ok := op.Input.(*Scan); ok {
		if grouped := p.groupInShards(scan, op); grouped != nil {
			return p.pushDown(grouped, conditions)
		}
	}
	return filter(op, conditions)
}

// divide returns the conditions that can be tested before some columns are assigned, in the form that they have there, and the others.
// One that reads a blocked column cannot.
func (p *planner) divide(conditions []plan.Expr, assignments []Assignment, blocked columnSet) (below, above []plan.Expr) {
	values := map[ColumnID]plan.Expr{}
	for _, a := range assignments {
		if id, plain := ColumnOf(a.X); !plain || id != a.Column {
			values[a.Column] = a.X
		}
	}
	for _, condition := range conditions {
		if inlined := p.inline(condition, values); inlined != nil && !p.reads(condition).overlaps(blocked) {
			below = append(below, inlined)
		} else {
			above = append(above, condition)
		}
	}
	return below, above
}

// inline returns an expression with values in the place of their columns, or nil if that cannot be done.
func (p *planner) inline(x plan.Expr, values map[ColumnID]plan.Expr) plan.Expr {
	possible := true
	inlined := p.replace(x, func(x plan.Expr) plan.Expr {
		id, ok := ColumnOf(x)
		if !ok {
			return nil
		}
		if p.Columns[id].Subquery != nil || p.Columns[id].Call != nil {
			// These read the columns themselves.
			for read := range p.reads(x) {
				possible = possible && values[read] == nil
			}
		}
		if values[id] == nil {
			return x
		}
		value := asColumn(values[id], x.Type())
		possible = possible && value != nil
		return value
	})
	limit := plan.Size(x, schema.MaxStatementBytes) + maxInlinedGrowth
	if !possible || plan.Size(inlined, limit) >= limit {
		return nil
	}
	return inlined
}

// asColumn returns an expression for what a column of a type holds once a value is assigned to it, or nil if there is none.
func asColumn(value plan.Expr, t plan.Type) plan.Expr {
	switch value := value.(type) {
	case *plan.Unnest:
		return nil
	case *plan.Const:
		return Constant(value.Value, value.T)
	}
	switch {
	case standsFor(value, t):
		return value
	case t.IsFraction():
		return converted(value, t)
	case t.Kind == schema.KindDecimal:
		return typing.Rounded(value)
	}
	return nil
}

// standsFor says whether a column of a type holds the values of an expression as they are.
func standsFor(value plan.Expr, t plan.Type) bool {
	return value.Type() == t || t.IsFraction() && typing.Aggregated(value.Type()) == t
}
