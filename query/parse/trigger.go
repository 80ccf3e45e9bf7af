package parse

import (
	"cmp"
	"slices"
	"strings"

	"github.com/alecthomas/participle/v2/lexer"

	"github.com/musterdb/muster/query/ast"
)

// The statements about triggers.

type triggerName struct{ ast.Ident }

func (n *triggerName) Parse(t *lexer.PeekingLexer) error {
	return named(t, &n.Ident, "the name of a trigger")
}

// rowName is what the expressions of a trigger call its event.
type rowName struct{ ast.Ident }

func (n *rowName) Parse(t *lexer.PeekingLexer) error {
	return named(t, &n.Ident, "a name for the event")
}

type createTriggerStmt struct {
	Replace bool               `parser:"'CREATE' ( @'OR' 'REPLACE' )?"`
	If      ifNotExistsHook    `parser:"'TRIGGER' @@"`
	Name    triggerName        `parser:"@@"`
	Segment segmentName        `parser:"'ON' ( 'SEGMENT' @@"`
	Only    string             `parser:"@( 'ENTERED' | 'LEFT' )?"`
	Event   *eventName         `parser:"| 'EVENT' @@"`
	As      *rowName           `parser:"( 'AS' @@ )?"`
	After   sumHook            `parser:"( 'AFTER' @@ )?"`
	Where   needHook           `parser:"( 'WHERE' @@ )? )"`
	URL     urlHook            `parser:"( 'POST' @@"`
	Topic   topicHook          `parser:"| 'PRODUCE' @@ )?"`
	Options triggerOptionsHook `parser:"( 'WITH' '(' @@ ')' )?"`
	Steps   []flowStepClause   `parser:"@@*"`
}

type flowStepClause struct {
	After   durationHook    `parser:"'THEN' 'AFTER' @@"`
	Where   needHook        `parser:"( 'WHERE' '(' @@ ')' )?"`
	Options stepOptionsHook `parser:"( 'WITH' '(' @@ ')' )?"`
}

// flowSteps returns the steps, and whether dry_run stands among their options.
func flowSteps(clauses []flowStepClause) (steps []ast.FlowStep, dryRun bool) {
	for _, c := range clauses {
		step := ast.FlowStep{After: c.After.X, Where: c.Where.X}
		if g := c.Options.n.Guards; g != nil {
			step.Channel = g.Channel
		}
		steps = append(steps, step)
		dryRun = dryRun || c.Options.n.DryRun
	}
	return steps, dryRun
}

// stepOptionsHook is the WITH list of a step. It also takes dry_run, because the WITH that ends ALTER TRIGGER stands in the same place.
type stepOptionsHook struct{ n ast.CreateTrigger }

func (h *stepOptionsHook) Parse(toks *lexer.PeekingLexer) error {
	return read(toks, &h.n, func(p *parser) (ast.CreateTrigger, error) {
		return p.triggerOptions(append(slices.Clone(ast.StepOptions), ast.OptionDryRun))
	})
}

var directions = map[string]ast.Direction{"ENTERED": ast.OnlyEntered, "LEFT": ast.OnlyLeft}

func (s *createTriggerStmt) node() (ast.Stmt, error) {
	n := s.Options.n
	steps, dryRun := flowSteps(s.Steps)
	n.Steps, n.DryRun = steps, n.DryRun || dryRun
	n.Name, n.Replace, n.Segment, n.URL = s.Name.Ident, s.Replace, s.Segment.Ident, s.URL.X
	n.Direction, n.IfNotExists = directions[strings.ToUpper(s.Only)], s.If.written()
	if s.Event != nil {
		n.Event = &ast.TriggerEvent{Name: s.Event.Ident, After: s.After.X, Where: s.Where.X}
	}
	if s.As != nil {
		n.Event.As = &s.As.Ident
	}
	if s.Topic.X != nil {
		n.URL, n.Produce = s.Topic.X, true
	}
	return &n, s.If.conflict(s.Replace)
}

