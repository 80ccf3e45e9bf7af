package parse

import (
	"strconv"
	"strings"

	"github.com/alecthomas/participle/v2/lexer"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/lex"
	"github.com/musterdb/muster/storage/schema"
)

// maxChain bounds the operators on one path from a tree's root to a leaf, so that whoever walks the
// tree by recursion needs a bounded stack: a + a + … leans to the left.
const maxChain = 10_000

// parser is a cursor over the tokens of a statement, the last of which is always EOF. It runs participle's productions, reads the
// values and lists that they leave to hooks, and counts what the limits bound.
type parser struct {
	buffer *buffer // which owns toks
	toks   []lexer.Token
	at     int
	tok    *lexer.Token // the next token
	word   lex.Word     // the keyword it is, if it is a word without quotes

	furthest int // the last token that was looked at; see parser.term

	depth    int  // of nesting
	links    int  // operators on the longest path since it was last set to 0; see maxChain
	repeated int  // nodes that stand in the tree once more; see maxRepeated
	joins    bool // || was read
	inItem   bool // in a select list, where a value with a window may stand for itself

	repetitions int // in the production that is being matched; see belowRepetitionLimit
	inArgument  int // aggregates round the next token: in them a selector may stand before a property

	functionNames map[ast.Expr]string // in the dialect postgresql; see noteFunction

	trailing *ast.Aggregate // the last aggregate that has its window after the brackets
	json     *ast.Paren     // the last JSON tree
}

// lexerHere returns participle's view of the tokens, at the next one.
func (p *parser) lexerHere() lexer.PeekingLexer { return p.buffer.lexerAt(min(p.at, len(p.toks)-1)) }

func (p *parser) load() {
	p.tok = &p.toks[p.at]
	p.word = wordOf(p.tok)
	p.furthest = max(p.furthest, p.at)
}

// advance returns the next token and passes over it.
func (p *parser) advance() *lexer.Token {
	t := p.tok
	if p.at < len(p.toks)-1 {
		p.at++
		p.load()
	}
	return t
}

// ahead returns the token after n more, without moving.
func (p *parser) ahead(n int) *lexer.Token {
	at := min(p.at+n, len(p.toks)-1)
	p.furthest = max(p.furthest, at)
	return &p.toks[at]
}

func (p *parser) wordAhead(n int) lex.Word { return wordOf(p.ahead(n)) }

// depthAhead returns 1 if the token after so many opens a bracket, -1 if it closes one, and else 0.
func (p *parser) depthAhead(n int) int {
	if t := p.ahead(n); t.Type == tokPunct {
		return bracketDepth(t.Value)
	}
	return 0
}

// prev returns the token before the next one, or nil at the start.
func (p *parser) prev() *lexer.Token {
	if p.at == 0 {
		return nil
	}
	return &p.toks[p.at-1]
}

// passed returns the token n before the next one, or the first.
func (p *parser) passed(n int) *lexer.Token { return &p.toks[max(p.at-n, 0)] }

// back returns to where the parser stood.
func (p *parser) back(at int) {
	p.at = at
	p.load()
}

func (p *parser) end() bool { return p.tok.EOF() }

// punct tells whether the next token is the given operator or bracket.
func (p *parser) punct(s string) bool { return isPunct(p.tok, s) }

// openAhead tells whether a bracket opens next.
func (p *parser) openAhead() bool { return p.punct("(") }

func isPunct(t *lexer.Token, s string) bool { return t.Type == tokPunct && t.Value == s }

// is tells whether the next token is a word that has no number of its own.
func (p *parser) is(word string) bool { return isWord(p.tok, word) }

func isWord(t *lexer.Token, word string) bool {
	return t.Type == tokIdent && strings.EqualFold(t.Value, word)
}

// take passes over the keyword if it comes next.
func (p *parser) take(w lex.Word) bool {
	if p.word != w {
		return false
	}
	p.advance()
	return true
}

