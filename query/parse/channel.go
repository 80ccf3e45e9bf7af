package parse

import (
	"cmp"
	"reflect"
	"slices"

	"github.com/alecthomas/participle/v2/lexer"

	"github.com/musterdb/muster/query/ast"
)

// The statements about channels, and REACHABLE BY.

type channelName struct{ ast.Ident }

func (n *channelName) Parse(t *lexer.PeekingLexer) error {
	return named(t, &n.Ident, "the name of a channel")
}

// addressHook is the attribute that has a contact's address.
type addressHook struct{ X *ast.Name }

func (h *addressHook) Parse(toks *lexer.PeekingLexer) error {
	return read(toks, &h.X, func(p *parser) (*ast.Name, error) {
		first, err := p.ident("the attribute that has each contact's address")
		if err != nil {
			return nil, err
		}
		rest, err := p.suffixes()
		return &ast.Name{Parts: append([]ast.Ident{first}, rest...)}, err
	})
}

// reasonHook is why an address is unsubscribed or subscribed.
type reasonHook struct{ X ast.Expr }

func (h *reasonHook) Parse(toks *lexer.PeekingLexer) error {
	return read(toks, &h.X, func(p *parser) (ast.Expr, error) {
		return p.textOrParameter("a reason in single quotes", "write REASON 'complained'")
	})
}

// channelOptions includes those of triggers, so that the check of the statement can say where they belong.
var channelOptions = append([]string{ast.OptionConsentScope}, ast.TriggerOptions...)

// channelOptionsHook is the WITH list of CREATE CHANNEL.
type channelOptionsHook struct{ n ast.CreateTrigger }

func (h *channelOptionsHook) Parse(toks *lexer.PeekingLexer) error {
	return read(toks, &h.n, func(p *parser) (ast.CreateTrigger, error) {
		return p.triggerOptions(slices.Concat(channelOptions, ast.TriggerStatementOptions, []string{ast.OptionDryRun}))
	})
}

// channelChangesHook is the list after SET.
type channelChangesHook struct{ O *ast.OptionValues }

func (h *channelChangesHook) Parse(toks *lexer.PeekingLexer) error {
	return read(toks, &h.O, func(p *parser) (*ast.OptionValues, error) {
		s, err := p.triggerOptions(slices.Concat(channelOptions, ast.TriggerStatementOptions))
		return s.Options(), err
	})
}

// channelUnsetHook is the list after UNSET.
type channelUnsetHook struct{ L []ast.UnsetOption }

func (h *channelUnsetHook) Parse(toks *lexer.PeekingLexer) error {
	return read(toks, &h.L, listOf(func(p *parser) (ast.UnsetOption, error) { return p.unsetOption(channelOptions) }))
}

type createChannelStmt struct {
	Replace bool               `parser:"'CREATE' ( @'OR' 'REPLACE' )?"`
	If      ifNotExistsHook    `parser:"'CHANNEL' @@"`
	Name    channelName        `parser:"@@"`
	Address addressHook        `parser:"'ADDRESS' @@"`
	Consent needHook           `parser:"'CONSENT' '(' @@ ')'"`
	URL     urlHook            `parser:"( 'POST' @@"`
	Topic   topicHook          `parser:"| 'PRODUCE' @@ )?"`
	Options channelOptionsHook `parser:"( 'WITH' '(' @@ ')' )?"`
}

func (s *createChannelStmt) node() (ast.Stmt, error) {
	n := &ast.CreateChannel{
		Name: s.Name.Ident, Replace: s.Replace, IfNotExists: s.If.written(), Address: *s.Address.X, Consent: s.Consent.X,
		URL: cmp.Or(s.URL.X, s.Topic.X), Produce: s.Topic.X != nil, DryRun: s.Options.n.DryRun,
	}
	if options := s.Options.n.Options(); !reflect.ValueOf(*options).IsZero() {
		n.Options = options
	}
	return n, s.If.conflict(s.Replace)
}

func createChannelForm(words string) *form {
	return &form{
		"CREATE [OR REPLACE] CHANNEL name ADDRESS attribute CONSENT (condition) [POST 'url' | PRODUCE 'url'] [WITH (hours = '09:00-20:00', cap = 3 PER 7d)]",
		[]clause{{words: words}, {words: "ADDRESS", need: true}, {words: "CONSENT (", need: true}, {words: "POST"}, {words: "PRODUCE", silent: true}, {words: "WITH ("}},
		production[createChannelStmt](), nil,
	}
}

type alterChannelStmt struct {
	Name    channelName        `parser:"'ALTER' 'CHANNEL' @@"`
	Address addressHook        `parser:"( 'ADDRESS' @@ )?"`
	Consent needHook           `parser:"( 'CONSENT' '(' @@ ')' )?"`
	URL     urlHook            `parser:"( 'POST' @@"`
	Topic   topicHook          `parser:"| 'PRODUCE' @@ )?"`
	Unset   channelUnsetHook   `parser:"( 'UNSET' '(' @@ ')' )?"`
	Set     channelChangesHook `parser:"( 'SET' '(' @@ ')' )?"`
	Effects effectsHook        `parser:"( 'WITH' '(' @@ ')' )?"`
}

