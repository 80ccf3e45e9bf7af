package lint

import (
	"slices"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/schema"
)

// WithValues adds what the values of parameters show to what Look has found in a statement, as seen <= $1 does if $1 is a day.
// literal returns a parameter's value, or nil if it has none that can be written. The receiver is not changed.
func (f Found) WithValues(stmt ast.Stmt, sch *schema.Schema, literal func(*ast.Param) *ast.Literal) Found {
	if !f.readsParams {
		return f
	}
	optional := optionalParams(stmt)
	bound := ast.Rewrite(stmt, func(x ast.Expr) ast.Expr {
		p, ok := x.(*ast.Param)
		if !ok {
			return nil
		}
		if l := literal(p); l != nil && (l.Kind != ast.LitNull || !optional[p.Name]) {
			return l
		}
		return p
	})
	c := &checker{sch: sch, isBound: true}
	c.nested(bound)
	all := slices.Clone(f.Warnings)
	for _, w := range c.found {
		// A place that has a warning already would get the same one, with the value in its text.
		if slices.ContainsFunc(f.Warnings, func(known diag.Warning) bool { return known.Span == w.Span }) {
			continue
		}
		all = append(all, w)
	}
	f.Warnings = firstInText(all)
	return f
}

// optionalParams returns the parameters whose null the statement provides for, as in $1 IS NULL OR city = $1.
func optionalParams(stmt ast.Stmt) map[string]bool {
	optional := map[string]bool{}
	for _, root := range ast.Expressions(stmt) {
		ast.Walk(root, func(x ast.Expr) bool {
			test, ok := x.(*ast.IsNull)
			if !ok {
				return true
			}
			ast.Walk(test.X, func(x ast.Expr) bool {
				if p, ok := x.(*ast.Param); ok {
					optional[p.Name] = true
				}
				return true
			})
			return true
		})
	}
	return optional
}

// advise warns of a form that is only clumsy. It is silent about values, because a statement with parameters must suit all of them.
func (c *checker) advise(at diag.Span, msg, hint string) {
	if !c.isBound {
		c.warn(at, msg, hint)
	}
}
