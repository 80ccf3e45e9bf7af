package parse

import (
	"strings"

	"github.com/alecthomas/participle/v2/lexer"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/lex"
)

// The binding powers of the operators between values. Comparisons, NOT, AND and OR bind more loosely
// and are read by condition; the unary minus and .name bind more tightly and are read by factor.
const (
	powerJoin  = 1 // of ||
	powerSum   = 2
	powerTerm  = 3
	powerRaise = 4 // of ^
)

// operator returns the arithmetic operator that the next token is, and its power, or 0.
func (p *parser) operator() (ast.Op, int) {
	if p.tok.Type != tokPunct {
		return 0, 0
	}
	switch p.tok.Value {
	case "+":
		return ast.OpAdd, powerSum
	case "-":
		return ast.OpSub, powerSum
	case "*":
		return ast.OpMul, powerTerm
	case "/":
		return ast.OpDiv, powerTerm
	case "%":
		return remainder, powerTerm
	case "^":
		return raises, powerRaise
	case "||":
		return joins, powerJoin
	}
	return 0, 0
}

// joins is || here; in the tree it is a call of textcat, so that it is printed and means the same.
const joins ast.Op = 255

// remainder is % here; in the tree it is a call of mod.
const remainder ast.Op = 254

// raises is ^ here; in the tree it is a call of power.
const raises ast.Op = 253

// concatenation returns x || y, and x || y || z as one call.
func concatenation(x, y ast.Expr, at diag.Span) ast.Expr {
	c := &ast.Call{Fn: ast.Ident{Name: "textcat", At: at}, At: x.Span().To(y.Span())}
	if before, ok := x.(*ast.Call); ok && before.Fn.Name == c.Fn.Name {
		c.Args = before.Args // which is dropped, so a chain grows in place
	} else {
		c.Args = []ast.Expr{x}
	}
	c.Args = append(c.Args, y)
	return c
}

// sum reads a value: factors joined by + - * / ||.
func (p *parser) sum() (ast.Expr, error) {
	outer := p.links
	p.links = 0
	x, err := p.infix(powerJoin)
	p.links = max(p.links, outer)
	return x, err
}

// infix is the Pratt loop: it reads operators that bind at least as tightly as min.
func (p *parser) infix(min int) (ast.Expr, error) {
	left, err := p.operand()
	if err != nil {
		return nil, err
	}
	return p.infixAfter(left, min)
}

// infixAfter is infix behind its first operand.
func (p *parser) infixAfter(left ast.Expr, min int) (ast.Expr, error) {
	for {
		op, power := p.operator()
		if power == 0 || power < min {
			return left, nil
		}
		if op == remainder && (!startsOperand(p.ahead(1)) || isWord(p.ahead(1), "BY")) {
			return nil, syntax(spanOf(p.tok), "%% is the remainder of a division, and stands between two numbers").
				hint("write %s PERCENT", shorten(p.prev().Value, maxShown))
		}
		before := p.links
		p.links = 0
		at := spanOf(p.advance())
		right, err := p.infix(power + 1)
		if err != nil {
			return nil, err
		}
		if err := p.link(before, at); err != nil {
			return nil, err
		}
		if op == joins && (isJSONB(left) || isJSONB(right)) {
			return nil, syntax(at, "JSON is a text here, so || would not merge it").hint("write the whole new value")
		}
		if op == joins {
			p.joins = true
			left = concatenation(left, right, at)
			continue
		}
		if op == remainder || op == raises {
			name := "mod"
			if op == raises {
				name = "power"
			}
			left = &ast.Call{Fn: ast.Ident{Name: name, At: at}, Args: []ast.Expr{left, right}, At: p.spanFrom(left)}
			continue
		}
		left = withSign(&ast.Binary{Op: op, X: left, Y: right, OpAt: at})
	}
}

