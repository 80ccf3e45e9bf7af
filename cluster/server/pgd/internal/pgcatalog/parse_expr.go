package pgcatalog

import (
	"math"
	"slices"
	"strconv"

	"github.com/musterdb/muster/cluster/server/pgd/internal/pglex"
	"github.com/musterdb/muster/cluster/server/pgd/internal/pgvalue"
	"github.com/musterdb/muster/query/diag"
)

type nodeKind uint8

const (
	constantNode nodeKind = iota // value, of the type typ
	paramNode                    // value is its number
	nameNode                     // parts
	starNode                     // parts are the table, if there is one
	callNode                     // name is a function or an operator
	castNode                     // args[0] as typ; name is the type as it was written
	queryNode                    // name is exists or array, or empty for the one value of the query
	anyNode                      // the operator name holds between args[0] and some element of args[1]
	allNode                      // or every element
)

// node is an expression. IN, BETWEEN, CASE and the like are read as calls, which may share their operands.
type node struct {
	kind  nodeKind
	at    diag.Span
	name  string
	parts []string
	args  []*node
	value any
	typ   pgvalue.OID
	query *query

	// These belong to aggregates and window functions.
	distinct, over bool
	filter         *node
	partition      []*node
	order          []sortKey
}

func call(name string, args ...*node) *node {
	return &node{kind: callNode, at: args[0].at, name: name, args: args}
}

func negated(not bool, x *node) *node {
	if not {
		return call("not", x)
	}
	return x
}

func (p *parser) exprs() []*node { return commaList(p, p.expr) }

func (p *parser) expr() *node {
	return p.chain(func() *node { return p.chain(p.negation, "and") }, "or")
}

// chain reads operands with operators between them, from the left.
func (p *parser) chain(operand func() *node, operators ...string) *node {
	x := operand()
	for p.at(operators...) {
		x = call(p.Next().Text, x, operand())
	}
	return x
}

func (p *parser) negation() *node {
	defer p.descend()()
	if p.Take("not") {
		return call("not", p.negation())
	}
	x := p.comparison()
	for p.at("is", "isnull", "notnull") {
		if word := p.Next().Text; word != "is" {
			x = negated(word == "notnull", call("is", x, &node{}))
			continue
		}
		if not := p.Take("not"); p.Take("distinct", "from") {
			x = negated(!not, call("is", x, p.comparison()))
		} else if p.at("null", "true", "false") {
			x = negated(not, call("is", x, p.primary()))
		} else {
			p.expected("NULL, TRUE, FALSE or DISTINCT FROM")
		}
	}
	return x
}

func (p *parser) comparison() *node {
	x := p.predicate()
	for p.at("=", "<>", "!=", "<", "<=", ">", ">=") {
		x = p.rightOf(x, p.Next().Text, p.predicate)
	}
	return x
}

// rightOf reads what follows an operator.
func (p *parser) rightOf(x *node, operator string, operand func() *node) *node {
	if !p.at("any", "some", "all") {
		return call(operator, x, operand())
	}
	kind := anyNode
	if p.Next().Is("all") {
		kind = allNode
	}
	return &node{kind: kind, at: x.at, name: operator, args: []*node{x, p.listOrQuery(p.expr)}}
}

// listOrQuery reads an array in brackets: the rows of a query, or what list reads.
func (p *parser) listOrQuery(list func() *node) *node {
	if at := p.Token.At; p.queryAhead() {
		return &node{kind: queryNode, at: at, name: "array", query: inBrackets(p, p.query)}
	}
	return inBrackets(p, list)
}

func (p *parser) predicate() *node {
	x := p.operation()
	ahead := *p
	not := ahead.Take("not")
	if !ahead.at("in", "between", "like", "ilike") {
		return x
	}
	*p = ahead
	switch word := p.Next().Text; word {
	case "in":
		x = &node{kind: anyNode, at: x.at, name: "=", args: []*node{x, p.listOrQuery(func() *node { return call("array", p.exprs()...) })}}
	case "between":
		low := p.operation()
		p.expect("and")
		x = call("and", call(">=", x, low), call("<=", x, p.operation()))
	default:
		if x = p.rightOf(x, map[string]string{"like": "~~", "ilike": "~~*"}[word], p.operation); x.kind == callNode && p.Take("escape") {
			x.args = append(x.args, p.operation())
		}
	}
	return negated(not, x)
}

