package bind

import (
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/names"
	"github.com/musterdb/muster/query/period"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/typing"
	"github.com/musterdb/muster/storage/schema"
)

// What was recorded answers a question about the past: its history for an attribute, and its transitions for a live segment.
//
// An attribute's value at an instant is the old value of its first later change, or else its present value. That needs no event from
// before the instant, so it stays right when those expire. Before the recording began, the new value of the last earlier change comes
// first, since what was filled in need not join what was recorded.

// past is the instant at which attributes and live segments are read. Only an AS OF in the caller's own text sets it. One in a stored
// definition moves the clock alone, so the definition keeps its members when an attribute gets a history.
type past struct {
	isSet bool
	at    int64 // ms
	// unrecorded is the live segment whose condition is being bound, because it was not live yet. It may be nil.
	unrecorded *schema.Segment
}

// pastAt returns what an AS OF of the caller's makes of b.past.
func (b *binder) pastAt(clock int64) past {
	return past{isSet: b.readsPast && clock < b.now, at: clock}
}

// liveInPast binds a reference to a live segment at b.past.
func (b *binder) liveInPast(x *ast.InSegment, n ast.SegmentName, of definition) (plan.Expr, error) {
	if b.past.at < of.seg.LiveSince {
		outer := b.past
		defer func() { b.past = outer }()
		b.past.unrecorded = of.seg
		return b.inlineSegment(of, n.Name.At, b.past.at)
	}
	e, err := b.history(x, &plan.History{Fn: plan.Stayed, Segment: of.seg.ID, From: b.past.at + 1, To: b.past.at})
	b.refs.failed = b.refs.failed || err != nil
	return e, err
}

// inPast returns the value at b.past of what a name was bound to.
func (b *binder) inPast(e plan.Expr, at diag.Span) (plan.Expr, error) {
	stored, isAttribute := e.(*plan.Attr)
	if !b.past.isSet || !isAttribute || stored.ID < schema.FirstAttrID {
		return e, nil
	}
	a, _ := b.sch.AttrByID(stored.ID)
	if a.History == 0 && b.past.unrecorded == nil {
		return e, nil
	}
	if err := b.checkKnownInPast(a, at); err != nil {
		b.refs.failed = true // no definition is at fault
		return nil, err
	}
	return b.pastValue(a), nil
}

func (b *binder) checkKnownInPast(a schema.Attribute, at diag.Span) *diag.Error {
	history, hasHistory := b.sch.HistoryOf(a)
	name := phrase.Name(a.Name)
	switch seg := b.past.unrecorded; {
	case !hasHistory:
		return diag.New(diag.Invalid, at, "who was in %s at %s is not known: it is live only since %s, and %s has no history",
			phrase.Name(seg.Name), calendar.FormatTimestamp(b.past.at), calendar.FormatTimestamp(seg.LiveSince), name).
			WithHint("ask for a later time, or write the segment's condition out, which then reads the present value of %s", name)
	case b.scope.Kind == names.OfEvent && !b.scope.Table:
		return pastInBracketsError(a.Name, at)
	case b.past.at < b.keptFrom(history):
		return diag.New(diag.Invalid, at, "AS OF reaches back further than the history of %s is kept, which is %s", name, calendar.FormatDuration(history.Keep.Milliseconds())).
			WithHint("ask for a later time")
	case b.past.at < history.History.Known:
		return diag.New(diag.Invalid, at, "the history of %s begins at %s, so its earlier values are not known", name, calendar.FormatTimestamp(history.History.Known)).
			WithHint("ask for a later time, or fill in the past: COPY %s FROM 'file' with the columns contact, time, old and new", phrase.Name(history.Name))
	}
	return nil
}

func pastInBracketsError(attribute string, at diag.Span) *diag.Error {
	return diag.New(diag.Invalid, at, "this place is about one event, and the past of %s is in other events", phrase.Name(attribute)).
		WithHint("use it outside the brackets, or in a subquery: id IN (SELECT contact FROM … WHERE …)")
}

