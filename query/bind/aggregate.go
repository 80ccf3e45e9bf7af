package bind

import (
	"errors"
	"slices"
	"strings"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/names"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/print"
	"github.com/musterdb/muster/query/typing"
	"github.com/musterdb/muster/storage/schema"
)

var aggFns = map[string]plan.AggFn{
	"count": plan.AggCount, "sum": plan.AggSum, "avg": plan.AggAvg, "min": plan.AggMin, "max": plan.AggMax,
	"distinct": plan.AggDistinct, "days": plan.AggDays, "first": plan.AggFirst, "last": plan.AggLast, "recency": plan.AggRecency,
	"median": plan.AggMedian, "mode": plan.AggMode, "largest": plan.AggLargest, "smallest": plan.AggSmallest, "share": plan.AggShare, "gap": plan.AggGap,
	"values": plan.AggValues,
}

// takesProperty reports whether an aggregate takes a property, as in sum(x.p).
func takesProperty(fn plan.AggFn) bool {
	return fn >= plan.AggSum && fn <= plan.AggDistinct || fn >= plan.AggMedian && fn <= plan.AggSmallest || fn == plan.AggValues
}

// needsTime reports whether an aggregate reads event times, which objects do not have.
func needsTime(fn plan.AggFn) bool {
	return fn >= plan.AggDays && fn <= plan.AggRecency || fn == plan.AggGap
}

// aggregate binds a per-contact aggregate, such as sum(purchase.amount WITHIN 30d). Aggregates over rows are bound by
// rowAggregate.
func (b *binder) aggregate(x *ast.Aggregate) (plan.Expr, error) {
	fn, ok := aggFns[x.Fn.Name]
	switch {
	case !ok:
		return nil, diag.New(diag.Internal, x.Fn.At, "the binder does not know %s(…)", x.Fn.Name)
	case x.Star, x.Sel == nil:
		if mentions := b.eventPropsIn(x.Arg); len(mentions) > 0 {
			return b.computedAggregate(x, fn, mentions)
		}
		return nil, b.misplacedAggregateError(x)
	}
	if x.Distinct {
		if fn != plan.AggCount || len(x.Prop) == 0 {
			return nil, diag.New(diag.Invalid, x.At, "DISTINCT counts the values of a property").WithHint("write distinct(purchase.category)")
		}
		fn = plan.AggDistinct
	}
	if err := b.checkAggregateSyntax(x, fn); err != nil {
		return nil, err
	}
	e, err := b.aggregateOf(x, fn, x.Sel)
	if err != nil {
		return nil, withLastOrderHint(x, err)
	}
	return e, nil
}

// withLastOrderHint improves the error of f(purchase[order_no = last(purchase).order_no].sku), which asks for the lines of the last order.
func withLastOrderHint(x *ast.Aggregate, err error) error {
	d, known := errors.AsType[*diag.Error](err)
	equal, isBinary := ast.Bare(x.Sel.Filter).(*ast.Binary)
	if !known || !isBinary || equal.Op != ast.OpEq {
		return err
	}
	for _, side := range []ast.Expr{equal.X, equal.Y} {
		last, ok := ast.Bare(side).(*ast.Aggregate)
		if !ok || last.Fn.Name != "last" || last.Sel == nil || d.Span != last.Span() {
			continue
		}
		all := &ast.Selector{Events: x.Sel.Events, Any: x.Sel.Any, Per: x.Sel.Per}
		lastTime := *last
		lastTime.Pick = []ast.Ident{{Name: "time"}}
		since := *x
		since.Sel = all
		since.Window = &ast.Window{Kind: ast.WinSince, X: &lastTime}
		return d.WithHint("for the events that came with the last one, as the lines of an order do, write %s", print.Expr(&since))
	}
	return err
}

