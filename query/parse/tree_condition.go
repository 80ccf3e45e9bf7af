package parse

import (
	"cmp"

	"github.com/musterdb/muster/query/ast"
)

// The trees of the productions in grammar_condition.go.

func (r *conditionRule) tree() ast.Expr {
	if r.Rest == nil {
		return r.First.value
	}
	return r.Rest.tree(r.First.value)
}

func (r *junctionRule) tree(first ast.Expr) ast.Expr {
	switch {
	case r.Mixed != nil:
		return r.Mixed.tree(first)
	case r.And != nil:
		return joinTerms(ast.OpAnd, first, r.And)
	}
	return joinTerms(ast.OpOr, first, r.Or)
}

// joinTerms joins terms from left to right.
func joinTerms(op ast.Op, left ast.Expr, terms []joinedTerm) ast.Expr {
	for _, term := range terms {
		left = &ast.Binary{Op: op, X: left, Y: term.value, OpAt: term.operator}
	}
	return left
}

func (r *termRule) tree() (ast.Expr, error) {
	switch {
	case r.Not != nil:
		return &ast.Unary{Op: ast.OpNot, X: r.Negated.value, At: spanOf(r.Not)}, nil
	case r.Clause != nil:
		return r.Clause.matched().tree(), nil
	case r.Comparison.Test == nil:
		return r.Comparison.Subject.value, nil
	}
	return r.Comparison.Test.tree(r.Comparison.Subject.value)
}

// clauseAlternative is a field of clauseRule.
type clauseAlternative interface {
	check(checker) error
	tree() ast.Expr
}

// matched returns the alternative that participle took. clauseAhead has made sure that there is one.
func (r *clauseRule) matched() clauseAlternative {
	switch {
	case r.Did != nil:
		return r.Did
	case r.Rank != nil:
		return r.Rank
	case r.InSegment != nil:
		return r.InSegment
	case r.Object != nil:
		return r.Object
	case r.Nth != nil:
		return r.Nth
	case r.Transition != nil:
		return r.Transition
	case r.Same != nil:
		return r.Same
	case r.Known != nil:
		return r.Known
	case r.Reachable != nil:
		return r.Reachable
	}
	return r.JSON
}

// tree returns the test of x. It fails only where one of SQL's spellings has a constant that cannot be translated.
func (r *testRule) tree(x ast.Expr) (ast.Expr, error) {
	at := x.Span().To(r.span())
	switch {
	case r.Relation != nil:
		return r.Relation.tree(x, at), nil
	case r.Window != nil:
		return &ast.InWindow{X: x, Window: r.Window.tree()}, nil
	case r.In != nil:
		return r.In.tree(x, r.Not, at)
	case r.Between != nil:
		return &ast.Between{X: x, Lo: r.Between.Low.value, Hi: r.Between.High.value, Not: r.Not, At: at}, nil
	case r.Match != nil:
		return r.Match.tree(x, r.Not)
	case r.Is != nil:
		return r.Is.tree(x, at), nil
	case r.Has != nil:
		return r.Has.tree(x, at), nil
	case r.Subset != nil:
		return &ast.SubsetOf{X: x, Y: r.Subset.Set.value, At: at}, nil
	}
	return r.SQL.tree(x, at)
}

var relations = map[string]ast.Op{
	"=": ast.OpEq, "<>": ast.OpNe, "!=": ast.OpNe, "<": ast.OpLt, "<=": ast.OpLe, ">": ast.OpGt, ">=": ast.OpGe,
}

func (r *relationRule) tree(x ast.Expr, at ast.Span) ast.Expr {
	op := relations[r.Operator.Value]
	if r.Quantified != nil {
		return r.Quantified.tree(x, op, at)
	}
	return &ast.Binary{Op: op, X: x, Y: r.Value.value, OpAt: spanOf(r.Operator)}
}

func (r *inRule) tree(x ast.Expr, not bool, at ast.Span) (ast.Expr, error) {
	in := &ast.In{X: x, Not: not, At: at}
	var err error
	switch {
	case r.Query != nil:
		return &ast.InSubquery{X: x, Query: r.Query.value, Not: not, At: at}, nil
	case r.IsList:
		in.List = new(identOf(r.List))
	case r.Parameter != nil:
		in.Values = []ast.Expr{r.Parameter.value}
	case r.Rows != nil:
		in.Values, err = r.Rows.column(at)
	default:
		in.Values = r.Values.value
	}
	return in, err
}

var matchOperators = map[keywords]ast.Op{
	"LIKE": ast.OpLike, "ILIKE": ast.OpILike, "MATCHES": ast.OpMatches,
	"STARTS WITH": ast.OpStartsWith, "ENDS WITH": ast.OpEndsWith, "CONTAINS": ast.OpContains,
}

func (r *matchRule) tree(x ast.Expr, not bool) (ast.Expr, error) {
	operator := cmp.Or(r.Like, r.Operator)
	operatorAt := r.span().To(spanOf(&r.Tokens[operator.count()-1]))
	test := &ast.Binary{Op: matchOperators[operator], Not: not, X: x, Y: cmp.Or(r.Pattern, r.Text).value, OpAt: operatorAt}
	if r.Escape != nil {
		return r.Escape.tree(test)
	}
	return test, nil
}

func (r *isRule) tree(x ast.Expr, at ast.Span) ast.Expr {
	switch {
	case r.Truth != nil: // IS TRUE means IS NOT DISTINCT FROM TRUE
		truth := &ast.Literal{Kind: ast.LitBool, Text: wordOf(r.Truth).String(), At: spanOf(r.Truth)}
		return &ast.IsDistinct{X: x, Y: truth, Not: !r.Not, At: at}
	case r.Distinct != nil:
		return &ast.IsDistinct{X: x, Y: r.Distinct.value, Not: r.Not, At: at}
	}
	return &ast.IsNull{X: x, Not: r.Not, At: at}
}

var hasModes = map[keywords]ast.HasMode{"ANY": ast.HasAny, "ALL": ast.HasAll, "NONE": ast.HasNone}

func (r *hasRule) tree(x ast.Expr, at ast.Span) ast.Expr {
	mode := hasModes[r.Quantifier]
	switch {
	case r.Values != nil:
		return &ast.Has{X: x, Mode: mode, Values: r.Values.value, Bracketed: true, At: at}
	case r.Set != nil:
		return &ast.Has{X: x, Mode: mode, Values: []ast.Expr{r.Set.value}, At: at}
	}
	return &ast.Has{X: x, Mode: ast.HasOne, Values: []ast.Expr{r.Value.value}, At: at}
}
