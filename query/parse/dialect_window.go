package parse

import (
	"github.com/alecthomas/participle/v2/lexer"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/lex"
	"github.com/musterdb/muster/query/phrase"
)

// Windows with a name, frames by RANGE, and frames without the current row.
//
// The tree has no names of windows. Where one is used, its definition is read in that place, as if it had been written there.

// namedWindowsHook is the clause WINDOW name AS (…), …. It checks the definitions, and keeps nothing.
type namedWindowsHook struct{}

func (h *namedWindowsHook) Parse(toks *lexer.PeekingLexer) error {
	return readIf(toks, (*parser).windowClauseAhead, h, (*parser).windowClause)
}

func (p *parser) windowClauseAhead() bool {
	return p.is("WINDOW") && p.wordAhead(2) == lex.As && isPunct(p.ahead(3), "(")
}

func (p *parser) windowClause() (h namedWindowsHook, _ error) {
	p.advance()
	defined := map[string]bool{}
	for more := true; more; more = p.takePunct(",") {
		name, err := p.ident("the name of a window")
		if err != nil {
			return h, err
		}
		if defined[name.Name] {
			return h, syntax(name.At, "the window %s is defined twice", phrase.Name(name.Name)).hint("give one of them another name")
		}
		defined[name.Name] = true
		if err := p.need(lex.As, " and the window in brackets"); err != nil {
			return h, err
		}
		if !p.punct("(") {
			return h, p.expected("( after AS").hint("write WINDOW w AS (PARTITION BY contact ORDER BY time)")
		}
		if err := p.windowInBrackets(&ast.Over{At: name.At}); err != nil {
			return h, err
		}
	}
	return h, nil
}

// windowNameAhead says whether the token after so many is the name of a window, after OVER or its bracket.
func (p *parser) windowNameAhead(n int) bool {
	t := p.ahead(n)
	if t.Type != tokIdent && t.Type != tokQuoted || wordOf(t).Reserved() {
		return false
	}
	return !isWord(t, "PARTITION") && !isWord(t, "ORDER") && !isWord(t, "ROWS") && !isWord(t, "RANGE") && !isWord(t, "GROUPS")
}

// namedWindow reads the name of a window, and gives x its definition.
func (p *parser) namedWindow(x *ast.Over) error {
	if err := p.enter(); err != nil { // a definition may name itself
		return err
	}
	defer p.leave()
	name := identOf(p.advance())
	after := p.at
	defer p.back(after)
	start := p.toOwnSelect()
	found := p.toWindow(name.Name)
	// The search counts as a repetition, so that many uses in a long statement cannot take long.
	const tokensPerNode = 100
	p.repeated += (max(p.at, after) - start) / tokensPerNode
	if !found {
		return syntax(name.At, "there is no window %s", phrase.Name(name.Name)).hint("define it after HAVING, as in WINDOW w AS (PARTITION BY contact ORDER BY time)")
	}
	if err := p.windowInBrackets(x); err != nil {
		return err
	}
	return p.repeat(x)
}

// toOwnSelect goes back to the word SELECT of the one in which the parser stands, and returns its place.
func (p *parser) toOwnSelect() int {
	closed := 0 // brackets that the parser is going back through
	for p.at > 0 && (closed > 0 || p.word != lex.Select) {
		p.back(p.at - 1)
		closed = max(0, closed-p.depthAhead(0))
	}
	return p.at
}

// toWindow goes from the beginning of a SELECT to the bracket of the window with a name, if it has one.
func (p *parser) toWindow(name string) bool {
	inClause := false
	for !p.end() && !p.punct(")") && !isSetOperator(p.tok) {
		inClause = inClause || p.windowClauseAhead()
		isDefinition := inClause && p.wordAhead(1) == lex.As && isPunct(p.ahead(2), "(")
		switch {
		case isDefinition && (p.tok.Type == tokIdent || p.tok.Type == tokQuoted) && identOf(p.tok).Name == name:
			p.back(p.at + 2)
			return true
		case p.punct("("):
			p.back(p.at + p.afterBrackets(0))
		default:
			p.advance()
		}
	}
	return false
}