func (s *alterChannelStmt) node() (ast.Stmt, error) {
	return &ast.AlterChannel{
		Name: s.Name.Ident, Address: s.Address.X, Consent: s.Consent.X, URL: cmp.Or(s.URL.X, s.Topic.X), Produce: s.Topic.X != nil,
		Unset: s.Unset.L, Set: s.Set.O, DryRun: s.Effects.dryRun, Silent: s.Effects.silent,
	}, nil
}

var alterChannelForm = &form{
	"ALTER CHANNEL name [ADDRESS attribute] [CONSENT (condition)] [POST 'url' | PRODUCE 'url'] [UNSET (option, …)] [SET (option = value, …)] [WITH (dry_run, triggers = false)]",
	[]clause{{words: "ALTER CHANNEL"}, {words: "ADDRESS"}, {words: "CONSENT ("}, {words: "POST"}, {words: "PRODUCE", silent: true}, {words: "UNSET ("}, {words: "SET ("}, {words: "WITH ("}},
	production[alterChannelStmt](), nil,
}

type dropChannelStmt struct {
	If   ifExistsHook `parser:"'DROP' 'CHANNEL' @@"`
	Name channelName  `parser:"@@"`
}

func (s *dropChannelStmt) node() (ast.Stmt, error) {
	return &ast.DropChannel{Name: s.Name.Ident, IfExists: s.If.written}, nil
}

type showChannelsStmt struct {
	Contact keyHook `parser:"'SHOW' 'CHANNELS' ( 'OF' 'CONTACT' @@ )?"`
}

func (s *showChannelsStmt) node() (ast.Stmt, error) {
	return &ast.ShowChannels{Contact: s.Contact.X}, nil
}

type showRefusalsStmt struct {
	Name channelName `parser:"'SHOW' 'REFUSALS' 'OF' 'CHANNEL' @@"`
}

func (s *showRefusalsStmt) node() (ast.Stmt, error) {
	return &ast.ShowRefusals{Channel: s.Name.Ident}, nil
}

// addresseesClause says whose addresses a statement is about.
type addresseesClause struct {
	Contact   keyHook      `parser:"'CONTACT' @@"`
	Addresses idsHook      `parser:"| 'ADDRESS' @@"`
	Where     needHook     `parser:"| 'CONTACTS' 'WHERE' '(' @@ ')'"`
	Refusals  *channelName `parser:"| 'REFUSALS' 'OF' 'CHANNEL' @@"`
	File      fileHook     `parser:"| 'FILE' @@"`
	Columns   assignsHook  `parser:"( '(' @@ ')' )?"`
}

type subscriptionStmt struct {
	Out     *addresseesClause `parser:"( 'UNSUBSCRIBE' @@"`
	From    channelName       `parser:"( 'FROM' @@ )?"`
	In      *addresseesClause `parser:"| 'SUBSCRIBE' @@"`
	To      channelName       `parser:"'TO' @@ )"`
	Time    sumHook           `parser:"( 'AT' @@"`
	More    []sumHook         `parser:"( ',' @@ )* )?"`
	Reason  reasonHook        `parser:"( 'REASON' @@ )?"`
	Options fileOptionsHook   `parser:"( 'WITH' '(' @@ ')' )?"`
	Skip    bool              `parser:"( 'ON' 'ERROR' @'SKIP'"`
	Rejects fileHook          `parser:"( 'REJECTS' 'TO' @@ )? )?"`
}

func (s *subscriptionStmt) node() (ast.Stmt, error) {
	whom := cmp.Or(s.Out, s.In)
	n := &ast.Subscription{
		Subscribe: s.In != nil, Contact: whom.Contact.X, Addresses: whom.Addresses.L, Where: whom.Where.X, File: whom.File.X, Map: whom.Columns.L,
		Channel: cmp.Or(s.From.Ident, s.To.Ident), Time: s.Time.X, Reason: s.Reason.X, Options: s.Options.L, SkipBad: s.Skip, RejectsTo: s.Rejects.X,
	}
	if whom.Refusals != nil {
		n.RefusalsOf = &whom.Refusals.Ident
	}
	for _, time := range s.More {
		n.MoreTimes = append(n.MoreTimes, time.X)
	}
	return n, nil
}

func subscriptionForm(verb, preposition string) *form {
	whom := "CONTACT 'id' | ADDRESS 'address', … | CONTACTS WHERE (condition) | FILE 'file' [(address = column, time = column)]"
	firstWords := "CONTACT ADDRESS CONTACTS FILE"
	channel := preposition + " channel"
	refuses := verb == "UNSUBSCRIBE"
	if refuses {
		whom += " | REFUSALS OF CHANNEL name"
		firstWords += " REFUSALS"
		channel = "[" + channel + "]"
	}
	return &form{
		verb + " " + whom + " " + channel + " [AT instant, …] [REASON 'text'] [WITH (option = value, …)] [ON ERROR SKIP [REJECTS TO 'file']]",
		[]clause{{words: verb, joins: firstWords, open: true}, {words: "CONTACT", silent: true}, {words: "ADDRESS", silent: true, joins: ","},
			{words: "CONTACTS WHERE (", silent: true}, {words: "FILE", silent: true}, {words: "REFUSALS OF CHANNEL", silent: true},
			{words: preposition, need: !refuses}, {words: "AT"}, {words: "REASON"}, {words: "WITH ("}, {words: "ON ERROR SKIP"}, {words: "REJECTS TO"}},
		production[subscriptionStmt](), nil,
	}
}
