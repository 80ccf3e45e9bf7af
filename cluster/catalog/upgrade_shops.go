package catalog

import (
	"maps"
	"slices"
	"strings"

	"github.com/musterdb/muster/storage/schema"
)

// Before VersionOfSafeDefaults, a Shopify source copied a customer's opt-out into the consents of all contacts at that address. It now
// leaves them to the channels. A trigger that selects by the consent alone would begin to mail those contacts, so the upgrade pauses it.
// The copies that were made stay.

// FormerOptionCopyOptOuts is the option, stored only as false, by which a source from before VersionOfSafeDefaults made no copies.
const FormerOptionCopyOptOuts = "copy_opt_outs"

// pausedForCopiedOptOuts is the reason of a trigger that the upgrade has paused.
const pausedForCopiedOptOuts = "paused by the upgrade: a Shopify opt-out no longer changes the consent of other contacts at its address; " +
	"add AND REACHABLE BY channel to the condition, then RESUME TRIGGER"

// IsPausedForCopiedOptOuts says whether the upgrade has paused the trigger.
func (t *Trigger) IsPausedForCopiedOptOuts() bool {
	return strings.HasPrefix(t.Reason, pausedForCopiedOptOuts)
}

// StillCopiesOptOuts says whether a source must go on copying, because the triggers that rely on that are not paused yet.
func (c *Catalog) StillCopiesOptOuts(src *Source, sch *schema.Schema) bool {
	return c.ClusterVersion() < VersionOfSafeDefaults && copiedOptOuts(src, sch)
}

// copiedOptOuts is the rule before VersionOfSafeDefaults. The option counted only once there was a channel for email.
func copiedOptOuts(src *Source, sch *schema.Schema) bool {
	return src.Options["preset"] == "shopify" && (src.Options[FormerOptionCopyOptOuts] == "" || channelsForEmail(src, sch) == nil)
}

// migrateShops is called before the cluster reaches VersionOfSafeDefaults.
func (c *Catalog) migrateShops() {
	if c.st.Cluster >= VersionOfSafeDefaults {
		return
	}
	for _, sch := range c.st.Bases {
		for i, src := range c.st.Sources[sch.Base] {
			if copiedOptOuts(src, sch) {
				c.pauseReadersOfCopies(src, sch)
			}
			if src.Options[FormerOptionCopyOptOuts] != "" {
				next := *src
				next.Options = maps.Clone(src.Options)
				delete(next.Options, FormerOptionCopyOptOuts)
				next.Revision++
				c.st.Sources[sch.Base][i] = &next
				c.signalSourcesRevised()
			}
		}
	}
}

// pauseReadersOfCopies pauses the triggers that select by the consent, and that no channel keeps from the address of an opt-out.
func (c *Catalog) pauseReadersOfCopies(src *Source, sch *schema.Schema) {
	channels, forEmail := ChannelsOfOptOuts(src, sch), channelsForEmail(src, sch)
	missesOptOuts := func(name string) bool {
		return !slices.Contains(channels, name) && slices.ContainsFunc(forEmail, func(ch *schema.Segment) bool { return ch.Name == name })
	}
	consents := attributesOfField(src, "email_consent")
	for i, t := range c.st.Triggers[sch.Base] {
		isGuarded := t.OnDeclaredChannel() && !slices.ContainsFunc(t.DeclaredChannels(), missesOptOuts)
		// A trigger that only reports who leaves mails no subscriber, and may be what tells a provider of opt-outs.
		if isGuarded || !t.Entered && t.OnEvent == nil || t.IsPausedForCopiedOptOuts() {
			continue
		}
		reads := readsOf(sch, conditionsOf(t, sch)...)
		if !reads.hasAny(consents) || slices.ContainsFunc(channels, func(name string) bool { return reads.channels[name] }) {
			continue
		}
		next := *t
		next.Paused, next.Resend, next.Reason = true, false, pausedForCopiedOptOuts
		if t.Reason != "" {
			next.Reason += "; it was paused before: " + t.Reason
		}
		next.Revision++
		c.st.Triggers[sch.Base][i] = &next
		c.signalRevised(sch.Base)
	}
}

// conditionsOf returns the conditions by which a trigger selects contacts. Those that are no segments have only Attrs and Uses.
func conditionsOf(t *Trigger, sch *schema.Schema) (conditions []*schema.Segment) {
	lists := slices.Clone(t.StepConditions)
	if t.OnEvent != nil {
		lists = append(lists, t.OnEvent.Needs)
	} else if segment, ok := sch.Definition(t.Segment); ok {
		conditions = append(conditions, segment)
	}
	for _, list := range lists {
		if list == nil {
			continue
		}
		condition := &schema.Segment{}
		for _, attr := range sch.Attrs {
			if slices.Contains(list.Attrs, attr.Name) {
				condition.Attrs = append(condition.Attrs, attr.ID)
			}
		}
		for d := range sch.Definitions() {
			names := list.Segments
			if d.Value {
				names = list.Attrs
			} else if d.Address != "" {
				names = list.Channels
			}
			if slices.Contains(names, d.Name) {
				condition.Uses = append(condition.Uses, d.ID)
			}
		}
		conditions = append(conditions, condition)
	}
	return conditions
}
