package pgcatalog

import (
	"slices"

	"github.com/musterdb/muster/cluster/server/pgd/internal/pglex"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
)

// query is one of a SELECT, VALUES, a set operation and a query in brackets, with what stands round it.
type query struct {
	with []*from // each with an alias and a query

	selection   *selection
	values      [][]*node
	left, right *query // right is nil for brackets
	op          ast.SetOp
	all         bool // equal rows are kept

	order         []sortKey
	limit, offset *node
}

type selection struct {
	distinct      bool
	distinctOn    []*node
	items         []item
	from          *from
	where, having *node
	group         []*node
}

type item struct {
	x     *node
	alias string
}

type sortKey struct {
	x                      *node
	descending, nullsFirst bool
}

// from is one of a table, a query, a function and a join.
type from struct {
	at       diag.Span
	table    []string
	query    *query
	function *node

	alias            string
	columns          []string // their aliases
	lateral, ordinal bool
	recursive        bool // its query may name it

	left, right         *from
	keepLeft, keepRight bool // rows without a partner are kept
	on                  *node
	using               []string
}

type parser struct {
	pglex.Scanner
	depth, params int
}

func (p *parser) expected(what string) {
	fail(p.Unexpected(what).WithHint("a query of the catalog, or one without a table, is PostgreSQL's SQL; one of a base needs FROM and its table"))
}

func (p *parser) expect(texts ...string) {
	for _, text := range texts {
		if !p.Take(text) {
			p.expected(text)
		}
	}
}

func (p *parser) at(texts ...string) bool { return slices.ContainsFunc(texts, p.Token.Is) }

// descend counts a level of recursion, until the function that it returns is called.
func (p *parser) descend() func() {
	if p.depth++; p.depth > maxDepth {
		fail(diag.New(diag.Limit, p.Token.At, "the query is nested deeper than %d levels", maxDepth))
	}
	return func() { p.depth-- }
}

func commaList[T any](p *parser, one func() T) []T {
	all := []T{one()}
	for p.Take(",") {
		all = append(all, one())
	}
	return all
}

func inBrackets[T any](p *parser, inner func() T) T {
	p.expect("(")
	got := inner()
	p.expect(")")
	return got
}

func (p *parser) name() string {
	if !p.Token.IsName() {
		p.expected("a name")
	}
	return p.Next().Text
}

func (p *parser) names() []string { return commaList(p, p.name) }

// reserved are the words that are no alias without AS, and no column.
var reserved = []string{
	"and", "as", "asc", "cross", "desc", "else", "end", "except", "fetch", "for", "from", "full", "group", "having", "inner", "intersect", "into", "join",
	"left", "limit", "natural", "offset", "on", "or", "order", "right", "select", "then", "union", "using", "when", "where", "window", "with",
}

func (p *parser) alias() string {
	if p.Take("as") || p.Token.IsName() && !p.at(reserved...) {
		return p.name()
	}
	return ""
}

// queryAhead says whether a query begins here, or fills the brackets that open here. A join or an expression may begin with a
// subselect too, as in ((SELECT …) a JOIN b ON …), so what follows each inner pair of brackets decides.
func (p *parser) queryAhead() bool {
	ahead := *p
	opened := 0 // of the brackets before the query, those that are not closed yet
	for opened <= maxDepth && ahead.Take("(") {
		opened++
	}
	if !ahead.at("select", "with", "values") {
		return false
	}
	for depth := opened; opened > 1 && ahead.Token.Kind != pglex.End; {
		switch token := ahead.Next(); {
		case token.Is("("):
			depth++
		case token.Is(")"):
			depth--
		}
		if depth < opened {
			if !ahead.at(")", "union", "intersect", "except", "order", "limit", "offset") {
				return false
			}
			opened = depth
		}
	}
	return true
}

