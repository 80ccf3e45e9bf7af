package lint

import (
	"fmt"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/storage/schema"
)

// What runs, and means something else than a reader of SQL expects.

// functions checks the aggregates of a SELECT, whatever their arguments name.
func (c *checker) functions(s *ast.Select) {
	c.countsCondition(s)
	c.deviations(s)
	c.medians(s)
	c.distinctInBrackets(s)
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

// deviations warns of stddev(x), which other databases take for that of a sample. The tree has that name for stddev_pop too, so the length
// of what was written tells them apart.
func (c *checker) deviations(s *ast.Select) {
	const name = "stddev"
	for _, x := range ast.Expressions(s) {
		ast.Walk(x, func(x ast.Expr) bool {
			if over, ok := x.(*ast.Over); ok {
				x = &ast.Call{Fn: over.Fn, Args: over.Args, At: over.At}
			}
			if f, ok := x.(*ast.Call); ok && !c.hasDeviation && f.Fn.Name == name && f.Fn.At.End-f.Fn.At.Start == len(name) && len(f.Args) == 1 {
				c.hasDeviation = true
				c.differs(f.At, "stddev is that of a whole population here, and of a sample in PostgreSQL",
					fmt.Sprintf("write stddev_samp(%s) for a sample, or stddev_pop(%[1]s) for this", short(f.Args[0])))
			}
			return !c.hasDeviation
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

// distinctInBrackets warns of SELECT DISTINCT(x), which other databases read as SELECT DISTINCT x.
func (c *checker) distinctInBrackets(s *ast.Select) {
	if len(s.Items) != 1 || len(s.Group) > 0 {
		return
	}
	a, ok := s.Items[0].X.(*ast.Aggregate)
	if !ok || a.Fn.Name != "distinct" || a.Argument() == nil {
		return
	}
	if a.Sel != nil {
		if _, ofEvents := c.sch.Event(a.Sel.Events[0].Name); ofEvents {
			return
		}
	}
	c.differs(a.At, "distinct(…) is the number of different values", fmt.Sprintf("write count(DISTINCT %s) for that, or SELECT DISTINCT %[1]s without brackets for the values", short(a.Argument())))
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

// dividesWhole warns of GROUP BY age / 10, which other databases round down.
func (u *unit) dividesWhole(term ast.Expr) {
	x, _ := ast.Bare(term).(*ast.Binary)
	if x != nil && x.Op == ast.OpMul {
		x, _ = ast.Bare(x.X).(*ast.Binary)
	}
	if x == nil || x.Op != ast.OpDiv {
		return
	}
	by, fixed := x.Y.(*ast.Literal)
	if t, ok := u.typeOf(x.X); ok && t.Kind == schema.KindInt && fixed && by.Kind == ast.LitInt {
		u.differs(x.Span(), "a division keeps its fraction, so this has as many groups as "+short(x.X), fmt.Sprintf("write floor(%s) for bands", short(x)))
	}
}
