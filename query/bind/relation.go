package bind

import (
	"math"
	"slices"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/names"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/typing"
	"github.com/musterdb/muster/storage/schema"
)

// This file binds the expressions of a SELECT over joins and subqueries. Package relational resolves the columns, and
// expressions mean the same as in any other statement.

// Resolver knows the columns of such rows.
type Resolver interface {
	// Has reports whether a name is a column, of these rows or of an outer SELECT.
	Has(n *ast.Name) bool
	// Column binds a name. outer says that it is a column of an outer SELECT, and so the same for all rows and groups of this one.
	Column(n *ast.Name) (e plan.Expr, outer bool, err error)
	// Star returns an item for each column of * or t.*.
	Star(i ast.Item) ([]ast.Item, error)
	// Subquery binds a Subquery, an Exists or an InSubquery.
	Subquery(x ast.Expr) (plan.Expr, error)
	// OfContact binds what only a shard can compute, such as DID or IN SEGMENT.
	OfContact(x ast.Expr) (plan.Expr, error)
}

// ScanResolver is a Resolver that knows how the shards compute its columns. Some rules depend on that, and not on the type alone.
type ScanResolver interface {
	// Definition returns what a column is in the scan of its table, or nil.
	Definition(column plan.Expr) plan.Expr
	// Beside has the scan of such a column compute x too, and returns the column of x.
	Beside(column, x plan.Expr) plan.Expr
}

// Relation binds expressions over the columns of a Resolver.
type Relation struct{ b *binder }

// OverRelation returns a binder of expressions over some columns. asOf is that of the statement, or nil.
func OverRelation(columns Resolver, asOf ast.Expr, sch *schema.Schema, opt Options) (*Relation, error) {
	b, err := newBinder(sch, opt, names.Scope{Kind: names.OfConstant})
	if err != nil {
		return nil, err
	}
	err = b.asOfAndWhere(b.newQuery(), nil, asOf)
	b.relation = columns
	return &Relation{b}, err
}

// Clock returns the clock of the statement in ms, after AS OF.
func (r *Relation) Clock() int64 { return r.b.clock }

// Condition binds a condition on a row.
func (r *Relation) Condition(x ast.Expr) (plan.Expr, error) { return r.b.condition(x) }

// Operand binds a value. When the Resolver calls it, the scope is that of the subquery's position, which may be grouped.
func (r *Relation) Operand(x ast.Expr) (typing.Operand, error) { return r.b.operand(x) }

// Equal binds x = y.
func (r *Relation) Equal(x, y typing.Operand) (plan.Expr, error) {
	return r.Compare(x, ast.OpEq.String(), y)
}

// Compare binds a comparison whose operator is given as it is written.
func (r *Relation) Compare(x typing.Operand, operator string, y typing.Operand) (plan.Expr, error) {
	if err := r.b.refuseArrays(x, y); err != nil {
		return nil, err
	}
	for op := ast.OpEq; op <= ast.OpGe; op++ {
		if op.String() == operator {
			return r.b.compareOperands(op, x, y)
		}
	}
	return nil, diag.New(diag.Invalid, x.X.Span(), "%q is no comparison", operator).WithHint("write =, <>, <, <=, > or >=")
}

// Unify coerces values to a common type, as CASE does, and returns it. in describes their position, for errors.
func (r *Relation) Unify(values []typing.Operand, in string) (plan.Type, error) {
	if err := r.b.refuseArrays(values...); err != nil {
		return plan.Type{}, err
	}
	return r.b.unify(values, in)
}

// SharingTypes returns options with which all SELECTs of one statement share their table of PostgreSQL types, and know the same
// keys of look-ups.
func (o Options) SharingTypes() Options {
	o.sqlTypes = map[plan.Expr]plan.SQLType{}
	o.clocks = map[plan.Expr]plan.Expr{}
	o.keys = keyExprs{}
	o.days = map[plan.Expr]bool{}
	o.midnights = map[plan.Expr]bool{}
	return o
}

