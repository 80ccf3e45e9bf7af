package parse

import (
	"slices"
	"strings"

	"github.com/alecthomas/participle/v2/lexer"

	"github.com/musterdb/muster/query/ast"
)

// The statements about campaigns, and REPORT.

type createCampaignStmt struct {
	Replace  bool                `parser:"'CREATE' ( @'OR' 'REPLACE' )?"`
	If       ifNotExistsHook     `parser:"'CAMPAIGN' @@"`
	Name     campaignName        `parser:"@@"`
	Audience needHook            `parser:"'FOR' @@"`
	Options  campaignOptionsHook `parser:"( 'WITH' '(' @@ ')' )?"`
}

func (s *createCampaignStmt) node() (ast.Stmt, error) {
	n := &ast.CreateCampaign{Name: s.Name.Ident, Replace: s.Replace, IfNotExists: s.If.written(), Audience: s.Audience.X, Options: s.Options.L}
	return n, s.If.conflict(s.Replace)
}

func createCampaignForm(words string) *form {
	return &form{"CREATE [OR REPLACE] CAMPAIGN name FOR condition [WITH (channel = name, option = value, …)]",
		[]clause{{words: words}, {words: "FOR", need: true, joins: "AND OR"}, {words: "WITH ("}}, production[createCampaignStmt](), nil}
}

type alterCampaignStmt struct {
	Name     campaignName        `parser:"'ALTER' 'CAMPAIGN' @@"`
	Audience needHook            `parser:"( 'FOR' @@ )?"`
	Unset    campaignUnsetHook   `parser:"( 'UNSET' '(' @@ ')' )?"`
	Set      campaignOptionsHook `parser:"( 'SET' '(' @@ ')' )?"`
	Options  campaignVersionHook `parser:"( 'WITH' '(' @@ ')' )?"`
}

func (s *alterCampaignStmt) node() (ast.Stmt, error) {
	return &ast.AlterCampaign{Name: s.Name.Ident, Audience: s.Audience.X, Unset: s.Unset.L, Set: s.Set.L, Options: s.Options.L}, nil
}

var alterCampaignForm = &form{"ALTER CAMPAIGN name [FOR condition] [UNSET (option, …)] [SET (option = value, …)] [WITH (if_version = n)]",
	[]clause{{words: "ALTER CAMPAIGN"}, {words: "FOR", joins: "AND OR"}, {words: "UNSET ("}, {words: "SET ("}, {words: "WITH ("}},
	production[alterCampaignStmt](), nil}

type sendCampaignStmt struct {
	Name    campaignName    `parser:"'SEND' 'CAMPAIGN' @@"`
	Options sendOptionsHook `parser:"( 'WITH' '(' @@ ')' )?"`
}

func (s *sendCampaignStmt) node() (ast.Stmt, error) {
	return &ast.SendCampaign{Name: s.Name.Ident, Options: s.Options.L}, nil
}

var sendCampaignForm = &form{"SEND CAMPAIGN name [WITH (dry_run | if_version = n, if_recipients = n)]",
	[]clause{{words: "SEND CAMPAIGN"}, {words: "WITH ("}}, production[sendCampaignStmt](),
	map[string]string{"AT": "the time belongs to the campaign: ALTER CAMPAIGN name SET (at = '2027-01-31 09:00')"}}

type controlCampaignStmt struct {
	Verb string       `parser:"@( 'PAUSE' | 'RESUME' | 'CANCEL' )"`
	Name campaignName `parser:"'CAMPAIGN' @@"`
}

func (s *controlCampaignStmt) node() (ast.Stmt, error) {
	action := slices.Index(ast.CampaignVerbs, strings.ToUpper(s.Verb))
	return &ast.ControlCampaign{Action: ast.CampaignAction(action), Name: s.Name.Ident}, nil
}

func controlCampaignForm(verb string) *form {
	return &form{verb + " CAMPAIGN name", []clause{{words: verb + " CAMPAIGN"}}, production[controlCampaignStmt](), nil}
}

type dropCampaignStmt struct {
	If   ifExistsHook `parser:"'DROP' 'CAMPAIGN' @@"`
	Name campaignName `parser:"@@"`
}

func (s *dropCampaignStmt) node() (ast.Stmt, error) {
	return &ast.ControlCampaign{Action: ast.DropCampaign, Name: s.Name.Ident, IfExists: s.If.written}, nil
}

type showCampaignsStmt struct {
	Word string `parser:"'SHOW' @'CAMPAIGNS'"`
}

func (*showCampaignsStmt) node() (ast.Stmt, error) { return &ast.ShowCampaigns{}, nil }

type showCampaignStmt struct {
	Name campaignName `parser:"'SHOW' 'CAMPAIGN' @@"`
}

func (s *showCampaignStmt) node() (ast.Stmt, error) {
	return &ast.ShowCampaigns{Name: &s.Name.Ident}, nil
}

type showEventRolesStmt struct {
	Word string `parser:"'SHOW' 'EVENT' @'ROLES'"`
}

func (*showEventRolesStmt) node() (ast.Stmt, error) { return &ast.ShowEventRoles{}, nil }

type reportStmt struct {
	Campaign  *campaignName     `parser:"'REPORT' ( 'CAMPAIGN' @@"`
	Trigger   *triggerName      `parser:"| 'TRIGGER' @@ | 'CAMPAIGNS' )"`
	By        string            `parser:"( 'BY' ( @( 'VARIANT' | 'CHANNEL' | 'STEP' )"`
	Waterfall *waterfallName    `parser:"| 'WATERFALL' @@"`
	Segments  watchedHook       `parser:"| 'SEGMENT' @@ ) )?"`
	Options   reportOptionsHook `parser:"( 'WITH' '(' @@ ')' )?"`
}

