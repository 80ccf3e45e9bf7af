package bind

import (
	"math"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/names"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/typing"
	"github.com/musterdb/muster/storage/schema"
)

// behaviour binds a behavioural expression: one that reads a contact's events, such as DID or an aggregate. The scope
// decides whether that is allowed.
func (b *binder) behaviour(x ast.Expr) (plan.Expr, error) {
	if b.scope.group != nil {
		return b.behaviourInGroup(x)
	}
	switch b.scope.Kind {
	case names.OfEvent:
		if b.scope.Table {
			return b.behaviourInTable(x)
		}
		if b.scope.argument != nil {
			return nil, b.nestedBehaviourError(x)
		}
		return nil, diag.New(diag.Invalid, x.Span(), "inside […] a condition is about one event").
			WithHint("put what the contact did outside the brackets and join it with AND")
	case names.OfFile, names.OfConstant:
		return nil, diag.New(diag.Invalid, x.Span(), "a contact's events cannot be asked for here")
	}
	return b.ofContactEvents(x)
}

// ofContactEvents dispatches a behavioural expression in a scope that allows it.
func (b *binder) ofContactEvents(x ast.Expr) (plan.Expr, error) {
	switch x := x.(type) {
	case *ast.Did:
		return b.did(x)
	case *ast.Nth:
		return b.nth(x)
	case *ast.KnownFor:
		return b.knownFor(x)
	case *ast.Sequence:
		return b.sequence(x)
	case *ast.LastOf:
		return b.lastOf(x)
	case *ast.HasObject:
		return b.hasObject(x)
	case *ast.Aggregate:
		return b.aggregate(x)
	}
	return nil, diag.New(diag.Internal, x.Span(), "the binder does not know %T", x)
}

// selector binds event types with their filter.
func (b *binder) selector(s *ast.Selector) (*plan.Selector, []*schema.EventType, error) {
	events, err := b.scope.Select(s)
	if err != nil {
		return nil, nil, err
	}
	sel, err := b.selectorOfTypes(s, events, nil)
	return sel, events, err
}

// selectorOfTypes binds a selector whose event types are resolved. Its filter can refer to the given earlier steps.
func (b *binder) selectorOfTypes(s *ast.Selector, events []*schema.EventType, steps []names.Step) (*plan.Selector, error) {
	b.selectors++
	out := &plan.Selector{}
	counted := countedTypes(b, s, events)
	for _, ev := range counted {
		out.Events = append(out.Events, ev.ID)
		if from := b.keptFrom(ev); from != 0 {
			if out.Keep == nil {
				out.Keep = map[schema.EventID]int64{}
			}
			out.Keep[ev.ID] = from
		}
	}
	sc := b.innerEventScope(events)
	sc.Steps = steps
	err := b.withScope(sc, func() (err error) {
		// Unnesting adds [TRUE] to mark a contact's events, which must not cost a filter.
		filter := filterBeforePer(s)
		l, ok := filter.(*ast.Literal)
		if filter != nil && (!ok || l.Kind != ast.LitBool || l.Text != "TRUE") {
			out.Filter, err = b.condition(filter)
		}
		return err
	})
	if active := activeEvents(b, s, counted); active != nil && out.Filter != nil {
		out.Filter = &plan.And{Terms: []plan.Expr{out.Filter, active}}
	} else if active != nil {
		out.Filter = active
	}
	if len(counted) == 0 { // a plan needs one type
		out.Events = []schema.EventID{events[0].ID}
		out.Filter = plan.IntConst(schema.KindBool, 0)
	}
	if err != nil || s.Per == nil {
		return out, err
	}
	return b.per(s.Per, out, events)
}

// did binds DID as a range for the number of matching events.
func (b *binder) did(x *ast.Did) (plan.Expr, error) {
	sel, events, err := b.selector(x.Sel)
	if err != nil {
		return nil, err
	}
	if err := checkWindowsOfDid(x); err != nil {
		return nil, err
	}
	out := &plan.Did{Sel: sel, Min: 1, Max: unbounded}
	switch {
	case x.Not || x.Never:
		out.Min, out.Max = 0, 0
	case x.Freq != nil:
		out.Days = x.Freq.Days
		out.Min, out.Max, err = frequencyBounds(x.Freq)
		if err != nil {
			return nil, err
		}
	}
	out.Without, err = b.without(x, events)
	if err != nil {
		return nil, err
	}
	if out.Days {
		out.Zone, err = b.daysIn(x.Window)
		if err != nil {
			return nil, err
		}
	}
	if x.Window != nil && x.Window.Kind == ast.WinEachOf {
		return b.inEachOf(out, x.Window, events)
	}
	out.Window, err = b.eventWindow(x.Window, events)
	return out, err
}

