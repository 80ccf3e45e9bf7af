package bind

import (
	"slices"
	"strings"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/internal/unnest"
	"github.com/musterdb/muster/query/names"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/typing"
	"github.com/musterdb/muster/storage/schema"
)

// This file binds SQL forms that have no function in plans: nullif, epoch, unnest, CAST, and literals that take their type
// from the context.

// specialCall binds a function that is not in typing.Functions; ok is false if there is none of that name.
func (b *binder) specialCall(x *ast.Call) (e plan.Expr, ok bool, err error) {
	if form, ok := statisticForms[x.Fn.Name]; ok {
		e, err = b.statistic(x, form)
		return e, true, err
	}
	usage, ok := map[string]string{"nullif": "nullif(a, b)", "epoch": "epoch(time)", "unnest": "unnest(tags)"}[x.Fn.Name]
	if !ok {
		return nil, false, nil
	}
	if len(x.Args) != strings.Count(usage, ",")+1 {
		return nil, true, diag.New(diag.Invalid, x.At, "these are not the arguments of %s", x.Fn.Name).WithHint("write %s", usage)
	}
	if x.Fn.Name == "unnest" {
		e, err = b.unnest(x)
		return e, true, err
	}
	args, err := b.operands(x.Args)
	switch {
	case err != nil:
	case x.Fn.Name == "nullif":
		e, err = b.nullIf(x, args)
	default:
		e, err = b.epoch(args[0])
	}
	return e, true, err
}

func (b *binder) nullIf(x *ast.Call, args []operand) (plan.Expr, error) {
	equal, err := b.compareOperands(ast.OpEq, args[0], args[1])
	if err != nil {
		return nil, err
	}
	out := &plan.Case{Whens: []plan.When{{Cond: equal, Then: &plan.Const{}}}, Else: b.held(args[0].E), T: args[0].E.Type()}
	return out, b.size.countCopies(x.At, 1, args[0].E)
}

// epoch binds the seconds of a duration, or those from 1970 to a time.
func (b *binder) epoch(o operand) (plan.Expr, error) {
	typeCells(b, &o, isTimeType)
	length := o.E
	if typing.IsTime(o.E) {
		origin := plan.IntConst(schema.KindTimestamp, 0)
		if o.E.Type().Kind == schema.KindDate && b.localTimes() { // a day has no zone, so all days since 1970 have 24 hours
			origin = plan.IntConst(schema.KindDate, 0)
		}
		length = &plan.Arith{Op: plan.Sub, X: b.held(o.E), Y: origin, T: plan.Of(schema.KindDuration)}
	} else if o.E.Type().Kind != schema.KindDuration {
		return nil, diag.New(diag.Type, o.X.Span(), "epoch takes a DATE, a TIMESTAMP or a DURATION; %s", o.Describe())
	}
	return &plan.Arith{Op: plan.Div, X: length, Y: plan.IntConst(schema.KindDuration, calendar.Second), T: typing.Quotient(typing.QuotientDecimals)}, nil
}

// unnest binds unnest(set), which is allowed only as a whole GROUP BY term.
func (b *binder) unnest(x *ast.Call) (plan.Expr, error) {
	if b.unnesting != x {
		set := phrase.Expr(x.Args[0])
		return nil, diag.New(diag.Invalid, x.At, "unnest makes a group of each value of a SET, and stands by itself after GROUP BY").
			WithHint("write GROUP BY unnest(%s), beside the other columns; one value is asked by %[1]s HAS 'a', and how many there are by size(%[1]s)", set)
	}
	set, err := b.set(x.Args[0])
	return &plan.Unnest{X: set}, err
}

// asTerm calls bind with unnest allowed at the root of x.
func (b *binder) asTerm(x ast.Expr, bind func(ast.Expr) (plan.Expr, error)) (plan.Expr, error) {
	x = unnest.WithoutDayMark(x) // the subquery's other columns may read the term as an instant
	b.unnesting, _ = ast.Bare(x).(*ast.Call)
	defer func() { b.unnesting = nil }()
	return bind(x)
}

// oneUnnest rejects a second unnest among the terms.
func oneUnnest(terms []plan.Expr, at diag.Span) error {
	is := func(e plan.Expr) bool { _, ok := e.(*plan.Unnest); return ok }
	if last := len(terms) - 1; is(terms[last]) && slices.ContainsFunc(terms[:last], is) {
		return diag.New(diag.Invalid, at, "GROUP BY takes unnest once").WithHint("ask for one value of the other SET at a time, as in GROUP BY unnest(a), b HAS 'x'")
	}
	return nil
}

