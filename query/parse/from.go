package parse

import (
	"slices"
	"strings"

	"github.com/alecthomas/participle/v2/lexer"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/lex"
	"github.com/musterdb/muster/query/print"
)

// fromHook is what follows FROM. The tree has only a table: schemas, aliases and a subselect are taken into the rest of the statement.
type fromHook struct{ source }

type source struct {
	table    ast.Ident
	alias    *ast.Ident  // of events, by which conditions over other events name the row
	prefixes [][]string  // what may stand before the name of a column, the longest first
	inner    *ast.Select // the subselect, or the members of a segment; nil without
	own      bool        // the table is no name of WITH, whatever it is called
	none     bool        // there is no FROM, and the table is that of contacts
	at       ast.Span
}

func (h *fromHook) Parse(toks *lexer.PeekingLexer) error {
	return read(toks, &h.source, (*parser).from)
}

// from reads ( table | "(" subselect ")" ) [ [ AS ] name ].
func (p *parser) from() (s source, err error) {
	start := spanOf(p.tok)
	if p.punct("(") && p.wordAhead(1) == lex.Select {
		if s.inner, err = p.subselect(); err == nil {
			s.table, s.alias = s.inner.From, s.inner.As
		}
	} else {
		s, err = p.table()
	}
	if err != nil {
		return s, err
	}
	if s.at = p.spanSince(start); p.tableAliasAhead() {
		p.take(lex.As)
		alias := identOf(p.advance())
		if s.prefixes = [][]string{{alias.Name}}; s.inner == nil && s.table.Name != contactsTable {
			s.alias = &alias
		}
	}
	return s, p.noJoin(s)
}

// The table of contacts, its column of ids, and the column of an event that has the id.
const (
	contactsTable = "contacts"
	idColumn      = "id"
	contactColumn = "contact"
)

// table reads name, public.name or segments.name.
func (p *parser) table() (s source, err error) {
	if s.table, err = p.ident("contacts or the name of an event"); err != nil || !p.takePunct(".") {
		return s, err
	}
	schema := s.table
	if s.table, err = p.ident("a name after the point"); err != nil {
		return s, err
	}
	s.prefixes = [][]string{{schema.Name, s.table.Name}, {s.table.Name}}
	switch schema.Name {
	case "public":
	case "segments":
		members := &ast.InSegment{Names: []ast.SegmentName{{Name: s.table}}, At: s.table.At}
		s.table.Name, s.table.Quoted = contactsTable, false
		s.inner = &ast.Select{Items: []ast.Item{{Star: true, At: members.At}}, From: s.table, Where: members}
	default:
		return s, syntax(schema.At, "there is no schema %s", print.Name(schema)).
			hint("write FROM %s; USE chooses the base, and SHOW EVENTS and DESCRIBE contacts say what it has", print.Name(s.table))
	}
	return s, nil
}

// clauseWords may follow a table, beside the reserved ones.
var clauseWords = []string{"QUALIFY", "OFFSET", "FETCH", "UNION", "INTERSECT", "EXCEPT", "WINDOW", "TABLESAMPLE", "USING"}

// endsTable tells whether a token may follow a table and is no name of it.
func endsTable(t *lexer.Token) bool {
	word := strings.ToUpper(t.Value)
	return t.EOF() || isPunct(t, ")") || isPunct(t, ",") || wordOf(t).Soft() || wordOf(t) == lex.As ||
		t.Type == tokIdent && (contains(clauseWords, word) || contains(joinWords, word))
}

// tableAliasAhead takes a word without AS for a name only if a clause follows, so that a mistyped WHERE is still told as one.
func (p *parser) tableAliasAhead() bool {
	if next := p.ahead(1); p.word == lex.As {
		return next.Type == tokQuoted || next.Type == tokIdent && wordOf(next) != lex.Of
	}
	return p.nameHere() && !p.word.Reserved() && !endsTable(p.tok) && endsTable(p.ahead(1))
}

