package pgcatalog

import (
	"cmp"
	"slices"
	"sync"

	"github.com/musterdb/muster/cluster/server/pgd/internal/pgvalue"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/relational"
	"github.com/musterdb/muster/storage/schema"
)

// closureBytes is about what a compiled expression or a column takes.
const closureBytes = 512

// expr is a compiled expression. Logic, comparisons and CASE are Muster's own. All else is a call of a function of this package.
type expr struct {
	typ  pgvalue.OID
	plan plan.Expr // has the type planType(typ)

	value func() any // nil unless it is the same for all rows
	param int        // its number, if it is nothing but a parameter whose type is open

	// declared is name or varchar for a text that PostgreSQL sends as that, and else 0. Whatever is computed from it is a text.
	declared pgvalue.OID
}

func (e *evaluation) constant(t pgvalue.OID, v any) expr {
	return expr{typ: t, plan: relational.Constant(e.pack(v), planType(t)), value: func() any { return v }}
}

func plansOf(all []expr) []plan.Expr {
	plans := make([]plan.Expr, len(all))
	for i, x := range all {
		plans[i] = x.plan
	}
	return plans
}

// scope has the names of one SELECT, or one name of WITH.
type scope struct {
	outer *scope

	named     *from
	lastRound func() rowSet // if it is not nil, what the name means in its own recursive query

	tables  []string
	columns []column
	// These take the aggregates and the window functions of the SELECT. They are nil where none may stand.
	groups *relational.Aggregate
	window *relational.Window
}

// column finds a column in the innermost scope that has it, or that has its table.
func (e *evaluation) column(n *node, sc *scope) expr {
	qualified := len(n.parts) > 1
	for in := sc; in != nil; in = in.outer {
		e.spend(1 + len(in.columns))
		for _, c := range in.columns {
			if c.name == n.name && (!qualified || c.table == n.parts[len(n.parts)-2]) {
				return c.expr
			}
		}
		if qualified && slices.Contains(in.tables, n.parts[len(n.parts)-2]) {
			break
		}
	}
	return e.lack(n, "column", n.name)
}

func (e *evaluation) exprs(nodes []*node, sc *scope) []expr {
	all := make([]expr, len(nodes))
	for i, n := range nodes {
		all[i] = e.expr(n, sc)
	}
	return all
}

func (e *evaluation) expr(n *node, sc *scope) expr {
	e.allocate(closureBytes) // operands that are shared are compiled for each use
	x := e.compileNode(n, sc)
	e.hasArrays = e.hasArrays || elementOf(x.typ) != 0 && n.name != "generate_series"
	return x
}

func (e *evaluation) compileNode(n *node, sc *scope) expr {
	switch n.kind {
	case constantNode:
		return e.constant(n.typ, n.value)
	case paramNode:
		return e.param(n.value.(int))
	case nameNode:
		return e.column(n, sc)
	case castNode:
		return e.cast(n, e.expr(n.args[0], sc))
	case queryNode:
		return e.subselect(n, e.query(n.query, sc))
	case anyNode, allNode:
		return e.quantified(n, sc)
	case starNode:
		unsupported(n.at, "* within an expression")
	}
	if n.over {
		return e.window(n, sc)
	}
	if isAggregate(n.name) {
		return e.aggregate(n, sc)
	}
	return e.apply(n, e.exprs(n.args, sc))
}

func (e *evaluation) param(number int) expr {
	t := held(cmp.Or(e.paramTypes[number-1], untyped))
	var value any
	if e.params != nil {
		value = e.fromClient(e.params[number-1], t)
	}
	x := e.constant(t, value)
	if t == untyped {
		x.param = number
	}
	return x
}

// as returns an expression with values of another type. The type 0 leaves it as it is.
func (e *evaluation) as(x expr, to pgvalue.OID) expr {
	if to == 0 {
		return x
	}
	if x.param > 0 && to != untyped {
		e.paramTypes[x.param-1] = forClients(to)
	}
	convert := e.conversion(x.typ, to)
	if convert == nil && planType(x.typ) == planType(to) {
		x.typ = to
		return x
	}
	// Only the type 0 has no conversion here, and it has no value to convert.
	return e.strict(to, []expr{x}, func(v []any) any { return convert(v[0]) })
}

// unify gives expressions their common type, and returns it.
func (e *evaluation) unify(all []expr) (t pgvalue.OID) {
	for _, x := range all {
		t = common(t, x.typ)
	}
	for i, x := range all {
		all[i] = e.as(x, t)
	}
	return t
}