// strictCast binds CAST.
func (b *binder) strictCast(x *ast.TryCast, o operand) (plan.Expr, error) {
	if name := x.Type.Name; name == "INT" || name == "DECIMAL" || name == "FLOAT" {
		b.inDays(&o)
	}
	if x.Type.Name == "INT" && o.E.Type().Kind == schema.KindFloat && b.sqlType(o.E) != castNumeric && !b.inMapping() {
		o.E = plan.NamedRoundEven.Call(floatType, o.E)
	}
	from := o.E.Type()
	written := x.Type
	if written.Name == "DECIMAL" && len(written.Args) == 0 { // DECIMAL without a scale keeps all decimals
		if c, ok := plan.AsConst(o.E); ok && from.Kind == schema.KindText {
			return constantAs(o, c.Value.S, typing.AnyNumber)
		} else if from.Numeric() {
			return b.asCastNumeric(o.E), nil
		} else if from.Kind == schema.KindBool {
			written.Name = "INT"
		}
	}
	t, err := typing.TypeOf(written)
	if err != nil {
		return nil, err
	}
	to := plan.Type{Type: t}
	c, constant := plan.AsConst(o.E)
	switch {
	case from == to && !isFileText(b, o.E):
		return b.withoutOwnType(o.E), nil
	case !typing.Castable(from.Kind, t.Kind) && (from.Kind != schema.KindBool || !to.Numeric()):
		return nil, castTypeError(x, o, to)
	case constant && from.Kind == schema.KindText && typing.Rank(t.Kind) > 0:
		return b.constantTime(o, c.Value.S, t.Kind)
	case constant && !c.Value.Null() && from.Kind == schema.KindTimestamp && t.Kind == schema.KindDate:
		return plan.IntConst(schema.KindDate, b.zone.DayOf(c.Value.I)), nil
	case from.Kind == schema.KindDate && t.Kind == schema.KindTimestamp:
		err = b.coerce(&o, to)
		return o.E, err
	case b.scope.Kind == names.OfFile && from.Kind == schema.KindText:
		return &plan.Cast{X: o.E, T: to, Must: true}, nil
	case t.Kind == schema.KindText:
		return b.sqlText(o)
	case from.Kind == schema.KindText && t.Kind == schema.KindTimestamp && b.mayRepeatTimes():
		return plan.NamedInstant.Call(to, o.E, boolConst(b.postgres())), nil
	}
	mayFail := from.Kind == schema.KindText || from.Numeric() && to.Numeric() && t.Kind != schema.KindFloat
	return &plan.Cast{X: o.E, T: to, Strict: mayFail}, nil
}

// constantTime parses a text as a DATE or TIMESTAMP. For a DATE, a time of day is dropped.
func (b *binder) constantTime(o operand, text string, kind schema.Kind) (plan.Expr, error) {
	day, _, _, err := calendar.ParseWallClock(text)
	if err == nil && kind == schema.KindDate {
		text = calendar.FormatDate(day)
	}
	err = b.coerceText(&o, text, kind)
	return o.E, err
}

func castTypeError(x *ast.TryCast, o operand, to plan.Type) error {
	e := diag.New(diag.Type, x.At, "CAST cannot make %s of %s", to, phrase.Type(o.E.Type()))
	what := phrase.Expr(ast.Bare(o.X))
	from := o.E.Type()
	switch {
	case from.Kind == schema.KindDuration && to.Numeric():
		return e.WithHint("write floor((%s) / 1d) for whole days", what)
	case typing.IsTime(o.E) && to.Numeric():
		return e.WithHint("write epoch(%s) for the seconds since 1970", what)
	case from.Numeric() && to.Kind == schema.KindBool:
		return e.WithHint("write %s <> 0", what)
	case from.Numeric() && to.Kind == schema.KindTimestamp:
		return e.WithHint("write to_timestamp(%s)", what)
	}
	return e
}

// constantAs parses a text as a number or a boolean.
func constantAs(o operand, text string, t plan.Type) (plan.Expr, error) {
	truth := slices.Index([]string{"false", "true", "f", "t"}, strings.ToLower(text))
	if t.Kind == schema.KindBool && truth >= 0 {
		return plan.IntConst(schema.KindBool, int64(truth%2)), nil
	}
	if !t.Numeric() || !typing.IsNumber(text) {
		return nil, diag.New(diag.Type, o.X.Span(), "%s is no %s", phrase.Text(text), t.Kind).WithSQLState(diag.InvalidTextRepresentation)
	}
	digits, minus := strings.CutPrefix(text, "-")
	return typing.Literal(&ast.Literal{Kind: numberKind(digits), Text: digits, At: o.X.Span()}, map[bool]string{true: "-"}[minus])
}

