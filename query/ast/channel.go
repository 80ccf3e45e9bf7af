package ast

// ChannelOptions are those of TriggerOptions that a channel has.
var ChannelOptions = []string{"hours", "zone", "cap", "rate", "secret", "headers", "tls", "ca", "sasl", "user", "password"}

// OptionConsentScope is the option of a channel that no trigger has.
const OptionConsentScope = "consent_scope"

// Reachable is REACHABLE BY channel.
type Reachable struct {
	Channel Ident
	At      Span
}

func (*Reachable) expr() {}

// Span implements Expr.
func (x *Reachable) Span() Span { return x.At }

// CreateChannel is CREATE [OR REPLACE] CHANNEL name ADDRESS attribute CONSENT (condition) [POST | PRODUCE 'url'] [WITH (options)].
type CreateChannel struct {
	Name        Ident
	Replace     bool
	IfNotExists bool
	Address     Name
	Consent     Expr
	URL         Expr `ast:"optional"` // a text literal or a parameter
	Produce     bool
	Options     *OptionValues `ast:"optional"`
	DryRun      bool
}

// Trigger returns a trigger with the channel's name, receiver and options.
func (s *CreateChannel) Trigger() *CreateTrigger {
	t := s.Options.Trigger()
	t.Name = s.Name
	t.Direction = OnlyEntered
	t.URL = s.URL
	t.Produce = s.Produce
	t.DryRun = s.DryRun
	return t
}

// AlterChannel is ALTER CHANNEL name [ADDRESS attribute] [CONSENT (condition)] [POST | PRODUCE 'url'] [UNSET (option, …)] [SET (options)]
// [WITH (dry_run, triggers = false)].
type AlterChannel struct {
	Name    Ident
	Address *Name `ast:"optional"`
	Consent Expr  `ast:"optional"`
	URL     Expr  `ast:"optional"`
	Produce bool
	Unset   []UnsetOption `ast:"optional"`
	Set     *OptionValues `ast:"optional"`
	DryRun  bool
	Silent  bool // triggers = false
}

// Trigger returns the same changes of receiver and options for a trigger.
func (s *AlterChannel) Trigger() *AlterTrigger {
	return &AlterTrigger{Name: s.Name, URL: s.URL, Produce: s.Produce, Unset: s.Unset, Set: s.Set, DryRun: s.DryRun}
}

// DropChannel is DROP CHANNEL [IF EXISTS] name.
type DropChannel struct {
	Name     Ident
	IfExists bool
}

// ShowChannels is SHOW CHANNELS [OF CONTACT 'id'].
type ShowChannels struct {
	Contact Expr `ast:"optional"`
}

// ShowRefusals is SHOW REFUSALS OF CHANNEL name.
type ShowRefusals struct{ Channel Ident }

// Subscription is UNSUBSCRIBE whom [FROM channel] or SUBSCRIBE whom TO channel, with [AT instant] [REASON 'text']. One of Contact,
// Addresses, Where, File and RefusalsOf says whom.
type Subscription struct {
	Subscribe bool
	Contact   Expr     `ast:"optional"`
	Addresses []Expr   `ast:"optional"`
	Where     Expr     `ast:"optional"`
	File      *Literal `ast:"optional"`
	Map       []Assign `ast:"optional"` // the columns of File
	Channel   Ident    `ast:"optional"` // has no Name if the statement is for all channels
	Time      Expr     `ast:"optional"`
	Reason    Expr     `ast:"optional"`

	RefusalsOf *Ident `ast:"optional"` // the channel whose refusals are copied

	MoreTimes []Expr `ast:"optional"` // after Time, so that each address has its own

	// These are as in CopyFrom, and need File.
	Options   []Option `ast:"optional"`
	SkipBad   bool
	RejectsTo *Literal `ast:"optional"`
}

// Words returns the statement's first word, and the one before the channel.
func (s *Subscription) Words() (verb, preposition string) {
	if s.Subscribe {
		return "SUBSCRIBE", "TO"
	}
	return "UNSUBSCRIBE", "FROM"
}

// TimeMayVary says whether the statement has a condition, and an AT that may read each contact's data. A name may still turn out to be
// that of a constant.
func (s *Subscription) TimeMayVary() (reads bool) {
	if s.Where == nil || s.Time == nil {
		return false
	}
	Walk(s.Time, func(x Expr) bool {
		switch x.(type) {
		case *Literal, *Param, *Unary, *Binary, *Paren, *Call, *TryCast, *Case, *Between, *In, *IsNull:
		default:
			reads = true
		}
		return !reads
	})
	return reads
}

func (*CreateChannel) stmt() {}
func (*AlterChannel) stmt()  {}
func (*DropChannel) stmt()   {}
func (*ShowChannels) stmt()  {}
func (*ShowRefusals) stmt()  {}
func (*Subscription) stmt()  {}

func (e *expressions) subscription(s *Subscription) {
	e.add(s.Contact, s.Where)
	e.add(s.Addresses...)
	e.files(s)
	e.assigns(s.Map)
	e.add(s.Time)
	e.add(s.MoreTimes...)
	e.add(s.Reason)
	e.options(s.Options)
}
