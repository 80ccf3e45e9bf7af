package bind

import (
	"regexp"
	"strings"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/formula"
	"github.com/musterdb/muster/query/names"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/typing"
	"github.com/musterdb/muster/storage/schema"
)

// call binds a function call. Ordered aggregates and PostgreSQL's functions take precedence over Muster's scalar functions.
func (b *binder) call(x *ast.Call) (plan.Expr, error) {
	if ast.IsOrderedFunction(x.Fn.Name) {
		return b.orderedAggregate(x)
	}
	if x.Fn.Name == "array_to_string" {
		return b.arrayToString(x)
	}
	if sum := madeInterval(x); sum != x {
		return b.expr(sum)
	}
	if x.Fn.Name == ast.Grouping {
		return b.groupingCall(x)
	}
	if x.Distinct || len(x.Order) > 0 {
		return nil, diag.New(diag.Invalid, x.At, "%s takes neither DISTINCT nor ORDER BY", phrase.Name(x.Fn.Name)).WithHint("leave them out")
	}
	if strictExtremes[x.Fn.Name] != "" && len(x.Args) > 0 {
		return b.strictExtreme(x)
	}
	if x.Fn.Name == ast.ExactText && len(x.Args) == 1 {
		return exactText(b, x)
	}
	if x.Fn.Name == "regexp_extract" {
		return b.regexpExtract(x)
	}
	if f, ok := postgresFunctions[x.Fn.Name]; ok && (b.postgres() || isBorrowedCall(x)) {
		return b.postgresCall(x, f)
	}

	// Muster's own functions. A name that is not among them may be an aggregate or a special form.
	f, ok := typing.Functions[x.Fn.Name]
	if x.Fn.Name == "row_number" {
		f = typing.RowNumber
		ok = true
	}
	if !ok {
		if a, ok := callAsAggregate(x); ok {
			if b.scope.group != nil {
				return b.rowAggregate(a)
			}
			return nil, b.misplacedAggregateError(a)
		}
		if e, ok, err := b.specialCall(x); ok {
			return e, err
		}
		return nil, b.unknownFunctionError(x)
	}
	if n := len(x.Args); n < f.Min || n > f.Max {
		return nil, diag.New(diag.Invalid, x.At, "%s takes %s, not %d", x.Fn.Name, f.Arity(), n).WithHint("write %s", f.Usage)
	}
	if f.Fn == plan.FnRowNumber {
		return b.rowNumber(x)
	}

	// now() and today() are constants, because the clock is fixed for the statement.
	if f.Takes == plan.NoArgument {
		if x.Fn.Name == "now" {
			return plan.IntConst(schema.KindTimestamp, b.clock), nil
		}
		return plan.IntConst(schema.KindDate, b.time().Today()), nil
	}
	if f.Fn == plan.FnFloor {
		b.floored = ast.Bare(x.Args[0])
	}
	args, err := b.operands(x.Args)
	if err != nil {
		return nil, err
	}
	b.warnOfCall(x, f.Fn, args)
	switch f.Fn {
	case plan.FnLeast, plan.FnGreatest:
		return b.extreme(x, args)
	case plan.FnRegexpReplace:
		return b.regexpReplace(x, args)
	case plan.FnRound:
		if RoundedCast(x) != nil && !b.inMapping() {
			return b.roundedCast(x, args)
		}
	}
	return b.musterCall(x, args)
}

