package parse

import (
	"slices"
	"strings"

	"github.com/musterdb/muster/query/ast"
)

// intervalArguments reads the brackets of make_interval, whose arguments may have names: days => 3. The tree has all by position.
func (p *parser) intervalArguments() ([]ast.Expr, error) {
	zero := ast.Expr(&ast.Literal{Kind: ast.LitInt, Text: "0", At: spanOf(p.tok)})
	args := slices.Repeat([]ast.Expr{zero}, len(ast.IntervalArguments))
	next := 0
	argument := func(p *parser) (x ast.Expr, err error) {
		position := next
		next++
		if isPunct(p.ahead(1), "=") && isPunct(p.ahead(2), ">") {
			position = slices.Index(ast.IntervalArguments, strings.ToLower(p.tok.Value))
			next = len(args) // only names may follow a name
			p.back(p.at + 3)
		}
		if position < 0 || position >= len(args) || args[position] != zero {
			return nil, syntax(spanOf(p.tok), "make_interval takes each of %s once", oneOf(ast.IntervalArguments)).hint("write make_interval(days => 3)")
		}
		args[position], err = p.sum()
		return args[position], err
	}
	if err := p.enter(); err != nil {
		return nil, err
	}
	defer p.leave()
	open := spanOf(p.advance())
	if _, err := listOf(argument)(p); err != nil {
		return nil, err
	}
	return args, p.close(")", open)
}