func (e *evaluation) cast(n *node, x expr) expr {
	if (n.typ == 0 || n.typ == pgvalue.Numeric || n.typ == pgvalue.JSON) && !e.tolerant || n.typ == pgvalue.Interval {
		unsupported(n.at, "the type "+n.name)
	}
	if n.typ == 0 || n.typ == pgvalue.JSON { // such as the domains of information_schema
		return x
	}
	x = e.as(x, held(n.typ))
	x.declared = 0
	if n.typ == pgvalue.Name || n.typ == pgvalue.Varchar {
		x.declared = n.typ
	}
	return x
}

func (e *evaluation) subselect(n *node, r rowSet) expr {
	switch {
	case n.name == "exists":
		return expr{typ: boolean, plan: e.builder.Subquery(&relational.Subquery{Kind: relational.ExistsSubquery, Input: r.op})}
	case len(r.columns) != 1:
		return e.lack(n, "column", "that stands for the subselect")
	case n.name == "array":
		groups := &relational.Aggregate{Input: r.op}
		all := e.concatenated(groups, e.array([]expr{r.columns[0].expr}), plan.OrderedTotal{Argument: plan.TextConst("")})
		all.plan = e.builder.Subquery(&relational.Subquery{Input: groups, Result: groups.Ordered[0].Column})
		return e.coalesce([]expr{all, e.constant(all.typ, []any{})})
	}
	only := r.columns[0]
	return expr{typ: only.typ, plan: e.builder.Subquery(&relational.Subquery{Input: r.op, Result: only.id})}
}

// asElement turns an array into a text, for arrays have one dimension.
func (e *evaluation) asElement(x expr) expr {
	if x.typ.Type().Array == 0 {
		return e.as(x, text)
	}
	return x
}

// quantified compiles IN, ANY and ALL as a subquery over the elements of an array.
func (e *evaluation) quantified(n *node, sc *scope) expr {
	x, array := e.expr(n.args[0], sc), e.compileNode(n.args[1], sc)
	// IN ('a', 'b') has texts that take the type of x.
	if element := elementOf(array.typ); element == 0 || element == text && x.typ != untyped {
		array = e.as(array, arrayOf(e.asElement(x).typ))
	}
	elements := e.unnested(array)
	element := elements.columns[0]
	test := e.as(e.apply(n, []expr{x, element.expr}), boolean).plan
	if n.kind == allNode { // it holds for all unless it fails for some
		test = &plan.Not{X: test}
	}
	found := e.builder.Subquery(&relational.Subquery{Kind: relational.InSubquery, Input: elements.op, Result: element.id, Test: test})
	if n.kind == allNode {
		found = &plan.Not{X: found}
	}
	isNull := expr{typ: boolean, plan: &plan.IsNull{X: array.plan}}
	return e.choice([]expr{isNull, e.constant(boolean, nil), {typ: boolean, plan: found}})
}

// apply compiles a call of a function or an operator.
func (e *evaluation) apply(n *node, args []expr) expr {
	if x, known := e.operator(n, args); known {
		return x
	}
	return e.function(n, args)
}

// strict is computed for a function that is null if one of its arguments is.
func (e *evaluation) strict(result pgvalue.OID, args []expr, compute func(values []any) any) expr {
	return e.computed(result, args, func(values []any) any {
		if slices.ContainsFunc(values, func(v any) bool { return v == nil }) {
			return nil
		}
		return compute(values)
	})
}

// computed returns the value of a function of some arguments. That of constants is computed once, when it is first needed.
func (e *evaluation) computed(result pgvalue.OID, args []expr, compute func(values []any) any) expr {
	e.allocate(closureBytes)
	x := expr{typ: result}
	variables, unpack := e.arguments(args)
	call := func(values []schema.Value) schema.Value { return e.pack(compute(unpack(values))) }
	if len(variables) == 0 {
		value := sync.OnceValue(func() any { return compute(unpack(nil)) })
		packed := sync.OnceValue(func() schema.Value { return e.pack(value()) })
		x.value = value
		call = func([]schema.Value) schema.Value { return packed() }
	}
	x.plan = e.builder.Call(planType(result), &relational.ExternalCall{Args: variables, Func: func(values []schema.Value) (_ schema.Value, err error) {
		defer catch(&err)
		return call(values), nil
	}})
	return x
}

// arguments returns those of some arguments that operators must compute, as they are not constant. unpack takes their values and
// returns those of all arguments, which are valid until its next call.
func (e *evaluation) arguments(args []expr) (variables []plan.Expr, unpack func([]schema.Value) []any) {
	args = slices.Clone(args)
	isArray := make([]bool, len(args))
	for i, x := range args {
		isArray[i] = elementOf(x.typ) != 0
		if x.value == nil {
			variables = append(variables, x.plan)
		}
	}
	all := make([]any, len(args))
	return variables, func(values []schema.Value) []any {
		e.spend(len(args))
		for i, x := range args {
			if x.value != nil {
				all[i] = x.value()
				continue
			}
			all[i] = e.unpack(values[0], isArray[i])
			values = values[1:]
		}
		return all
	}
}
