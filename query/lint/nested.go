package lint

import (
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/internal/unnest"
)

// nested checks a statement in the form in which it is bound. Of one that is no single plan it checks the SELECTs that read one table
// of the base.
func (c *checker) nested(stmt ast.Stmt) {
	flat, err := unnest.Statement(stmt, c.sch)
	if err == nil {
		if flat == stmt || !tooLarge(flat) {
			c.stmt(flat)
		}
		return
	}
	selects, named := ast.Selects(stmt), map[string]bool{}
	for _, s := range selects {
		for _, w := range s.With {
			named[w.Name.Name] = true
		}
	}
	for _, s := range selects {
		if s.From.Name == "" || named[s.From.Name] || len(ast.Selects(s)) > 1 {
			continue
		}
		piece := *s
		piece.AsOf = selects[0].AsOf
		if flat, err := unnest.Statement(&piece, c.sch); err == nil {
			c.stmt(flat)
		}
	}
}
