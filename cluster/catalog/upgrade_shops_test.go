package catalog

import (
	"slices"
	"strings"
	"testing"

	"github.com/musterdb/muster/cluster/catalog/guardrules"
	"github.com/musterdb/muster/storage/schema"
)

// olderShop returns a catalog of 0.3.0 with a Shopify source, and triggers that are named after what they select by.
func olderShop(t *testing.T, address string, options map[string]string) (*Catalog, schema.BaseID) {
	t.Helper()
	c := segmentCatalog(t)
	mustApply(t, c, &Command{Op: OpRaiseCluster, Cluster: VersionOfSafeDefaults - 1})
	sch := shop(t, c).Clone()
	const email, consent, optIn, city = 101, 102, 103, 104
	sch.Attrs = []schema.Attribute{{ID: email, Name: "email"}, {ID: consent, Name: "email_consent"}, {ID: optIn, Name: "opt_in"}, {ID: city, Name: "city"}}
	sch.Channels = []schema.Segment{{ID: 1, Name: "mail", Address: address, Attrs: []schema.AttrID{email, consent}}}
	sch.Values = []schema.Segment{{ID: 2, Name: "relay", Value: true, Attrs: []schema.AttrID{email}}}
	sch.Segments = []schema.Segment{
		{ID: 3, Name: "consent", Attrs: []schema.AttrID{consent}},
		{ID: 4, Name: "nested", Uses: []schema.SegmentID{3}},
		{ID: 5, Name: "mapped", Attrs: []schema.AttrID{optIn}},
		{ID: 6, Name: "reachable", Attrs: []schema.AttrID{consent}, Uses: []schema.SegmentID{1}},
		{ID: 7, Name: "city", Attrs: []schema.AttrID{city}},
	}
	c.st.Bases[sch.Name] = sch
	add := func(name string, d TriggerDefinition) *Trigger {
		trigger := &Trigger{Name: name, Base: sch.Base, TriggerDefinition: d}
		c.st.Triggers[sch.Base] = append(c.st.Triggers[sch.Base], trigger)
		return trigger
	}
	for _, segment := range sch.Segments {
		add(segment.Name, TriggerDefinition{Segment: segment.ID, Entered: true})
	}
	add("leaving", TriggerDefinition{Segment: 3, Left: true})
	onChannel := add("channel", TriggerDefinition{Segment: 3, Entered: true})
	onChannel.OwnGuards, onChannel.Guards = &guardrules.Rules{}, &guardrules.Rules{Channel: "mail"}
	add("event", TriggerDefinition{OnEvent: &OnEvent{Needs: &SelectList{Segments: []string{"consent"}}}})
	add("reachable_event", TriggerDefinition{OnEvent: &OnEvent{Needs: &SelectList{Attrs: []string{"opt_in"}, Channels: []string{"mail"}}}})
	add("step", TriggerDefinition{Segment: 7, Entered: true, StepConditions: []*SelectList{nil, {Attrs: []string{"opt_in"}}}})
	options["preset"] = "shopify"
	definition := SourceDefinition{Kind: Webhook, Target: "purchase", Mapping: "(opt_in = email_consent = 'subscribed', city = country)", Options: options}
	c.st.Sources = map[schema.BaseID][]*Source{sch.Base: {{Name: "store", Base: sch.Base, SourceDefinition: definition}}}
	return c, sch.Base
}

func TestUpgradePausesTriggersThatReliedOnCopiedOptOuts(t *testing.T) {
	for name, test := range map[string]struct {
		address string
		options map[string]string
		paused  string
	}{
		"stops copying":    {"email", map[string]string{}, "consent nested mapped event step"},
		"never copied":     {"email", map[string]string{FormerOptionCopyOptOuts: "false"}, ""},
		"names a channel":  {"email", map[string]string{"channel": "mail"}, "consent nested mapped event step"},
		"no email channel": {"city", map[string]string{}, "consent nested mapped reachable event reachable_event step"},
		"option in vain":   {"city", map[string]string{FormerOptionCopyOptOuts: "false"}, "consent nested mapped reachable event reachable_event step"},
		"computed address": {"relay", map[string]string{}, "consent nested mapped event step"},
	} {
		c, base := olderShop(t, test.address, test.options)
		for range 2 { // the second raise must not take a source that has lost the option for one that copied
			mustApply(t, c, &Command{Op: OpRaiseCluster, Cluster: VersionOfSafeDefaults})
		}
		var paused []string
		for _, trigger := range c.Triggers(base) {
			if trigger.Paused != trigger.IsPausedForCopiedOptOuts() {
				t.Errorf("%s: the trigger %s has the reason %q", name, trigger.Name, trigger.Reason)
			}
			if trigger.Paused {
				paused = append(paused, trigger.Name)
			}
		}
		if !slices.Equal(paused, strings.Fields(test.paused)) {
			t.Errorf("%s: paused are %q; want %s", name, paused, test.paused)
		}
		if options := c.Source(base, "store").Options; options[FormerOptionCopyOptOuts] != "" || options["preset"] == "" {
			t.Errorf("%s: the source has the options %v", name, options)
		}
	}
}
