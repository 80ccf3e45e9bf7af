package lint

import (
	"fmt"
	"regexp"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/print"
)

// occasionKey matches the name of a property whose events happen together. A window means the same for them in either place.
var occasionKey = regexp.MustCompile(`(?i)^(order|invoice|receipt|basket|cart|checkout|transaction|session)[_ ]?(id|no|number)?$`)

// windowOfGroups warns of DID view PER sku [count(*) >= 3] WITHIN 120d, which reads like three views in 120 days. with returns the
// expression x with another selector, and without its window.
func (u *unit) windowOfGroups(x ast.Expr, sel *ast.Selector, window *ast.Window, with func(*ast.Selector) ast.Expr) {
	if sel == nil || sel.Per == nil || sel.Per.Filter == nil || window == nil || mentions(sel.Filter, "time") {
		return
	}
	if occasionKey.MatchString(sel.Per.Key.Name) {
		return
	}
	msg := fmt.Sprintf("the window tests the time of the first event of each %s, and the filter after PER covers events outside it too", print.Name(sel.Per.Key))
	// Between the brackets, names are those of the event, and a time has no EACH OF.
	if window.Kind == ast.WinEachOf || window.X != nil && !isValue(window.X) {
		u.warn(x.Span(), msg, "to group only some events, test their time in a filter before PER")
		return
	}
	inside := *sel
	inside.Filter = &ast.InWindow{X: &ast.Name{Parts: []ast.Ident{{Name: "time"}}}, Window: window}
	if filter := sel.Filter; filter != nil {
		if b, ok := filter.(*ast.Binary); ok && b.Op == ast.OpOr {
			filter = &ast.Paren{X: filter}
		}
		inside.Filter = &ast.Binary{Op: ast.OpAnd, X: filter, Y: inside.Filter}
	}
	u.warn(x.Span(), msg, "to group only the events in the window, write "+print.Expr(with(&inside)))
}

func isValue(x ast.Expr) bool {
	_, isParam := ast.Bare(x).(*ast.Param)
	return isParam || isLiteral(x)
}

func (u *unit) didGroups(d *ast.Did) {
	u.windowOfGroups(d, d.Sel, d.Window, func(sel *ast.Selector) ast.Expr {
		other := *d
		other.Sel, other.Window = sel, nil
		return &other
	})
}

func (u *unit) aggregateOfGroups(a *ast.Aggregate) {
	u.windowOfGroups(a, a.Sel, a.Window, func(sel *ast.Selector) ast.Expr {
		other := *a
		other.Sel, other.Window = sel, nil
		return &other
	})
}
