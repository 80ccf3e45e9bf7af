package api

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/musterdb/muster/cluster/api/internal/describe"
	"github.com/musterdb/muster/cluster/auth"
	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/live/guard"
	"github.com/musterdb/muster/cluster/marketing/consent"
	"github.com/musterdb/muster/cluster/protocol"
	"github.com/musterdb/muster/cluster/webhook"
	"github.com/musterdb/muster/engine/incremental/transition"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/lex"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/schema"
)

// channelChange is CREATE CHANNEL or ALTER CHANNEL, bound.
type channelChange struct {
	stmt       *ast.CreateChannel
	definition *schema.Segment
	channel    *catalog.Channel
	old        *catalog.Channel // nil if it is not declared yet
	newSecret  bool             // the server has made it, and only this answer shows it
	silent     bool             // triggers = false
}

func (x *execution) boundChannel(stmt *ast.CreateChannel, sch *schema.Schema, opt bind.Options) (*channelChange, error) {
	definition, err := write.CreateChannel(stmt, sch, opt)
	if err != nil {
		return nil, err
	}
	c := &channelChange{
		stmt: stmt, definition: definition, channel: &catalog.Channel{Refusals: sch.Refusals(definition.Name)},
		old: x.node.Catalog().Channel(sch.Base, definition.Name),
	}
	d := &c.channel.TriggerDefinition
	delivery := stmt.Trigger()
	delivery.Items = []ast.Item{{X: stmt.Consent}} // or its parameters would count as unused
	d.URL, d.Secret, err = write.Receiver(delivery, opt)
	if err != nil {
		return nil, err
	}
	if err := x.bindReceiver(delivery, d, sch); err != nil {
		return nil, err
	}
	d.Guards, err = guard.Bind(delivery, sch)
	if err != nil {
		return nil, err
	}
	if d.Guards != nil {
		d.Guards.Channel = "" // which a cap implies for a trigger
	}
	switch {
	case d.URL == "", d.Produces(), d.Secret != "":
	case c.old != nil && c.old.Secret != "":
		d.Secret = c.old.Secret
	default:
		d.Secret = webhook.NewSecret()
		c.newSecret = true
	}
	mask := x.policy(sch).Mask
	return c, cmp.Or(mask.CheckDefinition(definition), mask.CheckTrigger(d), x.checkGovernedTriggers(definition.Name, sch))
}

// checkGovernedTriggers refuses to change the channel of a hidden trigger, which could be redirected that way.
func (x *execution) checkGovernedTriggers(channel string, sch *schema.Schema) (err error) {
	for _, t := range x.node.Catalog().Triggers(sch.Base) {
		if t.Rules().SendsOn(channel) {
			err = cmp.Or(err, x.policy(sch).Mask.CheckTrigger(&t.TriggerDefinition))
		}
	}
	return err
}

// alteredChannel binds ALTER CHANNEL as a replacement of the stored definition, as boundAlteration does for a trigger.
func (x *execution) alteredChannel(stmt *ast.AlterChannel, sch *schema.Schema, opt bind.Options) (*channelChange, error) {
	definition, err := bind.Channel(stmt.Name, sch)
	if err != nil {
		return nil, err
	}
	old := x.node.Catalog().Channel(sch.Base, definition.Name)
	if old == nil {
		return nil, catalog.ErrStale
	}
	given := len(x.req.Text)
	literal := func(_, value string) string { return lex.Quote(value, '\'') }
	stored, err := parse.Statement(strings.Repeat(" ", given) + describe.ChannelText(definition, old, literal))
	if err != nil { // which may quote a secret
		return nil, diag.New(diag.Invalid, stmt.Name.At, "the channel's definition cannot be read back").WithHint("write it whole, with CREATE OR REPLACE CHANNEL")
	}
	replacement, err := write.AlteredChannel(stored.(*ast.CreateChannel), stmt, sch)
	if err != nil {
		return nil, err
	}
	replacement.Replace = true
	c, err := x.boundChannel(replacement, sch, opt)
	if known, ok := errors.AsType[*diag.Error](err); ok && known.Span.End > given {
		moved := *known
		moved.Span = stmt.Name.At
		return nil, &moved
	}
	if err != nil {
		return nil, err
	}
	c.silent = stmt.Silent
	return c, x.checkKeptCredentials(stmt.Trigger(), sch, old.URL, &c.channel.TriggerDefinition)
}

func (x *execution) createChannel(ctx context.Context, stmt *ast.CreateChannel) error {
	return x.putChannel(ctx, func(sch *schema.Schema) (*channelChange, error) {
		c, err := x.boundChannel(stmt, sch, x.bindOptions(sch))
		if err == nil && c.old != nil {
			err = refuseLostGuards("channel", stmt.Name, c.old.Guards, c.channel.Guards)
		}
		return c, err
	})
}

func (x *execution) alterChannel(ctx context.Context, stmt *ast.AlterChannel) error {
	return x.putChannel(ctx, func(sch *schema.Schema) (*channelChange, error) {
		return x.alteredChannel(stmt, sch, x.bindOptions(sch))
	})
}

