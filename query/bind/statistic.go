package bind

import (
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/typing"
	"github.com/musterdb/muster/storage/schema"
)

// This file binds FILTER and the statistical aggregates. Both are expressed with the counts and exact sums that plans have.

// statisticForm is the signature of a statistical aggregate.
type statisticForm struct {
	fn        plan.StatisticFn
	arguments int
	usage     string
}

var statisticForms = map[string]statisticForm{
	"variance": {plan.Variance, 1, "variance(ltv)"}, "stddev_samp": {plan.Deviation, 1, "stddev_samp(ltv)"}, "stderr": {plan.StandardErr, 1, "stderr(ltv)"},
	"stddev": {plan.Deviation, 1, "stddev(ltv)"}, "corr": {plan.Correlation, 2, "corr(age, ltv)"}, "zscore": {plan.WelchZ, 3, "zscore(ltv, variant = 'b', variant = 'a')"},
}

// filtered binds aggregate FILTER (WHERE condition).
func (b *binder) filtered(x *ast.Filtered) (plan.Expr, error) {
	a, isAggregate := x.X.(*ast.Aggregate)
	c, isCall := x.X.(*ast.Call)
	if isAggregate && !b.isRowAggregate(a) || !isAggregate && (!isCall || !ast.IsRowsFunction(c.Fn.Name) || !b.hasRowAggregate(c)) {
		return nil, b.misplacedFilterError(x, a)
	}
	if b.scope.group == nil {
		return b.expr(x.X) // reports the misplaced aggregate
	}
	sc := b.scope
	err := b.withScope(sc.group.row, func() (err error) {
		sc.filter, err = b.condition(x.Where)
		return err
	})
	if err != nil {
		return nil, err
	}
	if outer := b.scope.filter; outer != nil { // count_if has a filter of its own
		sc.filter = &plan.And{Terms: []plan.Expr{outer, sc.filter}}
	}
	var e plan.Expr
	err = b.withScope(sc, func() (err error) {
		e, err = b.expr(x.X)
		return err
	})
	return e, err
}

// misplacedFilterError reports FILTER on anything but an aggregate over rows. a is the per-contact aggregate, if it is one.
func (b *binder) misplacedFilterError(x *ast.Filtered, a *ast.Aggregate) error {
	row := b.scope
	if row.group != nil {
		row = row.group.row
	}
	if err := b.withScope(row, func() error { _, err := b.expr(x.X); return err }); err != nil {
		return err
	}
	e := diag.New(diag.Invalid, x.At, "FILTER chooses the rows of an aggregate over rows, and %s is a value of one row", phrase.Expr(x.X))
	if a == nil {
		return e.WithHint("write CASE WHEN %s THEN %s END", phrase.Expr(x.Where), phrase.Expr(x.X))
	} else if a.Sel == nil || a.Sel.Filter != nil {
		return e.WithHint("a contact's events are chosen in square brackets, as in sum(purchase[amount > 50].amount)")
	}
	sel := *a.Sel
	chosen := *a
	sel.Filter = x.Where
	chosen.Sel = &sel
	return e.WithHint("a contact's events are chosen in square brackets: %s", phrase.Expr(&chosen))
}

// nullUnless returns CASE WHEN cond THEN x END, or x if cond is nil.
func nullUnless(cond, x plan.Expr) plan.Expr {
	if cond == nil {
		return x
	}
	return &plan.Case{Whens: []plan.When{{Cond: cond, Then: x}}, Else: &plan.Const{}, T: x.Type()}
}

// countable casts a BOOL to 0 or 1 for sum and avg.
func countable(fn plan.TotalFn, x plan.Expr) plan.Expr {
	if x.Type().Kind != schema.KindBool || fn != plan.TotalSum && fn != plan.TotalAvg {
		return x
	}
	return &plan.Cast{X: x, T: plan.Of(schema.KindInt)}
}

// checkCountOfCondition rejects count(condition) if the condition is never null, because it would count every row.
func checkCountOfCondition(x *ast.Aggregate, t plan.Total) error {
	if t.Fn != plan.TotalCount || x.Arg == nil || !neverUnknown(x.Arg) {
		return nil
	}
	cond := phrase.Expr(ast.Bare(x.Arg))
	return diag.New(diag.Invalid, x.At, "count(…) counts what is not null, and %s is true or false for every row", cond).
		WithHint("write count(*) FILTER (WHERE %s)", cond)
}

func neverUnknown(x ast.Expr) bool {
	switch x := ast.Bare(x).(type) {
	case *ast.Did, *ast.Nth, *ast.Sequence, *ast.HasObject, *ast.InSegment, *ast.Reachable, *ast.InTop, *ast.IsNull, *ast.IsDistinct, *ast.Transition, *ast.KnownFor:
		return true
	case *ast.Unary:
		return x.Op == ast.OpNot && neverUnknown(x.X)
	case *ast.Binary:
		return x.Op <= ast.OpAnd && neverUnknown(x.Y) && neverUnknown(x.X)
	}
	return false
}

