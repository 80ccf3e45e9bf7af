package relational

import (
	"slices"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/internal/oneplan"
	"github.com/musterdb/muster/query/names"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// subselect plans an inner SELECT: as one piece if the shards can answer it, and else by its clauses.
func (p *planner) subselect(s *ast.Select, env environment) (relation, error) {
	if err := p.count(); err != nil {
		return relation{}, err
	}
	alone := *s
	alone.AsOf = p.asOf
	alone.With = slices.Clone(s.With)
	for named := env.with; named != nil; named = named.sees.with {
		alone.With = slices.Insert(alone.With, 0, named.NamedSelect)
	}
	if err := p.countNodes(&alone); err != nil {
		return relation{}, err
	}
	isNested := oneplan.IsRewritten(s) || slices.ContainsFunc(alone.With, func(named ast.NamedSelect) bool { return named.Name.Name == s.From.Name })
	if namesOuterTable(s, env) || isNested && p.asWritten {
		return p.translate(s, env)
	}
	if p.resolved != nil {
		if r, err := p.translate(s, env); err == nil {
			return r, nil
		}
	}
	opt := p.opt
	opt.Params = bind.UsedParameters(&alone, opt.Params)
	q, choice, err := Choose(&alone, func() (*plan.Query, error) { return bind.Query(&alone, p.sch, opt) })
	if q != nil && isNested {
		err = CheckDropped(p.ctx, &alone, &alone, p.sch, opt)
	}
	if q != nil && err == nil {
		return p.piece(q), nil
	}
	// A subselect may do what a statement may not: read the outer row, or have two columns of one name.
	if err != nil {
		choice = Choice{obstacle: err}
	}
	r, err := p.translate(s, env)
	if env.outer != nil {
		return r, err
	}
	return r, choice.Reword(err)
}

// namesOuterTable says whether a SELECT has a name such as buy.amount, where buy is a table of an outer SELECT. Bound alone, that
// might mean something else, such as the purchases of the row's contact.
func namesOuterTable(s *ast.Select, env environment) (found bool) {
	outer := map[string]bool{}
	for sc := env.outer; sc != nil; sc = sc.outer {
		for _, f := range sc.fields {
			outer[f.table] = true
		}
	}
	if own := s.Input(); own != nil {
		delete(outer, nameOf(own))
	}
	for _, x := range ast.Expressions(s) {
		ast.Walk(x, func(x ast.Expr) bool {
			if total, ok := x.(*ast.Aggregate); ok {
				x = total.Argument()
			}
			n, ok := x.(*ast.Name)
			found = found || ok && len(n.Parts) > 1 && outer[n.Parts[0].Name]
			return !found
		})
	}
	return found
}

// piece returns the rows of a plan of the shards. Until prune every item is visible, and has a column.
func (p *planner) piece(q *plan.Query) relation {
	scan := &Scan{Query: q}
	r := relation{op: scan}
	if q.Count {
		scan.Columns = []ColumnID{p.newColumn("count", plan.Of(schema.KindInt))}
		r.fields = []field{{name: "count", column: scan.Columns[0]}}
		return r
	}
	for i, item := range q.Items {
		id := p.columnFor(item)
		scan.Columns = append(scan.Columns, id)
		if i < q.Visible {
			constant, _ := plan.AsConst(item.X)
			r.fields = append(r.fields, field{name: item.Name, column: id, constant: constant})
		}
	}
	q.Visible = len(q.Items)
	return r
}

// translate makes operators of the clauses of a SELECT.
func (p *planner) translate(s *ast.Select, env environment) (r relation, err error) {
	if hasSeries(s) {
		s, err = withSeriesInFrom(s)
		if err != nil {
			return r, err
		}
	}
	for _, named := range s.With {
		env.with = &namedSelect{NamedSelect: named, sees: env}
		p.bindIfUnread(env.with)
	}
	b, err := p.bindClauses(s, env)
	if err != nil {
		return r, err
	}
	r, err = b.build()
	if err != nil || b.Sets == nil {
		return r, err
	}
	return r, b.groupBySets(s, env)
}

// bindClauses translates the FROM of a SELECT, and binds its other clauses.
func (p *planner) bindClauses(s *ast.Select, env environment) (_ *selectBuilder, err error) {
	var r relation
	if s.Compound != nil {
		r, err = p.compound(s.Compound, env)
		s = &ast.Select{Items: []ast.Item{{Star: true, At: s.Compound.At}}, Order: s.Order, Limit: s.Limit, Offset: s.Offset}
	} else {
		r, err = p.from(s.Input(), env)
	}
	if err != nil {
		return nil, err
	}
	sc, err := p.newScope(r, env)
	if err != nil {
		return nil, err
	}
	bound, err := sc.binder.Select(sc.withDependentTerms(sc.withColumnNames(s)))
	if err != nil {
		return nil, err
	}
	b := &selectBuilder{planner: p, Selection: bound, op: r.op, ordered: sc.ordered, groupings: sc.groupings, computed: map[string]ColumnID{}}
	b.origins = sc.originsOf(s.Items)
	return b, nil
}

// withColumnNames returns the clauses of a SELECT that are about its own rows, with the alias plan for a column that is written c.plan.
func (sc *scope) withColumnNames(s *ast.Select) *ast.Select {
	out := *s
	out.With = nil
	out.SetInput(nil)
	out.Items = slices.Clone(s.Items)
	for i, item := range s.Items {
		n, ok := ast.Bare(item.X).(*ast.Name)
		if !ok || item.Alias != nil || len(n.Parts) == 1 {
			continue
		}
		name := n.Parts[len(n.Parts)-1].Name
		if found := sc.matches(n); len(found) > 0 {
			name = found[0].name
		} else if sc.hasTable(n.Parts[0].Name) {
			name = ast.Dotted(n.Parts[1:])
		} else if n.Parts[0].Name == names.Contact {
			continue
		}
		out.Items[i].Alias = &ast.Ident{Name: name, At: item.At}
	}
	return &out
}

// selectBuilder stacks the operators of one SELECT on those of its FROM, in the order in which SQL applies the clauses.
type selectBuilder struct {
	*planner
	bind.Selection
	op      Operator   // the topmost so far
	origins [][]string // by visible item; see field

	ordered  []OrderedResult
	groups   *Aggregate          // nil without groups
	computed map[string]ColumnID // the results of groups, by their text
	window   *Window             // nil without window functions
	// gone are the columns of single rows that groups no longer have.
	gone columnSet

	groupings []groupingColumn
	// ofSets is an empty filter above the groups. If there are grouping sets, groupBySets replaces its input.
	ofSets *Filter
}

func (b *selectBuilder) build() (relation, error) {
	b.op = filter(b.op, conjuncts(b.Where))
	if b.Grouped {
		if err := b.group(); err != nil {
			return relation{}, err
		}
	}
	having := b.resolve(b.Having)
	b.op = filter(b.op, conjuncts(having))
	b.addWindows()
	qualify := b.resolve(b.Qualify)
	b.op = filter(b.op, conjuncts(qualify))
	values := make([]plan.Expr, len(b.Items))
	for i, item := range b.Items {
		values[i] = b.resolve(item.X)
	}
	above := slices.Concat(conjuncts(having), conjuncts(qualify), values)
	if b.window != nil {
		_, exprs, _ := b.window.parts()
		above = append(above, exprs...)
	}
	if lost := b.reads(above...).among(b.gone); len(lost) > 0 {
		return relation{}, diag.New(diag.Invalid, diag.Span{}, "%s is neither in GROUP BY nor inside an aggregate", phrase.Name(b.Columns[lost[0]].Ref.Name)).
			WithHint("add it to GROUP BY")
	}

	columns := b.project(values[:b.Visible], b.Items)
	if b.Distinct {
		if err := b.distinct(values, columns); err != nil {
			return relation{}, err
		}
	}
	columns = append(columns, b.project(values[b.Visible:], b.Items[b.Visible:])...)
	b.orderAndLimit(columns)
	r := relation{op: b.op}
	for i, item := range b.Items[:b.Visible] {
		b.binder.CastLike(b.ref(columns[i]), item.X)
		constant, _ := plan.AsConst(item.X)
		r.fields = append(r.fields, field{name: item.Name, column: columns[i], origins: b.origins[i], constant: constant})
	}
	return r, nil
}

func filter(input Operator, conditions []plan.Expr) Operator {
	if len(conditions) == 0 {
		return input
	}
	return &Filter{Input: input, Conditions: conditions}
}

// group adds the Aggregate. Its Results are added as resolve meets them.
func (b *selectBuilder) group() error {
	b.gone = written(b.op)
	var arguments [][]plan.Expr
	for _, total := range b.Totals {
		if total.X != nil {
			arguments = append(arguments, []plan.Expr{total.X})
		}
	}
	for i := range b.ordered {
		arguments = append(arguments, b.ordered[i].Exprs())
	}
	for _, exprs := range arguments {
		// In SQL such an aggregate belongs to the outer SELECT.
		if !b.reads(exprs...).overlaps(b.gone) && len(b.OuterColumns(&Filter{Input: &SingleRow{}, Conditions: exprs})) > 0 {
			return diag.New(diag.NotYet, diag.Span{}, "an aggregate in a subquery reads only columns of the outer SELECT").
				WithHint("compute it in the outer SELECT")
		}
	}
	b.groups = &Aggregate{Input: b.op, Totals: b.Totals, Ordered: b.ordered}
	for _, term := range b.Group {
		// A term that is a column keeps its number, by which a subquery in the select list knows it.
		id, plain := ColumnOf(term)
		if plain && b.gone[id] {
			delete(b.gone, id)
		} else {
			id = b.newColumn("", term.Type())
		}
		b.groups.Terms = append(b.groups.Terms, Assignment{id, term})
	}
	b.op = b.inOrderOfTerms(b.groups)
	if b.Sets != nil {
		b.ofSets = &Filter{Input: b.op}
		b.op = b.ofSets
	}
	return nil
}

// inOrderOfTerms returns groups in the order in which the shards answer them. prune drops the Sort where nobody can see it.
func (p *planner) inOrderOfTerms(groups *Aggregate) Operator {
	if len(groups.Terms) == 0 {
		return groups
	}
	sort := &Sort{Input: groups, Limit: -1}
	for _, term := range groups.Terms {
		sort.Keys = append(sort.Keys, plan.OverOrder{X: p.ref(term.Column)})
	}
	return sort
}

// resolve returns an expression, which may be nil, with columns in the place of terms, totals and window functions.
func (b *selectBuilder) resolve(x plan.Expr) plan.Expr {
	if x == nil {
		return nil
	}
	return b.replace(x, func(x plan.Expr) plan.Expr {
		switch x := x.(type) {
		case *plan.GroupRef:
			return b.ref(b.groups.Terms[x.Index].Column)
		case *plan.OverRef:
			return b.ref(b.window.Results[x.Index])
		case *plan.TotalRef, *plan.Statistic:
			return b.ref(b.result(x))
		}
		// The left side of IN may be a total too, and so may the probe of the subquery's index.
		if id, ok := ColumnOf(x); ok && b.Columns[id].Subquery != nil {
			sub := b.Columns[id].Subquery
			sub.Test = b.resolve(sub.Test)
			if index, ok := sub.Input.(*Index); ok && index.WithUnknown {
				for i, probe := range index.Probes {
					index.Probes[i] = b.resolve(probe)
				}
			}
		}
		return nil
	})
}

func (b *selectBuilder) result(x plan.Expr) ColumnID {
	text := plan.String(x)
	id, ok := b.computed[text]
	if !ok {
		id = b.newColumn("", x.Type())
		b.computed[text] = id
		b.groups.Results = append(b.groups.Results, Assignment{id, x})
	}
	return id
}

func (b *selectBuilder) addWindows() {
	if len(b.Overs) == 0 {
		return
	}
	b.window = &Window{Input: b.op, Functions: b.Overs, Ranges: b.Ranges}
	for i := range b.Overs {
		o := &b.Overs[i]
		o.X = b.resolve(o.X)
		o.Else = b.resolve(o.Else)
		for k := range o.Partition {
			o.Partition[k] = b.resolve(o.Partition[k])
		}
		for k := range o.Order {
			o.Order[k].X = b.resolve(o.Order[k].X)
		}
		if frame := b.Ranges[i]; frame != nil {
			frame.Key = b.resolve(frame.Key)
			frame.First = b.resolve(frame.First)
			frame.Last = b.resolve(frame.Last)
		}
		b.window.Results = append(b.window.Results, b.newColumn("", o.T))
	}
	b.op = b.window
}

// project returns a column for each value, with the name of its item. A value that is a column of the rows stays that column.
func (b *selectBuilder) project(values []plan.Expr, items []plan.Item) []ColumnID {
	own := written(b.op)
	project := &Project{Input: b.op}
	columns := make([]ColumnID, len(values))
	for i, x := range values {
		// A column that the shards have rounded already may be masked, since no operator computes with it.
		if shown, ok := b.shown[x]; ok && own[shown] && !b.Grouped && b.ref(shown).Type() == b.subqueryType(x.Type()) {
			x = b.ref(shown)
		}
		id, plain := ColumnOf(x)
		// A cast in the dialect postgresql may change nothing but the type, and a term of groups has its type only as an item.
		sameType := plain && x == b.ref(id) && b.binder.Item("", x).SQLType == items[i].SQLType
		if !sameType || !own[id] || x.Type() != b.subqueryType(x.Type()) {
			id = b.columnFor(items[i])
			project.Assignments = append(project.Assignments, Assignment{id, x})
		}
		columns[i] = id
	}
	if len(project.Assignments) > 0 {
		b.op = project
	}
	return columns
}

// distinct groups the rows by their visible columns. It changes the values that only ORDER BY has into expressions over these.
func (b *selectBuilder) distinct(values []plan.Expr, columns []ColumnID) error {
	gone := written(b.op)
	visible := map[string]plan.Expr{}
	for i, id := range columns {
		delete(gone, id)
		visible[plan.String(values[i])] = b.ref(id)
	}
	for i := b.Visible; i < len(values); i++ {
		// NULLS FIRST orders by x IS NULL.
		if isNull, ok := values[i].(*plan.IsNull); ok && visible[plan.String(isNull.X)] != nil {
			values[i] = &plan.IsNull{X: visible[plan.String(isNull.X)]}
		} else if column := visible[plan.String(values[i])]; column != nil {
			values[i] = column
		}
		if b.reads(values[i]).overlaps(gone) {
			return diag.New(diag.Invalid, diag.Span{}, "SELECT DISTINCT is ordered by %s, which is none of its columns", phrase.Short(b.Items[i].Name)).
				WithHint("add it to the select list")
		}
	}
	b.op = b.inOrderOfTerms(b.groupedBy(b.op, columns))
	return nil
}

// groupedBy returns the different combinations of some columns.
func (p *planner) groupedBy(input Operator, columns []ColumnID) *Aggregate {
	groups := &Aggregate{Input: input}
	seen := columnSet{}
	for _, id := range columns {
		if !seen[id] {
			seen[id] = true
			groups.Terms = append(groups.Terms, Assignment{id, p.ref(id)})
		}
	}
	return groups
}

// firstOfEach returns the first of the rows that are alike in some columns, in the order of the input.
func (p *planner) firstOfEach(input Operator, alike []ColumnID) Operator {
	groups := p.groupedBy(input, alike)
	groups.KeepsFirstRow = true
	return groups
}

// orderAndLimit adds ORDER BY, DISTINCT ON, LIMIT and OFFSET. columns are those of the items.
func (b *selectBuilder) orderAndLimit(columns []ColumnID) {
	if len(b.Order) > 0 {
		sort := &Sort{Input: b.op, Limit: -1}
		for _, o := range b.Order {
			sort.Keys = append(sort.Keys, plan.OverOrder{X: b.ref(columns[o.Item]), Desc: o.Desc})
		}
		if len(b.DistinctOn) == 0 && b.Limit > 0 {
			sort.Limit = b.Limit
		}
		b.op = sort
	}
	if len(b.DistinctOn) > 0 {
		var alike []ColumnID
		for _, item := range b.DistinctOn {
			alike = append(alike, columns[item])
		}
		b.op = b.firstOfEach(b.op, alike)
	}
	if b.Limit >= 0 || b.Offset > 0 {
		b.op = &Limit{Input: b.op, Count: b.Limit, Offset: b.Offset}
	}
}

// numbered returns rows with their number, from 1, among those that are alike in some columns.
func (p *planner) numbered(input Operator, alike []ColumnID, number ColumnID) Operator {
	rowNumber := plan.Over{Fn: plan.OverRowNumber, T: plan.Of(schema.KindInt)}
	for _, id := range alike {
		rowNumber.Partition = append(rowNumber.Partition, p.ref(id))
	}
	return &Window{Input: input, Functions: []plan.Over{rowNumber}, Results: []ColumnID{number}}
}
