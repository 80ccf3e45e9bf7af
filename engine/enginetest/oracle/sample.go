package oracle

import (
	"math/big"
	"slices"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
)

// filtered is a total over the rows of a group for which a condition is true.
func (c *compiler) filtered(e *ast.Filtered, sc scope) (node, error) {
	if sc.g == nil || !c.hasTotal(e.X, sc.g.row) {
		return node{}, diag.New(diag.Invalid, e.At, "FILTER stands behind a total")
	}
	total, err := c.expr(e.X, sc)
	if err != nil {
		return total, err
	}
	cond, err := c.condition(e.Where, sc.g.row)
	return node{t: total.t, ev: func(en *env) val { return among(en, cond, total.ev) }}, err
}

// among asks something of the group that those of its rows make for which a condition is true.
func among[T any](en *env, cond node, ask func(*env) T) T {
	part := *en
	part.group = nil
	for _, row := range en.group {
		inner := *row
		if cond.ev(&inner).isTrue() {
			part.group = append(part.group, row)
		}
		en.fail(inner.err)
	}
	out := ask(&part)
	en.fail(part.err)
	return out
}

// asCounted is a condition as 0 or 1, where it is added up.
func asCounted(fn string, x node) node {
	if x.t.kind != kBool || fn != "sum" && fn != "avg" {
		return x
	}
	return mapped(x, typ{kind: kInt}, func(_ *env, v val) val { return integer(int64(boolToInt(v.b))) })
}

// alwaysKnown says whether a condition is true or false by its form.
func alwaysKnown(e ast.Expr) bool {
	switch e := ast.Bare(e).(type) {
	case *ast.Did, *ast.Nth, *ast.Sequence, *ast.HasObject, *ast.InSegment, *ast.InTop, *ast.IsNull, *ast.IsDistinct, *ast.Transition, *ast.KnownFor:
		return true
	case *ast.Unary:
		return e.Op == ast.OpNot && alwaysKnown(e.X)
	case *ast.Binary:
		return (e.Op == ast.OpAnd || e.Op == ast.OpOr) && alwaysKnown(e.X) && alwaysKnown(e.Y)
	}
	return false
}

// sampleArity has the number of arguments of each statistic of a sample.
var sampleArity = map[string]int{"variance": 1, "stddev": 1, "stddev_samp": 1, "stderr": 1, "corr": 2, "zscore": 3}

// ofSample is a statistic by its definition: from the distances to the mean.
func (c *compiler) ofSample(fn string, e *ast.Call, sc scope) (node, error) {
	if sc.g == nil || len(e.Args) != sampleArity[fn] {
		return node{}, diag.New(diag.Invalid, e.At, "%s is a total of %d arguments", fn, sampleArity[fn])
	}
	args, err := c.exprs(e.Args, sc.g.row)
	if err != nil {
		return node{}, err
	}
	for i, x := range args {
		if fn == "zscore" && i > 0 {
			args[i], err = c.condition(e.Args[i], sc.g.row)
		} else if args[i] = asCounted("sum", x); !args[i].t.numeric() {
			err = diag.New(diag.Type, x.at, "%s takes numbers", fn)
		} else if x.t.exact {
			args[i] = asFloat(x)
		}
		if err != nil {
			return node{}, err
		}
	}
	if fn == "corr" && (args[0].t.kind == kFloat || args[1].t.kind == kFloat) {
		args = []node{asFloat(args[0]), asFloat(args[1])}
	}
	return node{t: typ{kind: kFloat}, ev: func(en *env) val {
		r := statisticOf(fn, en, args)
		if r == nil {
			return null
		}
		return c.bounded(en, r, typ{kind: kFloat}, e.At)
	}}, nil
}

