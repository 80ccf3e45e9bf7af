package describe

import "github.com/musterdb/muster/query/ast"

func (x *Statement) showHeld(stmt *ast.ShowHeld) error {
	sch, err := x.Schema()
	if err != nil {
		return err
	}
	t, err := FindTrigger(x.Node.Catalog(), sch, stmt.Trigger)
	if err == nil {
		err = x.Policy(sch).Mask.CheckTrigger(&t.TriggerDefinition)
	}
	if err != nil {
		return err
	}
	return x.table([]column{{"contact", textColumn}})
}
