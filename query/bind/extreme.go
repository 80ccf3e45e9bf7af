package bind

import (
	"slices"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/formula"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/print"
)

// least and greatest ignore nulls. The functions of plans do not, so the binder fills the nulls of their arguments.

// strictExtremes has the functions whose plans the strict calls of formulas have.
var strictExtremes = map[string]string{formula.StrictLeast: "least", formula.StrictGreatest: "greatest"}

// extreme binds least and greatest. Each nullable argument is coalesced with a non-null one, or else with the first that is known.
func (b *binder) extreme(x *ast.Call, args []operand) (plan.Expr, error) {
	e, err := b.musterCall(x, args)
	if err != nil {
		return nil, err
	}
	out := e.(*plan.Call)
	own := b.sqlType(out)
	fallbacks := slices.Clone(out.Args)
	if i := slices.IndexFunc(out.Args, b.neverNull); i >= 0 {
		fallbacks = fallbacks[i : i+1]
	}
	if err := b.size.countCopies(x.At, len(args)-1, fallbacks...); err != nil {
		return nil, err
	}
	for i, arg := range out.Args {
		others := slices.DeleteFunc(slices.Clone(fallbacks), func(other plan.Expr) bool { return other == arg })
		if b.neverNull(arg) || len(others) == 0 {
			continue
		}
		filled := callOf(plan.FnCoalesce, out.T, append([]plan.Expr{arg}, others...)...)
		b.keys.propagate(filled, b.scope.group)
		out.Args[i] = trackDay(b, x, filled)
	}
	b.noteType(out, own)
	return out, nil
}

// strictExtreme binds formula.StrictLeast and formula.StrictGreatest.
func (b *binder) strictExtreme(x *ast.Call) (plan.Expr, error) {
	args, err := b.operands(x.Args)
	if err != nil {
		return nil, err
	}
	return b.musterCall(renamed(x, strictExtremes[x.Fn.Name]), args)
}

// IsExtreme reports whether an expression is a call of least or greatest.
func IsExtreme(x ast.Expr) bool {
	call := ast.CallOf(x, "least", "greatest")
	return call != nil && len(call.Args) > 0
}

// NullableOperands returns the values that a call of least or greatest compares, also in the calls of these that are its arguments.
// It leaves out those whose text shows that they are never null.
func NullableOperands(x ast.Expr) (operands []ast.Expr) {
	for _, arg := range x.(*ast.Call).Args {
		if IsExtreme(ast.Bare(arg)) {
			operands = append(operands, NullableOperands(ast.Bare(arg))...)
		} else if !isNeverNull(arg) {
			operands = append(operands, arg)
		}
	}
	return operands
}

func isNeverNull(x ast.Expr) bool {
	switch x := ast.Bare(x).(type) {
	case *ast.Literal:
		return x.Kind != ast.LitNull
	case *ast.Unary:
		return x.Op == ast.OpNeg && isNeverNull(x.X)
	case *ast.Call:
		return x.Fn.Name == "now" || x.Fn.Name == "today" || x.Fn.Name == "coalesce" && slices.ContainsFunc(x.Args, isNeverNull)
	}
	return false
}

// GuardedExtreme returns the call in CASE WHEN a IS NOT NULL AND b IS NOT NULL THEN greatest(a, b) END, or nil for any other CASE.
// The condition must test exactly the NullableOperands, in their order.
func GuardedExtreme(x *ast.Case) *ast.Call {
	if len(x.Whens) != 1 || x.Else != nil || !IsExtreme(x.Whens[0].Then) {
		return nil
	}
	tests := []ast.Expr{x.Whens[0].Cond}
	if and, ok := tests[0].(*ast.Binary); ok && and.Op == ast.OpAnd {
		tests = chained(and, nil)
		slices.Reverse(tests)
	}
	isTestOf := func(x, operand ast.Expr) bool {
		test, ok := x.(*ast.IsNull)
		return ok && test.Not && print.Expr(ast.Bare(test.X)) == print.Expr(ast.Bare(operand))
	}
	if !slices.EqualFunc(tests, NullableOperands(x.Whens[0].Then), isTestOf) {
		return nil
	}
	return x.Whens[0].Then.(*ast.Call)
}

// asStrictExtreme returns the strict call that a CASE stands for, or nil. That computes each operand once, and is the plan that live
// segments of data format 18 have had for such a call.
func (b *binder) asStrictExtreme(x *ast.Case) ast.Expr {
	// A stored form needs all nodes of the tree to be bound, and a term of GROUP BY is recognised by its syntax.
	if b.rewrites != nil || b.postgres() || b.scope.group != nil && b.scope.group.eventGroup == nil {
		return nil
	}
	if call := GuardedExtreme(x); call != nil {
		return strictCall(call)
	}
	return nil
}

func strictCall(x *ast.Call) ast.Expr {
	out := renamed(x, formula.StrictLeast)
	if x.Fn.Name == "greatest" {
		out.Fn.Name = formula.StrictGreatest
	}
	out.Args = slices.Clone(x.Args)
	for i, arg := range out.Args {
		if IsExtreme(ast.Bare(arg)) {
			out.Args[i] = strictCall(ast.Bare(arg).(*ast.Call))
		}
	}
	return out
}
