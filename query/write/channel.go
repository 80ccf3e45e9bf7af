package write

import (
	"cmp"
	"slices"
	"strings"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/names"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/print"
	"github.com/musterdb/muster/storage/schema"
)

// Limits in bytes.
const (
	maxChannelName = 64
	maxReason      = 200
)

// WithRefusals returns a schema that has the table for the refusals of a channel, sch itself if it is one.
func WithRefusals(channel ast.Ident, sch *schema.Schema, clock int64) *schema.Schema {
	name := strings.ToLower(channel.Name)
	if sch.Refusals(name) != 0 {
		return sch
	}
	next := sch.Clone()
	id := max(1, sch.NextTable)
	next.Tables = append(next.Tables, schema.NewRefusals(id, name, clock))
	next.NextTable = id + 1
	return next
}

// CreateChannel checks the name, the address and the consent of CREATE CHANNEL, and returns the definition. It keeps the id of the one that
// it replaces.
func CreateChannel(s *ast.CreateChannel, sch *schema.Schema, opt bind.Options) (*schema.Segment, error) {
	if err := cmp.Or(channelCreatable(s, sch), bind.CheckParameters(s, opt.Params)); err != nil {
		return nil, err
	}
	out := &schema.Segment{ID: nextSegment(sch), Name: strings.ToLower(s.Name.Name), Address: ast.Dotted(s.Address.Parts), Created: opt.Clock}
	if !sch.Readable(out.Address) {
		return nil, names.UnknownAttribute(sch, &s.Address)
	}
	consent, err := bind.Inline(s.Consent, sch, opt)
	if err != nil {
		return nil, err
	}
	out.Text = print.Expr(consent)
	out.ConsentOfContact, err = hasContactScope(s, opt)
	if err != nil {
		return nil, err
	}
	needs, err := bind.Stored(&ast.Binary{Op: ast.OpAnd, X: &ast.IsNull{X: &s.Address}, Y: consent}, sch, opt)
	if err != nil {
		return nil, err
	}
	after := WithRefusals(s.Name, sch, opt.Clock).Clone()
	needs.Tables = append(needs.Tables, after.Refusals(out.Name))
	needs.Sort()
	setNeeds(out, needs)
	if old, replaces := sch.Channel(out.Name); replaces {
		out.ID = old.ID
		if err := replaceable(s.Name, s.Consent.Span(), sch, old, out, opt); err != nil {
			return nil, err
		}
	}
	after.PutDefinition(out)
	return out, bind.Valid(out, after, opt)
}

func hasContactScope(s *ast.CreateChannel, opt bind.Options) (bool, error) {
	if s.Options == nil || s.Options.ConsentScope == nil {
		return false, nil
	}
	scope, err := textOf(s, s.Options.ConsentScope, ast.OptionConsentScope, opt)
	if err != nil {
		return false, err
	}
	switch strings.ToLower(scope) {
	case schema.AddressScope:
		return false, nil
	case schema.ContactScope:
		return true, nil
	}
	return false, diag.New(diag.Invalid, s.Options.ConsentScope.Span(), "consent_scope is 'address' or 'contact', and not %s", phrase.Text(scope)).
		WithHint("with 'address' a false consent blocks all contacts at its address, and with 'contact' only its own")
}

func channelCreatable(s *ast.CreateChannel, sch *schema.Schema) error {
	_, exists := sch.Channel(s.Name.Name)
	switch {
	case len(s.Name.Name) > maxChannelName:
		return diag.New(diag.Limit, s.Name.At, "the name of a channel has at most %d bytes", maxChannelName).WithHint("choose a shorter one")
	case exists && !s.Replace:
		return diag.New(diag.Exists, s.Name.At, "there is a channel %s already", phrase.Name(s.Name.Name)).WithHint("ALTER CHANNEL changes it")
	case !exists && len(sch.Channels) >= schema.MaxChannels:
		return diag.New(diag.Limit, s.Name.At, "a base has at most %d channels", schema.MaxChannels).WithHint("drop one; SHOW CHANNELS lists them")
	}
	options := s.Trigger()
	for _, option := range slices.Concat(ast.TriggerOptions, ast.TriggerStatementOptions) {
		if options.HasOption(option) && !slices.Contains(ast.ChannelOptions, option) {
			return diag.New(diag.Invalid, s.Name.At, "a channel has no option %s", option).
				WithHint("give it to the trigger or the campaign; a channel has %s, %s", strings.Join(ast.ChannelOptions, ", "), ast.OptionConsentScope)
		}
	}
	return checkName(s.Name.At, "a channel", s.Name.Name, nil)
}