// musterCall binds a call of one of typing.Functions, which has the right number of arguments.
func (b *binder) musterCall(x *ast.Call, args []operand) (plan.Expr, error) {
	f := typing.Functions[x.Fn.Name]
	// extract(day FROM x) is parsed as day(x), and only now is a subquery's column known to be a duration.
	if f.Fn == plan.FnDay && b.relation != nil && args[0].E.Type().Kind == schema.KindDuration {
		return b.wholeDaysOf(args[0].E), nil
	}
	if field := timeFields[f.Fn]; field != "" && b.isReading(args[0].E) {
		return b.fieldOfTime(field, args[0].E), b.size.countCopies(x.At, fieldUses, args[0].E)
	}
	if f.Fn == plan.FnHour && !b.postgres() && hasFields(b, args[0]) {
		return b.fieldOfInterval("hour", args[0].E), b.size.countCopies(x.At, fieldUses, args[0].E)
	}
	if f.Fn == plan.FnToTimestamp {
		return b.toTimestamp(&args[0])
	}
	t, err := b.arguments(x, f, args)
	if err != nil {
		return nil, err
	}
	if f.Fn == plan.FnDateTrunc && b.isReading(args[1].E) {
		return b.asClock(b.truncatedClock(args[0].E.(*plan.Const).Value.S, b.held(args[1].E))), nil
	}
	if f.Fn == plan.FnDateTrunc {
		if c, ok := plan.AsConst(args[1].E); ok && !c.Value.Null() {
			return b.markTruncated(b.truncated(args[0].E.(*plan.Const).Value.S, c), args[1].E), nil
		}
		return b.markTruncated(callOf(f.Fn, t, expressionsOf(args)...), args[1].E), nil
	}
	out := &plan.Call{Fn: f.Fn, T: t}
	for _, a := range args {
		out.Args = append(out.Args, a.E)
	}
	if f.Fn == plan.FnTrim && len(args) == 1 && !b.inMapping() {
		out.Args = append(out.Args, plan.TextConst(spaces))
	}
	if f.Fn == plan.FnSet {
		if c, err := constantSet(out); c != nil || err != nil {
			return c, err
		}
	}
	if f.Fn == plan.FnParseDate || f.Fn == plan.FnParseNumber {
		b.addParseDefaults(out)
	}
	if f.Fn == plan.FnLocalHour {
		return b.localHour(out, x.Args[0].Span())
	}
	if f.Fn == plan.FnYearsSince && out.Args[0].Type().Kind == schema.KindDate && !dependsOnAge(x.Args[0]) && !HasOlderDefaults(b.tables) {
		isDated := hasYear(out.Args[0])
		years, err := b.yearsSinceAsOf(out, x.At)
		if err != nil {
			return nil, err
		}
		return nullUnless(isDated, years), b.size.countCopies(x.At, 1, out.Args...)
	}
	return b.yearsSinceAsOf(out, x.At)
}

// wholeDaysOf returns the whole days of a duration, towards zero.
func (b *binder) wholeDaysOf(duration plan.Expr) plan.Expr {
	ms := b.calculate(duration, plan.Div, plan.IntConst(schema.KindDuration, 1))
	return b.wholeQuotient(ms, intConst(calendar.Day))
}

// rowNumber binds row_number(): only the rows of a file have an order of their own.
func (b *binder) rowNumber(x *ast.Call) (plan.Expr, error) {
	if b.scope.Kind != names.OfFile {
		return nil, diag.New(diag.Invalid, x.At, "row_number() is the number of a row of a file, and stands in the list of COPY … FROM").
			WithHint("contacts are ranked by IN TOP 10 BY x or ntile(10, x), and an answer is sorted by ORDER BY")
	}
	return &plan.Call{Fn: plan.FnRowNumber, T: plan.Of(schema.KindInt)}, nil
}

// truncated folds date_trunc of a constant, so that it can be the bound of a window.
func (b *binder) truncated(unit string, c *plan.Const) plan.Expr {
	u, _ := calendar.ParseUnit(unit)
	if c.T.Kind == schema.KindDate {
		return plan.IntConst(schema.KindDate, calendar.TruncDay(u, c.Value.I))
	}
	return plan.IntConst(schema.KindTimestamp, b.zone.Trunc(u, c.Value.I))
}

