package parse

import (
	"strconv"
	"strings"

	"github.com/alecthomas/participle/v2/lexer"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/lex"
	"github.com/musterdb/muster/storage/schema"
)

// cast reads ( CAST | TRY_CAST ) "(" value AS type ")".
func (p *parser) cast() (ast.Expr, error) {
	out := &ast.TryCast{Strict: p.is("CAST"), At: spanOf(p.advance())}
	open := spanOf(p.advance())
	var err error
	if out.X, err = p.argumentValue(); err != nil {
		return nil, err
	}
	if err := p.need(lex.As, " and a type"); err != nil {
		return nil, err
	}
	x, err := p.castTo(out)
	if err == nil {
		err = p.close(")", open)
	}
	out.At = p.spanSince(out.At)
	return x, err
}

// operand reads a factor and what binds to it from behind: { "::" type } [ COLLATE name ].
func (p *parser) operand() (ast.Expr, error) {
	x, err := p.factor()
	defer func(depth int) { p.depth = depth }(p.depth)
	for err == nil && p.takePunct("::") {
		if err = p.enter(); err == nil { // it is written with brackets
			cast := &ast.TryCast{Strict: true, X: x, At: x.Span()}
			x, err = p.castTo(cast)
			cast.At = p.spanSince(cast.At)
		}
	}
	if err == nil && p.is("COLLATE") {
		p.bytewise()
	}
	for err == nil && p.is("AT") && isWord(p.ahead(1), "TIME") && isWord(p.ahead(2), "ZONE") {
		err = p.enter()
		if err == nil {
			x, err = p.atTimeZone(x)
		}
	}
	return x, err
}

// bytewise passes over COLLATE if it names the one order that texts have.
func (p *parser) bytewise() {
	n := 1
	if isWord(p.ahead(1), "pg_catalog") && isPunct(p.ahead(2), ".") {
		n = 3
	}
	if name := strings.Trim(p.ahead(n).Value, `"`); name == "C" || name == "POSIX" || name == "default" {
		p.back(p.at + n + 1)
	}
}

// sqlTypes are the names that other databases have for types.
var sqlTypes = map[string]string{
	"VARCHAR": "TEXT", "STRING": "TEXT", "CHARACTER VARYING": "TEXT", "NUMERIC": "DECIMAL", "INTEGER": "INT", "BIGINT": "INT", "SMALLINT": "INT",
	"INT2": "INT", "INT4": "INT", "INT8": "INT", "INT64": "INT", "REAL": "FLOAT", "DOUBLE": "FLOAT", "DOUBLE PRECISION": "FLOAT", "FLOAT4": "FLOAT",
	"FLOAT8": "FLOAT", "FLOAT64": "FLOAT", "BOOLEAN": "BOOL", "DATETIME": "TIMESTAMP", "TIMESTAMPTZ": "TIMESTAMP",
}

