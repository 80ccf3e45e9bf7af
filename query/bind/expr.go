package bind

import (
	"slices"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/typing"
	"github.com/musterdb/muster/storage/schema"
)

// operand is a bound expression with its syntax, for error messages.
type operand = typing.Operand

func (b *binder) operand(x ast.Expr) (operand, error) {
	e, err := b.expr(x)
	return operand{X: x, E: e}, err
}

func (b *binder) operands(xs []ast.Expr) ([]operand, error) {
	out := make([]operand, len(xs))
	for i, x := range xs {
		var err error
		out[i], err = b.operand(x)
		if err != nil {
			return nil, err
		}
	}
	return out, nil
}

// sides binds both operands of a binary operator.
func (b *binder) sides(x *ast.Binary) (l, r operand, err error) {
	l, err = b.operand(x.X)
	if err != nil {
		return l, r, err
	}
	r, err = b.operand(x.Y)
	if err != nil {
		return l, r, err
	}
	return l, r, checkAverageOfFloats(x, l.E)
}

// expr binds a condition or a value.
func (b *binder) expr(x ast.Expr) (e plan.Expr, err error) {
	if b.lent != nil && b.lent[x] {
		return withLent(b, nil, func() (plan.Expr, error) { return b.expr(x) })
	}
	b.steps++
	if err := b.size.grow(1); err != nil {
		return nil, err
	}
	b.depth++
	if b.depth > maxDepth {
		return nil, diag.New(diag.Limit, x.Span(), "the statement is nested too deeply")
	}
	defer func() {
		b.depth--
		if err == nil {
			e = trackDay(b, x, hideClock(b, e))
			b.keys.propagate(e, b.scope.group)
			followCastNumeric(b, e)
		} else if b.dialect == ast.Muster {
			err = withoutDialect(err)
		}
		if b.sources != nil && err == nil {
			b.sources[e] = x
		}
		if b.types != nil && err == nil && len(b.refs.path) == 0 {
			b.types[x.Span()] = e.Type()
		}
	}()

	// GROUP BY terms, functions defined by a formula, and columns of a join take precedence over the node's own kind.
	if b.scope.group != nil {
		if e, ok, err := b.matchGroupTerm(x); ok || err != nil {
			return e, err
		}
	}
	if call := ast.CallOf(x, ast.InPostgreSQL); call != nil {
		return inPostgreSQL(b, call)
	}
	if expansion := b.formulaOf(x); expansion != nil {
		return b.byFormula(x, expansion)
	}
	if expansion := lentFormula(b, x); expansion != nil {
		return withLent(b, operandsOf(x), func() (plan.Expr, error) { return b.byFormula(x, expansion) })
	}
	if b.relation != nil {
		if e, ok, err := b.viaResolver(x); ok {
			if err == nil && b.isArray(e) && !b.isWholeColumn(x) {
				return nil, misplacedArray(x.Span())
			}
			return e, err
		}
	}
	if e, ok, err := floatsOfAllEvents(b, x); ok || err != nil {
		return e, err
	}
	switch x := x.(type) {
	case *ast.Literal:
		return b.literal(x, "")
	case *ast.Param:
		return b.param(x)
	case *ast.Name:
		e, err = b.name(x)
		if err != nil && ast.ClockFunction(x) != "" {
			return b.clockName(x, err)
		}
		return e, err
	case *ast.Filtered:
		return b.filtered(x)
	case *ast.Over:
		return b.over(x)
	case *ast.EventProp:
		return b.eventProp(x)
	case *ast.LookupValue:
		return b.lookupValue(x)
	case *ast.Paren:
		return b.expr(x.X)
	case *ast.Unary:
		return b.unary(x)
	case *ast.Binary:
		return b.binary(x)
	case *ast.Call:
		if x.Fn.Name == ast.WaterfallFn {
			return b.waterfallCall(x)
		}
		if x.Fn.Name == ast.ValueAsOf {
			return b.valueAsOf(x)
		}
		if param := ast.TreeParam(x); param != nil {
			return unknownTree(param, b.params)
		}
		return b.call(x)
	case *ast.Case:
		return b.caseOf(x)
	case *ast.TryCast:
		return b.tryCast(x)
	case *ast.Reachable:
		return b.reachable(x)
	case *ast.InSegment:
		return b.inSegment(x)
	case *ast.Aggregate, *ast.Did, *ast.Nth, *ast.KnownFor, *ast.Sequence, *ast.LastOf, *ast.HasObject:
		return b.behaviour(x)
	}
	if e, ok, err := b.relativeExpr(x); ok {
		return e, err
	}
	return b.predicate(x)
}

