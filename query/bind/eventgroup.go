package bind

import (
	"slices"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/formula"
	"github.com/musterdb/muster/query/names"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/typing"
	"github.com/musterdb/muster/storage/schema"
)

// eventGroup is the context of PER and of the BY of mode, which group one contact's events by a key. Their aggregates are
// bound like those of GROUP BY.
type eventGroup struct {
	key     plan.Expr
	keyword string // PER or BY
}

// summary binds an expression over the aggregates of an eventGroup.
func (b *binder) summary(x ast.Expr, of eventGroup, types []*schema.EventType, bind func(ast.Expr) (plan.Expr, error)) (out plan.Summary, err error) {
	row := b.innerEventScope(types)
	if len(types) == 1 { // sum(line.amount) is sum(amount)
		row.groupedEvent = types[0].Name
	}
	sc := row
	q := &plan.Query{}
	sc.group = newGrouping(q, row, nil)
	sc.group.eventGroup = &of
	err = b.withScope(sc, func() (err error) {
		out.X, err = bind(x)
		return err
	})
	out.Totals = q.Totals
	if err == nil && (overGroups(x) || slices.ContainsFunc(out.Totals, func(t plan.Total) bool { return t.AsAgg() == nil })) {
		err = diag.New(diag.Invalid, x.Span(), "behind %s the totals are count, count(DISTINCT …), sum, avg, median, min and max", of.keyword)
	}
	return out, err
}

// overGroups reports whether an expression has a window function or a statistic, which only the groups of a statement have.
func overGroups(x ast.Expr) (found bool) {
	ast.Walk(x, func(x ast.Expr) bool {
		call, ok := x.(*ast.Call)
		found = found || ok && ast.IsRowsFunction(call.Fn.Name) && formula.PlainAggregate(x) == nil
		return !found
	})
	return found || hasOver(x)
}

// aggregateInEventGroup binds a behavioural expression inside an eventGroup, where only the group's own aggregates are
// allowed.
func (b *binder) aggregateInEventGroup(x ast.Expr) (plan.Expr, error) {
	a, ok := x.(*ast.Aggregate)
	if ok && a.Sel != nil && a.Sel.Filter == nil && a.Sel.Per == nil && len(a.Sel.Events) == 1 && len(a.Pick) == 0 {
		name := a.Sel.Events[0].Name
		if name == b.scope.groupedEvent && len(a.Prop) == 0 && a.Fn.Name == "count" && !a.Distinct && a.Window == nil {
			if _, isProp := b.scope.Events[0].Prop(name); !isProp {
				return b.rowAggregate(&ast.Aggregate{Fn: a.Fn, Star: true, At: a.At})
			}
		}
		return b.rowAggregate(a)
	}
	if ok && a.Sel == nil {
		return b.rowAggregate(a)
	}
	return nil, diag.New(diag.Invalid, x.Span(), "behind %s stand totals of the events that have one value, and %s asks for others", b.scope.group.eventGroup.keyword, phrase.Expr(x)).
		WithHint("write count(*), sum(amount), min(time) and the like; some of them are counted by count(*) FILTER (WHERE …)")
}

// nameInEventGroup binds a name outside of aggregates: the key, a column of its look-up, the time, or an attribute of the contact.
func (b *binder) nameInEventGroup(x *ast.Name) (plan.Expr, error) {
	of := b.scope.group.eventGroup
	e, err := b.inRow(x)
	if err != nil {
		return nil, err
	}
	e = plan.Replace(e, func(x plan.Expr) plan.Expr {
		switch {
		case plan.SameColumn(x, of.key):
			return &plan.GroupRef{T: x.Type()}
		case plan.IsPseudo(x, schema.PropTime) && of.keyword == "PER":
			return b.addAggregate(plan.Total{Fn: plan.TotalMin, X: x, T: x.Type()})
		}
		return nil
	})
	if !readsRow(e) {
		return e, nil
	}
	what := phrase.Expr(x)
	total := "max"
	if e.Type().Numeric() {
		total = "sum"
	}
	d := diag.New(diag.Invalid, x.Span(), "behind %s several events are asked together, and each has its own %s", of.keyword, what)
	if of.keyword == "PER" {
		return nil, d.WithHint("write %s(%s); a condition on each event stands in brackets before PER", total, what)
	}
	return nil, d.WithHint("write %s(%s)", total, what)
}