// Receiver binds the URL and the secret of a trigger or a channel. Each is empty if it is not given.
func Receiver(s *ast.CreateTrigger, opt bind.Options) (url, secret string, err error) {
	url, err = textOf(s, s.URL, "the URL", opt)
	if err != nil {
		return "", "", err
	}
	secret, err = textOf(s, s.Secret, "the secret", opt)
	return url, secret, err
}

// AlteredChannel is AlteredTrigger for a channel.
func AlteredChannel(before *ast.CreateChannel, alter *ast.AlterChannel, sch *schema.Schema) (*ast.CreateChannel, error) {
	s := *before
	s.Address = *cmp.Or(alter.Address, &before.Address)
	s.Consent = cmp.Or(alter.Consent, before.Consent)
	s.DryRun = alter.DryRun
	if alter.URL == nil && len(alter.Unset) == 0 && alter.Set == nil {
		if alter.Address == nil && alter.Consent == nil {
			return nil, diag.New(diag.Invalid, alter.Name.At, "the statement changes nothing").
				WithHint("write ADDRESS attribute, CONSENT (condition), POST 'url', UNSET (option) or SET (option = value)")
		}
		return &s, nil
	}
	delivery, err := AlteredTrigger(before.Trigger(), alter.Trigger(), sch)
	if err != nil {
		return nil, err
	}
	s.URL = delivery.URL
	s.Produce = delivery.Produce
	s.Options = delivery.Options()
	return &s, nil
}

// DropChannel returns the schema without a channel, unless other definitions use it.
func DropChannel(s *ast.DropChannel, sch *schema.Schema) (*schema.Schema, error) {
	ch, err := bind.Channel(s.Name, sch)
	if err != nil {
		return nil, err
	}
	out := edit(sch)
	out.DropDefinition(ch.ID)
	return edited(out, unused(s.Name, "channel", "dropped", segmentUsers(sch, ch.ID)))
}

// BoundSubscription is UNSUBSCRIBE or SUBSCRIBE, bound but for its condition.
type BoundSubscription struct {
	Channel   *schema.Segment // nil for all channels
	Contact   string
	Addresses []string
	Reason    string
	Time      int64   // ms
	Times     []int64 // of each of Addresses
	IsUndated bool    // AT NULL: the choices were made at some unknown time, and Time is the clock
	// TimeOfContact is an AT that is evaluated for each contact of the condition. It has no parameters left, and Time is the clock.
	TimeOfContact ast.Expr

	Effects    Effects
	Dependents []*schema.Segment // of a dry run: the definitions that read the channel, also through others
}

// Subscription binds UNSUBSCRIBE and SUBSCRIBE.
func Subscription(s *ast.Subscription, sch *schema.Schema, opt bind.Options) (*BoundSubscription, error) {
	isForFile := func(o ast.Option) bool {
		isDryRunOfList := o.Key.Name == ast.OptionDryRun && len(s.Addresses) > 0
		return !isDryRunOfList && (!s.Subscribe || !IsEffect(o))
	}
	if s.File == nil && (slices.ContainsFunc(s.Options, isForFile) || s.SkipBad) {
		return nil, diag.New(diag.Invalid, s.Channel.At, "WITH and ON ERROR are for a FILE").WithHint("leave them out; SUBSCRIBE takes dry_run and triggers = false, and UNSUBSCRIBE ADDRESS takes dry_run")
	}
	effects, err := EffectsOf(s.Options)
	if err != nil {
		return nil, err
	}
	ch, err := channelOfSubscription(s, sch)
	if err := cmp.Or(err, checkCopiedRefusals(s, sch)); err != nil {
		return nil, err
	}
	reason, err := textOf(s, s.Reason, "the reason", opt)
	if err != nil {
		return nil, err
	}
	if len(reason) > maxReason {
		return nil, diag.New(diag.Limit, s.Reason.Span(), "a reason has at most %d bytes", maxReason).WithHint("write a word or two, such as 'complained'")
	}
	verb, _ := s.Words()
	out := &BoundSubscription{Channel: ch, Reason: cmp.Or(reason, strings.ToLower(verb)+"d"), Effects: effects}
	if effects.DryRun && ch != nil {
		out.Dependents = allUsers(sch, ch.ID)
	}
	if s.Contact != nil {
		out.Contact, err = ContactID(s.Contact, opt)
	} else {
		out.Addresses, err = ListValues(s.Addresses, opt)
	}
	if err != nil {
		return nil, err
	}
	if len(s.MoreTimes) > 0 && (len(s.Addresses) != 1+len(s.MoreTimes) || len(out.Addresses) != len(s.Addresses)) {
		return nil, diag.New(diag.Invalid, s.MoreTimes[0].Span(), "AT has one instant, or one for each address").WithHint("write as many instants as addresses")
	}
	at := s.Time
	if literal, ok := at.(*ast.Literal); ok && literal.Kind == ast.LitNull && len(s.MoreTimes) == 0 {
		out.IsUndated = true
		at = nil
	}
	out.Time, err = subscriptionTime(at, sch, opt)
	if err != nil && s.TimeMayVary() {
		out.Time = opt.Clock
		out.TimeOfContact, err = timeOfContact(s, sch, opt)
	}
	out.Times = slices.Repeat([]int64{out.Time}, len(out.Addresses))
	for i := 0; i < len(s.MoreTimes) && err == nil; i++ {
		out.Times[1+i], err = subscriptionTime(s.MoreTimes[i], sch, opt)
	}
	return out, err
}

