package formula

import (
	"strings"
	"unicode/utf8"

	"github.com/musterdb/muster/query/ast"
)

// position is where a part first stands in a text, from 1, or 0.
func (f builder) position(text, part ast.Expr) ast.Expr {
	one, contains := f.number(1), f.binary(text, ast.OpContains, part)
	return f.choice(
		f.binary(f.binary(part, ast.OpEq, f.text("")), ast.OpAnd, f.isKnown(text)), one,
		contains, f.plus(f.call("length", f.call("split_part", text, part, one)), one),
		&ast.Unary{Op: ast.OpNot, X: contains, At: f.at}, f.number(0))
}

// left is the first n characters, or all but the last −n.
func (f builder) left(text, n ast.Expr) ast.Expr {
	if literalOf(n, ast.LitInt) == nil {
		zero := f.number(0)
		n = f.choice(f.binary(n, ast.OpLt, zero), f.call(StrictGreatest, f.plus(f.call("length", text), n), zero), n)
	}
	return f.call("substring", text, f.number(1), n)
}

// right is the last n characters, or all but the first −n.
func (f builder) right(text, n ast.Expr) ast.Expr {
	zero, length := f.number(0), f.call("length", text)
	if l := literalOf(n, ast.LitInt); l != nil && strings.Trim(l.Text, "0") != "" {
		return f.call("substring", text, f.negative(f.call(StrictLeast, n, length)))
	}
	skipped := f.choice(f.binary(n, ast.OpLt, zero), f.negative(n), f.call(StrictGreatest, f.minus(length, n), zero))
	return f.call("substring", text, f.plus(skipped, f.number(1)))
}

// joined is concat_ws. Each value that is not null gets the separator before it, and the first of these is cut off.
func (f builder) joined(args []ast.Expr) ast.Expr {
	if len(args) < 2 || literalOf(args[0], ast.LitText) == nil {
		return nil
	}
	separator := literalOf(args[0], ast.LitText)
	var parts []ast.Expr
	for _, x := range args[1:] {
		parts = append(parts, f.choice(f.isKnown(x), f.call("concat", separator, x)))
	}
	return f.call("substring", f.call("concat", parts...), f.number(utf8.RuneCountInString(separator.Text)+1))
}

// row is a text that is equal for equal values. Each value has its length before it, and a null a mark.
func (f builder) row(values []ast.Expr) ast.Expr {
	if len(values) < 2 {
		return nil
	}
	var parts []ast.Expr
	for _, x := range values {
		mark := f.choice(&ast.IsNull{X: x, At: f.at}, f.text("-"), f.text(":"))
		parts = append(parts, f.call("length", f.call("concat", x)), mark, x)
	}
	return f.call("concat", parts...)
}
