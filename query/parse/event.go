package parse

import (
	"strings"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/formula"
	"github.com/musterdb/muster/query/lex"
	"github.com/musterdb/muster/query/print"
	"github.com/musterdb/muster/storage/schema"
)

// aggregates are the functions whose argument is a selector or a name.
var aggregates = map[string]bool{
	"count": true, "sum": true, "avg": true, "min": true, "max": true, "distinct": true, "days": true,
	"first": true, "last": true, "recency": true, "mode": true, "share": true, "median": true, "largest": true,
	"smallest": true, "gap": true, "values": true,
}

// aggregate reads what follows the function's name; see ast.Aggregate.
func (p *parser) aggregate(fn ast.Ident) (ast.Expr, error) {
	a := &ast.Aggregate{Fn: fn, At: fn.At}
	open := spanOf(p.advance())
	if err := p.argument(a); err != nil {
		return nil, err
	}
	if err := p.options(a); err != nil {
		return nil, err
	}
	if err := p.close(")", open); err != nil {
		return nil, err
	}
	var err error
	if a.Pick, err = p.suffixes(); err != nil {
		return nil, err
	}
	err = p.windowAfter(a)
	a.At = p.spanSince(fn.At)
	if err == nil && countsPairs(a) {
		return ofRow(a), nil
	}
	return a, err
}

// countsPairs tells count(DISTINCT (a, b)) from count(DISTINCT (open, click).campaign).
func countsPairs(a *ast.Aggregate) bool {
	return a.Distinct && a.Fn.Name == "count" && a.Sel != nil && len(a.Sel.Events) > 1 &&
		a.Sel.Filter == nil && a.Sel.Per == nil && a.Window == nil && len(a.Prop)+len(a.Options)+len(a.Pick) == 0
}

// options reads { , option } before the closing bracket.
func (p *parser) options(a *ast.Aggregate) error {
	for p.takePunct(",") {
		x, err := p.sum()
		if err != nil {
			return err
		}
		if n, ok := x.(*ast.Name); ok && a.Fn.Name == "mode" && len(n.Parts) == 1 && strings.EqualFold(n.Parts[0].Name, strict) {
			n.Parts[0].Name = strict
		}
		if a.Options = append(a.Options, x); len(a.Options) > schema.MaxListValues {
			return tooManyValues(x.Span())
		}
	}
	return p.modeBy(a)
}

// strict is the option of mode by which a tie is null.
const strict = "STRICT"

// windowAfter reads a window after the brackets.
func (p *parser) windowAfter(a *ast.Aggregate) error {
	if !p.windowAhead() {
		return nil
	}
	at := spanOf(p.tok)
	w, err := p.window()
	switch {
	case err != nil:
		return err
	case a.Window != nil:
		return syntax(at, "this aggregate has a window inside its brackets already").hint("write one window only")
	case a.Sel == nil && !namesEvents(a.Arg):
		f := syntax(w.At, "a window belongs to an aggregate over events, not to a calculation")
		if y, ok := pushWindow(a.Arg, w); ok && a.Arg != nil {
			f = f.hint("write %s(%s)", a.Fn.Name, shorten(print.Expr(y), maxHint))
		}
		return f
	}
	a.Window, p.trailing = w, a
	return nil
}

// argument reads * | [ DISTINCT ] ( selector [ . name ] [ window ] | sum ).
func (p *parser) argument(a *ast.Aggregate) error {
	if p.punct("*") {
		p.advance()
		a.Star = true
		return nil
	}
	if a.Fn.Name == "count" {
		table := p.tableStar()
		if table != nil {
			*a = *a.WithArgument(&ast.Name{Parts: append(table, ast.Ident{Name: ast.WholeRow, At: spanOf(p.prev())})})
			return nil
		}
	}
	if p.word == lex.Distinct && startsOperand(p.ahead(1)) && (a.Fn.Name == "count" || !isPunct(p.ahead(1), "(")) {
		p.advance()
		a.Distinct = true
	}
	p.inArgument++
	err := p.aggregated(a)
	if p.inArgument--; err == nil && p.windowAhead() && (a.Sel != nil || namesEvents(a.Arg)) {
		a.Window, err = p.window()
	}
	return err
}

