package plan

import (
	"slices"

	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/storage/schema"
)

// UsesZone says whether a node may depend on Query.Zone other than through its children. It errs towards true.
func UsesZone(x Expr) bool {
	var hasDate, hasInstant bool
	note := func(kind schema.Kind) {
		hasDate = hasDate || kind == schema.KindDate
		hasInstant = hasInstant || kind == schema.KindTimestamp
	}
	note(x.Type().Kind)
	Parts(x, func(part *Expr) { note((*part).Type().Kind) })
	switch x := x.(type) {
	case *Cast, *AddCalendar:
		return hasInstant
	case *Call:
		if name, _ := x.Named(); name == NamedRezone || name == NamedStep || name == NamedClock { // their zones are arguments
			return false
		}
		if x.Fn != FnCoalesce && x.Fn != FnLeast && x.Fn != FnGreatest {
			return hasInstant || x.Fn == FnYearsSince
		}
	case *In:
		for _, v := range x.Values {
			note(v.Kind)
		}
	case *Did:
		return x.Days && x.Zone == "" || x.Window.Own != nil
	case *Agg:
		return x.Fn == AggDays && x.Zone == "" || x.Window.Own != nil
	case *Nth:
		return x.Window.Own != nil
	case *Sequence:
		waitsMonths := slices.ContainsFunc(x.Steps, func(s Step) bool { return hasMonths(s.Within) })
		return waitsMonths || hasMonths(x.Spanning) || x.Window.Own != nil
	}
	// A DATE that meets a TIMESTAMP is converted to midnight in the zone.
	return hasDate && hasInstant
}

func hasMonths(d *calendar.Duration) bool { return d != nil && d.Months != 0 }