// factor reads one operand.
func (p *parser) factor() (ast.Expr, error) {
	if p.inArgument > 0 && p.eventPropAhead() {
		return p.eventProp()
	}
	p.skipCatalogSchema()
	switch p.tok.Type {
	case tokInt, tokDecimal, tokFloat:
		return p.number()
	case tokMeasure:
		return p.duration("a value")
	case tokText:
		t := p.advance()
		return &ast.Literal{Kind: ast.LitText, Text: lex.Unquote(t.Value), At: spanOf(t)}, nil
	case tokParam:
		t := p.advance()
		return &ast.Param{Name: t.Value[1:], At: spanOf(t)}, nil
	case tokQuoted:
		if p.postgres() && isPunct(p.ahead(1), "(") { // in TRACK, the properties may follow a name
			return p.function()
		}
		return p.fullName()
	case tokIdent:
		return p.wordFactor()
	case tokPunct:
		return p.punctFactor()
	}
	return nil, p.noOperand()
}

// punctFactor reads -x and (condition).
func (p *parser) punctFactor() (ast.Expr, error) {
	open := spanOf(p.tok)
	switch p.tok.Value {
	case "-":
		return p.negative(open)
	case "+":
		// As -(-x) it keeps the type of x, and takes only numbers and intervals.
		x, err := p.negative(open)
		return &ast.Unary{Op: ast.OpNeg, X: x, At: open}, err
	case "(":
		if p.queryAhead(0) {
			return p.subquery()
		}
		p.advance()
		x, err := p.condition()
		if err != nil {
			return nil, err
		}
		if p.punct(",") {
			return p.rowComparison(x, open)
		}
		if err := p.close(")", open); err != nil {
			return nil, err
		}
		inBrackets := &ast.Paren{X: x, At: p.spanSince(open)}
		if p.punct("[") && arrayAggregate(x) != nil {
			return p.arrayElement(inBrackets)
		}
		return inBrackets, nil
	}
	return nil, p.noOperand()
}

func (p *parser) negative(at diag.Span) (ast.Expr, error) {
	if err := p.enter(); err != nil {
		return nil, err
	}
	defer p.leave()
	p.advance()
	read := (*parser).factor
	if p.postgres() { // :: binds more tightly
		read = (*parser).operand
	}
	x, err := read(p)
	if err != nil {
		return nil, err
	}
	return &ast.Unary{Op: ast.OpNeg, X: x, At: at}, nil
}

// noOperand reports that a value should stand here.
func (p *parser) noOperand() error {
	f := p.expected(p.operandAfter())
	switch {
	case p.word == lex.Select:
		return noSubselectHere(spanOf(p.tok))
	case p.word == lex.Not, p.word == lex.Did, p.word == lex.Never:
		return f.hint("put the condition into brackets: (%s …)", p.word)
	case p.punct("*"):
		return f.hint("* stands in count(*) and alone in a select list")
	case p.punct(")") && isPunct(p.passed(1), "(") && isWord(p.passed(2), "COUNT"):
		return f.hint("write count(*) for the rows, or count(x) for what is counted")
	case p.punct(")") && isWord(p.passed(2), "MODE"):
		return f.hint("write mode() WITHIN GROUP (ORDER BY x) for rows, or mode(purchase.category) for a contact's events")
	case p.word == lex.In && isWord(p.ahead(1), "WATERFALL"):
		return f.hint("each part of a waterfall is a segment: IN SEGMENT rfm.champion")
	case p.punct(")"):
		return f.hint("something is missing before the bracket")
	case p.word == lex.In:
		return f.hint("a value stands before IN, as in country IN ('PL', 'DE'); a segment is asked by IN SEGMENT name")
	case p.word.Reserved():
		return f.hint(`something is missing before %s; a name that is spelt so is written "%s"`, p.word, p.tok.Value)
	}
	return f
}

// operandAfter says what should stand here, by the token before it.
func (p *parser) operandAfter() string {
	t := p.prev()
	switch {
	case t == nil:
		return "a condition or a value"
	case isPunct(t, "(") || isPunct(t, "[") || isPunct(t, ","):
		return "a condition or a value"
	case t.Type == tokPunct:
		return "a value after " + t.Value
	}
	return "a condition or a value after " + describe(t)
}

