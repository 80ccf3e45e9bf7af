package relational

import (
	"context"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/internal/oneplan"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/views"
	"github.com/musterdb/muster/storage/schema"
)

// Statement is a planned query. If it has a Tree, that runs it, and else the shards answer its Query.
type Statement struct {
	Query *plan.Query // nil unless the statement is one plan of the shards
	Tree  *Plan
}

// PlanStatement plans any query. flat is what bind.Flatten has made of it, or the query itself. Errors are those of PlanSelect.
func PlanStatement(ctx context.Context, stmt, flat ast.Stmt, sch *schema.Schema, opt bind.Options) (Statement, error) {
	planned, err := planWhatIsRead(ctx, stmt, flat, sch, opt)
	if err == nil {
		err = CheckUnread(ctx, stmt, sch, opt)
	}
	return planned, err
}

func planWhatIsRead(ctx context.Context, stmt, flat ast.Stmt, sch *schema.Schema, opt bind.Options) (Statement, error) {
	bindOnePlan := func() (*plan.Query, error) { return bind.Query(flat, sch, opt) }
	s, isSelect := stmt.(*ast.Select)
	if !isSelect {
		q, err := bindOnePlan()
		if count, isCount := stmt.(*ast.Count); isCount && count.Where != nil && oneplan.IsObstacle(stmt, err) {
			tree, failure := PlanSelect(ctx, selectOfCount(count), sch, opt)
			return Statement{Tree: tree}, Choice{err}.Reword(failure)
		}
		if err == nil {
			err = CheckDropped(ctx, stmt, flat, sch, opt)
		}
		return Statement{Query: q}, err
	}
	// A view in FROM looks like a table, so only the expanded statement shows that operators may apply.
	s, err := views.Expand(s, sch, opt.Dialect)
	if err != nil {
		return Statement{}, err
	}
	q, choice, err := Choose(s, bindOnePlan)
	if !choice.NeedsOperators() {
		if err == nil {
			err = CheckDropped(ctx, stmt, flat, sch, opt)
		}
		return Statement{Query: q}, err
	}
	tree, err := PlanSelect(ctx, s, sch, opt)
	return Statement{Tree: tree}, choice.Reword(err)
}

// selectOfCount returns the SELECT count(*) that a COUNT stands for.
func selectOfCount(count *ast.Count) *ast.Select {
	at := count.Where.Span()
	name := ast.Ident{Name: "count", At: at}
	item := ast.Item{X: &ast.Aggregate{Fn: name, Star: true, At: at}, Alias: &name, At: at}
	return &ast.Select{Items: []ast.Item{item}, From: ast.Ident{Name: bind.ContactsTable, At: at}, Where: count.Where, AsOf: count.AsOf}
}

// AllowShipping is Plan.AllowShipping. It also gives a Tree to a Query with window functions over groups by contact, or with many groups
// of which it keeps few.
func (s *Statement) AllowShipping(opt bind.Options) {
	if s.Tree == nil && (hasWindowsOverContacts(s.Query) || dropsManyGroups(s.Query, opt)) {
		p, piece := plannerOf(s.Query, opt)
		p.Root = piece
		p.Pieces = []*Scan{piece}
		s.Tree = p.Plan
	}
	if s.Tree != nil {
		s.Tree.AllowShipping()
	}
}

func dropsManyGroups(q *plan.Query, opt bind.Options) bool {
	if !q.Grouped || opt.Distinct == nil {
		return false
	}
	p, _ := plannerOf(q, opt)
	return newDistributor(p.Plan, nil).byContact.isWorthLifting(q)
}
