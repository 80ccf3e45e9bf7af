package parse

import (
	"cmp"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/lex"
)

// The subselects that ask about the row's contact are written as the conditions and the aggregates that they are.

// outerRows is the table of the statement that is being read.
type outerRows struct {
	table    ast.Ident
	name     string // by which a subselect refers to the row
	contacts bool
	selected bool // the rows are those of a subselect, so what their columns stand for is not known yet
}

func (p *parser) rowsOf(s source) *outerRows {
	rows := &outerRows{table: s.table, selected: s.inner != nil || p.named[s.table.Name] != nil}
	rows.contacts = !rows.selected && s.table.Name == contactsTable
	if len(s.prefixes) > 0 {
		rows.name = s.prefixes[len(s.prefixes)-1][0]
	} else if s.inner == nil {
		rows.name = s.table.Name
	}
	return rows
}

// unreachedRow refuses a name of a row round a subselect, if the one statement would take it for something else. Only the nearest
// row can be named, if it is one of a table, and not by the name of the table that the subselect reads in the end.
func (p *parser) unreachedRow(written []ast.Expr, from source, table ast.Ident) (err error) {
	reached := map[string]bool{}
	for i, r := range p.around { // a nearer row hides one of its name
		reached[r.name] = i == len(p.around)-1 && !r.selected && r.name != table.Name
	}
	reached[p.rowsOf(from).name] = true
	for _, x := range written {
		ast.Walk(x, func(x ast.Expr) bool {
			if n, ok := x.(*ast.Name); ok && len(n.Parts) > 1 && err == nil {
				if fits, ofRow := reached[n.Parts[0].Name]; ofRow && !fits {
					err = noSubselect(n.Span())
				}
			}
			return err == nil
		})
	}
	return err
}

// rowsBeforeWhere returns the table of DELETE FROM name WHERE, which was just read; nil behind anything else.
func (p *parser) rowsBeforeWhere() *outerRows {
	if wordOf(p.passed(1)) != lex.Where || wordOf(p.passed(3)) != lex.From || !p.selectFollows() {
		return nil
	}
	return p.rowsOf(source{table: identOf(p.passed(2))})
}

// isContact tells whether a value is the id of the row's contact. Inside a subselect that needs the name of the row.
func (r *outerRows) isContact(x ast.Expr, inSubselect bool) bool {
	column := contactColumn
	if r.contacts {
		column = idColumn
	}
	name := columnName(ast.Item{X: x})
	return name == r.name+"."+column || name == column && !inSubselect
}

func (r *outerRows) isNamedBy(x ast.Expr) (named bool) {
	ast.Walk(x, func(x ast.Expr) bool {
		n, ok := x.(*ast.Name)
		named = named || ok && !r.selected && len(n.Parts) > 1 && n.Parts[0].Name == r.name
		return !named
	})
	return named
}

// did returns the condition that the row's contact has an event of a table that fits a filter, which may name the row.
func (r *outerRows) did(table ast.Ident, filter ast.Expr, not bool, at ast.Span) ast.Expr {
	filter = r.inBrackets(filter, table)
	did := &ast.Did{Not: not, Sel: &ast.Selector{Events: []ast.Ident{table}, Filter: filter, At: table.At}, At: at}
	if r.contacts || r.isNamedBy(filter) {
		return bracketed(did)
	}
	return r.ofContact(did, at)
}

// inBrackets returns a condition on the events of a table in the words of square brackets.
func (r *outerRows) inBrackets(filter ast.Expr, table ast.Ident) ast.Expr {
	return ast.ReplaceColumns(withoutTable(filter, table), func(n *ast.Name, _ bool) ast.Expr {
		if !r.contacts || len(n.Parts) < 2 || n.Parts[0].Name != r.name {
			return nil
		}
		return &ast.Name{Parts: append([]ast.Ident{{Name: contactColumn, At: n.Parts[0].At}}, n.Parts[1:]...)}
	})
}

// ofContact returns a condition on contacts as one on the rows.
func (r *outerRows) ofContact(cond ast.Expr, at ast.Span) ast.Expr {
	if !r.contacts {
		cond = &ast.In{X: &ast.Name{Parts: []ast.Ident{{Name: contactColumn, At: at}}}, Values: []ast.Expr{cond}, At: at}
	}
	return bracketed(cond)
}

