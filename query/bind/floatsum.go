package bind

import (
	"slices"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// Flattening knows no types, and splits a sum over events into one for each contact or group, and a sum of these. For FLOATs that would
// round twice (rule 4.5). A POPULATION then adds up the events themselves, and any other such sum is left to the operators.

// floatsOfAllEvents binds what flattening has made of a subquery's sum or average of FLOATs. ok is false for any other expression.
func floatsOfAllEvents(b *binder, x ast.Expr) (e plan.Expr, ok bool, err error) {
	all := ast.OfAllEvents(x)
	if all == nil || HasOlderDefaults(b.tables) || b.checkRelativeAllowed(all) != nil {
		return nil, false, nil
	}
	each, err := b.ranked(all, all.X, nil)
	if err != nil || !isSumOfFloats(each.By) {
		return nil, false, err
	}
	if b.rewrites != nil {
		b.rewrites.noteCast(x, func(edited ast.Expr) ast.Expr { return ast.OfAllEvents(edited) })
	}
	e, err = b.population(all)
	return e, true, err
}

func isSumOfFloats(e plan.Expr) bool {
	sum, ok := e.(*plan.Agg)
	return ok && sum.Fn == plan.AggSum && sum.Type().Kind == schema.KindFloat && sum.Window.Own == nil
}

// checkSumOfFloats checks the argument of ast.SumOfEvents or ast.AvgOfEvents.
func checkSumOfFloats(b *binder, x *ast.Population, each plan.Expr) error {
	if HasOlderDefaults(b.tables) {
		return diag.New(diag.NotYet, x.Fn.At, "%s is known once the upgrade of the cluster is final", x.Fn.Name)
	}
	if isSumOfFloats(each) {
		return nil
	}
	return diag.New(diag.Type, x.X.Span(), "%s takes a contact's sum of FLOATs; %s", x.Fn.Name, phrase.Typed(x.X, each.Type())).
		WithHint("write a subquery, such as (SELECT sum(amount) FROM purchase)")
}

// checkRoundedOnce refuses an aggregate or a window function that flattening has made of a sum of FLOATs, unless each group is one contact.
func checkRoundedOnce(b *binder, fn ast.Ident, at ast.Span, arg operand) error {
	if arg.E.Type().Kind != schema.KindFloat || !ast.WasSumOverEvents(fn, at, arg.X) {
		return nil
	}
	isID := func(term plan.Expr) bool {
		attr, ok := term.(*plan.Attr)
		return ok && attr.ID == schema.AttrIDOf
	}
	if _, ofGroups := arg.E.(*plan.TotalRef); !ofGroups && slices.ContainsFunc(b.scope.group.q.Group, isID) {
		return nil
	}
	return roundedTwice(at)
}

func roundedTwice(at ast.Span) error {
	return diag.New(diag.NotYet, at, "only a SELECT can add up these FLOATs without rounding twice").Because(diag.NotOnePlan)
}

// checkAverageOfFloats refuses a division that flattening has made of an average of FLOATs over the rows of a statement.
func checkAverageOfFloats(x *ast.Binary, sum plan.Expr) error {
	total, ok := x.X.(*ast.Aggregate)
	if ok && sum.Type().Kind == schema.KindFloat && x.WasAverage() && ast.WasSumOverEvents(total.Fn, total.At, total.Arg) {
		return roundedTwice(total.At)
	}
	return nil
}
