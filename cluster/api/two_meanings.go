package api

import (
	"slices"
	"strings"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/lex"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// Definitions and sends always have Muster's meaning and the base's time zone. A caller in the dialect postgresql counts an audience with
// one text and then sends to it with the same, so these statements are refused where the two would choose different contacts.

// refuseSecondMeaning returns the error of such a statement.
func (x *execution) refuseSecondMeaning(t *parsed) error {
	if x.req.Dialect != ast.PostgreSQL || !definesOrSends(t.stmt) {
		return nil
	}
	sch, err := x.schema()
	if _, satisfied := x.satisfied(t.stmt); err != nil || satisfied {
		return err
	}
	found := x.differencesOf(t, sch)
	for _, root := range ast.Expressions(x.flat(t)) {
		found = append(found, foldedNames(root, sch)...)
		if x.dependsOnZone(root, sch) {
			found = append(found, diag.Warning{Span: root.Span(), Msg: "days and hours are those of the base's time zone", Hint: "SET TIME ZONE to the base's"})
		}
	}
	if len(found) == 0 {
		return nil
	}
	return diag.New(diag.Invalid, found[0].Span, "this would not mean what it does in a query on this connection: here, %s", found[0].Msg).
		WithHint("%s", phrase.JoinHints(found[0].Hint, "or SET muster.dialect = 'muster' for both"))
}

func definesOrSends(stmt ast.Stmt) bool {
	switch stmt.(type) {
	case *ast.CreateSegment, *ast.CreateWaterfall, *ast.CreateValue, *ast.TrackContacts,
		*ast.CreateTrigger, *ast.CreateChannel, *ast.AlterChannel, *ast.CreateCampaign, *ast.AlterCampaign:
		return true
	}
	return false
}

// differencesOf binds a statement, and returns the places at which PostgreSQL computes another result.
func (x *execution) differencesOf(t *parsed, sch *schema.Schema) (found []diag.Warning) {
	trial := &execution{Session: x.Session, planning: x.planning, req: x.req, tree: t, admitted: x.admitted, rule: x.rule}
	trial.onDifference = func(w diag.Warning) { found = append(found, w) }
	opt := trial.bindOptions(sch)
	// Errors are left to the statement's run.
	if _, ok := t.stmt.(*ast.CreateTrigger); ok { // its expressions may be about an event
		_ = handlerOf(t.stmt).check(trial, t.stmt, sch, opt)
	} else {
		for _, root := range ast.Expressions(t.stmt) {
			_, _ = bind.Rows(bind.ContactsTable, conditionOn(root), sch, opt)
		}
	}
	counted := countedInDays(t.stmt)
	found = slices.DeleteFunc(found, func(w diag.Warning) bool { return bind.IsOfDateDifference(w) && counted[w.Span] })
	return append(found, x.lint(t).Differences...)
}

// countedInDays returns the places of the subtractions at which a difference of DATEs is a number of days in both dialects.
func countedInDays(stmt ast.Stmt) map[ast.Span]bool {
	places := map[ast.Span]bool{}
	for _, root := range ast.Expressions(stmt) {
		ast.Walk(root, func(x ast.Expr) bool {
			for _, operand := range operandsInDays(x) {
				if difference, ok := innermostDays(operand).(*ast.Binary); ok && difference.Op == ast.OpSub {
					places[difference.Span()] = true
				}
			}
			return true
		})
	}
	return places
}

// innermostDays looks through what both dialects compute alike of days: abs, adding a number, and dividing by a fraction.
func innermostDays(x ast.Expr) ast.Expr {
	x = ast.Bare(x)
	if abs := ast.CallOf(x, "abs"); abs != nil && len(abs.Args) == 1 {
		return innermostDays(abs.Args[0])
	}
	step, ok := x.(*ast.Binary)
	if !ok {
		return x
	}
	number, ok := step.Y.(*ast.Literal)
	adds := ok && (step.Op == ast.OpAdd || step.Op == ast.OpSub) && number.Kind == ast.LitInt
	divides := ok && step.Op == ast.OpDiv && number.Kind == ast.LitDecimal
	if adds || divides {
		return innermostDays(step.X)
	}
	return x
}

// operandsInDays returns the operands that a node compares, rounds, casts to a number or divides by a duration.
func operandsInDays(x ast.Expr) []ast.Expr {
	switch x := x.(type) {
	case *ast.Binary:
		unit, isLiteral := x.Y.(*ast.Literal)
		if ast.OpEq <= x.Op && x.Op <= ast.OpGe || x.Op == ast.OpDiv && isLiteral && unit.Kind == ast.LitDuration {
			return []ast.Expr{x.X, x.Y}
		}
	case *ast.IsDistinct:
		return []ast.Expr{x.X, x.Y}
	case *ast.IsNull:
		return []ast.Expr{x.X}
	case *ast.Between:
		return []ast.Expr{x.X, x.Lo, x.Hi}
	case *ast.In:
		return append([]ast.Expr{x.X}, x.Values...)
	case *ast.TryCast:
		if slices.Contains([]string{"INT", "DECIMAL", "FLOAT"}, x.Type.Name) {
			return []ast.Expr{x.X}
		}
	case *ast.Call:
		if ast.CallOf(x, "round", "floor", "ceil") != nil {
			return x.Args
		}
	}
	return nil
}

// foldedNames finds the names that are those of another attribute in lower case.
func foldedNames(root ast.Expr, sch *schema.Schema) (found []diag.Warning) {
	ast.Walk(root, func(x ast.Expr) bool {
		n, ok := x.(*ast.Name)
		if !ok || n.Parts[0].Quoted {
			return true
		}
		name := ast.Dotted(n.Parts)
		if lower := strings.ToLower(name); lower != name && sch.Readable(name) && sch.Readable(lower) {
			found = append(found, diag.Warning{Span: n.Span(), Msg: "a name keeps its capitals", Hint: "write " + lex.Quote(name, '"') + " or " + lower})
		}
		return true
	})
	return found
}

// dependsOnZone says whether a value of a contact may be another in the request's time zone than in the base's.
func (x *execution) dependsOnZone(value ast.Expr, sch *schema.Schema) (depends bool) {
	baseZone, err := bind.Zone(sch)
	if err != nil || x.req.Zone == nil || x.req.Zone.Name() == baseZone.Name() {
		return false
	}
	opt := x.bindOptions(sch)
	opt.Differs = nil
	test := conditionOn(value)
	inBase, err := bind.Rows(bind.ContactsTable, test, sch, opt)
	if err != nil {
		return false
	}
	opt.Zone = x.req.Zone
	asked, err := bind.Rows(bind.ContactsTable, test, sch, opt)
	if err != nil { // it names a segment that needs the base's zone, which a query then has too
		return false
	}
	plan.Visit(asked, func(e plan.Expr) { depends = depends || plan.UsesZone(e) })
	asked.Zone = inBase.Zone
	return depends || asked.String() != inBase.String()
}

// conditionOn returns a condition that computes a value of any type.
func conditionOn(value ast.Expr) ast.Expr {
	return &ast.IsNull{X: &ast.Paren{X: value, At: value.Span()}, At: value.Span()}
}