// checkAggregateSyntax checks that a property is present, and inside or after the parentheses, as the function requires.
func (b *binder) checkAggregateSyntax(x *ast.Aggregate, fn plan.AggFn) error {
	sel := print.Selector(x.Sel)
	name := x.Fn.Name
	if b.meansAttribute(x, fn) {
		return b.misplacedAggregateError(x)
	}
	if err := b.checkAmbiguous(x, fn); err != nil {
		return err
	}

	// Only first and last take their property after the parentheses: last(purchase).amount.
	pick := fn == plan.AggFirst || fn == plan.AggLast
	switch {
	case pick && len(x.Pick) == 0 && len(x.Prop) > 0:
		return diag.New(diag.Invalid, x.At, "the property stands after the brackets").
			WithHint("write %s(%s).%s", name, phrase.Short(sel), ast.Dotted(x.Prop))
	case pick && len(x.Pick) == 0:
		return diag.New(diag.Invalid, x.At, "%s(…) is an event, not a value", name).
			WithHint("write %s(%s).time, or another of its properties", name, phrase.Short(sel))
	case pick || len(x.Pick) == 0:
	case takesProperty(fn):
		return diag.New(diag.Invalid, x.At, "the property of %s(…) stands inside the brackets", name).
			WithHint("write %s(%s.%s)", name, phrase.Short(sel), ast.Dotted(x.Pick))
	default:
		return diag.New(diag.Invalid, x.At, "%s(…) is a number and has no properties", name)
	}
	switch {
	case takesProperty(fn) && len(x.Prop) == 0:
		return b.missingPropertyError(x)
	case fn == plan.AggShare && len(x.Prop) > 0:
		return diag.New(diag.Invalid, x.At, "share(…) takes events and the condition that a part of them fits").
			WithHint("write share(%s[%s = …])", phrase.Short(sel), ast.Dotted(x.Prop))
	case fn == plan.AggShare && x.Sel.Filter == nil && x.Sel.Per == nil, fn == plan.AggShare && x.Sel.Per != nil && x.Sel.Per.Filter == nil:
		return diag.New(diag.Invalid, x.At, "the share of all events is 1").WithHint("write which part is meant: share(%s[…])", phrase.Short(sel))
	case fn == plan.AggCount && len(x.Prop) > 0:
		return diag.New(diag.Invalid, x.At, "count(…) counts events, not values").
			WithHint("write distinct(%s.%s) for different values, or count(%[1]s[%[2]s IS NOT NULL])", phrase.Short(sel), ast.Dotted(x.Prop))
	case !takesProperty(fn) && len(x.Prop) > 0:
		return diag.New(diag.Invalid, x.At, "%s(…) takes events, not a property", name).WithHint("write %s(%s)", name, phrase.Short(sel))
	}
	return nil
}

// attributeName returns an aggregate's argument as a dotted name, if it could also be read as an attribute.
func attributeName(x *ast.Aggregate) (string, bool) {
	if x.Sel.Any || len(x.Sel.Events) != 1 || x.Sel.Filter != nil || x.Sel.Per != nil || x.Window != nil {
		return "", false
	}
	return ast.Dotted(append([]ast.Ident{x.Sel.Events[0]}, x.Prop...)), true
}

// meansAttribute reports whether the argument of sum(a) or sum(a.b) is an attribute rather than an event.
func (b *binder) meansAttribute(x *ast.Aggregate, fn plan.AggFn) bool {
	name, ok := attributeName(x)
	if !ok || !takesProperty(fn) {
		return false
	}
	if !b.sch.Readable(name) {
		return false
	}
	return len(x.Prop) == 0 || !b.eventHas(x)
}

// eventHas reports whether the argument a.b is a property of an event type.
func (b *binder) eventHas(x *ast.Aggregate) bool {
	ev, ok := b.sch.Event(x.Sel.Events[0].Name)
	if ok {
		_, ok = names.FindProp(ev, ast.Dotted(x.Prop))
	}
	return ok
}

