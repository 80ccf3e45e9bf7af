package api

import (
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
	return append(found, x.lint(t).Differences...)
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