// unknownFunctionError reports a call that cannot be bound, with the most specific hint available.
func (b *binder) unknownFunctionError(x *ast.Call) error {
	if x.Fn.Name == "array" && b.postgres() {
		return notInDialect(x.At, "an array in this place").WithHint("%s", typing.WholeSetHint("tags"))
	}
	if x.Fn.Name == "version" {
		return diag.New(diag.Invalid, x.At, "version(…) stands in a comparison").WithHint("write version(app) < version('2.10.1')")
	}
	if x.Fn.Name == anniversary {
		return misplacedAnniversaryError(x, x.At)
	}
	e := diag.New(diag.Name, x.Fn.At, "there is no function %s", phrase.Name(x.Fn.Name)).WithSQLState(diag.UndefinedFunction)
	f, hasFormula := typing.Formulas[x.Fn.Name]
	hasFormula = hasFormula && formula.Of(x) == nil // if the formula applies, the dialect lacks the function
	if hasFormula {
		e.Msg = "these are not the arguments of " + x.Fn.Name
	}
	if x.Fn.Name == "age" {
		e.Msg = "age(…) cannot be used as a value, but its year, month or day can be extracted"
	}
	if l, ok := firstText(x); ok && typing.ReadsDates[x.Fn.Name] {
		return e.WithHint("dates are plain texts: write %s", phrase.Expr(l))
	}
	if other, ok := typing.Foreign[x.Fn.Name]; ok {
		return e.WithHint("write %s", other)
	}
	if hasFormula {
		return e.WithHint("write %s", f.Usage)
	}
	if near, ok := diag.Suggest(x.Fn.Name, typing.FunctionNames()); ok {
		return e.WithHint("did you mean %s?", near)
	}
	if _, ok := b.sch.Event(x.Fn.Name); ok {
		return e.WithHint("%s is an event; conditions on it stand in square brackets: DID %[1]s[…]", phrase.Name(x.Fn.Name))
	}
	return e.WithHint("the reference of the language lists all functions")
}

func firstText(x *ast.Call) (*ast.Literal, bool) {
	if len(x.Args) == 0 {
		return nil, false
	}
	l, ok := ast.Bare(x.Args[0]).(*ast.Literal)
	return l, ok && l.Kind == ast.LitText
}

// arguments checks and coerces a function's arguments, and returns its result type.
func (b *binder) arguments(x *ast.Call, f typing.Function, args []operand) (plan.Type, error) {
	switch f.Takes {
	case plan.AnyValues:
		if f.Fn != plan.FnCoalesce { // least and greatest compare as < does
			b.keys.besideNumbers(args)
			if err := typeComparedCells(b, args, true); err != nil {
				return plan.Type{}, err
			}
		}
		t, err := b.unify(args, "the arguments of "+x.Fn.Name)
		if err == nil && f.Fn != plan.FnCoalesce && !typing.Ordered(t.Kind) {
			err = diag.New(diag.Type, x.At, "%s has no order, so there is no %s", phrase.Type(t), x.Fn.Name)
		}
		return t, err
	case plan.ANumber:
		return b.numericArguments(x, f, args)
	case plan.ATextToMend:
		return b.textFunctionArguments(x, f, args)
	case plan.AUnit:
		return b.dateTruncArguments(args)
	case plan.ASalt:
		if !typing.IsText(args[0].E) {
			return plan.Type{}, diag.New(diag.Type, args[0].X.Span(), "bucket takes a fixed text").WithHint("write %s", f.Usage)
		}
		if b.scope.group != nil {
			return plan.Type{}, b.notGroupedError(x, plan.Of(schema.KindInt))
		}
		if b.scope.Kind == names.OfFile || b.scope.Kind == names.OfConstant {
			return plan.Type{}, diag.New(diag.Invalid, x.At, "bucket(…) is asked of a contact, which is not known here")
		}
		return plan.Of(schema.KindInt), nil
	}
	return b.oneArgument(x, f, &args[0])
}

