package bind

import (
	"errors"
	"maps"
	"reflect"
	"slices"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/formula"
	"github.com/musterdb/muster/query/lex"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// grouping is the state for binding the select list, HAVING and ORDER BY of a grouped statement. There an expression must
// match a GROUP BY term or be an aggregate over the group's rows.
type grouping struct {
	q          *plan.Query
	row        scope                // of the rows that are grouped
	terms      map[string]groupTerm // by plan text
	shapes     map[shape]bool       // of the terms
	named      map[string]bool      // the terms that are names
	bound      map[ast.Expr]bool    // expressions already bound as terms; a column may be listed repeatedly
	listed     map[string]int       // by alias: the index in the select list
	aggregates map[string]int       // by plan text, the index in q.Totals
	aliases    map[string]int       // by alias: the index in q.Items; nil while the select list is bound
	sets       *setsTerm            // SEGMENT (…) or WATERFALL, or nil
	overs      []string             // the plan texts of q.Overs
	eventGroup *eventGroup          // set inside PER or the BY of mode
	ungrouped  bool                 // only window functions, over the rows of a Relation
	// ofEachContact says that the statement has no GROUP BY, and the terms only carry each contact's values to its window functions.
	ofEachContact bool
	// ranges has the RANGE frames by index in q.Overs. partial is set for grouping sets, where a group may lack terms or
	// rows.
	ranges   map[int]*plan.RangeFrame
	partial  bool
	compared int // the work spent on matching terms; see maxCompared
}

func newGrouping(q *plan.Query, row scope, items []ast.Item) *grouping {
	return &grouping{
		q:          q,
		row:        row,
		aggregates: map[string]int{},
		listed:     aliases(items),
		terms:      map[string]groupTerm{},
		shapes:     map[shape]bool{},
		named:      map[string]bool{},
		bound:      map[ast.Expr]bool{},
		ranges:     map[int]*plan.RangeFrame{},
	}
}

// groupTerm is one term of GROUP BY.
type groupTerm struct {
	shape shape
	ref   *plan.GroupRef
}

// add registers a term with the syntax x and the given plan text.
func (g *grouping) add(x ast.Expr, text string, ref *plan.GroupRef) {
	g.terms[text], g.shapes[shapeOf(x)] = groupTerm{shapeOf(x), ref}, true
	if n, ok := x.(*ast.Name); ok {
		g.named[ast.Dotted(n.Parts)] = true
	}
}

// maxCompared limits the work of matching subexpressions against GROUP BY terms, counted in nodes bound and bytes of plan
// text.
const maxCompared = schema.MaxStatementBytes

// grouped reports whether a statement returns groups instead of rows.
func (b *binder) grouped(s *ast.Select) bool {
	if len(s.Group) > 0 || s.Having != nil {
		return true
	}
	for _, i := range s.Items {
		if !i.Star && b.hasRowAggregate(i.X) {
			return true
		}
	}
	for _, o := range s.Order {
		if b.hasRowAggregate(o.X) {
			return true
		}
	}
	return false
}

// hasRowAggregate reports whether x contains an aggregate over rows.
func (b *binder) hasRowAggregate(x ast.Expr) bool {
	found := false
	ast.WalkOwn(x, func(x ast.Expr) bool {
		switch x := x.(type) {
		case *ast.Aggregate:
			found = found || b.isRowAggregate(x)
			return false
		case *ast.Call:
			if expansion := formula.PlainAggregate(x); expansion != nil { // it may be over a contact's events
				found = found || b.hasRowAggregate(expansion)
				return false
			}
			found = found || ast.IsRowsFunction(x.Fn.Name)
		case *ast.In: // aggregates inside contact IN (condition) are per contact
			return !found && (!b.scope.Table || len(x.Values) != 1 || !isContact(x.X))
		case *ast.Did, *ast.Nth, *ast.InSegment, *ast.Reachable, *ast.Sequence, *ast.LastOf, *ast.HasObject,
			*ast.InTop, *ast.Ntile, *ast.Population, *ast.Same:
			return false
		}
		return !found
	})
	return found
}

// groups binds GROUP BY, the list, HAVING and ORDER BY of a grouped statement.
func (b *binder) groups(q *plan.Query, s *ast.Select, ofEachContact bool) error {
	q.Grouped = true
	g := newGrouping(q, b.scope, s.Items)
	g.ofEachContact = ofEachContact
	for i, x := range s.Group {
		if err := checkWidth(i+1, "GROUP BY", x.Span()); err != nil {
			return err
		}
		if err := b.addGroupTerm(g, s, x); err != nil {
			return err
		}
	}
	if s.Having != nil && len(s.Group) == 0 && !b.anyRowAggregate(s) {
		return diag.New(diag.Invalid, s.Having.Span(), "HAVING tests the aggregates of groups, and there are neither groups nor aggregates").
			WithHint("write WHERE %s", phrase.Expr(s.Having))
	}
	sc := b.scope
	sc.group = g
	return b.withScope(sc, func() error {
		if err := b.items(q, s.Items); err != nil {
			return err
		}
		q.Visible = len(q.Items)
		g.aliases = g.listed
		return b.havingAndOrder(q, s)
	})
}

func (b *binder) anyRowAggregate(s *ast.Select) bool {
	without := *s
	without.Having = nil
	return b.grouped(&without) || b.hasRowAggregate(s.Having)
}

func aliases(items []ast.Item) map[string]int {
	out := map[string]int{}
	for n, i := range items {
		if i.Alias != nil {
			out[i.Alias.Name] = n
		}
	}
	return out
}

func (b *binder) havingAndOrder(q *plan.Query, s *ast.Select) (err error) {
	if s.Having != nil {
		q.Having, err = b.condition(s.Having)
		if err != nil {
			return err
		}
	}
	if err := b.qualify(q, s); err != nil {
		return err
	}
	return b.orderBy(q, b.withQualifiedOrder(s))
}

// addGroupTerm binds one GROUP BY term: a column number, an expression, or an alias that no column shadows.
func (b *binder) addGroupTerm(g *grouping, s *ast.Select, x ast.Expr) error {
	if sets, ok := x.(*ast.GroupSets); ok {
		return b.setsTerm(g, sets)
	}
	if l, ok := ast.Bare(x).(*ast.Literal); ok && l.Kind == ast.LitInt {
		item, err := groupColumn(s, l)
		if err != nil {
			return err
		}
		return b.addTerm(g, x, item)
	}
	if n, ok := ast.Bare(x).(*ast.Name); ok && len(n.Parts) == 1 {
		if i, ok := g.listed[n.Parts[0].Name]; ok && !b.knownName(n) {
			return b.addTerm(g, x, s.Items[i].X)
		}
	}
	return b.addTerm(g, x, x)
}

// knownName reports whether n is an attribute or property of the row. Waterfalls do not count, because aliases shadow them.
func (b *binder) knownName(n *ast.Name) bool {
	if b.relation != nil {
		return b.relation.Has(n)
	}
	_, err := b.scope.Name(n)
	return err == nil
}

// groupColumn returns the expression of the column that GROUP BY n names.
func groupColumn(s *ast.Select, l *ast.Literal) (ast.Expr, error) {
	n, err := columnNumber(l, len(s.Items), "group by")
	if err != nil {
		return nil, err
	}
	if s.Items[n].Star {
		return nil, starInGroups(s.Items[n])
	}
	return s.Items[n].X, nil
}

// addTerm adds the term x unless it is a duplicate. written is the number or alias that referred to it, for errors.
func (b *binder) addTerm(g *grouping, written, x ast.Expr) error {
	if g.bound[ast.Bare(x)] {
		return nil
	}
	g.bound[ast.Bare(x)] = true
	if b.hasRowAggregate(x) {
		e := diag.New(diag.Invalid, written.Span(), "%s is an aggregate over the rows of a group, so rows cannot be grouped by it", phrase.Expr(x))
		return e.WithHint("group by what it is to be counted for, and test the aggregate after HAVING")
	}
	e, err := b.asTerm(x, b.expr)
	if err != nil {
		return err
	}
	if e.Type().Kind == schema.KindSet && g.ofEachContact {
		return diag.New(diag.Type, written.Span(), "a SET beside a window function is computed on one node, which only a SELECT can do; %s", phrase.Typed(x, e.Type())).
			Because(diag.NotOnePlan)
	}
	if err := checkGroupable(written, x, e); err != nil {
		return err
	}
	e = b.held(e)
	if text := b.termText(e); g.terms[text].ref == nil {
		g.add(ast.Bare(x), text, &plan.GroupRef{Index: len(g.q.Group), T: e.Type()})
		g.q.Group = append(g.q.Group, e)
		return oneUnnest(g.q.Group, written.Span())
	}
	return nil
}

// termText identifies a term. x AT TIME ZONE 'UTC' has the plan of x, and is another term.
func (b *binder) termText(e plan.Expr) string {
	if b.isReading(e) {
		return "clock " + plan.String(e)
	}
	return plan.String(e)
}

// checkGroupable rejects constants and SETs as GROUP BY terms.
func checkGroupable(written, x ast.Expr, e plan.Expr) error {
	l, isLiteral := ast.Bare(written).(*ast.Literal)
	_, isParam := ast.Bare(written).(*ast.Param)
	if isLiteral && l.Kind == ast.LitText && lex.IsPlain(l.Text) {
		return diag.New(diag.Invalid, written.Span(), "%s is a text, the same in every row", phrase.Expr(x)).
			WithHint("a name stands without quotes: GROUP BY %s", phrase.Name(l.Text))
	}
	if isParam || isLiteral && l.Kind != ast.LitInt || plan.Nothing(e) {
		return diag.New(diag.Invalid, written.Span(), "%s is the same in every row", phrase.Expr(x)).
			WithHint("leave it out of GROUP BY; without GROUP BY all rows are one group")
	}
	if e.Type().Kind == schema.KindSet {
		return diag.New(diag.Type, written.Span(), "a SET cannot be grouped by; %s", phrase.Typed(x, e.Type())).
			WithHint("group by each of its values, as in GROUP BY unnest(%s), or by how many it has, as in GROUP BY size(%[1]s)", phrase.Expr(x))
	}
	return nil
}

// matchGroupTerm returns a reference to the GROUP BY term that x equals, if any. It compares plans, so parentheses and
// quoting do not matter.
func (b *binder) matchGroupTerm(x ast.Expr) (plan.Expr, bool, error) {
	g := b.scope.group
	// A constant column that is a term is null in the grouping sets that lack it.
	mayBeLacking := g.partial && g.bound[ast.Bare(x)]
	x = ast.Bare(x)
	if phrase.IsLiteral(x) && !mayBeLacking || !g.shapes[shapeOf(x)] {
		return nil, false, nil
	}
	before := b.steps
	e, err := b.asTerm(x, b.inRow)
	text := ""
	if err == nil {
		e = b.held(e)
		text = b.termText(e)
	}
	g.compared += b.steps - before + len(text)
	if g.compared > maxCompared {
		return nil, false, diag.New(diag.Limit, x.Span(), "the statement is too long to be compared with the terms of GROUP BY")
	}
	if t, ok := g.terms[text]; ok && t.shape == shapeOf(x) {
		return b.typed(t.ref, b.sqlType(e)), true, nil
	}
	return nil, false, nil
}

// shape summarises the root of an expression. Only expressions of equal shape are bound and compared.
type shape struct {
	kind reflect.Type
	op   ast.Op
	fn   string
}

func shapeOf(x ast.Expr) shape {
	if expansion := formula.Of(x); expansion != nil { // date(x) is CAST(x AS DATE)
		x = expansion
	}
	s := shape{kind: reflect.TypeOf(x)}
	switch x := x.(type) {
	case *ast.Binary:
		s.op = x.Op
	case *ast.Call:
		s.fn = x.Fn.Name
	case *ast.Aggregate:
		s.fn = x.Fn.Name
	}
	return s
}

// nameInGroup binds a name that is not a term of GROUP BY: an alias of the list, or an error.
func (b *binder) nameInGroup(x *ast.Name) (plan.Expr, error) {
	if b.scope.group.eventGroup != nil {
		return b.nameInEventGroup(x)
	}
	if e, ok, err := b.nameOfSets(x); ok {
		return e, err
	}
	g := b.scope.group
	if i, ok := g.aliases[ast.Dotted(x.Parts)]; ok && len(x.Parts) == 1 {
		return g.q.Items[i].X, nil
	}
	e, err := b.inRow(x)
	if err != nil {
		return nil, b.groupHint(x, err)
	}
	return nil, b.notGroupedError(x, e.Type())
}

// inRow binds x in the scope of a single row of the group.
func (b *binder) inRow(x ast.Expr) (e plan.Expr, err error) {
	err = b.withScope(b.scope.group.row, func() error {
		e, err = b.expr(x)
		return err
	})
	return e, err
}

// groupHint suggests a similar alias in the error for an unknown name.
func (b *binder) groupHint(x *ast.Name, err error) error {
	d, ok := errors.AsType[*diag.Error](err)
	if !ok || d.Code != diag.Name {
		return err
	}
	names := slices.Sorted(maps.Keys(b.scope.group.aliases))
	if near, ok := diag.Suggest(ast.Dotted(x.Parts), names); ok {
		d.Hint = "did you mean " + phrase.Name(near) + "?"
	}
	return d
}

// notGroupedError reports an expression that is neither in GROUP BY nor inside an aggregate.
func (b *binder) notGroupedError(x ast.Expr, t plan.Type) error {
	what := phrase.Expr(x)
	e := diag.New(diag.Invalid, x.Span(), "%s is neither in GROUP BY nor inside an aggregate", what)
	if b.scope.group.named["id"] { // package relational knows that id determines the other columns
		e = e.Because(diag.NotOnePlan)
	}
	suggestion := "max(" + what + ")"
	switch {
	case t.Numeric():
		suggestion = "avg(" + what + ")"
	case t.Kind == schema.KindBool:
		return e.WithHint("add it to GROUP BY, or write count(*) FILTER (WHERE %s) for how many there are", what)
	case t.Kind == schema.KindText || t.Kind == schema.KindKey:
		suggestion = "count(DISTINCT " + what + ")"
	case t.Kind == schema.KindSet:
		return e.WithHint("write count(%s), or group by each of its values: GROUP BY unnest(%[1]s)", what)
	}
	if len(b.scope.group.terms) == 0 {
		return e.WithHint("write GROUP BY %s, or %s", what, suggestion)
	}
	return e.WithHint("add it to GROUP BY, or write %s", suggestion)
}

func starInGroups(i ast.Item) *diag.Error {
	return diag.New(diag.Invalid, i.At, "* is every column of a row, but the statement answers groups of rows").
		WithHint("name the columns: the terms of GROUP BY and aggregates such as count(*)")
}
