package campaign

import (
	"cmp"
	"context"
	"fmt"
	"reflect"
	"strconv"
	"strings"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/live/guard"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/names"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/schema"
)

// PlanEvent is the event type that has the recipients of all campaigns.
const PlanEvent = catalog.PlanEvent

// Plan writes the statements that send one state of a campaign.
type Plan struct {
	Base
	Campaign     *catalog.Campaign
	options      *Options
	audienceTree ast.Expr
	zones        []string // the spellings that readZones has found

	unanswered []guard.Key // of the recorded mails that are still to be repeated
	// revisesTriggers says that Triggers is to return other definitions for all that the campaign has, and not those of a new plan.
	revisesTriggers bool
}

// PlanOf returns the plan of a campaign.
func (b Base) PlanOf(c *catalog.Campaign) (*Plan, error) {
	if len(c.Channels) == 0 {
		return nil, diag.New(diag.Invalid, diag.Span{}, "the campaign %s has no channel, so it is not known who may be reached", phrase.Name(c.Name)).
			WithHint("write ALTER CAMPAIGN %s SET (channel = mail)", phrase.Name(c.Name))
	}
	stmt, err := treeOf(c)
	if err != nil {
		return nil, err
	}
	b.Options = b.WithoutParameters()
	return &Plan{Base: b, Campaign: c, options: ReadOptions(stmt.Options, nil), audienceTree: stmt.Audience}, nil
}

// Record returns the event type of the campaign's mails.
func (p *Plan) Record() string { return cmp.Or(p.options.Word("record"), names.MailEvent) }

func (p *Plan) eventID(plan int) string { return fmt.Sprintf("%d:%s", plan, p.Campaign.Name) }

// inPlan returns the condition for the events of one of the campaign's plans.
func (p *Plan) inPlan(plan int) string { return "event_id = " + Text(p.eventID(plan)) }

// WithEventTypes returns a schema that has the event types of the plan and of the mails, sch itself if it is one.
func (p *Plan) WithEventTypes(sch *schema.Schema) (*schema.Schema, error) {
	of := func(name string, kind schema.Kind) schema.Property {
		return schema.Property{Name: name, Type: schema.Type{Kind: kind}}
	}
	campaign, variant, trigger := of(names.MailCampaign, schema.KindText), of(names.MailVariant, schema.KindText), of(names.MailTrigger, schema.KindText)
	planned := []schema.Property{
		campaign, variant, of("channel", schema.KindText), of("held", schema.KindBool), of("due", schema.KindTimestamp),
		of("duplicate", schema.KindBool), of(catalog.PlannedFor, schema.KindText), of(AddressGroup, schema.KindInt), of(MailedAt, schema.KindTimestamp),
	}
	next, err := write.AddSendEvent(sch, PlanEvent, planned)
	if err == nil {
		next, err = write.AddEvent(next, p.Record(), []schema.Property{campaign, variant, trigger, of(names.MailChannel, schema.KindText)})
	}
	if err != nil {
		return nil, err
	}
	next.Version = sch.Version + 1
	plans, _ := next.Event(PlanEvent)
	record, _ := next.Event(p.Record())
	record.Meaning.Role = cmp.Or(record.Meaning.Role, string(schema.RoleSent))
	if err := cmp.Or(needProperties(plans, planned...), needProperties(record, trigger), catalog.CheckMailRecord(record)); err != nil {
		return nil, err
	}
	if record.Meaning.RoleBy != "" || !strings.EqualFold(record.Meaning.Role, string(schema.RoleSent)) {
		return nil, diag.New(diag.Invalid, diag.Span{}, "the campaign records its mails as %s, which has another role than sent", phrase.Name(record.Name)).
			WithHint("name another event type with the option record")
	}
	if reflect.DeepEqual(next.Events, sch.Events) {
		return sch, nil
	}
	return next, nil
}

func needProperties(ev *schema.EventType, props ...schema.Property) error {
	for _, want := range props {
		if have, _ := ev.Prop(want.Name); have.Type != want.Type || ev.Object {
			return diag.New(diag.Type, diag.Span{}, "a campaign needs the event type %s with %s of the type %s", phrase.Name(ev.Name), want.Name, want.Type).
				WithHint("rename what has that name, or give the campaign's mails another type with the option record")
		}
	}
	return nil
}

