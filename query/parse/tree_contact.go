package parse

import (
	"strings"

	"github.com/musterdb/muster/query/ast"
)

// The trees of the productions in grammar_contact.go.

func (r *inSegmentRule) tree() ast.Expr {
	if r.Any {
		return &ast.InSegment{Any: true, Names: r.Segments.value, At: r.span()}
	}
	in := &ast.InSegment{Names: []ast.SegmentName{r.Segment.tree()}, At: r.span()}
	if r.AsOf != nil {
		in.AsOf = r.AsOf.value
	}
	if r.For != nil {
		in.For = r.For.value
	}
	return in
}

func (r *segmentRefRule) tree() ast.SegmentName {
	name := ast.SegmentName{Name: identOf(r.Name)}
	if r.Part != nil {
		name.Part = new(identOf(r.Part))
	}
	return name
}

func (r *transitionRule) tree() ast.Expr {
	return &ast.Transition{Left: r.Verb == "LEFT", Segment: r.Segment.tree(), Window: r.Window.tree(), At: r.span()}
}

func (r *knownRule) tree() ast.Expr { return &ast.KnownFor{Duration: r.Length.value, At: r.span()} }

func (r *reachableRule) tree() ast.Expr {
	return &ast.Reachable{Channel: identOf(r.Channel), At: r.span()}
}

func (r *rankRule) tree() ast.Expr {
	rank := r.head()
	rank.By = r.By.value
	rank.At = r.span()
	if r.Among != nil {
		rank.Among = r.Among.value
	}
	return rank
}

// head returns the rank up to the word BY.
func (r *rankRule) head() *ast.InTop {
	number := &ast.Literal{Kind: numberKinds[r.Number.Type], Text: r.Number.Value, At: spanOf(r.Number)}
	return &ast.InTop{Bottom: r.Bottom, N: number, Percent: r.Percent}
}

func (r *ntileArgumentsRule) tree() *ast.Ntile {
	ntile := &ast.Ntile{N: countOf(r.Parts), X: r.Value.value, Desc: r.Desc}
	if r.Among != nil {
		ntile.Among = r.Among.value
	}
	return ntile
}

func (r *populationArgumentsRule) tree() *ast.Population {
	population := &ast.Population{Fn: r.function(), X: r.Value.value}
	if r.Among != nil {
		population.Among = r.Among.value
	}
	return population
}

func (r *populationArgumentsRule) function() ast.Ident {
	function := identOf(r.Function)
	function.Name = strings.ToLower(function.Name)
	return function
}

var sameModes = map[keywords]ast.SameMode{"ANY": ast.SameAny, "NONE": ast.SameNone, "ALL": ast.SameAll}

func (r *sameRule) tree() ast.Expr { return r.Group.tree(sameModes[r.Quantifier], r.span()) }

func (r *countOfSameRule) tree() ast.Expr { return r.Group.tree(ast.SameCount, r.span()) }

func (r *ofSameRule) tree(mode ast.SameMode, at ast.Span) ast.Expr {
	return &ast.Same{Mode: mode, Attr: ast.Name{Parts: r.Attribute.value}, Cond: r.Condition.value, At: at}
}