// operation reads the operators that bind less than + and more than a comparison.
func (p *parser) operation() *node {
	sum := func() *node { return p.chain(func() *node { return p.chain(p.signed, "*", "/", "%") }, "+", "-") }
	for x := sum(); ; {
		switch {
		case p.Take("operator", "("):
			p.Take("pg_catalog", ".")
			operator := p.Next().Text
			p.expect(")")
			x = p.rightOf(x, operator, sum)
		case p.at("||", "~", "~*", "!~", "!~*", "~~", "~~*", "!~~", "!~~*", "&", "|", "<<", ">>", "@>", "<@", "&&", "->", "->>"):
			x = p.rightOf(x, p.Next().Text, sum)
		default:
			return x
		}
	}
}

func (p *parser) signed() *node {
	if p.at("-", "+") {
		defer p.descend()()
		zero := &node{at: p.Token.At, typ: pgvalue.Int4, value: int64(0)}
		return call(p.Next().Text, zero, p.signed())
	}
	for x := p.primary(); ; {
		switch {
		case p.Take("::"):
			x = p.castOf(x)
		case p.Take("["):
			position := p.expr()
			if countsFromZero(x) {
				position = call("+", position, whole(1))
			}
			x = call("subscript", x, position)
			p.expect("]")
		case p.Take("."):
			x = fieldOfRecord(x, p.name())
		case p.Take("collate"): // all texts compare by their bytes
			p.nameOrCall()
		default:
			return x
		}
	}
}

func (p *parser) castOf(x *node) *node {
	t := ReadType(&p.Scanner)
	if t.name == "" {
		p.expected("a type")
	}
	x = &node{kind: castNode, at: x.at, name: t.name, typ: t.OID, args: []*node{x}}
	if t.length > 0 && t.OID.Type().Category == 'S' {
		x.args[0] = call("substr", x.args[0], whole(1), whole(t.length))
	}
	return x
}

func whole(n int64) *node { return &node{typ: pgvalue.Int4, value: n} }

// WrittenType is a type as a cast names it.
type WrittenType struct {
	OID    pgvalue.OID // 0 if it is not known
	name   string      // empty if no type is there
	length int64       // its first modifier, or 0
}

// ReadType reads the name of a type, with its modifiers.
func ReadType(s *pglex.Scanner) (t WrittenType) {
	for more := true; more && s.Token.IsName(); more = s.Take(".") {
		t.name = s.Next().Text
	}
	if s.Take("precision"); s.Take("varying") {
		t.name = "varchar"
	}
	if s.Take("(") {
		t.length, _ = strconv.ParseInt(s.Token.Text, 10, 32)
		for s.Token.Kind != pglex.End && !s.Next().Is(")") {
		}
	}
	if s.Take("without", "time", "zone"); s.Take("with", "time", "zone") {
		t.name += "tz"
	}
	if t.OID = pgvalue.Named(t.name); s.Take("[", "]") {
		t.OID = t.OID.Type().Array
	}
	return t
}

func (p *parser) primary() *node {
	t := p.Token
	switch {
	case t.Kind == pglex.String:
		return &node{at: t.At, typ: pgvalue.Unknown, value: p.Next().Text}
	case t.Kind == pglex.Number:
		return p.number()
	case t.Kind == pglex.Param:
		n, err := strconv.ParseUint(t.Text, 10, 16)
		if err != nil || n == 0 {
			p.expected("a parameter such as $1")
		}
		p.Next()
		p.params = max(p.params, int(n))
		return &node{kind: paramNode, at: t.At, value: int(n)}
	case p.Take("*"):
		return &node{kind: starNode, at: t.At}
	case p.Take("null"):
		return &node{at: t.At}
	case p.Take("true"), p.Take("false"):
		return &node{at: t.At, typ: pgvalue.Bool, value: t.Is("true")}
	case t.Is("("):
		return p.bracketed()
	}
	if x := p.keywordForm(); x != nil {
		return x
	}
	if !t.IsName() || p.at(reserved...) && !p.at("left", "right") {
		p.expected("a value")
	}
	x := p.nameOrCall()
	if typ := pgvalue.Named(t.Text); x.kind == nameNode && typ != 0 && p.Token.Kind == pglex.String { // as in date '2026-04-01'
		return &node{kind: castNode, at: t.At, name: t.Text, typ: typ, args: []*node{p.primary()}}
	}
	return x
}