// createTriggerForm returns the form of the statement that begins with the words.
func createTriggerForm(words string) *form {
	const both = "without ENTERED and LEFT a trigger sends both"
	return &form{
		"CREATE [OR REPLACE] TRIGGER name ON SEGMENT name [ENTERED | LEFT] | ON EVENT name [AS name] [AFTER 2d] [WHERE condition] POST 'url' | PRODUCE 'kafka://broker/topic' [WITH (fields = (attribute, …), batch = 100, retry = 1h, secret = 'whsec_…')] [THEN AFTER 1d [WHERE (condition)] [WITH (channel = name)] …]",
		[]clause{{words: words}, {words: "ON", need: true, joins: "SEGMENT EVENT", open: true},
			{words: "SEGMENT", silent: true, joins: "ENTERED LEFT"}, {words: "LEFT", silent: true}, {words: "ENTERED", silent: true},
			{words: "EVENT", silent: true, joins: "AS AFTER WHERE"}, {words: "AS", silent: true, joins: "AFTER WHERE"},
			{words: "AFTER", silent: true, joins: "WHERE"}, {words: "WHERE", silent: true, joins: "AND OR"},
			{words: "POST", need: true}, {words: "PRODUCE", silent: true}, {words: "WITH ("}, {words: "THEN AFTER"}},
		production[createTriggerStmt](), map[string]string{"OR": both, "AND": both},
	}
}

type stopTriggerStmt struct {
	Pause bool         `parser:"( @'PAUSE' 'TRIGGER'"`
	If    ifExistsHook `parser:"| 'DROP' 'TRIGGER' @@ )"`
	Name  triggerName  `parser:"@@"`
}

func (s *stopTriggerStmt) node() (ast.Stmt, error) {
	if s.Pause {
		return &ast.ControlTrigger{Action: ast.PauseTrigger, Name: s.Name.Ident}, nil
	}
	return &ast.ControlTrigger{Action: ast.DropTrigger, Name: s.Name.Ident, IfExists: s.If.written}, nil
}

type resumeTriggerStmt struct {
	Name  triggerName `parser:"'RESUME' 'TRIGGER' @@"`
	Start bool        `parser:"( 'FROM' ( @'START'"`
	Now   bool        `parser:"| @'NOW'"`
	From  replayHook  `parser:"| @@ ) )?"`
	Skip  sumHook     `parser:"( 'SKIP' 'BEFORE' @@ )?"`
}

func (s *resumeTriggerStmt) node() (ast.Stmt, error) {
	return &ast.ControlTrigger{Action: ast.ResumeTrigger, Name: s.Name.Ident, Start: s.Start, Now: s.Now, From: s.From.X, SkipBefore: s.Skip.X}, nil
}

type parkedStmt struct {
	Verb string      `parser:"@( 'SHOW' | 'RESEND' | 'DROP' )"`
	Name triggerName `parser:"'PARKED' 'OF' 'TRIGGER' @@"`
}

func (s *parkedStmt) node() (ast.Stmt, error) {
	switch strings.ToUpper(s.Verb) {
	case "SHOW":
		return &ast.ShowParked{Trigger: s.Name.Ident}, nil
	case "RESEND":
		return &ast.ControlTrigger{Action: ast.ResendParked, Name: s.Name.Ident}, nil
	}
	return &ast.ControlTrigger{Action: ast.DropParked, Name: s.Name.Ident}, nil
}

func parkedForm(verb string) *form {
	words := verb + " PARKED OF TRIGGER"
	return &form{words + " name", []clause{{words: words}}, production[parkedStmt](), nil}
}

// urlHook is where a trigger posts.
type urlHook struct{ X ast.Expr }

func (h *urlHook) Parse(toks *lexer.PeekingLexer) error {
	return read(toks, &h.X, func(p *parser) (ast.Expr, error) {
		return p.textOrParameter("a URL in single quotes", "write POST 'https://example.com/hook'")
	})
}

// replayHook is the position from which a trigger goes on.
type replayHook struct{ X ast.Expr }

