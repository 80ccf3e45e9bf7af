package parse

import (
	"slices"
	"strings"

	"github.com/alecthomas/participle/v2/lexer"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/lex"
	"github.com/musterdb/muster/query/print"
)

// What to write for UNION, INTERSECT and EXCEPT. Their two sides may be true of different rows, so the conditions of the rows cannot
// simply be joined: those of the contacts can.

// setOperators have the word that joins two conditions on contacts, and the hint where the two sides are no plain lists of contacts.
var setOperators = map[string]struct{ joins, general string }{
	"UNION": {" OR ", "the contacts of either are DID a[…] OR DID b[…], and two counts stand side by side with count(*) FILTER (WHERE …)"},
	"INTERSECT": {" AND ", "the contacts of both are DID a[…] AND DID b[…]; " +
		"other values are found by GROUP BY x HAVING count(*) FILTER (WHERE …) > 0 AND count(*) FILTER (WHERE …) > 0"},
	"EXCEPT": {" AND ", "the contacts of the first alone are DID a[…] AND DID NOT b[…]; " +
		"other values are found by GROUP BY x HAVING count(*) FILTER (WHERE …) > 0 AND count(*) FILTER (WHERE …) = 0"},
}

func isSetOperator(t *lexer.Token) bool {
	_, ok := setOperators[strings.ToUpper(t.Value)]
	return ok && t.Type == tokIdent
}

// setOperatorHint says what to write for the set operator that comes next.
func (p *parser) setOperatorHint() string {
	word := strings.ToUpper(p.tok.Value)
	op, hint := setOperators[word], "there is no "+word+": "
	before, behind := p.toks[:p.at], p.toks[p.at+1:len(p.toks)-1]
	another := func(t lexer.Token) bool { return isSetOperator(&t) }
	if slices.ContainsFunc(before, another) || slices.ContainsFunc(behind, another) { // reading a side would then come here again
		return hint + op.general
	}
	start := len(before) - 1
	for start > 0 && wordOf(&before[start]) != lex.Select {
		start--
	}
	first, second := p.parserOf(before[max(start, 0):]), p.parserOf(behind)
	left, right := first.listedContacts(false), second.listedContacts(word == "EXCEPT")
	whole := first.end() && (second.end() || second.punct(")") || second.word == lex.Order)
	if !whole || left == "" || right == "" || len(left)+len(right) > maxHint {
		return hint + op.general
	}
	return hint + "write SELECT id FROM contacts WHERE " + left + op.joins + right
}

// parserOf returns a parser of some of the tokens.
func (p *parser) parserOf(toks []lexer.Token) *parser {
	return newParser(append(slices.Clone(toks), p.toks[len(p.toks)-1]))
}

// listedContacts reads a SELECT of ids, and returns the condition of those contacts, or if not is set of all others. It is empty for another SELECT.
func (p *parser) listedContacts(not bool) string {
	if p.word != lex.Select {
		return ""
	}
	s, err := p.innerSelect()
	if err != nil || len(s.Items) != 1 || len(s.Group) > 0 || s.Limit != nil {
		return ""
	}
	switch column := columnName(ast.Item{X: s.Items[0].X}); {
	case s.From.Name != contactsTable && column == "contact" && !asksEvents(s.Where):
		return print.Expr(&ast.Did{Not: not, Sel: &ast.Selector{Events: []ast.Ident{s.From}, Filter: s.Where}})
	case s.From.Name != contactsTable || column != "id":
		return ""
	case s.Where == nil && not:
		return "FALSE"
	case s.Where == nil:
		return "TRUE"
	case not: // NOT would lose those for whom it is unknown
		return "(" + print.Expr(ast.Bare(s.Where)) + ") IS DISTINCT FROM TRUE"
	}
	return "(" + print.Expr(ast.Bare(s.Where)) + ")"
}

// asksEvents tells whether a condition is about other events than the row, which square brackets cannot hold.
func asksEvents(cond ast.Expr) (asks bool) {
	ast.Walk(cond, func(x ast.Expr) bool {
		asks = asks || len(ast.Selectors(x)) > 0
		return !asks
	})
	return asks
}