// ForOperators is SharingTypes for SELECTs whose columns are read by operators, and so keep their quotients. See Relation.Printed.
func (o Options) ForOperators() Options {
	o.forOperators = true
	return o.SharingTypes()
}

// MarkLookupKey gives a column the implicit casts of a look-up's key.
func (r *Relation) MarkLookupKey(column plan.Expr) { r.b.keys.add(column) }

// CastLike gives a column the implicit casts of the expression whose values it holds.
func (r *Relation) CastLike(column, x plan.Expr) {
	r.b.keys.inherit(column, x)
	if r.b.days[x] {
		r.b.days[column] = true
	}
	if r.b.midnights[x] {
		noteMidnight(r.b, column)
	}
}

// TypeLike gives a new column the PostgreSQL type and the implicit casts of an item.
func (r *Relation) TypeLike(column plan.Expr, item plan.Item) {
	r.CastLike(column, item.X)
	t := item.SQLType
	if t == plainType && r.b.sqlType(item.X) != anyType {
		t = r.b.sqlType(item.X)
	}
	r.b.noteType(column, t)
}

// TypeLikeAll is TypeLike for a column that takes each of the given values that were unified.
func (r *Relation) TypeLikeAll(column plan.Expr, values []typing.Operand) {
	exprs := expressionsOf(values)
	r.b.keys.inherit(column, exprs...)
	if areMidnights(r.b, exprs) {
		noteMidnight(r.b, column)
	}
	r.b.noteType(column, r.b.commonType(column.Type(), exprs...))
}

// Printed returns an item of ForOperators as the statement's answer has it.
func (r *Relation) Printed(item plan.Item) plan.Item { return shownDays(r.b, printed(r.b, item)) }

// Item returns a column as one of the statement's answer.
func (r *Relation) Item(name string, column plan.Expr) plan.Item { return r.b.column(name, column) }

// Selection is a bound SELECT without its FROM. It may have window functions without groups, and DISTINCT is not turned into
// groups.
type Selection struct {
	*plan.Query
	Distinct   bool
	DistinctOn []int // indexes into Items
	// Sets are the grouping sets, each as indexes into Group. It is nil if GROUP BY has only plain terms.
	Sets   [][]int
	Ranges map[int]*plan.RangeFrame // by the index in Overs
}

// Select binds all clauses of a SELECT but WITH and FROM.
func (r *Relation) Select(s *ast.Select) (Selection, error) {
	b := r.b
	s, err := b.desugarForRelation(s)
	if err != nil {
		return Selection{}, err
	}
	out := Selection{Query: b.newQuery(), Distinct: s.Distinct}
	q := out.Query
	if s.Where != nil {
		q.Where, err = b.condition(s.Where)
		if err != nil {
			return out, err
		}
	}

	// GROUP BY comes first, because the select list is matched against its terms.
	g := newGrouping(q, b.scope, s.Items)
	q.Grouped = b.grouped(s)
	g.ungrouped = !q.Grouped
	out.Ranges = g.ranges
	terms := s.Group
	if slices.ContainsFunc(s.Group, isGroupingSets) {
		terms = nil
		out.Sets, err = b.groupingSets(g, s)
		if err != nil {
			return out, err
		}
	}
	for i, x := range terms {
		if err := checkWidth(i+1, "GROUP BY", x.Span()); err != nil {
			return out, err
		}
		if sets, ok := x.(*ast.GroupSets); ok {
			return out, diag.New(diag.Invalid, sets.Span(), "segments group the rows of one table, and these come of a join or a subselect").
				WithHint("group by the segments in a subselect that reads the table itself")
		}
		if err := b.addGroupTerm(g, s, x); err != nil {
			return out, err
		}
	}
	sc := b.scope
	sc.group = g
	if err := b.withScope(sc, func() error { return b.selection(&out, s) }); err != nil {
		return out, err
	}
	if !q.Grouped && len(q.Totals) > 0 {
		return out, misplacedRelationAggregateError(diag.Span{})
	}
	if err := b.limit(&q.Limit, s.Limit); err != nil {
		return out, err
	}
	if err := b.limit(&q.Offset, s.Offset); err != nil {
		return out, err
	}

	// The plan's limit includes the rows that OFFSET skips. The sum saturates.
	if q.Limit > 0 {
		q.Limit += min(q.Offset, math.MaxInt64-q.Limit)
	}
	return out, checkPlanSize(q.Size(maxNodes), diag.Span{})
}

