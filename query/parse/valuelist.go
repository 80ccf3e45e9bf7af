package parse

import (
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/schema"
)

// values reads ( sum { , sum } ).
func (p *parser) values() ([]ast.Expr, error) { return p.valuesOr((*parser).sum, (*parser).sum) }

// valuesOr reads the first value one way, and the others another.
func (p *parser) valuesOr(next, others func(*parser) (ast.Expr, error)) ([]ast.Expr, error) {
	open := spanOf(p.advance())
	var out []ast.Expr
	for {
		var err error
		if p.tok.Type == tokValueRun {
			out = p.appendValueRun(out)
		} else {
			var x ast.Expr
			x, err = next(p)
			out = append(out, x)
		}
		if err != nil {
			return nil, err
		}
		next = others
		if len(out) > schema.MaxListValues {
			return nil, tooManyValues(out[schema.MaxListValues].Span())
		}
		if !p.takePunct(",") {
			if p.tok.Type == tokText || p.tok.Type == tokInt || p.tok.Type == tokDecimal {
				return nil, p.expected("a comma or )").hint("commas stand between the values of a list")
			}
			return out, p.close(")", open)
		}
	}
}

func tooManyValues(at diag.Span) error {
	return fail(diag.Limit, at, "the list has more than %d values", schema.MaxListValues).
		WithHint("put them into a file, CREATE LIST name FROM 'file.csv', and write IN LIST name").failure()
}