// allowsImplicitCasts reports whether literals may take their type from the context. In a stored text they may not, or a
// change of type would silently change its meaning. Each implicit cast must be noted in b.rewrites, so that it can be stored.
func (b *binder) allowsImplicitCasts() bool {
	return b.scope.Needs == nil && len(b.refs.path) == 0 && b.scope.Kind != names.OfFile
}

// unquote converts a quoted literal to a number or boolean if the other operand is one.
func (b *binder) unquote(x, y *operand) {
	for _, o := range [...][2]*operand{{x, y}, {y, x}} {
		t := o[1].E.Type()
		if t.Kind == schema.KindDuration && b.isDays(o[1].E) {
			t = typing.AnyNumber
		}
		if typing.IsText(o[0].E) && (t.Numeric() || t.Kind == schema.KindBool) && b.allowsImplicitCasts() {
			if e, err := constantAs(*o[0], o[0].E.(*plan.Const).Value.S, t); err == nil {
				o[0].E = e
				b.rewrites.noteUnquoted(*o[0])
			}
		}
	}
}

// movedDate binds a DATE plus or minus an INT, which counts days. It returns nil for other arithmetic.
func movedDate(b *binder, op ast.Op, date, days operand) plan.Expr {
	const limit = 10_000 * 366
	if op == ast.OpAdd && date.E.Type().Kind == schema.KindInt {
		date, days = days, date
	}
	c, constant := plan.AsConst(days.E)
	isFar := constant && (c.Value.I <= -limit || c.Value.I >= limit)
	if op > ast.OpSub || date.E.Type().Kind != schema.KindDate || days.E.Type().Kind != schema.KindInt || isFar || !b.allowsImplicitCasts() {
		return nil
	}
	b.rewrites.noteAddedDays(days)
	if constant && !c.Value.Null() {
		return b.calculate(date.E, arithOp(op), plan.IntConst(schema.KindDuration, c.Value.I*calendar.Day))
	}
	// A computed duration makes an instant. Counted from noon, that is on the right day even if the clocks change in between.
	length := b.calculate(days.E, plan.Mul, plan.IntConst(schema.KindDuration, calendar.Day))
	midnight := b.calculate(date.E, arithOp(op), length)
	noon := b.calculate(midnight, plan.Add, plan.IntConst(schema.KindDuration, calendar.Day/2))
	return &plan.Cast{X: noon, T: date.E.Type()}
}

// inDays converts the difference of two DATEs to a number of days, where a number is required.
func (b *binder) inDays(o *operand) {
	if b.floatDays[o.E] != nil {
		b.toDayCount(o)
	} else if castToDays(b, o) {
		b.rewrites.noteInDays(o.X)
	}
}

// compareInDays is inDays for a comparison with a number. If it can, the stored form converts the number instead, as in > 30d.
func compareInDays(b *binder, o *operand, number operand) {
	if b.floatDays[o.E] != nil {
		b.toDayCount(o)
	} else if castToDays(b, o) && !b.rewrites.noteDaysLiteral(number) {
		b.rewrites.noteInDays(o.X)
	}
}

func castToDays(b *binder, o *operand) bool {
	if o.E.Type().Kind != schema.KindDuration || !b.allowsImplicitCasts() || !b.isDays(o.E) {
		return false
	}
	o.E = &plan.Arith{Op: plan.Div, X: o.E, Y: plan.IntConst(schema.KindDuration, calendar.Day), T: typing.Quotient(typing.QuotientDecimals)}
	return true
}

// isDays reports whether a duration is one DATE minus another, a part of that, its abs, or its avg, min or max over rows.
func (b *binder) isDays(e plan.Expr) bool {
	if b.countsDays(e) {
		return true
	}
	switch e := e.(type) {
	case *plan.Arith:
		return e.Op == plan.Sub && e.X.Type().Kind == schema.KindDate && e.Y.Type().Kind == schema.KindDate || e.Op == plan.Div && b.isDays(e.X)
	case *plan.Call:
		return e.Fn == plan.FnAbs && b.isDays(e.Args[0]) || b.days[e]
	case *plan.GroupRef:
		return b.isDays(b.scope.group.q.Group[e.Index])
	case *plan.TotalRef:
		t := b.scope.group.q.Totals[e.Index]
		return (t.Fn == plan.TotalAvg || t.Fn == plan.TotalMin || t.Fn == plan.TotalMax) && b.isDays(t.X)
	}
	return b.days[e]
}

// noteDays remembers an item that satisfies isDays, so that its column still does outside of the subselect.
func noteDays(b *binder, item plan.Expr) {
	if b.days != nil && item.Type().Kind == schema.KindDuration && b.isDays(item) {
		b.days[item] = true
	}
}
