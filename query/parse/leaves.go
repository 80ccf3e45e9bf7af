package parse

import (
	"github.com/alecthomas/participle/v2"
	"github.com/alecthomas/participle/v2/lexer"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
)

// leaf is a field of a production that a function reads: a value, a list of any length, or a nested production.
//
// A leaf with a mistake still matches. It keeps the error and skips the rest of the text, which ends the production. The check then
// reports that error unless it finds an earlier one.
type leaf[T any] struct {
	value      T
	err        error
	start, end int // indexes of its first token, and of the one after its last
}

func (l *leaf[T]) read(toks *lexer.PeekingLexer, f func(*parser) (T, error)) error {
	p := callerAt(toks)
	l.start = p.at
	l.value, l.err = f(p)
	l.end = p.at
	if l.err != nil {
		p.back(len(p.toks) - 1)
	}
	*toks = p.lexerHere()
	return nil
}

func (l *leaf[T]) check(c checker) error {
	c.at(l.end)
	return l.err
}

func (l *leaf[T]) tree() T { return l.value }

// The grammar recurses only through these leaves, each of which runs a production again. That lets them count the depth, which
// participle does not bound. They also keep only the tree of each term, a fraction of the memory that its productions take.
type (
	nestedCondition   struct{ leaf[ast.Expr] } // conditionRule
	filterCondition   struct{ leaf[ast.Expr] } // conditionRule, in square brackets
	nestedTerm        struct{ leaf[ast.Expr] } // termRule
	joinedTerm        struct{ joined }         // termRule, after AND or OR
	joinedConjunction struct{ joined }         // sqlConjunctionRule, after OR
)

func (l *nestedCondition) Parse(toks *lexer.PeekingLexer) error {
	return l.read(toks, (*parser).condition)
}

func (l *filterCondition) Parse(toks *lexer.PeekingLexer) error {
	return l.read(toks, func(p *parser) (ast.Expr, error) {
		// The filter is about one event, even inside an aggregate.
		outer := p.inArgument
		p.inArgument = 0
		x, err := p.condition()
		p.inArgument = outer
		return x, err
	})
}

func (l *nestedTerm) Parse(toks *lexer.PeekingLexer) error { return l.read(toks, (*parser).term) }

func (l *joinedTerm) Parse(toks *lexer.PeekingLexer) error {
	return l.readOperand(toks, (*parser).term)
}

func (l *joinedConjunction) Parse(toks *lexer.PeekingLexer) error {
	return l.readOperand(toks, build[sqlConjunctionRule, ast.Expr])
}

// joined is the right operand of AND or OR.
type joined struct {
	leaf[ast.Expr]
	operator diag.Span
}

// readOperand counts the operator too, so that a chain ends as soon as it exceeds maxChain.
func (l *joined) readOperand(toks *lexer.PeekingLexer, operand func(*parser) (ast.Expr, error)) error {
	return l.read(toks, func(p *parser) (ast.Expr, error) {
		l.operator = spanOf(p.prev())
		before := p.links
		p.links = 0
		x, err := operand(p)
		if err != nil {
			return nil, err
		}
		return x, p.link(before, l.operator)
	})
}

// The values. Those that embed sumLeaf differ only by their names in the published grammar.
type (
	sumLeaf       struct{ leaf[ast.Expr] }
	instantLeaf   struct{ sumLeaf }
	parameterLeaf struct{ sumLeaf }
	setLeaf       struct{ sumLeaf }
	subjectLeaf   struct{ leaf[ast.Expr] } // the left side of a comparison
	factorLeaf    struct{ leaf[ast.Expr] }
	lengthLeaf    struct{ leaf[*ast.Literal] } // a duration or a parameter
	attributeLeaf struct{ leaf[[]ast.Ident] }  // a dotted name
	treeLeaf      struct{ leaf[ast.Expr] }     // the text after JSON
)

func (l *sumLeaf) Parse(toks *lexer.PeekingLexer) error { return l.read(toks, (*parser).sum) }

func (l *subjectLeaf) Parse(toks *lexer.PeekingLexer) error {
	return l.read(toks, func(p *parser) (ast.Expr, error) {
		x, err := p.sum()
		if err != nil {
			return nil, err
		}
		nth := p.firstBrackets(x)
		if nth == nil {
			return x, nil
		}
		// first(x) WITHIN 30d is a condition already, and takes no test.
		if p.comparisonAhead() {
			return nil, p.chained()
		}
		return nth, nil
	})
}

func (l *factorLeaf) Parse(toks *lexer.PeekingLexer) error { return l.read(toks, (*parser).factor) }

func (l *lengthLeaf) Parse(toks *lexer.PeekingLexer) error {
	return l.read(toks, func(p *parser) (*ast.Literal, error) { return p.durationOrParam("a duration") })
}

func (l *attributeLeaf) Parse(toks *lexer.PeekingLexer) error {
	return l.read(toks, func(p *parser) ([]ast.Ident, error) {
		first, err := p.ident(sharedAttribute)
		if err != nil {
			return nil, err
		}
		rest, err := p.suffixes()
		return append([]ast.Ident{first}, rest...), err
	})
}

func (l *treeLeaf) Parse(toks *lexer.PeekingLexer) error {
	return l.read(toks, func(p *parser) (ast.Expr, error) {
		p.back(p.at - 1) // the tree's positions include the word JSON
		return p.jsonTree()
	})
}

// The lists. Participle would hold several hundred bytes for each element until the list ends.
type (
	listLeaf         struct{ leaf[[]ast.Expr] } // values in parentheses
	inListLeaf       struct{ leaf[[]ast.Expr] } // the same, but the first may be a condition: contact IN (country = 'PL')
	eventNamesLeaf   struct{ leaf[[]ast.Ident] }
	segmentRefsLeaf  struct{ leaf[[]ast.SegmentName] }
	sqlArrayLeaf     struct{ leaf[[]ast.Expr] }      // ('{a,b}')
	sqlRowsLeaf      struct{ leaf[[]ast.ValuesRow] } // (VALUES (1), (2))
	sqlSubselectLeaf struct{ leaf[*ast.Select] }
)

func (l *listLeaf) Parse(toks *lexer.PeekingLexer) error { return l.read(toks, (*parser).values) }

func (l *inListLeaf) Parse(toks *lexer.PeekingLexer) error {
	return l.read(toks, func(p *parser) ([]ast.Expr, error) { return p.valuesOr((*parser).condition, (*parser).sum) })
}

func (l *eventNamesLeaf) Parse(toks *lexer.PeekingLexer) error {
	return l.read(toks, listOf(func(p *parser) (ast.Ident, error) { return p.ident("the name of an event") }))
}

func (l *segmentRefsLeaf) Parse(toks *lexer.PeekingLexer) error {
	return l.read(toks, listOf((*parser).segmentName))
}

func (l *sqlArrayLeaf) Parse(toks *lexer.PeekingLexer) error {
	return l.read(toks, (*parser).quotedArray)
}

func (l *sqlRowsLeaf) Parse(toks *lexer.PeekingLexer) error {
	p := callerAt(toks)
	isOfEvents := !p.postgres() && (isPunct(p.ahead(4), ".") || isPunct(p.ahead(4), "[")) // values(purchase.category)
	if !p.valuesAhead(0) || isOfEvents {
		return participle.NextMatch
	}
	return l.read(toks, (*parser).valuesRows)
}

func (l *sqlSubselectLeaf) Parse(toks *lexer.PeekingLexer) error {
	if !callerAt(toks).queryAhead(0) {
		return participle.NextMatch
	}
	return l.read(toks, (*parser).subselect)
}
