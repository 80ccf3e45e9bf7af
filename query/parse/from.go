package parse

import (
	"strings"

	"github.com/alecthomas/participle/v2/lexer"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/lex"
)

// fromHook is what follows FROM: tables, subselects and their joins.
type fromHook struct{ X *ast.Source }

func (h *fromHook) Parse(toks *lexer.PeekingLexer) error {
	return read(toks, &h.X, (*parser).from)
}

// from reads joins { "," joins }. Each join counts as a level of nesting, since the tree leans to the left.
func (p *parser) from() (*ast.Source, error) {
	left, err := p.joinedTables()
	for err == nil && p.punct(",") {
		join := &ast.Join{Kind: ast.JoinCross, Left: left, At: spanOf(p.advance())}
		err = p.enter()
		if err == nil {
			join.Right, err = p.joinedTables()
		}
		left = &ast.Source{Join: join, At: p.spanSince(left.At)}
	}
	return left, err
}

// joinedTables reads a table and all that is joined to it by words.
func (p *parser) joinedTables() (*ast.Source, error) {
	left, err := p.tableOfFrom()
	if err != nil {
		return nil, err
	}
	return p.joinsAfter(left)
}

var (
	joinWords = []string{"JOIN", "INNER", "LEFT", "RIGHT", "FULL", "OUTER", "CROSS", "NATURAL"}
	joinKinds = map[string]ast.JoinKind{"INNER": ast.JoinInner, "LEFT": ast.JoinLeft, "RIGHT": ast.JoinRight, "FULL": ast.JoinFull, "CROSS": ast.JoinCross}
)

func (p *parser) joinsAfter(left *ast.Source) (*ast.Source, error) {
	for p.tok.Type == tokIdent && contains(joinWords, strings.ToUpper(p.tok.Value)) {
		if err := p.enter(); err != nil {
			return nil, err
		}
		join, err := p.joinOperator()
		if err != nil {
			return nil, err
		}
		join.Left = left
		join.Right, err = p.tableOfFrom()
		if err == nil && join.Kind != ast.JoinCross && !join.Natural {
			err = p.joinCondition(join)
		}
		if err != nil {
			return nil, err
		}
		left = &ast.Source{Join: join, At: p.spanSince(left.At)}
	}
	return left, nil
}

// joinOperator reads [ NATURAL ] [ INNER | ( LEFT | RIGHT | FULL ) [ OUTER ] ] JOIN, or CROSS JOIN.
func (p *parser) joinOperator() (*ast.Join, error) {
	start := spanOf(p.tok)
	join := &ast.Join{Natural: p.takeWords("NATURAL")}
	kind, named := joinKinds[strings.ToUpper(p.tok.Value)]
	if named && (kind != ast.JoinCross || !join.Natural) {
		p.advance()
		join.Kind = kind
	}
	if join.Kind != ast.JoinInner && join.Kind != ast.JoinCross {
		p.takeWords("OUTER")
	}
	if !p.takeWords("JOIN") {
		return nil, p.expected("JOIN").suggest("JOIN").or("write JOIN, LEFT JOIN, RIGHT JOIN, FULL JOIN or CROSS JOIN")
	}
	join.At = p.spanSince(start)
	return join, nil
}

// joinCondition reads ON condition, or USING "(" columns ")". Joins before it belong to the right table.
func (p *parser) joinCondition(join *ast.Join) (err error) {
	join.Right, err = p.joinsAfter(join.Right)
	switch {
	case err != nil:
	case p.take(lex.On):
		join.On, err = p.condition()
	case p.takeWords("USING"):
		join.Using, err = p.columnNames()
	default:
		err = p.expected("ON or USING").hint("say which rows belong together, as in FROM purchase p JOIN contacts c ON c.id = p.contact")
	}
	return err
}

