package bind

import (
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/names"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// CAST, concat and || write a value as SQL does. TRY_CAST is Muster's own, and writes it as an answer in JSON or CSV has it (asText).

// inMapping reports whether the mapping of a file or a source is being bound. Its results are compared with what it stored earlier, so
// its casts and its trim never change: they are TRY_CAST's, and remove all white space.
func (b *binder) inMapping() bool { return b.scope.Kind == names.OfFile }

// sqlText returns the TEXT that CAST and concat make of a value in Muster's dialect.
func (b *binder) sqlText(o operand) (plan.Expr, error) {
	b.toDayCount(&o)
	if err := b.refuseMidnightDay(o); err != nil {
		return nil, err
	}
	if b.inMapping() {
		return b.asText(o.E), nil
	}
	o.E = b.withRoundedDecimals(o.E)
	switch kind := o.E.Type().Kind; {
	case kind == schema.KindTimestamp, kind == schema.KindFloat:
		return b.postgresText(o)
	case kind == schema.KindDecimal && ast.CallOf(ast.Bare(o.X), "round") != nil: // which leaves a value that has fewer decimals as it is
		return b.asText(withAllDecimals(o.E)), nil
	case kind == schema.KindDuration && b.refusesAmbiguity():
		what := phrase.Expr(ast.Bare(o.X))
		return nil, diag.New(diag.Invalid, o.X.Span(), "Muster writes a duration as 90m, and other databases as 01:30:00").
			WithHint("write TRY_CAST(%s AS TEXT) for 90m, or epoch(%[1]s) for its seconds", what)
	}
	return b.asText(o.E), nil
}

// spaces are Unicode's space separators, which trim removes. They include the no-break space, and neither tabs nor line breaks.
const spaces = " \u00a0\u1680\u2000\u2001\u2002\u2003\u2004\u2005\u2006\u2007\u2008\u2009\u200a\u202f\u205f\u3000"

// OuterWhiteSpace is a regular expression for the white space of any kind at the ends of a text.
const OuterWhiteSpace = `^[\pZ\t-\r\x85]+|[\pZ\t-\r\x85]+$`

// WithoutOuterWhiteSpace returns a call that removes OuterWhiteSpace. It is as fast as trim.
func WithoutOuterWhiteSpace(text ast.Expr) ast.Expr {
	at := text.Span()
	return callSyntax("regexp_replace", at, text, textSyntax(OuterWhiteSpace, at), textSyntax("", at), textSyntax("g", at))
}

// asTrim returns the plan of WithoutOuterWhiteSpace for a call of plan.FnRegexpReplace that does the same, and else the call.
func asTrim(replace *plan.Call) plan.Expr {
	if replace.Args[1].(*plan.Const).Value.S != OuterWhiteSpace || replace.Args[2].(*plan.Const).Value.S != "" {
		return replace
	}
	return callOf(plan.FnTrim, textType, replace.Args[0])
}