// inEachOf expands IN EACH OF into a conjunction with one copy of the DID for each window.
func (b *binder) inEachOf(one *plan.Did, w *ast.Window, events []*schema.EventType) (plan.Expr, error) {
	windows, err := b.time().EachOf(w)
	if err != nil {
		return nil, err
	}
	if err := b.size.addWindows(len(windows), w.At); err != nil {
		return nil, err
	}
	if err := b.size.countCopies(w.At, len(windows)-1, one); err != nil {
		return nil, err
	}
	terms := make([]plan.Expr, len(windows))
	for i, r := range windows {
		did := *one
		did.Window, err = b.checkedWindow(w, r, events)
		if err != nil {
			return nil, err
		}
		terms[i] = &did
	}
	if len(terms) == 1 {
		return terms[0], nil
	}
	return &plan.And{Terms: terms}, nil
}

// without binds the WITHOUT of a DID over events.
func (b *binder) without(x *ast.Did, events []*schema.EventType) (*plan.Without, error) {
	if x.Without == nil {
		return nil, nil
	}
	others, err := b.scope.Select(x.Without.Sel)
	if err != nil {
		return nil, err
	}
	step := stepOf(0, x.Sel, x.As, events)
	if err := checkAlias(x.As, nil); err != nil {
		return nil, err
	}
	out := &plan.Without{}
	out.Sel, err = b.selectorOfTypes(x.Without.Sel, others, []names.Step{step})
	if err != nil {
		return nil, err
	}
	out.Window, err = b.eventWindow(x.Without.Window, others)
	return out, err
}

// hasObject binds HAS [NO] object.
func (b *binder) hasObject(x *ast.HasObject) (plan.Expr, error) {
	types, err := b.scope.Objects(x.Sel)
	if err != nil {
		return nil, err
	}
	sel, err := b.selectorOfTypes(x.Sel, types, nil)
	out := &plan.Did{Sel: sel, Window: b.objectWindow(), Min: 1, Max: unbounded}
	if x.No {
		out.Min, out.Max = 0, 0
	}
	return out, err
}

// frequencyBounds returns the inclusive range of counts that a frequency allows.
func frequencyBounds(f *ast.Frequency) (lo, hi uint64, err error) {
	n := f.N
	switch f.Bound {
	case ast.BoundAtLeast:
		return n, unbounded, nil
	case ast.BoundAtMost:
		return 0, n, nil
	case ast.BoundExactly:
		return n, n, nil
	case ast.BoundMoreThan:
		if n == math.MaxUint64 {
			return 0, 0, diag.New(diag.Limit, f.At, "%d is too large to count with", n)
		}
		return n + 1, unbounded, nil
	case ast.BoundFewerThan:
		if n == 0 {
			return 0, 0, diag.New(diag.Invalid, f.At, "nothing happens fewer than 0 times").WithHint("write DID NOT for never")
		}
		return 0, n - 1, nil
	}
	if f.M < n {
		return 0, 0, diag.New(diag.Invalid, f.At, "no number lies between %d and %d", n, f.M).WithHint("write BETWEEN %d AND %d TIMES", f.M, n)
	}
	return n, f.M, nil
}

func (b *binder) nth(x *ast.Nth) (plan.Expr, error) {
	sel, events, err := b.selector(x.Sel)
	if err != nil {
		return nil, err
	}
	if x.Window != nil && x.Window.Kind == ast.WinEachOf {
		return nil, eachOfError(x.Window, "one event lies in one window").
			WithHint("for some event in each of them write %s", phrase.Expr(&ast.Did{Sel: x.Sel, Window: x.Window}))
	}
	w, err := b.eventWindow(x.Window, events)
	if err != nil {
		return nil, err
	}
	return b.nthAsOf(&plan.Nth{Sel: sel, N: x.N, Window: w}, x.At)
}

// knownFor binds KNOWN FOR d: created_at <= now - d.
func (b *binder) knownFor(x *ast.KnownFor) (plan.Expr, error) {
	d, err := typing.Duration(x.Duration)
	if err != nil {
		return nil, err
	}
	ms, _ := b.time().Ago(d)
	created, _ := b.sch.AttrByID(schema.AttrCreatedAt)
	return &plan.Cmp{Op: plan.Le, X: names.Attr(created), Y: plan.IntConst(schema.KindTimestamp, ms)}, nil
}
