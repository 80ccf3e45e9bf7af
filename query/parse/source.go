package parse

import (
	"slices"
	"strings"

	"github.com/alecthomas/participle/v2/lexer"

	"github.com/musterdb/muster/query/ast"
)

// The statements about sources.

type sourceName struct{ ast.Ident }

func (n *sourceName) Parse(t *lexer.PeekingLexer) error {
	return named(t, &n.Ident, "the name of a source")
}

type createSourceStmt struct {
	Replace  bool            `parser:"'CREATE' ( @'OR' 'REPLACE' )?"`
	If       ifNotExistsHook `parser:"'SOURCE' @@"`
	Name     sourceName      `parser:"@@"`
	Tracking bool            `parser:"( @'TRACKING'"`
	Webhook  bool            `parser:"| ( @'WEBHOOK'"`
	URL      topicHook       `parser:"| 'FROM' @@ )"`
	Into     *tableName      `parser:"'INTO' @@"`
	Map      *mappingHook    `parser:"( '(' @@ ')' )?"`
	Where    *needHook       `parser:"( 'WHERE' @@ )? )"`
	Settings settingsHook    `parser:"( 'WITH' '(' @@ ')' )?"`
}

func (s *createSourceStmt) node() (ast.Stmt, error) {
	n := &ast.CreateSource{Name: s.Name.Ident, Replace: s.Replace, IfNotExists: s.If.written(), URL: s.URL.X, Settings: s.Settings.L}
	if !s.Tracking {
		if n.Kind, n.Into = ast.SourceKafka, &s.Into.Ident; s.Webhook {
			n.Kind = ast.SourceWebhook
		}
	}
	if s.Map != nil {
		list := &ast.CopyFrom{Target: *n.Into}
		if err := s.Map.giveTo(list); err != nil {
			return nil, err
		}
		n.Star, n.Map, n.By = list.Star, list.Map, list.By
	}
	if s.Where != nil {
		n.Where = s.Where.X
	}
	return n, s.If.conflict(s.Replace)
}

// createSourceForm returns the form of the statement that begins with the words.
func createSourceForm(words string) *form {
	return &form{
		"CREATE [OR REPLACE] SOURCE name TRACKING | WEBHOOK INTO target [([*,] column = expression, …)] [WHERE condition] | FROM 'kafka://broker/topic' INTO target [(…)] [WHERE …] [WITH (option = value, …)]",
		[]clause{{words: words}, {words: "TRACKING"}, {words: "WEBHOOK"}, {words: "FROM"}, {words: "INTO"}, {words: "("}, {words: "WHERE"}, {words: "WITH ("}},
		production[createSourceStmt](), nil,
	}
}

type stopSourceStmt struct {
	Pause bool         `parser:"( @'PAUSE' 'SOURCE'"`
	If    ifExistsHook `parser:"| 'DROP' 'SOURCE' @@ )"`
	Name  sourceName   `parser:"@@"`
}

func (s *stopSourceStmt) node() (ast.Stmt, error) {
	if s.Pause {
		return &ast.ControlSource{Action: ast.PauseSource, Name: s.Name.Ident}, nil
	}
	return &ast.ControlSource{Action: ast.DropSource, Name: s.Name.Ident, IfExists: s.If.written}, nil
}

type resumeSourceStmt struct {
	Name  sourceName `parser:"'RESUME' 'SOURCE' @@"`
	Start bool       `parser:"( 'FROM' ( @'START'"`
	Now   bool       `parser:"| @'NOW' ) )?"`
}

func (s *resumeSourceStmt) node() (ast.Stmt, error) {
	return &ast.ControlSource{Action: ast.ResumeSource, Name: s.Name.Ident, Start: s.Start, Now: s.Now}, nil
}

type rotateKeyStmt struct {
	Name    sourceName    `parser:"'ROTATE' 'KEY' 'OF' 'SOURCE' @@"`
	Overlap *durationHook `parser:"( 'OVERLAP' @@ )?"`
}

func (s *rotateKeyStmt) node() (ast.Stmt, error) {
	n := &ast.ControlSource{Action: ast.RotateKey, Name: s.Name.Ident}
	if s.Overlap != nil {
		n.Overlap = s.Overlap.X
	}
	return n, nil
}