func (b *binder) oneArgument(x *ast.Call, f typing.Function, o *operand) (plan.Type, error) {
	want := schema.KindText
	result := plan.Of(schema.KindInt)
	switch f.Takes {
	case plan.ATime, plan.AnInstant:
		if (typing.IsText(o.E) || isFileText(b, o.E)) && !typing.IsTime(o.E) {
			if err := b.coerce(o, plan.Of(schema.KindTimestamp)); err != nil {
				return result, err
			}
		}
		typeCells(b, o, isTimeType)
		want = schema.KindTimestamp
		if f.Takes == plan.ATime && o.E.Type().Kind == schema.KindDate {
			want = schema.KindDate
		}
	case plan.ASet:
		want = schema.KindSet
		typeCellsAs(b, o, want)
	default:
		b.keys.toText(o)
		if f.Fn != plan.FnLength && f.Fn != plan.FnLocalHour {
			result = plan.Of(schema.KindText)
		}
	}
	if k := o.E.Type().Kind; k != want && k != schema.KindNull {
		return result, b.argumentTypeError(x, f, *o, want)
	}
	return result, nil
}

func (b *binder) argumentTypeError(x *ast.Call, f typing.Function, o operand, want schema.Kind) error {
	what := want.String()
	if f.Takes == plan.ATime {
		what = "DATE or TIMESTAMP"
	}
	e := diag.New(diag.Type, o.X.Span(), "%s takes %s; %s", x.Fn.Name, what, o.Describe())
	switch k := o.E.Type().Kind; {
	case f.Fn == plan.FnLength && k == schema.KindSet:
		return e.WithHint("write size(%s)", phrase.Expr(o.X))
	case f.Fn == plan.FnSize && k == schema.KindText:
		return e.WithHint("write length(%s)", phrase.Expr(o.X))
	case f.Fn == plan.FnHour && k == schema.KindDate:
		return e.WithHint("a DATE is a day without hours")
	case f.Takes == plan.ATime && k == schema.KindText:
		return e.WithHint("if it holds dates, write %s(TRY_CAST(%s AS DATE))", x.Fn.Name, phrase.Expr(o.X))
	}
	return e
}

// numericArguments checks the arguments of a numeric function, and returns its result type.
func (b *binder) numericArguments(x *ast.Call, f typing.Function, args []operand) (plan.Type, error) {
	if f.Fn == plan.FnMod {
		b.unquote(&args[0], &args[1])
	}
	for i := range args {
		b.coerceToNumber(&args[i])
		if f.Fn == plan.FnRound || f.Fn == plan.FnFloor || f.Fn == plan.FnCeil {
			b.inDays(&args[i])
		} else if f.Fn != plan.FnAbs {
			b.toDayCount(&args[i])
		}
		t := args[i].E.Type()
		if !t.Numeric() && t.Kind != schema.KindNull && (f.Fn != plan.FnAbs || t.Kind != schema.KindDuration) {
			e := diag.New(diag.Type, args[i].X.Span(), "%s takes numbers; %s", x.Fn.Name, args[i].Describe())
			if t.Kind == schema.KindDuration {
				return t, e.WithHint("write (%s) / 1d for days", phrase.Expr(ast.Bare(args[i].X)))
			}
			return t, e
		}
	}
	switch f.Fn {
	case plan.FnDistanceKM, plan.FnSqrt, plan.FnLn, plan.FnExp, plan.FnPower, plan.FnPValue:
		return plan.Of(schema.KindFloat), nil
	case plan.FnMod:
		t, _ := typing.Arith(plan.Sub, args[0].E, args[1].E)
		return t, nil
	case plan.FnFloor, plan.FnCeil:
		return roundType(x, args)
	case plan.FnRound:
		return roundType(x, args)
	}
	return args[0].E.Type(), nil
}

// roundType returns the type of round(x, n): a DECIMAL with n decimals, or an INT if there are none.
func roundType(x *ast.Call, args []operand) (plan.Type, error) {
	n := int64(0)
	if len(args) == 2 {
		c, ok := plan.AsConst(args[1].E)
		if !ok || c.Value.Kind != schema.KindInt || c.Value.I < -schema.MaxScale || c.Value.I > schema.MaxScale {
			return plan.Type{}, diag.New(diag.Type, args[1].X.Span(), "round takes a fixed number of decimals, at most %d", schema.MaxScale).
				WithHint("write round(%s, 2)", phrase.Expr(x.Args[0]))
		}
		n = c.Value.I
	}
	t := args[0].E.Type()
	switch {
	case t.Kind == schema.KindFloat || t.Kind == schema.KindNull:
		return t, nil
	case n <= 0 || t.Kind == schema.KindInt:
		return plan.Of(schema.KindInt), nil
	}
	return plan.Type{Type: schema.Type{Kind: schema.KindDecimal, Scale: uint8(n)}}, nil
}

