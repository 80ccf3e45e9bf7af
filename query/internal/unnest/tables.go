package unnest

import (
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/names"
	"github.com/musterdb/muster/storage/schema"
)

// checkSelectors refuses a rewriting that has made a selector of events from a FROM which names another table, or none. The binder
// could only report a missing event.
func checkSelectors(written, flat ast.Stmt, sch *schema.Schema) (err error) {
	others := map[ast.Ident]bool{} // with their positions, which the rewriting keeps
	for _, s := range ast.Selects(written) {
		if r, ok := names.FindRelation(sch, s.From.Name); !ok || r.Table != nil {
			others[s.From] = true
		}
	}
	if len(others) == 0 {
		return nil
	}
	for _, x := range ast.Expressions(flat) {
		ast.Walk(x, func(x ast.Expr) bool {
			var sel *ast.Selector
			switch x := x.(type) {
			case *ast.Did:
				sel = x.Sel
			case *ast.Aggregate:
				sel = x.Sel
			}
			if err == nil && sel != nil && len(sel.Events) == 1 && others[sel.Events[0]] {
				err = names.NotInShards(sch, sel.Events[0])
			}
			return err == nil
		})
	}
	return err
}
