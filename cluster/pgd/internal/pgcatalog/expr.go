package pgcatalog

import (
	"cmp"
	"slices"

	"github.com/musterdb/muster/cluster/pgd/internal/pgvalue"
	"github.com/musterdb/muster/query/diag"
)

// expr is a compiled expression. It reads the rows at which the sources of its scopes stand.
type expr struct {
	typ  pgvalue.OID
	eval func() any

	source *source // if it is nothing but a column
	column int
	param  int // its number, if it is nothing but a parameter whose type is open
}

func constant(t pgvalue.OID, v any) expr { return expr{typ: t, eval: func() any { return v }} }

func (x expr) holds() bool { return x.eval() == true }

// scope has the names of one SELECT, or those that a query's WITH gives.
type scope struct {
	outer   *scope
	named   map[string]*plan
	sources []*source

	lastRead   int  // the position of the last source that was named since this was set to 0
	correlated bool // something within reads a source outside

	aggregates []*aggregate
	windows    []*window
	current    *tuple // the row whose aggregates and window functions are read
}

// column finds a column in the innermost scope that has it.
func (e *evaluation) column(n *node, sc *scope) expr {
	for in := sc; in != nil; in = in.outer {
		for _, s := range in.sources {
			e.spend(1 + len(s.names))
			i, qualified := slices.Index(s.names, n.name), len(n.parts) > 1
			if qualified && n.parts[len(n.parts)-2] != s.alias || i < 0 && !qualified {
				continue
			}
			if i < 0 {
				return e.lack(n, "column", n.name)
			}
			for in.lastRead = max(in.lastRead, s.position); sc != in; sc = sc.outer {
				sc.correlated = true
			}
			return s.column(i)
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
	const closureBytes = 256 // operands that are shared are compiled for each use
	e.allocate(closureBytes)
	switch n.kind {
	case constantNode:
		return constant(n.typ, n.value)
	case paramNode:
		return e.param(n.value.(int))
	case nameNode:
		return e.column(n, sc)
	case castNode:
		return e.cast(n, e.expr(n.args[0], sc))
	case queryNode:
		return e.subselect(n, e.query(n.query, sc))
	case anyNode, allNode:
		return e.quantified(n, e.expr(n.args[0], sc), e.expr(n.args[1], sc))
	case starNode:
		unsupported(n.at, "* within an expression")
	}
	if n.over {
		return e.window(n, sc)
	}
	if _, ok := aggregates[n.name]; ok {
		return e.aggregate(n, sc)
	}
	return e.apply(n, e.exprs(n.args, sc))
}

func (e *evaluation) param(number int) expr {
	x := expr{typ: held(cmp.Or(e.paramTypes[number-1], untyped))}
	if x.typ == untyped {
		x.param = number
	}
	var value any
	if e.params != nil {
		value = e.fromClient(e.params[number-1], x.typ)
	}
	x.eval = func() any { return value }
	return x
}

// as returns an expression with values of another type.
func (e *evaluation) as(x expr, to pgvalue.OID) expr {
	if x.param > 0 && to != untyped && to != 0 {
		e.paramTypes[x.param-1] = forClients(to)
	}
	convert, eval := e.conversion(x.typ, to), x.eval
	if x.typ = to; convert == nil {
		return x
	}
	return expr{typ: to, eval: func() any {
		if v := eval(); v != nil {
			return convert(v)
		}
		return nil
	}}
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
	if (n.typ == 0 || n.typ == pgvalue.Numeric) && !e.tolerant || n.typ == pgvalue.Interval {
		unsupported(n.at, "the type "+n.name)
	}
	if n.typ == 0 { // such as the domains of information_schema
		return x
	}
	return e.as(x, held(n.typ))
}

func (e *evaluation) subselect(n *node, p *plan) expr {
	if n.name == "exists" {
		return expr{typ: boolean, eval: func() any { return p.table().size() > 0 }}
	}
	if len(p.types) != 1 {
		return e.lack(n, "column", "that stands for the subselect")
	}
	if n.name == "array" {
		return e.arrayOfRows(p)
	}
	return expr{typ: p.types[0], eval: func() any {
		switch t := p.table(); t.size() {
		case 0:
			return nil
		case 1:
			return t.cell(0, 0)
		}
		fail(diag.New(diag.Invalid, n.at, "the subselect has more than one row").WithHint("write LIMIT 1"))
		return nil
	}}
}

func (e *evaluation) arrayOfRows(p *plan) expr {
	var of *table
	var array []any
	first := e.asElement(expr{typ: p.types[0]})
	return expr{typ: arrayOf(first.typ), eval: func() any {
		if t := p.table(); t != of {
			of, array = t, e.newValues(t.size())
			for i := range array {
				if array[i] = t.cell(i, 0); array[i] != nil && first.typ == text {
					array[i] = e.textOf(array[i], p.types[0])
				}
			}
		}
		return array
	}}
}

// asElement turns an array into a text, for arrays have one dimension.
func (e *evaluation) asElement(x expr) expr {
	if x.typ.Type().Array == 0 {
		return e.as(x, text)
	}
	return x
}

// quantified compiles ANY and ALL.
func (e *evaluation) quantified(n *node, x, array expr) expr {
	element := elementOf(array.typ)
	if element == 0 || element == text && x.typ != untyped { // IN ('a', 'b') has texts that take the type of x
		element = e.asElement(x).typ
		array = e.as(array, arrayOf(element))
	}
	var current any
	test, decisive := e.apply(n, []expr{x, {typ: element, eval: func() any { return current }}}), n.kind == anyNode
	test = e.as(test, boolean)
	return expr{typ: boolean, eval: func() any {
		elements, known := array.eval().([]any)
		for _, current = range elements {
			got := test.eval()
			if got == decisive {
				return decisive
			}
			known = known && got != nil
		}
		if !known {
			return nil
		}
		return !decisive
	}}
}

// apply compiles a call of a function or an operator.
func (e *evaluation) apply(n *node, args []expr) expr {
	x, known := e.operator(n, args)
	if !known {
		x = e.function(n, args)
	}
	eval, steps := x.eval, 1+len(args)
	return expr{typ: x.typ, eval: func() any {
		e.spend(steps)
		return eval()
	}}
}

// strict returns an expression that is null if one of its arguments is.
func strict(result pgvalue.OID, args []expr, compute func(values []any) any) expr {
	values := make([]any, len(args))
	return expr{typ: result, eval: func() any {
		for i, arg := range args {
			if values[i] = arg.eval(); values[i] == nil {
				return nil
			}
		}
		return compute(values)
	}}
}

func (e *evaluation) evalAll(all []expr) []any {
	values := e.newValues(len(all))
	for i, x := range all {
		values[i] = x.eval()
	}
	return values
}