// CheckUnsent refuses the name of a campaign that has left events behind. Its mails had the keys that the new ones would get.
func (p *Plan) CheckUnsent(ctx context.Context) error {
	if _, exists := p.Schema.Event(PlanEvent); !exists {
		return nil
	}
	row, err := p.Row(ctx, fmt.Sprintf("COUNT DID %s[campaign = %s]", PlanEvent, Text(p.Campaign.Name)))
	if err != nil || row[0].I == 0 {
		return err
	}
	return diag.New(diag.Exists, diag.Span{}, "a campaign %s was sent before, as the events %s show", phrase.Name(p.Campaign.Name), PlanEvent).
		WithHint("create it under another name")
}

// draw returns a number below allBuckets for each contact. Each campaign and purpose has other ones.
func (p *Plan) draw(purpose string) string {
	return "bucket(" + Text(purpose+" of "+p.Campaign.Name) + ")"
}

func (p *Plan) held() string {
	if buckets := p.options.Buckets("holdout"); buckets > 0 {
		return fmt.Sprintf("(%s < %d)", p.draw("hold-out"), buckets)
	}
	return "FALSE"
}

const noVariant = "CAST(NULL AS TEXT)"

func (p *Plan) shares() []ast.Assign { return p.options.given["split"].Shares }

// nameOfShare returns the variant of a share of the split, from 1 on.
func (p *Plan) nameOfShare(share int) string { return ast.Dotted(p.shares()[share-1].Name.Parts) }

// byShare returns the arms of a CASE that has a value for each share of the split.
func (p *Plan) byShare(value func(share int) string) string {
	var arms strings.Builder
	var below int64
	for i, share := range p.shares() {
		below += p.options.buckets("split", share.X)
		fmt.Fprintf(&arms, " WHEN %s < %d THEN %s", p.draw("variants"), below, value(i+1))
	}
	return arms.String()
}

// share returns the number of a contact's share, or 0 for the rest. Without a split all have the first.
func (p *Plan) share() string {
	if len(p.shares()) == 0 {
		return "1"
	}
	return "CASE" + p.byShare(strconv.Itoa) + " ELSE 0 END"
}

func (p *Plan) variant() string {
	if len(p.shares()) == 0 {
		return cmp.Or(p.Campaign.Options["variant"], noVariant)
	}
	return "CASE" + p.byShare(func(share int) string { return Text(p.nameOfShare(share)) }) + " END"
}

// audience returns the condition for those whom the campaign is for, before any draw, and whether they can be reached or not.
func (p *Plan) audience() string {
	if variant, given := p.Campaign.Options["variant"]; given {
		return fmt.Sprintf("(%s) AND (%s) IS NOT NULL", p.Campaign.Audience, variant)
	}
	return "(" + p.Campaign.Audience + ")"
}

func reachableBy(channel string) string { return "REACHABLE BY " + Name(channel) }

func (p *Plan) reachable() string {
	var each []string
	for _, channel := range p.Campaign.Channels {
		each = append(each, reachableBy(channel))
	}
	return AnyOf(each...)
}

// channel returns the channel of a contact who can be reached.
func (p *Plan) channel() string {
	channels := p.Campaign.Channels
	if len(channels) == 1 {
		return Text(channels[0])
	}
	return fmt.Sprintf("CASE WHEN %s THEN %s ELSE %s END", reachableBy(channels[0]), Text(channels[0]), Text(channels[1]))
}

// atClock returns the base at the clock of the plan.
func (p *Plan) atClock() Base {
	b := p.Base
	b.Options.Clock = p.Campaign.PlanClock
	return b
}

// entries is a send of events of a plan. Its values are expressions, but for the id.
type entries struct {
	id, where                   string
	variant, channel, held, due string
	more                        string // further assignments, each after a comma
	edit                        Edit   // may be nil
}

// keptOf returns a property of a contact's event with an id.
func keptOf(id, property string) string {
	return fmt.Sprintf("last(%s[event_id = %s]).%s", PlanEvent, Text(id), property)
}

