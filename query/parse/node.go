package parse

import (
	"strings"

	"github.com/alecthomas/participle/v2/lexer"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/print"
)

// value returns the hook's value, or nil.
func (h *sumHook) value() ast.Expr {
	if h == nil {
		return nil
	}
	return h.X
}

func (s *createBaseStmt) node() (ast.Stmt, error) {
	n := &ast.CreateBase{Name: s.Name.Ident, IfNotExists: s.If.written()}
	if s.Options != nil {
		n.Options = s.Options.L
	}
	return n, nil
}

func (s *alterBaseStmt) node() (ast.Stmt, error) {
	return &ast.AlterBase{Name: s.Name.Ident, Options: s.Options.L}, nil
}

func (s *useStmt) node() (ast.Stmt, error) { return &ast.Use{Base: s.Base.Ident}, nil }

func (s *createAttributeStmt) node() (ast.Stmt, error) {
	return &ast.CreateAttribute{Name: s.Name.Ident, IfNotExists: s.If.written(), Type: s.Type.T, Personal: s.Personal, Options: s.Options.L}, nil
}

func (s *createEventStmt) node() (ast.Stmt, error) {
	n := &ast.CreateEvent{Name: s.Name.Ident, IfNotExists: s.If.written(), Fields: s.Fields.list(), Options: s.Options.L}
	if s.ID != nil {
		n.ID = &s.ID.Ident
	}
	if s.Keep != nil {
		n.Keep = s.Keep.X
	}
	return n, nil
}

// list returns the fields, or none.
func (h *fieldsHook) list() []ast.Field {
	if h == nil {
		return nil
	}
	return h.L
}

// eventIDHook reads ID property. In ID TYPE TEXT and in ID WITH (…), id is the name of a property.
type eventIDHook struct{ X *ast.Ident }

func (h *eventIDHook) Parse(toks *lexer.PeekingLexer) error {
	ahead := func(p *parser) bool {
		retypes := isWord(p.ahead(1), "TYPE") && p.ahead(2).Type == tokIdent
		setsOptions := isWord(p.ahead(1), "WITH") && isPunct(p.ahead(2), "(")
		return p.is("ID") && !retypes && !setsOptions
	}
	return readIf(toks, ahead, &h.X, func(p *parser) (*ast.Ident, error) {
		p.advance()
		name, err := p.ident("the name of a property, or event_id")
		return &name, err
	})
}

// dropIDHook reads DROP ID property. In DROP ID without a further name, id is the name of a property.
type dropIDHook struct{ X *ast.Ident }

func (h *dropIDHook) Parse(toks *lexer.PeekingLexer) error {
	ahead := func(p *parser) bool {
		name := p.ahead(2).Type
		return p.is("DROP") && isWord(p.ahead(1), "ID") && (name == tokIdent || name == tokQuoted)
	}
	return readIf(toks, ahead, &h.X, func(p *parser) (*ast.Ident, error) {
		p.advance()
		p.advance()
		name, err := p.ident("the name of a property, or event_id")
		return &name, err
	})
}

func (s *alterEventStmt) node() (ast.Stmt, error) {
	kind := objectKinds[strings.ToUpper(s.Kind)]
	if s.Options.L != nil {
		return &ast.AlterOptions{Kind: kind, Name: s.Name.Ident, Options: s.Options.L}, nil
	}
	if s.Rename != nil {
		return s.Rename.of(kind, s.Name.Ident), nil
	}
	if s.Type != nil && s.Type.Options.L != nil {
		return &ast.AlterOptions{Kind: kind, Name: s.Name.Ident, Property: &s.Type.Name.Ident, Options: s.Type.Options.L}, nil
	}
	n := &ast.AlterEvent{Object: kind == ast.KindObject, Name: s.Name.Ident, Add: s.Add.list(), ID: s.ID.X, DropID: s.DropID.X}
	if s.Keep != nil {
		n.Keep, n.Options = s.Keep.X, s.Effects.L
	}
	if s.Drop != nil {
		n.Drop = &s.Drop.Ident
	}
	if s.Type != nil {
		n.Retype, n.ToNull = &ast.Field{Name: s.Type.Name.Ident, Type: s.Type.Type.T}, s.Type.ToNull
	}
	return n, nil
}

func (c *renameClause) of(kind ast.ObjectKind, table ast.Ident) ast.Stmt {
	return &ast.Rename{Kind: kind, Name: table, Column: &c.Column.Ident, To: c.To.Ident}
}