// statisticOf returns nil for null.
func statisticOf(fn string, en *env, args []node) *big.Rat {
	values := func(x node) func(*env) []val { return func(en *env) []val { return knownOf(en, x) } }
	xs, ys := knownOf(en, args[0]), knownOf(en, args[0])
	switch fn {
	case "corr":
		both := node{ev: func(row *env) val { return boolean(args[0].ev(row).ok && args[1].ev(row).ok) }}
		xs, ys = among(en, both, values(args[0])), among(en, both, values(args[1]))
	case "zscore":
		xs, ys = among(en, args[1], values(args[0])), among(en, args[2], values(args[0]))
	}
	if len(xs) < 2 || len(ys) < 2 {
		return nil
	}
	switch fn {
	case "variance":
		return covariance(xs, xs)
	case "stddev", "stddev_samp":
		return root(covariance(xs, xs))
	case "stderr":
		return root(per(covariance(xs, xs), len(xs)))
	case "corr":
		return overRootOf(covariance(xs, ys), new(big.Rat).Mul(covariance(xs, xs), covariance(ys, ys)))
	}
	difference := new(big.Rat).Sub(per(sumOf(xs), len(xs)), per(sumOf(ys), len(ys)))
	return overRootOf(difference, new(big.Rat).Add(per(covariance(xs, xs), len(xs)), per(covariance(ys, ys), len(ys))))
}

func per(r *big.Rat, n int) *big.Rat { return new(big.Rat).Quo(r, big.NewRat(int64(n), 1)) }

func covariance(xs, ys []val) *big.Rat {
	meanX, meanY, sum := per(sumOf(xs), len(xs)), per(sumOf(ys), len(ys)), new(big.Rat)
	for i := range xs {
		dx := new(big.Rat).Sub(xs[i].r, meanX)
		sum.Add(sum, dx.Mul(dx, new(big.Rat).Sub(ys[i].r, meanY)))
	}
	return per(sum, len(xs)-1)
}

// root has far more digits than a FLOAT.
func root(r *big.Rat) *big.Rat {
	f := new(big.Float).SetPrec(512).SetRat(r)
	out, _ := f.Sqrt(f).Rat(nil)
	return out
}

func overRootOf(x, y *big.Rat) *big.Rat {
	if y.Sign() == 0 {
		return nil
	}
	return new(big.Rat).Quo(x, root(y))
}

// writtenOut returns a SELECT with columns in the place of earlier aliases, and GROUP BY in that of DISTINCT.
func (c *compiler) writtenOut(s *ast.Select, row scope) (*ast.Select, error) {
	out := *s
	out.Items = slices.Clone(s.Items)
	for i := range out.Items {
		out.Items[i].X = c.withAliases(out.Items[i].X, out.Items[:i], row)
	}
	out.Where = c.withAliases(s.Where, out.Items, row)
	if !s.Distinct || len(s.Group) == 0 && c.totalled(&out, row) {
		return &out, nil
	}
	if len(s.Group) > 0 || slices.ContainsFunc(s.Items, func(it ast.Item) bool { return it.Star }) {
		return nil, diag.New(diag.Invalid, s.Items[0].At, "DISTINCT takes columns of rows")
	}
	for _, it := range out.Items {
		if _, fixed := it.X.(*ast.Literal); !fixed {
			out.Group = append(out.Group, it.X)
		}
	}
	return &out, nil
}

func (c *compiler) withAliases(e ast.Expr, items []ast.Item, row scope) ast.Expr {
	return ast.ReplaceColumns(e, func(n *ast.Name, inAggregate bool) ast.Expr {
		it, ok := aliased(n, items)
		if _, event := c.s().Event(n.Parts[0].Name); !ok || event && inAggregate {
			return nil
		}
		if _, err := c.expr(n, row); err == nil {
			return nil
		}
		return &ast.Paren{X: it.X, At: n.Span()}
	})
}

// unnested returns the SET of unnest(set), or nil.
func unnested(e ast.Expr) ast.Expr {
	if call, ok := ast.Bare(e).(*ast.Call); ok && call.Fn.Name == "unnest" && len(call.Args) == 1 {
		return call.Args[0]
	}
	return nil
}
