package lint

import (
	"fmt"
	"slices"
	"strconv"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/print"
	"github.com/musterdb/muster/storage/schema"
)

// query checks a SELECT.
func (c *checker) query(s *ast.Select) {
	in, list := c.scopeOf(s.From.Name), listOf(s)
	for _, i := range s.Items {
		c.value(in, i.X)
	}
	c.where(in, s.Where)
	if s.Having != nil {
		c.having(s, list)
	}
	c.groups(in, s, list)
	c.order(s)
	c.functions(s)
	if !in.behaviour {
		columns := slices.Clone(s.Group)
		for _, i := range s.Items {
			columns = append(columns, i.X)
		}
		c.ranksAll(s.Where, columns...)
	}
	u := &unit{checker: c, scope: in}
	for _, o := range s.Order {
		u.order(list.column(o.X))
	}
}

// having warns of terms of HAVING that look at no total: WHERE asks them before grouping. HAVING is not read
// further, since its names stand for groups.
func (c *checker) having(s *ast.Select, list selectList) {
	terms := []ast.Expr{ast.Bare(s.Having)}
	if b, ok := terms[0].(*ast.Binary); ok && b.Op == ast.OpAnd {
		terms = flatten(b)
	}
	groups := map[string]bool{}
	for _, g := range s.Group {
		groups[key(g)] = true
	}
	for _, t := range terms {
		if b, ok := t.(*ast.Binary); ok && isLiteral(b.Y) && isPlainName(b.X) && groups[key(b.X)] && list.aliases[key(b.X)] == nil {
			c.warn(t.Span(), "HAVING asks this of each group after all rows were grouped", fmt.Sprintf("write WHERE %s before GROUP BY", short(t)))
		}
	}
}

func isPlainName(x ast.Expr) bool {
	_, ok := ast.Bare(x).(*ast.Name)
	return ok
}

// groups warns of groups that hold one row each, and of groups cut off in the order of their values.
func (c *checker) groups(in scope, s *ast.Select, list selectList) {
	u, hadSets, windows := &unit{checker: c, scope: in}, false, hasOver(s)
	for _, g := range s.Group {
		if sets, ok := g.(*ast.GroupSets); ok && !hadSets { // a second one is an error
			c.hiddenGroup(s, list, sets)
			hadSets = true
		}
		x := list.column(g)
		u.dividesWhole(x)
		u.groupsByInstant(g, x)
		if _, ok := u.typeOf(x); ok && !in.behaviour && key(x) == "id" && !windows {
			c.warn(g.Span(), "every contact is a group of its own", "leave GROUP BY out: SELECT answers one row for each contact")
		}
	}
	if len(s.Group) > 0 && s.Limit != nil && len(s.Order) == 0 && !windows {
		c.warn(s.Limit.At, "without ORDER BY the groups come in the order of their values, and LIMIT leaves the first of them", "write ORDER BY 2 DESC before LIMIT, for example")
	}
}

// groupsByInstant warns of a term of GROUP BY that stands for a TIMESTAMP column.
func (u *unit) groupsByInstant(term, column ast.Expr) {
	if t, _ := u.typeOf(column); t.Kind == schema.KindTimestamp {
		name := key(column)
		u.warn(term.Span(), fmt.Sprintf("%s is an instant, and nearly every one makes a group of its own", name),
			fmt.Sprintf("write GROUP BY date_trunc('day', %s)", name))
	}
}

// hiddenGroup warns where another term of GROUP BY takes the only word for the name of the group.
func (c *checker) hiddenGroup(s *ast.Select, list selectList, sets *ast.GroupSets) {
	if sets.Alias != nil || sets.Waterfall != nil {
		return
	}
	for _, g := range s.Group {
		if key(list.column(g)) == "segment" {
			c.warn(sets.At, "segment is another term of GROUP BY here, so no column says which of these segments a row counts",
				fmt.Sprintf("write %s AS audience, and SELECT audience", short(sets)))
			return
		}
	}
}

// copied warns of a file that holds any rows.
func (c *checker) copied(s *ast.Select) {
	if s.Limit != nil && len(s.Order) == 0 && len(s.Group) == 0 && !s.Distinct {
		c.warn(s.Limit.At, "without ORDER BY any of the rows may be the ones in the file", "write ORDER BY before LIMIT; ORDER BY bucket('name') takes a sample that is the same every time")
	}
}

// selectList finds the columns of a SELECT.
type selectList struct {
	items   []ast.Item
	aliases map[string]ast.Expr
}

func listOf(s *ast.Select) selectList {
	list := selectList{s.Items, map[string]ast.Expr{}}
	for _, i := range s.Items {
		if i.Alias != nil && list.aliases[i.Alias.Name] == nil {
			list.aliases[i.Alias.Name] = i.X
		}
	}
	return list
}

// column returns what a term of GROUP BY or ORDER BY stands for: itself, or the column of that number or name.
func (list selectList) column(x ast.Expr) ast.Expr {
	var found ast.Expr
	switch bare := ast.Bare(x).(type) {
	case *ast.Literal:
		if n, _ := strconv.Atoi(bare.Text); bare.Kind == ast.LitInt && n >= 1 && n <= len(list.items) {
			found = list.items[n-1].X
		}
	case *ast.Name:
		found = list.aliases[ast.Dotted(bare.Parts)]
	}
	if found == nil {
		return x
	}
	return found
}

// order warns of ORDER BY 'x', which is the same for every row.
func (c *checker) order(s *ast.Select) {
	for _, o := range s.Order {
		if l, ok := ast.Bare(o.X).(*ast.Literal); ok && l.Kind == ast.LitText {
			c.warn(l.At, "a text is the same for every row and orders nothing", fmt.Sprintf("the name of a column stands without quotes or in double ones: ORDER BY %s", print.Name(ast.Ident{Name: l.Text})))
		}
	}
}
