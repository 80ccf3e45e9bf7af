package bind

import (
	"errors"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/names"
	"github.com/musterdb/muster/query/period"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/typing"
	"github.com/musterdb/muster/storage/schema"
)

func cmpOp(op ast.Op) plan.CmpOp { return plan.Eq + plan.CmpOp(op-ast.OpEq) }

// compare binds = <> < <= > >=.
func (b *binder) compare(x *ast.Binary) (plan.Expr, error) {
	if isVersion(x.X) || isVersion(x.Y) {
		return b.compareVersions(x.Op, x.X, x.Y)
	}
	if isAnniversary(x.X) || isAnniversary(x.Y) {
		return b.compareAnniversary(x)
	}
	if e, ok, err := b.recencyInMonths(x); ok {
		return e, err
	}
	l, r, err := b.sides(x)
	if err != nil {
		return nil, err
	}
	e, err := b.compareOperands(x.Op, l, r)
	return falseWithoutAccount(e, x.X, x.Y), err
}

func (b *binder) compareOperands(op ast.Op, l, r operand) (plan.Expr, error) {
	both := []operand{l, r}
	t, err := b.unifyComparison(both, op)
	if err != nil {
		return nil, err
	}
	if plan.Nothing(l.E) || plan.Nothing(r.E) || plan.Nothing(both[0].E) || plan.Nothing(both[1].E) {
		return typing.Unknown(), nil
	}
	if op != ast.OpEq && op != ast.OpNe && !typing.Ordered(t.Kind) {
		return nil, diag.New(diag.Type, l.X.Span().To(r.X.Span()), "%s has no order", phrase.Type(t)).
			WithHint("write = or <>")
	}
	compared := &plan.Cmp{Op: cmpOp(op), X: both[0].E, Y: both[1].E}
	if asNumbers := b.keys.numericOrder(op, l.E, r.E); asNumbers != nil {
		return callOf(plan.FnCoalesce, compared.Type(), asNumbers, compared), b.size.countCopies(l.X.Span(), 1, l.E, r.E)
	}
	return compared, nil
}

// isFileText reports whether e is an untyped text column of a file that is being loaded.
func isFileText(b *binder, e plan.Expr) bool {
	p, ok := e.(*plan.Prop)
	return ok && b.scope.Kind == names.OfFile && b.scope.Columns[p.ByEvent[0]].Text
}

// coerceToNumber casts a file's text column or a look-up's TEXT key to a number, and leaves other operands unchanged.
func (b *binder) coerceToNumber(o *operand) {
	b.keys.toNumber(o)
	if isFileText(b, o.E) {
		o.E = &plan.Cast{X: o.E, T: typing.AnyNumber, Must: true}
	}
	typeCells(b, o, schema.Type.Numeric)
}

// unify coerces operands to a common type, and returns it. in describes their position, for errors.
func (b *binder) unify(operands []operand, in string) (plan.Type, error) {
	b.keys.coerceAlternatives(operands)
	readBesideColumns(b, operands, false)
	b.coerceToReal(operands)
	b.alignReadings(operands)
	b.daysBesideNumbers(operands)
	t := b.supertype(operands)
	for i := range operands {
		if err := b.coerce(&operands[i], t); err != nil {
			if d, ok := errors.AsType[*diag.Error](err); ok && d.Code == diag.Type && d.Hint == "" {
				d.Msg = in + " are of different types: " + operands[i].Describe() + ", another is " + phrase.Type(t)
			}
			return t, err
		}
	}
	return t, nil
}

