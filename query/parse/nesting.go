package parse

import "github.com/alecthomas/participle/v2/lexer"

// nesting is what the limits of a statement have counted around a production. Each hook has a parser of its own, and participle hands
// it nothing but the tokens. So the counts lie in a spare token after EOF, and a subselect cannot begin them anew.
type nesting struct {
	depth    int // at which the production stands
	links    int // the most that one of its hooks has counted
	repeated int // by the hooks of all subselects so far
}

func nestingIn(spare *lexer.Token) nesting {
	return nesting{depth: spare.Pos.Line, links: spare.Pos.Column, repeated: spare.Pos.Offset}
}

func (n nesting) storeIn(spare *lexer.Token) {
	spare.Pos = lexer.Position{Line: n.depth, Column: n.links, Offset: n.repeated}
}

// spare returns the token that holds the nesting.
func (p *parser) spare() *lexer.Token { return &p.toks[:len(p.toks)+1][len(p.toks)] }

// inherit begins the counts of a hook with those around its production.
func (p *parser) inherit() {
	around := nestingIn(p.spare())
	p.depth = around.depth
	p.repeated = around.repeated
}

// report adds the counts of a hook that has ended to those of its production. Each clause of the outermost statement may repeat as much.
func (p *parser) report() {
	around := nestingIn(p.spare())
	around.links = max(around.links, p.links)
	if around.depth > 0 {
		around.repeated = p.repeated
	}
	around.storeIn(p.spare())
}

// nested runs a production whose hooks go on from the parser's counts, and takes theirs over.
func (p *parser) nested(production func()) {
	around := nestingIn(p.spare())
	nesting{depth: p.depth, repeated: p.repeated}.storeIn(p.spare())
	production()
	inside := nestingIn(p.spare())
	p.links = max(p.links, inside.links)
	p.repeated = inside.repeated
	around.storeIn(p.spare())
}
