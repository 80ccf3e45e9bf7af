package bind

import (
	"maps"
	"slices"
	"strings"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/formula"
	"github.com/musterdb/muster/query/lex"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/query/print"
	"github.com/musterdb/muster/storage/schema"
)

// A stored text has Muster's meaning. An expression of the dialect postgresql is therefore stored in a portable form, which has its
// meaning in Muster's dialect: div(age, 10) for age / 10. The binder notes the rewrites (portable_rewrites.go, portable_time.go). Then
// the plans of the two dialects are compared (portable_plan.go), so that a missing rewrite does not go unnoticed.

// PortableForm is an expression of the dialect postgresql in Muster's. The zero value says that no form was found.
type PortableForm struct {
	Tree ast.Expr // with the parameters that no rewrite has replaced; each node has the span of the whole original
	Text string   // its stored form, with quotes around columns that have capitals

	Converted bool // a difference of the dialects has been rewritten
	Verified  bool // the plans show that Muster's dialect gives Text the meaning of the original
	InBoth    bool // and so does the dialect postgresql
	Needless  bool // Muster's reading of the original has that meaning already; no other field is set then
}

// Portable converts a value of a contact that was parsed in the dialect postgresql, and is meant in opt.Zone. asMuster is nil, or the
// same words as Muster's dialect parses them. ok is false if the value is invalid.
func Portable(x, asMuster ast.Expr, sch *schema.Schema, opt Options) (form PortableForm, ok bool) {
	theirs := normaliser{sch: sch, opt: opt, comparing: true}
	theirs.opt.Dialect = ast.PostgreSQL
	ours := normaliser{sch: sch, opt: opt, comparing: true}
	ours.opt.Dialect = ast.Muster
	ours.opt.Zone = nil

	asked, err := theirs.bindUnnested(x)
	if err != nil {
		return form, false
	}
	meaning, ok := asked.meaning()
	if !ok || asked.hasUnconvertedTime {
		return form, true
	}
	// The clock is folded into constants, so plans that follow the wall clock may be equal only today.
	if asMuster != nil && !asked.followsWallClock && ours.meaningOf(asMuster) == meaning {
		return PortableForm{Needless: true}, true
	}
	proposed := asked.apply()
	if !fitsDefinition(proposed) {
		return form, true
	}
	tree, err := parse.ConditionAt(print.Expr(proposed), x.Span())
	if err != nil {
		return form, true
	}
	stored, err := Inline(tree, sch, ours.opt)
	if err != nil {
		return form, true
	}
	text := withQuotedCapitals(print.Expr(stored))
	own := ours.meaningOfText(text)
	if own == "" {
		return form, true
	}
	form = PortableForm{Tree: tree, Text: text, Converted: asked.converts}
	// A rewrite keeps the value, but not always the plan.
	form.Verified = own == meaning || own == theirs.meaningOf(proposed)
	form.InBoth = form.Verified && own == theirs.meaningOfText(text)
	return form, true
}

// MayBeConverted reports whether one node of a stored text may get another meaning if the text is saved in the dialect postgresql.
func MayBeConverted(x ast.Expr) bool {
	switch x := x.(type) {
	case *ast.TryCast:
		return x.Strict && x.Type.Name != "DATE"
	case *ast.Binary:
		return x.Op == ast.OpMatches || operatorMayBeConverted(x)
	}
	if call := ast.CallOf(x, "trim", "round"); call != nil {
		return len(call.Args) == 1
	}
	return ast.CallOf(x, "regexp_replace", "concat", "concat_ws") != nil
}

func operatorMayBeConverted(op *ast.Binary) bool {
	right, isLiteral := op.Y.(*ast.Literal)
	switch {
	case isLike(op):
		return !isLiteral || strings.Contains(right.Text, `\`)
	case op.Op == ast.OpDiv:
		return !isLiteral || right.Kind == ast.LitInt
	}
	return formula.IsDifference(op)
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