// innerAhead tells whether "(" SELECT comes after so many tokens, at a place where it may mean something.
func (p *parser) innerAhead(n int) bool {
	return p.rows != nil && isPunct(p.ahead(n), "(") && p.selectAhead(n+1)
}

// asCondition reads the subselect that comes next and has it written out. If that gives nil, the error says what to write.
func (p *parser) asCondition(write func(*ast.Select) (ast.Expr, error)) (x ast.Expr, err error) {
	start := spanOf(p.tok)
	p.around = append(p.around, p.rows)
	s, err := p.subselect()
	if p.around = p.around[:len(p.around)-1]; err == nil {
		x, err = write(s)
	}
	if x != nil || err != nil {
		return x, err
	}
	return nil, noSubselect(p.spanSince(start))
}

func noSubselect(at ast.Span) *failure {
	return syntax(at, "this subselect cannot be taken into the statement").
		hint("a subselect may list contacts, or ask for the events of the row's contact by the row's alias, " +
			"as in FROM sent s WHERE EXISTS (SELECT 1 FROM open o WHERE o.contact = s.contact AND o.campaign = s.campaign); " +
			"the best contacts are IN TOP 10 BY x; all else takes two statements")
}

// inSubselect reads the subselect of id IN (SELECT contact FROM …).
func (p *parser) inSubselect(x ast.Expr, not bool) (ast.Expr, error) {
	return p.asCondition(func(s *ast.Select) (ast.Expr, error) {
		at := p.spanFrom(x)
		if p.rows.selected {
			return &ast.In{X: x, Values: []ast.Expr{p.wait(s, listMark, at)}, Not: not, At: at}, nil
		}
		if !p.rows.isContact(x, false) {
			return nil, nil
		}
		return p.isListed(p.rows, s, not, at)
	})
}

// isListed returns the condition that a SELECT of ids lists the contact of a row. It is never unknown, and nil for another SELECT.
func (p *parser) isListed(rows *outerRows, s *ast.Select, not bool, at ast.Span) (ast.Expr, error) {
	all := *s
	all.Distinct = false // which makes no difference here
	s, err := p.withoutAliases(&all)
	if err != nil || len(s.Items) != 1 || s.Items[0].Star || s.Limit != nil || hasWindows(s) {
		return nil, err
	}
	column := columnOf(s.Items[0].X, s.From)
	switch ofEvents := s.From.Name != contactsTable; {
	case ofEvents && (column != contactColumn || asksEvents(s.Where)), !ofEvents && (column != idColumn || s.Having != nil):
		return nil, nil
	case ofEvents && s.Having == nil: // every group of an event has its contact
		return rows.did(s.From, s.Where, not, at), nil
	case ofEvents:
		s = p.overContacts(s)
	}
	if s == nil {
		return nil, nil
	}
	return p.holdsOfContact(rows, withoutTable(s.Where, s.From), rows.isNamedBy(s.Where), not, at)
}

// holdsOfContact returns whether a condition, which may be missing, is true of the contact of a row; nil if it names the row.
func (p *parser) holdsOfContact(rows *outerRows, cond ast.Expr, namesRow, not bool, at ast.Span) (ast.Expr, error) {
	switch {
	case namesRow:
		return nil, nil
	case cond == nil:
		return p.written(map[bool]string{false: "TRUE", true: "FALSE"}[not], at)
	}
	cond, err := p.written(map[bool]string{false: "$1 IS NOT DISTINCT FROM TRUE", true: "$1 IS DISTINCT FROM TRUE"}[not], at, cond)
	if err != nil {
		return nil, err
	}
	return rows.ofContact(cond, at), nil
}

// linked tells whether the WHERE of a subselect says that its contact is the row's, and returns what else it says.
func (r *outerRows) linked(s *ast.Select) (filter ast.Expr, ok bool) {
	if s.From.Name == r.name || r.selected {
		return nil, false
	}
	key := contactColumn
	if s.From.Name == contactsTable {
		key = idColumn
	}
	own := func(x ast.Expr) bool { return columnOf(x, s.From) == key }
	return without(s.Where, func(eq *ast.Binary) bool {
		return own(eq.X) && r.isContact(eq.Y, true) || own(eq.Y) && r.isContact(eq.X, true)
	})
}

