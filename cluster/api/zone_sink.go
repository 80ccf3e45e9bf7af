package api

import (
	"slices"
	"strings"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/storage/schema"
)

// ZoneSink is a Sink that needs to know what timestamps mean, because it writes them to a file.
type ZoneSink interface {
	// SetZone is called before Begin, if the answer has timestamps and a base. A timestamp without time zone comes as the instant at
	// which the clocks of base read so. isShifted says whether AT TIME ZONE may have given a column of that type the clock of
	// another zone, which makes that instant meaningless.
	SetZone(base *calendar.Zone, isShifted func(column int) bool)
}

// TellZone tells a sink what the timestamps among Columns mean, as running the statement would.
func (s Signature) TellZone(to ZoneSink) {
	if s.tellZone != nil && s.Columns != nil && hasTimestamps(s.Columns) {
		s.tellZone(to)
	}
}

func hasTimestamps(answer *arrow.Schema) bool {
	for i := range answer.NumFields() {
		if answer.Field(i).Type.ID() == arrow.TIMESTAMP {
			return true
		}
	}
	return false
}

// tellZone tells a sink of the base's zone. tree is nil if the statement selects only stored columns.
func tellZone(to ZoneSink, sch *schema.Schema, tree *parsed) {
	if zone, err := bind.Zone(sch); err == nil {
		to.SetZone(zone, func(column int) bool { return tree != nil && isShifted(tree.stmt, column, zone) })
	}
}

// isShifted says whether AT TIME ZONE stands in a column, or in the select list of a SELECT that it may come from.
func isShifted(stmt ast.Stmt, column int, base *calendar.Zone) bool {
	shifts := func(x ast.Expr) bool { return shiftsClock(x, base) }
	s, isSelect := stmt.(*ast.Select)
	if !isSelect { // of RETURNING
		return slices.ContainsFunc(ast.Expressions(stmt), shifts)
	}
	sources := ast.Selects(s)
	hasStar := slices.ContainsFunc(s.Items, func(it ast.Item) bool { return it.Star })
	if !hasStar && column < len(s.Items) {
		if shifts(s.Items[column].X) {
			return true
		}
		sources = sources[1:]
	}
	return slices.ContainsFunc(sources, func(source *ast.Select) bool {
		return slices.ContainsFunc(source.Items, func(it ast.Item) bool { return shifts(it.X) })
	})
}

// shiftsClock says whether an expression has AT TIME ZONE. In a base in UTC, AT TIME ZONE 'UTC' shifts nothing.
func shiftsClock(x ast.Expr, base *calendar.Zone) (found bool) {
	ast.Walk(x, func(x ast.Expr) bool {
		if call := ast.CallOf(x, "timezone"); call != nil && len(call.Args) > 0 {
			zone, isLiteral := ast.Bare(call.Args[0]).(*ast.Literal)
			utc := calendar.UTC.Name()
			found = found || !isLiteral || base.Name() != utc || !strings.EqualFold(zone.Text, utc)
		}
		return !found
	})
	return found
}