// statistic binds variance, stddev, stderr, corr and zscore.
func (b *binder) statistic(x *ast.Call, form statisticForm) (plan.Expr, error) {
	if len(x.Args) != form.arguments {
		return nil, diag.New(diag.Invalid, x.At, "these are not the arguments of %s", x.Fn.Name).WithHint("write %s", form.usage)
	}
	if b.scope.group == nil {
		return nil, diag.New(diag.Invalid, x.At, "%s is an aggregate over rows; it stands in a select list, after HAVING or in ORDER BY, and in no other such aggregate", phrase.Expr(x)).
			WithHint("a condition compares a contact with all by POPULATION(avg, x) and POPULATION(stddev, x)")
	}
	args, err := b.statisticArguments(x, form)
	if err != nil {
		return nil, err
	}
	isFloat := args[0].Type().Kind == schema.KindFloat
	for i, arg := range args {
		args[i] = sampleValue(b, arg)
	}
	out := &plan.Statistic{Fn: form.fn}
	filter := b.scope.filter
	switch form.fn {
	case plan.WelchZ:
		out.Samples = []plan.Moments{b.moments(nullUnless(filter, nullUnless(args[1], args[0]))), b.moments(nullUnless(filter, nullUnless(args[2], args[0])))}
	case plan.Correlation:
		if (args[0].Type().Kind == schema.KindFloat) != (args[1].Type().Kind == schema.KindFloat) {
			args = []plan.Expr{&plan.Cast{X: args[0], T: plan.Of(schema.KindFloat)}, &plan.Cast{X: args[1], T: plan.Of(schema.KindFloat)}}
		}
		known := func(e plan.Expr) plan.Expr { return &plan.Not{X: &plan.IsNull{X: e}} }
		out.Samples = []plan.Moments{b.moments(nullUnless(filter, nullUnless(known(args[1]), args[0]))), b.moments(nullUnless(filter, nullUnless(known(args[0]), args[1])))}
		out.Products = b.products(nullUnless(filter, args[0]), args[1])
	default:
		out.Samples = []plan.Moments{b.moments(nullUnless(filter, args[0]))}
	}
	const extraCopies = 12 // at most
	err = b.size.countCopies(x.At, extraCopies, append(args, filter)...)
	if b.postgres() && form.fn <= plan.Deviation && !isFloat {
		return asNumeric(out), err
	}
	return out, err
}

// statisticArguments binds the arguments in the scope of a row: numbers, and the two conditions of zscore.
func (b *binder) statisticArguments(x *ast.Call, form statisticForm) (args []plan.Expr, err error) {
	sc := b.scope.group.row
	sc.aggregate = &ast.Aggregate{Fn: x.Fn, At: x.At}
	sc.aggregateGroup = b.scope.group
	err = b.withScope(sc, func() error {
		for i, arg := range x.Args {
			bind := b.statisticNumber
			if i > 0 && form.fn == plan.WelchZ {
				bind = b.condition
			}
			e, err := bind(arg)
			if err != nil {
				return err
			}
			args = append(args, e)
		}
		return nil
	})
	return args, err
}

func (b *binder) statisticNumber(x ast.Expr) (plan.Expr, error) {
	o, err := b.operand(x)
	if err != nil {
		return nil, err
	}
	b.keys.toNumber(&o)
	if e := countable(plan.TotalSum, o.E); e.Type().Numeric() {
		return e, nil
	}
	e := diag.New(diag.Type, x.Span(), "%s takes numbers and conditions; %s", b.scope.aggregate.Fn.Name, o.Describe())
	if o.E.Type().Kind == schema.KindDuration {
		return nil, e.WithHint("write (%s) / 1d for days", phrase.Expr(ast.Bare(x)))
	}
	return nil, e
}

// moments adds the count, sum and sum of squares of x to the statement's aggregates.
func (b *binder) moments(x plan.Expr) plan.Moments {
	count := b.addAggregate(plan.Total{Fn: plan.TotalCount, X: x, T: plan.Of(schema.KindInt)})
	return plan.Moments{Count: count.(*plan.TotalRef).Index, Sum: b.sumOf(x), Squares: b.products(x, x)}
}

func (b *binder) sumOf(x plan.Expr) int {
	return b.addAggregate(plan.Total{Fn: plan.TotalSum, X: x, T: x.Type()}).(*plan.TotalRef).Index
}

// products returns the aggregates that add up to the exact sum of x × y. For FLOATs these sum the rounded products and
// their rounding errors.
func (b *binder) products(x, y plan.Expr) []int {
	t, _ := typing.Arith(plan.Mul, x, y)
	out := []int{b.sumOf(&plan.Arith{Op: plan.Mul, X: x, Y: y, T: t})}
	if t.Kind == schema.KindFloat {
		out = append(out, b.sumOf(&plan.Call{Fn: plan.FnProductRest, Args: []plan.Expr{x, y}, T: t}))
	}
	return out
}
