package parse

import (
	"strings"

	"github.com/alecthomas/participle/v2/lexer"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/lex"
)

var setOperators = map[string]ast.SetOp{"UNION": ast.Union, "INTERSECT": ast.Intersect, "EXCEPT": ast.Except}

func isSetOperator(t *lexer.Token) bool {
	return isWord(t, "UNION") || isWord(t, "INTERSECT") || isWord(t, "EXCEPT")
}

// compound reads SELECTs with set operators between them, or one alone. Each operator counts as a level of nesting, which the caller
// gives back.
func (p *parser) compound(f *form) (*ast.Select, error) {
	var operands []*ast.Select
	var operators []*ast.Compound
	for {
		inBrackets := p.punct("(")
		q, err := p.setOperand(f)
		if err != nil {
			return nil, err
		}
		operands = append(operands, q)
		if !isSetOperator(p.tok) {
			return p.endCompound(operands, operators, inBrackets)
		}
		if q.AsOf != nil {
			return nil, misplacedClock(q)
		}
		if err := p.enter(); err != nil {
			return nil, err
		}
		operators = append(operators, p.setOperator())
	}
}

func (p *parser) setOperand(f *form) (*ast.Select, error) {
	switch {
	case p.punct("("):
		return p.subselect()
	case p.word == lex.Select:
		return p.oneSelect(f)
	}
	return nil, p.expected("SELECT").suggest("SELECT")
}

// setOperator reads ( UNION | INTERSECT | EXCEPT ) [ ALL | DISTINCT ].
func (p *parser) setOperator() *ast.Compound {
	word := p.advance()
	c := &ast.Compound{Op: setOperators[strings.ToUpper(word.Value)], At: spanOf(word)}
	c.All = p.take(lex.All_)
	if !c.All {
		p.take(lex.Distinct)
	}
	return c
}

// endCompound puts the operands together. ORDER BY, LIMIT, OFFSET and AS OF after the last of them belong to the whole.
func (p *parser) endCompound(operands []*ast.Select, operators []*ast.Compound, lastInBrackets bool) (*ast.Select, error) {
	whole, last := byPrecedence(operands, operators), operands[len(operands)-1]
	if !lastInBrackets {
		if whole != last {
			moveLastClauses(whole, last)
		}
		return whole, nil
	}
	start := spanOf(p.tok)
	after, err := p.lastClauses()
	switch {
	case err != nil:
		return nil, err
	case !choosesRows(after):
		whole.AsOf = after.AsOf
	case choosesRows(whole):
		return nil, syntax(start, "the SELECT in the brackets has ORDER BY, LIMIT or OFFSET already").hint("write SELECT * FROM before the brackets")
	default:
		moveLastClauses(whole, after)
	}
	return whole, nil
}

// byPrecedence joins the operands from the left, those of INTERSECT first.
func byPrecedence(operands []*ast.Select, operators []*ast.Compound) *ast.Select {
	joined := func(left *ast.Select, c *ast.Compound, right *ast.Select) *ast.Select {
		c.Left = left
		c.Right = right
		return &ast.Select{Compound: c}
	}
	terms := []*ast.Select{operands[0]}
	var loose []*ast.Compound
	for i, c := range operators {
		if c.Op == ast.Intersect {
			terms[len(terms)-1] = joined(terms[len(terms)-1], c, operands[i+1])
			continue
		}
		terms = append(terms, operands[i+1])
		loose = append(loose, c)
	}
	whole := terms[0]
	for i, c := range loose {
		whole = joined(whole, c, terms[i+1])
	}
	return whole
}

func choosesRows(q *ast.Select) bool { return len(q.Order) > 0 || q.Limit != nil || q.Offset != nil }

func moveLastClauses(to, from *ast.Select) {
	to.Order, from.Order = from.Order, nil
	to.Limit, from.Limit = from.Limit, nil
	to.Offset, from.Offset = from.Offset, nil
	to.AsOf, from.AsOf = from.AsOf, nil
}

// lastClauses reads what may follow a SELECT in brackets.
func (p *parser) lastClauses() (_ *ast.Select, err error) {
	var s selectStmt
	if p.word == lex.Order {
		s.Order.L, err = p.orderBy()
	}
	if err == nil && p.take(lex.Limit) {
		s.Limit.X, err = p.limit()
	}
	if err == nil && p.takeWords("OFFSET") {
		s.Offset.X, err = p.offset()
	}
	if err == nil && p.fetchAhead() {
		s.Fetch.X, err = p.fetch()
	}
	if err == nil && p.takeWords("AS", "OF") {
		s.AsOf.X, err = p.sum()
	}
	if err != nil {
		return nil, err
	}
	return s.query()
}