// castTo reads the type of a cast, also under the names of other databases, and returns the cast. A text as INTERVAL is a duration.
func (p *parser) castTo(x *ast.TryCast) (_ ast.Expr, err error) {
	if x.Strict && p.postgres() {
		return p.postgresCast(x)
	}
	if l := literalOf(x.X, ast.LitText); l != nil && p.is("INTERVAL") {
		p.advance()
		return p.intervalOfCaller(l.Text, p.spanSince(l.At))
	}
	t, tokens := p.postgresTypeAhead()
	isArray := tokens > 0 && isPunct(p.ahead(tokens), "[")
	if x.Strict && (ast.IsBorrowedType(t.tree) || isArray) {
		return p.postgresCast(x)
	}
	if p.is("TIME") || p.is("INTERVAL") {
		return nil, syntax(spanOf(p.tok), "there is no cast to %s", strings.ToUpper(p.tok.Value)).
			hint("the time of day is hour(x), or x - date_trunc('day', x); so many days are n * 1d")
	}
	first := strings.ToUpper(p.tok.Value)
	name := sqlTypes[first+" "+strings.ToUpper(p.ahead(1).Value)]
	x.Type.At = spanOf(p.tok)
	if name != "" {
		p.advance()
	} else if name = sqlTypes[first]; name == "" {
		x.Type, err = p.typeName()
		anyPrecision(&x.Type)
		if (p.is("WITH") || p.is("WITHOUT")) && isWord(p.ahead(1), "TIME") && isWord(p.ahead(2), "ZONE") && first == "TIMESTAMP" {
			if p.is("WITH") {
				x.Type.At.End = x.Type.At.Start + ast.InstantMark
			}
			p.back(p.at + 3)
		}
		return x, err
	}
	p.advance()
	x.Type.Name = name
	err = p.typeArguments(&x.Type)
	switch {
	case name == "TEXT" && len(x.Type.Args) == 1 && err == nil: // which cuts the text
		x.Type.Name = ast.TypeVarchar
	case name == "DECIMAL" && len(x.Type.Args) == 1: // NUMERIC(10) counts digits, where DECIMAL(10) counts decimals
		x.Type.Args[0] = 0
	}
	anyPrecision(&x.Type)
	return x, err
}

// anyPrecision leaves the decimals of DECIMAL(38, 2): a value that has too many digits does not fit, whatever is asked for.
func anyPrecision(t *ast.TypeName) {
	if t.Name == "DECIMAL" && len(t.Args) == 2 && t.Args[0] != schema.MaxScale {
		t.Args = t.Args[1:]
	}
}

// typedText reads DATE '2026-04-01', TIMESTAMP [WITH TIME ZONE] '…' or ARRAY[…]; nil if something else comes next.
func (p *parser) typedText() (ast.Expr, error) {
	if p.postgres() {
		if x, err := p.postgresConstant(); x != nil || err != nil {
			return x, err
		}
	}
	n := 1
	if p.is("TIMESTAMP") && isWord(p.ahead(2), "TIME") && isWord(p.ahead(3), "ZONE") {
		n = 4
	}
	switch text := p.ahead(n); {
	case p.is("ARRAY") && isPunct(text, "["):
		return p.array()
	case p.intervalAhead():
		return p.interval()
	case text.Type == tokText && (p.is("DATE") || p.is("TIMESTAMP") || p.is("TIMESTAMPTZ")):
		t := ast.TypeName{Name: strings.TrimSuffix(strings.ToUpper(p.tok.Value), "TZ"), At: spanOf(p.tok)}
		if isWord(p.ahead(1), "WITH") {
			t.At.End = t.At.Start + ast.InstantMark
		}
		p.back(p.at + n)
		x, err := p.factor()
		return &ast.TryCast{Strict: true, X: x, Type: t, At: p.spanSince(t.At)}, err
	}
	return nil, nil
}

// array reads ARRAY "[" values "]" as a SET.
func (p *parser) array() (ast.Expr, error) {
	if err := p.enter(); err != nil {
		return nil, err
	}
	defer p.leave()
	x := &ast.Call{Fn: ast.Ident{Name: "set", At: spanOf(p.advance())}}
	open := spanOf(p.advance())
	for more := !p.punct("]"); more; more = p.takePunct(",") {
		v, err := p.sum()
		if err != nil {
			return nil, err
		}
		if x.Args = append(x.Args, v); len(x.Args) > schema.MaxListValues {
			return nil, tooManyValues(v.Span())
		}
	}
	err := p.close("]", open)
	x.At = p.spanSince(x.Fn.At)
	if p.postgres() {
		x.Fn.Name = "array" // which has an order, and so is no SET
	}
	return x, err
}

func (p *parser) intervalAhead() bool {
	next := p.ahead(1)
	return p.is("INTERVAL") && (next.Type == tokText || next.Type == tokInt && unitNamed(p.ahead(2).Value) != "")
}