// checkAmbiguous rejects a.b if it is both an attribute and a property of the event a.
func (b *binder) checkAmbiguous(x *ast.Aggregate, fn plan.AggFn) error {
	name, ok := attributeName(x)
	if !ok || !takesProperty(fn) || len(x.Prop) == 0 || !b.eventHas(x) {
		return nil
	}
	if !b.sch.Readable(name) {
		return nil
	}
	return diag.New(diag.Invalid, x.At, "%s could be the attribute %s or the property %s of the event %s",
		name, phrase.Name(name), phrase.Name(ast.Dotted(x.Prop)), phrase.Name(x.Sel.Events[0].Name)).
		WithHint(`write %s("%s") for the attribute, %[1]s(%[3]s[TRUE].%[4]s) for the event's property`,
			x.Fn.Name, name, phrase.Name(x.Sel.Events[0].Name), ast.Dotted(x.Prop))
}

// misplacedAggregateError reports an aggregate over rows where a value of one contact or event is expected.
func (b *binder) misplacedAggregateError(x *ast.Aggregate) error {
	what := phrase.Expr(x)
	if err := checkRowAggregateSyntax(x); err != nil {
		return err
	}
	if b.scope.aggregate != nil {
		return diag.New(diag.Invalid, x.At, "%s is an aggregate over rows, and such aggregates cannot be nested", what).
			WithHint("%s", b.insteadOfNested(what))
	}
	e := diag.New(diag.Invalid, x.At, "%s is an aggregate over rows; it stands in a select list, after HAVING or in ORDER BY", what)
	if x.Star {
		return e.WithHint("to count contacts write COUNT condition; how many events a contact has is count(event)")
	}
	value := phrase.Expr(rowAggregateArgument(x))
	if _, ranked := typing.Percentile(x.Fn.Name); ranked && !b.scope.Table {
		return e.WithHint("the value of one row is %s; the %s of all contacts is POPULATION(%[2]s, %[1]s)", value, strings.TrimSuffix(x.Fn.Name, "_pop"))
	}
	return e.WithHint("the value of one row is %s", value)
}

func (b *binder) missingPropertyError(x *ast.Aggregate) error {
	name := x.Fn.Name
	events, err := b.scope.Things(x.Sel)
	if err != nil {
		return err
	}
	what := "the event"
	rankArgument := ""
	if names.OfObjects(events) {
		what = "the objects"
	}
	if name == "largest" || name == "smallest" {
		rankArgument = ", 3"
	}
	e := diag.New(diag.Invalid, x.At, "%s(…) takes a property of %s", name, what)
	for _, p := range names.Props(events) {
		ev := events[0]
		if got, ok := names.FindProp(ev, p); ok && suggests(name, got.Type) {
			return e.WithHint("write %s(%s.%s%s)", name, phrase.Short(print.Selector(x.Sel)), phrase.Name(p), rankArgument)
		}
	}
	return e.WithHint("write count(%s) for how many there are", phrase.Short(print.Selector(x.Sel)))
}

// suggests reports whether a property of type t is a sensible example for fn in a hint.
func suggests(fn string, t schema.Type) bool {
	if fn == "values" {
		return t.Kind == schema.KindText
	}
	return t.Numeric() || fn == "distinct" || fn == "mode"
}

