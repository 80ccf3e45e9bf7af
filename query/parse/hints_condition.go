package parse

import (
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/lex"
	"github.com/musterdb/muster/query/print"
)

// What people write by mistake in comparisons, in ranks and between terms, and what to write instead.

// mixed reads the rest of a chain that mixes AND and OR, to show its two readings.
func (p *parser) mixed(left ast.Expr) error {
	at := spanOf(p.tok)
	terms, ops := flatten(left)
	for p.word == lex.And || p.word == lex.Or {
		ops = append(ops, connective(p.word))
		p.advance()
		right, err := p.term()
		if err != nil {
			return err
		}
		if terms = append(terms, right); len(terms) > maxChain {
			break
		}
	}
	const longest = 300
	return syntax(at, "AND and OR are mixed without brackets, which can be read in two ways").hint("write %s or %s",
		shorten(print.Expr(reading(terms, ops, ast.OpAnd)), longest),
		shorten(print.Expr(reading(terms, ops, ast.OpOr)), longest))
}

func connective(w lex.Word) ast.Op {
	if w == lex.And {
		return ast.OpAnd
	}
	return ast.OpOr
}

// flatten returns the terms of a chain of one connective, and the connectives between them.
func flatten(x ast.Expr) (terms []ast.Expr, ops []ast.Op) {
	for {
		b, ok := x.(*ast.Binary)
		if !ok || b.Op != ast.OpAnd && b.Op != ast.OpOr {
			break
		}
		terms, ops, x = append(terms, b.Y), append(ops, b.Op), b.X
	}
	terms = append(terms, x)
	for i, j := 0, len(terms)-1; i < j; i, j = i+1, j-1 {
		terms[i], terms[j] = terms[j], terms[i]
	}
	return terms, ops
}

// reading puts the terms that the tight connective joins into brackets.
func reading(terms []ast.Expr, ops []ast.Op, tight ast.Op) ast.Expr {
	loose := ast.OpOr + ast.OpAnd - tight
	var out ast.Expr
	for i := 0; i < len(terms); {
		group := terms[i]
		for i++; i < len(terms) && ops[i-1] == tight; i++ {
			group = &ast.Binary{Op: tight, X: group, Y: terms[i]}
		}
		if out == nil {
			out = group
			continue
		}
		out = &ast.Binary{Op: loose, X: out, Y: group}
	}
	return out
}

// checkPick refuses first(x).time WITHIN 30d as a condition: it could mean two things.
func (p *parser) checkPick(x ast.Expr) error {
	a, ok := x.(*ast.Aggregate)
	if !ok || a != p.trailing || len(a.Pick) == 0 || p.inItem {
		return nil
	}
	f := syntax(a.At, "a window directly after %s(…).%s can be read in two ways", a.Fn.Name, a.Pick[0].Name)
	bare := *a
	bare.Window = nil
	value := "(" + print.Expr(&bare) + ") " + print.Window(a.Window)
	if a.Sel != nil && len(a.Prop) == 0 && (a.Fn.Name == "first" || a.Fn.Name == "last") {
		nth := &ast.Nth{N: 1, Sel: a.Sel, Window: a.Window}
		if a.Fn.Name == "last" {
			nth.N = 0
		}
		return f.hint("write %s, or %s to compare the value", print.Expr(nth), value)
	}
	return f.hint("write %s to compare the value", value)
}

// pushWindow returns a calculation with the window put into every number of events it has, and whether
// it has any. Values such as first(x).time are left alone: a window compares them.
func pushWindow(x ast.Expr, w *ast.Window) (ast.Expr, bool) {
	switch x := x.(type) {
	case *ast.Paren:
		y, ok := pushWindow(x.X, w)
		if _, bare := y.(*ast.Binary); ok && !bare {
			return y, true
		}
		return &ast.Paren{X: y}, ok
	case *ast.Unary:
		y, ok := pushWindow(x.X, w)
		return &ast.Unary{Op: x.Op, X: y}, ok && x.Op == ast.OpNeg
	case *ast.Binary:
		if x.Op < ast.OpAdd {
			return x, false
		}
		l, lok := pushWindow(x.X, w)
		r, rok := pushWindow(x.Y, w)
		return &ast.Binary{Op: x.Op, X: l, Y: r}, lok || rok
	case *ast.Aggregate:
		if !countsEvents[x.Fn.Name] || x.Sel == nil || x.Window != nil {
			return x, false
		}
		y := *x
		y.Window = w
		return &y, true
	}
	return x, false
}

var countsEvents = map[string]bool{"count": true, "sum": true, "avg": true, "distinct": true, "days": true}

func (p *parser) chained() error {
	f := syntax(spanOf(p.tok), "comparisons do not chain")
	if p.punct("&&") {
		return f.hint("write AND between conditions; && tests whether two sets overlap")
	}
	if p.joins {
		return f.hint("|| joins texts; between conditions write OR")
	}
	if p.tok.Type == tokPunct {
		return f.hint("write a < b AND b < c, or put one comparison into brackets")
	}
	return f.hint("put one of them into brackets or join them with AND")
}