func (b *binder) dateTruncArguments(args []operand) (plan.Type, error) {
	none := plan.Type{}
	c, ok := plan.AsConst(args[0].E)
	if !ok || c.Value.Kind != schema.KindText {
		return none, diag.New(diag.Type, args[0].X.Span(), "date_trunc takes a unit first").WithHint("write date_trunc('month', x)")
	}
	u, ok := calendar.ParseUnit(c.Value.S)
	if !ok {
		e := diag.New(diag.Invalid, args[0].X.Span(), "there is no unit %s", phrase.Text(c.Value.S))
		if near, ok := diag.Suggest(c.Value.S, calendar.UnitNames()); ok {
			return none, e.WithHint("did you mean '%s'?", near)
		}
		return none, e.WithHint("the units are %s", phrase.List(calendar.UnitNames()))
	}
	if cellTextsOf(b, args[1]).staysDate {
		typeCellsAs(b, &args[1], schema.KindDate)
	}
	if typing.IsText(args[1].E) || isFileText(b, args[1].E) {
		if err := b.coerce(&args[1], plan.Of(schema.KindTimestamp)); err != nil {
			return none, err
		}
	}
	t := args[1].E.Type()
	if !typing.IsTime(args[1].E) && t.Kind != schema.KindNull {
		return none, diag.New(diag.Type, args[1].X.Span(), "date_trunc takes a DATE or TIMESTAMP; %s", args[1].Describe())
	}
	if t.Kind == schema.KindDate && u < calendar.UnitDay {
		return none, diag.New(diag.Type, args[0].X.Span(), "a DATE has no %ss", u)
	}
	return t, nil
}

func isVersion(x ast.Expr) bool { return calls(x, "version") }

// versionSide binds one side of a version comparison: version(x) or a text literal.
func (b *binder) versionSide(x ast.Expr) (plan.Expr, error) {
	arg := x
	c, called := ast.Bare(x).(*ast.Call)
	called = called && isVersion(x)
	if called {
		if len(c.Args) != 1 {
			return nil, diag.New(diag.Invalid, c.At, "version takes one argument").WithHint("write version(app)")
		}
		arg = c.Args[0]
	}
	o, err := b.operand(arg)
	if err != nil {
		return nil, err
	}
	b.keys.toText(&o)
	if k := o.E.Type().Kind; k != schema.KindText {
		return nil, diag.New(diag.Type, arg.Span(), "a version is text; %s", o.Describe()).WithHint("write version(app) < '2.10.1'")
	}
	if !called && !typing.IsText(o.E) {
		return nil, diag.New(diag.Type, arg.Span(), "a version compares with a version").WithHint("write version(%s)", phrase.Expr(arg))
	}
	if !called {
		return o.E, nil
	}
	return &plan.Call{Fn: plan.FnVersion, Args: []plan.Expr{o.E}, T: plan.Of(schema.KindText)}, nil
}

func (b *binder) compareVersions(op ast.Op, x, y ast.Expr) (plan.Expr, error) {
	l, err := b.versionSide(x)
	if err != nil {
		return nil, err
	}
	r, err := b.versionSide(y)
	if err != nil {
		return nil, err
	}
	return &plan.Cmp{Op: cmpOp(op), X: l, Y: r, Version: true}, nil
}

func (b *binder) betweenVersions(x *ast.Between) (plan.Expr, error) {
	ge, err := b.compareVersions(ast.OpGe, x.X, x.Lo)
	if err != nil {
		return nil, err
	}
	hi, err := b.versionSide(x.Hi)
	if err != nil {
		return nil, err
	}
	of := ge.(*plan.Cmp).X
	le := &plan.Cmp{Op: plan.Le, X: of, Y: hi, Version: true}
	return negated(x.Not, &plan.And{Terms: []plan.Expr{ge, le}}), b.size.countCopies(x.At, 1, of)
}