// relativeExpr binds an expression that depends on other contacts or on segments. ok is false for any other.
func (b *binder) relativeExpr(x ast.Expr) (e plan.Expr, ok bool, err error) {
	switch x := x.(type) {
	case *ast.InTop:
		e, err = b.inTop(x)
	case *ast.Ntile:
		e, err = b.ntile(x)
	case *ast.Population:
		e, err = b.population(x)
	case *ast.Same:
		e, err = b.same(x)
	case *ast.Transition:
		e, err = b.transition(x)
	case *ast.GroupSets:
		e, err = b.groupSets(x)
	default:
		return nil, false, nil
	}
	return e, true, err
}

// predicate binds the predicates that are not an ast.Binary.
func (b *binder) predicate(x ast.Expr) (plan.Expr, error) {
	switch x := x.(type) {
	case *ast.Between:
		return b.betweenValues(x)
	case *ast.In:
		return b.in(x)
	case *ast.IsNull:
		e, err := b.expr(x.X)
		if err != nil {
			return nil, err
		}
		return negated(x.Not, &plan.IsNull{X: nullLike(e)}), nil
	case *ast.IsDistinct:
		return b.isDistinct(x)
	case *ast.Has:
		return b.has(x)
	case *ast.SubsetOf:
		return b.subsetOf(x)
	case *ast.InWindow:
		return b.inWindow(x)
	case *ast.Subquery, *ast.Exists, *ast.InSubquery:
		return nil, misplacedSubquery(x)
	}
	return nil, diag.New(diag.Internal, x.Span(), "the binder does not know %T", x)
}

func (b *binder) param(x *ast.Param) (plan.Expr, error) {
	v, ok := b.params[x.Name]
	if b.scope.Needs != nil || len(b.refs.path) > 0 {
		return nil, diag.New(diag.Invalid, x.At, "the condition of a segment is stored, and $%s would have no value later", phrase.Short(x.Name)).
			WithHint("write the value itself")
	}
	if !ok {
		return nil, phrase.NoValue(x.At, x.Name)
	}
	if err := b.size.countParamBytes(v, x.At); err != nil {
		return nil, err
	}
	if v.Kind != schema.KindText {
		v.S = "" // how it was sent is no part of its value
	}
	if v.Kind == schema.KindSet {
		v = WithElementKind(v, schema.KindNull)
	}
	out := &plan.Const{Value: v, T: plan.Type{Type: v.Type()}}
	switch v.Kind {
	case schema.KindInt: // its type must not depend on its size
		b.noteType(out, plainType)
	case schema.KindDuration:
		b.noteType(out, wholeDays)
	}
	return out, nil
}

func (b *binder) unary(x *ast.Unary) (plan.Expr, error) {
	if x.Op == ast.OpNot {
		e, err := b.condition(x.X)
		if err != nil {
			return nil, err
		}
		return &plan.Not{X: e}, nil
	}
	if l, ok := x.X.(*ast.Literal); ok && l.Kind >= ast.LitInt && l.Kind <= ast.LitFloat || ok && l.Kind == ast.LitPercent {
		return b.literal(l, "-")
	}
	o, err := b.operand(x.X)
	if err != nil {
		return nil, err
	}
	b.coerceToNumber(&o)
	t := o.E.Type()
	if !t.Numeric() && t.Kind != schema.KindDuration && t.Kind != schema.KindNull {
		return nil, diag.New(diag.Type, x.Span(), "- takes a number; %s", o.Describe())
	}
	if c, ok := plan.AsConst(o.E); ok {
		return b.typed(typing.Negated(c), b.sqlType(c)), nil
	}
	return b.typed(&plan.Neg{X: o.E, T: t}, b.sqlType(o.E)), nil
}

func (b *binder) binary(x *ast.Binary) (plan.Expr, error) {
	switch {
	case x.Op <= ast.OpAnd:
		return b.chain(x)
	case x.Op <= ast.OpGe:
		return b.compare(x)
	case x.Op <= ast.OpContains:
		quantifier := ast.CallOf(x.Y, "any", "some", "all")
		if quantifier != nil {
			return b.quantifiedMatch(x, quantifier)
		}
		return b.match(x)
	case b.postgres():
		return b.postgresArith(x)
	}
	return b.arith(x)
}

