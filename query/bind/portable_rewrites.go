package bind

import (
	"strings"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// This file has the rewrites of Portable. Each must keep the value that its node has in the dialect postgresql.

// notePortable notes how to write a node that has been bound with PostgreSQL's meaning.
func notePortable[T ast.Expr](b *binder, x T, portable func(T) ast.Expr) {
	if b.rewrites != nil && b.postgres() {
		b.rewrites.converts = true
		b.rewrites.noteCast(x, func(edited ast.Expr) ast.Expr { return portable(edited.(T)) })
	}
}

func portableQuotient(x *ast.Binary) ast.Expr { return callSyntax("div", x.Span(), x.X, x.Y) }

// noteFloat notes an operand of a division that is an INT in Muster's dialect and a FLOAT in PostgreSQL's, such as floor of an INT.
func noteFloat(b *binder, o operand) {
	_, isCall := ast.Bare(o.X).(*ast.Call)
	if cast, ok := o.E.(*plan.Cast); ok && isCall && cast.T == floatType && cast.X.Type() == intType {
		notePortable(b, o.X, func(x ast.Expr) ast.Expr { return castSyntax(x, "FLOAT") })
	}
}

func portableDays(x *ast.Binary) ast.Expr {
	return callSyntax("datediff", x.Span(), textSyntax("day", x.Span()), x.Y, x.X)
}

func portablePattern(x ast.Expr) ast.Expr {
	return callSyntax("like_escape", x.Span(), x, textSyntax(`\`, x.Span()))
}

// portableReplace adds empty flags, with which both dialects replace the first match.
func portableReplace(x *ast.Call) ast.Expr {
	return callSyntax(x.Fn.Name, x.At, x.Args[0], x.Args[1], x.Args[2], textSyntax("", x.At))
}

func portableTrim(x *ast.Call) ast.Expr {
	return callSyntax(x.Fn.Name, x.At, x.Args[0], textSyntax(" ", x.At))
}

// noteRegexp notes a pattern that postgresRegexp has given another meaning. That of a named value may change, so it is left alone.
func noteRegexp(b *binder, pattern ast.Expr, written, translated string) {
	if b.rewrites == nil || !isWrittenOut(pattern) || normalRegexp(written) == normalRegexp(translated) {
		return
	}
	if short := strings.TrimPrefix(translated, dotMatchesNewline); normalRegexp(short) == normalRegexp(translated) {
		translated = short
	}
	notePortable(b, pattern, func(x ast.Expr) ast.Expr { return textSyntax(translated, x.Span()) })
}

// noteText notes a value that becomes a text, if the dialects spell it differently.
func noteText(b *binder, o operand) {
	if kind := o.E.Type().Kind; kind == schema.KindFloat || kind == schema.KindTimestamp {
		notePortable(b, o.X, func(x ast.Expr) ast.Expr { return callSyntax("textcat", x.Span(), x, textSyntax("", x.Span())) })
	}
}

// portableInitial returns a BOOL as t or f.
func portableInitial(x ast.Expr) ast.Expr {
	one := intSyntax(1, x.Span())
	return callSyntax("substring", x.Span(), castSyntax(x, "TEXT"), one, one)
}

// portableRound rounds a FLOAT half to even. With a second argument, round goes away from zero in both dialects.
func portableRound(x ast.Expr) ast.Expr {
	at := x.Span()
	binary := func(l ast.Expr, op ast.Op, r ast.Expr) ast.Expr { return &ast.Binary{Op: op, X: l, Y: r, OpAt: at} }
	round := func(x ast.Expr) ast.Expr { return callSyntax("round", at, x, intSyntax(0, at)) }
	two := intSyntax(2, at)
	distance := callSyntax("abs", at, binary(x, ast.OpSub, round(x)))
	isHalf := binary(distance, ast.OpEq, &ast.Literal{Kind: ast.LitDecimal, Text: "0.5", At: at})
	even := binary(two, ast.OpMul, round(binary(x, ast.OpDiv, two)))
	return &ast.Case{Whens: []ast.When{{Cond: isHalf, Then: even}}, Else: round(x), At: at}
}

// portableInteger returns the cast of a FLOAT to an integer. TRY_CAST has one meaning.
func portableInteger(x *ast.TryCast) ast.Expr {
	out := castAs(x, "INT")
	out.Strict = false
	out.X = portableRound(x.X)
	return out
}

// noteCutDate notes a text with a time of day that has become a DATE.
func noteCutDate(b *binder, text ast.Expr, day int64) {
	if literal, ok := text.(*ast.Literal); ok {
		notePortable(b, literal, func(x *ast.Literal) ast.Expr { return literalOf(schema.Value{Kind: schema.KindDate, I: day}, x.At) })
	}
}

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
