package relational

import (
	"cmp"
	"context"
	"slices"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/print"
	"github.com/musterdb/muster/query/typing"
	"github.com/musterdb/muster/storage/schema"
)

// Subquery binds a subquery as a column that is computed whenever it is read.
func (sc *scope) Subquery(x ast.Expr) (plan.Expr, error) {
	in, isIn := x.(*ast.InSubquery)
	var left []typing.Operand
	key := print.Expr(x)
	if isIn {
		values := []ast.Expr{in.X}
		if row := ast.CallOf(in.X, ast.RowConstructor); row != nil && len(row.Args) > 0 {
			values = row.Args
		}
		for _, value := range values {
			operand, err := sc.binder.Operand(value)
			if err != nil {
				return nil, err
			}
			left = append(left, operand)
			key += plan.String(operand.E) // which is another for a row than for a group
		}
	}
	if known, ok := sc.subqueries[key]; ok {
		return known, nil
	}
	p := sc.p
	r, err := p.subselect(ast.QueryOf(x), environment{with: sc.with, outer: sc})
	if err != nil {
		return nil, err
	}
	_, isExists := x.(*ast.Exists)
	if len(left) > 1 && len(r.fields) != len(left) {
		return nil, diag.New(diag.Invalid, x.Span(), "a row of %d values is compared with a subselect of %d", len(left), len(r.fields)).WithHint("select as many columns")
	}
	if !isExists && len(left) <= 1 && len(r.fields) != 1 {
		return nil, diag.New(diag.Invalid, x.Span(), "the subselect has %d columns, and one is needed here", len(r.fields)).WithHint("select one column")
	}
	sub := &Subquery{Input: r.op, Result: r.fields[0].column}
	for _, f := range r.fields[1:max(1, len(left))] {
		sub.MoreResults = append(sub.MoreResults, f.column)
	}
	switch {
	case isExists:
		sub.Kind = ExistsSubquery
	case isIn:
		sub.Kind = InSubquery
		sub.Test, err = sc.testOfRow(in, left, r.fields)
		if err != nil {
			return nil, err
		}
	}
	ref := p.subqueryColumn(sub)
	if sub.Kind == ScalarSubquery {
		p.binder.TypeLike(ref, plan.Item{X: p.ref(sub.Result)})
	}
	if isIn && in.Not {
		ref = &plan.Not{X: ref}
	}
	sc.subqueries[key] = ref
	return ref, nil
}

// testOfRow returns the comparison of some values with as many columns of a subquery.
func (sc *scope) testOfRow(in *ast.InSubquery, values []typing.Operand, columns []field) (plan.Expr, error) {
	tests := make([]plan.Expr, len(values))
	for i, f := range columns {
		result := typing.Operand{X: &ast.Name{Parts: []ast.Ident{{Name: f.name, At: in.At}}}, E: sc.p.ref(f.column)}
		test, err := sc.binder.Compare(values[i], cmp.Or(in.Compare, "="), result)
		if err != nil {
			return nil, err
		}
		tests[i] = test
	}
	return plan.Conjunction(tests), nil
}

// subqueryColumn returns the expression that evaluates a subquery.
func (p *planner) subqueryColumn(sub *Subquery) plan.Expr {
	t := plan.Of(schema.KindBool)
	switch sub.Kind {
	case ExistsSubquery:
		sub.Result = NoColumn
		sub.Input = &Limit{Input: sub.Input, Count: 1}
	case ScalarSubquery:
		sub.Input = &Limit{Input: sub.Input, Count: 2} // a second row is an error
		t = p.ref(sub.Result).Type()
	}
	p.optimise(sub)
	id := p.newColumn("the subquery", t)
	p.Columns[id].Subquery = sub
	return p.ref(id)
}

// optimise finishes the operators of a subquery. It may be evaluated for each outer row, but reads each piece only once.
func (p *planner) optimise(sub *Subquery) {
	sub.Input = p.pushDown(sub.Input, nil)
	sub.Outer = p.OuterColumns(sub.Input)
	hashed := &Index{Input: sub.Input, WithUnknown: true}
	tests := conjuncts(sub.Test)
	for _, test := range tests {
		if equal, ok := test.(*plan.Cmp); ok && equal.Op == plan.Eq {
			hashed.Keys = append(hashed.Keys, equal.Y)
			hashed.Probes = append(hashed.Probes, equal.X)
		}
	}
	switch {
	case len(sub.Outer) == 0 && len(tests) > 0 && len(hashed.Keys) == len(tests):
		sub.Input = hashed
	case len(sub.Outer) > 0 || sub.Kind == InSubquery:
		sub.Input = p.keepUncorrelated(sub.Input)
	}
	sub.Input = p.prune(sub.Input, setOf(sub.results()...), false)
}

// keepUncorrelated puts an Index on the largest parts of a tree that read no outer row. If a filter compares the rows of such a
// part with the outer row, its equalities are the keys.
func (p *planner) keepUncorrelated(op Operator) Operator {
	if index, ok := op.(*Index); ok && !index.Correlated {
		return op
	}
	if len(p.OuterColumns(op)) == 0 {
		return &Index{Input: op}
	}
	if f, ok := op.(*Filter); ok && len(p.OuterColumns(f.Input)) == 0 {
		f.Input = p.index(f.Input, f.Conditions)
		return f
	}
	inputs, _, _ := op.parts()
	for _, input := range inputs {
		*input = p.keepUncorrelated(*input)
	}
	return op
}

// IsCorrelated says whether a subquery reads the rows of the table of another SELECT.
func IsCorrelated(ctx context.Context, subquery, outer *ast.Select, sch *schema.Schema, opt bind.Options) (bool, error) {
	probe := &ast.Select{Items: []ast.Item{{X: &ast.Exists{Query: subquery}}}, From: outer.From, As: outer.As}
	opt.Params = bind.UsedParameters(probe, opt.Params)
	p, err := PlanSelect(ctx, probe, sch, opt)
	if err != nil {
		return false, err
	}
	return slices.ContainsFunc(p.Subqueries(p.Root), func(sub *Subquery) bool { return len(sub.Outer) > 0 }), nil
}