// unifyComparison coerces the two sides of a comparison to a common type.
func (b *binder) unifyComparison(operands []operand, op ast.Op) (plan.Type, error) {
	if err := typeComparedCells(b, operands, op != ast.OpEq && op != ast.OpNe); err != nil {
		return plan.Type{}, err
	}
	b.unquote(&operands[0], &operands[1])
	dropKeyDecimals(b, operands, op)
	b.keys.coerceComparison(operands, op)
	readBesideColumns(b, operands, op != ast.OpEq && op != ast.OpNe)
	for i := range 2 {
		if operands[1-i].E.Type().Numeric() {
			compareInDays(b, &operands[i], operands[1-i])
		}
	}
	b.roundBesideFloat(operands)
	b.alignCompared(operands)
	t := b.supertype(operands)
	for i := range operands {
		if err := b.coerce(&operands[i], t); err != nil {
			if d, ok := errors.AsType[*diag.Error](err); ok && d.Hint == "" {
				return t, typing.Mismatch(op, operands[0], operands[1])
			}
			return t, err
		}
	}
	return t, nil
}

// supertype returns the type that all operands are coerced to. KEY and dates win over text, TIMESTAMP over DATE, and FLOAT
// over DECIMAL over INT. Otherwise the first type wins.
func (b *binder) supertype(operands []operand) plan.Type {
	var out plan.Type
	for _, o := range operands {
		t := o.E.Type()
		switch {
		case t.Kind == schema.KindNull:
		case out.Kind == schema.KindNull:
			out = t
		case t.Numeric() && out.Numeric():
			out = typing.Wider(out, t)
		case t.Kind == schema.KindDuration && out.Kind == schema.KindDuration:
			out.Quotient = out.Quotient || t.Quotient
		case typing.Rank(t.Kind) > typing.Rank(out.Kind):
			out = t
		case out.Kind == schema.KindText && t.Kind != schema.KindText && b.onlyFileTextsBefore(operands, o):
			out = t
		}
	}
	// Cells with a time of day are no DATEs, so they count as the timestamps that they are.
	if out.Kind == schema.KindDate && areTimestampCells(b, operands) {
		return plan.Of(schema.KindTimestamp)
	}
	return out
}

// onlyFileTextsBefore reports whether every text operand before o is a file column, which can be cast to any type.
func (b *binder) onlyFileTextsBefore(operands []operand, o operand) bool {
	for _, other := range operands {
		if other.X == o.X {
			return true
		}
		if other.E.Type().Kind == schema.KindText && !isFileText(b, other.E) {
			return false
		}
	}
	return true
}

// coerce converts an operand so that it can be compared with a type, or returns an error. Numbers keep their types, because
// they compare by value.
func (b *binder) coerce(o *operand, to plan.Type) error {
	from := o.E.Type()
	c, isC := plan.AsConst(o.E)
	switch {
	case from.Kind == schema.KindNull, from.Kind == to.Kind, from.Numeric() && to.Numeric():
		return nil
	case isC && from.Kind == schema.KindText && typing.Rank(to.Kind) > 0:
		return b.coerceText(o, c.Value.S, to.Kind)
	case isFileText(b, o.E) && to.Kind != schema.KindSet && to.Kind != schema.KindNull:
		o.E = &plan.Cast{X: o.E, T: typing.Loose(to), Must: true}
		return nil
	case from.Kind == schema.KindDate && to.Kind == schema.KindTimestamp:
		o.E = b.instantOf(o.E)
		b.noteType(o.E, anyType)
		return nil
	case from.Kind == schema.KindText && to.Kind == schema.KindKey:
		o.E = &plan.Cast{X: o.E, T: to}
		return nil
	}
	return diag.New(diag.Type, o.X.Span(), "%s, but %s is needed", o.Describe(), phrase.Type(to))
}

// coerceText converts a text constant to a DATE, TIMESTAMP or KEY.
func (b *binder) coerceText(o *operand, s string, kind schema.Kind) error {
	var v int64
	var err error
	switch kind {
	case schema.KindKey:
		v = int64(xxh3.HashString(s))
	case schema.KindDate:
		v, _, err = calendar.ParseDate(s)
		// PostgreSQL cuts the time off, whatever its zone is.
		if err != nil && b.postgres() {
			v, _, _, err = calendar.ParseWallClock(calendar.TrimOffsetOfDay(s))
		}
	default:
		if err := b.refuseRepeatedTime(*o, s); err != nil {
			return err
		}
		v, err = b.readInstant(s)
	}
	if err != nil {
		return period.NoDate(o.X.Span(), s, err)
	}
	o.E = plan.IntConst(kind, v)
	b.noteType(o.E, anyType)
	return nil
}

