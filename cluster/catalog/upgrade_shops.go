package catalog

import (
	"maps"
	"slices"
	"strings"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/lex"
	"github.com/musterdb/muster/query/parse"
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

// migrateShops is called before the cluster reaches VersionOfSafeDefaults.
func (c *Catalog) migrateShops() {
	if c.st.Cluster >= VersionOfSafeDefaults {
		return
	}
	for _, sch := range c.st.Bases {
		for i, src := range c.st.Sources[sch.Base] {
			switch {
			case src.Options[FormerOptionCopyOptOuts] != "":
				next := *src
				next.Options = maps.Clone(src.Options)
				delete(next.Options, FormerOptionCopyOptOuts)
				next.Revision++
				c.st.Sources[sch.Base][i] = &next
				c.signalSourcesRevised()
			case src.Options["preset"] == "shopify" && src.Options["channel"] == "":
				c.pauseReadersOfCopies(src, sch)
			}
		}
	}
}

// pauseReadersOfCopies pauses nothing if the source goes on copying, which is when no channel has its address, or one computes that.
func (c *Catalog) pauseReadersOfCopies(src *Source, sch *schema.Schema) {
	addresses := append(attributesOfField(src, "email"), src.FindsBy)
	var channels []string
	for i := range sch.Channels {
		ch := &sch.Channels[i]
		if value, isComputed := sch.Value(ch.Address); isComputed && readsOf(sch, value).hasAny(addresses) {
			return
		}
		if slices.Contains(addresses, ch.Address) {
			channels = append(channels, ch.Name)
		}
	}
	if channels == nil {
		return
	}
	consents := attributesOfField(src, "email_consent")
	for i, t := range c.st.Triggers[sch.Base] {
		// A trigger that only reports who leaves mails no subscriber, and may be what tells a provider of opt-outs.
		if t.OnDeclaredChannel() || !t.Entered && t.OnEvent == nil || t.IsPausedForCopiedOptOuts() {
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

// attributesOfField returns the attributes that a shop's source may write from one field of its customers.
func attributesOfField(src *Source, field string) []string {
	stmt, err := parse.Statement("CREATE SOURCE s WEBHOOK INTO " + lex.Quote(src.Target, '"') + " " + src.Mapping)
	if err != nil { // such a source writes nothing
		return nil
	}
	attributes := []string{field}
	for _, entry := range stmt.(*ast.CreateSource).Copy().Map {
		ast.Walk(entry.X, func(x ast.Expr) bool {
			if name, ok := x.(*ast.Name); ok && ast.Dotted(name.Parts) == field {
				attributes = append(attributes, ast.Dotted(entry.Name.Parts))
			}
			return true
		})
	}
	return attributes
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

// namesRead has the attributes and the channels that some definitions read, also through others.
type namesRead struct{ attributes, channels map[string]bool }

func (r namesRead) hasAny(attributes []string) bool {
	return slices.ContainsFunc(attributes, func(name string) bool { return r.attributes[name] })
}

func readsOf(sch *schema.Schema, definitions ...*schema.Segment) namesRead {
	reads := namesRead{map[string]bool{}, map[string]bool{}}
	for i := 0; i < len(definitions); i++ {
		d := definitions[i]
		if d.Address != "" {
			reads.channels[d.Name] = true
		}
		for _, id := range d.Attrs {
			if attr, ok := sch.AttrByID(id); ok {
				reads.attributes[attr.Name] = true
			}
		}
		for _, id := range d.Uses {
			if used, ok := sch.Definition(id); ok && !slices.Contains(definitions, used) {
				definitions = append(definitions, used)
			}
		}
	}
	return reads
}