// maxPattern bounds a regular expression, in bytes.
const maxPattern = 1024

// match binds LIKE and the other pattern operators.
func (b *binder) match(x *ast.Binary) (plan.Expr, error) {
	l, r, err := b.sides(x)
	if err != nil {
		return nil, err
	}
	b.keys.toText(&l)
	b.keys.toText(&r)
	if k := l.E.Type().Kind; k != schema.KindText {
		return nil, matchTypeError(x, l)
	}
	c, ok := plan.AsConst(r.E)
	switch {
	case !ok && isLike(x) && r.E.Type().Kind == schema.KindText:
		if !backslashEscapes(b, x.Y) {
			r.E = callOf(plan.FnReplace, textType, r.E, plan.TextConst(`\`), plan.TextConst(`\\`))
		}
		return negated(x.Not, plan.NamedLike.Call(plan.Of(schema.KindBool), l.E, r.E, boolConst(x.Op == ast.OpILike))), nil
	case !ok:
		return nil, phrase.NotYet(x.Y.Span(), "%s with a pattern that is not a fixed text", x.Op).
			WithHint("two values are compared by =; y stands in x where replace(x, y, '') <> x")
	case c.Value.Null():
		return typing.Unknown(), nil
	case c.Value.Kind != schema.KindText:
		return nil, diag.New(diag.Type, x.Y.Span(), "%s takes a text; %s", x.Op, r.Describe()).WithHint("%s", phrase.AsText(x.Y))
	}
	out := &plan.Match{Op: plan.Like + plan.MatchOp(x.Op-ast.OpLike), X: l.E, Pattern: c.Value.S}
	err = b.postgresMatch(out, x.Y)
	if err == nil && out.Op == plan.Matches {
		err = checkPattern(x.Y.Span(), out.Pattern)
	}
	return negated(x.Not, out), err
}

func checkPattern(at diag.Span, pattern string) error {
	if len(pattern) > maxPattern {
		return diag.New(diag.Limit, at, "a regular expression is at most %d bytes long", maxPattern)
	}
	if _, err := regexp.Compile(pattern); err != nil {
		return diag.New(diag.Invalid, at, "this is no regular expression (RE2): %v", err)
	}
	return nil
}

func matchTypeError(x *ast.Binary, l operand) error {
	e := diag.New(diag.Type, x.X.Span(), "%s tests a text; %s", x.Op, l.Describe())
	switch l.E.Type().Kind {
	case schema.KindSet:
		not := ""
		if x.Not {
			not = "NOT "
		}
		if l, ok := ast.Bare(x.Y).(*ast.Literal); ok && strings.ContainsAny(l.Text, "%_") {
			return e.WithHint("HAS compares whole values: write %s%s HAS %s", not, phrase.Expr(x.X), phrase.Text(strings.Trim(l.Text, "%")))
		}
		return e.WithHint("write %s%s HAS %s", not, phrase.Expr(x.X), phrase.Expr(x.Y))
	case schema.KindDate, schema.KindTimestamp:
		return e.WithHint("a month of it is asked by DURING, as in %s DURING '2026-04'", phrase.Expr(x.X))
	}
	return e
}

var hasModes = [...]plan.SetMode{plan.SetAny, plan.SetAny, plan.SetAll, plan.SetNone}

// has binds HAS.
func (b *binder) has(x *ast.Has) (plan.Expr, error) {
	set, err := b.operand(x.X)
	if err != nil {
		return nil, err
	}
	typeCellsAs(b, &set, schema.KindSet)
	if set.E.Type().Kind != schema.KindSet {
		return nil, hasTypeError(set, x)
	}
	l := orEmpty(set.E, b.relation)
	list := x.Values
	if x.Bracketed {
		list, err = b.expandListParams(list, plan.Of(schema.KindText))
		if err != nil {
			return nil, err
		}
	}
	values, err := b.operands(list)
	if err != nil {
		return nil, err
	}
	mode := hasModes[x.Mode]

	// The right side is either one set, or a list of single values.
	if len(values) == 1 && !x.Bracketed && values[0].E.Type().Kind == schema.KindSet {
		if x.Mode == ast.HasOne {
			return nil, diag.New(diag.Type, x.At, "HAS takes one value; %s", values[0].Describe()).
				WithHint("write HAS ANY %s, HAS ALL %[1]s or HAS NONE %[1]s", phrase.Expr(x.Values[0]))
		}
		if c, ok := plan.AsConst(values[0].E); ok {
			return &plan.SetHas{X: l, Mode: mode, Values: c.Value.Set}, nil
		}
		return &plan.SetCmp{Mode: mode, X: l, Y: orEmpty(values[0].E, b.relation)}, nil
	}
	out := &plan.SetHas{X: l, Mode: mode}
	hasNull := false
	var computed []plan.Expr
	takesIntegers := isValues(definitionOf(set.E, b.relation))
	for _, v := range values {
		b.keys.toText(&v)
		if takesIntegers {
			v.E = b.asElement(v.E)
		}
		readAsCell(b, &v, textType.Type, comparedCell)
		c, ok := plan.AsConst(v.E)
		switch {
		case plan.Nothing(v.E):
			hasNull = true
			continue
		case !ok && v.E.Type().Kind == schema.KindText:
			computed = append(computed, v.E)
			continue
		case !ok || c.Value.Kind != schema.KindText:
			return nil, diag.New(diag.Type, v.X.Span(), "a set holds texts; %s", v.Describe()).WithHint("%s", phrase.AsText(v.X))
		}
		out.Values = append(out.Values, c.Value.S)
	}
	return b.combineHas(x, out, hasNull, computed)
}

// hasTypeError reports HAS on a value that is not a set. For a text it suggests the equivalent comparison.
func hasTypeError(of operand, x *ast.Has) error {
	d := notASetError(of)
	if of.E.Type().Kind == schema.KindBool && x.Mode == ast.HasAny { // which may have been written as &&
		return d.WithHint("write AND between conditions")
	}
	if of.E.Type().Kind != schema.KindText || x.Mode == ast.HasAll {
		return d
	}
	in := &ast.In{X: x.X, Values: x.Values, Not: x.Mode == ast.HasNone}
	if len(x.Values) > 1 || in.Not {
		return d.WithHint("write %s", phrase.Expr(in))
	}
	return d.WithHint("write %s = %s, or %[1]s CONTAINS %[2]s for a part of the text", phrase.Expr(x.X), phrase.Expr(x.Values[0]))
}

// withNull accounts for a NULL in the list of HAS: the result is unknown unless the other values decide it.
func withNull(x *plan.SetHas, hasNull bool) plan.Expr {
	switch {
	case !hasNull:
		return x
	case len(x.Values) == 0:
		return typing.Unknown()
	case x.Mode == plan.SetAny:
		return &plan.Or{Terms: []plan.Expr{x, typing.Unknown()}}
	}
	return &plan.And{Terms: []plan.Expr{x, typing.Unknown()}}
}

func (b *binder) set(x ast.Expr) (plan.Expr, error) {
	o, err := b.operand(x)
	if err != nil {
		return nil, err
	}
	if o.E.Type().Kind != schema.KindSet {
		return nil, notASetError(o)
	}
	return o.E, nil
}

func notASetError(o operand) *diag.Error {
	e := diag.New(diag.Type, o.X.Span(), "a SET is needed here; %s", o.Describe())
	if o.E.Type().Kind == schema.KindText {
		return e.WithHint("a text is compared, as in %s = 'a'", phrase.Expr(o.X))
	}
	return e
}

func (b *binder) subsetOf(x *ast.SubsetOf) (plan.Expr, error) {
	l, err := b.set(x.X)
	if err != nil {
		return nil, err
	}
	r, err := b.set(x.Y)
	if err != nil {
		return nil, err
	}
	return &plan.SetCmp{Subset: true, X: orEmpty(l, b.relation), Y: orEmpty(r, b.relation)}, nil
}
