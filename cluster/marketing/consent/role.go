package consent

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/musterdb/muster/cluster/catalog/tables"
	"github.com/musterdb/muster/cluster/marketing/preset"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/lex"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/storage/schema"
)

// The role unsubscribed makes a refusal of an event when that is written. Events that were stored earlier may be those of people who
// have come back in a way that only the user knows. So they are counted, and the user decides.

// HasRole says whether some events of a type have the role unsubscribed.
func HasRole(ev schema.EventType) bool { return unsubscribedRole(&ev) != nil }

func unsubscribedRole(ev *schema.EventType) *schema.RoleValues {
	for _, role := range ev.Meaning.ByRole() {
		if role.Role == schema.RoleUnsubscribed {
			return new(role)
		}
	}
	return nil
}

// eventReport is the choice of an event that is being written.
type eventReport struct {
	Report
	eventID uint64 // 0 if the event has none
}

// withoutStored leaves out the role's reports of events that are only repeated or corrected. A refusal is recorded before its event, so
// such an event either has one already, or is older than the role. Events are told apart by contact and time, and by their ids if both
// have one.
func (c *choiceEvents) withoutStored(ctx context.Context, reports []eventReport) (kept []Report, _ error) {
	type refusal struct {
		contact, channels string
		time              int64
	}
	refusalOf := func(r Report) refusal { return refusal{r.Contact, fmt.Sprintf("%q", r.Channels), r.Time} }
	storedIDs := map[refusal][]uint64{}
	var ofRole []Report
	for _, r := range reports {
		if !r.IsFromProvider() {
			ofRole = append(ofRole, r.Report)
		}
	}
	for page := range slices.Chunk(ofRole, pageSize) {
		earliest := slices.MinFunc(page, func(a, b Report) int { return cmp.Compare(a.Time, b.Time) })
		statement := c.selectEvents(inTexts("contact", contactsOf(page)) + " AND time >= " + instant(earliest.Time))
		err := c.selectRows(ctx, statement, func(row selectedRow) error {
			for _, stored := range c.appendReport(nil, []byte(row.text("contact")), row.time(), row.text) {
				if !stored.IsFromProvider() {
					key := refusalOf(stored)
					storedIDs[key] = append(storedIDs[key], row.eventID())
				}
			}
			return nil
		})
		if err != nil {
			return nil, err
		}
	}
	for _, r := range reports {
		mayBeSame := func(id uint64) bool { return id == r.eventID || id == 0 || r.eventID == 0 }
		if r.IsFromProvider() || !slices.ContainsFunc(storedIDs[refusalOf(r.Report)], mayBeSame) {
			kept = append(kept, r.Report)
		}
	}
	return kept, nil
}

// UnappliedEvents warns of the contacts whom some channels reach although they have a stored event with the role unsubscribed. Each hint
// says how to unsubscribe them. No mask applies. A failure is a warning too, since the caller's change is made.
func (r Record) UnappliedEvents(ctx context.Context, types []schema.EventType, channels []schema.Segment) (warnings []diag.Warning) {
	for _, ev := range types {
		if !HasRole(ev) {
			continue
		}
		for _, ch := range channels {
			found, err := r.choiceEventsOf(&ev, loadedEvents).warnOfUnapplied(ctx, &ch)
			if err != nil {
				found = append(found, UncountedEvents(ev.Name, fmt.Sprintf("counting their contacts has failed (%v); declare the role again to retry", err)))
			}
			warnings = append(warnings, found...)
		}
	}
	return warnings
}

// UncountedEvents is the warning of UnappliedEvents without a number.
func UncountedEvents(event, hint string) diag.Warning {
	return diag.Warning{Msg: "events of " + phrase.Name(event) + " that were stored before it had the role unsubscribed stop no mail", Hint: hint}
}

// warnOfUnapplied is UnappliedEvents for one type and one channel.
func (c *choiceEvents) warnOfUnapplied(ctx context.Context, ch *schema.Segment) ([]diag.Warning, error) {
	selector, err := c.selectorFor(ctx, ch.Name)
	if err != nil {
		return nil, err
	}
	// The future ones are counted first, so that none can pass the clock between the two counts and be missed by both.
	future, err := c.countFuture(ctx, ch, selector)
	if err != nil {
		return nil, err
	}
	past, err := c.countUnapplied(ctx, ch, selector)
	return append(past, future...), err
}

