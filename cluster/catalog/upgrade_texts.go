package catalog

import (
	"slices"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/upgrade"
	"github.com/musterdb/muster/storage/schema"
)

// Some words of stored texts have had another meaning before VersionOfSafeDefaults. Every text in memory has today's: the catalog
// rewrites those of a command or an image of an earlier version as it reads them. Until that version, it is therefore not given a new
// text that the rewriting would change.

func (c *Command) hasNewTexts() bool { return upgrade.HasNew(c.rewriteTexts) }

func (c *Command) rewriteTexts(r upgrade.Rewriter) {
	if c.Change != nil {
		r.Segment(c.Change.Segment)
	}
	c.Trigger.rewriteTexts(r)
	if ch := c.Campaign; ch != nil {
		ch.Next.rewriteTexts(r)
		for _, t := range slices.Concat(ch.Triggers, ch.Revised) {
			t.rewriteTexts(r)
		}
	}
	if c.Source != nil {
		c.Source.Definition.rewriteTexts(r)
	}
	c.Protection.RewriteTexts(r)
}

// rewriteTexts is only for a state that nobody shares yet.
func (st *state) rewriteTexts(r upgrade.Rewriter) {
	for _, sch := range st.Bases {
		rewriteSegments(r, sch.Segments, sch.Values, sch.Channels)
	}
	for _, versions := range st.Versions {
		for _, earlier := range versions.Earlier {
			rewriteSegments(r, earlier)
		}
	}
	for _, triggers := range st.Triggers {
		for _, t := range triggers {
			t.rewriteTexts(r)
		}
	}
	for _, campaigns := range st.Campaigns {
		for _, campaign := range campaigns {
			campaign.rewriteTexts(r)
		}
	}
	for _, sources := range st.Sources {
		for _, s := range sources {
			s.rewriteTexts(r)
		}
	}
	for i := range st.Protections.Pending {
		st.Protections.Pending[i].RewriteTexts(r)
	}
}

func rewriteSegments(r upgrade.Rewriter, lists ...[]schema.Segment) {
	for _, list := range lists {
		for i := range list {
			r.Segment(&list[i])
		}
	}
}

// RewriteTexts rewrites the consent of a channel, and the definitions that it reads, in place. p may be nil.
func (p *Protection) RewriteTexts(r upgrade.Rewriter) {
	if p != nil {
		r.Segment(p.Definition)
		rewriteSegments(r, p.Reads)
	}
}

func (ch *TriggerChange) rewriteTexts(r upgrade.Rewriter) {
	if ch != nil && ch.Definition != nil {
		ch.Definition.rewriteTexts(r)
	}
}

func (d *TriggerDefinition) rewriteTexts(r upgrade.Rewriter) {
	if d.Select != nil {
		r.Field(upgrade.Fields, &d.Select.Text)
	}
	if d.OnEvent != nil {
		r.Field(upgrade.Expression, &d.OnEvent.After)
		r.Field(upgrade.Expression, &d.OnEvent.Where)
	}
	for _, condition := range d.StepConditions {
		if condition != nil {
			r.Field(upgrade.Expression, &condition.Text)
		}
	}
	if d.Campaign != nil {
		r.Field(upgrade.Expression, &d.Campaign.Mailed)
		r.Field(upgrade.Expression, &d.Campaign.Reacted)
	}
}

func (c *Campaign) rewriteTexts(r upgrade.Rewriter) {
	if c == nil {
		return
	}
	r.Field(upgrade.Expression, &c.Audience)
	for name := range c.Options {
		rewriteOption(r, upgrade.CampaignOption(name), c.Options, name)
	}
}

func (d *SourceDefinition) rewriteTexts(r upgrade.Rewriter) {
	if d == nil {
		return
	}
	r.Field(upgrade.Mapping, &d.Mapping)
	r.Field(upgrade.Expression, &d.Where)
	rewriteOption(r, upgrade.Expression, d.Options, ast.SettingTime)
}

func rewriteOption(r upgrade.Rewriter, form upgrade.Form, options map[string]string, name string) {
	if next := r(form, options[name]); next != options[name] {
		options[name] = next
	}
}

// dropsRewrittenVersion says whether an earlier version of a segment goes although OpDropVersions does not name it. The id of a version
// follows from its text, so an old command names a rewritten one by an id that none has. An erasure may depend on it.
func (c *Catalog) dropsRewrittenVersion(version *schema.Segment, earlier []schema.Segment, dropped []string) bool {
	mayBeRewritten := upgrade.MayChange(version.Text) || slices.ContainsFunc(version.Parts, func(p schema.Part) bool { return upgrade.MayChange(p.Text) })
	isUnknown := func(id string) bool {
		return !slices.ContainsFunc(earlier, func(g schema.Segment) bool { return g.VersionID() == id })
	}
	return c.st.Cluster < VersionOfSafeDefaults && mayBeRewritten && slices.ContainsFunc(dropped, isUnknown)
}