func hasEntry(id string) string { return fmt.Sprintf("DID %s[event_id = %s]", PlanEvent, Text(id)) }

// copyOf returns the entries that repeat those with one id under another.
func (p *Plan) copyOf(from, to string) entries {
	e := entries{id: to, where: hasEntry(from), variant: keptOf(from, "variant"), channel: keptOf(from, "channel"), held: keptOf(from, "held"), due: keptOf(from, "due")}
	for _, name := range []string{catalog.PlannedFor, AddressGroup} {
		if _, has := p.property(name); has {
			e.more += ", " + name + " = " + keptOf(from, name)
		}
	}
	return e
}

// property returns one of PlanEvent.
func (p *Plan) property(name string) (schema.Property, bool) {
	plans, exists := p.Schema.Event(PlanEvent)
	if !exists {
		return schema.Property{}, false
	}
	return plans.Prop(name)
}

// movedTo is copyOf with another time. It keeps that of whoever got the mail, or gets none and would have got it by now.
func (p *Plan) movedTo(due, from, to, getsNone string) entries {
	e := p.copyOf(from, to)
	keepsTime := p.hasMail(mainTrigger, fallbackTrigger)
	if p.Campaign.Counts.Sent > 0 {
		keepsTime += fmt.Sprintf(" OR (%s AND %s <= now())", getsNone, e.due)
	}
	e.due = fmt.Sprintf("CASE WHEN %s THEN %s ELSE %s END", keepsTime, e.due, due)
	return e
}

// rescheduled returns the entries of a plan after the first.
func (p *Plan) rescheduled() (entries, error) {
	due, err := p.due()
	previous := p.eventID(p.Campaign.Plan - 1)
	return p.movedTo(due, previous, p.eventID(p.Campaign.Plan), keptOf(previous, "held")), err
}

// bind binds a send of entries at the clock of a base.
func (p *Plan) bind(e entries, at Base) (*write.SendPlan, error) {
	stmt, err := parse.Statement(fmt.Sprintf("TRACK %s FOR contacts WHERE (%s) ID %s (campaign = %s, variant = %s, channel = %s, held = %s, due = %s%s)",
		PlanEvent, e.where, Text(e.id), Text(p.Campaign.Name), e.variant, e.channel, e.held, e.due, e.more))
	if err != nil {
		return nil, Unplaced(err)
	}
	send, err := write.Send(stmt.(*ast.TrackContacts), p.Schema, at.Options)
	if err != nil {
		return nil, Unplaced(err)
	}
	send.HideEffects(nil)
	return send, nil
}

// Send binds the send that stores the recipients. The schema must be one of WithEventTypes.
func (p *Plan) Send() (*write.SendPlan, error) {
	if p.Campaign.Plan > 1 {
		e, err := p.rescheduled()
		if err != nil {
			return nil, err
		}
		return p.bind(e, p.atClock())
	}
	due, err := p.due()
	if err != nil {
		return nil, err
	}
	where := AllOf(p.audience(), p.reachable(), p.hasShare())
	return p.bind(entries{id: p.eventID(1), where: where, variant: p.variant(), channel: p.channel(), held: p.held(), due: due}, p.atClock())
}

// count returns what is planned and what is recorded.
func (p *Plan) count(ctx context.Context) (counts catalog.CampaignCounts, _ error) {
	planned, err := p.Row(ctx, fmt.Sprintf("SELECT count(*), count(*) FILTER (WHERE held), min(due), max(due) FROM %s WHERE %s", PlanEvent, p.inPlan(p.Campaign.Plan)))
	if err != nil {
		return counts, err
	}
	mailed, err := p.Row(ctx, fmt.Sprintf("SELECT count(*) FILTER (WHERE %s), count(*) FILTER (WHERE %s) FROM contacts",
		p.hasMail(mainTrigger, fallbackTrigger), p.hasMail(fallbackTrigger)))
	if err != nil {
		return counts, err
	}
	return catalog.CampaignCounts{
		Recipients: planned[0].I - planned[1].I, HeldOut: planned[1].I, FirstDue: planned[2].I, LastDue: planned[3].I, Sent: mailed[0].I, FallbackSent: mailed[1].I,
	}, nil
}
