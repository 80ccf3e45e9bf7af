package parse

import (
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/lex"
)

// A segment builder combines a few kinds of terms in ever new ways, so its statements rarely repeat a shape, but their terms do.
//
// The end of a term is guessed before it is parsed. Its tree is stored only if the parser has ended there, has looked at no token
// outside the key, and has left nothing behind for the rest of the statement. A wrong guess is therefore only a miss.

var termShapes = newShapeCache()

// maxTermTokens bounds the look-ahead for the end of a term.
const maxTermTokens = 64

// parsedTerm is what the cache has of a term. The copier needs exported fields.
type parsedTerm struct {
	Tree  ast.Expr
	Links int // see parser.links
}

// sideEffects is the state by which a term can change how later tokens are read.
type sideEffects struct {
	repeated, functionNames int
	trailing                *ast.Aggregate
}

func (p *parser) sideEffects() sideEffects {
	return sideEffects{p.repeated, len(p.functionNames), p.trailing}
}

// term reads one operand of AND or OR.
func (p *parser) term() (ast.Expr, error) {
	s := p.buffer.source
	if s.terms == nil || p.links != 0 {
		return p.parseTerm()
	}
	end, ok := p.guessTermEnd()
	if !ok {
		return p.parseTerm()
	}
	last := end
	if wordOf(&p.toks[end]) == lex.As { // the next word tells AS OF from an alias
		last++
	}
	s.tokens = s.tokens[p.at : last+1]
	if s.length() > maxCachedRunBytes {
		return p.parseTerm()
	}
	shape, slots := s.shape(p.startOfTerm())
	known, key := s.terms.find(s, shape)
	if known != nil {
		if copied, ok := known.instantiate(s); ok {
			term := copied.(*parsedTerm)
			p.links = term.Links
			p.furthest = max(p.furthest, last)
			p.back(end)
			return term.Tree, nil
		}
	}

	before, furthest := p.sideEffects(), p.furthest
	p.furthest = p.at
	x, err := p.parseTerm()
	if err == nil && p.at == end && p.furthest <= last && p.sideEffects() == before && !p.joins && s.terms.admits(key) {
		s.terms.add(s, shape, slots, &parsedTerm{x, p.links})
	}
	p.furthest = max(p.furthest, furthest)
	return x, err
}

func (p *parser) startOfTerm() startRule {
	start := startRule{dialect: ast.Muster, depth: p.depth, inItem: p.inItem, inArgument: p.inArgument > 0}
	if p.postgres() {
		start.dialect = ast.PostgreSQL
	}
	return start
}

// guessTermEnd returns the token that is likely to follow the next term. ok is false if the term is not to be cached.
func (p *parser) guessTermEnd() (end int, ok bool) {
	depth := 0
	inBetween := false
	for end = p.at; end < p.at+maxTermTokens; end++ {
		t := &p.toks[end]
		if t.Type == tokPunct {
			depth += bracketDepth(t.Value)
		}
		switch word := wordOf(t); {
		case t.EOF(), depth < 0, depth == 0 && endsExpression(t):
			return end, true
		case isSelectWord(*t), isWord(t, "JSON"), isWord(t, "OVER"), isWord(t, "VALUES"): // other parsers read parts of these
			return 0, false
		case word == lex.Between:
			inBetween = true
		case word == lex.And && inBetween:
			inBetween = false
		case word == lex.And, word == lex.Or: // of a junction in parentheses, the operands are cached instead
			return end, depth == 0
		}
	}
	return 0, false
}

func endsExpression(t *token) bool {
	switch wordOf(t) {
	case lex.As, lex.From, lex.Group, lex.Order, lex.Limit:
		return true
	}
	return isPunct(t, ",")
}