// countFuture warns of the contacts without a refusal whose event is later than the clock. The printed statement cannot see it yet.
func (c *choiceEvents) countFuture(ctx context.Context, ch *schema.Segment, selector string) ([]diag.Warning, error) {
	now := c.node.Clock(c.base)
	statement := fmt.Sprintf("SELECT last(%s).time, id, concat(%s, '') AS address FROM contacts WHERE DID %[1]s SINCE %[3]s AS OF %[4]s",
		selector, phrase.WholeName(ch.Address), instant(now+1), instant(now+schema.MaxAheadOfClock.Milliseconds()))
	var concerned uint64
	var latest int64
	table := c.table(ch.Name)
	err := c.selectRows(ctx, statement, func(row selectedRow) error {
		if !table.Refuses(scalar.RecipientOf(row.text("id"), row.text("address"))) {
			concerned++
			latest = max(latest, row.time())
		}
		return nil
	})
	if err != nil || concerned == 0 {
		return nil, err
	}
	return []diag.Warning{{
		Msg: fmt.Sprintf("the channel %s has no refusal for %s whose stored event of %s has the role unsubscribed and a time in the future",
			phrase.Name(ch.Name), phrase.Counted(concerned, "contact"), phrase.Name(c.event.Name)),
		Hint: "statements do not see such events yet; declare the role again after " + instant(latest),
	}}, nil
}

// countUnapplied returns nil if no contact is concerned.
func (c *choiceEvents) countUnapplied(ctx context.Context, ch *schema.Segment, selector string) ([]diag.Warning, error) {
	channel := phrase.WholeName(ch.Name)
	condition := fmt.Sprintf("DID %s AND REACHABLE BY %s", selector, channel)
	// With the time of each contact's last event, the printed statement undoes no later subscription, and counts for no later campaign.
	at := fmt.Sprintf("last(%s).time", selector)
	statement := fmt.Sprintf("SELECT %s, id, concat(%s, '') AS address FROM contacts WHERE %s", at, phrase.WholeName(ch.Address), condition)

	var concerned uint64
	err := c.selectRows(ctx, statement, func(row selectedRow) error {
		lastOptIn := c.LatestLifter(ch.Name, scalar.RecipientOf(row.text("id"), row.text("address")))
		hasReturned := (lastOptIn.Kind == tables.Subscribe || lastOptIn.IsOptIn() && lastOptIn.Topic == "") && lastOptIn.Time > row.time()
		if !hasReturned {
			concerned++
		}
		return nil
	})
	if err != nil || concerned == 0 {
		return nil, err
	}
	warning := diag.Warning{
		Msg: fmt.Sprintf("the channel %s still reaches %s with a stored event of %s that has the role unsubscribed; only new events become refusals",
			phrase.Name(ch.Name), phrase.Counted(concerned, "contact"), phrase.Name(c.event.Name)),
	}
	return []diag.Warning{warning.Advising("to unsubscribe them", diag.Advice{
		Action:    "Unsubscribe them",
		Statement: fmt.Sprintf("UNSUBSCRIBE CONTACTS WHERE (%s) FROM %s AT %s", condition, channel, at),
	})}, nil
}

// selectorFor returns the selector of the events that the role would make refusals for a channel.
func (c *choiceEvents) selectorFor(ctx context.Context, channel string) (string, error) {
	meaning := &c.event.Meaning
	var terms []string
	if meaning.RoleBy != "" {
		terms = append(terms, inTexts(phrase.WholeName(meaning.RoleBy), c.role.Values))
	}
	if meaning.IgnoreIf != "" {
		terms = append(terms, phrase.WholeName(meaning.IgnoreIf)+" IS NOT TRUE")
	}
	if c.providers != nil { // their choices are recorded without any role
		terms = append(terms, "NOT "+inTexts(propertyAsText(c.event, providerKind), preset.KindsWithChoices))
	}
	exclusions, err := c.excludeOtherChannels(ctx, channel, terms)
	terms = append(terms, exclusions...)
	selector := phrase.WholeName(c.event.Name)
	if len(terms) > 0 {
		selector += "[" + strings.Join(terms, " AND ") + "]"
	}
	return selector, err
}

// excludeOtherChannels returns further terms, which leave out the events that name only other channels.
func (c *choiceEvents) excludeOtherChannels(ctx context.Context, channel string, terms []string) (exclusions []string, _ error) {
	names := slices.DeleteFunc([]string{c.campaignBy(), "trigger", "channel"}, func(name string) bool {
		p, _ := c.event.Prop(name)
		return p.Type.Kind != schema.KindText && p.Type.Kind != schema.KindInt
	})
	if len(names) == 0 {
		return nil, nil
	}
	statement := c.selectEvents(strings.Join(append([]string{"TRUE"}, terms...), " AND "))

	found := map[string]bool{}
	err := c.selectRows(ctx, statement, func(row selectedRow) error {
		if channels := c.channelsNamed(row.text); channels == nil || slices.Contains(channels, channel) {
			return nil
		}
		equations := make([]string, len(names))
		for i, name := range names {
			equations[i] = propertyAsText(c.event, name) + " = " + lex.Quote(row.text(name), '\'')
		}
		found["NOT ("+strings.Join(equations, " AND ")+")"] = true
		return nil
	})
	return slices.Sorted(maps.Keys(found)), err
}
