package bind

import (
	"cmp"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// postgresql(x, 'zone') is x by the rules of that dialect, and with the days and hours of that zone. A definition keeps its meaning in
// this form (same_meaning.go).
//
// The shards evaluate a plan in one zone. So under another, each node that needs a zone gets it as an argument: it is pinned.

// dialectScope is what ast.InPostgreSQL changes for its operand, beside the dialect and the zone.
type dialectScope struct {
	// dialectDepth is the length of the reference path at which the dialect holds. The texts that it refers to have Muster's.
	dialectDepth int
	// givesNulls makes a division by zero null, and so other undefined results. One contact must not make a definition fail for all.
	givesNulls bool
	// shardsZone is the zone in which the plan is evaluated while nodes must be pinned, and otherwise nil.
	shardsZone *calendar.Zone
	pinned     map[plan.Expr]plan.Expr // the result of pinZone for each node that it has met
}

// inPostgreSQL binds a call of ast.InPostgreSQL.
func inPostgreSQL(b *binder, x *ast.Call) (plan.Expr, error) {
	zone, err := ZoneOf(x)
	if err != nil {
		return nil, err
	}
	zone = cmp.Or(zone, b.zone)
	isForeign := zone.Name() != b.zone.Name()
	if isForeign && b.scope.group != nil || (isForeign || !b.postgres()) && HasSubquery(x) {
		return nil, diag.New(diag.Invalid, x.At, "here %s(…) cannot have a subquery, or a group's values in another zone", ast.InPostgreSQL).
			WithHint("run the whole statement in that dialect and zone: %s", diag.SettingDialect)
	}
	dialect, depth, givesNulls, onDivision := b.dialect, b.dialectDepth, b.givesNulls, b.onIntegerDivision
	defer func() {
		b.dialect, b.dialectDepth, b.givesNulls, b.onIntegerDivision = dialect, depth, givesNulls, onDivision
	}()
	b.dialect, b.dialectDepth, b.givesNulls, b.onIntegerDivision = ast.PostgreSQL, len(b.refs.path), true, nil
	bindOperand := func() (plan.Expr, error) {
		return withLent(b, nil, func() (plan.Expr, error) { return b.expr(x.Args[0]) })
	}
	if !isForeign {
		return bindOperand()
	}
	return inZone(b, zone, x.At, bindOperand)
}

// ZoneOf returns the zone that a call of ast.InPostgreSQL names, or nil if it names none.
func ZoneOf(x *ast.Call) (*calendar.Zone, error) {
	if len(x.Args) == 1 {
		return nil, nil
	}
	var name *ast.Literal
	if len(x.Args) == 2 {
		name, _ = x.Args[1].(*ast.Literal)
	}
	if name == nil || name.Kind != ast.LitText {
		return nil, diag.New(diag.Invalid, x.At, "%s takes an expression, and optionally a time zone in quotes", ast.InPostgreSQL).
			WithHint("write %s(hour(created_at) = 9, 'Asia/Tokyo')", ast.InPostgreSQL)
	}
	zone, err := calendar.OfBase(name.Text)
	if err != nil {
		return nil, diag.New(diag.Name, name.At, "there is no time zone %s", phrase.Text(name.Text)).WithHint("write UTC, or a name such as Europe/Berlin")
	}
	return zone, nil
}

// HasSubquery reports whether an expression has a SELECT in it.
func HasSubquery(x ast.Expr) (found bool) {
	ast.Walk(x, func(x ast.Expr) bool {
		found = found || ast.QueryOf(x) != nil
		return !found
	})
	return found
}

// inZone calls bind in a zone, and pins its result to that.
func inZone(b *binder, zone *calendar.Zone, at ast.Span, bind func() (plan.Expr, error)) (plan.Expr, error) {
	outer, shardsZone := b.zone, b.shardsZone
	defer func() { b.zone, b.shardsZone = outer, shardsZone }()
	b.zone, b.shardsZone = zone, cmp.Or(shardsZone, outer)
	e, err := bind()
	if err != nil {
		return nil, err
	}
	e = b.held(e)
	sqlType := b.sqlType(e)
	if err := pinZone(b, &e, zone, at); err != nil {
		return nil, err
	}
	return b.typed(e, sqlType), nil
}

// pinZone makes a plan evaluate its days and hours in a zone, in place. It leaves the nodes that an inner call has pinned to its own.
func pinZone(b *binder, place *plan.Expr, zone *calendar.Zone, at ast.Span) (err error) {
	x := *place
	if done, met := b.pinned[x]; met {
		*place = done
		return nil
	}
	plan.Parts(x, func(part *plan.Expr) { err = cmp.Or(err, pinZone(b, part, zone, at)) })
	if zone.Name() != b.shardsZone.Name() && plan.UsesZone(x) {
		if sequence, ok := x.(*plan.Sequence); ok && sequence.CountsMonths() {
			return diag.New(diag.NotYet, at, "the steps of a saved sequence count months only in the base's time zone, not in %s", zone.Name()).
				WithHint("write the limit in days, or SET TIME ZONE '%s'", b.baseZone.Name())
		}
		*place = pinnedNode(x, zone, b.clock)
	}
	if b.pinned == nil {
		b.pinned = map[plan.Expr]plan.Expr{}
	}
	b.pinned[x], b.pinned[*place] = *place, *place
	return err
}

// pinnedNode returns a node of which plan.UsesZone is true as one that has its own zone.
func pinnedNode(x plan.Expr, zone *calendar.Zone, clock int64) plan.Expr {
	switch x := x.(type) {
	case *plan.Cast, *plan.AddCalendar:
		return plan.InZone(x, zone.Name(), 0)
	case *plan.Call:
		switch x.Fn {
		case plan.FnCoalesce, plan.FnLeast, plan.FnGreatest:
		case plan.FnLocalHour: // its zone is an argument
			return x
		case plan.FnYearsSince:
			return plan.InZone(x, zone.Name(), zone.DayOf(clock))
		default:
			return plan.InZone(x, zone.Name(), 0)
		}
	case *plan.Did:
		if x.Days {
			x.Zone = cmp.Or(x.Zone, zone.Name())
		}
		return x
	case *plan.Agg:
		if x.Fn == plan.AggDays {
			x.Zone = cmp.Or(x.Zone, zone.Name())
		}
		return x
	case *plan.In:
		x.Values = withMidnights(x.Values, zone)
	case *plan.Cmp, *plan.IsDistinct, *plan.Arith, *plan.Case:
	default:
		return x
	}
	// In what remains, a DATE meets a TIMESTAMP.
	plan.Parts(x, func(part *plan.Expr) {
		if (*part).Type().Kind != schema.KindDate {
			return
		}
		if day, known := knownTime(*part); known {
			*part = plan.IntConst(schema.KindTimestamp, zone.Midnight(day))
		} else {
			*part = plan.InZone(&plan.Cast{X: *part, T: timestampType}, zone.Name(), 0)
		}
	})
	return x
}

func withMidnights(times []schema.Value, zone *calendar.Zone) []schema.Value {
	out := make([]schema.Value, len(times))
	for i, v := range times {
		out[i] = v
		if v.Kind == schema.KindDate {
			out[i] = schema.Value{Kind: schema.KindTimestamp, I: zone.Midnight(v.I)}
		}
	}
	return out
}
