package parse

import (
	"github.com/alecthomas/participle/v2/lexer"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/lex"
)

const watchShape = "WATCH SEGMENT name, … [FROM 'position' | FROM START] [WITH (fields = (attribute, …))]"

var watchHints = map[string]string{
	"AND":   "the segments are joined by commas: WATCH SEGMENT a, b",
	"WHERE": "a condition belongs to the segment: CREATE LIVE SEGMENT name AS condition",
}

type watchStmt struct {
	Pos  lexer.Position
	What watchHook `parser:"'WATCH' 'SEGMENT' @@"`
}

func (s *watchStmt) node() (ast.Stmt, error) {
	n := s.What.n
	n.At = diag.Span{Start: s.Pos.Offset, End: s.What.n.At.End}
	return &n, nil
}

// watchHook reads what follows WATCH SEGMENT.
type watchHook struct{ n ast.Watch }

func (h *watchHook) Parse(toks *lexer.PeekingLexer) error {
	return read(toks, &h.n, (*parser).watch)
}

func (p *parser) watch() (n ast.Watch, err error) {
	n.At = spanOf(p.tok)
	segments, err := listOf((*parser).segmentName)(p)
	if err != nil {
		return n, err
	}
	n.Segment, n.Others = segments[0], append(n.Others, segments[1:]...)
	if p.take(lex.From) {
		switch {
		case p.is("START"):
			n.Start = true
			p.advance()
		case p.tok.Type == tokText:
			n.From, err = p.file()
		default:
			err = p.expected("'position' or START after FROM").suggest("START").or("a position is what WATCH last answered, in single quotes")
		}
	}
	if err == nil && p.is("WITH") {
		p.advance()
		n.Fields, err = p.watchOptions()
	}
	n.At = p.spanSince(n.At)
	return n, err
}

// watchOptions reads ( fields = ( name { , name } ) ).
func (p *parser) watchOptions() ([]ast.Name, error) {
	open := spanOf(p.tok)
	for _, want := range []string{"(", "FIELDS", "="} {
		if !p.punct(want) && !p.is(want) {
			return nil, p.expected(want).hint("WATCH has one option: WITH (fields = (email, country))")
		}
		p.advance()
	}
	fields, err := p.triggerFields()
	if err != nil {
		return nil, err
	}
	return fields, p.close(")", open)
}