// per binds PER. It returns a selector for the first event of each key among the events of sel.
func (b *binder) per(x *ast.Per, sel *plan.Selector, types []*schema.EventType) (*plan.Selector, error) {
	key, err := b.propertyOn(x.Key, types)
	if err != nil {
		return nil, err
	}
	if key.T.Kind == schema.KindSet {
		return nil, diag.New(diag.Type, x.Key.At, "PER takes a property with one value; %s is a SET", phrase.Name(x.Key.Name))
	}
	leads := &plan.Leads{Sel: sel, Key: key, Window: plan.Window{From: plan.MinTime, To: b.clock}}
	if names.OfObjects(types) {
		leads.Window = b.objectWindow()
	}
	if x.Filter != nil {
		leads.Having, err = b.summary(x.Filter, eventGroup{key, "PER"}, types, b.condition)
		if err != nil {
			return nil, err
		}
	}
	if namesOthers(leads) {
		return nil, diag.New(diag.Invalid, x.At, "PER makes its events once for each contact, so its conditions cannot name the row or another step").
			WithHint("relate them by a window, or count values: distinct(x[…].%s)", phrase.Name(x.Key.Name))
	}
	return &plan.Selector{Events: sel.Events, Filter: leads}, nil
}

func namesOthers(x plan.Expr) (found bool) {
	plan.Walk(x, func(x plan.Expr) {
		_, is := x.(*plan.StepProp)
		found = found || is
	})
	return found
}

// shareOfPer binds share(x[…] PER p […]): the fraction of PER's groups that pass the last filter.
func shareOfPer(x *plan.Agg) plan.Expr {
	all := *x.Sel.Filter.(*plan.Leads)
	all.Having = plan.Summary{}
	return shareOf(x, &plan.Selector{Events: x.Sel.Events, Filter: &all}, func(count *plan.Agg) plan.Expr { return count })
}

// modeRank binds the "n [BY aggregate]" of mode. n arrives in out.N.
func (b *binder) modeRank(x *ast.Aggregate, sel *ast.Selector, types []*schema.EventType, out *plan.Agg) (err error) {
	n := out.N
	whole := plan.Of(schema.KindInt)
	out.N = 0
	if x.By == nil && n <= 1 {
		return nil
	}
	out.Rank = &plan.Rank{N: n, By: plan.Summary{Totals: []plan.Total{{Fn: plan.TotalRows, T: whole}}, X: &plan.TotalRef{T: whole}}}
	if x.By == nil {
		return nil
	}
	if sel.Per != nil {
		return diag.New(diag.Invalid, x.By.Span(), "BY takes totals of single events, and PER has made one of several").WithHint("leave PER out; count(DISTINCT %s) counts them", phrase.Name(sel.Per.Key.Name))
	}
	out.Rank.By, err = b.summary(x.By, eventGroup{out.Value(), "BY"}, types, b.expr)
	if err != nil {
		return err
	}
	by := out.Rank.By
	switch t := by.X.Type(); {
	case len(by.Totals) == 0 || !typing.Ordered(t.Kind):
		return diag.New(diag.Invalid, x.By.Span(), "BY takes a total of the events that have a value, by which the values can be ordered").
			WithHint("write BY count(*), BY sum(amount) or BY max(time)")
	case plan.NamesRow(by.X) || slices.ContainsFunc(by.Totals, func(t plan.Total) bool { return plan.NamesRow(t.X) }):
		return diag.New(diag.Invalid, x.By.Span(), "mode(…, n) orders the values of a contact once, and cannot name the row")
	}
	return nil
}