// betweenValues binds x BETWEEN lo AND hi as x >= lo AND x <= hi.
func (b *binder) betweenValues(x *ast.Between) (plan.Expr, error) {
	if isVersion(x.X) {
		return b.betweenVersions(x)
	}
	operands, err := b.operands([]ast.Expr{x.X, x.Lo, x.Hi})
	if err != nil {
		return nil, err
	}
	rebuild := func(left ast.Expr, ends []ast.Expr) ast.Expr {
		return &ast.Between{X: left, Lo: ends[0], Hi: ends[1], Not: x.Not}
	}
	ge, err := b.compareOperands(ast.OpGe, operands[0], operands[1])
	if err != nil {
		return nil, withCorrectedHint(err, operands[0], operands[1:], rebuild)
	}
	le, err := b.compareOperands(ast.OpLe, operands[0], operands[2])
	if err != nil {
		return nil, withCorrectedHint(err, operands[0], operands[1:], rebuild)
	}
	if err := b.size.countCopies(x.At, 1, operands[0].E); err != nil {
		return nil, err
	}
	return falseWithoutAccount(negated(x.Not, &plan.And{Terms: []plan.Expr{ge, le}}), x.X), nil
}

func (b *binder) isDistinct(x *ast.IsDistinct) (plan.Expr, error) {
	operands, err := b.operands([]ast.Expr{x.X, x.Y})
	if err != nil {
		return nil, err
	}
	if _, err := b.unifyComparison(operands, ast.OpEq); err != nil {
		return nil, err
	}
	return negated(x.Not, &plan.IsDistinct{X: operands[0].E, Y: operands[1].E}), nil
}

// in binds x IN (…). Values that are not constant are compared one by one.
func (b *binder) in(x *ast.In) (plan.Expr, error) {
	if x.List != nil {
		return b.inList(x)
	}
	if n := len(x.Values); n == 0 || n > schema.MaxListValues {
		return nil, diag.New(diag.Limit, x.At, "a list has 1 to %d values, not %d", schema.MaxListValues, n)
	}
	if e, ok, err := b.contactIn(x); ok {
		return e, err
	}
	left, err := b.operand(x.X)
	if err != nil {
		return nil, err
	}
	if b.isReal(left.E) && len(x.Values) > 1 { // with several values, PostgreSQL rounds the constants
		return nil, notInDialect(x.At, "a real before IN").WithHint("cast it to numeric or to double precision")
	}
	e, err := b.inValuesOr(left, x.Values)
	if err != nil {
		return nil, b.inTypeError(err, x, left)
	}
	return falseWithoutAccount(negated(x.Not, e), x.X), nil
}

// inTypeError adds the corrected IN list as a hint to a type error.
func (b *binder) inTypeError(err error, x *ast.In, left operand) error {
	const limit = 20
	if len(x.Values) < 2 || len(x.Values) > limit {
		return err
	}
	values, other := b.operands(x.Values)
	if other != nil {
		return err
	}
	return withCorrectedHint(err, left, values, func(left ast.Expr, values []ast.Expr) ast.Expr {
		return &ast.In{X: left, Values: values, Not: x.Not}
	})
}

// withCorrectedHint adds a hint to a type error of a comparison with several values. rebuild assembles the comparison from
// the corrected operands.
func withCorrectedHint(err error, left operand, values []operand, rebuild func(ast.Expr, []ast.Expr) ast.Expr) error {
	d, ok := errors.AsType[*diag.Error](err)
	if !ok || d.Code != diag.Type {
		return err
	}
	l, r, ok := typing.Recast(left, values)
	if !ok {
		return err
	}
	d.Hint = "write " + phrase.Expr(rebuild(l, r))
	if left.E.Type().Kind == schema.KindText {
		d.Hint = "if " + phrase.Expr(left.X) + " holds numbers, " + d.Hint
	}
	return d
}

