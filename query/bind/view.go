package bind

import (
	"cmp"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/views"
	"github.com/musterdb/muster/storage/schema"
)

// flatCondition unnests a condition that will be stored, and so is in Muster's dialect.
func flatCondition(cond ast.Expr, sch *schema.Schema, opt Options) (ast.Expr, error) {
	count := &ast.Count{Where: cond}
	named := views.Named(count, sch)
	if len(named) > 0 && !opt.FollowsViews {
		return nil, diag.New(diag.NotYet, cond.Span(), "this definition would not follow changes of the view %s", phrase.Name(named[0])).
			WithHint("save the condition as a segment, which does, and write IN SEGMENT here")
	}
	flat, err := Flatten(count, sch, ast.Muster)
	if err == nil {
		return flat.(*ast.Count).Where, nil
	}
	if len(named) == 0 || !NeedsGeneralLayer(err) {
		return nil, err
	}
	return flatInBothDialects(count, sch, opt)
}

// flatInBothDialects unnests a condition over views of another dialect. One plan has one dialect, so that takes a condition which,
// with its views, means the same in both.
func flatInBothDialects(count *ast.Count, sch *schema.Schema, opt Options) (ast.Expr, error) {
	expanded, err := views.ExpandAsOwn(count, sch)
	if err != nil {
		return nil, err
	}
	flat, err := Flatten(expanded, sch, ast.Muster)
	if err != nil {
		return nil, err
	}
	c, err := newComparison(Caller{}, sch, opt)
	if err != nil {
		return nil, err
	}
	cond := flat.(*ast.Count).Where
	plain := ast.WithoutDialect(cond)
	own, ownErr := c.meaningOf(plain, nil)
	theirs, err := c.meaningOf(Wrapped(plain, nil), nil)
	if ownErr != nil && err != nil {
		return nil, err
	}
	written, _ := c.meaningOf(cond, nil)
	if own.plan != "" && own.plan == theirs.plan && own.plan == written.plan && !own.differs && !c.dependsOnCalendar(plain, theirs) {
		return plain, nil
	}
	return nil, diag.New(diag.Invalid, count.Where.Span(), "this condition and its views have different dialects, in which they compute different values").
		WithHint("write %s(…) around the term that reads a view of that dialect, or use a static segment with REFRESH EVERY", ast.InPostgreSQL).
		Because(diag.NotOnePlan)
}

// WithLiterals returns an expression with the values of its parameters written out.
func WithLiterals(x ast.Expr, params map[string]schema.Value) (ast.Expr, error) {
	if len(Parameters(&ast.Count{Where: x})) == 0 {
		return x, nil
	}
	x, err := Durations(x, params)
	if err != nil {
		return nil, err
	}
	in := &inliner{params: params, castsTimes: true}
	x = ast.Rewrite(x, in.replace)
	return x, in.err
}

// InItsDialect returns a condition without the ast.InPostgreSQL around all of it, and the options that then give it its meaning.
func InItsDialect(condition ast.Expr, opt Options) (ast.Expr, Options, error) {
	call := ast.CallOf(condition, ast.InPostgreSQL)
	if call == nil || !HasSubquery(call) {
		return condition, opt, nil
	}
	zone, err := ZoneOf(call)
	opt.Dialect, opt.Zone = ast.PostgreSQL, cmp.Or(zone, opt.Zone)
	return call.Args[0], opt, err
}
