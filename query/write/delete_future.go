package write

import (
	"cmp"
	"slices"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/storage/schema"
)

// DELETE FROM also takes the events that are later than the clock, but its windows and subqueries end at the clock. So two kinds of terms
// would hold for a future event only because it, or its partner, cannot be seen yet:
//
//   - NOT time WITHIN 30d, which means the old events;
//   - a test for the absence of events of a type that has future ones, as in "all but the first of each order" or "lines without an order".
//
// Such a term is limited to the events up to the clock.

// SparingUnseen returns a deletion whose terms of these kinds hold for no future event. hasFuture says whether an event type has any.
func SparingUnseen(s *ast.DeleteEvents, sch *schema.Schema, hasFuture func(event string) (bool, error)) (_ *ast.DeleteEvents, err error) {
	if ev, exists := sch.Event(s.From.Name); !exists || ev.Object || s.Where == nil {
		return s, nil
	}
	known := map[string]bool{}
	anyHasFuture := func(events []string) bool {
		for _, event := range events {
			if _, isKnown := known[event]; !isKnown && err == nil {
				known[event], err = hasFuture(event)
			}
		}
		return slices.ContainsFunc(events, func(event string) bool { return known[event] })
	}
	var limit func(x ast.Expr) ast.Expr
	limit = func(x ast.Expr) ast.Expr {
		if both, ok := ast.Bare(x).(*ast.Binary); ok && (both.Op == ast.OpAnd || both.Op == ast.OpOr) {
			left, right := limit(both.X), limit(both.Y)
			if left == both.X && right == both.Y {
				return x
			}
			return &ast.Paren{X: &ast.Binary{Op: both.Op, X: left, Y: right, OpAt: both.OpAt}, At: x.Span()}
		}
		f := absenceFinder{sch: sch, deleted: s.From.Name}
		f.inCondition(x, asserted)
		if deniesRecent(x, true) || anyHasFuture(f.events) {
			return upToClock(s, x)
		}
		return x
	}
	out := *s
	joined := absenceFinder{sch: sch, deleted: s.From.Name}
	if s.Using != nil {
		joined.inCondition(SemiJoin(&ast.DeleteEvents{Using: s.Using}), asserted)
	}
	if anyHasFuture(joined.events) {
		out.Where = upToClock(s, s.Where)
	} else {
		out.Where = limit(s.Where)
	}
	if out.Where == s.Where {
		return s, err
	}
	return &out, err
}

func upToClock(s *ast.DeleteEvents, condition ast.Expr) ast.Expr {
	at := condition.Span()
	time := &ast.Name{Parts: []ast.Ident{{Name: "time", At: at}}}
	if s.Using != nil {
		time.Parts = slices.Insert(time.Parts, 0, *cmp.Or(s.As, &s.From))
	}
	isPast := &ast.Binary{Op: ast.OpLe, X: time, Y: &ast.Call{Fn: ast.Ident{Name: "now", At: at}, At: at}, OpAt: at}
	return &ast.Paren{X: &ast.Binary{Op: ast.OpAnd, X: &ast.Paren{X: condition, At: at}, Y: isPast, OpAt: at}, At: at}
}

// deniesRecent says whether a term may hold because a time is not within a window that ends now. isAsserted says that the term is true
// wherever x is.
func deniesRecent(x ast.Expr, isAsserted bool) (found bool) {
	switch x := x.(type) {
	case *ast.Paren, *ast.Exists:
	case *ast.Unary:
		isAsserted = !isAsserted
	case *ast.Binary:
		isAsserted = isAsserted && (x.Op == ast.OpAnd || x.Op == ast.OpOr)
	case *ast.InWindow:
		name, isName := ast.Bare(x.X).(*ast.Name)
		return !isAsserted && isName && name.Parts[len(name.Parts)-1].Name == "time" && x.Window.Kind == ast.WinWithin
	default:
		isAsserted = false
	}
	if ast.Selectors(x) != nil { // their windows are about other events
		return false
	}
	ast.Walk(x, func(part ast.Expr) bool {
		found = found || part != x && deniesRecent(part, isAsserted)
		return part == x
	})
	return found
}