// aggregateOf binds the selector, window, argument and type of a per-contact aggregate whose syntax has been checked.
func (b *binder) aggregateOf(x *ast.Aggregate, fn plan.AggFn, sel *ast.Selector) (plan.Expr, error) {
	types, err := b.scope.Things(sel)
	if err != nil {
		return nil, err
	}
	out := &plan.Agg{Fn: fn}
	if err := b.aggregateOptions(x, out); err != nil {
		return nil, err
	}
	out.Sel, err = b.selectorOfTypes(sel, types, nil)
	if err != nil {
		return nil, err
	}
	out.Window, err = b.aggregateWindow(x, sel, out, types)
	if err != nil {
		return nil, err
	}
	if err := checkWindowOfAggregate(x, sel); err != nil {
		return nil, err
	}
	if err := b.aggregateArgument(x, sel, types, out); err != nil {
		return nil, err
	}
	if look, ok := out.Arg.(*plan.Look); ok && x.Arg == nil && commutesWithLookup(fn, look) {
		return lookupOfAggregate(x, out, look)
	}
	out.T, err = aggType(x, out)
	if err != nil {
		return nil, err
	}
	switch {
	case fn == plan.AggRecency:
		return b.recencyAsOf(out), nil
	case fn == plan.AggMode:
		if err := b.modeRank(x, sel, types, out); err != nil {
			return nil, err
		}
	case fn == plan.AggShare && sel.Per != nil:
		return shareOfPer(out), b.size.countCopies(x.At, 1, out)
	case fn == plan.AggShare && activeEvents(b, sel, types) != nil: // passive events are no part of the whole either
		all := &plan.Selector{Events: out.Sel.Events, Keep: out.Sel.Keep, Filter: activeEvents(b, sel, types)}
		return shareOf(out, all, func(count *plan.Agg) plan.Expr { return count }), nil
	case fn == plan.AggShare && out.Sel.Filter == nil: // the filter was [TRUE], but a share must have one
		out.Sel.Filter = plan.IntConst(schema.KindBool, 1)
	}
	switch {
	case out.Arg != nil:
		return b.typedAggregate(out, x.Fn.Name, x.Distinct, out.Arg), nil
	case out.Prop != nil:
		return b.typedAggregate(out, x.Fn.Name, x.Distinct, out.Prop), nil
	}
	return out, nil
}

// aggregateArgument binds the value that an aggregate reads from each event, if it has one.
func (b *binder) aggregateArgument(x *ast.Aggregate, sel *ast.Selector, types []*schema.EventType, out *plan.Agg) error {
	if x.Arg != nil {
		return b.eventValue(x, sel, types, out)
	}
	parts := slices.Concat(x.Prop, x.Pick)
	if len(parts) == 0 {
		return nil
	}
	value, err := b.valueOfEvents(sel, types, &ast.Name{Parts: parts})
	out.Prop, _ = value.(*plan.Prop)
	if out.Prop == nil {
		out.Arg = value
	}
	return err
}

// aggregateWindow binds an aggregate's window, and the zone in which it counts days. Objects have none.
func (b *binder) aggregateWindow(x *ast.Aggregate, sel *ast.Selector, out *plan.Agg, types []*schema.EventType) (w plan.Window, err error) {
	switch {
	case names.OfObjects(types) && needsTime(out.Fn):
		return w, objectTimeError(x)
	case names.OfObjects(types) && x.Window != nil:
		return w, objectWindowError(x, sel, types[0])
	case names.OfObjects(types):
		return b.objectWindow(), nil
	case x.Window != nil && x.Window.Kind == ast.WinEachOf:
		return w, eachOfAggregateError(x, out.Fn)
	case out.Fn == plan.AggDays:
		out.Zone, err = b.daysIn(x.Window)
		if err != nil {
			return w, err
		}
	}
	return b.eventWindow(x.Window, types)
}

// objectWindowError reports a window on objects, and suggests a test of one of their dates instead.
func objectWindowError(x *ast.Aggregate, of *ast.Selector, ev *schema.EventType) error {
	e := diag.New(diag.Invalid, x.Window.At, "%s are objects, which have no time and lie in no window", phrase.Name(ev.Name))
	value := *x
	value.Window = nil
	if p, ok := ev.Prop(ast.Dotted(x.Prop)); ok && (p.Type.Kind == schema.KindDate || p.Type.Kind == schema.KindTimestamp) {
		return e.WithHint("to test the value write %s", phrase.Expr(&ast.InWindow{X: &ast.Paren{X: &value}, Window: x.Window}))
	}
	if p, ok := dateOf(ev); ok && of == x.Sel && of.Filter == nil {
		date := &ast.Name{Parts: []ast.Ident{{Name: p}}}
		sel := *x.Sel
		sel.Filter = &ast.InWindow{X: date, Window: x.Window}
		value.Sel = &sel
		return e.WithHint("to test a date of theirs write %s", phrase.Expr(&value))
	}
	return e.WithHint("leave the window out")
}

