package bind

import (
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/typing"
	"github.com/musterdb/muster/storage/schema"
)

// maxOvers bounds the window functions of a statement, each of which sorts all groups.
const maxOvers = 64

// overForm is the signature of a window function.
type overForm struct {
	fn       plan.OverFn
	min, max int // arguments
	usage    string
}

var overForms = map[string]overForm{
	"row_number": {plan.OverRowNumber, 0, 0, "row_number()"}, "rank": {plan.OverRank, 0, 0, "rank()"}, "dense_rank": {plan.OverDenseRank, 0, 0, "dense_rank()"},
	"ntile": {plan.OverNtile, 1, 1, "ntile(4)"}, "lag": {plan.OverShift, 1, 3, "lag(count(*))"}, "lead": {plan.OverShift, 1, 3, "lead(count(*))"},
	"first_value": {plan.OverFirst, 1, 1, "first_value(count(*))"}, "count": {plan.OverCount, 0, 1, "count(*)"},
	"sum": {plan.OverSum, 1, 1, "sum(count(*))"}, "avg": {plan.OverAvg, 1, 1, "avg(count(*))"},
	"min": {plan.OverMin, 1, 1, "min(count(*))"}, "max": {plan.OverMax, 1, 1, "max(count(*))"},
	"last_value": {plan.OverLast, 1, 1, "last_value(x)"}, "nth_value": {plan.OverNth, 2, 2, "nth_value(x, 2)"},
	"stddev_samp": {plan.OverDeviation, 1, 1, "stddev(x)"}, "stddev_pop": {plan.OverDeviation, 1, 1, "stddev_pop(x)"},
	"stddev": {plan.OverDeviation, 1, 1, "stddev(x)"}, "variance": {plan.OverVariance, 1, 1, "variance(x)"},
}

// picksRow reports whether a window function returns the value of one row.
func picksRow(fn plan.OverFn) bool {
	return fn == plan.OverShift || fn == plan.OverFirst || fn == plan.OverLast || fn == plan.OverNth
}

func hasOver(x ast.Expr) (found bool) {
	ast.WalkOwn(x, func(x ast.Expr) bool {
		_, over := x.(*ast.Over)
		found = found || over
		return !found
	})
	return found
}

// usesOver reports whether a plan refers to a window function, possibly through an alias.
func usesOver(e plan.Expr) (found bool) {
	plan.Walk(e, func(e plan.Expr) {
		_, over := e.(*plan.OverRef)
		found = found || over
	})
	return found
}

// over binds a window function.
func (b *binder) over(x *ast.Over) (plan.Expr, error) {
	form, ok := overForms[x.Fn.Name]
	switch {
	case b.scope.group == nil:
		return nil, b.misplacedWindowError(x)
	case !ok:
		return nil, diag.New(diag.Name, x.Fn.At, "%s is no window function", phrase.Name(x.Fn.Name)).
			WithHint("they are row_number, rank, dense_rank, ntile, lag, lead, first_value, last_value, nth_value, count, sum, avg, min, max, stddev and variance")
	case len(x.Args) < form.min || len(x.Args) > form.max:
		return nil, diag.New(diag.Invalid, x.At, "these are not the arguments of %s", x.Fn.Name).WithHint("write %s OVER (…)", form.usage)
	}
	o := &plan.Over{Fn: form.fn, T: plan.Of(schema.KindInt)}
	args, err := b.operands(x.Args)
	if err != nil {
		return nil, err
	}
	if len(args) > 0 {
		args[0].E = b.held(args[0].E)
	}
	if o.Fn == plan.OverSum || o.Fn == plan.OverAvg {
		if err := checkRoundedOnce(b, x.Fn, x.At, args[0]); err != nil {
			return nil, err
		}
		b.keys.toNumber(&args[0])
	}
	if err := b.overArguments(x, o, args); err != nil {
		return nil, err
	}
	for _, part := range []func(*ast.Over, *plan.Over) error{b.overOrder, overFrame} {
		if err := part(x, o); err != nil {
			return nil, err
		}
	}
	frame, err := b.rangeFrame(x)
	if err != nil {
		return nil, err
	}
	if slices.ContainsFunc(append(o.Exprs(), frame.Exprs()...), usesOver) {
		return nil, diag.New(diag.Invalid, x.At, "a window function cannot stand in another").WithHint("show both as columns")
	}

	// Equal window functions are computed once.
	g := b.scope.group
	text := o.String() + rangeText(frame)
	i := slices.Index(g.overs, text)
	if i < 0 {
		i = len(g.overs)
		if i == maxOvers {
			return nil, diag.New(diag.Limit, x.At, "a statement has at most %d window functions", i).WithHint("ask in several statements")
		}
		g.overs = append(g.overs, text)
		g.q.Overs = append(g.q.Overs, *o)
		g.ranges[i] = frame
	}
	ref := &plan.OverRef{Index: i, T: o.T}
	switch {
	case o.Fn == plan.OverNtile:
		b.noteType(ref, plan.SQLInt4)
	case picksRow(o.Fn):
		b.noteType(ref, b.commonType(o.T, o.X, o.Else))
		b.keys.inherit(ref, o.X)
	case len(args) > 0:
		return b.typedAggregate(ref, x.Fn.Name, false, args[0].E), nil
	}
	return ref, nil
}