// otherFrameEnd reads n PRECEDING as the end of a frame, or n FOLLOWING as its beginning, which the tree has as negative numbers. word is
// the usual one there. It returns nil if something else comes next.
func (p *parser) otherFrameEnd(word string) (*ast.Literal, error) {
	other := map[string]string{"PRECEDING": "FOLLOWING", "FOLLOWING": "PRECEDING"}[word]
	if p.tok.Type != tokInt || !isWord(p.ahead(1), other) {
		return nil, nil
	}
	n, err := p.whole("a number of rows")
	if err != nil {
		return nil, err
	}
	p.advance()
	n.Text = "-" + n.Text
	return n, nil
}

// filteredArgument returns an aggregate with FILTER as one whose argument is null in the other rows, for a window function.
func filteredArgument(x *ast.Filtered) ast.Expr {
	if c, ok := x.X.(*ast.Call); ok && len(c.Args) == 1 && (c.Fn.Name == "bool_or" || c.Fn.Name == "bool_and") {
		return &ast.Call{Fn: c.Fn, Args: []ast.Expr{&ast.Case{Whens: []ast.When{{Cond: x.Where, Then: c.Args[0]}}, At: x.At}}, At: x.At}
	}
	total, ok := x.X.(*ast.Aggregate)
	if !ok || total.Distinct || len(total.Options)+len(total.Pick) > 0 {
		return x
	}
	value := total.Argument()
	if total.Star {
		value = &ast.Literal{Kind: ast.LitInt, Text: "1", At: total.At}
	}
	if value == nil {
		return x
	}
	return &ast.Aggregate{Fn: total.Fn, Arg: &ast.Case{Whens: []ast.When{{Cond: x.Where, Then: value}}, At: x.At}, At: x.At}
}

// rangeFrameAhead says whether a frame by RANGE comes next that is none of those which frame reads.
func (p *parser) rangeFrameAhead() bool {
	if !p.is("RANGE") || isWord(p.ahead(1), "UNBOUNDED") {
		return false
	}
	const firstEnd, lastEnd = 2, 5 // in RANGE BETWEEN UNBOUNDED PRECEDING AND …
	return !isWord(p.ahead(firstEnd), "UNBOUNDED") || !isWord(p.ahead(lastEnd), "UNBOUNDED") && !isWord(p.ahead(lastEnd), "CURRENT")
}

// rangeFrame reads RANGE ( first | BETWEEN first AND last ).
func (p *parser) rangeFrame() (f *ast.RangeFrame, err error) {
	p.advance()
	both := p.take(lex.Between)
	f = &ast.RangeFrame{Last: &ast.RangeEnd{}}
	f.First, err = p.rangeEnd("PRECEDING")
	if err != nil || !both {
		return f, err
	}
	if err := p.need(lex.And, " and the end of the frame"); err != nil {
		return nil, err
	}
	f.Last, err = p.rangeEnd("FOLLOWING")
	return f, err
}

// rangeEnd reads CURRENT ROW, an offset and its direction, or UNBOUNDED before a word.
func (p *parser) rangeEnd(word string) (*ast.RangeEnd, error) {
	switch {
	case p.takeWords("UNBOUNDED", word):
		return nil, nil
	case p.takeWords("CURRENT", "ROW"):
		return &ast.RangeEnd{}, nil
	}
	offset, err := p.sum()
	if err != nil {
		return nil, err
	}
	end := &ast.RangeEnd{Offset: offset, Following: p.takeWords("FOLLOWING")}
	if !end.Following && !p.takeWords("PRECEDING") {
		return nil, p.expected("PRECEDING or FOLLOWING").hint("write RANGE BETWEEN INTERVAL '7 days' PRECEDING AND CURRENT ROW")
	}
	return end, nil
}