// putChannel stores a channel, or answers its dry run.
func (x *execution) putChannel(ctx context.Context, bound func(*schema.Schema) (*channelChange, error)) error {
	sch, err := x.schema()
	if err != nil {
		return err
	}
	c, err := bound(sch)
	if err != nil {
		return err
	}
	for _, apart := range sourcesApartFrom(c.definition, sch, x.node.Catalog(), x.policy(sch).Roles.Has(auth.Read)) {
		x.addWarning(apart)
	}
	x.warnOfUnknownZones(ctx, sch, &c.channel.TriggerDefinition)
	channels := x.node.Catalog().Channels(sch.Base).With(c.definition.Name, c.channel)
	for _, t := range x.knownTriggers(sch) {
		if t.Rules().SendsOn(c.definition.Name) && c.channel.Rules().CapOf != "" {
			x.warnOfUncountedMails("the trigger "+phrase.Name(t.Name), channels.Govern(&t.Written().TriggerDefinition))
		}
	}
	if c.stmt.DryRun {
		return x.to.Message(x.channelAnswer(c, sch))
	}
	ctx = silencedIf(ctx, c.silent, transition.Definition)
	// The table and the marks come first. If the statement ends here, they do no harm.
	record := consent.Of(x.node, sch)
	old, isDeclared := sch.Channel(c.definition.Name)
	isRedefined := !isDeclared || old.Address != c.definition.Address || old.Text != c.definition.Text || old.ConsentOfContact != c.definition.ConsentOfContact
	isRedefined = isRedefined || record.IsHalfRedefined(c.definition.Name)
	if isRedefined {
		if err := record.BeforeDefinition(ctx, c.definition); err != nil {
			return err
		}
	}
	sch, err = x.markGuardValues(ctx, sch, &c.channel.TriggerDefinition)
	if err != nil {
		return err
	}
	defer x.unmarkGuardValues(ctx, sch)
	if err := x.checkSilence(sch, c.silent, anyChoices); err != nil {
		return err
	}
	// Another consent may move the contacts of live segments.
	op, err := x.beginOperation(sch, 0, transition.Definition, write.Effects{Silent: c.silent})
	if err != nil {
		return err
	}
	next, err := x.node.PutChannel(op.countingContext(ctx), sch.Name, func(now *schema.Schema) (*schema.Segment, *catalog.Channel, error) {
		c, err = bound(now)
		if err != nil {
			return nil, nil, err
		}
		return c.definition, c.channel, nil
	})
	got, err := op.end(ctx, err)
	if err == nil && isRedefined {
		err = record.AfterDefinitions(ctx)
	}
	if err != nil {
		return err
	}
	if definition, exists := next.Channel(c.definition.Name); exists && isRedefined {
		warnOfUnappliedEvents(ctx, x, next, next.Events, []schema.Segment{*definition})
		warnOfHeldBack(ctx, x, next, definition)
		warnOfRefusedElsewhere(ctx, x, next, definition)
	}
	answer := x.channelAnswer(c, sch) + got.Text(false)
	if !isDeclared {
		answer += inheritedRefusals(x, next, c.definition.Name)
	}
	if c.newSecret {
		answer += "; its secret" + protocol.SecretFollows + c.channel.Secret
	}
	return x.to.Message(answer)
}

// warnOfHeldBack makes a warning of a failure too, since the channel is stored.
func warnOfHeldBack(ctx context.Context, x *execution, sch *schema.Schema, ch *schema.Segment) {
	if p := x.policy(sch); !p.Roles.Has(auth.Read) || p.Mask.Segment(ch.ID) {
		return
	}
	heldBack, err := consent.Of(x.node, sch).HeldBack(ctx, ch.Name, "TRUE", campaignCaller{x}.Base(sch).Query)
	if err != nil {
		x.warnOf(fmt.Sprintf("the subscribers whom a false consent holds back could not be counted (%v); a campaign's dry run counts them too", err))
	} else if heldBack != nil {
		x.addWarning(*heldBack)
	}
}

// warnOfRefusedElsewhere makes a warning of a failure too, since the channel is stored.
func warnOfRefusedElsewhere(ctx context.Context, x *execution, sch *schema.Schema, ch *schema.Segment) {
	caller := campaignCaller{x}
	warnings, err := consent.Of(x.node, sch).RefusedElsewhere(ctx, ch.Name, "", caller.Base(sch).Query, caller.MayReadChoices)
	if err != nil {
		x.warnOf(fmt.Sprintf("the subscribers whom another channel refuses could not be counted (%v); a campaign's dry run counts them too", err))
	}
	for _, w := range warnings {
		x.addWarning(w)
	}
}

// inheritedRefusals returns the part of an answer that counts the refusals with which a channel begins.
func inheritedRefusals(x *execution, sch *schema.Schema, channel string) string {
	refusals := x.node.Tables(sch).Table(sch.Refusals(channel)).CountRefused()
	if refusals == 0 || !x.policy(sch).MayKnow(refusals) {
		return ""
	}
	return "; it inherits " + phrase.Counted(uint64(refusals), "refusal")
}

