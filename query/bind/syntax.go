package bind

import "github.com/musterdb/muster/query/ast"

// This file builds the syntax that the binder puts into a tree.

func callSyntax(name string, at ast.Span, args ...ast.Expr) ast.Expr {
	call := &ast.Call{Fn: ast.Ident{Name: name, At: at}, At: at}
	for _, arg := range args {
		call.Args = append(call.Args, ast.Bare(arg))
	}
	return call
}

func intSyntax(n int64, at ast.Span) ast.Expr { return literalOf(intConst(n).Value, at) }

func textSyntax(text string, at ast.Span) ast.Expr {
	return &ast.Literal{Kind: ast.LitText, Text: text, At: at}
}
