package parse

import (
	"strings"

	"github.com/alecthomas/participle/v2/lexer"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/lex"
)

type explainStmt struct {
	Tokens []lexer.Token
	Mode   string        `parser:"'EXPLAIN' ( @( 'ANALYZE' | 'ANALYSE' | 'ENGLISH' ) | @'FORMAT'"`
	NoJSON formatMistake `parser:"( 'JSON' | @@ ) )?"`
	Stmt   explainedHook `parser:"@@"`
}

var explainModes = map[string]ast.ExplainMode{
	"ANALYZE": ast.ExplainAnalyze, "ANALYSE": ast.ExplainAnalyze, "ENGLISH": ast.ExplainEnglish, "FORMAT": ast.ExplainJSON,
}

func (s *explainStmt) node() (ast.Stmt, error) {
	return &ast.Explain{Mode: explainModes[strings.ToUpper(s.Mode)], Stmt: s.Stmt.S, At: spanOf(&s.Tokens[0])}, nil
}

type formatMistake struct{}

func (*formatMistake) Parse(toks *lexer.PeekingLexer) error {
	return refuse(toks, func(p *parser) error {
		return p.expected("JSON after FORMAT").suggest("JSON").or("write EXPLAIN FORMAT JSON and the statement")
	})
}

// explainedHook runs the production of the statement after EXPLAIN, so that its mistakes are told by its own form. A second
// EXPLAIN is refused first, which ends the recursion.
type explainedHook struct{ S ast.Stmt }

func (h *explainedHook) Parse(toks *lexer.PeekingLexer) error {
	return read(toks, &h.S, func(p *parser) (ast.Stmt, error) {
		if err := p.explained(); err != nil {
			return nil, err
		}
		return p.statement()
	})
}

// explained answers for what may not follow EXPLAIN.
func (p *parser) explained() error {
	const what = "a statement after EXPLAIN"
	next := p.ahead(1)
	switch {
	case p.end():
		return p.expected(what).hint("write EXPLAIN COUNT country = 'PL'")
	case p.is("EXPLAIN"), p.is("ANALYZE"), p.is("ENGLISH"), p.is("FORMAT"):
		return p.expected(what).hint("write EXPLAIN once, with one of ANALYZE, ENGLISH and FORMAT JSON or none")
	case p.is("CONTACT"):
		return p.expected(what).hint("write %s", explainContactShape)
	case p.is("JSON"):
		return p.expected(what).hint("write EXPLAIN FORMAT JSON and the statement")
	case p.is("VERBOSE"), p.punct("(") && !p.bracketsAroundQuery(0):
		return p.expected(what).hint("EXPLAIN has no options but ANALYZE, ENGLISH and FORMAT JSON: EXPLAIN ANALYZE COUNT country = 'PL'")
	case p.tok.Type == tokIdent && next.Type == tokPunct && next.Value != "(" && next.Value != "*" && !p.is("COUNT") && !p.is("SELECT"):
		return p.expected(what).hint("a condition is explained by EXPLAIN COUNT %s %s …", shorten(p.tok.Value, maxShown), next.Value)
	}
	return nil
}

const explainContactShape = "EXPLAIN CONTACT 'id' IN SEGMENT name, or EXPLAIN CONTACT 'id' WHERE condition [AS OF instant]"

// explainHints are what people write after the segment of EXPLAIN CONTACT.
var explainHints = map[string]string{
	"AND": "with more than the segment write WHERE: EXPLAIN CONTACT 'c1' WHERE IN SEGMENT vip AND …",
	"OR":  "with more than the segment write WHERE: EXPLAIN CONTACT 'c1' WHERE IN SEGMENT vip OR …",
}

type explainContactStmt struct {
	Tokens  []lexer.Token
	ID      keyHook       `parser:"'EXPLAIN' 'CONTACT' @@"`
	Segment inSegmentHook `parser:"( @@"`
	Where   needHook      `parser:"| 'WHERE' @@"`
	Neither whereMistake  `parser:"| @@ )"`
	AsOf    sumHook       `parser:"( 'AS' 'OF' @@ )?"`
}

func (s *explainContactStmt) node() (ast.Stmt, error) {
	n := &ast.ExplainContact{ID: s.ID.X, Where: s.Where.X, AsOf: s.AsOf.X, At: spanOf(&s.Tokens[0])}
	if s.Segment.X != nil {
		n.Where = s.Segment.X
	}
	return n, nil
}

// inSegmentHook is the condition IN SEGMENT …, alone.
type inSegmentHook struct{ X ast.Expr }

func (h *inSegmentHook) Parse(toks *lexer.PeekingLexer) error {
	return readIf(toks, func(p *parser) bool { return p.word == lex.In && p.segmentRef() }, &h.X, (*parser).inSegment)
}

type whereMistake struct{}

func (*whereMistake) Parse(toks *lexer.PeekingLexer) error {
	return refuse(toks, func(p *parser) error {
		f := p.expected("IN SEGMENT or WHERE")
		if p.end() || p.punct(";") {
			return f.hint("write %s", explainContactShape)
		}
		return f.suggest("WHERE").or("write WHERE before a condition: EXPLAIN CONTACT 'c1' WHERE country = 'PL'")
	})
}