func (b *binder) overArguments(x *ast.Over, o *plan.Over, args []operand) (err error) {
	switch {
	case len(args) == 0:
		return nil
	case o.Fn == plan.OverNtile:
		o.N, err = constantCount(args[0], 1)
		return err
	case plan.Nothing(args[0].E):
		return diag.New(diag.Type, args[0].X.Span(), "NULL has no type, so there is no %s of it", x.Fn.Name).WithHint("leave it out")
	case o.Fn == plan.OverShift:
		return b.lagArguments(x, o, args)
	case picksRow(o.Fn):
		o.X = args[0].E
		o.T = args[0].E.Type()
		if o.Fn == plan.OverNth {
			o.N, err = constantCount(args[1], 1)
		}
		return err
	case o.Fn == plan.OverVariance || o.Fn == plan.OverDeviation:
		return varianceArgument(x, o, args[0])
	}
	t := plan.Total{Fn: rowAggregateFns[x.Fn.Name]}
	t.X = countable(t.Fn, args[0].E)
	t, err = totalled(b, &ast.Aggregate{Fn: x.Fn, At: x.At}, args[0].X, t)
	o.X = t.X
	o.T = t.T
	return err
}

// varianceArgument binds the argument of a variance or a deviation.
func varianceArgument(x *ast.Over, o *plan.Over, arg operand) error {
	if !arg.E.Type().Numeric() {
		return diag.New(diag.Type, arg.X.Span(), "a variance or a deviation is that of numbers; %s", arg.Describe())
	}
	o.X = arg.E
	o.T = floatType
	if arg.E.Type().Quotient {
		o.X = asFloat(arg.E)
	}
	if x.Fn.Name != "stddev_pop" {
		o.N = 1
	}
	return nil
}

// lagArguments binds the arguments of lag(x [, rows [, otherwise]]) and lead.
func (b *binder) lagArguments(x *ast.Over, o *plan.Over, args []operand) (err error) {
	o.N = 1
	if len(args) > 1 {
		o.N, err = constantCount(args[1], 0)
		if err != nil {
			return err
		}
		args = slices.Delete(args, 1, 2)
	}
	if x.Fn.Name == "lag" {
		o.N = -o.N
	}
	o.T, err = b.unify(args, "the value and the default of "+x.Fn.Name)
	o.X = args[0].E
	if len(args) > 1 {
		o.Else = args[1].E
	}
	return err
}

// constantCount reads a constant number of rows or tiles. It is capped at MaxInt32, which no table exceeds.
func constantCount(o operand, least int64) (int64, error) {
	c, ok := plan.AsConst(o.E)
	if !ok || c.Value.Kind != schema.KindInt || c.Value.I < least {
		return 0, diag.New(diag.Invalid, o.X.Span(), "a fixed whole number from %d on stands here", least).WithHint("write a number such as 4")
	}
	return min(c.Value.I, math.MaxInt32), nil
}

func (b *binder) overOrder(x *ast.Over, o *plan.Over) error {
	if err := checkWidth(len(x.Partition)+len(x.Order), "OVER (…)", x.At); err != nil {
		return err
	}
	for _, term := range x.Partition {
		e, err := b.expr(term)
		if err != nil {
			return err
		}
		if e.Type().Kind == schema.KindSet {
			return diag.New(diag.Type, term.Span(), "a SET cannot be partitioned by").WithHint("write size(%s)", phrase.Expr(term))
		}
		o.Partition = append(o.Partition, b.held(e))
	}
	for _, term := range x.Order {
		if l, ok := term.X.(*ast.Literal); ok && l.Kind == ast.LitInt {
			return diag.New(diag.Invalid, l.At, "inside OVER (…) a number is no column").WithHint("write the expression of column %s, or its alias", phrase.Short(l.Text))
		}
		e, err := b.expr(term.X)
		if err != nil {
			return err
		}
		if !typing.Ordered(e.Type().Kind) {
			return diag.New(diag.Type, term.X.Span(), "%s has no order", e.Type())
		}
		if b.nullsFirst(term, e) {
			o.Order = append(o.Order, plan.OverOrder{X: &plan.IsNull{X: e}, Desc: true})
		}
		o.Order = append(o.Order, plan.OverOrder{X: b.held(e), Desc: term.Desc})
	}
	return nil
}

