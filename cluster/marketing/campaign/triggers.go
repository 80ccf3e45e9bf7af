package campaign

import (
	"fmt"
	"slices"
	"strings"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/names"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/query/print"
	"github.com/musterdb/muster/storage/schema"
)

// The triggers of a campaign are called by one of these and its name.
const (
	mainTrigger     = "campaign "
	fallbackTrigger = "fallback of "  // for those whom the first channel cannot reach
	followUpTrigger = "follow-up of " // for those who have not opened
)

// OfTrigger returns the campaign that a trigger of some name would belong to.
func OfTrigger(trigger string) (campaign string, ok bool) {
	for _, kind := range []string{mainTrigger, fallbackTrigger, followUpTrigger} {
		if name, ok := strings.CutPrefix(trigger, kind); ok {
			return name, true
		}
	}
	return "", false
}

// IsFollowUp says whether a campaign's trigger sends its second messages.
func IsFollowUp(trigger string) bool { return strings.HasPrefix(trigger, followUpTrigger) }

// FirstMails returns the condition for the recorded mails of a campaign, without those that follow one up.
func FirstMails(campaign string) string {
	return Among("trigger", mainTrigger+campaign, fallbackTrigger+campaign)
}

// mails returns the selector and the window of the mails that some of the campaign's triggers have recorded.
func (p *Plan) mails(kinds ...string) string {
	triggers := make([]string, len(kinds))
	for i, kind := range kinds {
		triggers[i] = kind + p.Campaign.Name
	}
	return Name(p.Record()) + "[" + Among("trigger", triggers...) + "]" + p.sinceSend(p.Record())
}

// sinceSend returns a window for the events of a type that name the campaign, so that no batch reads those of earlier years. It leaves a
// day for wrong clocks. It is empty where it would begin before the type's retention.
func (p *Plan) sinceSend(event string) string {
	since := p.Campaign.SentAt - calendar.Day
	if ev, exists := p.Schema.Event(event); exists && ev.Keep > 0 && since-calendar.Day < p.Options.Clock-ev.Keep.Milliseconds() {
		return ""
	}
	return " SINCE " + Instant(since)
}

// Trigger is one that a plan needs.
type Trigger struct {
	Statement *ast.CreateTrigger
	Of        catalog.OfCampaign
}

// Triggers returns those to be made with the plan. There are none if no channel of it has a receiver.
func (p *Plan) Triggers() (all []Trigger, _ error) {
	c := p.Campaign
	kinds := []string{mainTrigger, fallbackTrigger}[:len(c.Channels)]
	if !p.hasReceiver() {
		return nil, nil
	}
	// That one is on the mails, so it outlasts a change of the time.
	if p.options.Has("fallback_after") && (c.Plan == 1 || p.revisesTriggers) {
		if len(p.Roles().With(schema.RoleOpened, schema.RoleClicked)) == 0 {
			return nil, needsOpens("fallback_after")
		}
		kinds = append(kinds, followUpTrigger)
	}
	for _, kind := range kinds {
		t, err := p.trigger(kind)
		if err != nil {
			return nil, Unplaced(err)
		}
		all = append(all, t)
	}
	return all, nil
}

func (p *Plan) hasReceiver() bool {
	return slices.ContainsFunc(p.Campaign.Channels, func(name string) bool {
		channel := p.Node.Catalog().Channel(p.Campaign.Base, name)
		return channel != nil && channel.URL != ""
	})
}

func (p *Plan) trigger(kind string) (Trigger, error) {
	c := p.Campaign
	of := catalog.OfCampaign{Name: c.Name, Mailed: "DID " + p.mails(mainTrigger)}
	channel, body := c.Channels[0], c.Options["body"]
	if kind != mainTrigger {
		of.Fallback = true
		of.Mailed = "DID " + p.mails(fallbackTrigger, followUpTrigger)
		channel, body = c.Channels[1], c.Options["fallback_body"]
	}
	on := p.onUnopened(of.Mailed)
	if kind != followUpTrigger {
		of.EventID = xxh3.HashString(p.eventID(c.Plan))
		on = p.onPlanned(channel)
	} else {
		of.Reacted = p.duplicateHasReacted()
	}
	options := []string{"channel = " + Name(channel), "record = " + Name(p.Record()), "fields = (" + p.fields() + ")", "park_errors = TRUE"}
	for _, option := range []string{"expires", "rate", "batch", "retry"} {
		if value, given := c.Options[option]; given {
			options = append(options, option+" = "+value)
		}
	}
	if body != "" {
		options = append(options, "body = "+body)
	}
	stmt, err := parse.Statement(fmt.Sprintf("CREATE OR REPLACE TRIGGER %s ON EVENT %s WITH (%s)", Name(kind+c.Name), on, strings.Join(options, ", ")))
	if err != nil {
		return Trigger{}, err
	}
	return Trigger{Statement: stmt.(*ast.CreateTrigger), Of: of}, nil
}

