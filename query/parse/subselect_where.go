package parse

import (
	"slices"

	"github.com/alecthomas/participle/v2/lexer"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/lex"
	"github.com/musterdb/muster/query/print"
)

// In the WHERE behind a table, the subselects that ask about the row's contact are written as the conditions that they are.

// outerRows is the table whose WHERE is being read.
type outerRows struct {
	name     string // by which a subselect refers to the row
	contacts bool
}

// rowsBeforeWhere returns the table between FROM and the WHERE that was just read; nil if there is no plain one,
// or no subselect follows that could ask for it.
func (p *parser) rowsBeforeWhere() *outerRows {
	if !slices.ContainsFunc(p.toks[p.at:], func(t lexer.Token) bool { return wordOf(&t) == lex.Select }) {
		return nil
	}
	const longest = 5 // schema . table AS alias
	for n := 3; n <= longest+2 && n <= p.at && wordOf(p.prev()) == lex.Where && !isPunct(p.passed(n-1), ")"); n++ {
		if wordOf(p.passed(n)) != lex.From {
			continue
		}
		s, err := p.parserOf(p.toks[p.at-n+1 : p.at-1]).from()
		if err != nil || p.named[s.table.Name] != nil {
			return nil
		}
		rows := &outerRows{name: s.table.Name, contacts: s.table.Name == contactsTable}
		if len(s.prefixes) > 0 {
			rows.name = s.prefixes[len(s.prefixes)-1][0]
		}
		return rows
	}
	return nil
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
		named = named || ok && len(n.Parts) > 1 && n.Parts[0].Name == r.name
		return !named
	})
	return named
}

// did returns the condition that the row's contact has an event of a table that fits a filter, which may name the row.
func (r *outerRows) did(table ast.Ident, filter ast.Expr, not bool, at ast.Span) ast.Expr {
	filter = ast.ReplaceColumns(withoutTable(filter, table), func(n *ast.Name, _ bool) ast.Expr {
		if !r.contacts || len(n.Parts) < 2 || n.Parts[0].Name != r.name {
			return nil
		}
		return &ast.Name{Parts: append([]ast.Ident{{Name: contactColumn, At: n.Parts[0].At}}, n.Parts[1:]...)}
	})
	did := &ast.Did{Not: not, Sel: &ast.Selector{Events: []ast.Ident{table}, Filter: filter, At: table.At}, At: at}
	if r.contacts || r.isNamedBy(filter) {
		return bracketed(did)
	}
	return r.ofContact(did, at)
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
	return p.rows != nil && isPunct(p.ahead(n), "(") && p.wordAhead(n+1) == lex.Select
}

// asCondition reads the subselect that comes next and has it written out. If that gives nil, the error says what to write.
func (p *parser) asCondition(write func(*ast.Select) (ast.Expr, error)) (x ast.Expr, err error) {
	start := p.at
	s, err := p.subselect()
	if err == nil {
		x, err = write(s)
	}
	if x != nil || err != nil {
		return x, err
	}
	p.back(start + 1)
	return nil, p.noOperand()
}

// inSubselect reads the subselect of id IN (SELECT contact FROM …).
func (p *parser) inSubselect(x ast.Expr, not bool) (ast.Expr, error) {
	return p.asCondition(func(s *ast.Select) (ast.Expr, error) {
		at := p.spanFrom(x)
		s.Distinct = false // which IN does not notice
		s, err := p.withoutAliases(s)
		if err != nil || !p.rows.isContact(x, false) || len(s.Items) != 1 || s.Items[0].Star || s.Limit != nil || hasWindows(s) {
			return nil, err
		}
		column := columnOf(s.Items[0].X, s.From)
		switch ofEvents := s.From.Name != contactsTable; {
		case ofEvents && (column != contactColumn || asksEvents(s.Where)), !ofEvents && (column != idColumn || s.Having != nil):
			return nil, nil
		case s.As != nil && s.From.Name == p.rows.name && p.rows.isNamedBy(s.Where): // the name of the table would mean the inner rows
			return nil, nil
		case ofEvents && s.Having == nil: // every group of an event has its contact
			return p.rows.did(s.From, s.Where, not, at), nil
		case ofEvents:
			s = p.overContacts(s)
		}
		if s == nil || s.Where == nil || p.rows.isNamedBy(s.Where) {
			return nil, nil
		}
		// IN is never unknown here, while the condition may be.
		cond, err := p.written(map[bool]string{false: "$1 IS NOT DISTINCT FROM TRUE", true: "$1 IS DISTINCT FROM TRUE"}[not], at, withoutTable(s.Where, s.From))
		if err != nil {
			return nil, err
		}
		return p.rows.ofContact(cond, at), nil
	})
}