func (p *parser) query() *query {
	defer p.descend()()
	var with []*from
	if p.Take("with") {
		recursive := p.Take("recursive")
		with = commaList(p, func() *from { return p.namedQuery(recursive) })
	}
	q := p.unions()
	if q.with = with; p.Take("order", "by") {
		q.order = commaList(p, p.sortKey)
	}
	for {
		switch {
		case p.Take("limit", "all"):
		case p.Take("limit"):
			q.limit = p.expr()
		case p.Take("offset"):
			q.offset = p.expr()
		default:
			return q
		}
	}
}

func (p *parser) namedQuery(recursive bool) *from {
	f := &from{at: p.Token.At, recursive: recursive}
	if f.alias = p.name(); p.at("(") {
		f.columns = inBrackets(p, p.names)
	}
	p.expect("as")
	f.query = inBrackets(p, p.query)
	return f
}

func (p *parser) unions() *query {
	return p.setOperations(func() *query { return p.setOperations(p.operand, "intersect") }, "union", "except")
}

var setOperators = map[string]ast.SetOp{"union": ast.Union, "intersect": ast.Intersect, "except": ast.Except}

// setOperations reads operands with set operators between them, from the left.
func (p *parser) setOperations(operand func() *query, operators ...string) *query {
	q := operand()
	for p.at(operators...) {
		q = &query{left: q, op: setOperators[p.Next().Text]}
		q.all = p.Take("all")
		q.right = operand()
	}
	return q
}

func (p *parser) operand() *query {
	switch {
	case p.at("("):
		return &query{left: inBrackets(p, p.query)}
	case p.Take("values"):
		return &query{values: commaList(p, func() []*node { return inBrackets(p, p.exprs) })}
	}
	p.expect("select")
	s := &selection{distinct: !p.Take("all") && p.Take("distinct")}
	if s.distinct && p.Take("on") {
		s.distinct = false
		s.distinctOn = inBrackets(p, p.exprs)
	}
	if !p.at("from", "where", ")") {
		s.items = commaList(p, func() item { return item{p.expr(), p.alias()} })
	}
	if p.Take("from") {
		for s.from = p.joined(); p.Take(","); {
			s.from = &from{left: s.from, right: p.joined()}
		}
	}
	if p.Take("where") {
		s.where = p.expr()
	}
	if p.Take("group", "by") {
		s.group = p.exprs()
	}
	if p.Take("having") {
		s.having = p.expr()
	}
	return &query{selection: s}
}

func (p *parser) sortKey() sortKey {
	k := sortKey{x: p.expr()}
	k.descending = !p.Take("asc") && p.Take("desc")
	k.nullsFirst = p.Take("nulls", "first") || !p.Take("nulls", "last") && k.descending
	return k
}

func (p *parser) joined() *from {
	defer p.descend()()
	f := p.table()
	for p.at("join", "inner", "cross", "left", "right", "full", "natural") {
		if p.at("natural") {
			unsupported(p.Token.At, "a NATURAL join")
		}
		kind := p.Token.Text
		if kind != "join" {
			p.Next()
			p.Take("outer")
		}
		p.expect("join")
		f = &from{left: f, right: p.table(), keepLeft: kind == "left" || kind == "full", keepRight: kind == "right" || kind == "full"}
		if f.keepRight && p.at("using") { // the name would mean the column of the left side alone
			unsupported(p.Token.At, "USING in a RIGHT or FULL join")
		}
		if p.Take("using") {
			f.using = inBrackets(p, p.names)
		} else if kind != "cross" {
			p.expect("on")
			f.on = p.expr()
		}
	}
	return f
}

func (p *parser) table() *from {
	f := &from{at: p.Token.At, lateral: p.Take("lateral")}
	switch {
	case p.at("(") && p.queryAhead():
		f.query = inBrackets(p, p.query)
	case p.at("("):
		return inBrackets(p, p.joined)
	default:
		p.Take("only")
		if n := p.nameOrCall(); n.kind == nameNode {
			f.table, f.at = n.parts, n.at
		} else {
			f.function, f.ordinal = n, p.Take("with", "ordinality")
		}
	}
	if f.alias = p.alias(); f.alias != "" && p.at("(") {
		f.columns = inBrackets(p, p.names)
	}
	return f
}
