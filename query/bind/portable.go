package bind

import (
	"maps"
	"slices"
	"strings"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/formula"
	"github.com/musterdb/muster/query/lex"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/print"
	"github.com/musterdb/muster/storage/schema"
)

// A stored text has Muster's meaning. An expression of the dialect postgresql is therefore stored in a portable form, which means the
// same in both: div(age, 10) for age / 10. The rewrites here only propose that form. It is accepted if each dialect binds it to the
// plan of the original (portable_plan.go), so a missing rewrite leads to a refusal, and not to other contacts.

// PortableForm is an expression that has one meaning in both dialects.
type PortableForm struct {
	Tree ast.Expr // in Muster's dialect, with the parameters of the original; each node has the span of the whole original
	Text string   // its stored form, with quotes around columns that have capitals
}

// Portable converts a value of a contact that was parsed in the dialect postgresql, and is meant in opt.Zone. ok is false if the value
// is invalid, or has no portable form.
func Portable(x ast.Expr, sch *schema.Schema, opt Options) (form PortableForm, ok bool) {
	flat, err := Flatten(&ast.Count{Where: x}, sch)
	if err != nil {
		return form, false
	}
	theirs := normaliser{sch: sch, opt: opt}
	theirs.opt.Dialect = ast.PostgreSQL
	ours := normaliser{sch: sch, opt: opt}
	ours.opt.Dialect = ast.Muster
	ours.opt.Zone = nil

	asked, err := theirs.bind(flat.(*ast.Count).Where)
	if err != nil || asked.followsWallClock || hasLocalTime(x) {
		return form, false
	}
	proposed := asked.apply()
	if !fitsDefinition(proposed) {
		return form, false
	}
	form.Tree, err = parse.ConditionAt(print.Expr(proposed), x.Span())
	if err != nil {
		return form, false
	}
	stored, err := Inline(form.Tree, sch, ours.opt)
	if err != nil {
		return form, false
	}
	form.Text = withQuotedCapitals(print.Expr(stored))
	meaning, ok := asked.meaning()
	return form, ok && ours.bindsTo(form.Text, meaning) && theirs.bindsTo(form.Text, meaning)
}