// channelOfSubscription returns nil for an UNSUBSCRIBE from all channels.
func channelOfSubscription(s *ast.Subscription, sch *schema.Schema) (ch *schema.Segment, err error) {
	if s.Subscribe || s.Channel.Name != "" {
		ch, err = bind.Channel(s.Channel, sch)
	}
	return ch, err
}

// checkCopiedRefusals checks REFUSALS OF CHANNEL. A dropped channel still has its refusals.
func checkCopiedRefusals(s *ast.Subscription, sch *schema.Schema) error {
	source := s.RefusalsOf
	switch {
	case source == nil:
		return nil
	case s.Subscribe || s.Channel.Name == "" || s.Time != nil || s.Reason != nil:
		return diag.New(diag.Invalid, source.At, "refusals are copied to one channel, with their own times and reasons").
			WithHint("write UNSUBSCRIBE REFUSALS OF CHANNEL %s FROM other_channel", phrase.Name(source.Name))
	case strings.EqualFold(source.Name, s.Channel.Name):
		return diag.New(diag.Invalid, source.At, "the channel %s has its own refusals already", phrase.Name(source.Name)).WithHint("after FROM, name the channel that is to get them")
	case sch.Refusals(strings.ToLower(source.Name)) == 0:
		_, err := bind.Channel(*source, sch)
		return err
	}
	return nil
}

// timeOfContact binds an AT that is no constant, and returns it as a TIMESTAMP. A DATE counts from its start, as a constant one does.
func timeOfContact(s *ast.Subscription, sch *schema.Schema, opt bind.Options) (ast.Expr, error) {
	at := s.Time.Span()
	// A SUBSCRIBE frees everybody at an address, so no contact's null or mistaken time may decide it.
	if s.Subscribe {
		return nil, diag.New(diag.Invalid, at, "SUBSCRIBE takes one instant for all contacts").
			WithHint("write AT '2026-04-01', or put the addresses and their times into a file: SUBSCRIBE FILE 'file' (address = column, time = column)")
	}
	x, err := bind.StoredExpression(s.Time, sch, opt, &names.Needs{})
	if err != nil {
		return nil, err
	}
	opt.Params = nil
	values, err := bind.OverContact(sch, opt)
	if err != nil {
		return nil, err
	}
	if err := values.CheckTime(x, "AT"); err != nil {
		return nil, err
	}
	return &ast.TryCast{Strict: true, X: x, Type: ast.TypeName{Name: schema.KindTimestamp.String(), At: at}, At: at}, nil
}

func subscriptionTime(at ast.Expr, sch *schema.Schema, opt bind.Options) (int64, error) {
	if at == nil {
		return opt.Clock, nil
	}
	b, err := constants(sch, opt)
	if err != nil {
		return 0, err
	}
	instant, err := b.Instant(at, "AT")
	// A word from the future would outlast those that really come later.
	return min(instant, opt.Clock), err
}