// chain flattens a left-deep chain of AND or OR into one node.
func (b *binder) chain(x *ast.Binary) (plan.Expr, error) {
	var buf [16]ast.Expr
	terms := chained(x, buf[:0])
	out := make([]plan.Expr, len(terms))
	for i := range out {
		var err error
		out[i], err = b.condition(terms[len(terms)-1-i])
		if err != nil {
			return nil, err
		}
	}
	if x.Op == ast.OpAnd {
		return &plan.And{Terms: out}, nil
	}
	return &plan.Or{Terms: out}, nil
}

// chained appends the terms of a chain, the last first.
func chained(x *ast.Binary, to []ast.Expr) []ast.Expr {
	for {
		to = append(to, x.Y)
		l, ok := x.X.(*ast.Binary)
		if !ok || l.Op != x.Op {
			return append(to, x.X)
		}
		x = l
	}
}

// caseOf binds CASE; its values are brought to one type.
func (b *binder) caseOf(x *ast.Case) (plan.Expr, error) {
	if strict := b.asStrictExtreme(x); strict != nil {
		return b.expr(strict)
	}
	out := &plan.Case{}
	var values []operand
	for _, w := range x.Whens {
		cond, err := b.condition(w.Cond)
		if err != nil {
			return nil, err
		}
		v, err := b.operand(w.Then)
		if err != nil {
			return nil, err
		}
		out.Whens = append(out.Whens, plan.When{Cond: cond})
		values = append(values, v)
	}
	if x.Else != nil {
		v, err := b.operand(x.Else)
		if err != nil {
			return nil, err
		}
		values = append(values, v)
	}
	var err error
	out.T, err = b.unify(values, "the values of a CASE")
	if err != nil {
		return nil, err
	}
	for i := range out.Whens {
		out.Whens[i].Then = values[i].E
	}
	out.Else = &plan.Const{}
	if x.Else != nil {
		out.Else = values[len(values)-1].E
	}
	return out, nil
}

func (b *binder) tryCast(x *ast.TryCast) (plan.Expr, error) {
	if x.Strict && b.postgres() {
		x = withFittingOperand(x)
	}
	value := x.X
	if inner := roundingCast(x); inner != nil && !b.postgres() {
		value = inner.X
	}
	o, err := b.operand(value)
	if err != nil {
		return nil, err
	}
	if value != x.X && o.E.Type().Kind == schema.KindFloat {
		o.E = b.asCastNumeric(o.E)
	}
	if x.MayMeanReading() && !b.postgres() {
		return b.castToTimestamp(x, o)
	}
	return b.castOf(x, o)
}

// roundingCast returns the inner cast of CAST(CAST(x AS DECIMAL(0)) AS INT), which is one cast that rounds away from zero. It returns nil
// for any other cast.
func roundingCast(x *ast.TryCast) *ast.TryCast {
	inner, ok := x.X.(*ast.TryCast)
	if ok && x.Strict && inner.Strict && x.Type.Name == "INT" && inner.Type.Name == "DECIMAL" && slices.Equal(inner.Type.Args, []int{0}) {
		return inner
	}
	return nil
}

func (b *binder) castOf(x *ast.TryCast, o operand) (plan.Expr, error) {
	if slices.Contains([]string{"BOOL", "DATE", "TIMESTAMP", "SET"}, x.Type.Name) { // only a text can be cast to these
		b.keys.toText(&o)
	} else if x.Type.Name == "DECIMAL" && len(x.Type.Args) == 0 { // only a number has a scale to keep
		b.keys.toNumber(&o)
	}
	typeCastCells(b, x, &o)
	if x.Type.Name == "TIMESTAMP" { // the result no longer stands for a day
		restoreDate(b, &o)
	}
	if b.isReading(o.E) {
		if e := b.castOfReading(x, b.held(o.E)); e != nil {
			return e, nil
		}
	}
	if x.Strict && (b.postgres() || ast.IsBorrowedType(x.Type.Name) || x.Type.Name == ast.TypeLocalTimestamp) {
		return b.postgresCast(x, o)
	}
	if x.Strict {
		return b.strictCast(x, o)
	}
	t, err := typing.TypeOf(x.Type)
	if err != nil {
		return nil, err
	}
	from := o.E.Type().Kind
	if !typing.Castable(from, t.Kind) {
		return nil, diag.New(diag.Type, x.At, "TRY_CAST cannot make %s of %s", t, phrase.Type(o.E.Type()))
	}
	if t.Kind == schema.KindText && typing.IsText(o.E) { // so that it can still be a fixed pattern
		return o.E, nil
	}
	if t.Kind == schema.KindText {
		return b.asText(o.E), nil
	}
	return &plan.Cast{X: o.E, T: plan.Type{Type: t}}, nil
}