// desugarForRelation is like desugar for the rows of a Resolver. It also expands stars, and leaves DISTINCT to the caller.
func (b *binder) desugarForRelation(s *ast.Select) (*ast.Select, error) {
	out := *s
	if b.usesShorthand(s) {
		w := nameExpander{binder: b, from: s, aliases: map[string]ast.Expr{}, known: map[string]bool{}, keepsTable: true}
		out = *w.statement()
		if w.err != nil {
			return nil, w.err
		}
	}
	written := out.Items
	out.Items = nil
	for _, i := range written {
		if !i.Star {
			out.Items = append(out.Items, i)
			continue
		}
		columns, err := b.relation.Star(i)
		if err != nil {
			return nil, err
		}
		out.Items = append(out.Items, columns...)
		if err := checkWidth(len(out.Items), "the answer", i.At); err != nil {
			return nil, err
		}
	}
	if other := b.distinctInParentheses(&out); other != nil {
		out = *other
	}
	if len(out.Group) == 1 && b.meansAll(out.Group[0], &out) {
		out.Distinct = false // the groups differ anyway
		return b.groupedByColumns(&out, false)
	}
	return &out, nil
}

// selection binds the select list, HAVING, QUALIFY, ORDER BY and DISTINCT ON.
func (b *binder) selection(out *Selection, s *ast.Select) error {
	q := out.Query
	for _, i := range s.Items {
		if _, err := b.item(q, i); err != nil {
			return err
		}
		if err := checkWidth(len(q.Items), "the answer", i.At); err != nil {
			return err
		}
	}
	q.Visible = len(q.Items)
	b.scope.group.aliases = b.scope.group.listed
	if err := b.havingAndOrder(q, s); err != nil {
		return err
	}
	for _, term := range q.Order {
		if _, isArray := q.Items[term.Item].SQLType.Element(); isArray {
			return misplacedArray(diag.Span{})
		}
	}
	columns := columnsOf(q, s)
	for _, x := range s.DistinctOn {
		item, err := b.orderItem(q, columns, x)
		if err != nil {
			return err
		}
		out.DistinctOn = append(out.DistinctOn, item)
	}
	return nil
}

// viaResolver binds the expressions that the Resolver handles. ok is false for any other.
func (b *binder) viaResolver(x ast.Expr) (e plan.Expr, ok bool, err error) {
	switch x := x.(type) {
	case *ast.Name:
		return b.columnOfRelation(x)
	case *ast.Subquery, *ast.Exists, *ast.InSubquery:
		e, err = b.relation.Subquery(x)
	case *ast.Aggregate:
		switch {
		case !b.isRowAggregate(x):
			e, err = b.relation.OfContact(x)
		case b.scope.group == nil || b.scope.group.ungrouped:
			err = misplacedRelationAggregateError(x.At)
		default:
			e, err = b.rowAggregate(x)
		}
	default:
		if !typing.AsksContact(x) {
			return nil, false, nil
		}
		e, err = b.relation.OfContact(x)
	}
	return e, true, err
}

func misplacedRelationAggregateError(at diag.Span) error {
	return diag.New(diag.Invalid, at, "an aggregate over rows stands in a select list, after HAVING or in ORDER BY, and in no other aggregate").
		WithHint("compute it in a subselect")
}