// FutureEvents returns the query that has a row if a type has events later than the clock.
func FutureEvents(event string) *ast.Select {
	isFuture := &ast.Binary{Op: ast.OpGt, X: &ast.Name{Parts: []ast.Ident{{Name: "time"}}}, Y: &ast.Call{Fn: ast.Ident{Name: "now"}}}
	one := &ast.Literal{Kind: ast.LitInt, Text: "1"}
	return &ast.Select{Items: []ast.Item{{X: one}}, From: ast.Ident{Name: event, Quoted: true, WithFuture: true}, Where: isFuture, Limit: one}
}

// absenceFinder collects what may make a condition true because something is not there.
type absenceFinder struct {
	sch     *schema.Schema
	deleted string // the statement's event type

	events []string // the types of which fewer events may make it true
}

func (f *absenceFinder) inCondition(x ast.Expr, place polarity) {
	inner := eitherWay
	switch x := x.(type) {
	case *ast.Paren:
		inner = place
	case *ast.Unary:
		inner = -place
	case *ast.Binary:
		inner = placeOfOperands(x, place)
	case *ast.Did:
		place *= needsEvents(x)
	case *ast.InSubquery:
		if x.Not {
			place = -place
		}
	}
	if ast.QueryOf(x) != nil {
		f.inSubquery(x, place)
		inner = place
	}
	for _, sel := range ast.Selectors(x) {
		if sel != nil && place != asserted {
			f.inSelector(sel)
		}
	}
	ast.Walk(x, func(part ast.Expr) bool {
		if part != x {
			f.inCondition(part, inner)
		}
		return part == x
	})
}

// placeOfOperands returns the polarity of the two sides of an operator. An aggregate of no events is null, and so passes no comparison but
// as a count.
func placeOfOperands(x *ast.Binary, place polarity) polarity {
	switch x.Op {
	case ast.OpAnd, ast.OpOr:
		return place
	case ast.OpEq, ast.OpLt, ast.OpLe, ast.OpGt, ast.OpGe:
		leftIsLarger, rightIsLarger := x.Op == ast.OpGt || x.Op == ast.OpGe, x.Op == ast.OpLt || x.Op == ast.OpLe
		if place == asserted && (leftIsLarger || !counts(x.X)) && (rightIsLarger || !counts(x.Y)) {
			return asserted
		}
	}
	return eitherWay
}

func counts(x ast.Expr) (found bool) {
	ast.Walk(x, func(x ast.Expr) bool {
		a, ok := x.(*ast.Aggregate)
		found = found || ok && slices.Contains([]string{"count", "days", "distinct"}, a.Fn.Name)
		return !found
	})
	return found
}

func (f *absenceFinder) inSelector(sel *ast.Selector) {
	for i := range f.sch.Events {
		ev := &f.sch.Events[i]
		if !ev.Object && (sel.Any || slices.ContainsFunc(sel.Events, func(name ast.Ident) bool { return name.Name == ev.Name })) {
			f.events = append(f.events, ev.Name)
		}
	}
}

func (f *absenceFinder) inSubquery(x ast.Expr, place polarity) {
	for _, q := range ast.Selects(&ast.DeleteEvents{Where: x}) {
		if q.Compound != nil && q.Compound.Op == ast.Except {
			place = eitherWay // of its sides, which come after it
		}
		f.inSource(q.Input(), place)
	}
}

func (f *absenceFinder) inSource(s *ast.Source, place polarity) {
	switch {
	case s == nil:
	case s.Join != nil:
		if s.Join.Kind != ast.JoinInner && s.Join.Kind != ast.JoinCross {
			place = eitherWay
		}
		f.inSource(s.Join.Left, place)
		f.inSource(s.Join.Right, place)
	case place == asserted:
	case s.Query != nil:
		f.inSubquery(&ast.Exists{Query: s.Query}, place)
	case s.Table != nil && s.Members() == nil:
		ev, isEvent := f.sch.Event(s.Table.Name)
		_, isLookup := f.sch.Table(s.Table.Name, false)
		_, isList := f.sch.Table(s.Table.Name, true)
		if isEvent && !ev.Object {
			f.events = append(f.events, ev.Name)
		} else if !isEvent && !isLookup && !isList && s.Table.Name != bind.ContactsTable { // a name of WITH, which may read the statement's own table
			f.events = append(f.events, f.deleted)
		}
	}
}
