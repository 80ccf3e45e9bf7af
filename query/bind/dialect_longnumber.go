package bind

import (
	"math/big"
	"slices"
	"strings"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/typing"
	"github.com/musterdb/muster/storage/schema"
)

// PostgreSQL's numerics have any number of digits, and a quotient of Python's Decimals has 28. No constant of a plan holds such a long
// number, and to cut it would change comparisons. It has a value where it is cast or assigned to a type: it is then rounded once, exactly.

// FitLongNumbers returns x with the long numbers that it may yield as literals of a type. It is x itself if there are none.
func FitLongNumbers(x ast.Expr, to schema.Type) ast.Expr {
	if !to.Numeric() {
		return x
	}
	switch bare := ast.Bare(x).(type) {
	case *ast.Case:
		out := *bare
		out.Else = FitLongNumbers(bare.Else, to)
		out.Whens = slices.Clone(bare.Whens)
		for i := range out.Whens {
			out.Whens[i].Then = FitLongNumbers(bare.Whens[i].Then, to)
		}
		if out.Else != bare.Else || !slices.Equal(out.Whens, bare.Whens) {
			return &out
		}
	case *ast.Call:
		if bare.Fn.Name != "coalesce" {
			return x
		}
		out := *bare
		out.Args = nil
		for _, arg := range bare.Args {
			out.Args = append(out.Args, FitLongNumbers(arg, to))
		}
		if !slices.Equal(out.Args, bare.Args) {
			return &out
		}
	default:
		if n := longNumber(bare); n != nil {
			return roundedLiteral(n, to, x.Span())
		}
	}
	return x
}

// longNumber returns the value of a long number, which may have quotes, a sign and a cast to numeric. It is nil for anything else.
func longNumber(x ast.Expr) *big.Rat {
	const maxBytes = 1000
	switch x := ast.Bare(x).(type) {
	case *ast.Literal:
		isNumber := x.Kind == ast.LitInt || x.Kind == ast.LitDecimal || x.Kind == ast.LitText
		if !isNumber || len(x.Text) <= schema.MaxScale || len(x.Text) > maxBytes || !typing.IsNumber(x.Text) {
			return nil
		}
		digits := strings.TrimLeft(x.Text, "+-")
		if _, err := typing.Literal(&ast.Literal{Kind: numberKind(digits), Text: digits}, ""); err == nil || numberKind(digits) == ast.LitFloat {
			return nil
		}
		n, _ := new(big.Rat).SetString(x.Text)
		return n
	case *ast.Unary:
		if n := longNumber(x.X); n != nil && x.Op == ast.OpNeg {
			return n.Neg(n)
		}
	case *ast.TryCast:
		if x.Type.Name == "DECIMAL" && len(x.Type.Args) == 0 {
			return longNumber(x.X)
		}
	}
	return nil
}

// roundedLiteral returns the literal of a numeric type that is nearest to n. Halves go away from zero.
func roundedLiteral(n *big.Rat, to schema.Type, at ast.Span) ast.Expr {
	text := n.FloatString(int(to.Scale))
	if to.Kind == schema.KindFloat {
		const bits = 53
		text = new(big.Float).SetPrec(bits).SetRat(n).Text('e', -1)
	}
	return signed(&ast.Literal{Kind: numberKind(text), Text: text, At: at})
}

// withFittingOperand returns a cast of the dialect postgresql whose operand has no long numbers, as far as its type tells how to round.
func withFittingOperand(x *ast.TryCast) *ast.TryCast {
	var to schema.Type
	switch x.Type.Name {
	case ast.TypeInt2, ast.TypeInt4, "INT":
		to.Kind = schema.KindInt
	case ast.TypeReal, "FLOAT":
		to.Kind = schema.KindFloat
	case "DECIMAL":
		if len(x.Type.Args) > 0 {
			to, _ = typing.TypeOf(x.Type) // the cast reports a wrong scale
		}
	}
	fitting := FitLongNumbers(x.X, to)
	if fitting == x.X {
		return x
	}
	out := *x
	out.X = fitting
	return &out
}