// number reads a number, a percentage or a duration of two words.
func (p *parser) number() (ast.Expr, error) {
	if next := p.ahead(1); next.Type == tokIdent {
		if wordOf(next) == lex.Percent {
			t := p.advance()
			p.advance()
			return &ast.Literal{Kind: ast.LitPercent, Text: t.Value, At: p.spanSince(spanOf(t))}, nil
		}
		if unitNamed(next.Value) != "" {
			return p.duration("a value")
		}
	}
	t := p.advance()
	digits := t.Value
	if digits[0] == '.' {
		digits = "0" + digits
	}
	return &ast.Literal{Kind: numberKinds[t.Type], Text: digits, At: spanOf(t)}, nil
}

var numberKinds = map[lexer.TokenType]ast.LitKind{
	tokInt: ast.LitInt, tokDecimal: ast.LitDecimal, tokFloat: ast.LitFloat,
}

// wordFactor reads an operand that begins with a word.
func (p *parser) wordFactor() (ast.Expr, error) {
	switch p.word {
	case lex.Null:
		return p.constant(ast.LitNull), nil
	case lex.True, lex.False:
		return p.constant(ast.LitBool), nil
	case lex.Case:
		return p.caseOf()
	}
	if p.is("EXISTS") && p.queryAhead(1) {
		return p.exists()
	}
	if p.word.Reserved() && !p.softName() {
		return nil, p.noOperand()
	}
	if x, err := p.typedText(); x != nil || err != nil {
		return x, err
	}
	switch next := p.ahead(1); {
	case isPunct(next, "(") && !p.word.Reserved():
		return p.function()
	case p.is("COUNT") && wordOf(next) == lex.Of:
		return build[countOfSameRule, ast.Expr](p)
	}
	return p.fullName()
}

// softName tells whether a word that begins a clause is a name here: nothing that could begin an
// operand follows, as it would after the keyword.
func (p *parser) softName() bool {
	next := p.ahead(1)
	return p.word.Soft() && (!startsOperand(next) || isPunct(next, "-") || p.followsValue(1))
}

// followsValue tells whether the token n ahead is a word that could be a name, but is a keyword after a value.
func (p *parser) followsValue(n int) bool {
	t := p.ahead(n)
	if wordOf(t) == lex.With {
		// Options open with a bracket, and no name of an attribute or an event is followed by one.
		return isPunct(p.ahead(n+1), "(")
	}
	return wordOf(t) == lex.Among || isWord(t, "DESC") || isWord(t, "ASC") || isWord(t, "REFRESH")
}

func (p *parser) constant(kind ast.LitKind) ast.Expr {
	text := ""
	if kind == ast.LitBool {
		text = p.word.String()
	}
	return &ast.Literal{Kind: kind, Text: text, At: spanOf(p.advance())}
}

// fullName reads name { "." name }.
func (p *parser) fullName() (ast.Expr, error) {
	first := identOf(p.advance())
	rest, err := p.suffixes()
	if err != nil {
		return nil, err
	}
	if p.punct("[") && len(rest) == 0 && p.columnAhead() {
		return p.lookupValue(first)
	}
	if p.punct("[") {
		return nil, p.expected("an operator").
			hint("events stand after DID or inside count(…), sum(…) and the like: DID %s[…]", first.Name)
	}
	return p.withAsOf(&ast.Name{Parts: append([]ast.Ident{first}, rest...)})
}

// function reads name "(" …, whatever the function is.
func (p *parser) function() (ast.Expr, error) {
	if err := p.enter(); err != nil {
		return nil, err
	}
	defer p.leave()
	if p.word == lex.TryCast || p.is("CAST") {
		return p.cast()
	}
	fn := identOf(p.tok)
	fn.Name = strings.ToLower(fn.Name)
	if err := p.strangeFunction(fn); err != nil {
		return nil, err
	}
	written := fn.Name
	if other := postgresNames[written]; other != "" && p.postgres() {
		fn.Name = other
	} else if other := otherNames[written]; other != "" {
		fn.Name = other
	}
	p.advance()
	x, err := p.arguments(fn)
	if err != nil {
		return nil, err
	}
	x, err = p.behindFunction(x)
	if err == nil {
		p.noteFunction(x, written)
		err = p.chooseDirection(x)
	}
	return x, err
}

