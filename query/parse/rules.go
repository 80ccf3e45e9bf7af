package parse

import (
	"strings"
	"sync"

	"github.com/alecthomas/participle/v2"
	"github.com/alecthomas/participle/v2/lexer"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/lex"
)

// A condition is read in three steps:
//
//  1. Participle matches a production (grammar_*.go). If the text is wrong, it returns the fields that it filled before it stopped.
//  2. The production's check method (check_*.go) visits these fields in the order of the text and reports the first mistake: the part
//     that is missing, or what a grammar cannot forbid, such as a second window.
//  3. Its tree method (tree_*.go) builds the node of query/ast. It may assume that check has passed.
//
// This file has the entry points, by which statements and values run productions.

// conditionGrammar lists the productions that no other one contains directly. It is never run itself.
type conditionGrammar struct {
	Condition   *conditionRule           `parser:"  @@"`
	Term        *termRule                `parser:"| @@"`
	Ntile       *ntileArgumentsRule      `parser:"| @@"`
	Population  *populationArgumentsRule `parser:"| @@"`
	CountOfSame *countOfSameRule         `parser:"| @@"`
	Conjunction *sqlConjunctionRule      `parser:"| @@"`
}

var conditions = sync.OnceValue(newParser[conditionGrammar])

type token = lexer.Token

// extent is the part of the text that a production matched. Participle fills both fields by their names.
type extent struct {
	Pos    lexer.Position // of the first token
	Tokens []token        // nil if participle stopped inside the production
}

func (e *extent) complete() bool { return e.Tokens != nil }

func (e *extent) span() diag.Span { return spanOf(&e.Tokens[0]).To(spanOf(&e.Tokens[len(e.Tokens)-1])) }

// keywords are captured words in upper case, with spaces between them. If participle stopped among them, they are those before the stop.
type keywords string

// Capture is called by participle.
func (k *keywords) Capture(words []string) error {
	*k = keywords(strings.ToUpper(strings.Join(words, " ")))
	return nil
}

func (k keywords) count() int { return strings.Count(string(k), " ") + 1 }

// match runs a production from the next token. The result is partial if the text is wrong, and must be checked.
func match[R any](p *parser) (*R, checker) {
	production, err := participle.ParserForProduction[R](conditions())
	if err != nil {
		panic(err) // conditionGrammar does not lead to R
	}
	outer := p.repetitions
	p.repetitions = 0
	rule, err := runProduction(p, production)
	p.repetitions = outer
	return rule, checker{parser: p, stop: p.at, unmatched: err}
}

// buildable is a production that needs no context to be checked and to build a T.
type buildable[R, T any] interface {
	*R
	check(checker) error
	tree() T
}

// build matches a production, checks it, and returns its tree.
func build[R, T any, B buildable[R, T]](p *parser) (tree T, err error) {
	rule, c := match[R](p)
	if err := c.finish(B(rule).check(c)); err != nil {
		return tree, err
	}
	return B(rule).tree(), nil
}

// condition reads a whole condition, which counts as a level of nesting.
func (p *parser) condition() (ast.Expr, error) {
	if err := p.enter(); err != nil {
		return nil, err
	}
	defer p.leave()
	outer := p.links
	p.links = 0
	x, err := build[conditionRule, ast.Expr](p)
	if err != nil {
		return nil, err
	}
	p.links = max(p.links, outer)
	return p.bareTree(x), nil
}

// parseTerm is term without the cache.
func (p *parser) parseTerm() (ast.Expr, error) {
	// NOT and the AMONG of a rank nest without parentheses.
	if p.word == lex.Not || p.word == lex.In && p.topAhead() {
		if err := p.enter(); err != nil {
			return nil, err
		}
		defer p.leave()
	}
	rule, c := match[termRule](p)
	if err := c.finish(rule.check(c)); err != nil {
		return nil, err
	}
	x, err := rule.tree()
	if err != nil {
		return nil, err
	}
	if p.comparisonAhead() {
		return nil, p.chained()
	}
	return x, p.checkPick(x)
}

// compare reads the test of a value that has been read already.
func (p *parser) compare(subject ast.Expr) (ast.Expr, error) {
	rule, c := match[testRule](p)
	if err := c.finish(rule.check(c, subject)); err != nil {
		return nil, err
	}
	return rule.tree(subject)
}

// chain reads the terms, if any, that AND or OR join to one that has been read already.
func (p *parser) chain(first ast.Expr) (ast.Expr, error) {
	if p.word != lex.And && p.word != lex.Or {
		return first, nil
	}
	rule, c := match[junctionRule](p)
	if err := c.finish(rule.check(c, first)); err != nil {
		return nil, err
	}
	return rule.tree(first), nil
}

func (p *parser) selector() (*ast.Selector, error) { return build[selectorRule, *ast.Selector](p) }

func (p *parser) window() (*ast.Window, error) { return build[windowRule, *ast.Window](p) }

func (p *parser) alias() (*ast.Ident, error) { return build[aliasRule, *ast.Ident](p) }

func (p *parser) inSegment() (ast.Expr, error) { return build[inSegmentRule, ast.Expr](p) }

func (p *parser) segmentName() (ast.SegmentName, error) {
	return build[segmentRefRule, ast.SegmentName](p)
}

// ntile reads the arguments after the function's name.
func (p *parser) ntile(name ast.Ident) (ast.Expr, error) {
	x, err := build[ntileArgumentsRule, *ast.Ntile](p)
	if err != nil {
		return nil, err
	}
	x.At = p.spanSince(name.At)
	return x, nil
}

// population reads the arguments after the function's name.
func (p *parser) population(name ast.Ident) (ast.Expr, error) {
	x, err := build[populationArgumentsRule, *ast.Population](p)
	if err != nil {
		return nil, err
	}
	x.At = p.spanSince(name.At)
	return x, nil
}
