package bind

import (
	"slices"
	"strconv"
	"strings"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/storage/schema"
)

// Limit resolves a parameter in LIMIT to a number literal. l may be nil.
func Limit(l *ast.Literal, params map[string]schema.Value) (*ast.Literal, error) {
	if l == nil || l.Kind != ast.LitParam {
		return l, nil
	}
	v, err := valueOf(l, params)
	if err != nil {
		return nil, err
	}
	text := v.S // the parameters of a URL are texts
	if v.Kind == schema.KindInt {
		text = strconv.FormatInt(v.I, 10)
	}
	if _, err := strconv.ParseUint(text, 10, 63); err != nil {
		return nil, diag.New(diag.Type, l.At, "LIMIT takes a whole number from 0 on, and the value of %s is none", phrase.Short(l.Text)).
			WithHint("send a number such as 100")
	}
	return &ast.Literal{Kind: ast.LitInt, Text: text, At: l.At}, nil
}

// Durations returns an expression with values instead of the parameters that stand for durations, as in WITHIN $period.
// It is x itself if there are none.
func Durations(x ast.Expr, params map[string]schema.Value) (ast.Expr, error) {
	if !hasLiteralParams(x) {
		return x, nil
	}
	return withDurations(x, nil, params)
}

// queryDurations is Durations of a statement.
func queryDurations(stmt ast.Stmt, params map[string]schema.Value) (ast.Stmt, error) {
	if len(params) == 0 || !hasLiteralParams(ast.Expressions(stmt)...) {
		return stmt, nil
	}
	var limits []*ast.Literal
	switch s := stmt.(type) {
	case *ast.Select:
		for _, s := range ast.Selects(s) {
			limits = append(limits, s.Limit, s.Offset)
		}
	case *ast.Affinity:
		limits = append(limits, s.Limit)
	}
	return withDurations(stmt, limits, params)
}

func hasLiteralParams(xs ...ast.Expr) (found bool) {
	for _, x := range xs {
		ast.Walk(x, func(x ast.Expr) bool {
			l, ok := x.(*ast.Literal)
			found = found || ok && l.Kind == ast.LitParam
			return !found
		})
	}
	return found
}

// withDurations replaces every LitParam, except those in limits, by a duration literal.
func withDurations[T any](tree T, limits []*ast.Literal, params map[string]schema.Value) (_ T, err error) {
	tree = ast.Rewrite(tree, func(x ast.Expr) ast.Expr {
		l, ok := x.(*ast.Literal)
		if !ok {
			return nil
		}
		if l.Kind == ast.LitParam && !slices.Contains(limits, l) && err == nil {
			l, err = durationOf(l, params)
		}
		return l
	})
	return tree, err
}

func durationOf(l *ast.Literal, params map[string]schema.Value) (*ast.Literal, error) {
	v, err := valueOf(l, params)
	if err != nil {
		return nil, err
	}
	text := strings.TrimSpace(v.S)
	if v.Kind == schema.KindDuration {
		text = strconv.FormatInt(v.I, 10) + "ms"
	}
	const longest = 40 // bytes; what is longer is not worth parsing
	if len(text) <= longest {
		x, err := parse.Condition(text)
		if d, ok := x.(*ast.Literal); err == nil && ok && d.Kind == ast.LitDuration {
			return &ast.Literal{Kind: ast.LitDuration, Text: d.Text, At: l.At}, nil
		}
	}
	return nil, diag.New(diag.Type, l.At, "a duration stands here, and the value of %s is none", phrase.Short(l.Text)).
		WithHint("send a text such as '30d'; the units are ms s m h d w mo q y")
}

// valueOf returns the value of a parameter.
func valueOf(param ast.Expr, params map[string]schema.Value) (schema.Value, error) {
	name, _ := ast.ParamName(param)
	v, ok := params[name]
	if !ok {
		return v, phrase.NoValue(param.Span(), name)
	}
	return v, nil
}
