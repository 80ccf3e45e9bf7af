package api

import (
	"reflect"
	"testing"

	"github.com/musterdb/muster/cluster/api/internal/policy"
	"github.com/musterdb/muster/query/ast"
)

func TestEveryStatementHasAHandler(t *testing.T) {
	if len(statementTable()) != len(handlers) {
		t.Error("a statement has two rows in statementTable")
	}
	for _, stmt := range ast.Statements() {
		switch h := handlers[reflect.TypeOf(stmt)]; {
		case h == nil:
			t.Errorf("%T needs a row in statementTable", stmt)
		case h.run == nil:
			t.Errorf("the row of %T needs a run", stmt)
		case (h.rule.Action == "") == (h.ruleBy == nil):
			t.Errorf("the row of %T needs either rule or ruleBy", stmt)
		case h.check == nil && (h.checkAtPrepare || ast.TraitsOf(stmt).Query):
			t.Errorf("the row of %T needs a check", stmt)
		}
	}
}

// TestRolesAreAskedOnTheBaseThatIsNeeded holds the two tables together: a statement over a base whose rule did not name that
// base would skip its roles and its mask.
func TestRolesAreAskedOnTheBaseThatIsNeeded(t *testing.T) {
	var all []ast.Stmt
	for _, stmt := range ast.Statements() {
		all = append(all, stmt)
	}
	for kind := range ast.ShowSources + 1 {
		all = append(all, &ast.Show{Kind: kind})
	}
	for kind := range ast.KindWaterfall + 1 {
		all = append(all, &ast.Drop{Kind: kind}, &ast.Rename{Kind: kind})
	}
	for _, stmt := range all {
		if needs, rule := ast.TraitsOf(stmt).NeedsBase, ruleOf(stmt); needs != (rule.Scope == policy.OnBase) {
			t.Errorf("%T: NeedsBase is %v, but its rule is %+v", stmt, needs, rule)
		}
	}
}
