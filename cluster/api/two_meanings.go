package api

import (
	"slices"
	"strings"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/lex"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// Definitions and sends always have Muster's meaning and the base's time zone. A caller in the dialect postgresql counts an audience with
// one text and then sends to it with the same, so where the two would choose different contacts, the condition is converted. If that fails, a
// known difference refuses the statement. So does any other difference of the plans, unless the caller has chosen the dialect: then it
// gives a warning.

// settleMeaning gives the execution of such a statement a tree with one meaning, or returns its refusal.
func (x *execution) settleMeaning() error {
	t := x.tree
	if err := x.refuseDivisionInDefinition(); err != nil {
		return err
	}
	if x.req.Dialect != ast.PostgreSQL || !definesOrSends(t.stmt) {
		return nil
	}
	sch, err := x.schema()
	if _, satisfied := x.satisfied(t.stmt); err != nil || satisfied {
		return err
	}
	found := x.differencesOf(t, sch)
	if forms := portableForms(x, sch, found); len(forms) > 0 {
		x.tree = &parsed{stmt: ast.Rewrite(t.stmt, func(root ast.Expr) ast.Expr { return forms[root] }), trees: t.trees, converted: true}
		// A rewrite may have used a parameter up, whose value would then be refused as a stray one.
		if err := bind.CheckParameters(t.stmt, x.req.Params); err != nil {
			return err
		}
		x.req.Params = bind.UsedParameters(x.tree.stmt, x.req.Params)
		// In lower case, a name may be one that the caller must not read.
		x.admitted = x.tree.stmt
		if err := x.policy(sch).Mask.CheckStatement(x.admitted); err != nil {
			return err
		}
		found = x.differencesOf(x.tree, sch)
		for _, form := range forms {
			found = slices.DeleteFunc(found, isAbout(form))
		}
	}
	// Stored texts are printed without quotes, so a name that fits two attributes may mean either.
	for _, root := range ast.Expressions(x.flat(t)) {
		found = append(found, foldedNames(root, sch)...)
	}
	for _, root := range ast.Expressions(x.flat(x.tree)) {
		if x.dependsOnZone(root, sch) {
			found = append(found, diag.Warning{Span: root.Span(), Msg: "days and hours are those of the base's time zone", Hint: "SET TIME ZONE to the base's"})
		}
	}
	if len(found) == 0 && x.req.DialectIsDefault && len(x.unverified) > 0 {
		return diag.New(diag.Invalid, x.unverified[0].Span, "this would be saved with Muster's rules, which may give another result than a query on this connection").
			WithHint("SET muster.dialect = 'muster' gives both Muster's meaning. After SET muster.dialect = 'postgresql' it is saved with a warning")
	}
	if len(found) == 0 {
		return nil
	}
	return diag.New(diag.Invalid, found[0].Span, "this would not mean what it does in a query on this connection: here, %s", found[0].Msg).
		WithHint("%s", phrase.JoinHints(found[0].Hint, "SET muster.dialect = 'muster' for both"))
}

func definesOrSends(stmt ast.Stmt) bool {
	switch stmt.(type) {
	case *ast.CreateSegment, *ast.CreateWaterfall, *ast.CreateValue, *ast.TrackContacts,
		*ast.CreateTrigger, *ast.CreateChannel, *ast.AlterChannel, *ast.CreateCampaign, *ast.AlterCampaign:
		return true
	}
	return false
}

// portableForms converts those conditions of a statement that have another meaning in Muster's dialect, or none. It leaves out the ones
// that have no portable form.
func portableForms(x *execution, sch *schema.Schema, differences []diag.Warning) map[ast.Expr]ast.Expr {
	written := convertible(x.tree.stmt)
	reread, err := asPostgreSQL(x)
	meant := convertible(reread)
	if err != nil || len(meant) != len(written) {
		return nil
	}
	opt := x.bindOptions(sch)
	opt.Differs = nil
	inSession := opt
	inSession.Zone = x.req.Zone
	forms := map[ast.Expr]ast.Expr{}
	for i, root := range written {
		_, err := bind.Rows(bind.ContactsTable, conditionOn(root), sch, opt)
		isRefused := err != nil || slices.ContainsFunc(differences, isAbout(root)) || x.dependsOnZone(root, sch)
		asMuster := root
		if isRefused {
			asMuster = nil
		}
		form, counts := bind.Portable(meant[i], asMuster, sch, inSession)
		if !counts || form.Needless {
			continue
		}
		improves := form.Verified || form.Converted && !hasKnownDifference(x, form.Text, sch)
		// A conversion must not get a statement refused that would be accepted without it.
		if improves && (isRefused || canStore(x, form.Tree, sch)) {
			forms[root] = form.Tree
		}
		if forms[root] == nil || !form.Verified {
			x.unverified = append(x.unverified, diag.Warning{
				Span: root.Span(),
				Msg:  "this is computed by Muster's rules, which may give another result than a query in the dialect postgresql",
				Hint: "compare its COUNT in both dialects",
			})
		}
	}
	return forms
}

// hasKnownDifference says whether a converted text still gets a warning of a difference. Its tree lacks the spans that these need.
func hasKnownDifference(x *execution, text string, sch *schema.Schema) bool {
	value, err := parse.Condition(text)
	return err != nil || len(x.differencesOf(&parsed{stmt: &ast.Count{Where: value}}, sch)) > 0
}

// canStore says whether a converted value passes the checks of the cluster's version and of the time zone.
func canStore(x *execution, value ast.Expr, sch *schema.Schema) bool {
	stmt := &ast.Count{Where: value}
	isNew := hasExpression(stmt, bind.IsBorrowed) || hasNewFormula(stmt)
	return (!isNew || x.node.NeedVersion(catalog.VersionOfBorrowedForms) == nil) && !x.dependsOnZone(value, sch)
}

// convertible returns the expressions of a statement that a query on contacts could have in the same words.
func convertible(stmt ast.Stmt) (roots []ast.Expr) {
	switch s := stmt.(type) {
	case *ast.CreateSegment:
		roots = append(roots, s.Where)
	case *ast.CreateCampaign:
		roots = append(roots, s.Audience)
	case *ast.AlterCampaign:
		roots = append(roots, s.Audience)
	case *ast.TrackContacts:
		roots = append(roots, s.Where)
	case *ast.CreateValue:
		roots = append(roots, s.X)
	case *ast.CreateChannel:
		roots = append(roots, s.Consent)
	case *ast.AlterChannel:
		roots = append(roots, s.Consent)
	case *ast.CreateWaterfall:
		for _, part := range s.Parts {
			roots = append(roots, part.Where)
		}
	}
	return slices.DeleteFunc(roots, func(root ast.Expr) bool { return root == nil })
}

// isAbout returns a test of whether a warning begins inside an expression.
func isAbout(root ast.Expr) func(diag.Warning) bool {
	at := root.Span()
	return func(w diag.Warning) bool { return at.Start <= w.Span.Start && w.Span.Start < at.End }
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
	return found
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