// warnOfUnappliedEvents tells the caller as much of consent.Record.UnappliedEvents as it may know.
func warnOfUnappliedEvents(ctx context.Context, x *execution, sch *schema.Schema, types []schema.EventType, channels []schema.Segment) {
	p := x.policy(sch)
	readable := slices.DeleteFunc(slices.Clone(channels), func(ch schema.Segment) bool { return !p.Roles.Has(auth.Read) || p.Mask.Segment(ch.ID) })
	for _, w := range consent.Of(x.node, sch).UnappliedEvents(ctx, types, readable) {
		x.addWarning(w)
	}
	for _, ev := range types {
		if consent.HasRole(ev) && len(readable) < len(channels) {
			x.addWarning(consent.UncountedEvents(ev.Name, "to count their contacts, declare the role again as a user with the roles read and personal"))
		}
	}
}

// channelAnswer says what a statement has done, and names the triggers that the channel governs.
func (x *execution) channelAnswer(c *channelChange, sch *schema.Schema) string {
	did, governs := "created", "governs"
	if c.old != nil {
		did = "changed"
	}
	if c.stmt.DryRun {
		did, governs = "would be "+did, "would govern"
	}
	answer := "channel " + c.definition.Name + " " + did
	if governed := describe.TriggersOnChannel(x.knownTriggers(sch), c.definition.Name); len(governed) > 0 {
		answer += fmt.Sprintf("; it %s %s: %s", governs, phrase.Counted(uint64(len(governed)), "trigger"), strings.Join(governed, ", "))
	}
	return answer
}

func (x *execution) dropChannel(ctx context.Context, stmt *ast.DropChannel) error {
	sch, err := x.schema()
	if err != nil {
		return err
	}
	// The catalog's refusal would name the triggers, also hidden ones.
	if err := x.checkGovernedTriggers(strings.ToLower(stmt.Name.Name), sch); err != nil {
		return err
	}
	_, err = x.node.ChangeSchema(ctx, sch.Name, func(now *schema.Schema) (*schema.Schema, error) { return write.DropChannel(stmt, now) })
	x.unmarkGuardValues(ctx, sch)
	return x.confirm(err, "channel %s dropped; its refusals stay for a new channel of that name", stmt.Name.Name)
}

// checkSharedReceiver refuses a trigger without a receiver, unless its channel has one.
func (x *execution) checkSharedReceiver(stmt *ast.CreateTrigger, sch *schema.Schema) error {
	if stmt.URL != nil {
		return nil
	}
	if stmt.Guards == nil || stmt.Guards.Channel == nil {
		return diag.New(diag.Invalid, stmt.Name.At, "the trigger has no receiver").WithHint("write POST 'url', or name a channel that has one")
	}
	return x.checkChannelHasReceiver(*stmt.Guards.Channel, sch)
}

// checkChannelHasReceiver refuses the name of a channel that is not declared, or has no receiver.
func (x *execution) checkChannelHasReceiver(channel ast.Ident, sch *schema.Schema) error {
	definition, err := bind.Channel(channel, sch)
	if err != nil {
		return err
	}
	if ch := x.node.Catalog().Channel(sch.Base, definition.Name); ch == nil || ch.URL == "" {
		return diag.New(diag.Invalid, channel.At, "the channel %s has no receiver", phrase.Name(definition.Name)).
			WithHint("give it one with ALTER CHANNEL %s POST 'url'", phrase.Name(definition.Name))
	}
	return nil
}

// checkChannelIsDeclared refuses an undeclared channel, for which no consent is checked, unless the name serves to share a cap. In a base
// without channels it can serve nothing else, and a trigger from that time may keep it. old may be nil.
func (x *execution) checkChannelIsDeclared(sch *schema.Schema, old *catalog.Trigger, next *catalog.TriggerDefinition) error {
	rules := next.Rules()
	var declared []string
	for _, ch := range sch.Channels {
		declared = append(declared, ch.Name)
	}
	if len(declared) == 0 || slices.Contains(declared, rules.Channel) || old != nil && old.Rules().Channel == rules.Channel {
		return nil
	}
	_, mayBeMisspelt := diag.Suggest(rules.Channel, declared)
	if rules.Channel != "" && (mayBeMisspelt || !rules.Cap.Given()) {
		name := phrase.Name(rules.Channel)
		return diag.New(diag.Name, diag.Span{}, "the channel %s is not declared, so the trigger would check neither consent nor refusals", name).
			WithHint("name one that SHOW CHANNELS lists, or run CREATE CHANNEL %s first; a name that only shares a cap needs the option cap, "+
				"and must not resemble a channel's", name)
	}
	if old != nil && old.OnDeclaredChannel() {
		x.warnOf("the trigger leaves the channel " + phrase.Name(old.Guards.Channel) + ", so it checks neither consent nor refusals")
	} else if rules.Channel != "" {
		x.warnOf("the channel " + phrase.Name(rules.Channel) + " is not declared, so the trigger checks neither consent nor refusals; SHOW CHANNELS lists those that are")
	}
	return nil
}