// into returns a statement with the source as its table. p counts what is repeated, and has the names of WITH.
func (s source) into(q *ast.Select, p *parser) (_ *ast.Select, err error) {
	if named := p.named[s.table.Name]; named != nil && !s.own && s.inner == nil && len(s.prefixes) < 2 {
		if s.inner = named; len(s.prefixes) == 0 {
			s.prefixes = [][]string{{s.table.Name}}
		}
		for _, x := range ast.Expressions(named) { // a name may be used several times
			if err := p.repeat(x); err != nil {
				return nil, err
			}
		}
	}
	if s.inner != nil {
		if s.inner, err = p.fitted(s, q); err != nil {
			return nil, err
		}
		s.table, s.alias = s.inner.From, s.inner.As
	}
	q.From, q.As = s.table, s.alias
	if len(s.prefixes) == 0 && s.inner == nil || s.alias != nil && s.inner == nil && q.MixesEvents(s.alias.Name) {
		return q, nil
	}
	c := columns{source: s, parser: p, answered: map[string]int{}}
	for n, i := range q.Items {
		if i.Alias != nil {
			c.answered[i.Alias.Name] = n
		}
	}
	if s.inner != nil {
		c.choose()
	}
	if err := c.outOfReach(q); err != nil {
		return q, err
	}
	if c.statement(q); c.err == nil && len(s.prefixes) == 1 && (s.alias == nil || s.inner != nil) {
		c.err = leftOver(q, s.prefixes[0][0])
	}
	return q, c.err
}

// outOfReach refuses a calculated or renamed column of a subselect where other events are asked. There the name would be taken for
// a property of the row.
func (c *columns) outOfReach(q *ast.Select) (err error) {
	if len(c.selected) == 0 {
		return nil
	}
	for _, x := range ast.Expressions(q) {
		unreplaced := ast.ReplaceColumns(x, func(*ast.Name, bool) ast.Expr { return &ast.Name{Parts: make([]ast.Ident, 1)} })
		ast.Walk(unreplaced, func(x ast.Expr) bool {
			if n, ok := x.(*ast.Name); ok && err == nil && c.unqualified(n) != n {
				name := ast.Dotted(c.unqualified(n).Parts)
				if column := c.selected[name]; column != nil && columnName(ast.Item{X: column}) != name {
					err = syntax(n.Span(), "the column %s of the subselect does not reach into a question about a contact's events", print.Expr(n)).
						hint("ask the events without a subselect, and write out what the column stands for")
				}
			}
			return err == nil
		})
	}
	return err
}

// leftOver refuses the alias of contacts or of a subselect where other events are asked, which know the row by other words.
func leftOver(q *ast.Select, alias string) (err error) {
	if alias == "contact" || alias == q.From.Name || q.As != nil && alias == q.As.Name {
		return nil
	}
	for _, x := range ast.Expressions(q) {
		ast.Walk(x, func(x ast.Expr) bool {
			if n, ok := x.(*ast.Name); ok && len(n.Parts) > 1 && n.Parts[0].Name == alias && err == nil {
				err = syntax(n.Span(), "the name %s does not reach into a question about a contact's events", print.Name(n.Parts[0])).
					hint("an attribute is contact.%s inside square brackets, and %[1]s in a window", print.Expr(&ast.Name{Parts: n.Parts[1:]}))
			}
			return err == nil
		})
	}
	return err
}

func columnName(i ast.Item) string {
	if i.Alias != nil {
		return i.Alias.Name
	}
	if n, ok := ast.Bare(i.X).(*ast.Name); ok {
		return ast.Dotted(n.Parts)
	}
	return ""
}

// columns puts what a table has in the place of the names by which a statement asks its source.
type columns struct {
	source
	*parser
	answered map[string]int      // the aliases of the statement's own list, the index in it
	selected map[string]ast.Expr // the columns of the subselect
	open     bool                // which has * too
	err      error
}

