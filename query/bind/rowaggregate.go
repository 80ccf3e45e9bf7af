package bind

import (
	"cmp"
	"fmt"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/names"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/print"
	"github.com/musterdb/muster/query/typing"
	"github.com/musterdb/muster/storage/schema"
)

var rowAggregateFns = map[string]plan.TotalFn{
	"count": plan.TotalCount, "distinct": plan.TotalDistinct, "sum": plan.TotalSum, "avg": plan.TotalAvg, "min": plan.TotalMin, "max": plan.TotalMax,
	"median": plan.TotalMedian,
}

// rowAggregateNames lists the aggregates over rows, for messages.
const rowAggregateNames = "count, count(DISTINCT …), sum, avg, median, p1 to p99, min, max, stddev, stddev_pop, variance, stderr, corr and zscore"

// isRowAggregate reports whether x aggregates the statement's rows, as count(*) and sum(ltv) do, rather than one contact's
// events, as sum(purchase.amount) does. The syntax is the same, so the schema decides.
func (b *binder) isRowAggregate(x *ast.Aggregate) bool {
	if b.relation != nil {
		return b.isRelationAggregate(x)
	}
	if x.Star || x.Sel == nil {
		return len(b.eventPropsIn(x.Arg)) == 0
	}
	fn, ok := aggFns[x.Fn.Name]
	if x.Distinct {
		fn = plan.AggDistinct
	}
	name, simple := attributeName(x)
	if !ok || !simple || len(x.Pick) > 0 || !takesProperty(fn) && fn != plan.AggCount {
		return false
	}
	if b.scope.Table {
		return b.aggregatesEventColumn(x)
	}
	_, isEvent := b.sch.Event(x.Sel.Events[0].Name)
	isAttr := b.sch.Readable(name)
	// In SQL, count(email) counts the column even if a table has that name too.
	if isAttr && b.postgres() && isWrittenCount(x) {
		return true
	}
	isAttr = isAttr || !isEvent && b.isWaterfall(name)
	if fn == plan.AggCount {
		return isAttr && (!isEvent || len(x.Prop) > 0 && !b.eventHas(x)) || !isAttr && !isEvent && len(x.Prop) == 0 && b.mistyped(name)
	}
	if len(x.Prop) > 0 {
		return isAttr && !b.eventHas(x)
	}
	return isAttr || !isEvent // an unknown name is more likely a mistyped attribute
}

// isWrittenCount reports whether the user wrote count(name). Flatten generates the same form for a subquery or join, but
// then the name's span is in its FROM.
func isWrittenCount(x *ast.Aggregate) bool {
	name, ok := x.Argument().(*ast.Name)
	return ok && x.Fn.Name == "count" && len(name.Parts) == 1 && x.Fn.At.Start == x.At.Start && x.Fn.At.End < name.Span().Start && name.Span().End < x.At.End
}

// countingRows returns a SELECT in which count(name) means what it does in SQL: the rows if that is the name of the table, and the values
// if it is that of an attribute. Elsewhere it counts a contact's events: in WHERE, and in the lists that triggers and writes select.
func (b *binder) countingRows(s *ast.Select) *ast.Select {
	if len(s.Items) == 0 || s.From.At.Start < s.Items[0].At.End || b.scope.Table && b.isColumn(b.scope.Row.Name) {
		return s
	}
	asInSQL := func(x ast.Expr) ast.Expr {
		a, ok := x.(*ast.Aggregate)
		if !ok || a.Distinct || !isWrittenCount(a) {
			return nil
		}
		name := a.Argument().(*ast.Name).Parts[0].Name
		if _, isEvent := b.sch.Event(name); !b.scope.Table && isEvent && b.sch.Readable(name) {
			return &ast.Aggregate{Fn: a.Fn, Arg: &ast.Paren{X: a.Argument(), At: a.At}, At: a.At}
		}
		if b.scope.Table && name == b.scope.Row.Name {
			return &ast.Aggregate{Fn: a.Fn, Star: true, At: a.At}
		}
		return nil
	}
	// Inside another aggregate SQL has no count, and this one is Muster's.
	outermost := func(x ast.Expr) ast.Expr {
		if _, ok := x.(*ast.Aggregate); ok {
			return cmp.Or(asInSQL(x), x)
		}
		return nil
	}
	found := false
	for _, clause := range s.Clauses() {
		ast.WalkOwn(clause, func(x ast.Expr) bool {
			found = found || clause != s.Where && asInSQL(x) != nil
			return !found
		})
	}
	if !found {
		return s
	}
	out := ast.RewriteOwn(s, outermost)
	out.Where = s.Where
	for i, item := range s.Items {
		if !item.Star && item.X.Span().End > s.From.At.Start { // it stands after the table, so a write has added it
			return s
		}
		if !item.Star && itemName(out.Items[i]) != itemName(item) {
			out.Items[i].Alias = &ast.Ident{Name: itemName(item), At: item.At}
		}
	}
	return out
}

