package api

import (
	"cmp"
	"context"
	"maps"
	"strconv"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/relational"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/schema"
)

// Events have no key, so only a scan can delete them. A subquery that the scan cannot evaluate runs first, and its answer takes its place
// in the condition. That needs one answer for all events, so the scan refuses such a subquery if it is correlated.

// planSubqueries sets subqueries.
func (c *keyedChange) planSubqueries(stmt ast.Stmt, opt bind.Options) (err error) {
	c.subqueries = map[ast.Expr]*writeQuery{}
	ast.WalkOwn(c.ofEvents, func(x ast.Expr) bool {
		if ast.QueryOf(x) != nil && err == nil {
			c.subqueries[x], err = c.planSubquery(stmt, x, opt)
		}
		return err == nil
	})
	return err
}

// planSubquery returns the query for the values that replace a subquery, or nil if it is left to the scan.
func (c *keyedChange) planSubquery(stmt ast.Stmt, x ast.Expr, opt bind.Options) (*writeQuery, error) {
	sch, at := c.target.Schema, x.Span()
	alone := write.WithCondition(stmt, &ast.IsNull{X: x, At: at}).(*ast.DeleteEvents)
	opt.Params = bind.UsedParameters(alone, opt.Params)
	_, choice, err := relational.Choose(alone, func() (*plan.Query, error) { return write.DeleteEvents(alone, sch, opt) })
	if !choice.NeedsOperators() {
		return nil, err
	}
	isCorrelated, err := relational.IsCorrelated(c.planning, ast.QueryOf(x), write.ChangedRows(stmt), sch, opt)
	if isCorrelated || err != nil {
		return nil, err
	}
	in, isIn := x.(*ast.InSubquery)
	if !isIn {
		return c.planStoredQuery(&ast.Select{Items: []ast.Item{{X: x, At: at}}}, sch, opt)
	}
	if in.Compare != "" || ast.CallOf(in.X, ast.RowConstructor) != nil {
		return nil, nil
	}
	values := &ast.Select{Distinct: true, Items: []ast.Item{{Star: true, At: at}}}
	values.SetInput(&ast.Source{Query: in.Query, At: at})
	return c.planStoredQuery(values, sch, opt)
}

// scanWithAnswers runs the subqueries, and then deletes the events. The answers become parameters, so they keep their types.
func (c *keyedChange) scanWithAnswers(ctx context.Context) (failed error) {
	params := map[string]schema.Value{}
	maps.Copy(params, c.req.Params)
	var withAnswer func(ast.Expr) ast.Expr
	withAnswer = func(x ast.Expr) ast.Expr {
		if c.subqueries[x] == nil {
			return nil
		}
		rows, err := c.allRows(ctx, c.subqueries[x])
		failed = cmp.Or(failed, err)
		var values []ast.Expr
		for _, row := range rows {
			name := "subquery value " + strconv.Itoa(len(params))
			params[name] = row[0]
			values = append(values, &ast.Param{Name: name, At: x.Span()})
		}
		in, isIn := x.(*ast.InSubquery)
		switch {
		case failed != nil:
			return x
		case !isIn:
			return values[0] // a SELECT without FROM has one row
		case len(values) > 0:
			return &ast.In{X: ast.RewriteOwn(in.X, withAnswer), Values: values, Not: in.Not, At: in.At}
		case in.Not:
			return &ast.Literal{Kind: ast.LitBool, Text: "TRUE", At: in.At}
		}
		return &ast.Literal{Kind: ast.LitBool, Text: "FALSE", At: in.At}
	}
	where := ast.RewriteOwn(c.ofEvents, withAnswer)
	if failed != nil {
		return failed
	}
	given := c.req.Params
	defer func() { c.req.Params = given }()
	c.req.Params = params
	return c.scan(where)
}
