package relational

import (
	"context"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/internal/oneplan"
	"github.com/musterdb/muster/query/plan"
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

// Refused is a SELECT that bind.Query has refused, and that may be legal all the same.
type Refused struct {
	Select *ast.Select
	choice Choice
}

// MayPlan says whether a statement is worth planning after bind.Query has returned an error for it, which may be nil.
//
// Deprecated: PlanStatement takes all these steps.
func MayPlan(stmt ast.Stmt, refusal error) (Refused, bool) {
	s, ok := stmt.(*ast.Select)
	if !ok || refusal == nil {
		return Refused{}, false
	}
	return Refused{s, Choice{refusal}}, oneplan.IsObstacle(s, refusal)
}

// New is PlanSelect that fails with the binder's refusal where that is the better error.
//
// Deprecated: Use PlanStatement or PlanSelect.
func New(ctx context.Context, r Refused, sch *schema.Schema, opt bind.Options) (*Plan, error) {
	p, err := PlanSelect(ctx, r.Select, sch, opt)
	if err != nil {
		return nil, r.choice.Reword(err)
	}
	return p, nil
}

// Distribute is AllowShipping, and then Plan.Place by estimates alone.
func (s *Statement) Distribute(opt bind.Options) {
	s.AllowShipping(opt)
	if s.Tree != nil {
		_ = s.Tree.Place(nil) // only a Runner can fail
	}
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
