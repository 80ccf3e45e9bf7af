package parse

import (
	"strings"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/lex"
	"github.com/musterdb/muster/query/print"
)

// behindFunction reads [ FILTER "(" WHERE condition ")" ] [ OVER "(" … ")" ].
func (p *parser) behindFunction(x ast.Expr) (_ ast.Expr, err error) {
	if p.is("FILTER") && isPunct(p.ahead(1), "(") {
		if x, err = p.filtered(x); err != nil {
			return nil, err
		}
	}
	if !p.is("OVER") || !isPunct(p.ahead(1), "(") && !p.windowNameAhead(1) {
		return x, nil
	}
	if filtered, ok := x.(*ast.Filtered); ok {
		x = filteredArgument(filtered)
	}
	out := &ast.Over{At: x.Span()}
	switch x := x.(type) {
	case *ast.Call:
		out.Fn, out.Args = x.Fn, x.Args
	case *ast.Aggregate:
		if arg := x.Argument(); arg != nil && !x.Distinct && len(x.Options)+len(x.Pick) == 0 {
			out.Fn, out.Args = x.Fn, []ast.Expr{arg}
		} else if x.Star && x.Fn.Name == "count" {
			out.Fn = x.Fn
		}
	}
	if out.Fn.Name == "" {
		return nil, syntax(x.Span(), "%s is no window function", shorten(print.Expr(x), maxHint)).
			hint("put it into one, as in sum(count(DISTINCT x)) OVER () or sum(count(*) FILTER (WHERE …)) OVER ()")
	}
	if err := p.over(out); err != nil {
		return nil, err
	}
	return out, nil
}

func (p *parser) filtered(x ast.Expr) (_ ast.Expr, err error) {
	switch x.(type) {
	case *ast.Call, *ast.Aggregate:
	default:
		return nil, p.expected("an operator").hint("FILTER stands behind an aggregate over rows: count(*) FILTER (WHERE …)")
	}
	p.advance()
	open := spanOf(p.advance())
	if err := p.need(lex.Where, " after FILTER ("); err != nil {
		return nil, err
	}
	out := &ast.Filtered{X: x}
	if out.Where, err = p.condition(); err == nil {
		err = p.close(")", open)
	}
	out.At = p.spanFrom(x)
	return out, err
}

// over reads OVER and a window.
func (p *parser) over(x *ast.Over) (err error) {
	p.advance()
	if p.punct("(") {
		err = p.windowInBrackets(x)
	} else {
		err = p.namedWindow(x)
	}
	x.At = p.spanSince(x.At)
	return err
}

// windowInBrackets reads "(" [ name ] [ PARTITION BY values ] [ ORDER BY orders ] [ frame ] ")".
func (p *parser) windowInBrackets(x *ast.Over) (err error) {
	defer func(inItem bool) { p.inItem = inItem }(p.inItem)
	open := spanOf(p.advance())
	if p.windowNameAhead(0) {
		err = p.namedWindow(x)
	} else if p.takeWords("PARTITION", "BY") {
		x.Partition, err = listOf((*parser).argumentValue)(p)
	}
	if err == nil && p.word == lex.Order {
		x.Order, err = p.orderBy()
	}
	if err == nil && p.rangeFrameAhead() {
		x.Range, err = p.rangeFrame()
	} else if err == nil && (p.is("ROWS") || p.is("RANGE") || p.is("GROUPS")) {
		x.Rows, err = p.frame()
	}
	if err == nil {
		err = p.close(")", open)
	}
	return err
}

// takeWords passes over some words if they all come next.
func (p *parser) takeWords(words ...string) bool {
	for i, w := range words {
		if !isWord(p.ahead(i), w) {
			return false
		}
	}
	p.back(p.at + len(words))
	return true
}

// orderBy reads ORDER BY orders.
func (p *parser) orderBy() ([]ast.OrderItem, error) {
	if !p.takeWords("ORDER", "BY") {
		return nil, p.expected("ORDER BY")
	}
	return listOf((*parser).order)(p)
}

// frame reads ROWS ( start | BETWEEN start AND end ). It is nil for the RANGE that an order has anyway.
func (p *parser) frame() (f *ast.Frame, err error) {
	at := spanOf(p.tok)
	switch {
	case p.takeWords("RANGE", "UNBOUNDED", "PRECEDING"), p.takeWords("RANGE", "BETWEEN", "UNBOUNDED", "PRECEDING", "AND", "CURRENT", "ROW"):
		return nil, nil
	case p.takeWords("RANGE", "BETWEEN", "UNBOUNDED", "PRECEDING", "AND", "UNBOUNDED", "FOLLOWING"):
		return &ast.Frame{}, nil
	case !p.takeWords("ROWS"):
		return nil, syntax(at, "a frame is counted in ROWS or by RANGE, not by %s", strings.ToUpper(p.tok.Value)).hint(rowsAreNoDays)
	}
	f, both := &ast.Frame{Following: &ast.Literal{Kind: ast.LitInt, Text: "0", At: at}}, p.take(lex.Between)
	if f.Preceding, err = p.frameEnd("PRECEDING"); err != nil || !both {
		return f, err
	}
	if err = p.need(lex.And, " and the end of the frame"); err == nil {
		f.Following, err = p.frameEnd("FOLLOWING")
	}
	return f, err
}

// frameEnd reads CURRENT ROW, or UNBOUNDED or a number before a word.
func (p *parser) frameEnd(word string) (*ast.Literal, error) {
	if n, err := p.otherFrameEnd(word); n != nil || err != nil {
		return n, err
	}
	at := spanOf(p.tok)
	switch {
	case p.takeWords("CURRENT", "ROW"):
		return &ast.Literal{Kind: ast.LitInt, Text: "0", At: at}, nil
	case p.takeWords("UNBOUNDED", word):
		return nil, nil
	case p.is("INTERVAL"), p.tok.Type == tokMeasure:
		return nil, syntax(at, "a frame by ROWS is a number of rows, not a duration").hint(rowsAreNoDays)
	case p.tok.Type != tokInt || !isWord(p.ahead(1), word):
		return nil, noFrame(at)
	}
	n, err := p.whole("a number of rows")
	p.advance()
	return n, err
}

const rowsAreNoDays = "write ROWS 6 PRECEDING for seven rows, or RANGE 6d PRECEDING for seven days"

func noFrame(at diag.Span) error {
	return syntax(at, "a frame begins and ends at a number of rows before or after the current one").hint("write ROWS BETWEEN 6 PRECEDING AND CURRENT ROW")
}

// argumentValue reads a value or a condition. The tree has brackets round a condition, written or not.
func (p *parser) argumentValue() (ast.Expr, error) {
	if p.word == lex.Not || p.clauseAhead() {
		x, err := p.condition()
		if err != nil {
			return nil, err
		}
		return bracketed(x), nil
	}
	x, err := p.sum()
	if err != nil || p.windowAhead() || !p.comparisonAhead() && p.word != lex.And && p.word != lex.Or {
		return x, err
	}
	if p.comparisonAhead() {
		x, err = p.compare(x)
	}
	if err == nil {
		x, err = p.chain(x)
	}
	if err != nil {
		return nil, err
	}
	return bracketed(x), nil
}
