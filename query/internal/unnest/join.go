package unnest

import (
	"slices"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/typing"
)

// A join is one plan if each row of one table, the base, has at most one partner in each of the others:
//
//   - The base is the table of events or objects, if one is joined. Else it is contacts.
//   - A table with at most one row for each contact is joined on the contact: contacts, a segment, a subselect of either, or one that
//     is GROUP BY contact.
//   - A look-up is joined to the events by its key.
//
// The columns of the other tables then are values of the base's row. What an inner join asks of a partner goes into WHERE. After LEFT
// JOIN it goes into a CASE around each of the partner's columns. Events after LEFT JOIN cannot be the base; see leftevents.go.

// maxJoined bounds the tables of a join, each of which is listed with all its columns.
const maxJoined = 16

// join is a FROM whose tables are being merged.
type join struct {
	*flattener
	written    []*ast.Join // from the left; the nth joins the table n+1
	tables     []*joinedTable
	visible    []*joinedColumn // those that * lists, and that a name without a table finds
	base       *joinedTable    // the events that are the rows; nil if the rows are contacts
	where      ast.Expr        // what the inner joins ask of a row
	isMirrored bool            // the first join was written as the RIGHT JOIN of its tables in the other order
	rowName    *ast.Ident      // of the base

	answered map[string]ast.Expr // the columns of the answer by their names, once they are rewritten
	err      error               // the first mistake or refusal
}

// joined returns a SELECT over a join as one over a table.
func (f *flattener) joined(s *ast.Select) (*ast.Select, error) {
	j, err := f.newJoin(s.Source)
	if err != nil {
		return nil, err
	}
	rows := &outerRows{selected: true}
	for _, t := range j.tables {
		rows.joined = append(rows.joined, t.name)
	}
	q, err := f.ownClauses(s, rows)
	if err != nil {
		return nil, err
	}
	written := q.Clauses()
	for _, step := range j.written {
		written = append(written, step.On)
	}
	if slices.ContainsFunc(written, asksOtherEvents) {
		return nil, f.noJoin(s.Source.Join)
	}
	j.visible = j.tables[0].columns
	j.where = j.conditionOf(j.tables[0])
	for i, step := range j.written {
		q.Where = j.link(j.tables[i+1], step, q.Where)
	}
	// One table would ask the contact of the row even where the join has found none.
	if j.mayLackContact() && slices.ContainsFunc(s.Clauses(), func(x ast.Expr) bool { return contains(x, typing.AsksContact) }) {
		return nil, f.noJoin(s.Source.Join)
	}
	if j.isMirrored && j.tables[1].guardsAttributes() {
		return nil, f.noJoin(s.Source.Join)
	}
	j.statement(q)
	if j.err != nil {
		return nil, j.err
	}
	if err := f.unreachedRow(written, rows.joined, q.From); err != nil {
		return nil, err
	}
	return f.finished(q, s.DistinctOn)
}

// mayLackContact tells whether the only table of contacts, of which IN SEGMENT and its like are asked, may have no row for an event.
func (j *join) mayLackContact() bool {
	contacts := slices.DeleteFunc(slices.Clone(j.tables), func(t *joinedTable) bool { return t.kind != ofContacts || t.isSubselect })
	// A segment after LEFT JOIN only marks its members, and the event's contact is still asked.
	return len(contacts) == 1 && contacts[0].matched != nil && contacts[0].filter == nil
}

// guardsAttributes tells whether attributes of a table stand in a CASE. A mask refuses that, where operators would pass its null on.
func (t *joinedTable) guardsAttributes() bool {
	isAttribute := func(c *joinedColumn) bool { return columnName(ast.Item{X: c.x}) != "" && !c.isContact() }
	return t.kind == ofContacts && t.matched != nil && slices.ContainsFunc(t.columns, isAttribute)
}

// asksOtherEvents tells whether an expression has Muster's own words for a contact's events, into which the names of a join do not reach.
func asksOtherEvents(x ast.Expr) bool {
	return contains(x, func(x ast.Expr) bool { return len(ast.Selectors(x)) > 0 && !isTotal(x) })
}

