package campaign

import (
	"cmp"
	"context"
	"fmt"
	"reflect"
	"strings"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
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
	Campaign *catalog.Campaign
	options  *Options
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
	return &Plan{Base: b, Campaign: c, options: ReadOptions(stmt.Options, nil)}, nil
}

// Record returns the event type of the campaign's mails.
func (p *Plan) Record() string { return cmp.Or(p.options.Word("record"), "sent") }

func (p *Plan) eventID(plan int) string { return fmt.Sprintf("%d:%s", plan, p.Campaign.Name) }

// inPlan returns the condition for the events of one of the campaign's plans.
func (p *Plan) inPlan(plan int) string { return "event_id = " + Text(p.eventID(plan)) }

// WithEventTypes returns a schema that has the event types of the plan and of the mails, sch itself if it is one.
func (p *Plan) WithEventTypes(sch *schema.Schema) (*schema.Schema, error) {
	of := func(name string, kind schema.Kind) schema.Property {
		return schema.Property{Name: name, Type: schema.Type{Kind: kind}}
	}
	campaign, variant, trigger := of("campaign", schema.KindText), of("variant", schema.KindText), of("trigger", schema.KindText)
	planned := []schema.Property{campaign, variant, of("channel", schema.KindText), of("held", schema.KindBool), of("due", schema.KindTimestamp)}
	next, err := write.AddSendEvent(sch, PlanEvent, planned)
	if err == nil {
		next, err = write.AddEvent(next, p.Record(), []schema.Property{campaign, variant, trigger})
	}
	if err != nil {
		return nil, err
	}
	next.Version = sch.Version + 1
	plans, _ := next.Event(PlanEvent)
	record, _ := next.Event(p.Record())
	record.Meaning.Role = cmp.Or(record.Meaning.Role, string(schema.RoleSent))
	if err := cmp.Or(needProperties(plans, planned...), needProperties(record, trigger)); err != nil {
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

func (p *Plan) variant() string {
	shares := p.options.given["split"].Shares
	if len(shares) == 0 {
		return cmp.Or(p.Campaign.Options["variant"], noVariant)
	}
	var arms strings.Builder
	var below int64
	for _, share := range shares {
		below += p.options.buckets("split", share.X)
		fmt.Fprintf(&arms, " WHEN %s < %d THEN %s", p.draw("variants"), below, Text(ast.Dotted(share.Name.Parts)))
	}
	return "CASE" + arms.String() + " END"
}

// audience returns the condition for those whom the campaign is for, whether they can be reached or not.
func (p *Plan) audience() string {
	if p.variant() == noVariant {
		return "(" + p.Campaign.Audience + ")"
	}
	return fmt.Sprintf("(%s) AND (%s) IS NOT NULL", p.Campaign.Audience, p.variant())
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

// Send binds the send that stores the plan. The schema must be one of WithEventTypes.
func (p *Plan) Send() (*write.SendPlan, error) {
	c := p.Campaign
	due, err := p.due()
	if err != nil {
		return nil, err
	}
	where, variant, channel, held := AllOf(p.audience(), p.reachable()), p.variant(), p.channel(), p.held()
	if c.Plan > 1 {
		previous := PlanEvent + "[" + p.inPlan(c.Plan-1) + "]"
		kept := func(property string) string { return "last(" + previous + ")." + property }
		where, variant, channel, held = "DID "+previous, kept("variant"), kept("channel"), kept("held")
		due = fmt.Sprintf("CASE WHEN %s THEN %s ELSE %s END", p.keepsTime(kept), kept("due"), due)
	}
	stmt, err := parse.Statement(fmt.Sprintf("TRACK %s FOR contacts WHERE (%s) ID %s (campaign = %s, variant = %s, channel = %s, held = %s, due = %s)",
		PlanEvent, where, Text(p.eventID(c.Plan)), Text(c.Name), variant, channel, held, due))
	if err != nil {
		return nil, Unplaced(err)
	}
	send, err := write.Send(stmt.(*ast.TrackContacts), p.Schema, p.atClock().Options)
	if err != nil {
		return nil, Unplaced(err)
	}
	send.HideEffects(nil)
	return send, nil
}

// keepsTime returns the condition for those whom a change of the time does not move: who got the mail, and who is held out and would
// have got it. kept returns a property of the previous plan.
func (p *Plan) keepsTime(kept func(string) string) string {
	mailed := "DID " + p.mails(mainTrigger, fallbackTrigger)
	if p.Campaign.Counts.Sent == 0 {
		return mailed
	}
	return fmt.Sprintf("%s OR (%s AND %s <= now())", mailed, kept("held"), kept("due"))
}

// count returns what is planned and what is recorded.
func (p *Plan) count(ctx context.Context) (counts catalog.CampaignCounts, _ error) {
	planned, err := p.Row(ctx, fmt.Sprintf("SELECT count(*), count(*) FILTER (WHERE held), min(due), max(due) FROM %s WHERE %s", PlanEvent, p.inPlan(p.Campaign.Plan)))
	if err != nil {
		return counts, err
	}
	mailed, err := p.Row(ctx, fmt.Sprintf("SELECT count(*) FILTER (WHERE DID %s), count(*) FILTER (WHERE DID %s) FROM contacts",
		p.mails(mainTrigger, fallbackTrigger), p.mails(fallbackTrigger)))
	if err != nil {
		return counts, err
	}
	return catalog.CampaignCounts{
		Recipients: planned[0].I - planned[1].I, HeldOut: planned[1].I, FirstDue: planned[2].I, LastDue: planned[3].I, Sent: mailed[0].I, FallbackSent: mailed[1].I,
	}, nil
}
