package follow

import (
	"cmp"
	"reflect"
	"slices"
	"strings"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/views"
	"github.com/musterdb/muster/storage/schema"
)

// views rewrites the views. Each keeps the names of its columns, so what reads it stays as it is.
func (p *planner) views() error {
	visited := map[string]bool{}
	for i := range p.before.sch.Views {
		if err := p.view(&p.before.sch.Views[i], visited); err != nil {
			return err
		}
	}
	return nil
}

// view rewrites one, after those that it reads.
func (p *planner) view(old *schema.View, visited map[string]bool) error {
	if visited[old.Name] {
		return nil
	}
	visited[old.Name] = true
	for _, name := range old.Reads {
		if read, exists := p.before.sch.View(name); exists {
			if err := p.view(read, visited); err != nil {
				return err
			}
		}
	}
	e := editor{planner: p, owner: owner{kind: "view", name: old.Name, statement: "CREATE OR REPLACE VIEW"}}
	e.isHidden = p.Mask.CheckView(ast.Ident{Name: old.Name}) != nil
	v, _ := p.after.sch.View(old.Name)
	v.Text = e.text(form{dialect: views.DialectOf(old)}, old.Text)
	if v.Text != old.Text {
		p.Rewrite.Views = append(p.Rewrite.Views, *v)
		p.followers++
	}
	return e.err
}

// withColumnsListed returns a text in which each star over the table of a renamed column is written out. Only a list can keep the
// column's name.
func (e *editor) withColumnsListed(b bound) string {
	table, columns := e.renamedColumns()
	hasThem := func(s *ast.Source) bool {
		return s.Table != nil && s.Table.Name == table && s.Members() == nil && len(s.Columns) == 0
	}
	var edits []edit
	visitFields(reflect.ValueOf(b.tree), func(node any) bool {
		q, _ := node.(ast.Select)
		for _, star := range q.Items {
			if !star.Star || !b.isInText(star.At) {
				continue
			}
			all := tablesOf(q.Input())
			meant := slices.DeleteFunc(slices.Clone(all), func(s *ast.Source) bool { return star.Of != nil && knownAs(s) != star.Of.Name })
			if !slices.ContainsFunc(meant, hasThem) {
				continue
			}
			var listed []string
			for _, s := range meant {
				qualifier := ""
				if len(all) > 1 {
					qualifier = spelled(knownAs(s), b.dialect) + "."
				}
				if !hasThem(s) {
					listed = append(listed, qualifier+"*")
					continue
				}
				for _, name := range columns {
					listed = append(listed, qualifier+spelled(name, b.dialect))
				}
			}
			edits = append(edits, edit{star.At, strings.Join(listed, ", ")})
		}
		return true
	})
	return b.edited(edits)
}

// renamedColumns returns the table in which a column is renamed, and what * has listed of it. Both are empty for any other change.
func (e *editor) renamedColumns() (table string, columns []string) {
	r := e.Renaming
	if lookup, exists := e.before.sch.Table(r.Table, false); exists && r.Kind == ast.KindLookup {
		columns = []string{lookup.Key}
		for _, c := range lookup.Columns {
			columns = append(columns, c.Name)
		}
		return r.Table, columns
	}
	table = r.Table
	if r.Kind == ast.KindAttribute {
		table = bind.ContactsTable
	}
	for _, item := range bind.AllColumns(table, e.before.sch) {
		columns = append(columns, item.Name)
	}
	return table, columns
}

// tablesOf returns the tables of a FROM, which may be nil, in their order.
func tablesOf(s *ast.Source) []*ast.Source {
	switch {
	case s == nil:
		return nil
	case s.Join != nil:
		return slices.Concat(tablesOf(s.Join.Left), tablesOf(s.Join.Right))
	}
	return []*ast.Source{s}
}

func knownAs(s *ast.Source) string { return cmp.Or(s.Alias, s.Table, s.Function, &ast.Ident{}).Name }
