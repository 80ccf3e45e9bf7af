package relational

import "github.com/musterdb/muster/query/plan"

// ComputedFrom says for each column of the answer whether its values are computed from certain data. isSource is asked about plans of the
// shards that have only items: those from which one column is computed. What merely chooses, joins or orders the rows does not count.
// The statement must not have been placed yet.
func (s Statement) ComputedFrom(isSource func(*plan.Query) bool) []bool {
	var found []bool
	if s.Query != nil {
		for _, item := range s.Query.Items[:s.Query.Visible] {
			found = append(found, isSource(s.Query.InputsOf(item)))
		}
		return found
	}
	l := lineage{Plan: s.Tree, isSource: isSource, feeds: map[ColumnID][]ColumnID{}}
	walkShipped(l.Root, l.addOperator)
	for id, column := range l.Columns {
		l.addComputed(ColumnID(id), column)
	}
	reached := columnSet{}
	for len(l.sources) > 0 {
		id := l.sources[0]
		l.sources = l.sources[1:]
		if !reached[id] {
			reached[id] = true
			l.sources = append(l.sources, l.feeds[id]...)
		}
	}
	for _, item := range l.Answer {
		id, isColumn := ColumnOf(item.X)
		found = append(found, isColumn && reached[id])
	}
	return found
}

// lineage is the graph of the values in a tree of operators.
type lineage struct {
	*Plan
	isSource func(*plan.Query) bool
	sources  []ColumnID              // that pieces compute from the data in question
	feeds    map[ColumnID][]ColumnID // for each column, those that are computed from it
}

// add notes that a column is computed from some expressions, which may be nil.
func (l *lineage) add(to ColumnID, from ...plan.Expr) {
	if to == NoColumn {
		return
	}
	for _, x := range from {
		if x == nil {
			continue
		}
		plan.Walk(x, func(x plan.Expr) {
			if id, ok := ColumnOf(x); ok {
				l.feeds[id] = append(l.feeds[id], to)
			}
		})
	}
}

func (l *lineage) addCopies(to, from []ColumnID) {
	for i, id := range from {
		if id != NoColumn {
			l.add(to[i], l.ref(id))
		}
	}
}

// addComputed adds a column that is a call or a subquery.
func (l *lineage) addComputed(id ColumnID, column Column) {
	if column.Call != nil {
		l.add(id, column.Call.Args...)
	}
	if sub := column.Subquery; sub != nil {
		walkShipped(sub.Input, l.addOperator)
		l.add(id, sub.Test)
		if sub.Kind == ScalarSubquery {
			l.add(id, l.ref(sub.Result))
		}
	}
}

func (l *lineage) addOperator(op Operator) {
	switch op := op.(type) {
	case *Scan:
		l.addScan(op)
	case *Project:
		for _, a := range op.Assignments {
			l.add(a.Column, a.X)
		}
	case *Aggregate:
		l.addAggregate(op)
	case *Window:
		for i, id := range op.Results {
			l.add(id, op.Functions[i].Exprs()...)
		}
	case *Values:
		for _, row := range op.Rows {
			for i, id := range op.Columns {
				l.add(id, row[i])
			}
		}
	case *CTEScan:
		l.addCopies(op.Columns, op.CTE.Columns)
	case *Recursion:
		walk(op.Next, func(below Operator) {
			if last, ok := below.(*LastRound); ok && l.reads(last.Round)[op.Round] {
				l.addCopies(last.Columns, op.Columns)
			}
		})
	default:
		_, exprs, writes := op.parts()
		for _, id := range writes {
			l.add(id, exprs...)
		}
	}
}

func (l *lineage) addScan(scan *Scan) {
	for i, item := range scan.Query.Items[:scan.Query.Visible] {
		inputs := scan.Query.InputsOf(item)
		if l.isSource(inputs) {
			l.sources = append(l.sources, scan.Columns[i])
		}
		for _, input := range inputs.Items { // for the subqueries among its parameters
			l.add(scan.Columns[i], input.X)
		}
	}
}

func (l *lineage) addAggregate(op *Aggregate) {
	for _, term := range op.Terms {
		l.add(term.Column, term.X)
	}
	groups := &plan.Query{Totals: op.Totals}
	for _, result := range op.Results {
		for _, input := range groups.InputsOf(plan.Item{X: result.X}).Items {
			l.add(result.Column, input.X)
		}
	}
	for i := range op.Ordered {
		l.add(op.Ordered[i].Column, op.Ordered[i].Exprs()...)
	}
}
