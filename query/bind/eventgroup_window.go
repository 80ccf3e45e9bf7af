package bind

import (
	"slices"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/print"
)

// DID view PER sku [count(*) >= 3] WITHIN 30d may ask for three views in 30 days. With the lines of an order, the same words ask for an
// order that began in these days. A test of time before PER tells the two apart, so it is required.

// UpToNow is the test of time that lets PER group all events.
const UpToNow = "time <= now()"

// windowAfterGroupsError refuses a window after a selector that LeavesGroupsOpen. with returns the clause with another selector and window.
func windowAfterGroupsError(sel *ast.Selector, window *ast.Window, with func(*ast.Selector, *ast.Window) ast.Expr) error {
	upToNow := &ast.Binary{Op: ast.OpLe, X: nameOf("time"), Y: callSyntax("now", ast.Span{})}
	key := phrase.Name(sel.Per.Key.Name)
	ofGroups := "to group all events, and test the time of the first of each " + key + ", write " + print.Expr(with(withTest(sel, upToNow), window))
	ofEvents := "to group only some events, test their time in the filter before PER"
	// Between the brackets, names are those of the event, and a time has no EACH OF.
	if window.Kind != ast.WinEachOf && (window.X == nil || isWrittenOut(window.X)) {
		inWindow := &ast.InWindow{X: nameOf("time"), Window: window}
		ofEvents = "to group only the events in the window, write " + print.Expr(with(withTest(sel, inWindow), nil))
	}
	return diag.New(diag.Invalid, window.At, "a window after the filter of PER may choose the events that are grouped, or the groups").
		WithHint("%s", phrase.JoinHints(ofEvents, ofGroups))
}

// withTest returns a selector whose filter before PER has one more term.
func withTest(sel *ast.Selector, test ast.Expr) *ast.Selector {
	out := *sel
	out.Filter = test
	if sel.Filter != nil {
		out.Filter = &ast.Binary{Op: ast.OpAnd, X: sel.Filter, Y: test}
	}
	return &out
}

func checkWindowsOfDid(x *ast.Did) error {
	other := *x
	if x.Window != nil && x.Sel.LeavesGroupsOpen() {
		return windowAfterGroupsError(x.Sel, x.Window, func(sel *ast.Selector, window *ast.Window) ast.Expr {
			other.Sel, other.Window = sel, window
			return &other
		})
	}
	if x.Without != nil && x.Without.Window != nil && x.Without.Sel.LeavesGroupsOpen() {
		return windowAfterGroupsError(x.Without.Sel, x.Without.Window, func(sel *ast.Selector, window *ast.Window) ast.Expr {
			other.Without = new(*x.Without)
			other.Without.Sel, other.Without.Window = sel, window
			return &other
		})
	}
	return nil
}

func checkWindowOfSequence(x *ast.Sequence) error {
	open := slices.IndexFunc(x.Steps, func(step ast.Step) bool { return step.Sel.LeavesGroupsOpen() })
	if x.Window == nil || open < 0 {
		return nil
	}
	// The window stays in both forms, since it also bounds the other steps.
	return windowAfterGroupsError(x.Steps[open].Sel, x.Window, func(sel *ast.Selector, _ *ast.Window) ast.Expr {
		other := *x
		other.Steps = slices.Clone(x.Steps)
		other.Steps[open].Sel = sel
		return &other
	})
}

// checkWindowOfAggregate takes the aggregate's selector, which may be one inside its argument.
func checkWindowOfAggregate(x *ast.Aggregate, sel *ast.Selector) error {
	if x.Window == nil || !sel.LeavesGroupsOpen() {
		return nil
	}
	return windowAfterGroupsError(sel, x.Window, func(meant *ast.Selector, window *ast.Window) ast.Expr {
		other := *x
		other.Window = window
		if x.Sel != nil {
			other.Sel = meant
			return &other
		}
		other.Arg = ast.Rewrite(x.Arg, func(part ast.Expr) ast.Expr {
			if prop, ok := part.(*ast.EventProp); ok {
				return &ast.EventProp{Sel: meant, Prop: prop.Prop}
			}
			return nil
		})
		return &other
	})
}

// filterBeforePer returns a selector's filter without a last term UpToNow, which holds for all events that PER groups.
func filterBeforePer(s *ast.Selector) ast.Expr {
	if s.Per == nil || s.Filter == nil {
		return s.Filter
	}
	var rest ast.Expr
	last := s.Filter
	if and, ok := last.(*ast.Binary); ok && and.Op == ast.OpAnd {
		rest, last = and.X, and.Y
	}
	if test, ok := last.(*ast.Binary); ok && test.Op == ast.OpLe && print.Expr(test) == UpToNow {
		return rest
	}
	return s.Filter
}
