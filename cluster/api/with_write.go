package api

import (
	"slices"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/relational"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/schema"
)

// checkLeadingWith binds by themselves the queries of a WITH that precedes a write. The parser has copied them into its subqueries, where a
// wrong name could otherwise be taken for a column of the changed row, and make the condition true of all rows.
func (x *execution) checkLeadingWith(stmt ast.Stmt, sch *schema.Schema, opt bind.Options) error {
	table := write.ChangedRows(stmt).From.At
	isLeading := func(named ast.NamedSelect) bool { return named.Name.At.Start < table.Start }
	selects := ast.Selects(stmt)
	i := slices.IndexFunc(selects, func(q *ast.Select) bool { return len(q.With) > 0 && isLeading(q.With[0]) })
	if i < 0 {
		return nil
	}
	with, params := selects[i].With, opt.Params
	opt.Differs, opt.Warn, opt.Types = nil, nil, nil
	for n := 0; n < len(with) && isLeading(with[n]); n++ {
		name := with[n].Name
		alone := &ast.Select{With: with[:n+1], Items: []ast.Item{{Star: true, At: name.At}}, From: name}
		opt.Params = bind.UsedParameters(alone, params)
		if _, err := relational.PlanStatement(x.planning, alone, alone, sch, opt); err != nil {
			return err
		}
	}
	return nil
}