type sourceParkedStmt struct {
	Show   bool       `parser:"( @'SHOW'"`
	Resend bool       `parser:"| @'RESEND' | 'DROP' )"`
	Name   sourceName `parser:"'PARKED' 'OF' 'SOURCE' @@"`
}

func (s *sourceParkedStmt) node() (ast.Stmt, error) {
	if s.Show {
		return &ast.ShowSourceParked{Source: s.Name.Ident}, nil
	}
	if s.Resend {
		return &ast.ControlSource{Action: ast.ResendSourceParked, Name: s.Name.Ident}, nil
	}
	return &ast.ControlSource{Action: ast.DropSourceParked, Name: s.Name.Ident}, nil
}

func sourceParkedForm(verb string) *form {
	words := verb + " PARKED OF SOURCE"
	return &form{words + " name", []clause{{words: words}}, production[sourceParkedStmt](), nil}
}

// topicHook is the topic that a source reads or a trigger produces to.
type topicHook struct{ X ast.Expr }

func (h *topicHook) Parse(toks *lexer.PeekingLexer) error {
	return read(toks, &h.X, func(p *parser) (ast.Expr, error) {
		return p.textOrParameter("the URL of a topic in single quotes", "write 'kafka://broker:9092/topic'")
	})
}

// settingsHook is the WITH list of CREATE SOURCE. Which names a kind of source has is for the binder.
type settingsHook struct{ L []ast.Setting }

func (h *settingsHook) Parse(toks *lexer.PeekingLexer) error {
	return read(toks, &h.L, (*parser).settings)
}

func (p *parser) settings() (all []ast.Setting, err error) {
	for more := true; more; more = p.takePunct(",") {
		if p.tok.Type != tokIdent {
			return nil, syntax(spanOf(p.tok), "expected the name of an option").hint("write WITH (option = value, …)")
		}
		name := ast.Ident{Name: strings.ToLower(p.tok.Value), At: spanOf(p.tok)}
		if slices.ContainsFunc(all, func(s ast.Setting) bool { return s.Name.Name == name.Name }) {
			return nil, syntax(name.At, "the option %s is given twice", shorten(name.Name, maxShown)).hint("leave one out")
		}
		if len(all) == maxSettings {
			return nil, syntax(name.At, "there are more than %d options", maxSettings).hint("no source has that many")
		}
		p.advance()
		alone, err := p.afterOptionName(name)
		if err != nil {
			return nil, err
		}
		s, err := p.setting(name, alone)
		if err != nil {
			return nil, err
		}
		all = append(all, s)
	}
	return all, nil
}

// maxSettings bounds the search for an option that is given twice.
const maxSettings = 64

// setting reads the value of an option, unless that stands alone.
func (p *parser) setting(name ast.Ident, alone bool) (s ast.Setting, err error) {
	if alone {
		return ast.Setting{Name: name, Values: []ast.Expr{&ast.Literal{Kind: ast.LitText, Text: "true", At: name.At}}}, nil
	}
	if name.Name == ast.SettingTime {
		x, err := p.sum()
		return ast.Setting{Name: name, Values: []ast.Expr{x}}, err
	}
	if slices.Contains(ast.QuotedSettings, name.Name) {
		x, err := p.textOrParameter("the "+name.Name+" in single quotes", "write "+name.Name+" = '…', or a parameter")
		return ast.Setting{Name: name, Values: []ast.Expr{x}}, err
	}
	open := spanOf(p.tok)
	if s.Name, s.List = name, p.takePunct("("); !s.List {
		x, err := p.settingValue()
		s.Values = []ast.Expr{x}
		return s, err
	}
	if s.Values, err = listOf((*parser).settingValue)(p); err != nil {
		return s, err
	}
	return s, p.close(")", open)
}

// settingValue does not name what it finds instead of a value, which may be a secret.
func (p *parser) settingValue() (ast.Expr, error) {
	switch p.tok.Type {
	case tokText, tokParam, tokInt, tokMeasure:
		return p.factor()
	case tokIdent:
		word := p.advance()
		return &ast.Literal{Kind: ast.LitText, Text: strings.ToLower(word.Value), At: spanOf(word)}, nil
	}
	return nil, syntax(spanOf(p.tok), "expected the value of the option").hint("write a text in single quotes, a whole number, a duration or a word")
}