// exists reads EXISTS (SELECT … FROM events WHERE contact = the row's AND …).
func (p *parser) exists() (ast.Expr, error) {
	start := spanOf(p.advance())
	return p.asCondition(func(s *ast.Select) (ast.Expr, error) {
		if !isPlain(s) || s.From.Name == contactsTable || s.From.Name == p.rows.name || asksEvents(s.Where) {
			return nil, nil
		}
		terms := termsOf(s.Where, nil)
		own := func(x ast.Expr) bool { return columnOf(x, s.From) == contactColumn }
		link := slices.IndexFunc(terms, func(x ast.Expr) bool {
			eq, ok := x.(*ast.Binary)
			return ok && eq.Op == ast.OpEq && (own(eq.X) && p.rows.isContact(eq.Y, true) || own(eq.Y) && p.rows.isContact(eq.X, true))
		})
		if link < 0 {
			return nil, nil
		}
		var filter ast.Expr
		for _, term := range slices.Delete(terms, link, link+1) {
			filter = both(filter, term)
		}
		return p.rows.did(s.From, filter, false, p.spanSince(start)), nil
	})
}

// termsOf appends what AND joins in a condition.
func termsOf(x ast.Expr, terms []ast.Expr) []ast.Expr {
	if and, ok := ast.Bare(x).(*ast.Binary); ok && and.Op == ast.OpAnd {
		return termsOf(and.Y, termsOf(and.X, terms))
	}
	return append(terms, ast.Bare(x))
}

// valueOfContacts reads (SELECT avg(x) FROM contacts WHERE …), which is POPULATION.
func (p *parser) valueOfContacts() (ast.Expr, error) {
	start := spanOf(p.tok)
	return p.asCondition(func(s *ast.Select) (ast.Expr, error) {
		total, ok := s.Items[0].X.(*ast.Aggregate)
		if !ok || len(s.Items) > 1 || s.From.Name != contactsTable || len(s.Group) > 0 || s.Having != nil || s.Limit != nil || total.Distinct ||
			total.Argument() == nil || !slices.Contains([]string{"avg", "sum", "min", "max"}, total.Fn.Name) {
			return nil, nil
		}
		out := &ast.Population{Fn: total.Fn, X: total.Argument(), At: p.spanSince(start)}
		if s.Where != nil {
			out.Among = bracketed(s.Where)
		}
		if p.rows.isNamedBy(out) {
			return nil, nil
		}
		return out, nil
	})
}

const noInnerSelect = "this subselect cannot stand in a condition or a value"

// subselectHint says what to write for the subselect in a condition or a value that comes next.
func (p *parser) subselectHint() string {
	const general = "a condition on events is DID purchase[amount > 50], a stored one IN SEGMENT name, an aggregate over all contacts POPULATION(avg, ltv), " +
		"and one over all groups sum(count(*)) OVER ()"
	before, not := p.passed(2), wordOf(p.passed(3)) == lex.Not
	s, err := p.innerSelect()
	if err == nil && isSetOperator(p.tok) {
		return p.setOperatorHint()
	}
	if err == nil && isWord(before, "EXISTS") && s.From.Name != contactsTable {
		did := "DID " + map[bool]string{true: "NOT "}[not] + print.Name(s.From)
		return "write " + did + ", which is about the events of the same contact; further conditions stand in square brackets: " + did + "[…]"
	}
	if err != nil || len(s.Items) != 1 || !p.punct(")") || len(s.Group) > 0 || s.Limit != nil {
		return general
	}
	where, column := "", columnName(ast.Item{X: s.Items[0].X})
	if s.Where != nil {
		where = shorten(print.Expr(s.Where), maxHint)
	}
	total, _ := s.Items[0].X.(*ast.Aggregate)
	switch ofContacts := s.From.Name == contactsTable; {
	case ofContacts && total != nil && (total.Star || total.Argument() != nil) && !total.Distinct:
		if column = "id"; !total.Star {
			column = shorten(print.Expr(total.Argument()), maxHint)
		}
		if where != "" {
			where = " AMONG " + where
		}
		return "write POPULATION(" + total.Fn.Name + ", " + column + where + "), and beside aggregates max(…) round it"
	case total != nil:
		return "over one contact's events write count(" + print.Name(s.From) + ") and the like, and over all groups sum(count(*)) OVER (); " +
			"else this takes two statements: ask the subselect first, and put in its answer"
	case ofContacts && wordOf(before) == lex.In && column == "id" && where != "":
		return "write contact " + map[bool]string{true: "NOT "}[not] + "IN (" + where + ")"
	case !ofContacts && wordOf(before) == lex.In && column == "contact":
		if where != "" {
			where = "[" + where + "]"
		}
		return "write DID " + map[bool]string{true: "NOT "}[not] + print.Name(s.From) + where
	}
	return general
}