// MayBeConverted reports whether one node of a stored text may get another meaning if the text is saved in the dialect postgresql.
func MayBeConverted(x ast.Expr) bool {
	op, isOperator := x.(*ast.Binary)
	if !isOperator {
		return ast.CallOf(x, "least", "greatest", "regexp_replace", "stddev") != nil
	}
	right, isLiteral := op.Y.(*ast.Literal)
	switch {
	case isLike(op):
		return !isLiteral || strings.Contains(right.Text, `\`)
	case op.Op == ast.OpDiv:
		return !isLiteral || right.Kind == ast.LitInt
	}
	return formula.IsDifference(op)
}

// hasLocalTime reports whether x computes a timestamp without time zone. One of now() is folded, so equal plans would hold only today.
func hasLocalTime(x ast.Expr) (found bool) {
	ast.Walk(x, func(x ast.Expr) bool {
		cast, isCast := x.(*ast.TryCast)
		isLocal := isCast && cast.Type.Name == ast.TypeLocalTimestamp && !isWrittenOut(cast.X)
		found = found || isLocal || ast.CallOf(x, "timezone") != nil
		return !found
	})
	return found
}

// fitsDefinition bounds the text of a tree in which rewrites have repeated operands.
func fitsDefinition(x ast.Expr) bool {
	left := schema.MaxSegmentText
	ast.Walk(x, func(x ast.Expr) bool {
		left--
		if l, ok := x.(*ast.Literal); ok {
			left -= len(l.Text)
		}
		return left >= 0
	})
	return left >= 0
}

// withQuotedCapitals keeps the dialect postgresql from folding the columns of a printed expression.
func withQuotedCapitals(text string) string {
	x, err := parse.Condition(text)
	if err != nil {
		return text
	}
	byStart := map[int]ast.Ident{}
	ast.Walk(x, func(x ast.Expr) bool {
		if name, ok := x.(*ast.Name); ok {
			for _, part := range name.Parts {
				byStart[part.At.Start] = part
			}
		}
		return true
	})
	var out strings.Builder
	done := 0
	for _, start := range slices.Sorted(maps.Keys(byStart)) {
		if part := byStart[start]; start >= done && part.Name != strings.ToLower(part.Name) {
			out.WriteString(text[done:start])
			out.WriteString(lex.Quote(part.Name, '"'))
			done = part.At.End
		}
	}
	return out.String() + text[done:]
}

// notePortable notes how to write a node that has been bound with PostgreSQL's meaning.
func notePortable[T ast.Expr](b *binder, x T, portable func(T) ast.Expr) {
	if b.rewrites != nil && b.postgres() {
		b.rewrites.noteCast(x, func(edited ast.Expr) ast.Expr { return portable(edited.(T)) })
	}
}

// noteInterval notes an interval whose sum with a time differs between the dialects only around a change of the clocks.
func noteInterval(b *binder, when plan.Expr, length interval) {
	if b.rewrites == nil || b.zone.Fixed() {
		return
	}
	movesDay := when.Type().Kind == schema.KindDate && isZero(length.ms)
	movesInstant := !b.isLocal(when) && isZero(length.months) && isZero(length.days)
	if !movesDay && !movesInstant {
		b.rewrites.followsWallClock = true
	}
}

func portableQuotient(x *ast.Binary) ast.Expr { return callSyntax("div", x.Span(), x.X, x.Y) }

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

// noteCutDate notes a text with a time of day that has become a DATE.
func noteCutDate(b *binder, text ast.Expr, day int64) {
	if literal, ok := text.(*ast.Literal); ok {
		notePortable(b, literal, func(x *ast.Literal) ast.Expr { return literalOf(schema.Value{Kind: schema.KindDate, I: day}, x.At) })
	}
}

// noteExtreme notes the plan of postgresExtreme for least or greatest.
func noteExtreme(b *binder, x *ast.Call, args []plan.Expr) {
	neverNull := make([]bool, len(args))
	for i, arg := range args {
		neverNull[i] = b.neverNull(arg)
	}
	notePortable(b, x, func(x *ast.Call) ast.Expr {
		if !fitsDefinition(x) { // Portable refuses it, and coalesceSyntax must not print it
			return x
		}
		fallbacks := x.Args
		if i := slices.Index(neverNull, true); i >= 0 {
			fallbacks = x.Args[i : i+1]
		}
		filled := slices.Clone(x.Args)
		for i := range filled {
			if !neverNull[i] {
				filled[i] = coalesceSyntax(slices.Concat(x.Args[i:i+1], fallbacks), x.At)
			}
		}
		return callSyntax(x.Fn.Name, x.At, filled...)
	})
}

// coalesceSyntax returns a flat coalesce without repeated values, so that converting it again changes nothing.
func coalesceSyntax(values []ast.Expr, at ast.Span) ast.Expr {
	values = distinctBy(alternatives(values), print.Expr)
	if len(values) == 1 {
		return values[0]
	}
	return callSyntax("coalesce", at, values...)
}

// alternatives replaces each coalesce among some values by its arguments.
func alternatives(values []ast.Expr) (flat []ast.Expr) {
	for _, x := range values {
		if inner := ast.CallOf(ast.Bare(x), "coalesce"); inner != nil {
			flat = append(flat, alternatives(inner.Args)...)
		} else {
			flat = append(flat, x)
		}
	}
	return flat
}

func callSyntax(name string, at ast.Span, args ...ast.Expr) ast.Expr {
	call := &ast.Call{Fn: ast.Ident{Name: name, At: at}, At: at}
	for _, arg := range args {
		call.Args = append(call.Args, ast.Bare(arg))
	}
	return call
}

func textSyntax(text string, at ast.Span) ast.Expr {
	return &ast.Literal{Kind: ast.LitText, Text: text, At: at}
}