func (b *binder) columnOfRelation(n *ast.Name) (_ plan.Expr, ok bool, err error) {
	g := b.scope.group
	// Among groups nameInGroup finds an alias of the select list, or says that a column must be in GROUP BY.
	if g != nil && ast.ClockFunction(n) == "" && !b.relation.Has(n) {
		return nil, false, nil
	}
	e, outer, err := b.relation.Column(n)
	if err != nil && ast.ClockFunction(n) != "" {
		e, err = b.clockName(n, err)
		return e, true, err
	}
	isUngrouped := err == nil && !outer && g != nil && !g.ungrouped
	return e, !isUngrouped, err
}

// isRelationAggregate is isRowAggregate for the rows of a Resolver, whose columns shadow event types.
func (b *binder) isRelationAggregate(x *ast.Aggregate) bool {
	if x.Star || x.Sel == nil {
		props := b.eventPropsIn(x.Arg)
		return x.Window == nil && (len(props) == 0 || slices.ContainsFunc(props, func(p *ast.EventProp) bool { return isColumnOf(b.relation, p) }))
	}
	name, simple := x.Argument().(*ast.Name)
	if !simple || len(x.Pick) > 0 {
		return false
	}
	_, isEvent := b.sch.Event(name.Parts[0].Name)
	if isEvent && isWrittenCount(x) { // SQL counts the rows of a table in FROM, so this must not count a contact's events
		if _, noTable := b.relation.Star(ast.Item{Star: true, Of: &name.Parts[0]}); noTable == nil {
			return true
		}
	}
	return !isEvent || b.relation.Has(name)
}

// isColumnOf reports whether event.property is table.column among the rows of a Resolver.
func isColumnOf(r Resolver, p *ast.EventProp) bool {
	if len(p.Sel.Events) != 1 || p.Sel.Filter != nil || p.Sel.Per != nil {
		return false
	}
	// A table in FROM hides the event type even if it lacks the column, so that a mistyped column is reported as one.
	_, noTable := r.Star(ast.Item{Star: true, Of: &p.Sel.Events[0]})
	return noTable == nil || r.Has(&ast.Name{Parts: slices.Concat(p.Sel.Events, p.Prop)})
}

// Table is SELECT * of a table of the base, to which columns may be added.
type Table struct {
	Query *plan.Query
	b     *binder
}

// OpenTable binds the FROM, WHERE and AS OF of a SELECT over one table, and selects all its columns.
func OpenTable(s *ast.Select, sch *schema.Schema, opt Options) (*Table, error) {
	b, err := newBinder(sch, opt, names.Scope{})
	if err != nil {
		return nil, err
	}
	q := b.newQuery()
	if err := b.from(q, s.From); err != nil {
		return nil, err
	}
	// Only correlated conditions use the alias here. One that is invalid for them still works in a join.
	_ = b.nameRow(s.As)
	if err := b.asOfAndWhere(q, s.Where, s.AsOf); err != nil {
		return nil, err
	}
	if err := b.star(q, s.From.At); err != nil {
		return nil, err
	}
	q.Visible = len(q.Items)
	q.Relatives = slices.Clone(b.rels.list)
	return &Table{Query: q, b: b}, nil
}

// AddValue binds an expression over the table's rows, and makes it the last column. It returns the value as a further expression would
// read it, which the column may show in another form.
func (t *Table) AddValue(x ast.Expr) (plan.Expr, error) {
	value, err := t.b.item(t.Query, ast.Item{X: x})
	t.Query.Visible = len(t.Query.Items)
	t.Query.Relatives = slices.Clone(t.b.rels.list)
	return value, err
}

// WithDurations returns a query in which the parameters that stand for durations are literals, as Relation and Table expect.
func WithDurations(s *ast.Select, params map[string]schema.Value) (*ast.Select, error) {
	stmt, err := queryDurations(s, params)
	if err != nil {
		return nil, err
	}
	return stmt.(*ast.Select), nil
}
