package bind

import (
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/names"
	"github.com/musterdb/muster/storage/schema"
)

// StoredExpression binds a contact's value that will be stored, and later evaluated for all contacts. It returns the
// expression with parameters inlined, and adds its dependencies to needs.
func StoredExpression(x ast.Expr, sch *schema.Schema, opt Options, needs *names.Needs) (ast.Expr, error) {
	if p, ok := x.(*ast.Param); ok && isTimeType(opt.Params[p.Name].Type()) { // an option reads a text as an instant
		x = literalOf(opt.Params[p.Name], p.At)
	}
	inlined, err := Inline(&ast.IsNull{X: x}, sch, opt) // Inline takes conditions
	if err != nil {
		return nil, err
	}
	if test, ok := inlined.(*ast.IsNull); ok {
		x = test.X
	}
	return x, noteNeeds(inlined, sch, opt, needs)
}

// StoredCondition is StoredExpression for a condition.
func StoredCondition(cond ast.Expr, sch *schema.Schema, opt Options, needs *names.Needs) (ast.Expr, error) {
	cond, err := Inline(cond, sch, opt)
	if err != nil {
		return nil, err
	}
	return cond, noteNeeds(cond, sch, opt, needs)
}

func noteNeeds(cond ast.Expr, sch *schema.Schema, opt Options, needs *names.Needs) error {
	b, err := newBinder(sch, opt, names.Scope{Needs: needs})
	if err != nil {
		return err
	}
	stmt := selectOf([]ast.Item{{X: nameOf("id")}})
	stmt.Where = cond
	err = b.selectQuery(b.newQuery(), stmt)
	needs.Sort()
	return err
}