// tableOfFrom reads a table, a subselect or a join in brackets, and its alias.
func (p *parser) tableOfFrom() (s *ast.Source, err error) {
	start := spanOf(p.tok)
	lateral := p.is("LATERAL") && (p.bracketsAroundQuery(1) || p.valuesAhead(1) || p.seriesAhead(1))
	if lateral {
		p.advance()
	}
	switch {
	case p.valuesAhead(0):
		s = &ast.Source{Lateral: lateral}
		s.Values, err = p.valuesRows()
	case p.seriesAhead(0):
		s, err = p.tableFunction()
	case lateral, p.queryAhead(0), p.punct("(") && p.wordAhead(1) == lex.Select:
		s = &ast.Source{Lateral: lateral}
		s.Query, err = p.subselect()
	case p.punct("("):
		s, err = p.bracketedTables()
		if err != nil || s.Query == nil || s.Alias != nil {
			return s, err
		}
	default:
		s, err = p.table()
	}
	if err != nil {
		return nil, err
	}
	s.At = p.spanSince(start)
	if !p.tableAliasAhead(s) {
		return s, nil
	}
	p.take(lex.As)
	alias := identOf(p.advance())
	s.Alias = &alias
	if p.punct("(") {
		s.Columns, err = p.columnNames()
	}
	return s, err
}

// valuesAhead tells whether "(" VALUES "(" comes after so many tokens.
func (p *parser) valuesAhead(n int) bool {
	return isPunct(p.ahead(n), "(") && isWord(p.ahead(n+1), "VALUES") && isPunct(p.ahead(n+2), "(")
}

func (p *parser) seriesAhead(n int) bool {
	return isWord(p.ahead(n), "generate_series") && isPunct(p.ahead(n+1), "(")
}

// valuesRows reads "(" VALUES row { "," row } ")".
func (p *parser) valuesRows() ([]ast.ValuesRow, error) {
	open := spanOf(p.advance())
	p.advance()
	rows, err := listOf((*parser).valuesRow)(p)
	if err != nil {
		return nil, err
	}
	return rows, p.close(")", open)
}

func (p *parser) valuesRow() (row ast.ValuesRow, err error) {
	if !p.punct("(") {
		return row, p.expected("a row in brackets")
	}
	row.Values, err = p.valuesOr((*parser).argumentValue, (*parser).argumentValue)
	return row, err
}

func (p *parser) tableFunction() (*ast.Source, error) {
	fn := identOf(p.advance())
	fn.Name = strings.ToLower(fn.Name)
	c, err := p.call(fn)
	if err != nil {
		return nil, err
	}
	return &ast.Source{Function: &fn, Args: c.Args}, nil
}

func (p *parser) bracketedTables() (*ast.Source, error) {
	if err := p.enter(); err != nil {
		return nil, err
	}
	open := spanOf(p.advance())
	s, err := p.joinedTables()
	if err != nil {
		return nil, err
	}
	return s, p.close(")", open)
}

// table reads a table of the base, or the name of a CTE.
func (p *parser) table() (*ast.Source, error) {
	if isPunct(p.ahead(1), "(") && p.is("UNNEST") || p.is("LATERAL") && isWord(p.ahead(1), "UNNEST") {
		return nil, syntax(spanOf(p.tok), "there is no UNNEST in FROM").
			hint("each value of a SET is a group in SELECT unnest(tags), count(*) FROM contacts GROUP BY 1")
	}
	return p.tableName("contacts or the name of an event")
}

// clauseWords may follow a table, beside the reserved ones.
var clauseWords = []string{"QUALIFY", "OFFSET", "FETCH", "UNION", "INTERSECT", "EXCEPT", "WINDOW", "TABLESAMPLE", "USING", "ON"}

// endsTable tells whether a token may follow a table and is no name of it.
func endsTable(t *lexer.Token) bool {
	word := strings.ToUpper(t.Value)
	return t.EOF() || isPunct(t, ")") || isPunct(t, ",") || wordOf(t).Soft() || wordOf(t) == lex.As ||
		t.Type == tokIdent && (contains(clauseWords, word) || contains(joinWords, word))
}

// tableAliasAhead takes a word without AS for a name only if a clause follows, so that a mistyped WHERE is still told as one.
func (p *parser) tableAliasAhead(s *ast.Source) bool {
	next := p.ahead(1)
	if p.word == lex.As {
		return next.Type == tokQuoted || next.Type == tokIdent && wordOf(next) != lex.Of
	}
	return p.nameHere() && !p.word.Reserved() && !endsTable(p.tok) && (endsTable(next) || isWord(next, "RETURNING") || s.Table == nil && s.Join == nil && isPunct(next, "("))
}
