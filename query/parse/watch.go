package parse

import (
	"github.com/alecthomas/participle/v2/lexer"

	"github.com/musterdb/muster/query/ast"
)

const (
	watchShape        = "WATCH SEGMENT name, … [FROM 'position' | FROM START] [WITH (fields = (value [AS name], …))]"
	watchAllShape     = "WATCH SEGMENTS [FROM 'position' | FROM START] [WITH (fields = (value [AS name], …))]"
	watchChangesShape = "WATCH CHANGES OF table, … [FROM 'position' | FROM START]"
)

var watchHints = map[string]string{
	"AND":   "the segments are joined by commas: WATCH SEGMENT a, b",
	"WHERE": "a condition belongs to the segment: CREATE LIVE SEGMENT name AS condition",
}

var watchChangesHints = map[string]string{
	"AND":   "the tables are joined by commas: WATCH CHANGES OF contacts, purchase",
	"WHERE": "WATCH CHANGES sends all rows; to follow a condition, watch a live segment",
	"WITH":  "WATCH CHANGES sends whole rows, and has no options",
}

type watchStmt struct {
	Tokens   []lexer.Token
	Segments watchedHook      `parser:"'WATCH' 'SEGMENT' @@"`
	Start    bool             `parser:"( 'FROM' ( @'START'"`
	From     positionHook     `parser:"| @@ ) )?"`
	Fields   watchOptionsHook `parser:"( 'WITH' @@ )?"`
}

func (s *watchStmt) node() (ast.Stmt, error) {
	n := &ast.Watch{Segment: s.Segments.L[0], Start: s.Start, From: s.From.X, Fields: s.Fields.F.names, Items: s.Fields.F.items}
	n.Others = append(n.Others, s.Segments.L[1:]...)
	n.At = spanOf(&s.Tokens[0]).To(spanOf(&s.Tokens[len(s.Tokens)-1]))
	return n, nil
}

type watchSegmentsStmt struct {
	Tokens []lexer.Token
	Start  bool             `parser:"'WATCH' 'SEGMENTS' ( 'FROM' ( @'START'"`
	From   positionHook     `parser:"| @@ ) )?"`
	Fields watchOptionsHook `parser:"( 'WITH' @@ )?"`
}

func (s *watchSegmentsStmt) node() (ast.Stmt, error) {
	n := &ast.Watch{All: true, Start: s.Start, From: s.From.X, Fields: s.Fields.F.names, Items: s.Fields.F.items}
	n.At = spanOf(&s.Tokens[0]).To(spanOf(&s.Tokens[len(s.Tokens)-1]))
	return n, nil
}

type watchChangesStmt struct {
	Tokens []lexer.Token
	Table  tableName    `parser:"'WATCH' 'CHANGES' 'OF' @@"`
	More   []tableName  `parser:"( ',' @@ )*"`
	Start  bool         `parser:"( 'FROM' ( @'START'"`
	From   positionHook `parser:"| @@ ) )?"`
}

func (s *watchChangesStmt) node() (ast.Stmt, error) {
	n := &ast.Watch{Tables: []ast.Ident{s.Table.Ident}, Start: s.Start, From: s.From.X}
	for _, table := range s.More {
		n.Tables = append(n.Tables, table.Ident)
	}
	n.At = spanOf(&s.Tokens[0]).To(spanOf(&s.Tokens[len(s.Tokens)-1]))
	return n, nil
}

// watchedHook is the segments of WATCH.
type watchedHook struct{ L []ast.SegmentName }

func (h *watchedHook) Parse(toks *lexer.PeekingLexer) error {
	return read(toks, &h.L, listOf((*parser).segmentName))
}

// positionHook is the position from which a watch goes on.
type positionHook struct{ X *ast.Literal }

func (h *positionHook) Parse(toks *lexer.PeekingLexer) error {
	return read(toks, &h.X, func(p *parser) (*ast.Literal, error) {
		if p.tok.Type != tokText {
			return nil, p.expected("'position' or START after FROM").suggest("START").or("a position is what WATCH last answered, in single quotes")
		}
		return p.file()
	})
}

// watchOptionsHook is the WITH list of WATCH, with its brackets.
type watchOptionsHook struct{ F sentFields }

func (h *watchOptionsHook) Parse(toks *lexer.PeekingLexer) error {
	return read(toks, &h.F, (*parser).watchOptions)
}

// watchOptions reads ( fields = ( item { , item } ) ).
func (p *parser) watchOptions() (sentFields, error) {
	open := spanOf(p.tok)
	for _, want := range []string{"(", "FIELDS", "="} {
		if !p.punct(want) && !p.is(want) {
			return sentFields{}, p.expected(want).hint("WATCH has one option: WITH (fields = (email, country))")
		}
		p.advance()
	}
	fields, err := p.sentFields()
	if err != nil {
		return fields, err
	}
	return fields, p.close(")", open)
}
