package bind

import (
	"slices"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/names"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/typing"
	"github.com/musterdb/muster/storage/schema"
)

// funnelColumns follow the terms of GROUP BY in the answer to FUNNEL.
var funnelColumns = []string{"step", "contacts", "median_time", "share_of_first", "share_of_previous"}

// funnel binds FUNNEL as a grouped statement over contacts. Each group yields one result row for each positive step.
func (b *binder) funnel(q *plan.Query, s *ast.Funnel) error {
	if err := checkFunnel(s.Sequence); err != nil {
		return err
	}
	if err := b.asOfAndWhere(q, s.Among, s.AsOf); err != nil {
		return err
	}
	bound, err := b.expr(s.Sequence)
	if err != nil {
		return err
	}
	sequence := bound.(*plan.Sequence)
	terms, err := b.funnelTerms(q, s, sequence)
	if err != nil {
		return err
	}
	q.Grouped = true
	q.Visible = len(terms) + len(funnelColumns)
	var counts []plan.Expr
	for i, step := range sequence.Steps {
		if step.Not {
			continue
		}
		elapsed := &plan.FunnelStep{Of: sequence, Step: i, Furthest: triesEveryAttempt(s)}
		counts = append(counts, appendAggregate(q, plan.Total{Fn: plan.TotalCount, X: elapsed, T: plan.Of(schema.KindInt)}))
		q.Items = append(append(q.Items, terms...), funnelRow(q, elapsed, counts)...)
	}
	q.Stacked = len(counts)
	if len(terms) > 0 {
		q.Having = &plan.Cmp{Op: plan.Gt, X: counts[0], Y: plan.IntConst(schema.KindInt, 0)}
	}
	return nil
}

func checkFunnel(x *ast.Sequence) error {
	switch {
	case x == nil || len(x.Steps) == 0 || x.Not || x.Never:
		return diag.New(diag.Invalid, diag.Span{}, "FUNNEL takes steps that happened").WithHint("write FUNNEL (view THEN purchase)")
	case x.Steps[len(x.Steps)-1].Not:
		return diag.New(diag.Invalid, x.Steps[len(x.Steps)-1].At, "a funnel ends with an event that happened").
			WithHint("leave NOT out: those who stopped are the difference between two rows; or write COUNT DID SEQUENCE (…)")
	case x.Window != nil && x.Window.Kind == ast.WinEachOf:
		return eachOfError(x.Window, "a funnel has one window").WithHint("write one FUNNEL for each window")
	}
	return nil
}

func appendAggregate(q *plan.Query, t plan.Total) plan.Expr {
	q.Totals = append(q.Totals, t)
	return &plan.TotalRef{Index: len(q.Totals) - 1, T: t.T}
}

// funnelRow returns the funnelColumns of a step. counts has the contact counts of all steps up to this one.
func funnelRow(q *plan.Query, elapsed *plan.FunnelStep, counts []plan.Expr) []plan.Item {
	n := len(counts)
	share := typing.Quotient(typing.QuotientDecimals)
	shareOf := func(all plan.Expr) plan.Expr { return &plan.Arith{Op: plan.Div, X: counts[n-1], Y: all, T: share} }
	var median, ofPrevious plan.Expr = &plan.Const{T: elapsed.Type()}, &plan.Const{T: share}
	if n > 1 {
		median = appendAggregate(q, plan.Total{Fn: plan.TotalMedian, X: elapsed, T: elapsed.Type(), Percent: 50})
		ofPrevious = shareOf(counts[n-2])
	}
	row := make([]plan.Item, len(funnelColumns))
	for i, x := range []plan.Expr{plan.IntConst(schema.KindInt, int64(n)), counts[n-1], median, shareOf(counts[0]), ofPrevious} {
		row[i] = plan.Item{Name: funnelColumns[i], X: x}
	}
	return row
}

// funnelTerms binds GROUP BY, and returns a column for each term. A term can read the contact and the events matched by the
// steps.
func (b *binder) funnelTerms(q *plan.Query, s *ast.Funnel, sequence *plan.Sequence) (columns []plan.Item, err error) {
	steps, _, err := b.stepNames(s.Sequence)
	if err != nil {
		return nil, err
	}
	for i, step := range sequence.Steps {
		steps[i].Kind = names.StepChosen
		if step.Not {
			steps[i].Kind = names.StepAbsent
		}
	}
	b.scope.Steps = steps
	b.scope.Funnel = &plan.FunnelStep{Of: sequence, Furthest: triesEveryAttempt(s)}

	g := newGrouping(q, b.scope, nil)
	for i, x := range s.Group {
		if err := checkWidth(i+1, "GROUP BY", x.Span()); err != nil {
			return nil, err
		}
		if l, ok := ast.Bare(x).(*ast.Literal); ok && l.Kind == ast.LitInt {
			return nil, diag.New(diag.Invalid, l.At, "FUNNEL has no list of columns whose numbers GROUP BY could take").WithHint("name an attribute: GROUP BY country")
		}
		if err := b.addGroupTerm(g, &ast.Select{}, x); err != nil {
			return nil, err
		}
		if len(q.Group) == len(columns) { // a duplicate term
			continue
		}
		column := b.funnelTerm(g, x)
		if slices.Contains(funnelColumns, column.Name) || slices.ContainsFunc(columns, func(c plan.Item) bool { return c.Name == column.Name }) {
			column.Name = "group_" + column.Name
		}
		columns = append(columns, column)
	}
	return columns, nil
}

// funnelTerm returns the column of the term that was added last.
func (b *binder) funnelTerm(g *grouping, x ast.Expr) plan.Item {
	if _, ok := x.(*ast.GroupSets); ok {
		return plan.Item{Name: g.sets.aliases[len(g.sets.aliases)-1], X: g.sets.name}
	}
	last := len(g.q.Group) - 1
	term := b.typed(&plan.GroupRef{Index: last, T: g.q.Group[last].Type()}, b.sqlType(g.q.Group[last]))
	return b.column(itemName(ast.Item{X: x}), b.asDay(x, term))
}

// triesEveryAttempt reports whether a funnel must search for each contact's furthest attempt. Unless a step can fail with an early event
// and succeed with a later one, the first attempt is the furthest, and is cheaper to follow.
func triesEveryAttempt(s *ast.Funnel) bool {
	canFail := func(step ast.Step) bool {
		return step.Window != nil || step.Not || step.Next || mayNameAnotherStep(step.Sel)
	}
	return !s.First && (s.Sequence.Spanning != nil || slices.ContainsFunc(s.Sequence.Steps, canFail))
}

// mayNameAnotherStep reports whether a filter has a qualified name. A column of a look-up has the same form.
func mayNameAnotherStep(sel *ast.Selector) (found bool) {
	ast.Walk(sel.Filter, func(x ast.Expr) bool {
		name, ok := x.(*ast.Name)
		found = found || ok && len(name.Parts) > 1
		return !found
	})
	return found
}
