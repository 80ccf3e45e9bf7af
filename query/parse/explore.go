package parse

import (
	"strings"

	"github.com/alecthomas/participle/v2/lexer"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/lex"
)

// The statements that look at what there is, and at what runs.

// The word for a kind is itself the name if no name follows it.
type describeStmt struct {
	Kind string        `parser:"'DESCRIBE' ( (?= Ident ( Ident | Quoted ) ) @( 'BASE' | 'ATTRIBUTE' | 'EVENT' | 'SEGMENT' | 'OBJECT' | 'LOOKUP' | 'LIST' | 'WATERFALL' | 'VIEW' ) )?"`
	Name describedHook `parser:"@@"`
}

func (s *describeStmt) node() (ast.Stmt, error) {
	return &ast.Describe{Kind: describeKinds[strings.ToUpper(s.Kind)], Name: s.Name.Name}, nil
}

type showStmt struct {
	What string `parser:"'SHOW' @( 'BASES' | 'ATTRIBUTES' | 'EVENTS' | 'STORAGE' | 'USAGE' | 'QUERIES' | 'LISTS' | 'OBJECTS' | 'LOOKUPS' | 'WATERFALLS' | 'VIEWS' | 'TRIGGERS' | 'SOURCES' | 'DEFINITIONS' | 'TOKENS' | 'USERS' | 'GRANTS' | 'NODES' | 'GROUPS' )"`
}

var showKinds = map[string]ast.ShowKind{
	"BASES": ast.ShowBases, "ATTRIBUTES": ast.ShowAttributes, "EVENTS": ast.ShowEvents, "STORAGE": ast.ShowStorage, "QUERIES": ast.ShowQueries,
	"LISTS": ast.ShowLists, "OBJECTS": ast.ShowObjects, "LOOKUPS": ast.ShowLookups, "WATERFALLS": ast.ShowWaterfalls, "VIEWS": ast.ShowViews, "TRIGGERS": ast.ShowTriggers,
	"TOKENS": ast.ShowTokens, "USERS": ast.ShowUsers, "GRANTS": ast.ShowGrants, "NODES": ast.ShowNodes, "GROUPS": ast.ShowGroups, "SOURCES": ast.ShowSources,
	"DEFINITIONS": ast.ShowDefinitions, "USAGE": ast.ShowUsage,
}

func (s *showStmt) node() (ast.Stmt, error) {
	return &ast.Show{Kind: showKinds[strings.ToUpper(s.What)]}, nil
}

type showSegmentsStmt struct {
	One     *keyHook      `parser:"'SHOW' 'SEGMENTS' ( 'OF' ( 'CONTACT' @@"`
	Some    *contactsHook `parser:"| 'CONTACTS' @@ )"`
	Refresh *durationHook `parser:"( 'REFRESH' 'EVERY' @@ )? )?"`
}

func (s *showSegmentsStmt) node() (ast.Stmt, error) {
	n := &ast.ShowSegmentsOf{}
	switch {
	case s.One != nil:
		n.ID = s.One.X
	case s.Some != nil:
		n.IDs = s.Some.L
	default:
		return &ast.Show{Kind: ast.ShowSegments}, nil
	}
	if s.Refresh != nil {
		n.Refresh = s.Refresh.X
	}
	return n, nil
}

// contactsHook is the ids after OF CONTACTS.
type contactsHook struct{ L []ast.Expr }

func (h *contactsHook) Parse(toks *lexer.PeekingLexer) error {
	return read(toks, &h.L, func(p *parser) ([]ast.Expr, error) {
		if p.punct("(") {
			return nil, p.expected("an id in single quotes").hint("write the ids without brackets: OF CONTACTS 'c1', 'c2'")
		}
		return p.ids()
	})
}

type showContactStmt struct {
	ID    keyHook    `parser:"'SHOW' 'CONTACT' @@"`
	Limit *limitHook `parser:"( 'LIMIT' @@ )?"`
}

func (s *showContactStmt) node() (ast.Stmt, error) {
	n := &ast.ShowContact{ID: s.ID.X}
	if s.Limit != nil {
		n.Limit = s.Limit.X
	}
	return n, nil
}

type showHistoryStmt struct {
	Name  segmentName `parser:"'SHOW' 'HISTORY' 'OF' 'SEGMENT' @@"`
	Limit *limitHook  `parser:"( 'LIMIT' @@ )?"`
}

func (s *showHistoryStmt) node() (ast.Stmt, error) {
	n := &ast.ShowHistory{Segment: s.Name.Ident}
	if s.Limit != nil {
		n.Limit = s.Limit.X
	}
	return n, nil
}

type killStmt struct {
	Query numberHook `parser:"'KILL' @@"`
}

func (s *killStmt) node() (ast.Stmt, error) { return &ast.Kill{Query: s.Query.X}, nil }

// numberHook is the number of a statement that runs.
type numberHook struct{ X *ast.Literal }

func (h *numberHook) Parse(toks *lexer.PeekingLexer) error {
	return read(toks, &h.X, func(p *parser) (*ast.Literal, error) {
		if p.tok.Type != tokInt {
			return nil, p.expected("the number of a statement").hint("SHOW QUERIES lists the numbers: KILL 17")
		}
		return p.whole("the number of a statement")
	})
}

// whole reads a whole number and keeps its text.
func (p *parser) whole(what string) (*ast.Literal, error) {
	at := spanOf(p.tok)
	if _, err := p.count(what); err != nil {
		return nil, err
	}
	return &ast.Literal{Kind: ast.LitInt, Text: p.prev().Value, At: at}, nil
}

// describedHook is the name after DESCRIBE, which may have points.
type describedHook struct{ ast.Name }

func (h *describedHook) Parse(toks *lexer.PeekingLexer) error {
	return read(toks, &h.Name, func(p *parser) (ast.Name, error) {
		if p.end() {
			return ast.Name{}, p.expected("a name after DESCRIBE").hint("write DESCRIBE contacts for all attributes, or DESCRIBE and the name of an attribute, event or segment")
		}
		first, err := p.ident("the name of an attribute, event or segment")
		if err != nil {
			return ast.Name{}, err
		}
		rest, err := p.suffixes()
		return ast.Name{Parts: append([]ast.Ident{first}, rest...)}, err
	})
}

var describeKinds = map[string]ast.DescribeKind{
	"BASE": ast.DescribeBase, "ATTRIBUTE": ast.DescribeAttribute, "EVENT": ast.DescribeEvent, "SEGMENT": ast.DescribeSegment,
	"OBJECT": ast.DescribeObject, "LOOKUP": ast.DescribeLookup, "LIST": ast.DescribeList, "WATERFALL": ast.DescribeWaterfall, "VIEW": ast.DescribeView,
}

// clauseNamed returns the clause that begins with a word, or -1.
func (f *form) clauseNamed(word string) int {
	for i, c := range f.clauses {
		if first, _, _ := strings.Cut(c.words, " "); lex.IsPlain(first) && strings.EqualFold(first, word) {
			return i
		}
	}
	return -1
}