// newJoin resolves the tables of a join that leans to the left, and chooses the base.
func (f *flattener) newJoin(source *ast.Source) (*join, error) {
	j := &join{flattener: f}
	for source.Join != nil {
		step := source.Join
		if step.Kind == ast.JoinRight && step.Left.Join == nil && step.Right.Join == nil {
			step = mirrored(step)
			j.isMirrored = true
		}
		source = step.Left
		if step.Kind == ast.JoinRight || step.Kind == ast.JoinFull || step.Right.Join != nil || hasSubquery(step.On) || len(j.written)+1 == maxJoined {
			return nil, f.noJoin(step)
		}
		j.written = append(j.written, step)
	}
	slices.Reverse(j.written)
	if err := j.addTable(source, j.written[0], false); err != nil {
		return nil, err
	}
	for _, step := range j.written {
		if err := j.addTable(step.Right, step, step.Kind == ast.JoinLeft); err != nil {
			return nil, err
		}
	}
	return j, nil
}

// mirrored returns a RIGHT JOIN as the LEFT JOIN with the same rows.
func mirrored(right *ast.Join) *ast.Join {
	left := *right
	left.Kind = ast.JoinLeft
	left.Left, left.Right = right.Right, right.Left
	return &left
}

func (j *join) note(err error) {
	if j.err == nil {
		j.err = err
	}
}

// refuse notes that the join of a table is no plan.
func (j *join) refuse(t *joinedTable) {
	if j.err == nil {
		j.err = j.noJoin(t.step)
	}
}

// link joins a table to those before it. The equation of an inner join may stand in the statement's WHERE, whose rest it returns.
func (j *join) link(t *joinedTable, step *ast.Join, where ast.Expr) ast.Expr {
	var partner *joinedTable
	links := func(x, y *joinedColumn) bool {
		if x != nil && y != nil && x.table != t {
			x, y = y, x
		}
		if partner != nil || x == nil || y == nil || x.table != t || y.table == t || !areKeys(x, y) {
			return false
		}
		partner = y.table
		return true
	}
	linksNames := func(eq *ast.Binary) bool { return links(j.columnAt(eq.X), j.columnAt(eq.Y)) }
	pairs := j.addColumns(t, step)
	t.joined = true
	var further ast.Expr // what else a partner must satisfy, in the words of the row
	for _, pair := range pairs {
		if !links(pair[0], pair[1]) {
			further = both(further, &ast.Binary{Op: ast.OpEq, X: j.valueOf(pair[0]), Y: j.valueOf(pair[1]), OpAt: step.At})
		}
	}
	on := step.On
	if on != nil {
		on, _ = without(on, linksNames)
	}
	if partner == nil && !t.optional && where != nil {
		where, _ = without(where, linksNames)
	}
	switch {
	case partner == nil || partner.isOptionalEvents():
		j.refuse(t)
	case t.isOptionalEvents():
		j.linkOptionalEvents(t, partner, on, further)
	case t.optional:
		// The values of the table in ON are those of the candidate, so they are written before it has a condition.
		further = both(further, j.inRow(on))
		t.matched = both(partner.matched, both(j.conditionOf(t), further))
	default:
		j.where = both(j.where, both(partner.matched, both(j.conditionOf(t), both(further, j.inRow(on)))))
	}
	return where
}

// areKeys tells whether two columns, if they are equal, give each row of the base at most one partner.
func areKeys(x, y *joinedColumn) bool {
	pointsTo := func(event, key *joinedColumn) bool {
		lookup := key.table.lookup
		return lookup != nil && key.is(lookup.Key) && event.table.kind == ofEvents && event.is(lookup.Key)
	}
	return x.isContact() && y.isContact() || pointsTo(x, y) || pointsTo(y, x)
}

// addColumns makes the columns of a table visible, and returns the pairs that USING or NATURAL compare. Of such a pair the left one
// stays visible, and comes first.
func (j *join) addColumns(t *joinedTable, step *ast.Join) (pairs [][2]*joinedColumn) {
	before, after := j.visible, t.columns // as they are written
	if j.isMirrored && step == j.written[0] {
		before, after = after, before
	}
	using := step.Using
	if step.Natural {
		for _, c := range before {
			if slices.ContainsFunc(after, func(other *joinedColumn) bool { return other.name == c.name }) {
				using = append(using, ast.Ident{Name: c.name, At: step.At})
			}
		}
	}
	var merged []*joinedColumn
	paired := map[*joinedColumn]bool{}
	for _, name := range using {
		left, right := j.unqualified(name.Name, name.At), t.byName[name.Name]
		if left == nil || right == nil || paired[left] {
			j.note(noUsing(name))
			return nil
		}
		pairs = append(pairs, [2]*joinedColumn{left, right})
		merged = append(merged, left)
		paired[left] = true
		paired[right] = true
		right.merged = true
	}
	others := slices.DeleteFunc(slices.Concat(before, after), func(c *joinedColumn) bool { return paired[c] })
	j.visible = slices.Concat(merged, others)
	return pairs
}