func (s *alterAttributeStmt) node() (ast.Stmt, error) {
	if s.Options.L != nil {
		return &ast.AlterOptions{Kind: ast.KindAttribute, Name: s.Name.Ident, Options: s.Options.L}, nil
	}
	if s.Mark || s.Unmark {
		return &ast.MarkPersonal{Name: s.Name.Ident, Not: s.Unmark}, nil
	}
	return &ast.AlterAttribute{Name: s.Name.Ident, Type: s.Type.T, ToNull: s.ToNull}, nil
}

var objectKinds = map[string]ast.ObjectKind{
	"BASE": ast.KindBase, "ATTRIBUTE": ast.KindAttribute, "EVENT": ast.KindEvent, "SEGMENT": ast.KindSegment,
	"OBJECT": ast.KindObject, "LOOKUP": ast.KindLookup, "LIST": ast.KindList, "WATERFALL": ast.KindWaterfall,
}

func (s *dropStmt) node() (ast.Stmt, error) {
	n := &ast.Drop{Kind: objectKinds[strings.ToUpper(s.Kind)], Name: s.Name.Ident, IfExists: s.If.written, Now: s.Now}
	if n.Now && n.Kind != ast.KindBase {
		return nil, syntax(n.Name.At, "only a base is dropped with NOW").hint("leave NOW out")
	}
	return n, nil
}

func (s *renameStmt) node() (ast.Stmt, error) {
	return &ast.Rename{Kind: objectKinds[strings.ToUpper(s.Kind)], Name: s.Name.Ident, To: s.To.Ident}, nil
}

// list returns the assignments, or none.
func (h *assignsHook) list() []ast.Assign {
	if h == nil {
		return nil
	}
	return h.L
}

func (s *upsertStmt) node() (ast.Stmt, error) {
	return &ast.Upsert{ID: s.ID.X, Set: s.Set.list()}, nil
}

func (s *trackStmt) node() (ast.Stmt, error) {
	n := &ast.Track{Event: s.Event.Ident, Contact: s.Contact.X, Time: s.Time.value(), Props: s.Props.list()}
	if s.EventID != nil {
		n.EventID = s.EventID.X
	}
	return n, nil
}

func (s *deleteContactStmt) node() (ast.Stmt, error) {
	n := &ast.DeleteContact{ID: s.ID.X, Now: s.Now, Suppress: s.Suppress.list()}
	if len(s.More) > 0 {
		n.More = &ast.IDList{}
		for _, id := range s.More {
			n.More.IDs = append(n.More.IDs, id.X)
		}
	}
	return n, nil
}

// list returns the attributes, or nil.
func (h *suppressedHook) list() *ast.SuppressList {
	if h == nil {
		return nil
	}
	return &ast.SuppressList{Attributes: h.L}
}

// suppressedHook reads name { "," name }.
type suppressedHook struct{ L []ast.Ident }

func (h *suppressedHook) Parse(t *lexer.PeekingLexer) error {
	return read(t, &h.L, listOf(func(p *parser) (ast.Ident, error) { return p.ident("id or the name of an attribute") }))
}

func (s *unsuppressStmt) node() (ast.Stmt, error) {
	return &ast.Unsuppress{Values: s.Values.L}, nil
}

func (s *mergeContactStmt) node() (ast.Stmt, error) {
	return &ast.MergeContact{From: s.From.X, Into: s.Into.X}, nil
}

func (s *copyFromStmt) node() (ast.Stmt, error) {
	n := &ast.CopyFrom{Target: s.Target.Ident, File: s.File.X, Options: s.Options.list(), SkipBad: s.Skip, Again: s.Again}
	for _, file := range s.More {
		n.MoreFiles = append(n.MoreFiles, file.X)
	}
	if s.Where != nil {
		n.Where = s.Where.X
	}
	if s.Rejects != nil {
		n.RejectsTo = s.Rejects.X
	}
	if s.Map == nil {
		return n, nil
	}
	if err := s.Map.giveTo(n); err != nil {
		return nil, err
	}
	return n, nil
}

// giveTo makes the list that of a COPY which has its target.
func (m *mappingHook) giveTo(n *ast.CopyFrom) error {
	n.Star, n.Map, n.By = m.star, m.list, m.by
	if n.By == nil {
		return nil
	}
	who := &n.Map[m.byAt].Name.Parts[0]
	if who.Name == "contact" { // which COPY contacts takes for id
		who.Name = n.ContactField()
	}
	if who.Name != n.ContactField() {
		return syntax(who.At, "BY finds the contact of a row, which COPY %s calls %s", print.Name(n.Target), n.ContactField()).
			hint("write %s BY %s = …", n.ContactField(), print.Expr(n.By))
	}
	if n.ContactAt() < m.byAt {
		return syntax(who.At, "the list says twice whose a row is").hint("leave out %s = …", who.Name)
	}
	return nil
}
