package relational

import (
	"slices"

	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// This file moves the work of an operator into the piece below it.

// extensible says whether clauses can be added to a piece, and then apply to all of its rows.
func (o *Scan) extensible() bool { return !o.Query.Count && o.Query.Limit < 0 && o.Query.Offset == 0 }

// itemsOf returns what each column of a piece is in its plan.
func itemsOf(scan *Scan) map[ColumnID]plan.Expr {
	items := make(map[ColumnID]plan.Expr, len(scan.Columns))
	for i, id := range scan.Columns {
		items[id] = scan.Query.Items[i].X
	}
	return items
}

// rowScans returns the ungrouped pieces whose rows an operator passes on. Until prune, a column that is added to one of them can be read
// above the operator.
func rowScans(op Operator) (scans []*Scan) {
	switch op := op.(type) {
	case *Scan:
		if !op.Query.Grouped && !op.Query.Count {
			return []*Scan{op}
		}
	case *Filter, *Project, *Window, *Sort, *Limit, *Join, *LateralJoin:
		for _, input := range Inputs(op) {
			scans = append(scans, rowScans(input)...)
		}
	}
	return scans
}

// exactColumn returns a column of an ungrouped piece that has the value of an item without rounding. It adds one if there is none.
func (p *planner) exactColumn(scan *Scan, item plan.Item) plan.Expr {
	for i, id := range scan.Columns {
		x := scan.Query.Items[i].X
		if (x == item.X || plan.SameColumn(x, item.X)) && p.ref(id).Type() == x.Type() {
			return p.ref(id)
		}
	}
	if prop, ok := item.X.(*plan.Prop); ok {
		item.Name = prop.Name
	}
	id := p.newColumn(item.Name, item.X.Type())
	scan.add(id, item)
	return p.ref(id)
}

// add gives a piece that is not pruned yet one more column.
func (o *Scan) add(id ColumnID, item plan.Item) {
	o.Columns = append(o.Columns, id)
	o.Query.Items = append(o.Query.Items, item)
	o.Query.Visible = len(o.Query.Items)
}

// forShards returns an expression as the shards can evaluate it, or nil. It may read the items of the piece, and subqueries that
// have one value for the whole statement.
func (p *planner) forShards(x plan.Expr, items map[ColumnID]plan.Expr) plan.Expr {
	for id := range p.reads(x) {
		if items[id] == nil && !p.IsParameter(id) {
			return nil
		}
	}
	return p.inline(x, items)
}

// filterInShards adds conditions to a piece, and returns those that it cannot take.
func (p *planner) filterInShards(scan *Scan, conditions []plan.Expr) (left []plan.Expr) {
	if len(conditions) == 0 || !scan.extensible() {
		return conditions
	}
	q, items := scan.Query, itemsOf(scan)
	where, having, qualify := conjuncts(q.Where), conjuncts(q.Having), conjuncts(q.Qualify)
	for _, condition := range conditions {
		x := p.forShards(condition, items)
		switch {
		case x == nil:
			left = append(left, condition)
		case !q.Grouped:
			where = append(where, x)
		case q.HasWindows():
			qualify = append(qualify, x)
		default:
			if ofRows := p.overTerms(q, x); ofRows != nil {
				where = append(where, ofRows)
			} else {
				having = append(having, x)
			}
		}
	}
	q.Where = plan.Conjunction(where)
	q.Having = plan.Conjunction(having)
	q.Qualify = plan.Conjunction(qualify)
	scan.noteParameters(p.Plan)
	return left
}

// overTerms returns a condition on groups as one on their rows, or nil if it asks for more than the terms.
func (p *planner) overTerms(q *plan.Query, x plan.Expr) plan.Expr {
	// Without terms, or with segments as the only one, there are groups even if there are no rows.
	possible := len(q.Group) > 0 && !slices.ContainsFunc(q.Group, makesSeveralGroups)
	ofRows := p.replace(x, func(x plan.Expr) plan.Expr {
		switch x := x.(type) {
		case *plan.GroupRef:
			return q.Group[x.Index]
		case *plan.TotalRef, *plan.Statistic:
			possible = false
		}
		return nil
	})
	limit := plan.Size(x, schema.MaxStatementBytes) + maxInlinedGrowth
	if !possible || plan.Size(ofRows, limit) >= limit {
		return nil
	}
	return ofRows
}

// noteParameters sets Parameters after a change of the plan.
func (o *Scan) noteParameters(p *Plan) {
	found := columnSet{}
	plan.Visit(o.Query, func(x plan.Expr) {
		if id, ok := ColumnOf(x); ok {
			found[id] = true
		}
	})
	o.Parameters = nil
	for _, id := range found.sorted() {
		o.Parameters = append(o.Parameters, p.ref(id))
	}
}

// WithValues returns the plan of a piece with constants in the place of its Parameters.
func (o *Scan) WithValues(values map[ColumnID]plan.Expr) *plan.Query {
	if len(values) == 0 {
		return o.Query
	}
	q := *o.Query
	q.Items = slices.Clone(q.Items)
	q.Group = slices.Clone(q.Group)
	q.Totals = slices.Clone(q.Totals)
	places := []*plan.Expr{&q.Where, &q.Having, &q.Qualify}
	for i := range q.Items {
		places = append(places, &q.Items[i].X)
	}
	for i := range q.Group {
		places = append(places, &q.Group[i])
	}
	for i := range q.Totals {
		places = append(places, &q.Totals[i].X)
	}
	valueOf := func(x plan.Expr) plan.Expr {
		if id, ok := ColumnOf(x); ok {
			return values[id]
		}
		return nil
	}
	for _, place := range places {
		if *place != nil {
			*place = plan.Replace(*place, valueOf)
		}
	}
	return &q
}

// projectInShards adds the columns of a Project to a piece, if it can take them all.
func (p *planner) projectInShards(scan *Scan, project *Project) bool {
	if !scan.extensible() {
		return false
	}
	items := itemsOf(scan)
	var added []plan.Item
	for _, a := range project.Assignments {
		column := p.Columns[a.Column].Ref
		x := p.forShards(a.X, items)
		if x == nil || column.T != columnType(column.T) { // the shards would round it
			return false
		}
		item := plan.Item{Name: column.Name, X: x}
		// A named value under another name is still that value.
		if same := slices.IndexFunc(scan.Query.Items, func(other plan.Item) bool { return other.X == x }); same >= 0 {
			item.Value = scan.Query.Items[same].Value
		}
		added = append(added, item)
	}
	_, columns := split(project.Assignments)
	scan.Columns = append(scan.Columns, columns...)
	scan.Query.Items = append(scan.Query.Items, added...)
	scan.Query.Visible = len(scan.Query.Items)
	scan.noteParameters(p.Plan)
	return true
}

// sortInShards gives a piece the order of a Sort, if it can take it. Its former order breaks ties.
func (p *planner) sortInShards(scan *Scan, sort *Sort) bool {
	if !scan.extensible() {
		return false
	}
	var order []plan.Order
	for _, key := range sort.Keys {
		id, _ := ColumnOf(key.X)
		item := slices.Index(scan.Columns, id)
		if kind := key.X.Type().Kind; item < 0 || kind == schema.KindSet || kind == schema.KindKey {
			return false
		}
		order = append(order, plan.Order{Item: item, Desc: key.Desc})
	}
	ordered := map[int]bool{}
	scan.Query.Order = slices.DeleteFunc(append(order, scan.Query.Order...), func(o plan.Order) bool {
		repeated := ordered[o.Item]
		ordered[o.Item] = true
		return repeated
	})
	return true
}

// groupInShards returns a piece that answers the groups of an Aggregate, or nil if the shards cannot compute them.
func (p *planner) groupInShards(scan *Scan, groups *Aggregate) Operator {
	if !scan.extensible() || scan.Query.Grouped || len(groups.Ordered) > 0 || groups.KeepsFirstRow {
		return nil
	}
	items := itemsOf(scan)
	q := *scan.Query
	q.Grouped = true
	q.Items = nil
	q.Order = nil
	grouped := &Scan{Query: &q}
	answer := func(id ColumnID, x plan.Expr) {
		grouped.Columns = append(grouped.Columns, id)
		q.Items = append(q.Items, plan.Item{Name: p.Columns[id].Ref.Name, X: x})
	}
	seen := map[string]bool{}
	for i, term := range groups.Terms {
		x := p.forShards(term.X, items)
		if x == nil || x.Type() != columnType(x.Type()) || x.Type().Kind == schema.KindSet || seen[plan.String(x)] {
			return nil
		}
		seen[plan.String(x)] = true
		q.Group = append(q.Group, x)
		answer(term.Column, &plan.GroupRef{Index: i, T: x.Type()})
	}
	for _, total := range groups.Totals {
		if total.X != nil {
			total.X = p.forShards(total.X, items)
			if total.X == nil {
				return nil
			}
		}
		q.Totals = append(q.Totals, total)
	}
	for _, result := range groups.Results {
		if t := result.X.Type(); t != columnType(t) { // the shards would round it
			return nil
		}
		answer(result.Column, result.X)
	}
	q.Visible = len(q.Items)
	grouped.noteParameters(p.Plan)
	return grouped
}