// unquotedIfText returns the value of a token that is a text, and the spelling of any other.
func unquotedIfText(t *lexer.Token) string {
	if t.Type == tokText {
		return lex.Unquote(t.Value)
	}
	return t.Value
}

// interval reads INTERVAL '30 days', INTERVAL '30' DAY or INTERVAL 30 DAY.
func (p *parser) interval() (ast.Expr, error) {
	start := spanOf(p.advance())
	text := unquotedIfText(p.advance())
	if _, err := strconv.ParseFloat(text, 64); err == nil && p.tok.Type == tokIdent && unitNamed(p.tok.Value) != "" {
		text += " " + p.advance().Value
	}
	return p.intervalOfCaller(text, p.spanSince(start))
}

// intervalOfCaller is intervalOf. A caller in the dialect postgresql may also write an interval that only PostgreSQL has, such as
// '1 month 2 days'. It stays a cast, so that a definition that has it can be converted.
func (p *parser) intervalOfCaller(text string, at diag.Span) (ast.Expr, error) {
	x, err := intervalOf(text, at)
	if err == nil || p.buffer.source.asked != ast.PostgreSQL {
		return x, err
	}
	written := &ast.Literal{Kind: ast.LitText, Text: text, At: at}
	return &ast.TryCast{Strict: true, X: written, Type: ast.TypeName{Name: ast.TypeInterval, At: at}, At: at}, nil
}

// intervalOf returns the duration of a text of numbers and units, with a minus before it if it is negative.
func intervalOf(text string, at diag.Span) (ast.Expr, error) {
	const mostParts = 7
	rest, negative := strings.CutPrefix(strings.TrimSpace(strings.ToLower(text)), "-")
	var sum ast.Expr
	months := false
	for n := 0; rest != "" || n == 0; n++ {
		value, letters := splitMeasure(rest)
		word, after, _ := strings.Cut(strings.TrimSpace(letters), " ")
		unit := intervalUnit(word)
		if _, err := strconv.ParseFloat(value, 64); err != nil || unit == "" || n == mostParts || n > 0 && negative {
			return nil, syntax(at, "%s is no interval", shorten(lex.Quote(text, '\''), maxShown)).
				hint("write a number and its unit, as in INTERVAL '30 days'")
		}
		canonical, err := canonicalDuration(value, unit, text, at)
		if err != nil {
			return nil, err
		}
		if months = months || millis[unit] == 0; months && n > 0 {
			return nil, syntax(at, "months have no fixed length, so an interval has them alone").hint("add the parts one after the other, as in x + 1mo + 2d")
		}
		var part ast.Expr = &ast.Literal{Kind: ast.LitDuration, Interval: true, Text: canonical, At: at}
		if sum != nil {
			part = &ast.Binary{Op: ast.OpAdd, X: sum, Y: part, OpAt: at}
		}
		sum, rest = part, strings.TrimSpace(after)
	}
	if negative {
		return &ast.Unary{Op: ast.OpNeg, X: sum, At: at}, nil
	}
	return bracketed(sum), nil
}

func intervalUnit(word string) string {
	if _, own := millis[word]; own {
		return word
	}
	if units := unitGuess[strings.TrimSuffix(word, "s")]; len(units) == 1 {
		return units[0]
	}
	return unitNamed(word)
}

// withSign returns x + -3mo as x - 3mo, since months have no length that could be negative.
func withSign(x *ast.Binary) *ast.Binary {
	minus, ok := ast.Bare(x.Y).(*ast.Unary)
	if !ok || minus.Op != ast.OpNeg || x.Op > ast.OpSub {
		return x
	}
	if l := literalOf(minus.X, ast.LitDuration); l != nil {
		if _, unit := splitMeasure(l.Text); millis[unit] == 0 {
			x.Op, x.Y = ast.OpAdd+ast.OpSub-x.Op, l
		}
	}
	return x
}
