package pgcatalog

import (
	"cmp"

	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/relational"
)

// selectList is the columns of a SELECT, and after them those that only its order needs.
type selectList struct {
	columns []column
	values  []expr // of each column
	visible int
	spread  []int // the columns whose arrays become rows
}

func (e *evaluation) addTo(list *selectList, name string, x expr) {
	c := e.newColumn(name, x.typ)
	c.declared = x.declared
	list.columns = append(list.columns, c)
	list.values = append(list.values, x)
}

// selection stacks the operators of a SELECT in the order in which SQL applies its clauses.
func (e *evaluation) selection(s *selection, order []sortKey, sc *scope) rowSet {
	var op relational.Operator = &relational.SingleRow{}
	if s.from != nil {
		op = e.from(s.from, sc)
	}
	op = e.builder.Filter(op, e.condition(s.where, sc))

	// The clauses that follow may have aggregates and window functions, which the scope collects.
	sc.groups = &relational.Aggregate{Input: op, KeepsFirstRow: true}
	sc.window = &relational.Window{}
	list := e.selectList(s.items, sc)
	places := map[*node]int{}
	for _, key := range order {
		places[key.x] = e.placeOf(key.x, list, sc)
	}
	for _, n := range s.distinctOn {
		places[n] = e.placeOf(n, list, sc)
	}
	window := sc.window
	sc.window = nil
	having := e.condition(s.having, sc)
	groups := sc.groups
	sc.groups = nil
	for _, n := range s.group {
		term := e.groupTerm(n, list, sc)
		groups.Terms = append(groups.Terms, relational.Assignment{Column: e.newColumn("", term.typ).id, X: term.plan})
	}

	if len(groups.Terms)+len(groups.Results)+len(groups.Ordered) > 0 {
		op = groups
	}
	op = e.builder.Filter(op, having)
	if len(window.Functions) > 0 {
		window.Input = op
		op = window
	}
	op = e.projected(op, list)
	if s.distinct {
		op = e.builder.FirstOfEach(op, idsOf(list.columns[:list.visible]))
	}
	op = sorted(op, orderOf(order, func(key *node) expr { return list.columns[places[key]].expr }))
	var alike []column
	for _, n := range s.distinctOn {
		alike = append(alike, list.columns[places[n]])
	}
	if len(alike) > 0 {
		op = e.builder.FirstOfEach(op, idsOf(alike))
	}
	return rowSet{op, list.columns[:list.visible]}
}

func (e *evaluation) selectList(items []item, sc *scope) *selectList {
	list := &selectList{}
	for _, it := range items {
		if givesRows(it.x) {
			list.spread = append(list.spread, len(list.columns))
		}
		if it.x.kind != starNode {
			e.addTo(list, cmp.Or(it.alias, title(it.x), "?column?"), e.expr(it.x, sc))
		} else {
			e.spend(len(sc.columns))
			for _, c := range sc.columns {
				if len(it.x.parts) == 0 || it.x.name == c.table {
					e.addTo(list, c.name, c.expr)
				}
			}
		}
		if len(list.columns) > maxColumns {
			fail(diag.New(diag.Limit, diag.Span{}, "a select list has at most %d columns", maxColumns))
		}
	}
	list.visible = len(list.columns)
	return list
}

// title returns the name that a column without an alias has, or "".
func title(n *node) string {
	switch {
	case n.kind == castNode:
		return cmp.Or(title(n.args[0]), n.typ.Type().Name, n.name)
	case n.kind == queryNode && n.name == "" && n.query.selection != nil && len(n.query.selection.items) > 0:
		first := n.query.selection.items[0]
		return cmp.Or(first.alias, title(first.x))
	case n.kind == nameNode, n.kind == queryNode, n.kind == callNode && (n.parts != nil || n.args == nil || n.name == "case" || n.name == "array"):
		return n.name
	}
	return ""
}

// placeOf returns the column of the list that has a key of ORDER BY or DISTINCT ON, and adds one if there is none.
func (e *evaluation) placeOf(key *node, list *selectList, sc *scope) int {
	if i := outputColumn(key, list.columns[:list.visible]); i >= 0 {
		return i
	}
	e.addTo(list, "", e.expr(key, sc))
	return len(list.columns) - 1
}

// groupTerm takes a name for a column of FROM before one of the select list.
func (e *evaluation) groupTerm(n *node, list *selectList, sc *scope) expr {
	i := outputColumn(n, list.columns[:list.visible])
	if i < 0 || n.kind == nameNode && columnNamed(sc.columns, n.name) >= 0 {
		return e.expr(n, sc)
	}
	return list.values[i]
}

// projected computes the columns of a list. In the place of an array that becomes rows, the list then has a column of its elements.
func (e *evaluation) projected(input relational.Operator, list *selectList) relational.Operator {
	project := &relational.Project{Input: input}
	for i, c := range list.columns {
		project.Assignments = append(project.Assignments, relational.Assignment{Column: c.id, X: list.values[i].plan})
	}
	if len(list.spread) == 0 {
		return project
	}
	var arrays []expr
	for _, i := range list.spread {
		arrays = append(arrays, list.columns[i].expr)
	}
	elements := e.unnested(arrays...)
	for k, i := range list.spread {
		elements.columns[k].name = list.columns[i].name
		list.columns[i] = elements.columns[k]
	}
	return &relational.LateralJoin{Left: project, Right: elements.op}
}