// inValuesOr binds "left equals any of the values".
func (b *binder) inValuesOr(left operand, values []ast.Expr) (plan.Expr, error) {
	values, err := b.expandListParams(values, left.E.Type())
	if err != nil {
		return nil, err
	}
	out, others, err := b.inValues(left, values)
	if err != nil || len(others) == 0 {
		return out, err
	}
	if len(out.Values) > 0 || out.HasNull {
		others = append(others, out)
	}
	if len(others) == 1 {
		return others[0], nil
	}
	return &plan.Or{Terms: others}, nil
}

// inValues collects the constants of a list in a plan.In, and returns separate comparisons for the other values.
func (b *binder) inValues(left operand, values []ast.Expr) (*plan.In, []plan.Expr, error) {
	out := &plan.In{X: left.E, Values: make([]schema.Value, 0, len(values))}
	var others []plan.Expr
	var floats *plan.In // the FLOATs among the values, for which a DECIMAL on the left is rounded
	holdsTimes := isTimeType(cellTextsOf(b, left).reads)
	for _, v := range values {
		if c, ok := plainTextLiteral(left.E, v); ok && !holdsTimes {
			out.Values = append(out.Values, c)
			continue
		}
		o, err := b.operand(v)
		if err != nil {
			return nil, nil, err
		}
		if plan.Nothing(o.E) {
			out.HasNull = true
			continue
		}
		e, err := b.compareOperands(ast.OpEq, left, o)
		if err != nil {
			return nil, nil, err
		}
		cmp, ok := e.(*plan.Cmp)
		if !ok { // NULL IN (…)
			out.HasNull = true
			continue
		}
		if c, ok := plan.AsConst(cmp.Y); ok && (cmp.X == left.E || len(values) == 1) {
			out.X = cmp.X
			out.Values = append(out.Values, c.Value)
			continue
		}
		c, constant := plan.AsConst(cmp.Y)
		switch {
		case !constant || c.T.Kind != schema.KindFloat || left.E.Type().Kind != schema.KindDecimal:
			others = append(others, cmp)
		case floats == nil:
			floats = &plan.In{X: cmp.X, Values: []schema.Value{c.Value}}
			others = append(others, floats)
		default:
			floats.Values = append(floats.Values, c.Value)
			continue
		}
		if err := b.size.countCopies(v.Span(), 1, left.E); err != nil {
			return nil, nil, err
		}
	}
	return out, others, nil
}

// plainTextLiteral is the fast path for long lists: a text literal that is compared with a text needs no coercion.
func plainTextLiteral(left plan.Expr, x ast.Expr) (schema.Value, bool) {
	l, ok := x.(*ast.Literal)
	if !ok || l.Kind != ast.LitText || left.Type().Kind != schema.KindText {
		return schema.Value{}, false
	}
	return schema.Value{Kind: schema.KindText, S: l.Text}, true
}

// recencyInMonths binds recency(x) > 2mo, measuring the months back from the clock.
func (b *binder) recencyInMonths(x *ast.Binary) (plan.Expr, bool, error) {
	agg := x.X
	length := x.Y
	op := x.Op
	if _, ok := typing.Months(agg); ok {
		agg = x.Y
		length = x.X
		op = typing.Mirrored(x.Op)
	}
	d, ok := typing.Months(length)
	a, isAgg := ast.Bare(agg).(*ast.Aggregate)
	if !ok || !isAgg || a.Fn.Name != "recency" {
		return nil, false, nil
	}
	e, err := b.expr(a)
	if err != nil {
		return nil, true, err
	}
	ms, _ := b.time().Ago(d)
	return &plan.Cmp{Op: cmpOp(op), X: e, Y: plan.IntConst(schema.KindDuration, b.clock-ms)}, true, nil
}