// dateOf returns the first property of objects that a window can test.
func dateOf(ev *schema.EventType) (string, bool) {
	for _, p := range ev.Props {
		if p.Type.Kind == schema.KindDate || p.Type.Kind == schema.KindTimestamp {
			return p.Name, true
		}
	}
	return "", false
}

// objectTimeError reports an aggregate that needs the time of objects.
func objectTimeError(x *ast.Aggregate) error {
	sel := phrase.Selector(x.Sel)
	e := diag.New(diag.Invalid, x.At, "%s are objects, which have no time, so there is no %s of them", phrase.Name(x.Sel.Events[0].Name), x.Fn.Name)
	if len(x.Pick) == 1 && x.Pick[0].Name != "time" {
		return e.WithHint("write min(%s.%s), max(%[1]s.%[2]s) or mode(%[1]s.%[2]s)", sel, phrase.Name(x.Pick[0].Name))
	}
	return e.WithHint("write count(%s) for how many there are", sel)
}

// eachOfAggregateError reports an aggregate with IN EACH OF.
func eachOfAggregateError(x *ast.Aggregate, fn plan.AggFn) error {
	why := x.Fn.Name + "(…) is one value of one window"
	if fn == plan.AggCount || fn == plan.AggDays {
		did := &ast.Did{Sel: x.Sel, Window: x.Window, Freq: &ast.Frequency{N: 3, Days: fn == plan.AggDays}}
		return eachOfError(x.Window, why).WithHint("the number stands behind DID, as in %s", phrase.Expr(did))
	}
	return eachOfError(x.Window, why).WithHint("join one comparison for each window with AND")
}

// aggregateOptions binds the arguments after the first: the rank for largest, smallest and mode, or STRICT for mode.
func (b *binder) aggregateOptions(x *ast.Aggregate, out *plan.Agg) error {
	name := x.Fn.Name
	if x.By != nil && (out.Fn != plan.AggMode || len(x.Options) == 0) { // the parser rejects this, but a JSON tree can contain it
		return diag.New(diag.Invalid, x.By.Span(), "BY orders the values of mode(…), behind the number of the one that is wanted")
	}
	usage := name + "(" + phrase.Short(argumentText(x)) + ", "
	switch out.Fn {
	case plan.AggLargest, plan.AggSmallest:
		if len(x.Options) != 1 {
			return diag.New(diag.Invalid, x.At, "%s takes a property and which of its values", name).WithHint("write %s3) for the third %s", usage, name)
		}
		return b.rankOption(x, out, usage)
	case plan.AggMode:
		if len(x.Options) == 0 {
			return nil
		}
		n, named := x.Options[0].(*ast.Name)
		if !named && len(x.Options) == 1 {
			return b.rankOption(x, out, usage)
		}
		if len(x.Options) > 1 || x.By != nil || !strings.EqualFold(ast.Dotted(n.Parts), "STRICT") {
			return diag.New(diag.Invalid, x.Options[0].Span(), "after the property mode takes a number or STRICT").
				WithHint("write %s2) for the second most frequent value, or %[1]sSTRICT) for null where several are the most frequent", usage)
		}
		out.Strict = true
		return nil
	}
	if len(x.Options) == 0 {
		return nil
	}
	e := diag.New(diag.Invalid, x.Options[0].Span(), "%s takes one argument", name)
	if n, ok := x.Options[0].(*ast.Name); ok && strings.EqualFold(ast.Dotted(n.Parts), "STRICT") {
		return e.WithHint("STRICT belongs to mode(…)")
	}
	return e.WithHint("several events stand in brackets: %s((open, click))", name)
}