// arguments reads the brackets behind the name of a function.
func (p *parser) arguments(fn ast.Ident) (ast.Expr, error) {
	switch {
	case fn.Name == "extract":
		return p.extract(fn)
	case fn.Name == "mode" && isPunct(p.ahead(1), ")") && p.wordAhead(2) == lex.Within: // of rows, and read below
	case aggregates[fn.Name]:
		return p.aggregate(fn)
	case fn.Name == "string_agg", fn.Name == "array_agg":
		return p.orderedCall(fn)
	case fn.Name == "ntile" && (isPunct(p.ahead(2), ",") || !isWord(p.ahead(3), "OVER")):
		return p.ntile(fn)
	case fn.Name == ast.InPostgreSQL:
		return p.inPostgreSQL(fn)
	case fn.Name == "population":
		return p.population(fn)
	case fn.Name == "trim":
		if x, err := p.trimmed(fn); x != nil {
			return x, err
		}
	}
	c, err := p.wordedCall(fn)
	switch {
	case err != nil:
		return nil, err
	case p.word == lex.Within && p.wordAhead(1) == lex.Group:
		return p.withinGroup(c)
	case p.postgres() && (c.Fn.Name == "position" || fn.Name == "position"):
		c.Fn.Name = "strpos"
	}
	return p.canonical(c)
}

// call reads ( [ value { , value } ] ).
func (p *parser) call(fn ast.Ident) (*ast.Call, error) {
	out := &ast.Call{Fn: fn}
	if isPunct(p.ahead(1), ")") {
		p.advance()
		p.advance()
		out.At = p.spanSince(fn.At)
		return out, nil
	}
	if fn.Name == ast.MakeInterval {
		args, err := p.intervalArguments()
		return &ast.Call{Fn: fn, Args: args, At: p.spanSince(fn.At)}, err
	}
	args, err := p.valuesOr((*parser).argumentValue, (*parser).argumentValue)
	if err != nil {
		return nil, err
	}
	out.Args, out.At = args, p.spanSince(fn.At)
	return out, nil
}

// caseOf reads CASE [ sum ] { WHEN condition THEN sum } [ ELSE sum ] END.
func (p *parser) caseOf() (ast.Expr, error) {
	if err := p.enter(); err != nil {
		return nil, err
	}
	defer p.leave()
	out := &ast.Case{At: spanOf(p.advance())}
	var subject ast.Expr
	if p.word != lex.When && startsOperand(p.tok) {
		var err error
		if subject, err = p.sum(); err != nil {
			return nil, err
		}
	}
	if p.word != lex.When {
		return nil, p.expected("WHEN after CASE").hint("write CASE WHEN x = 1 THEN … END")
	}
	for p.take(lex.When) {
		w, err := p.when()
		if subject != nil && err == nil {
			w.Cond, err = &ast.Binary{Op: ast.OpEq, X: subject, Y: bracketed(w.Cond), OpAt: w.Cond.Span()}, p.repeat(subject)
		}
		if err != nil {
			return nil, err
		}
		out.Whens = append(out.Whens, w)
	}
	if p.take(lex.Else) {
		x, err := p.argumentValue()
		if err != nil {
			return nil, err
		}
		out.Else = x
	}
	if !p.take(lex.End) {
		return nil, p.expected("WHEN, ELSE or END of the CASE").suggest("WHEN", "ELSE", "END")
	}
	out.At = p.spanSince(out.At)
	return out, nil
}

func (p *parser) when() (w ast.When, err error) {
	if w.Cond, err = p.condition(); err != nil {
		return w, err
	}
	if err = p.need(lex.Then, " after the condition of WHEN"); err != nil {
		return w, err
	}
	w.Then, err = p.argumentValue()
	return w, err
}