func (h *replayHook) Parse(toks *lexer.PeekingLexer) error {
	return read(toks, &h.X, func(p *parser) (ast.Expr, error) {
		return p.textOrParameter("'position', START or NOW after FROM", "SHOW TRIGGERS and WATCH answer positions")
	})
}

// textOrParameter does not name what it finds instead, which may be a secret.
func (p *parser) textOrParameter(what, hint string) (ast.Expr, error) {
	if p.tok.Type != tokText && p.tok.Type != tokParam {
		return nil, syntax(spanOf(p.tok), "expected %s", what).hint("%s", hint)
	}
	return p.factor()
}

// triggerOptionsHook is the WITH list of CREATE TRIGGER.
type triggerOptionsHook struct{ n ast.CreateTrigger }

func (h *triggerOptionsHook) Parse(toks *lexer.PeekingLexer) error {
	return read(toks, &h.n, func(p *parser) (ast.CreateTrigger, error) {
		return p.triggerOptions(slices.Concat(ast.TriggerOptions, ast.TriggerStatementOptions, []string{ast.OptionDryRun}))
	})
}

const weekdaysHint = "weekdays are a part of hours: hours = 'Mon-Fri 09:00-20:00'"

// misplacedOptions are hints for what is no option of a trigger, but has a place of its own.
var misplacedOptions = map[string]string{
	"url":            "the URL follows POST: ALTER TRIGGER name POST 'url'",
	"days":           weekdaysHint,
	"weekdays":       weekdaysHint,
	ast.OptionDryRun: "write WITH (dry_run) at the end of the statement",

	ast.OptionConsentScope: "it is an option of the channel: ALTER CHANNEL name SET (consent_scope = 'contact')",
}

// triggerOptions reads a list of the known options.
func (p *parser) triggerOptions(known []string) (n ast.CreateTrigger, _ error) {
	seen := map[string]bool{}
	for {
		option := strings.ToLower(p.tok.Value)
		if p.tok.Type != tokIdent || !contains(known, option) {
			unknown := p.expected("an option: " + oneOf(known))
			if hint := misplacedOptions[option]; hint != "" {
				return n, unknown.hint("%s", hint)
			}
			return n, unknown.suggest(known...)
		}
		if seen[option] {
			return n, syntax(spanOf(p.tok), "the option %s is given twice", option).hint("leave one out")
		}
		seen[option] = true
		name := ast.Ident{Name: option, At: spanOf(p.advance())}
		alone, err := p.afterOptionName(name)
		if err != nil {
			return n, err
		}
		switch option {
		case ast.OptionDryRun:
			n.DryRun, err = p.switchIsOn(name, alone)
		case "method", "path", "body", "accept", "left_method", "left_path", "left_body", "left_accept":
			var s ast.Setting
			s, err = p.setting(name, alone)
			n.Request = append(n.Request, s)
		case "fields":
			var f sentFields
			f, err = p.sentFields()
			n.Fields, n.Items = f.names, f.items
		case "headers":
			n.Headers, err = p.headers()
		case "batch":
			n.Batch, err = p.whole("the number of transitions in a request")
		case "retry":
			n.Retry, err = p.duration("a duration such as 1h")
		case "park_errors":
			n.ParkErrors, err = p.switchValue(name, alone)
		case "paused":
			n.Paused, err = p.switchValue(name, alone)
		case ast.OptionIfVersion:
			n.IfVersion, err = p.textOrParameter("the version in single quotes", "SHOW TRIGGERS has it")
		case ast.OptionConsentScope:
			n.ConsentScope, err = p.textOrParameter("'address' or 'contact' in single quotes", "write consent_scope = 'contact'")
		case "secret":
			n.Secret, err = p.textOrParameter("the secret in single quotes", "write secret = 'whsec_…'")
		case "tls", "ca", "sasl", "user", "password", "step", "address", "variant":
			var s ast.Setting
			s, err = p.setting(name, alone)
			n.Settings = append(n.Settings, s)
		default:
			n.Guards = cmp.Or(n.Guards, &ast.Guards{})
			err = p.guard(name, alone, n.Guards)
		}
		if err != nil || !p.takePunct(",") {
			return n, err
		}
	}
}