// checkOpeningDistinct refuses SELECT DISTINCT(a.b) of a column. The parser cannot tell that from a property of a contact's events.
func (b *binder) checkOpeningDistinct(s *ast.Select) error {
	first := s.OpeningDistinct()
	if first == nil || first.At.End > s.From.At.Start || first.Argument() == nil || !b.isRowAggregate(first) {
		return nil
	}
	return diag.New(diag.Invalid, first.At, "this may mean the different values, or their number").
		WithHint("write SELECT DISTINCT %s for the values, or count(DISTINCT %[1]s) for their number", phrase.Expr(first.Argument()))
}

// mistyped reports whether an unknown name resembles an attribute and no event type.
func (b *binder) mistyped(name string) bool {
	_, event := diag.Suggest(name, names.Events(b.sch))
	_, attr := diag.Suggest(name, names.Attributes(b.sch))
	return attr && !event
}

// aggregatesEventColumn reports whether sum(a) or sum(a.b), in a statement over events, reads a column of the row. An
// unknown name counts as a mistyped column.
func (b *binder) aggregatesEventColumn(x *ast.Aggregate) bool {
	name, _ := attributeName(x)
	_, lookup := b.sch.Table(x.Sel.Events[0].Name, false)
	if (lookup || x.Sel.Events[0].Name == b.scope.Row.Name) && len(x.Prop) > 0 {
		return true
	}
	_, ok := names.FindProp(b.scope.Events[0], name)
	if ok || len(x.Prop) == 0 || x.Sel.Events[0].Name == names.Contact {
		_, isEvent := b.sch.Event(x.Sel.Events[0].Name)
		return ok || !isEvent
	}
	_, isEvent := b.sch.Event(x.Sel.Events[0].Name)
	return !isEvent
}

// rowAggregate binds an aggregate over the rows of a group.
func (b *binder) rowAggregate(x *ast.Aggregate) (plan.Expr, error) {
	if x.Distinct && len(x.Options) == 0 && (x.Fn.Name == "sum" || x.Fn.Name == "avg") {
		return b.distinctSum(x)
	}
	if err := checkRowAggregateSyntax(x); err != nil {
		return nil, err
	}

	// FILTER makes the argument null for other rows, which every aggregate ignores.
	filter := b.scope.filter
	if x.Star && filter != nil {
		return b.addAggregate(plan.Total{Fn: plan.TotalCount, X: nullUnless(filter, plan.IntConst(schema.KindInt, 1)), T: plan.Of(schema.KindInt)}), nil
	} else if x.Star {
		return b.addAggregate(plan.Total{Fn: plan.TotalRows, T: plan.Of(schema.KindInt)}), nil
	}
	sc := b.scope.group.row
	sc.aggregate = x
	sc.aggregateGroup = b.scope.group
	arg := rowAggregateArgument(x)
	t := plan.Total{Fn: rowAggregateFns[x.Fn.Name]}
	if percent, ok := typing.Percentile(x.Fn.Name); ok {
		t.Fn = plan.TotalMedian
		t.Percent = percent
	}
	err := b.withScope(sc, func() (err error) {
		t.X, err = b.expr(arg)
		t.X = b.held(t.X)
		return err
	})
	if err != nil {
		return nil, err
	}
	if err := checkRoundedOnce(b, x.Fn, x.At, operand{X: arg, E: t.X}); err != nil {
		return nil, err
	}
	if x.Distinct {
		t.Fn = plan.TotalDistinct
	}
	if err := checkCountOfCondition(x, t); err != nil && !b.postgres() {
		return nil, err
	}
	if t.Fn == plan.TotalSum || t.Fn == plan.TotalAvg || x.Fn.Name == "stddev_pop" {
		addend := operand{X: arg, E: t.X}
		b.keys.toNumber(&addend)
		t.X = addend.E
	}
	t.X = countable(t.Fn, t.X)
	written := t.X
	if b.scope.group.eventGroup != nil {
		t, err = totalledInEventGroup(b, x, arg, t)
	} else {
		t, err = totalled(b, x, arg, t)
	}
	if err != nil {
		return nil, err
	}
	if filter != nil && t.Fn == plan.TotalCount {
		t.X = counted(t.X)
	}
	result := b.medianOfNegated(t)
	if result == nil {
		t.X = nullUnless(filter, t.X)
		result = b.addAggregate(t)
	}
	return b.typedAggregate(result, typeRule(x.Fn.Name, x.At, arg), x.Distinct, written), nil
}