// overFrame converts a ROWS frame to distances around an anchor row.
func overFrame(x *ast.Over, o *plan.Over) error {
	o.Preceding = plan.Unbounded
	o.Following = plan.Unbounded
	o.Peers = x.Rows == nil
	if x.Rows == nil {
		return nil
	}
	// The first and the last row of the frame, counted from the current one.
	first, err := frameRows(x, x.Rows.Preceding)
	if err != nil {
		return err
	}
	first = -first
	last, err := frameRows(x, x.Rows.Following)
	if err != nil {
		return err
	}
	if first > last {
		return diag.New(diag.Invalid, x.At, "the frame ends before it begins").WithHint("write ROWS BETWEEN 7 PRECEDING AND 1 PRECEDING")
	}
	o.Anchor = min(max(0, first), last) // the row of the frame that is nearest to the current one
	if x.Rows.Preceding != nil {
		o.Preceding = o.Anchor - first
	}
	if x.Rows.Following != nil {
		o.Following = last - o.Anchor
	}
	return nil
}

// frameRows returns the offset of a frame bound in rows. UNBOUNDED is MaxInt32.
func frameRows(x *ast.Over, end *ast.Literal) (int64, error) {
	if end == nil {
		return math.MaxInt32, nil
	}
	digits, negative := strings.CutPrefix(end.Text, "-")
	n, err := strconv.ParseUint(digits, 10, 64)
	if end.Kind != ast.LitInt || err != nil {
		return 0, diag.New(diag.Invalid, x.At, "a frame has a whole number of rows").WithHint("write ROWS BETWEEN 6 PRECEDING AND CURRENT ROW")
	}
	rows := int64(min(n, math.MaxInt32))
	if negative {
		return -rows, nil
	}
	return rows, nil
}

// misplacedWindowError reports a window function where a value of one row is expected.
func (b *binder) misplacedWindowError(x *ast.Over) error {
	e := diag.New(diag.Invalid, x.At, "a window function is over the groups of a statement, and stands in its select list, after QUALIFY or in ORDER BY")
	if !b.selecting {
		return e.WithHint("a condition on groups stands after QUALIFY; contacts are ranked by IN TOP 10 BY x and ntile(10, x), and compared with POPULATION(avg, x)")
	}
	e.Msg = "a window function is over the groups of a statement, and this one has no GROUP BY"
	e = e.Because(diag.NotOnePlan)
	if !b.scope.Table {
		return e.WithHint("name the columns in place of *, and each contact is a group")
	}
	return e.WithHint("with FROM %[1]s AS e, the contact's event before the row is last(%[1]s BEFORE e.time).time, their number count(%[1]s BEFORE e.time), and the first first(%[1]s).time; "+
		"else group the events, as in SELECT date_trunc('day', time) AS d, sum(count(*)) OVER (ORDER BY d) FROM %[1]s GROUP BY 1", phrase.Name(b.scope.Events[0].Name))
}

// qualify binds QUALIFY.
func (b *binder) qualify(q *plan.Query, s *ast.Select) (err error) {
	if q.Having != nil && usesOver(q.Having) {
		return diag.New(diag.Invalid, s.Having.Span(), "HAVING chooses the groups that window functions see, so it cannot ask one").
			WithHint("write QUALIFY %s", phrase.Expr(s.Having))
	}
	if s.Qualify != nil {
		q.Qualify, err = b.condition(s.Qualify)
	}
	return err
}

// withQualifiedOrder returns the statement with the default order that QUALIFY implies, without terms that cannot be sorted.
func (b *binder) withQualifiedOrder(s *ast.Select) *ast.Select {
	order := s.QualifiedOrder()
	if order == nil {
		return s
	}
	out := *s
	out.Order = slices.DeleteFunc(order, func(o ast.OrderItem) bool {
		e, err := b.expr(o.X)
		return err != nil || !typing.Ordered(e.Type().Kind)
	})
	return &out
}

// misplacedQualifyError reports QUALIFY in an ungrouped statement.
func (b *binder) misplacedQualifyError(x ast.Expr) error {
	if _, err := b.expr(x); err != nil {
		return err
	}
	return diag.New(diag.Invalid, x.Span(), "QUALIFY tests the window functions of groups, and there are none").WithHint("write WHERE %s", phrase.Expr(x))
}
