package policy

import (
	"slices"

	"github.com/musterdb/muster/cluster/auth"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/views"
	"github.com/musterdb/muster/storage/schema"
)

// A view is read under the rules of its reader, as if its text stood in the statement. Only that text needs a rule of its own: it may
// compare a PERSONAL attribute with somebody's value.

// viewsOf checks the segments that the views of a statement name.
func (c *checker) viewsOf(stmt ast.Stmt) {
	for _, v := range views.WithTheirs(views.Named(stmt, c.sch), c.sch) {
		inside := checker{Mask: c.Mask}
		inside.walkView(v, inside.expression)
		if inside.err != nil {
			c.note(hiddenView(ast.Ident{Name: v.Name}))
		}
	}
}

func (c *checker) walkView(v *schema.View, visit func(ast.Expr) bool) {
	q, err := views.Parse(v)
	if err != nil {
		c.note(err)
		return
	}
	for _, x := range ast.Expressions(q) {
		ast.Walk(x, visit)
	}
}

// CheckView refuses a view whose text is hidden: it, or a view that it reads, has the name of something that is hidden.
func (m *Mask) CheckView(name ast.Ident) error {
	if m == nil {
		return nil
	}
	c := checker{Mask: m}
	hasStar, namesByPlace := false, false
	for _, v := range views.WithTheirs([]string{name.Name}, m.sch) {
		words := views.Words(v.Text)
		for _, word := range words {
			c.note(m.CheckHistory(word))
		}
		if q, err := views.Parse(v); err == nil {
			all := ast.Selects(q)
			readsContacts := slices.Contains(words, bind.ContactsTable) || slices.Contains(words, ast.SegmentsSchema)
			listsAll := func(q *ast.Select) bool {
				return slices.ContainsFunc(q.Items, func(item ast.Item) bool { return item.Star })
			}
			hasStar = hasStar || readsContacts && slices.ContainsFunc(all, listsAll)
			namesByPlace = namesByPlace || v.Columns != nil || slices.ContainsFunc(all, namesColumnsByPlace)
		}
		c.walkView(v, func(x ast.Expr) bool {
			if total, ok := x.(*ast.Aggregate); ok && total.Argument() != nil {
				x = total.Argument()
			}
			if n, ok := x.(*ast.Name); ok {
				for first := range n.Parts { // after a table or an alias
					c.note(c.CheckAttribute(ast.Dotted(n.Parts[first:]), diag.Span{}))
				}
			}
			return c.expression(x)
		})
	}
	if c.err != nil || hasStar && namesByPlace { // a hidden attribute may have any name then
		return hiddenView(name)
	}
	return nil
}

func namesColumnsByPlace(q *ast.Select) bool {
	return q.Compound != nil || renamesColumns(q.Input()) || slices.ContainsFunc(q.With, func(named ast.NamedSelect) bool { return named.Columns != nil })
}

func renamesColumns(s *ast.Source) bool {
	return s != nil && (s.Columns != nil || s.Join != nil && (renamesColumns(s.Join.Left) || renamesColumns(s.Join.Right)))
}

func hiddenView(name ast.Ident) error {
	return diag.New(diag.Forbidden, name.At, "the view %s depends on a PERSONAL attribute, so this needs the role personal", phrase.Name(name.Name)).
		WithHint("ask an administrator for the role")
}

// View returns a view as the caller may see it: with its text, or as a copy without.
func (p Policy) View(v *schema.View) *schema.View {
	if p.Roles&(auth.Count|auth.Define) != 0 && p.Mask.CheckView(ast.Ident{Name: v.Name}) == nil {
		return v
	}
	bare := *v
	bare.Text = ""
	return &bare
}

// withShownViews returns a schema whose views are as the caller may see them.
func (p Policy) withShownViews(sch *schema.Schema) *schema.Schema {
	if len(sch.Views) == 0 {
		return sch
	}
	shown := *sch
	shown.Views = slices.Clone(sch.Views)
	for i := range shown.Views {
		shown.Views[i] = *p.View(&sch.Views[i])
	}
	return &shown
}
