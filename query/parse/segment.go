package parse

import (
	"strings"

	"github.com/alecthomas/participle/v2/lexer"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/lex"
	"github.com/musterdb/muster/query/print"
	"github.com/musterdb/muster/storage/schema"
)

// wholeSegment reads the name of a segment where a part of a waterfall cannot stand.
func (p *parser) wholeSegment(what string) (ast.Ident, error) {
	name, err := p.ident(what)
	next := p.ahead(1)
	if err != nil || !p.punct(".") || next.Type != tokIdent && next.Type != tokQuoted {
		return name, err
	}
	waterfall := shorten(print.Name(name), maxShown)
	part := waterfall + "." + shorten(next.Value, maxShown)
	f := syntax(name.At.To(spanOf(next)), "%s names a part of a waterfall, and this statement takes a whole segment", part)
	switch first := &p.toks[0]; {
	case isWord(first, "CREATE") && !isWord(p.passed(3), "ON"):
		return name, f.hint("CREATE WATERFALL makes parts; a segment with a point in its name is written in double quotes")
	case isWord(p.passed(3), "ON"), isWord(p.passed(4), "HISTORY"):
		return name, f.hint("make a live segment over it, and name that: CREATE LIVE SEGMENT name AS IN SEGMENT %s", part)
	}
	return name, f.hint("name the waterfall: WATERFALL %s; CREATE OR REPLACE WATERFALL %[1]s AS … changes its parts", waterfall)
}

// bodyClause is what CREATE SEGMENT stores: one of a condition, a file and a list of ids.
type bodyClause struct {
	Tokens []lexer.Token
	Where  storedHook   `parser:"  'AS' @@"`
	From   sourceClause `parser:"| (?= 'FROM' ( Text | Param ) ) 'FROM' @@"`
	IDs    membersHook  `parser:"| @@"`
	None   bodyMistake  `parser:"| @@"`
}

// storedHook is the condition of a segment.
type storedHook struct{ X ast.Expr }

func (h *storedHook) Parse(toks *lexer.PeekingLexer) error {
	return read(toks, &h.X, (*parser).segmentCondition)
}

// membersHook reads [ FROM ] ( [ 'id' { , 'id' } ] ).
type membersHook struct{ L []ast.Expr }

func (h *membersHook) Parse(toks *lexer.PeekingLexer) error {
	return readIf(toks, (*parser).idsAhead, &h.L, (*parser).bracketedIDs)
}

type bodyMistake struct{}

func (*bodyMistake) Parse(toks *lexer.PeekingLexer) error { return refuse(toks, (*parser).noBody) }

// noBody reports what stands where the condition of a segment should begin.
func (p *parser) noBody() error {
	f := p.expected("AS and a condition, FROM 'file' or a list of ids in brackets")
	switch {
	case p.end():
		return f.hint("write for example AS DID purchase WITHIN 90d")
	case p.punct("="), p.word == lex.Where, p.word == lex.When:
		return f.hint("write AS before the condition, in place of %s", p.tok.Value)
	case p.word == lex.From:
		return f.hint("the name of a file stands in single quotes: FROM 'ids.csv'")
	}
	return f.suggest("AS", "FROM").or("write AS before the condition")
}

// segmentCondition reads the condition after AS, where people write a statement.
func (p *parser) segmentCondition() (ast.Expr, error) {
	statement := p.word == lex.Select || p.word == lex.Where || p.is("COUNT")
	if next := p.ahead(1); statement && startsOperand(next) && next.Type != tokPunct && !p.followsValue(1) && !p.notCompares() {
		hint := "a segment is a condition and nothing else: CREATE SEGMENT vip AS country = 'PL' AND DID purchase WITHIN 90d"
		if p.word == lex.Select {
			hint += "; to save the contacts that a query finds: CREATE STATIC SEGMENT vip AS id IN (SELECT …)"
		}
		return nil, p.expected("a condition").hint("%s", hint)
	}
	return p.condition()
}

// notCompares tells whether NOT IN, NOT LIKE and the like stand behind the next token, which is then a value.
func (p *parser) notCompares() bool {
	if p.wordAhead(1) != lex.Not {
		return false
	}
	switch p.wordAhead(2) {
	case lex.In, lex.Between, lex.Like, lex.ILike, lex.Matches, lex.Starts, lex.Ends, lex.Contains:
		return true
	}
	return false
}

// idsAhead tells ( 'id', … ) and ( ) from a condition in brackets.
func (p *parser) idsAhead() bool {
	at := p.at
	defer p.back(at)
	p.take(lex.From)
	if !p.takePunct("(") {
		return false
	}
	if p.tok.Type == tokText || p.tok.Type == tokParam {
		p.advance()
		return p.tok.Type != tokIdent && p.tok.Type != tokPunct || p.punct(",") || p.punct(")")
	}
	return p.punct(")")
}

func (p *parser) bracketedIDs() ([]ast.Expr, error) {
	p.take(lex.From)
	open := spanOf(p.advance())
	if p.takePunct(")") {
		return []ast.Expr{}, nil
	}
	out, err := p.ids()
	if err != nil {
		return nil, err
	}
	return out, p.close(")", open)
}

// idsHook is a list of ids without brackets.
type idsHook struct{ L []ast.Expr }

func (h *idsHook) Parse(toks *lexer.PeekingLexer) error {
	return read(toks, &h.L, func(p *parser) ([]ast.Expr, error) {
		if p.punct("(") {
			return nil, p.expected("an id in single quotes").hint("write the ids without brackets: ADD 'c1', 'c2'")
		}
		return p.ids()
	})
}

