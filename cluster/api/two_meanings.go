package api

import (
	"errors"
	"slices"

	"github.com/musterdb/muster/cluster/api/internal/describe"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/schema"
)

// Definitions and sends are bound in Muster's dialect and the base's time zone. A caller in the dialect postgresql counts an audience with
// one text and then sends to it with the same. So each expression of such a statement is replaced by one that has the meaning of that
// caller's query (bind.WithMeaning).

// settleMeaning gives the execution of such a statement a tree with that meaning, or returns its refusal.
func (x *execution) settleMeaning() error {
	if err := x.refuseTimesOfTwoZones(); err != nil {
		return err
	}
	t := x.tree
	written := ast.MeantAsInQueries(t.stmt)
	if x.req.Dialect != ast.PostgreSQL || len(written) == 0 {
		return nil
	}
	sch, err := x.schema()
	if _, satisfied := x.satisfied(t.stmt); err != nil || satisfied {
		return err
	}
	caller := bind.Caller{On: eventOf(x, sch), Zone: x.req.Zone}
	var meant []ast.Expr
	reread, rereadErr := asPostgreSQL(x)
	if rereadErr == nil {
		meant = ast.MeantAsInQueries(reread)
	}
	forms := map[ast.Expr]ast.Expr{}
	for _, root := range written {
		var form ast.Expr
		err := rereadErr
		if at := slices.IndexFunc(meant, overlaps(root)); at >= 0 {
			form, err = withMeaning(x, root, meant[at], caller, sch)
		}
		if refusal, ok := errors.AsType[divisionRefusal](err); ok {
			return refusal.error
		}
		// What no query on this connection can have, such as a name with capitals, keeps Muster's meaning where that is no surprise.
		if err != nil && bind.MayMislead(root, caller, sch, x.bindOptions(sch)) {
			return err
		}
		if form != nil && form != root {
			forms[root] = form
		}
	}
	if len(forms) == 0 {
		return nil
	}
	x.tree = &parsed{stmt: ast.Rewrite(t.stmt, func(root ast.Expr) ast.Expr { return forms[root] }), trees: t.trees, converted: true}
	// In lower case, a name may be one that the caller must not read.
	x.admitted = x.tree.stmt
	return x.policy(sch).Mask.CheckStatement(x.admitted)
}

// overlaps returns a test of whether an expression of another tree has the place of one in the text.
func overlaps(root ast.Expr) func(ast.Expr) bool {
	return func(other ast.Expr) bool {
		return other.Span().Start < root.Span().End && root.Span().Start < other.Span().End
	}
}

// divisionRefusal is an error of bind.AmbiguousDivision.
type divisionRefusal struct{ error }

func (r divisionRefusal) Unwrap() error { return r.error }

// withMeaning is bind.WithMeaning for one expression of the statement.
func withMeaning(x *execution, written, meant ast.Expr, caller bind.Caller, sch *schema.Schema) (ast.Expr, error) {
	opt := x.bindOptions(sch)
	if x.req.DialectIsDefault {
		opt.OnIntegerDivision = func(division *ast.Binary) error { return divisionRefusal{bind.AmbiguousDivision(x.req.Text, division)} }
	}
	form, err := bind.WithMeaning(written, meant, caller, sch, opt)
	segment, isSegment := x.tree.stmt.(*ast.CreateSegment)
	if form == written || !isSegment || segment.Kind != ast.SegmentStatic || !bind.HasSubquery(meant) {
		return form, err
	}
	// A static segment takes any subquery, and operators then run all of its condition in the dialect.
	form = bind.Wrapped(meant, caller.Zone)
	if _, err := x.planMembers(form, sch, opt); err != nil {
		return nil, err
	}
	return form, nil
}

// eventOf returns the event that the expressions of a trigger's statement are about, or nil.
func eventOf(x *execution, sch *schema.Schema) *ast.TriggerEvent {
	switch s := x.tree.stmt.(type) {
	case *ast.CreateTrigger:
		return s.Event
	case *ast.AlterTrigger:
		if s.On != nil && s.On.Trigger().Event != nil {
			return s.On.Trigger().Event
		}
		if old, err := describe.FindTrigger(x.node.Catalog(), sch, s.Name); err == nil && old.OnEvent != nil {
			on, _ := old.OnEvent.Tree() // it is canonical
			return on
		}
	}
	return nil
}

// isAbout returns a test of whether a warning begins inside an expression.
func isAbout(root ast.Expr) func(diag.Warning) bool {
	at := root.Span()
	return func(w diag.Warning) bool { return at.Start <= w.Span.Start && w.Span.Start < at.End }
}
