package parse

import (
	"strings"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/lex"
	"github.com/musterdb/muster/storage/schema"
)

// The trees of the productions in grammar_sql.go, which say the same in Muster's own words.

func (r *sqlJunctionRule) tree(first ast.Expr) ast.Expr {
	left := joinTerms(ast.OpAnd, first, r.And)
	for _, right := range r.Or {
		left = &ast.Binary{Op: ast.OpOr, X: bracketedAnd(left), Y: bracketedAnd(right.value), OpAt: right.operator}
	}
	return left
}

func (r *sqlConjunctionRule) tree() ast.Expr { return joinTerms(ast.OpAnd, r.First.value, r.And) }

func bracketedAnd(x ast.Expr) ast.Expr {
	if b, ok := x.(*ast.Binary); ok && b.Op == ast.OpAnd {
		return bracketed(x)
	}
	return x
}

func (r *sqlQuantifiedRule) all() bool { return wordOf(r.Quantifier) == lex.All_ }

// isMembership tells whether the test is = ANY, which is IN, or <> ALL, which is NOT IN.
func (r *sqlQuantifiedRule) isMembership(op ast.Op) bool {
	return op == ast.OpEq && !r.all() || op == ast.OpNe && r.all()
}

// opposites has for each comparison the one that is true where it is false.
var opposites = map[ast.Op]ast.Op{
	ast.OpEq: ast.OpNe, ast.OpNe: ast.OpEq, ast.OpLt: ast.OpGe, ast.OpGe: ast.OpLt, ast.OpGt: ast.OpLe, ast.OpLe: ast.OpGt,
}

func (r *sqlQuantifiedRule) tree(x ast.Expr, op ast.Op, at ast.Span) ast.Expr {
	switch {
	case r.Array != nil:
		return inArray(x, r.Array.value, r.all(), at)
	case r.Set != nil:
		return inSet(x, ast.Bare(r.Set.value), r.all(), at)
	case r.isMembership(op):
		return &ast.InSubquery{X: x, Query: r.Query.value, Not: r.all(), At: at}
	case r.all(): // x > ALL (…) is NOT x <= ANY (…)
		some := &ast.InSubquery{X: x, Query: r.Query.value, Compare: opposites[op].String(), At: at}
		return &ast.Unary{Op: ast.OpNot, X: some, At: at}
	}
	return &ast.InSubquery{X: x, Query: r.Query.value, Compare: op.String(), At: at}
}

// inArray returns x IN (…), or a constant if the array is empty.
func inArray(x ast.Expr, elements []ast.Expr, not bool, at ast.Span) ast.Expr {
	in := &ast.In{X: x, Values: elements, Not: not, At: at}
	if len(elements) == 0 {
		return ast.InNothing(in)
	}
	return in
}

// inSet returns IN for a parameter or a written set, and HAS for any other set.
func inSet(x, set ast.Expr, not bool, at ast.Span) ast.Expr {
	switch set := set.(type) {
	case *ast.Param:
		// The binder knows that a parameter is a whole list because the test ends with it, as IN $1 does.
		return &ast.In{X: x, Values: []ast.Expr{set}, Not: not, At: at.To(set.At)}
	case *ast.Call:
		if (set.Fn.Name == "set" || set.Fn.Name == "array") && len(set.Args) > 0 {
			return &ast.In{X: x, Values: set.Args, Not: not, At: at}
		}
	}
	has := &ast.Has{X: bracketed(set), Values: []ast.Expr{x}, At: at}
	if not {
		return &ast.Unary{Op: ast.OpNot, X: has, At: at}
	}
	return has
}

// column returns (VALUES (a), (b)) as the list (a, b).
func (l *sqlRowsLeaf) column(at ast.Span) ([]ast.Expr, error) {
	if len(l.value) > schema.MaxListValues {
		return nil, tooManyValues(at)
	}
	var values []ast.Expr
	for _, row := range l.value {
		if len(row.Values) > 1 {
			return nil, syntax(row.Values[1].Span(), "one value stands before IN, and this row has several").hint("write IN (VALUES (1), (2))")
		}
		values = append(values, row.Values[0])
	}
	return values, nil
}

func (r *sqlOperatorRule) tree(x ast.Expr, at ast.Span) (ast.Expr, error) {
	if r.Null != "" {
		return &ast.IsNull{X: x, Not: r.Null == "NOTNULL", At: at}, nil
	}
	y := r.Value.value
	operator, not := strings.CutPrefix(r.Operator.Value, "!")
	test := &ast.Binary{Not: not, X: x, Y: y, OpAt: spanOf(r.Operator)}
	switch operator {
	case "~~":
		test.Op = ast.OpLike
	case "~~*":
		test.Op = ast.OpILike
	case "~":
		test.Op = ast.OpMatches
	case "~*":
		pattern := textLiteral(y)
		if pattern == nil {
			return nil, syntax(y.Span(), "%s takes a pattern in quotes", r.Operator.Value).hint("write MATCHES, and begin the pattern with (?i)")
		}
		pattern.Text = "(?i)" + pattern.Text
		test.Op = ast.OpMatches
	default:
		return compareArrays(x, operator, y, at)
	}
	return test, nil
}

// compareArrays returns x @> y, x && y or x <@ y as a test of a SET.
func compareArrays(x ast.Expr, operator string, y ast.Expr, at ast.Span) (ast.Expr, error) {
	switch {
	case operator == "@>":
		return hasElements(x, ast.HasAll, y, at)
	case operator == "&&" && isWrittenArray(x):
		return hasElements(y, ast.HasAny, x, at)
	case operator == "&&":
		return hasElements(x, ast.HasAny, y, at)
	case !isWrittenArray(y):
		return hasElements(y, ast.HasAll, x, at)
	}
	elements, err := elementsOf(y)
	return &ast.SubsetOf{X: x, Y: callAt("set", elements, y.Span()), At: at}, err
}

// tree returns LIKE with an escape character as MATCHES. A pattern that is no literal is left to like_escape, as in PostgreSQL.
func (r *sqlEscapeRule) tree(like *ast.Binary) (ast.Expr, error) {
	at := like.Y.Span().To(spanOf(r.Character))
	characters := []rune(lex.Unquote(r.Character.Value))
	pattern := literalOf(like.Y, ast.LitText)
	if len(characters) > 1 {
		return nil, syntax(at, "ESCAPE takes one character").hint("write LIKE '100!%%' ESCAPE '!'")
	}
	if pattern == nil {
		escape := &ast.Literal{Kind: ast.LitText, Text: string(characters), At: spanOf(r.Character)}
		like.Y = callAt("like_escape", []ast.Expr{like.Y, escape}, at)
		return like, nil
	}
	const none = -1
	expression, ok := lex.LikeAsRegexp(pattern.Text, append(characters, none)[0], like.Op == ast.OpILike)
	if !ok {
		return nil, syntax(pattern.At, "the pattern ends with its escape character").hint("write that character twice")
	}
	like.Op = ast.OpMatches
	like.Y = &ast.Literal{Kind: ast.LitText, Text: expression, At: at}
	return like, nil
}
