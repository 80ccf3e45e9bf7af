package parse

import (
	"sync"

	"github.com/alecthomas/participle/v2"
	"github.com/alecthomas/participle/v2/lexer"
)

// Parsers and productions call each other: a parser runs a production, whose hooks need that parser's state, such as the depth of
// nesting. Participle hands a hook nothing but the tokens, so the hook finds their buffer by address, and the parser in the buffer.

// buffersInUse maps the address of a buffer's first token to the buffer, from bufferOf until release.
var buffersInUse sync.Map

func firstToken(toks *lexer.PeekingLexer) *lexer.Token { return &toks.Range(0, 1)[0] }

func bufferWith(toks *lexer.PeekingLexer) *buffer {
	b, _ := buffersInUse.Load(firstToken(toks))
	return b.(*buffer)
}

// runProduction has participle match a production from the next token, and moves the parser to where participle stopped.
func runProduction[P any](p *parser, production *participle.Parser[P]) (*P, error) {
	outer := p.buffer.caller
	p.buffer.caller = p
	toks := p.lexerHere()
	matched, err := production.ParseFromLexer(&toks, participle.AllowTrailing(true))
	p.buffer.caller = outer
	p.back(int(toks.RawCursor()))
	return matched, err
}

// callerAt returns the parser that runs the current production, moved to where participle stands. The leaves of a condition share it.
func callerAt(toks *lexer.PeekingLexer) *parser {
	p := bufferWith(toks).caller
	p.back(int(toks.RawCursor()))
	return p
}

// parserAt returns a new parser that stands where participle does. Each hook of a statement has one. It continues the caller's counts,
// so that a subselect cannot escape the limits.
func parserAt(toks *lexer.PeekingLexer) *parser {
	b := bufferWith(toks)
	p := &parser{buffer: b, toks: b.tokens()}
	p.back(int(toks.RawCursor()))
	if b.caller != nil {
		p.depth = b.caller.depth
		p.repeated = b.caller.repeated
	}
	return p
}

// report adds the counts of a hook that has ended to the caller's. Each clause of the outermost statement has its own maxRepeated.
func (p *parser) report() {
	caller := p.buffer.caller
	caller.links = max(caller.links, p.links)
	if caller.depth > 0 {
		caller.repeated = p.repeated
	}
}
