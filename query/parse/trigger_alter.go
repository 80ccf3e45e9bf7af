package parse

import (
	"slices"
	"strings"

	"github.com/alecthomas/participle/v2/lexer"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/lex"
)

// ALTER TRIGGER and TEST TRIGGER.

type alterTriggerStmt struct {
	Name    triggerName        `parser:"'ALTER' 'TRIGGER' @@"`
	Segment *segmentName       `parser:"( 'ON' ( 'SEGMENT' @@"`
	Only    string             `parser:"@( 'ENTERED' | 'LEFT' )?"`
	Event   *eventName         `parser:"| 'EVENT' @@"`
	As      *rowName           `parser:"( 'AS' @@ )?"`
	After   sumHook            `parser:"( 'AFTER' @@ )?"`
	Where   needHook           `parser:"( 'WHERE' @@ )? ) )?"`
	URL     urlHook            `parser:"( 'POST' @@"`
	Topic   topicHook          `parser:"| 'PRODUCE' @@ )?"`
	Unset   unsetOptionsHook   `parser:"( 'UNSET' '(' @@ ')' )?"`
	Set     changedOptionsHook `parser:"( 'SET' '(' @@ ')' )?"`
	Add     changedOptionsHook `parser:"( 'ADD' '(' @@ ')' )?"`
	Steps   []flowStepClause   `parser:"@@*"`
	DryRun  dryRunHook         `parser:"( 'WITH' '(' @@ ')' )?"`
}

func (s *alterTriggerStmt) node() (ast.Stmt, error) {
	steps, dryRun := flowSteps(s.Steps)
	n := &ast.AlterTrigger{Name: s.Name.Ident, URL: s.URL.X, Unset: s.Unset.L, Set: s.Set.O, Add: s.Add.O, Steps: steps, DryRun: s.DryRun.On || dryRun}
	if s.Segment != nil {
		n.On = &ast.TriggerSource{Segment: s.Segment.Ident, Direction: directions[strings.ToUpper(s.Only)]}
	}
	if s.Event != nil {
		n.On = &ast.TriggerSource{Event: &ast.TriggerEvent{Name: s.Event.Ident, After: s.After.X, Where: s.Where.X}}
	}
	if s.As != nil {
		n.On.Event.As = &s.As.Ident
	}
	if s.Topic.X != nil {
		n.URL = s.Topic.X
		n.Produce = true
	}
	return n, nil
}

const (
	directionHint = "write ON SEGMENT name ENTERED directly after the trigger's name"
	eventsHint    = "write ON EVENT name AFTER … WHERE … whole, directly after the trigger's name; SHOW TRIGGERS has it under sends"
	unsetHint     = "write UNSET (once), UNSET (fields = (email)) or UNSET (headers = ('X-Team'))"
)

var alterTriggerForm = &form{
	"ALTER TRIGGER name [ON SEGMENT … | ON EVENT …] [POST 'url' | PRODUCE 'url'] [UNSET (option, …)] [SET (option = value, …)] [ADD (fields = (…), headers = (…))] [THEN AFTER 1d [WHERE (condition)] [WITH (channel = name)] …] [WITH (dry_run)]",
	[]clause{{words: "ALTER TRIGGER"}, {words: "ON", joins: "SEGMENT EVENT", open: true},
		{words: "SEGMENT", silent: true, joins: "ENTERED LEFT"}, {words: "EVENT", silent: true, joins: "AS AFTER WHERE"},
		{words: "POST"}, {words: "PRODUCE", silent: true}, {words: "UNSET ("}, {words: "SET ("}, {words: "ADD ("}, {words: "THEN AFTER"}, {words: "WITH ("}},
	production[alterTriggerStmt](),
	map[string]string{
		"ENTERED": directionHint, "LEFT": directionHint, "AFTER": eventsHint, "WHERE": eventsHint,
		"DROP": unsetHint, "RESET": unsetHint, "REMOVE": unsetHint,
	},
}

type testTriggerStmt struct {
	Name    triggerName     `parser:"'TEST' 'TRIGGER' @@"`
	Only    string          `parser:"@( 'ENTERED' | 'LEFT' )?"`
	Contact keyHook         `parser:"( 'FOR' @@ )?"`
	Options testOptionsHook `parser:"( 'WITH' '(' @@ ')' )?"`
}

