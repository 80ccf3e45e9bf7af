// Package formula defines the functions that are computed from others, such as week(x), left(x, n) and count_if(x). Most are other
// databases' words for what Muster can say.
//
// The parser leaves such a call in the tree, so it is printed, stored and explained as it was written. The binder asks Of for its
// formula and binds that in its place, and so plans, and the nodes that run them, know none of these functions. plan.Functions has their
// names and the types of their arguments.
//
// A formula shares the nodes of the call's arguments, maybe several times. All its other nodes have the span of the call. A stored
// segment is bound anew from its text, so the value of a formula must never change once it is released.
package formula

import (
	"strconv"

	"github.com/musterdb/muster/query/ast"
)

// Row is the name of the call that (a, b) is in count(DISTINCT (a, b)). It cannot be written as a call.
const Row = "row"

// StrictLeast and StrictGreatest are least and greatest that are null if an argument is. They cannot be written as calls.
const (
	StrictLeast    = "strict least"
	StrictGreatest = "strict greatest"
)

// Of returns the formula of a call, a window function or a cast. It is nil for what has none, also with these arguments.
func Of(x ast.Expr) ast.Expr {
	switch x := x.(type) {
	case *ast.Call:
		return builder{x.At}.ofCall(x)
	case *ast.Over:
		return builder{x.At}.ofWindow(x, false)
	case *ast.TryCast:
		if x.Type.Name != ast.TypeVarchar || len(x.Type.Args) != 1 {
			return nil
		}
		f := builder{x.At}
		whole := &ast.TryCast{Strict: x.Strict, X: x.X, Type: ast.TypeName{Name: "TEXT", At: x.Type.At}, At: x.At}
		return f.call("substring", whole, f.number(1), f.number(x.Type.Args[0]))
	}
	return nil
}

// OfPostgreSQL is Of in the dialect postgresql. It has only the formulas that are right by the rules of that dialect.
func OfPostgreSQL(x ast.Expr) ast.Expr {
	switch x := x.(type) {
	case *ast.Over:
		return builder{x.At}.ofWindow(x, true)
	case *ast.TryCast:
		if !x.Strict { // which is Muster's own
			return Of(x)
		}
	case *ast.Call:
		switch x.Fn.Name {
		case "percentile_cont", "percentile_disc":
			return builder{x.At}.percentile(x, true)
		case "bool_or", "bool_and", "date", "var_pop", "starts_with", "regexp_like", "array_length", "to_timestamp", "concat_ws", Row,
			"if", "count_if", "approx_count_distinct", "date_add", "date_sub":
			return Of(x)
		}
	}
	return nil
}

// PlainAggregate returns the formula of a function that is count, min or max of something, and nil for all else.
func PlainAggregate(x ast.Expr) ast.Expr {
	name := ""
	switch x := x.(type) {
	case *ast.Call:
		name = x.Fn.Name
	case *ast.Over:
		name = x.Fn.Name
	}
	if name == "bool_or" || name == "bool_and" || name == "count_if" || name == "approx_count_distinct" {
		return Of(x)
	}
	return nil
}

// Walk calls visit for the nodes that the formula of a call has beside its arguments, if it has a formula.
func Walk(x *ast.Call, visit func(ast.Expr)) {
	isArgument := map[ast.Expr]bool{}
	formula := Of(x)
	if formula != nil {
		for _, arg := range x.Operands() {
			isArgument[arg] = true
		}
	}
	ast.Walk(formula, func(x ast.Expr) bool {
		if !isArgument[x] {
			visit(x)
		}
		return !isArgument[x]
	})
}

func (f builder) ofCall(x *ast.Call) ast.Expr {
	switch name := x.Fn.Name; {
	case name == "percentile_cont", name == "percentile_disc", name == "quantile_cont", name == "quantile_disc":
		return f.percentile(x, false)
	case x.Distinct || len(x.Order) > 0:
	case name == "concat_ws":
		return f.joined(x.Args)
	case name == Row:
		return f.row(x.Args)
	case len(x.Args) == 1:
		return f.ofOne(name, x.Args[0])
	case len(x.Args) == 2:
		return f.ofTwo(name, x.Args[0], x.Args[1])
	case len(x.Args) == 3 && name == "if":
		return f.choice(x.Args...)
	case len(x.Args) == 3 && name == "datediff":
		return f.boundaries(Unit(x.Args[0]), x.Args[1], x.Args[2])
	case len(x.Args) == 4 && name == "width_bucket":
		return f.widthBucket(x.Args[0], x.Args[1], x.Args[2], x.Args[3])
	}
	return nil
}

func (f builder) ofOne(name string, x ast.Expr) ast.Expr {
	zero := f.number(0)
	switch name {
	case "count_if":
		return &ast.Filtered{X: &ast.Aggregate{Fn: f.ident("count"), Star: true, At: f.at}, Where: x, At: f.at}
	case "bool_or", "bool_and":
		return &ast.Aggregate{Fn: f.ident(extremes[name]), Arg: f.isTrue(x), At: f.at}
	case "approx_count_distinct":
		return (&ast.Aggregate{Fn: f.ident("count"), Distinct: true, At: f.at}).WithArgument(x)
	case "var_pop":
		return f.call("power", f.call("stddev_pop", x), f.number(2))
	case "trunc":
		return f.choice(f.binary(x, ast.OpLt, zero), f.call("ceil", x), f.call("floor", x))
	case "sign":
		return f.choice(f.binary(x, ast.OpGt, zero), f.number(1), f.binary(x, ast.OpLt, zero), f.number(-1), f.binary(x, ast.OpEq, zero), zero)
	case "date", "to_date":
		return f.date(x)
	case "quarter", "minute", "week":
		return f.timePart(name, x)
	case "dayofyear":
		return f.timePart("doy", x)
	case "dayname":
		return f.dayName(x)
	case "monthname":
		return f.monthName(x)
	}
	return nil
}