// pastColumn is inPast for a column of *. If its past is not known, it fails only when it is computed, since a join binds all columns.
func (b *binder) pastColumn(a schema.Attribute, at diag.Span) plan.Expr {
	if !b.past.isSet || a.History == 0 {
		return names.Attr(a)
	}
	if err := b.checkKnownInPast(a, at); err != nil {
		id := &plan.Attr{ID: schema.AttrIDOf, T: plan.Of(schema.KindText)} // it prevents constant folding
		return plan.NamedFail.Call(plan.Type{Type: a.Type}, plan.TextConst(err.Msg), id)
	}
	return b.pastValue(a)
}

// pastValue returns the value of an attribute at b.past, which its history must cover.
func (b *binder) pastValue(a schema.Attribute) plan.Expr {
	history, _ := b.sch.HistoryOf(a)
	out := &plan.Case{Else: names.Attr(a), T: plan.Type{Type: a.Type}}
	if b.past.at < history.History.Recorded {
		upTo := func() plan.Window { return plan.Window{From: plan.MinTime, To: b.past.at} }
		out.Whens = append(out.Whens, b.valueOfChange(history, plan.AggLast, upTo))
	}
	after := func() plan.Window { return plan.Window{From: b.past.at + 1, To: b.now} }
	out.Whens = append(out.Whens, b.valueOfChange(history, plan.AggFirst, after))
	return out
}

// valueOfChange returns the arm of a CASE that has the old value of the first change in a window, or the new value of the last.
func (b *binder) valueOfChange(history *schema.EventType, fn plan.AggFn, window func() plan.Window) plan.When {
	b.selectors++
	changes := func() *plan.Selector {
		sel := &plan.Selector{Events: []schema.EventID{history.ID}}
		if from := b.keptFrom(history); from != 0 {
			sel.Keep = map[schema.EventID]int64{history.ID: from}
		}
		return sel
	}
	ofRow := func(x plan.Expr) plan.Expr {
		if b.scope.Table && isCorrelated(x) {
			return &plan.Related{X: x}
		}
		return x
	}
	value := propExpr(history, history.Props[0])
	if fn == plan.AggLast {
		value = propExpr(history, history.Props[1])
	}
	return plan.When{
		Cond: ofRow(&plan.Did{Sel: changes(), Window: window(), Min: 1, Max: unbounded}),
		Then: ofRow(&plan.Agg{Fn: fn, Sel: changes(), Prop: value, Window: window(), T: value.T}),
	}
}

// PastAttribute returns the attribute whose past value an expression is, or nil.
func PastAttribute(x plan.Expr, sch *schema.Schema) *plan.Attr {
	choice, isCase := x.(*plan.Case)
	if !isCase || len(choice.Whens) == 0 {
		return nil
	}
	stored, isAttribute := choice.Else.(*plan.Attr)
	last := choice.Whens[len(choice.Whens)-1].Then
	if related, ok := last.(*plan.Related); ok {
		last = related.X
	}
	if old, isAggregate := last.(*plan.Agg); isAttribute && isAggregate {
		if a, _ := sch.AttrByID(stored.ID); a.History == old.Sel.Events[0] {
			return stored
		}
	}
	return nil
}