// testOptionsHook is the WITH list of TEST TRIGGER.
type testOptionsHook struct{ n ast.CreateTrigger }

func (h *testOptionsHook) Parse(toks *lexer.PeekingLexer) error {
	return read(toks, &h.n, func(p *parser) (ast.CreateTrigger, error) {
		return p.triggerOptions(append(slices.Clone(ast.TestOptions), ast.OptionDryRun))
	})
}

func (s *testTriggerStmt) node() (ast.Stmt, error) {
	return &ast.TestTrigger{
		Name: s.Name.Ident, Direction: directions[strings.ToUpper(s.Only)], Contact: s.Contact.X,
		DryRun: s.Options.n.DryRun, Settings: s.Options.n.Settings,
	}, nil
}

var testTriggerForm = &form{
	"TEST TRIGGER name [ENTERED | LEFT] [FOR 'contact'] [WITH (dry_run, step = 2, address = 'text', variant = 'text')]",
	[]clause{{words: "TEST TRIGGER"}, {words: "ENTERED"}, {words: "LEFT", silent: true}, {words: "FOR"}, {words: "WITH ("}},
	production[testTriggerStmt](), nil,
}

// changedOptionsHook is the list after SET or ADD.
type changedOptionsHook struct{ O *ast.OptionValues }

func (h *changedOptionsHook) Parse(toks *lexer.PeekingLexer) error {
	return read(toks, &h.O, func(p *parser) (*ast.OptionValues, error) {
		s, err := p.triggerOptions(slices.Concat(ast.TriggerOptions, ast.TriggerStatementOptions))
		return s.Options(), err
	})
}

// unsetOptionsHook is the list after UNSET.
type unsetOptionsHook struct{ L []ast.UnsetOption }

func (h *unsetOptionsHook) Parse(toks *lexer.PeekingLexer) error {
	return read(toks, &h.L, listOf(func(p *parser) (ast.UnsetOption, error) { return p.unsetOption(ast.TriggerOptions) }))
}

func (p *parser) unsetOption(known []string) (u ast.UnsetOption, err error) {
	option := strings.ToLower(p.tok.Value)
	if p.tok.Type != tokIdent || !slices.Contains(known, option) && option != ast.UnsetSteps {
		return u, p.expected("an option: " + oneOf(known)).suggest(known...)
	}
	u.Option = ast.Ident{Name: option, At: spanOf(p.advance())}
	if !p.takePunct("=") {
		return u, nil
	}
	// No error names a token from here on: a value that was written by mistake may be a secret.
	mistake := func() error {
		return syntax(spanOf(p.tok), "UNSET takes options without values, or names of fields and headers in brackets").hint(unsetHint)
	}
	if option != "fields" && option != "headers" || !p.takePunct("(") {
		return u, mistake()
	}
	for more := true; more; more = p.takePunct(",") {
		switch {
		case option == "headers" && p.tok.Type == tokText:
			text := p.advance()
			u.Names = append(u.Names, ast.Ident{Name: lex.Unquote(text.Value), At: spanOf(text)})
		case option == "fields" && p.nameHere():
			first := identOf(p.advance())
			rest, err := p.suffixes()
			if err != nil {
				return u, err
			}
			name := ast.Name{Parts: append([]ast.Ident{first}, rest...)}
			u.Names = append(u.Names, ast.Ident{Name: ast.Dotted(name.Parts), At: name.Span()})
		default:
			return u, mistake()
		}
	}
	if !p.takePunct(")") {
		return u, mistake()
	}
	return u, nil
}

// dryRunHook is a WITH list that has nothing but dry_run.
type dryRunHook struct{ On bool }

func (h *dryRunHook) Parse(toks *lexer.PeekingLexer) error {
	return read(toks, &h.On, func(p *parser) (bool, error) {
		if p.tok.Type != tokIdent || !strings.EqualFold(p.tok.Value, ast.OptionDryRun) {
			return false, syntax(spanOf(p.tok), "expected dry_run").hint("a trigger's options are changed by ALTER TRIGGER name SET (option = value, …)")
		}
		name := identOf(p.advance())
		alone, err := p.afterOptionName(name)
		if err != nil {
			return false, err
		}
		return p.switchIsOn(name, alone)
	})
}