func (s *reportStmt) node() (ast.Stmt, error) {
	by := slices.Index(ast.ReportSplits, strings.ToUpper(s.By))
	n := &ast.Report{By: ast.ReportSplit(by), Segments: s.Segments.L, Options: s.Options.L}
	if s.Campaign != nil {
		n.Campaign = &s.Campaign.Ident
	}
	if s.Trigger != nil {
		n.Trigger = &s.Trigger.Ident
	}
	if s.Waterfall != nil {
		n.Waterfall = &s.Waterfall.Ident
	}
	return n, nil
}

var reportForm = &form{"REPORT CAMPAIGN name | TRIGGER name | CAMPAIGNS [BY VARIANT | CHANNEL | STEP | WATERFALL name | SEGMENT a, …] [WITH (within = 7d, since = instant, before = instant)]",
	[]clause{{words: "REPORT"}, {words: "BY", joins: "VARIANT CHANNEL STEP WATERFALL SEGMENT", open: true}, {words: "WITH ("}}, production[reportStmt](), nil}

type reportLiftStmt struct {
	Options liftOptionsHook `parser:"'REPORT' 'LIFT' 'WITH' '(' @@ ')'"`
}

func (s *reportLiftStmt) node() (ast.Stmt, error) { return &ast.ReportLift{Options: s.Options.L}, nil }

var reportLiftForm = &form{"REPORT LIFT WITH (targeted = n, targeted_bought = n, held_out = n, held_out_bought = n [, running])",
	[]clause{{words: "REPORT LIFT"}, {words: "WITH (", need: true}}, production[reportLiftStmt](), nil}

type campaignName struct{ ast.Ident }

func (n *campaignName) Parse(t *lexer.PeekingLexer) error {
	return named(t, &n.Ident, "the name of a campaign")
}

// The lists of options, without their brackets.
type (
	campaignOptionsHook struct{ L []ast.CampaignOption }
	campaignVersionHook struct{ L []ast.CampaignOption }
	sendOptionsHook     struct{ L []ast.CampaignOption }
	reportOptionsHook   struct{ L []ast.CampaignOption }
	liftOptionsHook     struct{ L []ast.CampaignOption }
	campaignUnsetHook   struct{ L []ast.Ident }
)

func (h *campaignOptionsHook) Parse(t *lexer.PeekingLexer) error {
	return readCampaignOptions(t, &h.L, append(slices.Clone(ast.CampaignOptions), ast.OptionIfVersion))
}

func (h *campaignVersionHook) Parse(t *lexer.PeekingLexer) error {
	return readCampaignOptions(t, &h.L, []string{ast.OptionIfVersion})
}

func (h *sendOptionsHook) Parse(t *lexer.PeekingLexer) error {
	return readCampaignOptions(t, &h.L, ast.SendOptions)
}

func (h *reportOptionsHook) Parse(t *lexer.PeekingLexer) error {
	return readCampaignOptions(t, &h.L, ast.ReportOptions)
}

func (h *liftOptionsHook) Parse(t *lexer.PeekingLexer) error {
	return readCampaignOptions(t, &h.L, ast.LiftOptions)
}

func (h *campaignUnsetHook) Parse(t *lexer.PeekingLexer) error {
	return read(t, &h.L, listOf(func(p *parser) (ast.Ident, error) { return p.optionAmong(ast.CampaignOptions) }))
}

func readCampaignOptions(t *lexer.PeekingLexer, into *[]ast.CampaignOption, known []string) error {
	return read(t, into, listOf(func(p *parser) (ast.CampaignOption, error) { return p.campaignOption(known) }))
}

func (p *parser) optionAmong(known []string) (ast.Ident, error) {
	name := strings.ToLower(p.tok.Value)
	if p.tok.Type != tokIdent || !slices.Contains(known, name) {
		return ast.Ident{}, p.expected("an option: " + oneOf(known)).suggest(known...)
	}
	return ast.Ident{Name: name, At: spanOf(p.advance())}, nil
}

func (p *parser) campaignOption(known []string) (o ast.CampaignOption, err error) {
	o.Name, err = p.optionAmong(known)
	if err != nil {
		return o, err
	}
	alone, err := p.afterOptionName(o.Name)
	if err != nil || alone {
		return o, err
	}
	switch o.Name.Name {
	case "fields":
		o.Items, err = bracketedList(p, (*parser).sentField, "write fields = (first_name, country)")
		p.inItem = false
	case "split":
		o.Shares, err = bracketedList(p, (*parser).assign, "write the percent of each variant: split = (a = 50, b = 50)")
	default:
		o.X, err = p.sum()
	}
	if err == nil && o.Name.Name == "rate" && p.takeWords("PER") {
		o.Per, err = p.duration("a duration such as 1m")
	}
	return o, err
}

func bracketedList[T any](p *parser, element func(*parser) (T, error), hint string) ([]T, error) {
	if !p.punct("(") {
		return nil, p.expected("a list in brackets").hint("%s", hint)
	}
	open := spanOf(p.advance())
	all, err := listOf(element)(p)
	if err != nil {
		return nil, err
	}
	return all, p.close(")", open)
}
