package bind

import (
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/typing"
	"github.com/musterdb/muster/storage/schema"
)

// anniversary represents all yearly recurrences of a date. It is not a single value, so it is allowed only in = and window
// tests.
const anniversary = "anniversary"

func isAnniversary(x ast.Expr) bool { return calls(x, anniversary) }

// calls reports whether an expression is a call of a function.
func calls(x ast.Expr, fn string) bool {
	c, ok := ast.Bare(x).(*ast.Call)
	return ok && c.Fn.Name == fn
}

// The range in which anniversaries are searched: all dates that can be written.
var (
	firstDay = calendar.DayOfDate(1, 1, 1)
	lastDay  = calendar.DayOfDate(9999, 12, 31)
)

// anniversaryBetween binds the test that an anniversary falls in the days [first, last].
func (b *binder) anniversaryBetween(call ast.Expr, first, last int64) (plan.Expr, error) {
	x := ast.Bare(call).(*ast.Call)
	if len(x.Args) != 1 {
		return nil, diag.New(diag.Invalid, x.At, "ANNIVERSARY takes one argument, not %d", len(x.Args)).WithHint("write ANNIVERSARY(birthday) = today()")
	}
	o, err := b.operand(x.Args[0])
	if err == nil && (typing.IsText(o.E) || isFileText(b, o.E)) {
		err = b.coerce(&o, plan.Of(schema.KindDate))
	}
	if err != nil {
		return nil, err
	}
	day := o.E
	switch o.E.Type().Kind {
	case schema.KindNull:
		return typing.Unknown(), nil
	case schema.KindDate:
	case schema.KindTimestamp:
		day = &plan.Cast{X: o.E, T: plan.Of(schema.KindDate)}
	case schema.KindText: // a cast would make null of each birthday that has no year
		return nil, diag.New(diag.Type, o.X.Span(), "ANNIVERSARY takes DATE or TIMESTAMP; %s", o.Describe()).
			WithHint("if it holds dates, name their pattern: ANNIVERSARY(parse_date(%s, 'MM/DD')) reads 03/15, and 'YYYY-MM-DD' reads 1990-03-15", phrase.Expr(o.X))
	default:
		f := typing.Function{Takes: plan.ATime}
		return nil, b.argumentTypeError(&ast.Call{Fn: ast.Ident{Name: "ANNIVERSARY"}}, f, o, schema.KindDate)
	}
	args := []plan.Expr{day, plan.IntConst(schema.KindDate, max(first, firstDay)), plan.IntConst(schema.KindDate, min(last, lastDay))}
	return &plan.Call{Fn: plan.FnReturns, Args: args, T: plan.Of(schema.KindBool)}, nil
}

// compareAnniversary binds ANNIVERSARY(d) = day, with the operands in either order.
func (b *binder) compareAnniversary(x *ast.Binary) (plan.Expr, error) {
	of := x.X
	day := x.Y
	if !isAnniversary(of) {
		of = x.Y
		day = x.X
	}
	if x.Op != ast.OpEq || isAnniversary(day) {
		return nil, misplacedAnniversaryError(of, x.Span())
	}
	o, err := b.operand(day)
	if err == nil && typing.IsText(o.E) {
		err = b.coerce(&o, plan.Of(schema.KindDate))
	}
	if err != nil {
		return nil, err
	}
	c, ok := plan.AsConst(o.E)
	switch {
	case ok && c.Value.Null():
		return typing.Unknown(), nil
	case o.E.Type().Kind == schema.KindTimestamp:
		return nil, diag.New(diag.Type, day.Span(), "an anniversary is a day; %s", o.Describe()).WithHint("write %s = today(), or = '2026-04-01'", phrase.Expr(of))
	case o.E.Type().Kind != schema.KindDate:
		return nil, diag.New(diag.Type, day.Span(), "an anniversary is a day; %s", o.Describe()).WithHint("write %s = '2026-04-01'", phrase.Expr(of))
	case !ok:
		return nil, diag.New(diag.Invalid, day.Span(), "an anniversary is compared with one day, the same for every contact").
			WithHint("write %s = today(), or compare month(x) and day(x) of both", phrase.Expr(of))
	}
	return b.anniversaryBetween(of, c.Value.I, c.Value.I)
}

// anniversaryInWindow binds ANNIVERSARY(d) WITHIN … and the other windows.
func (b *binder) anniversaryInWindow(x *ast.InWindow) (plan.Expr, error) {
	if x.Window.Kind == ast.WinEachOf {
		return nil, eachOfError(x.Window, "an anniversary has one window").WithHint("write %s WITHIN NEXT 7d", phrase.Expr(x.X))
	}
	r, err := b.time().Reach(x.Window, b.momentAt)
	if err != nil {
		return nil, err
	}
	if r.OwnFrom != nil || r.OwnTo != nil {
		return nil, diag.New(diag.Invalid, x.Window.At, "the window of an anniversary is the same for every contact").
			WithHint("write %s WITHIN NEXT 7d, or DURING '2026-04'", phrase.Expr(x.X))
	}
	return b.anniversaryBetween(x.X, r.First, r.Last)
}

// misplacedAnniversaryError reports ANNIVERSARY outside = and window tests.
func misplacedAnniversaryError(x ast.Expr, at diag.Span) error {
	c := phrase.Expr(x)
	return diag.New(diag.Invalid, at, "ANNIVERSARY(…) stands for every yearly return of a day, and is tested by = and windows only").
		WithHint("write %s = today(), %[1]s WITHIN NEXT 7d or %[1]s DURING '2026-04-01' TO '2026-04-07'", c)
}

// localHour validates a constant zone of local_hour, and passes the clock explicitly if it is not the statement's.
func (b *binder) localHour(x *plan.Call, at diag.Span) (plan.Expr, error) {
	if c, ok := plan.AsConst(x.Args[0]); ok && c.Value.Kind == schema.KindText {
		if _, err := calendar.Load(c.Value.S); err != nil {
			return nil, diag.New(diag.Invalid, at, "%v", err)
		}
	}
	if b.hasOwnClock() {
		x.Args = append(x.Args, plan.IntConst(schema.KindTimestamp, b.clock))
	}
	return x, nil
}
