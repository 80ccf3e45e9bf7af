package bind

import (
	"strings"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/typing"
	"github.com/musterdb/muster/storage/schema"
)

// OrderedResolver is a Resolver whose groups can have ordered aggregates.
type OrderedResolver interface {
	Resolver
	// OrderedTotal returns the column that has the value of an aggregate for each group.
	OrderedTotal(t plan.OrderedTotal) plan.Expr
}

// orderedAggregate binds an aggregate that sorts its input, such as string_agg. Shards can compute only the percentiles, so
// any other needs a Relation.
func (b *binder) orderedAggregate(x *ast.Call) (plan.Expr, error) {
	g := b.scope.group
	if g == nil || g.eventGroup != nil || g.ungrouped {
		return nil, misplacedAggregateCallError(x)
	}
	bindRows := b.percentile
	switch x.Fn.Name {
	case "string_agg":
		bindRows = b.stringAgg
	case "mode":
		bindRows = b.modeOfRows
	case ast.ArrayElement:
		bindRows = b.arrayElement
	case "array_agg":
		if !b.isWholeColumn(x) {
			return nil, misplacedArray(x.At)
		}
		bindRows = b.arrayAgg
	}

	// The arguments refer to the rows of the group, not to the group.
	var t plan.OrderedTotal
	err := b.withScope(g.row, func() (err error) {
		t, err = bindRows(x)
		return err
	})
	if err != nil {
		return nil, err
	}
	rows, ok := b.relation.(OrderedResolver)
	isQuantile := (t.Fn == plan.PercentileCont || t.Fn == plan.PercentileDisc) && b.hasQuantiles()
	if !ok && !isQuantile {
		return nil, diag.New(diag.NotYet, x.At, "%s is computed from all rows on one node, which only a SELECT can do", x.Fn.Name).
			WithHint("ask it in a SELECT; the shards compute p1 to p99").Because(diag.NotOnePlan)
	}

	// A result that is one of the inputs keeps their SQL type.
	own := plainType
	if t.Fn != plan.PercentileCont && t.Fn != plan.StringAgg && b.sqlType(t.X) != anyType {
		own = b.sqlType(t.X)
	}

	// FILTER is lowered to nulls in the rows that it excludes.
	if t.Fn.KeepsNulls() {
		t.Argument = nullUnless(b.scope.filter, t.Argument)
	}
	picksKey := b.keys.has(t.X) && t.Fn != plan.StringAgg
	var result plan.Expr
	if isQuantile {
		result = b.quantile(t.X, t.Quantile())
	} else {
		t.X = nullUnless(b.scope.filter, t.X)
		result = rows.OrderedTotal(t)
	}
	result = b.typed(result, own)
	if picksKey {
		b.keys.add(result)
	}
	return result, nil
}

func wrongArguments(x *ast.Call) error {
	return diag.New(diag.Invalid, x.At, "these are not the arguments of %s", x.Fn.Name).WithHint("write %s", typing.Formulas[x.Fn.Name].Usage)
}

func (b *binder) stringAgg(x *ast.Call) (t plan.OrderedTotal, _ error) {
	if len(x.Args) != 2 {
		return t, wrongArguments(x)
	}
	args, err := b.operands(x.Args)
	if err != nil {
		return t, err
	}
	for i := range args {
		o := &args[i]
		b.keys.toText(o)
		if plan.Nothing(o.E) {
			o.E = &plan.Cast{X: o.E, T: textType}
		} else if o.E.Type().Kind != schema.KindText {
			return t, diag.New(diag.Type, o.X.Span(), "string_agg takes TEXT; %s", o.Describe()).WithHint("write CAST(%s AS TEXT)", phrase.Expr(o.X))
		}
	}
	t = plan.OrderedTotal{Fn: plan.StringAgg, X: args[0].E, Argument: args[1].E, Distinct: x.Distinct}
	return b.withAggregateOrder(x, t)
}

