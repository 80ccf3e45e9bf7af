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
		if name, _ := x.Named(); name == NamedRezone || name == NamedStep || name == NamedClock || name == NamedInZone { // their zones are arguments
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
		return x.CountsMonths() || x.Window.Own != nil
	}
	// A DATE that meets a TIMESTAMP is converted to midnight in the zone.
	return hasDate && hasInstant
}

func hasMonths(d *calendar.Duration) bool { return d != nil && d.Months != 0 }

// CountsMonths says whether a limit between the steps is in months.
func (x *Sequence) CountsMonths() bool {
	return hasMonths(x.Spanning) || slices.ContainsFunc(x.Steps, func(s Step) bool { return hasMonths(s.Within) })
}

// The kinds of nodes that NamedInZone stands for.
const (
	zonedCall = iota
	zonedTryCast
	zonedMustCast
	zonedStrictCast
	zonedMonths
)

// InZone returns a Call, a Cast or an AddCalendar that is evaluated in a zone of its own. today is the date there, for FnYearsSince. The
// result has the node's operands, but not the node, so that no evaluator takes that for one in the query's zone.
func InZone(x Expr, zone string, today int64) *Call {
	var kind, detail int64
	switch x := x.(type) {
	case *Call:
		kind, detail = zonedCall, int64(x.Fn)
	case *AddCalendar:
		kind, detail = zonedMonths, int64(x.Months)
	case *Cast:
		kind = zonedTryCast
		if x.Strict {
			kind = zonedStrictCast
		} else if x.Must {
			kind = zonedMustCast
		}
	}
	args := []Expr{TextConst(zone), IntConst(schema.KindInt, today), IntConst(schema.KindInt, kind), IntConst(schema.KindInt, detail)}
	Parts(x, func(part *Expr) { args = append(args, *part) })
	return NamedInZone.Call(x.Type(), args...)
}

// Zoned returns the arguments of InZone if a call is its result. Otherwise node is nil.
func (x *Call) Zoned() (node Expr, zone string, today int64) {
	var head [4]schema.Value
	name, args := x.Named()
	if name != NamedInZone || len(args) <= len(head) {
		return nil, "", 0
	}
	for i := range head {
		if c, ok := AsConst(args[i]); ok {
			head[i] = c.Value
		}
	}
	kind, detail, operands := head[2].I, head[3].I, args[len(head):]
	switch kind {
	case zonedCall:
		node = &Call{Fn: Fn(detail), Args: operands, T: x.T}
	case zonedMonths:
		node = &AddCalendar{X: operands[0], Months: int(detail), T: x.T}
	default:
		node = &Cast{X: operands[0], T: x.T, Must: kind == zonedMustCast, Strict: kind == zonedStrictCast}
	}
	return node, head[0].S, head[1].I
}
