package parse

import (
	"github.com/alecthomas/participle/v2/lexer"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/lex"
	"github.com/musterdb/muster/query/print"
	"github.com/musterdb/muster/storage/schema"
)

// The statements about several segments: waterfalls and overlaps.

const waterfallShape = "CREATE [OR REPLACE] WATERFALL name AS part: condition, part: condition, …, rest"

type createWaterfallStmt struct {
	Replace bool               `parser:"'CREATE' ( @'OR' 'REPLACE' )?"`
	If      ifNotExistsHook    `parser:"'WATERFALL' @@"`
	Name    waterfallName      `parser:"@@"`
	NoAs    partsMistake       `parser:"( 'AS' | @@ )"`
	Parts   partsHook          `parser:"@@"`
	Options segmentOptionsHook `parser:"( 'WITH' @@ )?"`
}

func (s *createWaterfallStmt) node() (ast.Stmt, error) {
	n := &ast.CreateWaterfall{Name: s.Name.Ident, IfNotExists: s.If.written(), Replace: s.Replace, Parts: s.Parts.L, Options: s.Options.L}
	return n, s.If.conflict(s.Replace)
}

type waterfallName struct{ ast.Ident }

func (n *waterfallName) Parse(t *lexer.PeekingLexer) error {
	return named(t, &n.Ident, "the name of a waterfall")
}

type partsMistake struct{}

func (*partsMistake) Parse(toks *lexer.PeekingLexer) error {
	return refuse(toks, func(p *parser) error {
		return p.expected("AS and the parts of the waterfall").suggest("AS").or("the form is " + waterfallShape)
	})
}

// partsHook reads part { "," part }.
type partsHook struct{ L []ast.WaterfallPart }

func (h *partsHook) Parse(toks *lexer.PeekingLexer) error {
	return read(toks, &h.L, (*parser).parts)
}

func (p *parser) parts() ([]ast.WaterfallPart, error) {
	var out []ast.WaterfallPart
	for {
		part, err := p.part()
		if err != nil {
			return nil, err
		}
		if out = append(out, part); len(out) > schema.MaxSegments {
			return nil, fail(diag.Limit, part.Name.At, "a waterfall has more than %d parts", schema.MaxSegments).failure()
		}
		if !p.punct(",") {
			return out, nil
		}
		if part.Where == nil {
			return nil, p.restNotLast(part.Name)
		}
		p.advance()
	}
}

// restNotLast reports a part without a condition that is not the last.
func (p *parser) restNotLast(name ast.Ident) error {
	n := print.Name(name)
	return syntax(name.At, "the part %s has no condition and is not the last: it would take every contact that is left", n).
		hint("write %s: and a condition, or put %[1]s last", n)
}

// part reads name [ ":" condition ].
func (p *parser) part() (w ast.WaterfallPart, err error) {
	if p.punct("(") {
		return w, p.expected("the name of a part").hint("the parts stand without brackets: CREATE WATERFALL rfm AS gold: ltv > 500, rest")
	}
	if w.Name, err = p.ident("the name of a part"); err != nil {
		return w, err
	}
	if p.takePunct(":") {
		w.Where, err = p.segmentCondition()
		return w, err
	}
	if p.punct(",") || p.end() || p.word == lex.With {
		return w, nil
	}
	return w, p.noColon(w.Name)
}

// noColon reports what stands behind the name of a part in place of a colon.
func (p *parser) noColon(name ast.Ident) error {
	n := shorten(print.Name(name), maxShown)
	f := p.expected(": after the name of the part")
	switch {
	case p.word == lex.As, p.punct("="), p.word == lex.When, p.word == lex.Where:
		return f.hint("write %s: and the condition, without %s", n, p.tok.Value)
	case p.comparisonAhead(), p.punct("."):
		return f.hint("each part has a name before its condition: name: %s %s …", n, p.tok.Value)
	}
	return f.hint("write %s: and the condition", n)
}

type overlapStmt struct {
	Names segmentsHook `parser:"'OVERLAP' @@"`
	AsOf  *sumHook     `parser:"( 'AS' 'OF' @@ )?"`
}

func (s *overlapStmt) node() (ast.Stmt, error) {
	return &ast.Overlap{Names: s.Names.L, AsOf: s.AsOf.value()}, nil
}

var overlapHints = map[string]string{
	"AND": "the segments are joined by commas: OVERLAP a, b, c", "WITH": "the segments are joined by commas: OVERLAP a, b, c",
}

// segmentsHook reads the names of segments without brackets.
type segmentsHook struct{ L []ast.SegmentName }

func (h *segmentsHook) Parse(toks *lexer.PeekingLexer) error {
	return read(toks, &h.L, func(p *parser) ([]ast.SegmentName, error) {
		next := p.ahead(1)
		if p.word == lex.Segment && (next.Type == tokIdent && !wordOf(next).Reserved() || next.Type == tokQuoted) {
			return nil, p.expected("the name of a segment").hint("write the names alone: OVERLAP a, b")
		}
		if p.punct("(") {
			return nil, p.expected("the name of a segment").hint("write the names without brackets: OVERLAP a, b")
		}
		return listOf((*parser).segmentName)(p)
	})
}
