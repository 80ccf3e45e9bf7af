package unnest

import (
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/print"
)

// columns puts what a table has in the place of the names by which a statement asks its source.
type columns struct {
	source
	*flattener
	answered map[string]int      // the aliases of the statement's own list, the index in it
	selected map[string]ast.Expr // the columns of the subselect
	open     bool                // which has * too
	err      error
}

func (f *flattener) newColumns(from source, q *ast.Select) *columns {
	c := &columns{source: from, flattener: f, answered: map[string]int{}, selected: map[string]ast.Expr{}}
	for n, i := range q.Items {
		if i.Alias != nil {
			c.answered[i.Alias.Name] = n
		}
	}
	if from.inner == nil {
		return c
	}
	for _, i := range from.inner.Items {
		if i.Star {
			c.open = true
		} else {
			c.selected[columnName(i)] = asColumn(i.X)
		}
	}
	return c
}

func (c *columns) statement(q *ast.Select) {
	q.Where = c.in(q.Where)
	q.Having = c.in(q.Having)
	q.Qualify = c.in(q.Qualify)
	for n, x := range q.Group {
		if at, ok := c.aliased(x); ok && c.inner != nil && !c.open && c.selected[q.Items[at].Alias.Name] == nil {
			x = q.Items[at].X
		}
		q.Group[n] = c.in(x)
		if literalOf(ast.Bare(q.Group[n]), ast.LitInt) != nil && literalOf(ast.Bare(x), ast.LitInt) == nil {
			c.err = notOnePlan(x.Span(), "this is the same in every row").WithHint("leave it out of GROUP BY")
		}
	}
	for n, o := range q.Order {
		if _, ok := c.aliased(o.X); ok {
			continue
		}
		x := c.in(o.X)
		if c.namesAnswer(x) || literalOf(x, ast.LitInt) != nil && literalOf(o.X, ast.LitInt) == nil {
			x = &ast.Paren{X: x, At: o.X.Span()} // which names no column of the answer
		}
		q.Order[n].X = x
	}
	q.Items = c.items(q.Items)
	if c.inner != nil {
		takeClauses(q, c.inner)
	}
}

// namesAnswer tells whether a term of ORDER BY, whose names are the table's by now, could be taken for another column of the answer.
func (c *columns) namesAnswer(x ast.Expr) bool {
	n, isName := x.(*ast.Name)
	if !isName {
		return false
	}
	_, alias := c.aliased(x)
	column := c.selected[ast.Dotted(n.Parts)]
	return alias || column != nil && columnName(ast.Item{X: column}) != ast.Dotted(n.Parts)
}

// aliased returns the column of the answer whose alias an expression is.
func (c *columns) aliased(x ast.Expr) (int, bool) {
	n, ok := x.(*ast.Name)
	if !ok || len(n.Parts) > 1 {
		return 0, false
	}
	at, ok := c.answered[n.Parts[0].Name]
	return at, ok
}

func (c *columns) items(items []ast.Item) (out []ast.Item) {
	for _, i := range items {
		if i.Star && c.inner != nil {
			out = append(out, c.inner.Items...)
			if len(items) > 1 {
				for _, again := range c.inner.Items {
					c.note(c.repeat(&ast.Paren{X: again.X, At: again.At}))
				}
			}
			if c.err != nil {
				return nil
			}
			continue
		}
		n, isName := i.X.(*ast.Name)
		i.X = c.in(i.X)
		if isName && i.Alias == nil {
			if parts := c.unqualified(n).Parts; ast.Dotted(parts) != columnName(i) {
				i.Alias = &parts[len(parts)-1]
			}
		}
		out = append(out, i)
	}
	return out
}

func (c *columns) note(err error) {
	if c.err == nil {
		c.err = err
	}
}

func (c *columns) unqualified(n *ast.Name) *ast.Name {
	if len(n.Parts) > 1 && n.Parts[0].Name == c.prefix {
		return &ast.Name{Parts: n.Parts[1:]}
	}
	return n
}

func (c *columns) in(x ast.Expr) ast.Expr {
	return ast.ReplaceColumns(x, func(written *ast.Name, inAggregate bool) ast.Expr {
		n := c.unqualified(written)
		name := ast.Dotted(n.Parts)
		if column := c.selected[name]; column != nil {
			if _, plain := column.(*ast.Name); !plain && c.err == nil {
				c.err = c.repeat(column)
			}
			return bracketed(column)
		}
		_, alias := c.answered[name]
		noColumn := n == written && (alias || ast.ClockFunction(n) != "" || c.namesRowAround(n))
		if c.inner != nil && !c.open && !noColumn {
			c.note(c.noColumn(written, n))
		}
		if n == written && inAggregate {
			return nil
		}
		return n
	})
}

func (c *columns) noColumn(written, column *ast.Name) error {
	e := diag.New(diag.Name, written.Span(), "the subselect has no column %s", print.Expr(column)).
		WithSQLState(diag.UndefinedColumn).WithHint("add it to the columns of the subselect")
	if len(c.around) > 0 && written == column { // it may be a column of a row around
		return e.Because(diag.NotOnePlan)
	}
	return e
}

// outOfReach refuses a calculated or renamed column of a subselect where other events are asked. There the name would be taken for
// a property of the row.
func (c *columns) outOfReach(q *ast.Select) (err error) {
	if len(c.selected) == 0 {
		return nil
	}
	for _, x := range ast.Expressions(q) {
		unreplaced := ast.ReplaceColumns(x, func(*ast.Name, bool) ast.Expr { return &ast.Name{Parts: make([]ast.Ident, 1)} })
		ast.WalkOwn(unreplaced, func(x ast.Expr) bool {
			if n, ok := x.(*ast.Name); ok && err == nil && c.unqualified(n) != n {
				name := ast.Dotted(c.unqualified(n).Parts)
				if column := c.selected[name]; column != nil && columnName(ast.Item{X: column}) != name {
					err = notOnePlan(n.Span(), "the column %s of the subselect does not reach into a question about a contact's events", print.Expr(n)).
						WithHint("ask the events without a subselect, and write out what the column stands for")
				}
			}
			return err == nil
		})
	}
	return err
}

// leftOver refuses the alias of contacts or of a subselect where other events are asked, which know the row by other words.
func leftOver(q *ast.Select, alias string) (err error) {
	if alias == "contact" || alias == q.From.Name || q.As != nil && alias == q.As.Name {
		return nil
	}
	for _, x := range ast.Expressions(q) {
		ast.WalkOwn(x, func(x ast.Expr) bool {
			if n, ok := x.(*ast.Name); ok && len(n.Parts) > 1 && n.Parts[0].Name == alias && err == nil {
				err = notOnePlan(n.Span(), "the name %s does not reach into a question about a contact's events", print.Name(n.Parts[0])).
					WithHint("an attribute is contact.%s inside square brackets, and %[1]s in a window", print.Expr(&ast.Name{Parts: n.Parts[1:]}))
			}
			return err == nil
		})
	}
	return err
}
