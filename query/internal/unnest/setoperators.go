package unnest

import "github.com/musterdb/muster/query/ast"

// UNION, INTERSECT and EXCEPT of lists of contacts are one condition on contacts.

// setHints say what to write where the two sides are no lists of contacts.
var setHints = map[ast.SetOp]string{
	ast.Union: "the rows of two SELECTs take two statements; single values stand side by side, as in SELECT (SELECT count(*) FROM sent), (SELECT count(*) FROM open); " +
		"the contacts of either are DID a[…] OR DID b[…]",
	ast.Intersect: "the contacts of both are DID a[…] AND DID b[…]; " +
		"other values of one table are found by GROUP BY x HAVING count(*) FILTER (WHERE …) > 0 AND count(*) FILTER (WHERE …) > 0",
	ast.Except: "the contacts of the first alone are DID a[…] AND DID NOT b[…]; " +
		"other values of one table are found by GROUP BY x HAVING count(*) FILTER (WHERE …) > 0 AND count(*) FILTER (WHERE …) = 0",
}

// combined returns a compound SELECT as one of contacts.
func (f *flattener) combined(s *ast.Select) (*ast.Select, error) {
	c := s.Compound
	refused := notOnePlan(c.At, "%s takes only SELECTs of contacts' ids, without ALL", c.Op).WithHint("%s", setHints[c.Op])
	if c.All {
		return nil, refused
	}
	var sides [2]ast.Expr
	for i, side := range []*ast.Select{c.Left, c.Right} {
		flat, err := f.subselect(side, nil)
		if err == nil {
			sides[i], err = f.isListed(&outerRows{contacts: true}, flat, i == 1 && c.Op == ast.Except, c.At)
		}
		if err != nil {
			return nil, err
		}
		if sides[i] == nil {
			return nil, refused
		}
	}
	joins := ast.OpAnd
	if c.Op == ast.Union {
		joins = ast.OpOr
	}
	out := &ast.Select{
		Items: []ast.Item{{X: nameAt(idColumn, c.At), Alias: firstColumn(c), At: c.At}},
		From:  ast.Ident{Name: contactsTable, At: c.At},
		Where: &ast.Binary{Op: joins, X: sides[0], Y: sides[1], OpAt: c.At},
		Order: s.Order, Limit: s.Limit, Offset: s.Offset, AsOf: s.AsOf,
	}
	if finds(out, hasSubquery) {
		return nil, refused
	}
	return out, nil
}

// firstColumn returns the name that the first SELECT gives its column, unless that is id.
func firstColumn(c *ast.Compound) *ast.Ident {
	for c.Left.Compound != nil {
		c = c.Left.Compound
	}
	first := c.Left.Items[0]
	n, isName := first.X.(*ast.Name)
	if first.Alias != nil || !isName || lastPart(n).Name == idColumn {
		return first.Alias
	}
	return lastPart(n)
}