// withAggregateOrder adds the call's own ORDER BY to an aggregate.
func (b *binder) withAggregateOrder(x *ast.Call, t plan.OrderedTotal) (plan.OrderedTotal, error) {
	for _, term := range x.Order {
		key, err := b.sortKey(x, term.X)
		if err != nil {
			return t, err
		}
		if x.Distinct && plan.String(key.E) != plan.String(t.X) {
			return t, diag.New(diag.Invalid, term.X.Span(), "with DISTINCT one text stands for several rows, so only the text can give the order").
				WithHint("write ORDER BY %s", phrase.Expr(x.Args[0]))
		}
		if b.nullsFirst(term, key.E) {
			t.Order = append(t.Order, plan.OverOrder{X: &plan.IsNull{X: key.E}, Desc: true})
		}
		t.Order = append(t.Order, plan.OverOrder{X: key.E, Desc: term.Desc})
	}
	if x.Distinct && len(t.Order) == 0 { // PostgreSQL sorts the distinct values
		t.Order = []plan.OverOrder{{X: t.X}}
	}
	return t, nil
}

// modeOfRows binds mode() WITHIN GROUP (ORDER BY x).
func (b *binder) modeOfRows(x *ast.Call) (t plan.OrderedTotal, _ error) {
	if len(x.Args) != 0 || len(x.Order) != 1 {
		return t, diag.New(diag.Invalid, x.At, "these are not the arguments of mode").WithHint("write mode() WITHIN GROUP (ORDER BY x)")
	}
	value, err := b.sortKey(x, x.Order[0].X)
	if err != nil {
		return t, err
	}
	order := []plan.OverOrder{{X: value.E, Desc: x.Order[0].Desc}}
	return plan.OrderedTotal{Fn: plan.Mode, X: value.E, Argument: intConst(0), Order: order}, nil
}

// arrayElement binds (array_agg(x ORDER BY …))[n].
func (b *binder) arrayElement(x *ast.Call) (t plan.OrderedTotal, _ error) {
	if len(x.Args) != 2 {
		return t, diag.New(diag.Invalid, x.At, "an element has an array and a place").WithHint("write (array_agg(x ORDER BY time))[1]")
	}
	args, err := b.operands(x.Args)
	if err != nil {
		return t, err
	}
	if plan.Nothing(args[0].E) || args[0].E.Type().Kind == schema.KindSet {
		return t, diag.New(diag.Type, x.At, "array_agg takes single values; %s", args[0].Describe())
	}
	place, err := constantCount(args[1], 1)
	if err != nil {
		return t, err
	}
	return b.withAggregateOrder(x, plan.OrderedTotal{Fn: plan.NthValue, X: b.held(args[0].E), Argument: intConst(place), Distinct: x.Distinct})
}

func (b *binder) percentile(x *ast.Call) (t plan.OrderedTotal, _ error) {
	written, order, ok := x.Percentile()
	if !ok {
		return t, wrongArguments(x)
	}
	fraction, err := b.operand(written)
	if err != nil {
		return t, err
	}
	var part *plan.Const
	if number := unquoted(fraction).E; number.Type().Numeric() {
		part, _ = plan.AsConst(asFloat(number))
	}
	if part == nil || part.Value.Null() || part.Value.F < 0 || part.Value.F > 1 {
		return t, diag.New(diag.Invalid, written.Span(), "%s takes a fixed number from 0 to 1", x.Fn.Name).WithHint("write %s", typing.Formulas[x.Fn.Name].Usage)
	}
	value, err := b.sortKey(x, order.X)
	if err != nil {
		return t, err
	}
	t = plan.OrderedTotal{Fn: plan.PercentileDisc, X: value.E, Argument: part}
	if strings.HasSuffix(x.Fn.Name, "_cont") {
		t.Fn = plan.PercentileCont
		b.keys.toNumber(&value)
		b.toDayCount(&value)
		if value.E.Type().Numeric() {
			t.X = asFloat(value.E)
		} else if value.E.Type().Kind != schema.KindDuration {
			return t, diag.New(diag.Type, order.X.Span(), "%s takes numbers or durations; %s", x.Fn.Name, value.Describe()).
				WithHint("percentile_disc is one of the values, and takes any that have an order")
		}
	}
	t.Order = []plan.OverOrder{{X: t.X, Desc: order.Desc}}
	return t, nil
}

// sortKey binds what an aggregate orders its rows by.
func (b *binder) sortKey(x *ast.Call, key ast.Expr) (operand, error) {
	o, err := b.operand(key)
	if err == nil && (plan.Nothing(o.E) || !typing.Ordered(o.E.Type().Kind)) {
		err = diag.New(diag.Type, key.Span(), "%s needs values with an order; %s", x.Fn.Name, o.Describe())
	}
	o.E = b.held(o.E)
	return o, err
}