// choose notes the columns of the subselect.
func (c *columns) choose() {
	c.selected = map[string]ast.Expr{}
	for _, i := range c.inner.Items {
		if c.open = c.open || i.Star; !i.Star {
			c.selected[columnName(i)] = i.X
		}
	}
}

func (c *columns) statement(q *ast.Select) {
	q.Where, q.Having, q.Qualify = c.in(q.Where), c.in(q.Having), c.in(q.Qualify)
	for n, x := range q.Group {
		if at, ok := c.aliased(x); ok && c.inner != nil && !c.open && c.selected[q.Items[at].Alias.Name] == nil {
			x = q.Items[at].X
		}
		if q.Group[n] = c.in(x); literalOf(ast.Bare(q.Group[n]), ast.LitInt) != nil && literalOf(ast.Bare(x), ast.LitInt) == nil {
			c.err = syntax(x.Span(), "this is the same in every row").hint("leave it out of GROUP BY")
		}
	}
	for n, o := range q.Order {
		if _, ok := c.aliased(o.X); ok {
			continue
		}
		x := c.in(o.X)
		if _, ok := c.aliased(x); ok || literalOf(x, ast.LitInt) != nil && literalOf(o.X, ast.LitInt) == nil {
			x = &ast.Paren{X: x, At: o.X.Span()} // which names no column of the answer
		}
		q.Order[n].X = x
	}
	q.Items = c.items(q.Items)
	if c.inner != nil {
		takeClauses(q, c.inner)
	}
}

// aliased returns the column of the answer whose alias an expression is.
func (c *columns) aliased(x ast.Expr) (int, bool) {
	n, ok := x.(*ast.Name)
	if !ok || len(n.Parts) > 1 {
		return 0, false
	}
	at, ok := c.answered[n.Parts[0].Name]
	return at, ok
}

func (c *columns) items(items []ast.Item) (out []ast.Item) {
	for _, i := range items {
		if i.Star && c.inner != nil {
			if out = append(out, c.inner.Items...); len(items) > 1 {
				for _, again := range c.inner.Items {
					c.note(c.repeat(&ast.Paren{X: again.X, At: again.At}))
				}
			}
			if c.err != nil {
				return nil
			}
			continue
		}
		n, isName := i.X.(*ast.Name)
		if i.X = c.in(i.X); isName && i.Alias == nil {
			if parts := c.unqualified(n).Parts; ast.Dotted(parts) != columnName(i) {
				i.Alias = &parts[len(parts)-1]
			}
		}
		out = append(out, i)
	}
	return out
}

func (c *columns) note(err error) {
	if c.err == nil {
		c.err = err
	}
}

func (c *columns) unqualified(n *ast.Name) *ast.Name {
	for _, prefix := range c.prefixes {
		if len(n.Parts) > len(prefix) && slices.EqualFunc(prefix, n.Parts[:len(prefix)], func(s string, part ast.Ident) bool { return s == part.Name }) {
			return &ast.Name{Parts: n.Parts[len(prefix):]}
		}
	}
	return n
}

func (c *columns) in(x ast.Expr) ast.Expr {
	return ast.ReplaceColumns(x, func(written *ast.Name, inAggregate bool) ast.Expr {
		n := c.unqualified(written)
		name := ast.Dotted(n.Parts)
		if column := c.selected[name]; column != nil {
			if _, plain := column.(*ast.Name); !plain && c.err == nil {
				c.err = c.repeat(column)
			}
			return bracketed(column)
		}
		_, alias := c.answered[name]
		if noColumn := n == written && (alias || ast.ClockFunction(n) != ""); c.inner != nil && !c.open && !noColumn {
			c.note(fail(diag.Name, written.Span(), "the subselect has no column %s", print.Expr(n)).WithHint("add it to the columns of the subselect").failure())
		}
		if n == written && inAggregate {
			return nil
		}
		return n
	})
}
