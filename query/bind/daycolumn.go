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

// A column of date_trunc by a day or longer is a DATE. Where flattening puts one into an expression, it is the TIMESTAMP of its
// midnight, and programs rely on that type in their results. Such a midnight stands for its day: it becomes a DATE again wherever the
// two differ, which is in arithmetic, casts, concat, epoch and the test of a window.

// asDay makes a result column of date_trunc to a day or longer a DATE. As a TIMESTAMP it would be printed in UTC, where 1
// March can start in February.
func (b *binder) asDay(x ast.Expr, e plan.Expr) plan.Expr {
	if e.Type().Kind != schema.KindTimestamp || plan.Nothing(e) || !unnest.TruncatesToDays(x) || b.postgres() {
		return e
	}
	return dateOfMidnight(e, b.zone)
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

// dayUse says where a TIMESTAMP, all of whose values are midnights, stands for its day.
type dayUse uint8

const (
	dayNowhere dayUse = iota
	dayInArithmetic
	dayEverywhere
)

// trackDay notes whether e, which x has just been bound to, stands for a day. It returns the node to use.
func trackDay(b *binder, x ast.Expr, e plan.Expr) plan.Expr {
	if e == nil || e.Type().Kind != schema.KindTimestamp || b.postgres() {
		return e
	}
	use := inheritedDayUse(b, e)
	if unnest.WasDayColumn(x) {
		use = dayEverywhere
	}
	if term, ok := e.(*plan.GroupRef); ok && use != dayNowhere { // the subselect's own expressions share it, and read it as an instant
		e = new(*term)
	}
	noteMidnight(b, e, use)
	return e
}

// MarkMidnights makes the days that are added to a TIMESTAMP column those of the calendar.
func (r *Relation) MarkMidnights(column plan.Expr) { noteMidnight(r.b, column, dayInArithmetic) }

func noteMidnight(b *binder, e plan.Expr, use dayUse) {
	if use <= b.midnights[e] {
		return
	}
	if b.midnights == nil {
		b.midnights = map[plan.Expr]dayUse{}
	}
	b.midnights[e] = use
}

// inheritedDayUse passes the dayUse of operands on to a TIMESTAMP that would be a DATE if they were.
func inheritedDayUse(b *binder, e plan.Expr) dayUse {
	if len(b.midnights) == 0 {
		return dayNowhere
	}
	return commonDayUse(b, pickedTimes(b, e)...)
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
	case *plan.Agg:
		if e.Fn == plan.AggMin || e.Fn == plan.AggMax {
			return []plan.Expr{e.Arg}
		}
	case *plan.RelRef:
		if all, ok := b.rels.list[e.Index].(*plan.Overall); ok && (all.Fn == plan.OverallMin || all.Fn == plan.OverallMax) {
			return []plan.Expr{all.By}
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

// commonDayUse returns the dayUse of what takes each of some unified values.
func commonDayUse(b *binder, values ...plan.Expr) dayUse {
	use := dayNowhere
	for _, e := range values {
		use = max(use, b.midnights[e])
	}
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
	if use == dayNowhere || slices.ContainsFunc(values, mayHaveTimeOfDay) {
		return dayNowhere
	}
	return use
}

// IsDay reports whether a value is a DATE, or a TIMESTAMP that stands for one.
func (r *Relation) IsDay(e plan.Expr) bool { return isDay(r.b, e) }

func isDay(b *binder, e plan.Expr) bool {
	return e.Type().Kind == schema.KindDate || b.midnights[e] != dayNowhere
}

// restoreDate makes an operand a DATE if it stands for one everywhere.
func restoreDate(b *binder, o *operand) {
	if b.midnights[o.E] == dayEverywhere {
		restoreForArithmetic(b, o)
	}
}

// restoreForArithmetic makes an operand a DATE if it stands for one, and returns its dayUse.
func restoreForArithmetic(b *binder, o *operand) dayUse {
	use := b.midnights[o.E]
	if use != dayNowhere {
		o.E = dateOfMidnight(o.E, b.zone)
		b.rewrites.noteCastTo(o.X, "DATE")
	}
	return use
}

// restoreSides is restoreForArithmetic for the sides of a sum or a difference, if both are days or whole days long.
func restoreSides(b *binder, l, r *operand) dayUse {
	if len(b.midnights) == 0 || !isInDays(b, l.E) || !isInDays(b, r.E) {
		return dayNowhere
	}
	left := restoreForArithmetic(b, l)
	right := restoreForArithmetic(b, r)
	return max(left, right)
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

// backToMidnight makes e, the result of x, a TIMESTAMP again if it is a DATE only because an operand of that use was restored.
func backToMidnight(b *binder, x ast.Expr, e plan.Expr, use dayUse) plan.Expr {
	// A difference is hidden from isDays. A statement that takes it as a number would otherwise become one plan, whose columns have
	// other names and types than programs know from the operators.
	if use != dayNowhere && e.Type().Kind == schema.KindDuration && b.relation == nil {
		return callOf(plan.FnCoalesce, e.Type(), e)
	}
	if use == dayNowhere || e.Type().Kind != schema.KindDate {
		return e
	}
	e = b.instantOf(e)
	noteMidnight(b, e, use)
	b.rewrites.noteCastTo(x, "TIMESTAMP")
	return e
}