// ids reads 'id' { , 'id' }.
func (p *parser) ids() ([]ast.Expr, error) {
	n := 0
	return listOf(func(p *parser) (ast.Expr, error) {
		if n++; n > schema.MaxListValues {
			return nil, fail(diag.Limit, spanOf(p.tok), "the list has more than %d ids", schema.MaxListValues).
				WithHint("put them into a file: CREATE STATIC SEGMENT name FROM 'ids.csv'").failure()
		}
		return p.key()
	})(p)
}

type createSegmentStmt struct {
	Replace bool               `parser:"'CREATE' ( @'OR' 'REPLACE' )?"`
	Kind    string             `parser:"@( 'STATIC' | 'LIVE' )? 'SEGMENT'"`
	If      ifNotExistsHook    `parser:"@@"`
	Name    segmentName        `parser:"@@"`
	Body    bodyClause         `parser:"@@"`
	Refresh *durationHook      `parser:"( 'REFRESH' 'EVERY' @@ )?"`
	Options segmentOptionsHook `parser:"( 'WITH' @@ )?"`
}

func (s *createSegmentStmt) node() (ast.Stmt, error) {
	n := &ast.CreateSegment{Name: s.Name.Ident, IfNotExists: s.If.written(), Replace: s.Replace, Where: s.Body.Where.X, IDs: s.Body.IDs.L}
	if err := s.Body.From.ended(); err != nil {
		return nil, err
	}
	n.File, n.Map, n.Options, n.SkipBad, n.RejectsTo = s.Body.From.parts()
	if n.File == nil {
		n.Options = s.Options.L
	}
	switch strings.ToUpper(s.Kind) {
	case "STATIC":
		n.Kind = ast.SegmentStatic
	case "LIVE":
		n.Kind = ast.SegmentLive
	}
	if s.Refresh != nil {
		n.Refresh = s.Refresh.X
	}
	if n.Refresh != nil && n.Kind == ast.SegmentPlain {
		return nil, syntax(n.Refresh.At, "only a LIVE or a STATIC segment is refreshed").
			hint("write CREATE STATIC SEGMENT %s …, or leave REFRESH EVERY out", print.Name(n.Name))
	}
	if n.Refresh != nil && n.Kind == ast.SegmentStatic && n.Where == nil {
		return nil, syntax(n.Refresh.At, "only a segment with a condition is refreshed").hint("write AS and a condition, or leave REFRESH EVERY out")
	}
	if n.Kind != ast.SegmentStatic && n.Where == nil {
		return nil, syntax(spanOf(&s.Body.Tokens[0]), "only a STATIC segment holds a list of contacts").
			hint("write CREATE STATIC SEGMENT %s …, or AS and a condition", print.Name(n.Name))
	}
	return n, s.If.conflict(s.Replace)
}

type alterSegmentStmt struct {
	Name    segmentName            `parser:"'ALTER' 'SEGMENT' @@"`
	Change  string                 `parser:"( @( 'ADD' | 'REMOVE' )"`
	IDs     idsHook                `parser:"@@"`
	Effects definitionOptionsHook  `parser:"( 'WITH' @@ )?"`
	Options descriptionOptionsHook `parser:"| 'WITH' @@ )"`
}

func (s *alterSegmentStmt) node() (ast.Stmt, error) {
	if s.Options.L != nil {
		return &ast.AlterOptions{Kind: ast.KindSegment, Name: s.Name.Ident, Options: s.Options.L}, nil
	}
	return &ast.AlterSegment{Name: s.Name.Ident, Add: strings.EqualFold(s.Change, "ADD"), IDs: s.IDs.L, Options: s.Effects.L}, nil
}

// orReplace returns the form of CREATE OR REPLACE, which segments, waterfalls and lists know.
func orReplace(p *parser) (*form, error) {
	segment := forms["CREATE OR"]
	if !isWord(p.ahead(2), "REPLACE") {
		return segment, nil // the form says it
	}
	what := p.ahead(3)
	kind := strings.ToUpper(what.Value)
	if kind == "ATTRIBUTE" && p.valueAhead(4) {
		return forms["CREATE OR ATTRIBUTE"], nil
	}
	switch kind {
	case "SEGMENT":
		return segment, nil
	case "STATIC", "LIVE":
		if next := p.ahead(4); !isWord(next, "SEGMENT") {
			return nil, syntax(spanOf(next), "expected SEGMENT after %s but found %s", kind, describe(next))
		}
		return forms["CREATE "+kind], nil
	case "WATERFALL", "VIEW", "LIST", "LOOKUP", "TRIGGER", "CAMPAIGN", "SOURCE", "CHANNEL":
		return forms["CREATE OR "+kind], nil
	case "BASE", "ATTRIBUTE", "EVENT", "OBJECT":
		return nil, syntax(spanOf(p.ahead(1)).To(spanOf(p.ahead(2))), "OR REPLACE is for segments, waterfalls, views, named values, lists, look-ups of AFFINITY, triggers and sources only").
			hint("what the %s holds would be lost: DROP it and CREATE it anew", strings.ToLower(kind))
	}
	p.advance()
	p.advance()
	p.advance()
	return nil, p.expected("SEGMENT, STATIC SEGMENT, LIVE SEGMENT, WATERFALL, VIEW, LIST, LOOKUP, TRIGGER or SOURCE after CREATE OR REPLACE").
		suggest("SEGMENT", "STATIC", "LIVE", "WATERFALL", "VIEW", "LIST", "LOOKUP", "TRIGGER", "SOURCE", "CHANNEL")
}