// callAsAggregate converts stddev_pop(x), p95(x) and the like, which are parsed as calls, to aggregates.
func callAsAggregate(x *ast.Call) (*ast.Aggregate, bool) {
	if _, ok := typing.Percentile(x.Fn.Name); !ok || len(x.Args) != 1 {
		return nil, false
	}
	return &ast.Aggregate{Fn: x.Fn, Arg: x.Args[0], At: x.At}, true
}

// addAggregate registers an aggregate unless an equal one exists, and returns a reference to it.
func (b *binder) addAggregate(t plan.Total) plan.Expr {
	g := b.scope.group
	key := fmt.Sprint(t.Fn, " ", t.Percent, " ", t.Quantile, " ")
	if t.X != nil {
		key += plan.String(t.X)
	}
	i, ok := g.aggregates[key]
	if !ok {
		i = len(g.q.Totals)
		g.aggregates[key] = i
		g.q.Totals = append(g.q.Totals, t)
	}
	return &plan.TotalRef{Index: i, T: t.T}
}

// checkRowAggregateSyntax rejects functions and clauses that only per-contact aggregates have.
func checkRowAggregateSyntax(x *ast.Aggregate) error {
	name := x.Fn.Name
	_, ok := rowAggregateFns[name]
	if _, values := typing.Percentile(name); values {
		ok = true
	}
	switch {
	case x.Star && name != "count":
		return diag.New(diag.Invalid, x.At, "%s(*) is nothing; only rows can be counted", name).WithHint("write count(*)")
	case !ok && name == "mode" && x.Argument() != nil:
		return diag.New(diag.Invalid, x.At, "mode(…) takes a property of one contact's events").
			WithHint("the most frequent value of rows is the answer of GROUP BY %s ORDER BY count(*) DESC LIMIT 1", phrase.Expr(x.Argument()))
	case !ok && (name == "mode" || name == "largest" || name == "smallest" || name == "values"):
		return diag.New(diag.Invalid, x.At, "%s(…) takes a property of one contact's events", name).
			WithHint("the aggregates over rows are %s", rowAggregateNames)
	case !ok:
		return diag.New(diag.Invalid, x.At, "%s(…) takes events of one contact", name).WithHint("the aggregates over rows are %s", rowAggregateNames)
	case x.Distinct && name != "count" && name != "distinct":
		e := diag.New(diag.Invalid, x.At, "DISTINCT counts different values; there is no %s(DISTINCT …)", name)
		if _, over := overForms[name]; over {
			return e.WithHint("each value is a group in SELECT %s(%s) OVER () … GROUP BY %[2]s LIMIT 1", name, phrase.Expr(rowAggregateArgument(x)))
		}
		return e.WithHint("write count(DISTINCT %s)", phrase.Expr(rowAggregateArgument(x)))
	case len(x.Options) == 1 && x.Distinct:
		return diag.New(diag.Invalid, x.Options[0].Span(), "count(DISTINCT …) takes one argument").
			WithHint("write count(DISTINCT concat(%s, '|', %s)) for the different pairs", phrase.Expr(rowAggregateArgument(x)), phrase.Expr(x.Options[0]))
	case len(x.Options) > 0 && x.Distinct:
		return diag.New(diag.Invalid, x.Options[0].Span(), "count(DISTINCT …) takes one argument").WithHint("join them into one: count(DISTINCT concat(a, '|', b, '|', c))")
	case len(x.Options) > 0:
		return diag.New(diag.Invalid, x.Options[0].Span(), "%s takes one argument", name).WithHint("write %s(%s)", name, phrase.Expr(rowAggregateArgument(x)))
	case len(x.Pick) > 0:
		return diag.New(diag.Invalid, x.At, "%s(…) is a value and has no properties", name)
	case x.Window != nil:
		return diag.New(diag.Invalid, x.Window.At, "a window chooses events of one contact, and this is an aggregate over rows").
			WithHint("put the window into the inner aggregate, as in sum(sum(purchase.amount WITHIN 30d)), or write WHERE")
	}
	return nil
}

