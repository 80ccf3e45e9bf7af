package bind

import (
	"slices"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/internal/unnest"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/typing"
	"github.com/musterdb/muster/storage/schema"
)

// A column of date_trunc by a day or longer is a DATE, also where flattening has put it into an expression.
//
// The values of a series from a DATE to a TIMESTAMP are midnights. Such a midnight stands for its day in arithmetic, so that the days
// which are added to it are those of the calendar.

// asDay makes a result column of date_trunc to a day or longer a DATE. As a TIMESTAMP it would be printed in UTC, where 1
// March can start in February.
func (b *binder) asDay(x ast.Expr, e plan.Expr) plan.Expr {
	if e.Type().Kind != schema.KindTimestamp || plan.Nothing(e) || !unnest.TruncatesToDays(x) || b.postgres() {
		return e
	}
	return b.dayOfColumn(e)
}

func (b *binder) dayOfColumn(e plan.Expr) plan.Expr {
	if b.isReading(e) {
		return b.typed(b.dayOfClock(b.held(e)), midnightDay)
	}
	return b.typed(dateOfMidnight(e, b.zone), truncatedDay)
}

func dateOfMidnight(e plan.Expr, zone *calendar.Zone) plan.Expr {
	if ms, ok := knownTime(e); ok {
		return plan.IntConst(schema.KindDate, zone.DayOf(ms))
	}
	if call, ok := e.(*plan.Call); ok && call.Fn == plan.FnDateTrunc {
		return &plan.Call{Fn: call.Fn, Args: call.Args, T: dateType}
	}
	return &plan.Cast{X: e, T: dateType}
}

// trackDay returns the node to use for e, which x has just been bound to: a DATE if x was a subquery's column of days. It also notes
// whether e stands for a day.
func trackDay(b *binder, x ast.Expr, e plan.Expr) plan.Expr {
	switch {
	case e == nil || e.Type().Kind != schema.KindTimestamp || b.postgres():
	case ast.WasDayColumn(x) && b.dialect == ast.Muster:
		b.rewrites.noteCastTo(x, "DATE")
		if _, isKnown := knownTime(e); isKnown || b.isReading(e) {
			return b.dayOfColumn(e)
		}
		// dateOfMidnight would give a plan with the text of the instant's, and aggregates are told apart by their texts.
		return b.typed(&plan.Cast{X: e, T: dateType}, truncatedDay)
	case picksMidnight(b, e):
		if term, ok := e.(*plan.GroupRef); ok { // other expressions share it
			e = new(*term)
		}
		noteMidnight(b, e)
	}
	return e
}

// MarkMidnights makes the days that are added to a TIMESTAMP column those of the calendar.
func (r *Relation) MarkMidnights(column plan.Expr) { noteMidnight(r.b, column) }

func noteMidnight(b *binder, e plan.Expr) {
	if b.midnights == nil {
		b.midnights = map[plan.Expr]bool{}
	}
	b.midnights[e] = true
}

// picksMidnight reports whether a TIMESTAMP stands for a day because its operands do.
func picksMidnight(b *binder, e plan.Expr) bool {
	return len(b.midnights) > 0 && areMidnights(b, pickedTimes(b, e))
}

// pickedTimes returns the times of which e is one, or the start of its day or longer period. Some may be nil.
func pickedTimes(b *binder, e plan.Expr) (times []plan.Expr) {
	switch e := e.(type) {
	case *plan.Case:
		for _, when := range e.Whens {
			times = append(times, when.Then)
		}
		return append(times, e.Else)
	case *plan.Call:
		if e.Fn == plan.FnCoalesce || e.Fn == plan.FnLeast || e.Fn == plan.FnGreatest {
			return e.Args
		}
		if e.Fn == plan.FnDateTrunc && isDayOrLonger(e.Args[0].(*plan.Const).Value.S) {
			return e.Args[1:]
		}
	}
	if b.scope.group == nil {
		return nil
	}
	return pickedByGroup(b.scope.group.q, e)
}

func pickedByGroup(q *plan.Query, e plan.Expr) []plan.Expr {
	switch e := e.(type) {
	case *plan.GroupRef:
		if e.Index < len(q.Group) {
			return []plan.Expr{q.Group[e.Index]}
		}
	case *plan.TotalRef:
		if total := q.Totals[e.Index]; total.Fn == plan.TotalMin || total.Fn == plan.TotalMax {
			return []plan.Expr{total.X}
		}
	case *plan.OverRef:
		return []plan.Expr{q.Overs[e.Index].X, q.Overs[e.Index].Else}
	}
	return nil
}

// areMidnights reports whether one of some unified values stands for a day, and none can have a time of day.
func areMidnights(b *binder, values []plan.Expr) bool {
	standsForDay := func(e plan.Expr) bool { return b.midnights[e] }
	mayHaveTimeOfDay := func(e plan.Expr) bool {
		if e == nil || plan.Nothing(e) || isDay(b, e) {
			return false
		}
		if ms, ok := knownTime(e); ok {
			return b.zone.Midnight(b.zone.DayOf(ms)) != ms
		}
		cast, ok := e.(*plan.Cast)
		return !ok || cast.X.Type().Kind != schema.KindDate
	}
	return slices.ContainsFunc(values, standsForDay) && !slices.ContainsFunc(values, mayHaveTimeOfDay)
}

// IsDay reports whether a value is a DATE, or a TIMESTAMP that stands for one.
func (r *Relation) IsDay(e plan.Expr) bool { return isDay(r.b, e) }

func isDay(b *binder, e plan.Expr) bool {
	return e.Type().Kind == schema.KindDate || b.midnights[e]
}

// restoreDate makes an operand a DATE if it stands for one.
func restoreDate(b *binder, o *operand) (restored bool) {
	if !b.midnights[o.E] {
		return false
	}
	o.E = dateOfMidnight(o.E, b.zone)
	return true
}

// restoreSides is restoreDate for the sides of a sum or a difference, if both are days or whole days long.
func restoreSides(b *binder, l, r *operand) (restored bool) {
	if len(b.midnights) == 0 || !isInDays(b, l.E) || !isInDays(b, r.E) {
		return false
	}
	left := restoreDate(b, l)
	right := restoreDate(b, r)
	return left || right
}

func isInDays(b *binder, e plan.Expr) bool {
	c, constant := plan.AsConst(e)
	switch {
	case constant && typing.IsText(e):
		_, _, err := calendar.ParseDate(c.Value.S)
		return err == nil
	case constant && c.T.Kind == schema.KindDuration:
		return c.Value.I%calendar.Day == 0
	}
	return isDay(b, e)
}

// backToMidnight makes a result a TIMESTAMP again if it is a DATE only because an operand was restored.
func backToMidnight(b *binder, e plan.Expr, restored bool) plan.Expr {
	if !restored || e.Type().Kind != schema.KindDate {
		return e
	}
	e = b.instantOf(e)
	noteMidnight(b, e)
	return e
}