// extremes are the aggregates that those of truth values are.
var extremes = map[string]string{"bool_or": "max", "bool_and": "min"}

func (f builder) ofTwo(name string, x, y ast.Expr) ast.Expr {
	switch name {
	case "starts_with":
		return f.binary(x, ast.OpStartsWith, y)
	case "ends_with":
		return f.binary(x, ast.OpEndsWith, y)
	case "regexp_matches", "regexp_like":
		return f.binary(x, ast.OpMatches, y)
	case "list_contains":
		return &ast.Has{X: x, Values: []ast.Expr{y}, At: f.at}
	case "array_length":
		if dimension := literalOf(y, ast.LitInt); dimension != nil && dimension.Text == "1" {
			return f.call("nullif", f.call("size", x), f.number(0))
		}
		return nil
	case "instr":
		return f.position(x, y)
	case "left":
		return f.left(x, y)
	case "right":
		return f.right(x, y)
	}
	return f.ofTwoWithTime(name, x, y)
}

func (f builder) widthBucket(x, low, high, buckets ast.Expr) ast.Expr {
	before := f.call("floor", f.over(f.times(f.minus(x, low), buckets), f.minus(high, low)))
	within := f.call(StrictGreatest, f.number(0), f.call(StrictLeast, f.plus(buckets, f.number(1)), f.plus(before, f.number(1))))
	return f.choice(f.binary(low, ast.OpNe, high), within)
}

// ofWindow is Of a window function. With inFloats a part of the rows is a FLOAT.
func (f builder) ofWindow(x *ast.Over, inFloats bool) ast.Expr {
	window := func(name string, order []ast.OrderItem) ast.Expr {
		return &ast.Over{Fn: ast.Ident{Name: name, At: x.Fn.At}, Partition: x.Partition, Order: order, At: x.At}
	}
	var part, whole ast.Expr
	switch name := x.Fn.Name; {
	case extremes[name] != "" && len(x.Args) == 1:
		extreme := *x
		extreme.Fn.Name = extremes[name]
		extreme.Args = []ast.Expr{f.isTrue(x.Args[0])}
		return &extreme
	case name == "cume_dist" && len(x.Args) == 0:
		part = window("count", x.Order)
		whole = window("count", nil)
	case name == "percent_rank" && len(x.Args) == 0:
		part = f.minus(window("rank", x.Order), f.number(1))
		whole = f.call(StrictGreatest, f.minus(window("count", nil), f.number(1)), f.number(1))
	default:
		return nil
	}
	if inFloats {
		part = f.cast(part, "FLOAT")
	}
	return f.over(part, whole)
}

func literalOf(x ast.Expr, kind ast.LitKind) *ast.Literal {
	if l, ok := x.(*ast.Literal); ok && l.Kind == kind {
		return l
	}
	return nil
}

// builder makes the nodes of a formula.
type builder struct{ at ast.Span }

func (f builder) ident(name string) ast.Ident { return ast.Ident{Name: name, At: f.at} }

func (f builder) call(name string, args ...ast.Expr) ast.Expr {
	return &ast.Call{Fn: f.ident(name), Args: args, At: f.at}
}

func (f builder) number(n int) ast.Expr {
	if n < 0 {
		return f.negative(f.number(-n))
	}
	return &ast.Literal{Kind: ast.LitInt, Text: strconv.Itoa(n), At: f.at}
}

func (f builder) text(s string) ast.Expr { return &ast.Literal{Kind: ast.LitText, Text: s, At: f.at} }

func (f builder) duration(written string) ast.Expr {
	return &ast.Literal{Kind: ast.LitDuration, Text: written, At: f.at}
}

func (f builder) cast(x ast.Expr, to string) ast.Expr {
	return &ast.TryCast{Strict: true, X: x, Type: ast.TypeName{Name: to, At: f.at}, At: f.at}
}

func (f builder) negative(x ast.Expr) ast.Expr { return &ast.Unary{Op: ast.OpNeg, X: x, At: f.at} }

func (f builder) binary(x ast.Expr, op ast.Op, y ast.Expr) ast.Expr {
	return &ast.Binary{Op: op, X: x, Y: y, OpAt: f.at}
}

func (f builder) plus(x, y ast.Expr) ast.Expr  { return f.binary(x, ast.OpAdd, y) }
func (f builder) minus(x, y ast.Expr) ast.Expr { return f.binary(x, ast.OpSub, y) }
func (f builder) times(x, y ast.Expr) ast.Expr { return f.binary(x, ast.OpMul, y) }
func (f builder) over(x, y ast.Expr) ast.Expr  { return f.binary(x, ast.OpDiv, y) }

func (f builder) isTrue(x ast.Expr) ast.Expr {
	return &ast.Paren{X: f.binary(x, ast.OpEq, &ast.Literal{Kind: ast.LitBool, Text: "TRUE", At: f.at}), At: f.at}
}

func (f builder) isKnown(x ast.Expr) ast.Expr { return &ast.IsNull{X: x, Not: true, At: f.at} }

// choice is CASE. It takes conditions and their values in turns, and may take the value of ELSE at the end.
func (f builder) choice(parts ...ast.Expr) ast.Expr {
	choice := &ast.Case{At: f.at}
	for ; len(parts) > 1; parts = parts[2:] {
		choice.Whens = append(choice.Whens, ast.When{Cond: parts[0], Then: parts[1]})
	}
	if len(parts) == 1 {
		choice.Else = parts[0]
	}
	return choice
}
