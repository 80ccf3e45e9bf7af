package relational

import (
	"context"
	"slices"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/storage/schema"
)

// Resolution says what the names of a query mean that a new column of some table could take over.
type Resolution struct {
	// Tables has the table of each name that lacks one, where several are in scope.
	Tables map[ast.Span]string
	// NoColumns are the names that no table has. They may be aliases of the select list.
	NoColumns map[ast.Span]bool
	// Clauses has the operators of the query as it is written, which unlike its plan do not depend on how names are spelled. It is
	// nil if only one plan can bind the query, which then has one table.
	Clauses *Plan
}

// Resolve looks at the names of a SELECT or a COUNT that binds.
func Resolve(ctx context.Context, stmt ast.Stmt, sch *schema.Schema, opt bind.Options) Resolution {
	p := checkingPlanner(ctx, sch, opt)
	p.resolved = &Resolution{Tables: map[ast.Span]string{}, NoColumns: map[ast.Span]bool{}}
	if r, err := p.translateStatement(selectToCheck(stmt)); err == nil {
		p.Root = r.op
		p.resolved.Clauses = p.Plan
	}
	return *p.resolved
}

// noteName adds to the planner's Resolution. in is the scope that has the name as a column, or nil.
func (sc *scope) noteName(n *ast.Name, in *scope) {
	resolved := sc.p.resolved
	if _, isOfStar := sc.starred[n]; resolved == nil || isOfStar || len(n.Parts) > 1 {
		return
	}
	if in == nil {
		resolved.NoColumns[n.Span()] = true
		return
	}
	table := in.matches(n)[0].table
	if table != "" && slices.ContainsFunc(sc.fields, func(f field) bool { return in != sc || f.table != table }) {
		resolved.Tables[n.Span()] = table
	}
}