// rowAggregateArgument returns the argument: an expression, or a name that was parsed as a selector.
func rowAggregateArgument(x *ast.Aggregate) ast.Expr {
	if x.Sel == nil {
		return x.Arg
	}
	return &ast.Name{Parts: append([]ast.Ident{x.Sel.Events[0]}, x.Prop...)}
}

// behaviourInGroup binds a behavioural expression in a grouped scope. Only an aggregate over rows is valid; the rest chooses
// the error.
func (b *binder) behaviourInGroup(x ast.Expr) (plan.Expr, error) {
	if b.scope.group.eventGroup != nil {
		return b.aggregateInEventGroup(x)
	}
	a, isAggregate := x.(*ast.Aggregate)
	if isAggregate && b.isRowAggregate(a) {
		return b.rowAggregate(a)
	}
	e, err := b.inRow(x)
	if err != nil {
		return nil, err
	}
	if isAggregate && b.scope.Table && b.missesAlias(a) {
		ofRow := a.WithArgument(&ast.Name{Parts: append([]ast.Ident{{Name: b.scope.Row.Name}}, a.Prop...)})
		return nil, diag.New(diag.Invalid, x.Span(), "%s is over all events of the row's contact, since the row itself is called %s", phrase.Expr(x), phrase.Name(b.scope.Row.Name)).
			WithHint("write %s for the rows of the group", phrase.Expr(ofRow))
	}
	if b.scope.Table {
		return nil, b.notGroupedError(x, e.Type())
	}
	what := phrase.Expr(x)
	if isAggregate {
		return nil, diag.New(diag.Invalid, x.Span(), "%s is one value of each contact; in a grouped statement it needs an aggregate around it", what).
			WithHint("write %s, or add it to GROUP BY", suggestOuterAggregate(a, e.Type()))
	}
	return nil, diag.New(diag.Invalid, x.Span(), "%s is asked of each contact, but the statement answers groups", what).
		WithHint("write count(*) FILTER (WHERE %s) for how many contacts there are, or add (%[1]s) to GROUP BY", what)
}

// suggestOuterAggregate prints a per-contact aggregate inside the row aggregate that is most likely intended.
func suggestOuterAggregate(x *ast.Aggregate, t plan.Type) string {
	inner := phrase.Short(print.Expr(x))
	switch fn := aggFns[x.Fn.Name]; {
	case fn == plan.AggMin, fn == plan.AggMax, fn == plan.AggAvg, fn == plan.AggMedian:
		return x.Fn.Name + "(" + inner + ")"
	case fn == plan.AggRecency, fn == plan.AggGap, fn == plan.AggShare:
		return "avg(" + inner + ")"
	case !t.Numeric():
		return "count(DISTINCT " + inner + ")"
	}
	return "sum(" + inner + ")"
}

// missesAlias reports whether an aggregate would be an aggregate of the table's rows, had the table no alias.
func (b *binder) missesAlias(x *ast.Aggregate) bool {
	_, total := rowAggregateFns[x.Fn.Name]
	table := b.scope.Events[0].Name
	return total && x.Sel != nil && x.Argument() != nil && len(x.Prop) > 0 && x.Sel.Events[0].Name == table && b.scope.Row.Name != table
}

// insteadOfNested returns the hint for nested aggregates.
func (b *binder) insteadOfNested(inner string) string {
	outer := b.scope.aggregate
	g := b.scope.aggregateGroup
	if g.eventGroup != nil || !b.scope.Table && len(g.q.Group) == 0 {
		return fmt.Sprintf("inside %s(…) write an expression over one row, such as sum(purchase.amount)", outer.Fn.Name)
	}
	if _, ok := overForms[outer.Fn.Name]; !ok || outer.Distinct {
		return fmt.Sprintf("the aggregates over the groups of GROUP BY are count, sum, avg, min and max, as in avg(%s) OVER ()", inner)
	}
	hint := fmt.Sprintf("%s(%s) OVER () is that of all groups, and LIMIT 1 shows it once", outer.Fn.Name, inner)
	if len(g.q.Group) == 0 {
		return fmt.Sprintf("add GROUP BY and what %s is to be taken for; then %s", inner, hint)
	}
	return hint
}