// valueAsOf binds attribute AS OF column. It is null where the history does not reach back to the row's instant.
func (b *binder) valueAsOf(x *ast.Call) (plan.Expr, error) {
	if b.scope.group != nil {
		e, err := b.inRow(x)
		if err != nil {
			return nil, err
		}
		return nil, b.notGroupedError(x, e.Type())
	}
	a, history, err := b.attributeWithHistory(x)
	if err != nil {
		return nil, err
	}
	instant, err := b.instantOfRow(x.Args[1])
	if err != nil {
		return nil, err
	}
	const extraCopies = 7
	if err := b.size.countCopies(x.At, extraCopies, instant); err != nil {
		return nil, err
	}
	at := func() plan.Expr { return plan.Replace(instant, func(plan.Expr) plan.Expr { return nil }) }
	isBefore := func(ms int64) plan.Expr {
		return &plan.Cmp{Op: plan.Lt, X: at(), Y: plan.IntConst(schema.KindTimestamp, ms)}
	}
	out := &plan.Case{Else: names.Attr(a), T: plan.Type{Type: a.Type}}
	// The two limits stay apart, because a live segment needs to know that only one moves with the clock.
	isUnknown := &plan.Or{Terms: []plan.Expr{&plan.IsNull{X: at()}, isBefore(history.History.Known), isBefore(b.now - history.Keep.Milliseconds() + 1)}}
	out.Whens = []plan.When{{Cond: isUnknown, Then: &plan.Const{T: out.T}}}
	whole := func(own *plan.Ends) plan.Window { return plan.Window{From: plan.MinTime, To: b.now, Own: own} }
	if history.History.Known < history.History.Recorded {
		filledIn := b.valueOfChange(history, plan.AggLast, func() plan.Window { return whole(&plan.Ends{To: at()}) })
		filledIn.Cond = &plan.And{Terms: []plan.Expr{isBefore(history.History.Recorded), filledIn.Cond}}
		out.Whens = append(out.Whens, filledIn)
	}
	after := func() plan.Window { return whole(&plan.Ends{From: period.Shift(at(), calendar.Duration{MS: 1})}) }
	out.Whens = append(out.Whens, b.valueOfChange(history, plan.AggFirst, after))
	return out, nil
}

// attributeWithHistory binds what stands before the AS OF of valueAsOf.
func (b *binder) attributeWithHistory(x *ast.Call) (a schema.Attribute, history *schema.EventType, _ error) {
	var name *ast.Name
	var stored *plan.Attr
	if len(x.Args) == 2 {
		name, _ = ast.Bare(x.Args[0]).(*ast.Name)
	}
	if name != nil && b.scope.Value(name) == nil {
		outer := b.past
		b.past = past{}
		e, err := b.name(name)
		b.past = outer
		if err != nil {
			return a, nil, err
		}
		stored, _ = e.(*plan.Attr)
	}
	if stored == nil {
		return a, nil, diag.New(diag.Invalid, x.At, "only a stored attribute can be read as of a column").WithHint("write contact.plan AS OF time")
	}
	a, _ = b.sch.AttrByID(stored.ID)
	history, hasHistory := b.sch.HistoryOf(a)
	switch {
	case !hasHistory:
		return a, nil, diag.New(diag.Invalid, name.Span(), "%s has no history", phrase.Name(a.Name)).
			WithHint("ALTER ATTRIBUTE %s WITH (history = 400d) records its changes from now on", phrase.Name(a.Name))
	case b.scope.Kind == names.OfEvent && !b.scope.Table:
		return a, nil, pastInBracketsError(a.Name, x.At)
	}
	if needs := b.scope.Needs; needs != nil {
		needs.Events = append(needs.Events, history.ID)
	}
	return a, history, nil
}

// instantOfRow binds what stands behind the AS OF of valueAsOf, as a TIMESTAMP.
func (b *binder) instantOfRow(x ast.Expr) (plan.Expr, error) {
	e, err := b.expr(x)
	if err != nil {
		return nil, err
	}
	e = b.held(e)
	if _, isConstant := plan.AsConst(e); isConstant || !typing.IsTime(e) {
		return nil, diag.New(diag.Type, x.Span(), "after an attribute, AS OF takes a column of type TIMESTAMP or DATE; %s", phrase.Typed(x, e.Type())).
			WithHint("write contact.plan AS OF time; a fixed instant stands at the end of the statement")
	}
	if e.Type().Kind == schema.KindDate {
		return &plan.Cast{X: e, T: plan.Of(schema.KindTimestamp)}, nil
	}
	return e, nil
}