// notNegatable reports what follows a value and NOT in place of a test.
func (p *parser) notNegatable() error {
	f := p.expected("IN, BETWEEN, LIKE, ILIKE, MATCHES, STARTS WITH, ENDS WITH or CONTAINS after NOT")
	switch p.word {
	case lex.Null:
		return f.hint("write IS NOT NULL")
	case lex.Has:
		return f.hint("write NOT x HAS …, or x HAS NONE (…)")
	}
	return f
}

// noUpperEnd reports what stands behind the lower end of BETWEEN in place of AND.
func (p *parser) noUpperEnd(lo ast.Expr) error {
	f := p.expected("AND and the upper end of BETWEEN").suggest("AND")
	if hint := strangerHint(p); hint != "" {
		return f.or(hint)
	}
	return f.or("write BETWEEN " + shorten(print.Expr(lo), maxShown) + " AND …; both ends belong to it")
}

// noList reports what stands after IN in place of a list. IN is the token before.
func (p *parser) noList(x ast.Expr, not bool) error {
	f := p.expected("a list in brackets after IN")
	switch next := p.ahead(1); {
	case p.word == lex.Top || p.word == lex.Bottom:
		return syntax(x.Span().To(spanOf(p.tok)), "%s is asked of the contact, not of a value", p.word).
			hint("write %s", p.topMeant(x))
	case p.word == lex.Time && isWord(next, "ZONE"):
		return f.hint("IN TIME ZONE stands directly after a window: DURING TODAY IN TIME ZONE 'Europe/Paris'")
	case p.nameHere() && !not && !p.word.Reserved():
		name := shorten(p.tok.Value, maxShown)
		if l, ok := ast.Bare(x).(*ast.Literal); ok && l.Kind == ast.LitText {
			return f.hint("a set stands first: %s HAS %s", name, shorten(print.Expr(l), maxShown))
		}
		return f.hint("write IN ('a', 'b'), or IN LIST %s if that is a list", name)
	}
	return f.hint("write IN ('a', 'b')")
}

// valueInSegment reports x IN SEGMENT: segments hold contacts, not values. IN is the token before.
func (p *parser) valueInSegment(x ast.Expr, not bool) error {
	form := "IN SEGMENT name"
	if p.word == lex.Any {
		form = "IN ANY SEGMENT (a, b)"
	} else if n := p.ahead(1); n.Type == tokIdent || n.Type == tokQuoted {
		form = "IN SEGMENT " + shorten(n.Value, maxShown)
	}
	if not {
		form = "NOT " + form
	}
	f := syntax(x.Span().To(spanOf(p.tok)), "a segment is asked of the contact, not of a value")
	if n, ok := x.(*ast.Name); ok && len(n.Parts) == 1 && n.Parts[0].Name == "contact" {
		return f.hint("write contact IN (%s); in a condition over contacts write %[1]s", form)
	}
	return f.hint("write %s", form)
}

// topMeant returns IN TOP … BY x for x IN TOP …, TOP being the next token.
func (p *parser) topMeant(x ast.Expr) string {
	n := "…"
	if t := p.ahead(1); t.Type == tokInt || t.Type == tokDecimal {
		n = shorten(t.Value, maxShown)
	}
	if p.wordAhead(2) == lex.Percent {
		n += " PERCENT"
	}
	return "IN " + p.word.String() + " " + n + " BY " + shorten(print.Expr(x), maxShown)
}

// noRankSize reports what follows TOP or BOTTOM in place of a number.
func (p *parser) noRankSize() error {
	f := p.expected("a number after TOP or BOTTOM")
	if p.punct("-") || p.is("BY") {
		return f.hint("say how many, as in IN TOP 1000 BY … or IN TOP 5 PERCENT BY …")
	}
	return f.hint("say how many, as in IN TOP 5 PERCENT BY …")
}

// noBy reports what stands where BY should.
func (p *parser) noBy(x *ast.InTop) error {
	f := p.expected("BY and what the contacts are ranked by")
	if !x.Percent && p.tok.Type == tokIdent {
		f = f.suggest("BY", "PERCENT")
	}
	part := "IN " + map[bool]string{true: "BOTTOM ", false: "TOP "}[x.Bottom] + shorten(x.N.Text, maxShown)
	if x.Percent {
		part += " PERCENT"
	}
	switch {
	case f.err.Hint != "":
		return f
	case p.word == lex.Among:
		return f.hint("AMONG stands behind BY and its value: %s BY … AMONG …", part)
	}
	by := p.valueMeant()
	switch {
	case p.is("BY"):
		return f.hint("BY and a value follow the number: %s BY …; the contacts that are ranked stand behind it, AMONG …", part)
	case !x.Percent:
		return f.hint("write %s BY %s, or %[1]s PERCENT BY %[2]s", part, by)
	}
	return f.hint("write %s BY %s", part, by)
}

// valueMeant reads the value that stands where BY should, behind OF or by itself, for a hint.
func (p *parser) valueMeant() string {
	p.take(lex.Of)
	by, err := p.sum()
	if err != nil {
		return "…"
	}
	return shorten(print.Expr(by), maxHint)
}
