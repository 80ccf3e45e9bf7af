package bind

import (
	"slices"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/print"
)

// This file binds ROLLUP, CUBE and GROUPING SETS. The statement is bound with one GROUP BY of all their terms, and each set
// is a list of term indexes.

// maxGroupingSets bounds the sets of a SELECT, each of which reads its tables again.
const maxGroupingSets = 64

// GroupingResolver is a Resolver that supports grouping sets.
type GroupingResolver interface {
	Resolver
	// Grouping returns the column that has a bit for each of some terms, the first one highest. It is 1 if a group's set lacks the term.
	Grouping(terms []int) plan.Expr
}

func isGroupingSets(x ast.Expr) bool {
	return ast.CallOf(x, ast.Rollup, ast.Cube, ast.GroupingSets, ast.RowConstructor) != nil
}

// groupingSets adds all terms of a GROUP BY, and returns its sets as their indexes.
func (b *binder) groupingSets(g *grouping, s *ast.Select) ([][]int, error) {
	g.partial = true
	return b.setsOf(g, s, &ast.Call{Fn: ast.Ident{Name: ast.RowConstructor}, Args: s.Group, At: s.Group[0].Span()})
}

// setsOf expands one element of GROUP BY to its grouping sets.
func (b *binder) setsOf(g *grouping, s *ast.Select, x ast.Expr) ([][]int, error) {
	if !isGroupingSets(x) {
		term, err := b.indexOfTerm(g, s, x)
		return [][]int{{term}}, err
	}
	list := x.(*ast.Call)
	sets := [][]int{nil}
	if list.Fn.Name == ast.GroupingSets && len(list.Args) > 0 {
		sets = nil
	}
	for _, part := range list.Args {
		own, err := b.setsOf(g, s, part)
		if err != nil {
			return nil, err
		}
		switch list.Fn.Name {
		case ast.GroupingSets:
			sets = append(sets, own...)
		case ast.Rollup: // the longest set so far comes first
			sets = append(setProduct(sets[:1], own), sets...)
		case ast.Cube:
			sets = append(setProduct(sets, own), sets...)
		default:
			sets = setProduct(sets, own)
		}
		if len(sets) > maxGroupingSets {
			return nil, diag.New(diag.Limit, list.At, "GROUP BY has at most %d grouping sets", maxGroupingSets).WithHint("ask in several statements")
		}
	}
	return sets, nil
}

// setProduct returns the unions of all pairs of a left and a right set.
func setProduct(left, right [][]int) (product [][]int) {
	for _, l := range left {
		for _, r := range right {
			union := slices.Concat(l, r)
			slices.Sort(union)
			product = append(product, slices.Compact(union))
		}
	}
	return product
}

// indexOfTerm adds a term unless it is there already, and returns its index.
func (b *binder) indexOfTerm(g *grouping, s *ast.Select, x ast.Expr) (int, error) {
	if sets, ok := x.(*ast.GroupSets); ok {
		return 0, diag.New(diag.Invalid, sets.At, "segments cannot stand beside grouping sets").WithHint("group by them in a subselect")
	}
	// Binding the term alone gives its plan text, even if it is a column number or alias.
	alone := newGrouping(b.newQuery(), g.row, nil)
	alone.listed = g.listed
	if err := b.addGroupTerm(alone, s, x); err != nil {
		return 0, err
	}
	if err := b.addGroupTerm(g, s, x); err != nil {
		return 0, err
	}
	// PostgreSQL treats two equal columns as separate terms, but here they would be one.
	var equal []ast.Item
	for written := range alone.bound {
		text := print.Expr(written)
		equal = slices.DeleteFunc(slices.Clone(s.Items), func(i ast.Item) bool { return i.Star || print.Expr(ast.Bare(i.X)) != text })
	}
	if len(equal) > 1 && slices.ContainsFunc(equal[1:], func(i ast.Item) bool { return alone.bound[ast.Bare(i.X)] }) {
		return 0, notInDialect(x.Span(), "grouping sets of a column that the select list has twice").WithHint("select it once")
	}
	term := g.terms[b.termText(alone.q.Group[0])]
	return term.ref.Index, checkWidth(len(g.q.Group), "GROUP BY", x.Span())
}

// groupingCall binds grouping(term, …).
func (b *binder) groupingCall(x *ast.Call) (plan.Expr, error) {
	const maxTerms = 31 // the bits of an int4
	rows, ok := b.relation.(GroupingResolver)
	if !ok || b.scope.group == nil || !b.scope.group.partial || len(x.Args) == 0 || len(x.Args) > maxTerms {
		return nil, diag.New(diag.Invalid, x.At, "grouping takes 1 to %d terms of ROLLUP, CUBE or GROUPING SETS, and stands in no aggregate", maxTerms).
			WithHint("write SELECT a, grouping(a), count(*) FROM … GROUP BY ROLLUP (a)")
	}
	args, err := b.operands(x.Args)
	if err != nil {
		return nil, err
	}
	var terms []int
	for _, arg := range args {
		term, isTerm := arg.E.(*plan.GroupRef)
		if !isTerm {
			return nil, diag.New(diag.Invalid, arg.X.Span(), "%s is no term of GROUP BY", phrase.Expr(arg.X)).WithHint("write it as it stands there")
		}
		terms = append(terms, term.Index)
	}
	return b.typed(rows.Grouping(terms), plan.SQLInt4), nil
}
