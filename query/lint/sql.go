package lint

import (
	"fmt"
	"slices"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/schema"
)

// What runs, and means something else than a reader of SQL expects.

// functions checks the aggregates of a SELECT, whatever their arguments name.
func (c *checker) functions(s *ast.Select) {
	c.countsCondition(s)
	c.medians(s)
}

// countsCondition warns of count(condition), which counts false as well as true.
func (c *checker) countsCondition(s *ast.Select) {
	for _, x := range ast.Expressions(s) {
		ast.Walk(x, func(x ast.Expr) bool {
			if a, ok := x.(*ast.Aggregate); ok && a.Fn.Name == "count" && !a.Distinct && a.Arg != nil && isCondition(a.Arg) {
				c.warn(a.At, "count(…) counts the rows for which this is true or false", fmt.Sprintf("write count(*) FILTER (WHERE %s) for those for which it is true", short(a.Arg)))
			}
			return true
		})
	}
}

// medians warns of median(x) over rows, which other databases take for the mean of the two in the middle.
func (c *checker) medians(s *ast.Select) {
	for _, x := range ast.Expressions(s) {
		ast.Walk(x, func(x ast.Expr) bool {
			a, ok := x.(*ast.Aggregate)
			if !ok || c.hasMedian || a.Fn.Name != "median" || a.Argument() == nil {
				return !c.hasMedian
			}
			if n, isName := a.Argument().(*ast.Name); isName && (len(n.Parts) == 1 || s.Source != nil) {
				c.hasMedian = true
				c.warn(a.At, "median is the lower of two values in the middle here, and their mean in other databases",
					fmt.Sprintf("write percentile_cont(0.5) WITHIN GROUP (ORDER BY %s) for the mean, or p50(%[1]s) for this", short(n)))
			}
			return !c.hasMedian
		})
	}
}

func hasOver(s *ast.Select) (found bool) {
	for _, x := range ast.Expressions(s) {
		ast.Walk(x, func(x ast.Expr) bool {
			_, over := x.(*ast.Over)
			found = found || over
			return !found
		})
	}
	return found
}

func isCondition(x ast.Expr) bool {
	switch x := ast.Bare(x).(type) {
	case *ast.Between, *ast.In, *ast.Has, *ast.SubsetOf, *ast.InWindow, *ast.LastOf:
		return true
	case *ast.Unary:
		return x.Op == ast.OpNot
	case *ast.Binary:
		return x.Op < ast.OpAdd
	}
	return false
}

// ranksAll warns of a rank over all contacts beside a condition that leaves some out by what they are ranked by, or beside any
// condition if the rank is a column.
func (c *checker) ranksAll(where ast.Expr, columns ...ast.Expr) {
	if where == nil {
		return
	}
	terms := []ast.Expr{ast.Bare(where)}
	if b, ok := terms[0].(*ast.Binary); ok && b.Op == ast.OpAnd {
		terms = flatten(b)
	}
	var narrowing []ast.Expr
	for _, t := range terms {
		if len(ranksIn(t)) == 0 && !mentions(t, "id") {
			narrowing = append(narrowing, t)
		}
	}
	for _, r := range ranksIn(where) {
		for _, t := range narrowing {
			if mentions(t, key(r.by)) {
				c.warnOfRank(r.at, t)
				break
			}
		}
	}
	if len(narrowing) == 0 {
		return
	}
	all := narrowing[0]
	for _, t := range narrowing[1:] {
		all = &ast.Binary{Op: ast.OpAnd, X: all, Y: t}
	}
	for _, r := range ranksIn(columns...) {
		c.warnOfRank(r.at, all)
	}
}

func (c *checker) warnOfRank(at ast.Span, among ast.Expr) {
	c.warn(at, "this is over all contacts, also those that the condition leaves out", fmt.Sprintf("for the others alone add AMONG (%s)", short(among)))
}

// rank is a TOP, BOTTOM, ntile or POPULATION without AMONG.
type rank struct {
	at ast.Span
	by ast.Expr
}

func ranksIn(xs ...ast.Expr) (out []rank) {
	for _, x := range xs {
		ast.Walk(x, func(x ast.Expr) bool {
			var by ast.Expr
			switch x := x.(type) {
			case *ast.InTop:
				by = x.By
			case *ast.Ntile:
				by = x.X
			case *ast.Population:
				by = x.X
			}
			if by != nil && conditionOverOthers(x) == nil && len(out) < maxWarnings {
				out = append(out, rank{x.Span(), by})
			}
			return true
		})
	}
	return out
}

// mentions says whether an expression with a text stands in a condition, other than to say that it is known: those without a value
// are not ranked anyway.
func mentions(cond ast.Expr, text string) (found bool) {
	ast.Walk(cond, func(x ast.Expr) bool {
		known, ok := x.(*ast.IsNull)
		found = found || text != "" && key(x) == text
		return !found && (!ok || !known.Not)
	})
	return found
}

// dividesWhole refuses GROUP BY age / 10 * 10, which other databases round down to bands.
func (u *unit) dividesWhole(term ast.Expr) {
	ast.Walk(term, func(x ast.Expr) bool {
		switch x := x.(type) {
		case *ast.Paren:
			return true
		case *ast.TryCast:
			return x.Type.Name == "TEXT"
		case *ast.Call:
			return x.Fn.Name == "concat" || x.Fn.Name == "textcat"
		case *ast.Binary:
			by, fixed := ast.Bare(x.Y).(*ast.Literal)
			if u.refusal == nil && x.Op == ast.OpDiv && fixed && by.Kind == ast.LitInt && u.isWhole(x.X) {
				u.refusal = diag.New(diag.Invalid, x.Span(), "a division keeps its fraction, so this would have as many groups as %s", short(x.X)).
					WithHint("write floor(%s) for bands, or %[1]s.0 for the fraction", short(&ast.Binary{Op: x.Op, X: x.X, Y: by}))
			}
			return x.Op >= ast.OpAdd
		}
		return false
	})
}

// isWhole says whether a value is known to be an INT.
func (u *unit) isWhole(x ast.Expr) bool {
	switch x := ast.Bare(x).(type) {
	case *ast.Literal:
		return x.Kind == ast.LitInt
	case *ast.Binary:
		return x.Op >= ast.OpAdd && x.Op != ast.OpDiv && u.isWhole(x.X) && u.isWhole(x.Y)
	case *ast.Aggregate:
		if x.Fn.Name == "count" {
			return true
		}
	case *ast.Call:
		if x.Fn.Name == "coalesce" {
			return !slices.ContainsFunc(x.Args, func(arg ast.Expr) bool { return !u.isWhole(arg) })
		}
		if slices.Contains([]string{"year", "month", "day", "hour", "minute", "years_since", "length", "size", "datediff"}, x.Fn.Name) {
			return true
		}
	}
	t, ok := u.typeOf(x)
	return ok && t.Kind == schema.KindInt
}