// onPlanned returns what follows ON EVENT for the recipients on a channel. One of them may have the mail already, from an earlier plan
// or through a merge.
func (p *Plan) onPlanned(channel string) string {
	unmailed := "NOT DID " + p.mails(mainTrigger, fallbackTrigger)
	own := "NOT this_mail.held AND this_mail.channel = " + Text(channel)
	if p.Campaign.Plan > 1 {
		own = AllOf(own, unmailed)
	}
	// A merge may also move a mail of the rest to somebody who is in the test.
	isDue := unmailed
	for _, test := range p.Campaign.RestOf {
		isDue += fmt.Sprintf(" AND DID NOT %s[campaign = %s]", PlanEvent, Text(test))
	}
	return fmt.Sprintf("%s AS this_mail AFTER CASE WHEN %s THEN this_mail.due END WHERE (%s)", PlanEvent, own, isDue)
}

// onUnopened returns what follows ON EVENT for the mails that get no reaction in time.
func (p *Plan) onUnopened(followedUp string) string {
	c := p.Campaign
	reasons := []string{followedUp}
	for _, reactions := range p.Roles().With(schema.RoleOpened, schema.RoleClicked) {
		reasons = append(reasons, "DID "+reactions.Of(c.Name).String()+p.sinceSend(reactions.Type.Name), "DID "+reactions.Unattributed().String()+" SINCE this_mail.time")
	}
	return fmt.Sprintf("%s AS this_mail AFTER CASE WHEN this_mail.trigger = %s THEN this_mail.time + %s END WHERE NOT %s",
		Name(p.Record()), Text(mainTrigger+c.Name), c.Options["fallback_after"], AnyOf(reasons...))
}

// duplicateHasReacted is for a contact without a recorded mail. The time of its plan stands for that of the mail.
func (p *Plan) duplicateHasReacted() string {
	due := fmt.Sprintf("last(%s[campaign = %s]).due", PlanEvent, Text(p.Campaign.Name))
	var ways []string
	for _, reactions := range p.Roles().With(schema.RoleOpened, schema.RoleClicked) {
		since := p.sinceSend(reactions.Type.Name)
		ways = append(ways, "DID "+reactions.Of(p.Campaign.Name).String()+since, fmt.Sprintf("last(%s%s).time >= %s", reactions.Unattributed(), since, due))
	}
	return AnyOf(ways...)
}

// fields returns those of a mail. In a trigger a name is first the event's property, but the campaign's fields are of the contact.
func (p *Plan) fields() string {
	all := []string{Text(p.Campaign.Name) + " AS campaign", "this_mail.variant AS variant"}
	items := p.options.given["fields"].Items
	for i, called := range bind.FieldNames(items) {
		all = append(all, "("+print.Expr(rewriteOutsideEvents(items[i].X, p.ofContact))+") AS "+Name(called))
	}
	return strings.Join(all, ", ")
}

func (p *Plan) ofContact(x ast.Expr) ast.Expr {
	if name, isName := x.(*ast.Name); isName && p.Schema.Readable(ast.Dotted(name.Parts)) {
		return &ast.Name{Parts: append([]ast.Ident{{Name: names.Contact}}, name.Parts...)}
	}
	return nil
}

// rewriteOutsideEvents is ast.Rewrite that enters only the windows of an expression over events. Its other names are those of the events.
func rewriteOutsideEvents[T any](tree T, replace func(ast.Expr) ast.Expr) T {
	return ast.Rewrite(tree, func(x ast.Expr) ast.Expr {
		if len(ast.Selectors(x)) == 0 {
			return replace(x)
		}
		switch x := x.(type) {
		case *ast.Aggregate:
			out := *x
			out.Window = rewriteOutsideEvents(x.Window, replace)
			return &out
		case *ast.Nth:
			out := *x
			out.Window = rewriteOutsideEvents(x.Window, replace)
			return &out
		case *ast.Sequence:
			out := *x
			out.Window = rewriteOutsideEvents(x.Window, replace)
			return &out
		case *ast.Did:
			out := *x
			out.Window = rewriteOutsideEvents(x.Window, replace)
			if x.Without != nil {
				out.Without = new(*x.Without)
				out.Without.Window = rewriteOutsideEvents(x.Without.Window, replace)
			}
			return &out
		}
		return x
	})
}

// FieldsOfDraft turns the fields of one of the campaign's triggers into those of a contact who has no event of the plan. The rest of a
// split gets its first variant.
func (p *Plan) FieldsOfDraft(fields string) (string, error) {
	variant := p.variant()
	if len(p.shares()) > 0 {
		variant = fmt.Sprintf("coalesce(%s, %s)", variant, Text(p.nameOfShare(1)))
	}
	stmt, err := parse.Statement(fmt.Sprintf("SELECT %s, %s FROM contacts", variant, fields))
	if err != nil {
		return "", Unplaced(err)
	}
	items := stmt.(*ast.Select).Items
	overContact := func(x ast.Expr) ast.Expr {
		switch name, isName := x.(*ast.Name); {
		case isName && ast.Dotted(name.Parts) == "this_mail.variant":
			return items[0].X
		case isName && len(name.Parts) > 1 && name.Parts[0].Name == names.Contact:
			return &ast.Name{Parts: name.Parts[1:]}
		}
		return nil
	}
	var all []string
	for _, item := range items[1:] {
		item.X = rewriteOutsideEvents(item.X, overContact)
		all = append(all, "("+print.Expr(item.X)+") AS "+Name(bind.FieldNames([]ast.Item{item})[0]))
	}
	return strings.Join(all, ", "), nil
}