// without takes the first equation that passes a test out of what AND joins in a condition.
func without(cond ast.Expr, test func(*ast.Binary) bool) (rest ast.Expr, found bool) {
	for _, term := range termsOf(cond, nil) {
		if eq, ok := term.(*ast.Binary); ok && eq.Op == ast.OpEq && !found && test(eq) {
			found = true
		} else {
			rest = both(rest, term)
		}
	}
	return rest, found
}

// exists reads EXISTS (SELECT … FROM table WHERE contact = the row's AND …).
func (p *parser) exists() (ast.Expr, error) {
	start := spanOf(p.advance())
	return p.asCondition(func(s *ast.Select) (ast.Expr, error) {
		filter, ok := p.rows.linked(s)
		switch {
		case !ok || !isPlain(s):
		case s.From.Name == contactsTable:
			return p.holdsOfContact(p.rows, withoutTable(filter, s.From), p.rows.isNamedBy(filter), false, p.spanSince(start))
		case !asksEvents(filter):
			return p.rows.did(s.From, filter, false, p.spanSince(start)), nil
		}
		return nil, nil
	})
}

// termsOf appends what AND joins in a condition.
func termsOf(x ast.Expr, terms []ast.Expr) []ast.Expr {
	if and, ok := ast.Bare(x).(*ast.Binary); ok && and.Op == ast.OpAnd {
		return termsOf(and.Y, termsOf(and.X, terms))
	}
	return append(terms, ast.Bare(x))
}

// valueOfSubselect reads a subselect that stands for one value.
func (p *parser) valueOfSubselect() (ast.Expr, error) {
	start := spanOf(p.tok)
	return p.asCondition(func(s *ast.Select) (ast.Expr, error) {
		if len(s.Items) != 1 || s.Items[0].Star || len(s.Group) > 0 || s.Having != nil || hasWindows(s) {
			return nil, nil
		}
		if filter, ok := p.rows.linked(s); ok {
			return p.valueOfContact(s, filter), nil
		}
		// In contact = id the row may be meant, though it is not named.
		_, meansRow := without(s.Where, func(eq *ast.Binary) bool {
			x, y := columnOf(eq.X, s.From), columnOf(eq.Y, s.From)
			return x == contactColumn && y != "" || y == contactColumn && x != ""
		})
		if meansRow || !isOneRow(s) || p.rows.isNamedBy(s.Where) || p.rows.isNamedBy(s.Items[0].X) {
			return nil, nil
		}
		return p.wait(s, valueMark, p.spanSince(start)), nil
	})
}

// valueOfContact returns what a subselect asks of the row's contact: an attribute, aggregates of its events, or a value of the first
// or the last of them. It is nil for anything else.
func (p *parser) valueOfContact(s *ast.Select, filter ast.Expr) ast.Expr {
	x := withoutTable(s.Items[0].X, s.From)
	if p.rows.isNamedBy(x) || asksEvents(filter) {
		return nil
	}
	if s.From.Name == contactsTable {
		n, ok := x.(*ast.Name)
		if !ok || filter != nil || p.rows.contacts || s.Limit != nil {
			return nil
		}
		return &ast.Name{Parts: append([]ast.Ident{{Name: contactColumn, At: n.Span()}}, n.Parts...)}
	}
	// Without brackets count(visit) would pass for an aggregate over the rows of the statement.
	always := &ast.Literal{Kind: ast.LitBool, Text: "TRUE", At: s.From.At}
	t := byContact{parser: p, table: s.From, filter: cmp.Or[ast.Expr](p.rows.inBrackets(filter, s.From), always)}
	n, isName := x.(*ast.Name)
	ofEvent := isName && n.Parts[0].Name != contactColumn && ast.ClockFunction(n) == "" // all else would have a value without an event too
	switch end := t.endOf(s.Order); {
	case isOneRow(s):
		x = t.value(x)
	case end != "" && ofEvent && s.Limit != nil && s.Limit.Text == "1" && columnName(s.Items[0]) == columnName(ast.Item{X: s.Items[0].X}):
		x = t.ofOneEvent(x, end)
	default:
		return nil
	}
	if t.failed {
		return nil
	}
	return bracketed(x)
}

// noSubselectHere is the error of a subselect outside of SELECT and DELETE FROM.
func (p *parser) noSubselectHere() error {
	return syntax(spanOf(p.tok), "a subselect cannot stand here").
		hint("a condition on events is DID purchase[amount > 50] or DID NOT purchase, their number count(purchase), " +
			"a stored condition IN SEGMENT name, and an aggregate over all contacts POPULATION(avg, ltv)")
}
