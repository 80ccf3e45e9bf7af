package relational

import (
	"slices"
	"strconv"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// groupingColumn is the value of grouping(…) of some terms, which are given by their indexes.
type groupingColumn struct {
	column ColumnID
	terms  []int
}

// Grouping returns the column of grouping(…).
func (sc *scope) Grouping(terms []int) plan.Expr {
	i := slices.IndexFunc(sc.groupings, func(g groupingColumn) bool { return slices.Equal(g.terms, terms) })
	if i < 0 {
		i = len(sc.groupings)
		sc.groupings = append(sc.groupings, groupingColumn{sc.p.newColumn("grouping", plan.Of(schema.KindInt)), terms})
	}
	return sc.p.ref(sc.groupings[i].column)
}

// groupBySets replaces the groups of a SELECT that has been built by those of its grouping sets, one set after the other. Each is a plain
// GROUP BY over its own copy of FROM, so the shards compute it where they can, under the caller's minimum.
func (b *selectBuilder) groupBySets(s *ast.Select, env environment) error {
	for i, set := range b.Sets {
		if err := b.countNodes(s); err != nil {
			return err
		}
		again, err := b.bindClauses(s, env)
		if err != nil {
			return err
		}
		groups := b.groupsOfSet(again, set)
		if i > 0 {
			groups = &Append{b.ofSets.Input, groups}
		}
		b.ofSets.Input = groups
	}
	return nil
}

// groupsOfSet groups the rows of a second binding of the same SELECT by one set, and gives the groups the columns of the first.
func (b *selectBuilder) groupsOfSet(again *selectBuilder, set []int) Operator {
	groups := &Aggregate{Input: filter(again.op, conjuncts(again.Where)), Totals: again.Totals, Ordered: again.ordered}
	project := &Project{}
	assign := func(id ColumnID, x plan.Expr) { project.Assignments = append(project.Assignments, Assignment{id, x}) }
	for i, term := range b.groups.Terms {
		t := b.ref(term.Column).Type()
		if !slices.Contains(set, i) {
			assign(term.Column, Constant(schema.Value{}, t))
			continue
		}
		own := b.newColumn(b.Columns[term.Column].Ref.Name, t)
		groups.Terms = append(groups.Terms, Assignment{own, again.Group[i]})
		assign(term.Column, b.ref(own))
	}
	// Both bindings have found the same aggregates in the same order.
	for _, result := range b.groups.Results {
		own := b.newColumn("", result.X.Type())
		groups.Results = append(groups.Results, Assignment{own, result.X})
		assign(result.Column, b.ref(own))
	}
	for i, ordered := range b.ordered {
		assign(ordered.Column, b.ref(again.ordered[i].Column))
	}
	for _, grouping := range b.groupings {
		var lacking int64
		for _, term := range grouping.terms {
			lacking <<= 1
			if !slices.Contains(set, term) {
				lacking++
			}
		}
		assign(grouping.column, plan.IntConst(schema.KindInt, lacking))
	}
	project.Input = b.inOrderOfTerms(groups)
	return project
}

// withDependentTerms returns a SELECT whose GROUP BY, if it has the key of a table, also has the columns of that table which the
// groups show. That makes no other groups, and is how PostgreSQL takes a primary key.
func (sc *scope) withDependentTerms(s *ast.Select) *ast.Select {
	keys := map[string]field{}
	for _, term := range s.Group {
		if f, ok := sc.fieldOf(termOrItem(s, term)); ok && f.keyOf != "" {
			keys[f.table] = f
		}
	}
	if len(keys) == 0 {
		return s
	}
	out := *s
	out.Group = slices.Clone(s.Group)
	added := columnSet{}
	addTerms := func(x ast.Expr) bool {
		if f, ok := sc.fieldOf(x); ok && keys[f.table].keyOf != "" && !added[f.column] {
			added[f.column] = true
			out.Group = append(out.Group, x)
		}
		return !isAggregate(x)
	}
	shown := &ast.Select{Having: s.Having, Qualify: s.Qualify, Order: s.Order}
	for _, item := range s.Items {
		items := []ast.Item{item}
		if item.Star {
			columns, err := sc.Star(item)
			if err != nil { // the binder tells what is wrong with it
				return s
			}
			items = columns
		}
		shown.Items = append(shown.Items, items...)
	}
	if sc.readSetsByKey(shown, keys) {
		out.Items, out.Having, out.Qualify, out.Order = shown.Items, shown.Having, shown.Qualify, shown.Order
	}
	for _, x := range shown.Clauses() {
		ast.WalkOwn(x, addTerms)
	}
	return &out
}

// readSetsByKey replaces the SETs of keyed tables, which cannot be terms, by subqueries that find them by the key. It says whether there
// were any.
func (sc *scope) readSetsByKey(shown *ast.Select, keys map[string]field) (replaced bool) {
	written := shown.Items
	*shown = *ast.RewriteOwn(shown, func(x ast.Expr) ast.Expr {
		f, isField := sc.fieldOf(x)
		key, isKeyed := keys[f.table]
		switch _, isName := x.(*ast.Name); {
		case isField && isKeyed && sc.p.ref(f.column).Type().Kind == schema.KindSet:
			replaced = true
			return columnByKey(f, key, x.Span())
		case isName, isAggregate(x): // the names of a star must not be copied
			return x
		}
		return nil
	})
	for i, item := range written {
		if f, ok := sc.fieldOf(item.X); ok && item.Alias == nil {
			shown.Items[i].Alias = &ast.Ident{Name: f.name, At: item.At}
		}
	}
	return replaced
}

func columnByKey(column, key field, at ast.Span) ast.Expr {
	const again = "same row"
	ident := func(name string) *ast.Ident { return &ast.Ident{Name: name, Quoted: true, At: at} }
	name := func(table, column string) ast.Expr {
		return &ast.Name{Parts: []ast.Ident{*ident(table), *ident(column)}}
	}
	return &ast.Subquery{At: at, Query: &ast.Select{
		Items:  []ast.Item{{X: name(again, column.name), At: at}},
		Source: &ast.Source{Schema: ident(ast.PublicSchema), Table: ident(key.keyOf), Alias: ident(again), At: at},
		Where:  &ast.Binary{Op: ast.OpEq, X: name(again, key.name), Y: name(key.table, key.name), OpAt: at},
	}}
}

// termOrItem returns the expression of the column that a term of GROUP BY names by its number, and any other term as it is.
func termOrItem(s *ast.Select, term ast.Expr) ast.Expr {
	if l, ok := ast.Bare(term).(*ast.Literal); ok && l.Kind == ast.LitInt {
		if n, err := strconv.Atoi(l.Text); err == nil && n >= 1 && n <= len(s.Items) && !s.Items[n-1].Star {
			return s.Items[n-1].X
		}
	}
	return term
}

// fieldOf returns the one field of this scope that an expression names.
func (sc *scope) fieldOf(x ast.Expr) (field, bool) {
	if n, ok := ast.Bare(x).(*ast.Name); ok {
		if found := sc.matches(n); len(found) == 1 {
			return found[0], true
		}
	}
	return field{}, false
}

func isAggregate(x ast.Expr) bool {
	switch x := x.(type) {
	case *ast.Aggregate, *ast.Filtered:
		return true
	case *ast.Call:
		return ast.IsRowsFunction(x.Fn.Name)
	}
	return false
}
