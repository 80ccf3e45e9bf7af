package lint

import (
	"fmt"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/print"
)

// frequency warns of a number of times that everybody reaches.
func (u *unit) frequency(d *ast.Did) {
	f := d.Freq
	if f == nil || f.N > 0 || f.Bound != ast.BoundAtLeast {
		return
	}
	u.warn(f.At, "AT LEAST 0 is always true", fmt.Sprintf("write %s for at least one", print.Expr(&ast.Did{Sel: d.Sel, Window: d.Window, As: d.As, Without: d.Without})))
}

// counted warns of count(x) >= 1, which DID says, and of what holds for every count.
func (u *unit) counted(x *ast.Binary) {
	a, ok := ast.Bare(x.X).(*ast.Aggregate)
	l, is := literal(x.Y)
	if !ok || !is || a.Fn.Name != "count" || a.Sel == nil || len(a.Prop) > 0 || a.Distinct || l.Kind != ast.LitInt {
		return
	}
	if a.Window != nil && a.Window.X != nil && !isLiteral(a.Window.X) {
		return // where the window hangs on a null the count is null, and DID NOT true
	}
	object := false
	if len(a.Sel.Events) == 1 && !a.Sel.Any {
		ev, event := u.sch.Event(a.Sel.Events[0].Name)
		if !event {
			return
		}
		object = ev.Object
	}
	did := func(not bool) string {
		if object {
			return print.Expr(&ast.HasObject{No: not, Sel: a.Sel})
		}
		return print.Expr(&ast.Did{Not: not, Sel: a.Sel, Window: a.Window})
	}
	switch {
	case x.Op == ast.OpGe && l.Text == "0":
		u.warn(x.Span(), "a count is never less than 0, so that this is always true", "write "+did(false)+" for at least one")
	case x.Op == ast.OpLt && l.Text == "0":
		u.warn(x.Span(), "a count is never less than 0, so that this is never true", "")
	case x.Op == ast.OpGe && l.Text == "1", x.Op == ast.OpGt && l.Text == "0":
		u.advise(x.Span(), "this counts all events to know whether there is one", "write "+did(false))
	case x.Op == ast.OpEq && l.Text == "0", x.Op == ast.OpLt && l.Text == "1":
		u.advise(x.Span(), "this counts all events to know that there is none", "write "+did(true))
	}
}

// nested warns of an average of averages, in which a contact with one event weighs as much as one with many.
func (u *unit) nested(a *ast.Aggregate) {
	inner, ok := a.Arg.(*ast.Aggregate)
	if !ok || a.Fn.Name != "avg" || inner.Fn.Name != "avg" || inner.Sel == nil {
		return
	}
	sum, count, sel := *inner, *inner, *inner.Sel
	sum.Fn.Name, count.Fn.Name, count.Prop, count.Sel = "sum", "count", nil, &sel
	if len(inner.Prop) > 0 { // an average leaves out the events that lack the property
		known := ast.Expr(&ast.IsNull{Not: true, X: &ast.Name{Parts: inner.Prop}})
		if sel.Filter != nil {
			known = &ast.Binary{Op: ast.OpAnd, X: &ast.Paren{X: sel.Filter}, Y: known}
		}
		sel.Filter = known
	}
	u.warn(a.At, "this is the average of the contacts' averages: one with a single event weighs as much as one with many",
		fmt.Sprintf("for the average over all events write sum(%s) / sum(%s)", print.Expr(&sum), print.Expr(&count)))
}
