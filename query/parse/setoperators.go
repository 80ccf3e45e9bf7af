package parse

import (
	"strings"

	"github.com/alecthomas/participle/v2/lexer"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/lex"
)

// UNION, INTERSECT and EXCEPT of lists of contacts are one condition on contacts. Other rows cannot be put together.

// setOperators have what joins the two conditions, and the hint where the two sides are no lists of contacts.
var setOperators = map[string]struct {
	joins ast.Op
	hint  string
}{
	"UNION": {ast.OpOr, "the rows of two SELECTs take two statements; single values stand side by side, as in SELECT (SELECT count(*) FROM sent), (SELECT count(*) FROM open); " +
		"the contacts of either are DID a[…] OR DID b[…]"},
	"INTERSECT": {ast.OpAnd, "the contacts of both are DID a[…] AND DID b[…]; " +
		"other values of one table are found by GROUP BY x HAVING count(*) FILTER (WHERE …) > 0 AND count(*) FILTER (WHERE …) > 0"},
	"EXCEPT": {ast.OpAnd, "the contacts of the first alone are DID a[…] AND DID NOT b[…]; " +
		"other values of one table are found by GROUP BY x HAVING count(*) FILTER (WHERE …) > 0 AND count(*) FILTER (WHERE …) = 0"},
}

func isSetOperator(t *lexer.Token) bool {
	_, ok := setOperators[strings.ToUpper(t.Value)]
	return ok && t.Type == tokIdent
}

// combined reads a set operator and the SELECT behind it, and returns the SELECT of both. first is the first operator of the chain.
func (p *parser) combined(left *selectStmt, first *lexer.Token, outermost bool) (*selectStmt, error) {
	word, at := strings.ToUpper(p.tok.Value), spanOf(p.advance())
	op := setOperators[word]
	refused := syntax(at, "%s takes only SELECTs of contacts' ids, without ALL", word).hint("%s", op.hint)
	if !strings.EqualFold(word, first.Value) {
		return nil, syntax(at, "%s and %s are mixed", strings.ToUpper(first.Value), word).hint("give one of them a name with WITH")
	}
	if p.take(lex.Distinct); p.word != lex.Select || left.Offset.X != nil || left.Fetch.X != nil || left.AsOf.X != nil || left.Early.X != nil {
		return nil, refused
	}
	if err := p.enter(); err != nil { // each operator puts brackets round what is before it
		return nil, err
	}
	right, err := p.clauses(outermost)
	if err != nil {
		return nil, err
	}
	// What stands behind the last SELECT belongs to all.
	out := &selectStmt{Order: right.Order, Limit: right.Limit, Offset: right.Offset, Fetch: right.Fetch, AsOf: right.AsOf, Early: right.Early}
	right.Order.L, right.Limit.X, right.Offset.X, right.Fetch.X = nil, nil, nil, nil
	name := left.Items.L[0].Alias
	if n, ok := left.Items.L[0].X.(*ast.Name); ok && name == nil && n.Parts[len(n.Parts)-1].Name != idColumn {
		name = &n.Parts[len(n.Parts)-1]
	}
	var sides [2]ast.Expr
	for i, side := range []*selectStmt{left, right} {
		s, err := side.query(p)
		if err == nil {
			sides[i], err = p.isListed(&outerRows{contacts: true}, s, i == 1 && word == "EXCEPT", at)
		}
		if err != nil {
			return nil, err
		} else if sides[i] == nil {
			return nil, refused
		}
	}
	out.Items.L = []ast.Item{{X: &ast.Name{Parts: []ast.Ident{{Name: idColumn, At: at}}}, Alias: name, At: at}}
	out.From.table, out.From.own = ast.Ident{Name: contactsTable, At: at}, true
	out.Where.X = &ast.Binary{Op: op.joins, X: sides[0], Y: sides[1], OpAt: at}
	return out, nil
}
