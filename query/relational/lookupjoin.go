package relational

import (
	"slices"

	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/fastpath"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// A join to a look-up by its key needs no Index: every node has the look-up, with an index that outlives the statement. Its columns become
// expressions of the other side (plan.Look), and so move into the pieces with the conditions on them.

// joinByLookup returns the join of some rows to a table that is not planned yet. It is nil unless that is a look-up, and the condition
// compares its key with those rows. With keepsAll it is a LEFT JOIN.
func (p *planner) joinByLookup(rows, table Operator, condition plan.Expr, keepsAll bool) Operator {
	switch table := table.(type) {
	case *TableScan:
		return p.withLookupColumns(rows, table, condition, keepsAll)
	case *Filter, *Project:
		if keepsAll {
			return nil
		}
		if joined := p.joinByLookup(rows, Inputs(table)[0], condition, false); joined != nil {
			return withInputs(table, func(Operator) Operator { return joined })
		}
	}
	return nil
}

func (p *planner) withLookupColumns(rows Operator, table *TableScan, condition plan.Expr, keepsAll bool) Operator {
	if table.Rows == nil || !isEquality(condition) {
		return nil
	}
	key, probe := condition.(*plan.Cmp).X, condition.(*plan.Cmp).Y
	if !isUniqueIn(table, key) {
		key, probe = probe, key
	}
	// An INT finds the row of a TEXT key without being turned into its digits. But unlike these it would find 1.0.
	keyValue := probe
	if digits, ok := probe.(*plan.Cast); ok && digits.T.Kind == schema.KindText && digits.X.Type().Kind == schema.KindInt && plan.DecimalKeysOf(table.Rows) == nil {
		probe = digits.X
	}
	probed, isColumn := ColumnOf(probe)
	if !isUniqueIn(table, key) || !isColumn || !written(rows)[probed] || keyValue.Type() != p.ref(table.Columns[0]).Type() {
		return nil
	}
	hasRow := bind.HasLookupRow(table.Table, table.Rows, probe)
	if hasRow == nil || !fastpath.On(fastpath.LookupJoin) {
		return nil
	}
	p.Tables = append(p.Tables, table)
	p.noteDistinct(probe, float64(table.Rows.Len()))
	p.noteDistinct(key, float64(table.Rows.Len()))
	joined := &Project{Input: filter(rows, []plan.Expr{hasRow}), Assignments: []Assignment{{table.Columns[0], keyValue}}}
	if keepsAll {
		joined.Input = rows
		joined.Assignments[0].X = onlyIf(hasRow, keyValue)
	}
	for i, id := range table.Columns[1:] {
		look := &plan.Look{Key: probe, Lookup: table.Table.ID, Column: i, Rows: table.Rows, T: p.ref(id).Type()}
		joined.Assignments = append(joined.Assignments, Assignment{id, look})
	}
	return joined
}

// absorbLookups is joinByLookup for the inputs of inner joins. It returns the inputs and the conditions that are left.
func (p *planner) absorbLookups(inputs []*joinInput, conditions []plan.Expr) (_ []*joinInput, left []plan.Expr) {
	// A look-up that has absorbed another can no longer be absorbed, so only other tables take them in, and go on with what these point to.
	for _, rows := range inputs {
		for absorbs := rows.op != nil && !isLookup(rows.op); absorbs; {
			absorbs = false
			for _, table := range inputs {
				for i := 0; i < len(conditions) && isLookup(table.op); i++ {
					if joined := p.joinByLookup(rows.op, table.op, conditions[i], false); joined != nil {
						rows.op = joined
						table.op = nil
						conditions = slices.Delete(conditions, i, i+1)
						absorbs = true
					}
				}
			}
		}
	}
	return slices.DeleteFunc(inputs, func(input *joinInput) bool { return input.op == nil }), conditions
}

func isLookup(op Operator) bool {
	switch op := op.(type) {
	case *TableScan:
		return op.Rows != nil
	case *Filter, *Project:
		return isLookup(Inputs(op)[0])
	}
	return false
}

func isIntAndText(x, y plan.Expr) bool {
	kinds := []schema.Kind{x.Type().Kind, y.Type().Kind}
	return slices.Contains(kinds, schema.KindInt) && slices.Contains(kinds, schema.KindText)
}