func (p *parser) takePunct(s string) bool {
	if !p.punct(s) {
		return false
	}
	p.advance()
	return true
}

// need passes over the keyword or fails.
func (p *parser) need(w lex.Word, why string) error {
	if p.take(w) {
		return nil
	}
	return p.expected(w.String() + why).suggest(w.String())
}

func (p *parser) needPunct(s, why string) error {
	if p.takePunct(s) {
		return nil
	}
	return p.expected(s + why)
}

// close passes over the bracket that closes the one at open, or says which one is not closed.
func (p *parser) close(bracket string, open diag.Span) error {
	if p.takePunct(bracket) {
		return nil
	}
	if p.end() {
		return fail(diag.Syntax, open, "the bracket that opens here is not closed").WithHint("close it with %s", bracket).failure()
	}
	return p.expected(bracket).or(strangerHint(p))
}

// enter counts a level of nesting; leave is its other half.
func (p *parser) enter() error {
	if p.depth++; p.depth > schema.MaxNesting {
		return fail(diag.Limit, spanOf(p.tok), "the expression is nested deeper than %d levels", schema.MaxNesting).failure()
	}
	return nil
}

func (p *parser) leave() { p.depth-- }

// link counts one operator over the operands before and after it.
func (p *parser) link(before int, at diag.Span) error {
	if p.links = max(before, p.links) + 1; p.links > maxChain {
		return fail(diag.Limit, at, "more than %d operators follow one another", maxChain).
			WithHint("write x IN (…) instead of x = … OR x = …, or use brackets").failure()
	}
	return nil
}

// ident reads a name, where only a name can stand: every word will do.
func (p *parser) ident(what string) (ast.Ident, error) {
	if p.tok.Type != tokIdent && p.tok.Type != tokQuoted {
		return ast.Ident{}, p.expectedName(what)
	}
	return identOf(p.advance()), nil
}

func identOf(t *lexer.Token) ast.Ident {
	if t.Type == tokQuoted {
		return ast.Ident{Name: lex.Unquote(t.Value), Quoted: true, At: spanOf(t)}
	}
	return ast.Ident{Name: t.Value, At: spanOf(t)}
}

func (p *parser) expectedName(what string) error {
	f := p.expected(what)
	switch p.tok.Type {
	case tokPunct:
		if p.punct("(") && isWord(p.ahead(1), "SELECT") {
			return f.hint("a subselect cannot stand here; a stored condition is a segment, IN SEGMENT name")
		}
	case tokText:
		return f.hint(`names stand in double quotes or none: %s`, lex.Quote(lex.Unquote(p.tok.Value), '"'))
	case tokParam:
		return f.hint(`a name cannot be a parameter; put it into the text in double quotes, with each " in it doubled, as the clients' quote_name does`)
	case tokMeasure, tokInt:
		return f.hint("a name that begins with a digit stands in double quotes")
	}
	return f
}

// suffixes reads { "." name }.
func (p *parser) suffixes() ([]ast.Ident, error) {
	var out []ast.Ident
	for p.takePunct(".") {
		n, err := p.ident("a name after the point")
		if err != nil {
			return nil, err
		}
		out = append(out, n)
	}
	return out, nil
}

// count reads a whole number.
func (p *parser) count(what string) (uint64, error) {
	if p.tok.Type != tokInt {
		return 0, p.expected(what)
	}
	n, err := strconv.ParseUint(p.tok.Value, 10, 64)
	if err != nil {
		return 0, fail(diag.Limit, spanOf(p.tok), "the number %s is too large to count with", shorten(p.tok.Value, maxShown)).failure()
	}
	p.advance()
	return n, nil
}

// spanFrom returns the span from an expression's start to the last token read.
func (p *parser) spanFrom(x ast.Expr) diag.Span { return p.spanSince(x.Span()) }

// spanSince returns the span from a span's start to the last token read.
func (p *parser) spanSince(s diag.Span) diag.Span {
	return s.To(spanOf(p.prev()))
}