// aggregated reads selector { . name } or a calculation, which may begin with these.
func (p *parser) aggregated(a *ast.Aggregate) (err error) {
	if !p.selectorAhead() {
		a.Arg, err = p.aggregatedValue(a)
		return err
	}
	if a.Sel, err = p.selector(); err != nil {
		return err
	}
	if a.Prop, err = p.suffixes(); err != nil {
		return err
	}
	if _, power := p.operator(); power > 0 && len(a.Prop) > 0 {
		first := &ast.EventProp{Sel: a.Sel, Prop: a.Prop, At: p.spanSince(a.Sel.At)}
		a.Sel, a.Prop = nil, nil
		a.Arg, err = p.infixAfter(first, powerJoin)
	}
	return err
}

// aggregatedValue reads an argument that is no selector. That of count(DISTINCT …) may be a row of values.
func (p *parser) aggregatedValue(a *ast.Aggregate) (ast.Expr, error) {
	if !a.Distinct || a.Fn.Name != "count" || !p.termListAhead() || !isPunct(p.ahead(p.afterBrackets(0)), ")") {
		return p.argumentValue()
	}
	open := spanOf(p.tok)
	values, err := p.valuesOr((*parser).argumentValue, (*parser).argumentValue)
	return callAt(formula.Row, values, p.spanSince(open)), err
}

// selectorAhead tells whether the argument is a selector: names, then what can follow a selector. It
// looks at names only, so that nothing is read twice but them.
func (p *parser) selectorAhead() bool {
	at := p.at
	defer p.back(at)
	if p.word == lex.Any && p.wordAhead(1) == lex.Event {
		return true
	}
	if p.punct("(") {
		return p.skipNames() && p.selectorEnd()
	}
	if !p.nameHere() || p.word.Reserved() && !p.word.Soft() {
		return false
	}
	p.advance()
	for p.punct(".") {
		p.advance()
		if !p.nameHere() {
			return false
		}
		p.advance()
	}
	return p.selectorEnd()
}

func (p *parser) nameHere() bool { return p.tok.Type == tokIdent || p.tok.Type == tokQuoted }

// selectorEnd tells whether the next token can follow the names of a selector.
func (p *parser) selectorEnd() bool {
	return p.punct(")") || p.punct("[") || p.punct(",") || p.punct(".") || p.end() || p.windowAhead() || p.perAhead(0)
}

// skipNames passes over ( name { , name } ) if it comes next.
func (p *parser) skipNames() bool {
	p.advance()
	for p.nameHere() {
		p.advance()
		if !p.takePunct(",") {
			break
		}
	}
	return p.takePunct(")")
}

// firstBrackets turns first(x) WITHIN 30d, which the loop has read as an aggregate, into FIRST x WITHIN
// 30d: the brackets were those of the selector. It returns nil if it is something else.
func (p *parser) firstBrackets(x ast.Expr) ast.Expr {
	a, ok := x.(*ast.Aggregate)
	if !ok || a != p.trailing || len(a.Pick) > 0 || a.Sel == nil || len(a.Prop) > 0 || a.Fn.Name != "first" && a.Fn.Name != "last" {
		return nil
	}
	for _, o := range a.Options {
		n, ok := o.(*ast.Name)
		if !ok || len(n.Parts) > 1 || a.Sel.Filter != nil || a.Sel.Per != nil || a.Sel.Any {
			return nil
		}
		a.Sel.Events = append(a.Sel.Events, n.Parts[0])
	}
	n := &ast.Nth{Sel: a.Sel, Window: a.Window, At: a.At}
	if a.Fn.Name == "first" {
		n.N = 1
	}
	return n
}
