package dump

import (
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/views"
	"github.com/musterdb/muster/storage/schema"
)

// Views and segments may read each other. So the segments are first made with conditions that name no view, or without members. Then
// come the views, and then these segments again, as they were written.

// views writes each view after those that it reads.
func (s *script) views() {
	written := map[string]bool{}
	var write func(view string)
	write = func(view string) {
		v, exists := s.Schema.View(view)
		if !exists || written[view] {
			return
		}
		written[view] = true
		for _, read := range v.Reads {
			write(read)
		}
		s.statement(View("CREATE VIEW ", v))
	}
	for _, v := range s.Schema.Views {
		write(v.Name)
	}
}

// View returns the statement that defines a view, after its first words.
func View(verb string, v *schema.View) string {
	var with options
	with.add(ast.OptionDialect, views.DialectOf(v).String())
	return verb + views.Spelling(v.Name) + when(v.Columns != nil, " "+list(v.Columns, views.Spelling)) + with.clause() + " AS " + v.Text
}

// readersOfViews writes the definitions that read views or refresh.
func (s *script) readersOfViews() {
	for d := range s.Schema.Definitions() {
		switch missing := s.Schema.MissingView(d); {
		case d.Building, d.Written == nil && !d.Refreshes():
		case missing != "":
			s.Warn("the definition of " + name(d.Name) + " reads the view " + name(missing) + ", which has been dropped, so it will not follow that view")
		default:
			s.statement(Replacement(d))
		}
	}
}
