package parse

import (
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/lex"
)

// modeBy reads [ BY sum ] behind the options of an aggregate.
func (p *parser) modeBy(a *ast.Aggregate) (err error) {
	if !p.is("BY") {
		return nil
	}
	if a.Fn.Name != "mode" || len(a.Options) != 1 {
		return syntax(spanOf(p.tok), "BY orders the values of mode(…), behind the number of the one that is wanted").
			hint("write mode(line.sku, 1 BY sum(amount)) for the sku with the greatest sum")
	}
	p.advance()
	if a.By, err = p.sum(); err == nil && (p.is("DESC") || p.is("ASC")) {
		return syntax(spanOf(p.tok), "BY puts the greatest first").hint("leave the word out; for the least first write BY -sum(amount)")
	}
	return err
}

// eventPropAhead tells whether a selector that is more than a name comes next: open[…], (open, click). or ANY EVENT.
func (p *parser) eventPropAhead() bool {
	switch {
	case p.word == lex.Any && p.wordAhead(1) == lex.Event:
		return true
	case p.is("ARRAY") && (p.postgres() || p.constantsAhead()):
		return false
	case p.nameHere():
		return !p.word.Reserved() && (isPunct(p.ahead(1), "[") || p.perAhead(1))
	case !p.punct("("):
		return false
	}
	defer p.back(p.at)
	return p.skipNames() && (p.punct(".") || p.punct("[") || p.perAhead(0))
}

// eventProp reads selector "." name { "." name }.
func (p *parser) eventProp() (ast.Expr, error) {
	if err := p.enter(); err != nil {
		return nil, err
	}
	defer p.leave()
	sel, err := p.selector()
	if err != nil {
		return nil, err
	}
	if !p.punct(".") {
		return nil, p.expected("a point and a property of the event").hint("a calculation takes values: %s[…].amount", shownEvent(sel))
	}
	prop, err := p.suffixes()
	return &ast.EventProp{Sel: sel, Prop: prop, At: p.spanSince(sel.At)}, err
}

// namesEvents tells whether a calculation may name a property of events outside of other aggregates, so that a window can
// belong to it.
func namesEvents(x ast.Expr) (found bool) {
	ast.Walk(x, func(x ast.Expr) bool {
		switch x := x.(type) {
		case *ast.Name:
			found = found || len(x.Parts) > 1
		case *ast.EventProp:
			found = true
		case *ast.Aggregate, *ast.Did:
			return false
		}
		return !found
	})
	return found
}

// constantsAhead tells ARRAY['a', …] from the condition of an event type that is called array.
func (p *parser) constantsAhead() bool {
	isConstant := p.ahead(2).Type == tokText || p.ahead(2).Type == tokInt
	return isPunct(p.ahead(1), "[") && (isPunct(p.ahead(3), ",") || isConstant && isPunct(p.ahead(3), "]") && !isPunct(p.ahead(4), "."))
}
