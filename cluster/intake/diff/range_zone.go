package diff

import (
	"github.com/musterdb/muster/engine/exec/match"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// WHERE reads '2026-03-10' in the zone of a column such as created_utc, and replace_since reads it in that of the base. The events
// between the two instants are in the file, and must not be removed.

// rangeInTimeZone computes Options.inTimeZone.
func (c constants) rangeInTimeZone(stmt *ast.CopyFrom) match.Span {
	c.zone = nil
	for _, assign := range stmt.Map {
		if ast.Dotted(assign.Name.Parts) != "time" {
			continue
		}
		ast.Walk(assign.X, func(x ast.Expr) bool {
			if column, isColumn := x.(*ast.Name); isColumn && c.zone == nil {
				c.zone = tabular.ZoneInName(ast.Dotted(column.Parts))
			}
			return true
		})
	}
	if c.zone == nil {
		return match.Span{}
	}
	span := match.Always
	for i := range stmt.Options {
		var err error
		switch option := &stmt.Options[i]; option.Key.Name {
		case ast.OptionReplaceSince:
			span.From, err = c.instant(option)
		case ast.OptionReplaceBefore:
			span.To, err = c.instant(option)
		}
		if err != nil {
			return match.Span{}
		}
	}
	return span
}

// narrowToFilter moves a bound of the range inwards if WHERE has read the same bound in the zone of the time column.
func (o *Options) narrowToFilter(where plan.Expr) {
	if where == nil || o.inTimeZone.Empty() {
		return
	}
	narrowed := o.replaceRange
	plan.VisitExpr(where, func(x plan.Expr) {
		bound, isConstant := plan.AsConst(x)
		switch {
		case !isConstant, bound.Value.Kind != schema.KindTimestamp:
		case bound.Value.I == o.inTimeZone.From:
			narrowed.From = max(narrowed.From, bound.Value.I)
		case bound.Value.I == o.inTimeZone.To:
			narrowed.To = min(narrowed.To, bound.Value.I)
		}
	})
	// An empty range would mean that there is none, and skip its checks.
	if !narrowed.Empty() {
		o.replaceRange = narrowed
	}
}
