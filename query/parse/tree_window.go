package parse

import (
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/lex"
)

// The trees of the productions in grammar_window.go.

// tree returns nil for a window that is absent.
func (r *windowRule) tree() *ast.Window {
	if r == nil {
		return nil
	}
	window := r.timeRange()
	window.At = r.span()
	if r.Zone != nil {
		window.Zone = &ast.Literal{Kind: ast.LitText, Text: lex.Unquote(r.Zone.Value), At: spanOf(r.Zone)}
	}
	return window
}

func (r *windowRule) timeRange() *ast.Window {
	switch {
	case r.Within != nil:
		return r.Within.tree()
	case r.Between != nil:
		return &ast.Window{Kind: ast.WinBetweenAgo, D: r.Between[0].value, D2: r.Between[1].value}
	case r.Before != nil:
		return r.Before.tree()
	case r.Since != nil:
		return &ast.Window{Kind: ast.WinSince, X: r.Since.value}
	case r.During != nil:
		return &ast.Window{Kind: ast.WinDuring, Period: r.During.tree()}
	}
	return &ast.Window{Kind: ast.WinEachOf, Each: r.Each.tree()}
}

func (r *withinRule) tree() *ast.Window {
	switch {
	case r.Next != nil:
		return &ast.Window{Kind: ast.WinWithinNext, D: r.Next.value}
	case r.Side == "AFTER":
		return &ast.Window{Kind: ast.WinWithinAfter, D: r.Length.value, X: r.Anchor.value}
	case r.Side == "BEFORE":
		return &ast.Window{Kind: ast.WinWithinBefore, D: r.Length.value, X: r.Anchor.value}
	}
	return &ast.Window{Kind: ast.WinWithin, D: r.Length.value}
}

func (r *beforeRule) tree() *ast.Window {
	switch {
	case r.Length != nil:
		return &ast.Window{Kind: ast.WinBeforeAgo, D: r.Length.value}
	case r.Ago:
		return &ast.Window{Kind: ast.WinBeforeAgo, D: literalOf(r.Value.value, ast.LitDuration)}
	}
	return &ast.Window{Kind: ast.WinBefore, X: r.Value.value}
}

func (r *periodRule) tree() *ast.Period {
	at := r.span()
	switch {
	case r.Day == "TODAY":
		return &ast.Period{Kind: ast.PeriodToday, At: at}
	case r.Day == "YESTERDAY":
		return &ast.Period{Kind: ast.PeriodYesterday, At: at}
	case r.This:
		return &ast.Period{Kind: ast.PeriodThis, Unit: r.Unit.tree(), At: at}
	case r.Count != nil:
		return &ast.Period{Kind: ast.PeriodLast, N: countOf(r.Count), Unit: r.Unit.tree(), At: at}
	case r.Unit != nil:
		return &ast.Period{Kind: ast.PeriodLast, N: 1, Unit: r.Unit.tree(), At: at}
	case r.To != nil:
		return &ast.Period{Kind: ast.PeriodRange, X: r.From.value, Y: r.To.value, At: at}
	}
	return &ast.Period{Kind: ast.PeriodRange, X: r.From.value, At: at}
}

func (r *eachOfRule) tree() *ast.EachOf {
	if r.Length != nil {
		return &ast.EachOf{N: countOf(r.Count), D: r.Length.value}
	}
	return &ast.EachOf{N: countOf(r.Count), Unit: r.Unit.tree()}
}

var calendarUnits = map[string]ast.Unit{
	"d": ast.UnitDay, "w": ast.UnitWeek, "mo": ast.UnitMonth, "q": ast.UnitQuarter, "y": ast.UnitYear,
}

func (r *unitRule) tree() ast.Unit { return calendarUnits[unitNamed(r.Word)] }