func (p *parser) number() *node {
	x := &node{at: p.Token.At, typ: pgvalue.Int8}
	if n, err := strconv.ParseInt(p.Token.Text, 10, 64); err == nil {
		if x.value = n; n <= math.MaxInt32 {
			x.typ = pgvalue.Int4
		}
	} else {
		x.typ, x.value = pgvalue.Float8, floatOf(p.Token.Text, x.at)
	}
	p.Next()
	return x
}

// bracketed reads a subselect, an expression, or a row, which it takes for an array.
func (p *parser) bracketed() *node {
	at, ahead := p.Token.At, *p
	if ahead.Next(); ahead.at("select", "with", "values") {
		return &node{kind: queryNode, at: at, query: inBrackets(p, p.query)}
	}
	all := inBrackets(p, p.exprs)
	if len(all) > 1 {
		return call("array", all...)
	}
	return all[0]
}

// bareFunctions are called without brackets.
var bareFunctions = []string{"current_catalog", "current_date", "current_role", "current_schema", "current_timestamp", "current_user", "session_user", "user"}

// keywordForm reads what begins with a keyword, or returns nil.
func (p *parser) keywordForm() *node {
	t := p.Token
	switch {
	case p.Take("case"):
		return p.caseOf(t.At)
	case p.Take("cast"):
		return inBrackets(p, func() *node {
			x := p.expr()
			p.expect("as")
			return p.castOf(x)
		})
	case p.Take("array", "["):
		x := &node{kind: callNode, at: t.At, name: "array"}
		if !p.at("]") {
			x.args = p.exprs()
		}
		p.expect("]")
		return x
	case p.Take("exists"), p.Take("array"):
		return &node{kind: queryNode, at: t.At, name: t.Text, query: inBrackets(p, p.query)}
	case t.Kind == pglex.Word && slices.Contains(bareFunctions, t.Text):
		p.Next()
		p.Take("(", ")")
		return &node{kind: callNode, at: t.At, name: t.Text}
	}
	return nil
}

// caseOf returns a call with conditions and results in turns, and at the end the result of ELSE.
func (p *parser) caseOf(at diag.Span) *node {
	x, subject, otherwise := &node{kind: callNode, at: at, name: "case"}, (*node)(nil), &node{}
	if !p.at("when") {
		subject = p.expr()
	}
	for p.Take("when") {
		condition := p.expr()
		if p.expect("then"); subject != nil {
			condition = call("=", subject, condition)
		}
		x.args = append(x.args, condition, p.expr())
	}
	if p.Take("else") {
		otherwise = p.expr()
	}
	p.expect("end")
	x.args = append(x.args, otherwise)
	return x
}

func (p *parser) nameOrCall() *node {
	x := &node{kind: nameNode, at: p.Token.At}
	for more := true; more; more = p.Take(".") {
		if x.at.End = p.Token.At.End; len(x.parts) > 0 && p.Take("*") {
			x.kind = starNode
			return x
		}
		x.name = p.name()
		x.parts = append(x.parts, x.name)
	}
	if !p.Take("(") {
		return x
	}
	if x.kind = callNode; !p.at(")") && !p.Take("*") {
		p.arguments(x)
	}
	if p.expect(")"); p.Take("filter", "(", "where") {
		x.filter = p.expr()
		p.expect(")")
	}
	if x.over = p.Take("over", "("); x.over {
		if p.Take("partition", "by") {
			x.partition = p.exprs()
		}
		if p.Take("order", "by") {
			x.order = commaList(p, p.sortKey)
		}
		p.expect(")")
	}
	return x
}

// arguments also takes the keywords of substring(a FROM b FOR c) and trim(BOTH a FROM b).
func (p *parser) arguments(x *node) {
	if x.distinct = p.Take("distinct"); x.name == "trim" {
		x.name = "btrim"
		if p.at("leading", "trailing", "both") {
			x.name = map[string]string{"leading": "ltrim", "trailing": "rtrim", "both": "btrim"}[p.Next().Text]
		}
		p.Take("from")
		if x.args = p.exprs(); p.Take("from") {
			x.args = append([]*node{p.expr()}, x.args...)
		}
		return
	}
	if x.args = p.exprs(); p.at("for") {
		x.args = append(x.args, whole(1))
	}
	for p.Take("from") || p.Take("for") {
		x.args = append(x.args, p.expr())
	}
	if p.Take("order", "by") {
		x.order = commaList(p, p.sortKey)
	}
}