// argumentText prints an aggregate's argument without its window.
func argumentText(x *ast.Aggregate) string {
	if x.Sel == nil {
		return print.Expr(x.Arg)
	}
	return strings.TrimSuffix(print.Selector(x.Sel)+"."+ast.Dotted(slices.Concat(x.Prop, x.Pick)), ".")
}

// rankOption binds the n of "the n-th largest value" and the like.
func (b *binder) rankOption(x *ast.Aggregate, out *plan.Agg, usage string) error {
	o, err := b.operand(x.Options[0])
	if err != nil {
		return err
	}
	c, ok := plan.AsConst(o.E)
	if !ok || c.Value.Kind != schema.KindInt || c.Value.I < 1 {
		return diag.New(diag.Invalid, o.X.Span(), "%s takes a fixed whole number from 1 on", x.Fn.Name).WithHint("write %s3)", usage)
	}
	out.N = uint64(c.Value.I)
	return nil
}

// aggType returns an aggregate's result type. A sum keeps its argument's type, an average is an exact quotient with six more
// decimals, a gap is a fractional duration, and counts are INT.
func aggType(x *ast.Aggregate, a *plan.Agg) (plan.Type, error) {
	switch a.Fn {
	case plan.AggCount, plan.AggDays:
		return plan.Of(schema.KindInt), nil
	case plan.AggRecency:
		return plan.Of(schema.KindDuration), nil
	case plan.AggShare:
		return typing.Quotient(typing.QuotientDecimals), nil
	case plan.AggGap:
		return plan.Type{Type: schema.Type{Kind: schema.KindDuration}, Quotient: true}, nil
	}
	t := a.Value().Type()
	ok := true
	switch a.Fn {
	case plan.AggSum, plan.AggAvg:
		ok = t.Numeric() || t.Kind == schema.KindDuration
	case plan.AggMin, plan.AggMax, plan.AggMedian, plan.AggLargest, plan.AggSmallest:
		ok = typing.Ordered(t.Kind)
	case plan.AggMode:
		ok = t.Kind != schema.KindSet
	case plan.AggValues:
		return valuesType(x, t)
	case plan.AggDistinct:
		if t.Kind != schema.KindSet {
			return plan.Of(schema.KindInt), nil
		}
		ok = false
	}
	if !ok {
		return t, aggregateTypeError(x, a)
	}
	if a.Fn == plan.AggSum || !x.WasOverRows() {
		t = typing.Aggregated(t)
	}
	switch {
	case a.Fn != plan.AggAvg, t.Kind == schema.KindFloat:
	case t.Numeric():
		t = typing.Quotient(typing.Decimals(t) + typing.QuotientDecimals)
	default:
		t.Quotient = true
	}
	return t, nil
}

func aggregateTypeError(x *ast.Aggregate, a *plan.Agg) error {
	t := a.Value().Type()
	if a.Prop == nil || x.Sel == nil {
		return diag.New(diag.Type, x.At, "there is no %s of %s, which is %s", x.Fn.Name, phrase.Short(argumentText(x)), t).
			WithHint("sum and avg take numbers and durations; events that fit a condition are counted by count(x[…]) and share(x[…])")
	}
	sel := phrase.Selector(x.Sel)
	prop := phrase.Name(a.Prop.Name)
	e := diag.New(diag.Type, x.At, "there is no %s of %s, which is %s", x.Fn.Name, prop, t)
	if t.Kind == schema.KindText || t.Kind == schema.KindKey {
		e = e.WithHint("write distinct(%s.%s) for how many different ones there are", sel, prop)
	}
	if t.Kind == schema.KindText && x.Fn.Name != "share" {
		e.Hint = phrase.JoinHints(e.Hint, "declare "+prop+" as a number: texts are not added up")
	}
	return e
}
