package bind

import (
	"errors"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/names"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/print"
	"github.com/musterdb/muster/storage/schema"
)

// A stored text is bound again at each use, under later schemas and by nodes of other releases. So it must not depend on its context:
// it has no parameters, no implicit casts, and no name that a new column could shadow. An expression gets that form by being bound as
// in a query, while the binder notes what it takes from the context (rewrites.go).

// Inline returns the stored form of a condition on contacts. Its subqueries are unnested.
func Inline(cond ast.Expr, sch *schema.Schema, opt Options) (ast.Expr, error) {
	flat, err := flatCondition(cond, sch, opt)
	if err != nil {
		return nil, err
	}
	return normaliser{sch: sch, opt: opt}.storedForm(flat)
}

// WithoutImplicitCasts returns the stored form of a valid condition that has no parameters. It returns cond itself if that has no
// implicit cast.
func WithoutImplicitCasts(cond ast.Expr, sch *schema.Schema, opt Options) ast.Expr {
	flat, err := Flatten(&ast.Count{Where: cond}, sch, ast.Muster)
	if err != nil {
		return cond
	}
	n := normaliser{sch: sch, opt: opt}
	bound, err := n.bind(flat.(*ast.Count).Where)
	if err != nil || !bound.hasCasts {
		return cond
	}
	stored, err := n.storedForm(bound.tree)
	if err != nil {
		return cond
	}
	return stored
}

// normaliser converts expressions to their stored form.
type normaliser struct {
	on  *ast.TriggerEvent // the event that they are about, or nil for a contact
	sch *schema.Schema
	opt Options

	// These take the place of those in opt, which are about the statement as it was written.
	types   map[ast.Span]plan.Type
	differs func(diag.Warning)
}

// storedForm takes an expression without subqueries. The caller must bind the result, which reports its mistakes.
func (s normaliser) storedForm(x ast.Expr) (ast.Expr, error) {
	x, err := s.withValues(x)
	if err != nil {
		return nil, err
	}
	bound, err := s.bind(x)
	if err == nil && bound.castsSharedOperand() {
		separated := bound.withSingleComparisons()
		if !fitsDefinition(separated) {
			return nil, cannotStoreError(diag.Limit, x, "it would be too long")
		}
		bound, _ = s.bind(separated)
	}
	// The rewrites before a mistake are applied too, or the caller would report one of them in its place.
	x = bound.apply()
	if !bound.hasCasts {
		return x, nil
	}
	// Explicit casts may take an expression beyond the limits of the parser.
	_, err = parse.Condition(print.Expr(x))
	if refusal, ok := errors.AsType[*diag.Error](err); ok {
		return nil, cannotStoreError(refusal.Code, x, refusal.Msg)
	}
	return x, err
}

// fitsDefinition bounds the text of a tree in which rewrites have repeated operands.
func fitsDefinition(x ast.Expr) bool {
	left := schema.MaxSegmentText
	ast.Walk(x, func(x ast.Expr) bool {
		left--
		if l, ok := x.(*ast.Literal); ok {
			left -= len(l.Text)
		}
		return left >= 0
	})
	return left >= 0
}

func cannotStoreError(code diag.Code, x ast.Expr, why string) error {
	return diag.New(code, x.Span(), "this cannot be stored with its values converted: %s", why).
		WithHint("write the values in the types that they are compared with, such as 30 or 30d")
}

// withValues replaces parameters by constants.
func (s normaliser) withValues(x ast.Expr) (ast.Expr, error) {
	if len(Parameters(&ast.Count{Where: x})) == 0 {
		return x, nil
	}
	x, err := Durations(x, s.opt.Params)
	if err != nil {
		return nil, err
	}
	asked, err := s.bind(x)
	if err != nil {
		return nil, err
	}
	in := &inliner{params: s.opt.Params, listTypes: asked.listTypes, cells: asked.cells}
	x = ast.Rewrite(asked.tree, in.replace)
	if in.err != nil || !in.hasTimes {
		return x, in.err
	}

	// A time is written as a plain text only if its place reads that as the same time.
	if plain, err := s.bind(x); err == nil && plain.planText() == asked.planText() {
		return x, nil
	}
	in = &inliner{params: s.opt.Params, listTypes: asked.listTypes, cells: asked.cells, castsTimes: true}
	x = ast.Rewrite(asked.tree, in.replace)
	return x, in.err
}

// notedPlan is a bound expression with the rewrites of its syntax.
type notedPlan struct {
	*rewrites
	expr      plan.Expr
	relatives []plan.Relative
	binder    *binder
}

func (p notedPlan) planText() string {
	text := []byte(plan.String(p.expr))
	for _, r := range p.relatives {
		text = append(text, plan.RelativeString(r)...)
	}
	return string(text)
}

// bind binds an expression as a query would. After an error, the result has the rewrites up to there.
func (s normaliser) bind(x ast.Expr) (notedPlan, error) {
	out := notedPlan{rewrites: newRewrites(x)}
	opt := s.opt
	opt.Types = s.types
	opt.Sources = nil
	opt.Differs = s.differs
	opt.orContact = s.on != nil
	b, err := newBinder(s.sch, opt, names.Scope{})
	if err != nil {
		return out, err
	}
	if s.on != nil {
		if err := b.from(b.newQuery(), s.on.Name); err != nil {
			return out, err
		}
		if err := b.nameRow(s.on.As); err != nil {
			return out, err
		}
	}
	b.rewrites = out.rewrites
	out.binder = b
	out.expr, err = b.expr(out.tree)
	if err != nil {
		return out, err
	}
	out.relatives = b.rels.list
	return out, checkPlanSize(plan.Size(out.expr, maxNodes), x.Span())
}
