package english

import (
	"strings"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/print"
)

// whom writes a condition as it stands behind "contacts": whose age is 30, and who did purchase.
func (w *writer) whom(x ast.Expr) string {
	pronoun, rest := w.relativeClause(x)
	return strings.TrimPrefix(pronoun+" "+rest, " ")
}

// relativeClause has no pronoun for a chain of AND or OR, whose terms have their own.
func (w *writer) relativeClause(x ast.Expr) (pronoun, rest string) {
	if w.depth++; w.depth > maxDepth {
		return "for whom", print.Expr(x)
	}
	defer func() { w.depth-- }()
	x = withoutNot(x)
	if text, ok := w.lenientFlag(x); ok {
		return "whose", text
	}
	if b, ok := x.(*ast.Binary); ok && joins(b) {
		return "", w.relativeClauses(b)
	}
	text, about := w.clause(x), x
	if not, ok := x.(*ast.Unary); ok && not.Op == ast.OpNot {
		about = ast.Bare(not.X)
	}
	// The kind of the subject decides, because a name may begin with any word.
	switch subject := subjectOf(about).(type) {
	case nil:
		if rest, ok := strings.CutPrefix(text, "they "); ok {
			return "who", rest
		}
		if rest, ok := strings.CutPrefix(text, "their "); ok {
			return "whose", rest
		}
	case *ast.Name:
		if !strings.HasPrefix(text, notTrue) {
			return "whose", text
		}
	case *ast.Aggregate:
		if rest, ok := strings.CutPrefix(text, "the "); ok && len(subject.Pick) == 0 {
			return "whose", rest
		}
	}
	return "for whom", text
}

// subjectOf returns the value that a test begins with, or nil if the condition is about the contacts themselves.
func subjectOf(x ast.Expr) ast.Expr {
	switch x := x.(type) {
	case *ast.Name:
		return x
	case *ast.Binary:
		if _, isShare := randomShare(x); !isShare {
			return x.X
		}
	case *ast.Between:
		return x.X
	case *ast.In:
		return x.X
	case *ast.IsNull:
		return x.X
	case *ast.IsDistinct:
		return x.X
	case *ast.Has:
		return x.X
	case *ast.InWindow:
		if day, ok := anniversaryOf(x.X); ok {
			return day
		}
		return x.X
	}
	return nil
}

func (w *writer) relativeClauses(x *ast.Binary) string {
	var out strings.Builder
	terms, before := termsOf(x), ""
	for i, term := range terms {
		pronoun, rest := w.relativeClause(term)
		// Between alternatives the word is repeated, so that nobody reads an "and" into the commas.
		switch {
		case i == 0:
		case x.Op == ast.OpOr:
			out.WriteString(", or ")
		case i == len(terms)-1:
			out.WriteString(", and ")
		default:
			out.WriteString(", ")
		}
		switch {
		case pronoun == "":
			out.WriteString("(" + rest + ")")
		case pronoun == "who" && before == "who":
			out.WriteString(rest)
		default:
			out.WriteString(pronoun + " " + rest)
		}
		before = pronoun
	}
	return out.String()
}

var opposites = map[ast.Op]ast.Op{
	ast.OpEq: ast.OpNe, ast.OpNe: ast.OpEq, ast.OpLt: ast.OpGe, ast.OpGe: ast.OpLt, ast.OpGt: ast.OpLe, ast.OpLe: ast.OpGt,
}

// withoutNot returns what says the same as NOT x without the NOT, if there is such a thing: NOT a < 1 is a >= 1. Each of these
// is unknown exactly where the other is. It returns any other condition as it is.
func withoutNot(x ast.Expr) ast.Expr {
	x = ast.Bare(x)
	not, ok := x.(*ast.Unary)
	if !ok || not.Op != ast.OpNot {
		return x
	}
	switch y := ast.Bare(not.X).(type) {
	case *ast.Binary:
		if op, ok := opposites[y.Op]; ok {
			return &ast.Binary{Op: op, X: y.X, Y: y.Y}
		}
		if y.Op == ast.OpOr {
			return noneOf(termsOf(y))
		}
		if negated[y.Op] != "" {
			return &ast.Binary{Op: y.Op, Not: !y.Not, X: y.X, Y: y.Y}
		}
	case *ast.Between:
		return &ast.Between{Not: !y.Not, X: y.X, Lo: y.Lo, Hi: y.Hi}
	case *ast.In:
		return &ast.In{Not: !y.Not, X: y.X, Values: y.Values, List: y.List}
	case *ast.IsNull:
		return &ast.IsNull{Not: !y.Not, X: y.X}
	case *ast.Did:
		// With these, DID NOT means something else than NOT DID, or cannot be written.
		if y.Freq == nil && y.Without == nil && (y.Window == nil || y.Window.Kind != ast.WinEachOf) {
			return &ast.Did{Not: !y.Not && !y.Never, Sel: y.Sel, Window: y.Window}
		}
	}
	return x
}

func noneOf(terms []ast.Expr) ast.Expr {
	var all ast.Expr = &ast.Unary{Op: ast.OpNot, X: terms[0]}
	for _, term := range terms[1:] {
		all = &ast.Binary{Op: ast.OpAnd, X: all, Y: &ast.Unary{Op: ast.OpNot, X: term}}
	}
	return all
}
