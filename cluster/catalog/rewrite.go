package catalog

import (
	"fmt"
	"maps"
	"reflect"
	"slices"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/cluster/catalog/guardrules"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/schema"
)

// A rename or a change of type comes in one command with the new words of all definitions that it concerns. The proposer finds these and
// proves that they mean the same, so a log replays alike whatever a later binder would say.

// OpRewrite is OpSetSchema with a Rewrite.
const OpRewrite Op = "rewrite"

// Rewrite has the definitions that follow a change of the schema. It has no receiver and no secret.
type Rewrite struct {
	// Seen is the Definitions.Digest that it was made from.
	Seen uint64 `json:"seen"`

	Segments  []schema.Segment              `json:"segments,omitempty"` // and named values and channels
	Tables    []schema.Table                `json:"tables,omitempty"`   // with other names, and the same rows
	Views     []schema.View                 `json:"views,omitempty"`
	Guards    map[string]*guardrules.Rules  `json:"guards,omitempty"`   // of channels
	Triggers  map[string]TriggerDefinition  `json:"triggers,omitempty"` // as written
	Campaigns map[string]CampaignDefinition `json:"campaigns,omitempty"`
	Sources   map[string]SourceDefinition   `json:"sources,omitempty"`
}

// Digest changes with those definitions that the version of the schema does not cover.
func (d Definitions) Digest() uint64 {
	var text []byte
	for _, t := range d.Triggers {
		text = fmt.Appendf(text, "t%d.%d ", t.ID, t.Replacements)
	}
	for _, c := range d.Campaigns {
		text = fmt.Appendf(text, "c%q.%d.%d.%s ", c.Name, c.CreatedAt, c.Version, c.State)
	}
	for _, s := range d.Sources {
		text = fmt.Appendf(text, "s%d.%d ", s.ID, s.Revision)
	}
	return xxh3.Hash(text)
}

// PutTrigger notes the new words of a trigger.
func (r *Rewrite) PutTrigger(name string, written TriggerDefinition) {
	written.setReceiver(&TriggerDefinition{})
	setEntry(&r.Triggers, name, written)
}

// PutSource notes the new words of a source.
func (r *Rewrite) PutSource(name string, d SourceDefinition) {
	d.Secrets = nil
	setEntry(&r.Sources, name, d)
}

// PutCampaign notes the new words of a campaign.
func (r *Rewrite) PutCampaign(name string, d CampaignDefinition) { setEntry(&r.Campaigns, name, d) }

// PutGuards notes the new words of a channel's guards.
func (r *Rewrite) PutGuards(channel string, rules *guardrules.Rules) {
	setEntry(&r.Guards, channel, rules)
}

// ApplyTo puts the segments, the views and the tables into a schema that is being edited. r may be nil.
func (r *Rewrite) ApplyTo(s *schema.Schema) {
	if r == nil {
		return
	}
	for i := range r.Segments {
		s.PutDefinition(&r.Segments[i])
	}
	for _, v := range r.Views {
		if i := viewAt(s, v.ID); i >= 0 {
			s.Views[i] = v
		}
	}
	for _, t := range r.Tables {
		if i := tableAt(s, t.ID); i >= 0 {
			s.Tables[i] = t
		}
	}
}

func (c *Catalog) rewrite(index uint64, in *Command) (Result, error) {
	now, err := c.schemaBefore(in)
	if err != nil {
		return Result{}, err
	}
	if in.Rewrite == nil {
		return Result{}, diag.New(diag.Internal, diag.Span{}, "the operation %q needs definitions", in.Op)
	}
	before, _ := c.definitions(now.Base)
	if before.Digest() != in.Rewrite.Seen {
		return Result{}, ErrStale
	}
	next, err := in.Rewrite.schemaAfter(now, in.Schema)
	if err != nil {
		return Result{}, err
	}
	after, err := in.Rewrite.appliedTo(before, index)
	if err != nil {
		return Result{}, err
	}
	// What has not followed is refused by the checks of every change, which read the state.
	c.storeOutsideSchema(after)
	err = c.keepTriggers(now, next)
	if err == nil {
		err = c.keepSources(now, next)
	}
	if err != nil {
		c.storeOutsideSchema(before)
		return Result{}, err
	}
	c.keepNested(next)
	c.keepSuppressions(now, next)
	c.signalRevised(now.Base)
	c.signalSourcesRevised()
	c.signalCampaignsChanged()
	return Result{Schema: c.replaceSchema(next)}, nil
}

// schemaAfter completes the schema of a command.
func (r *Rewrite) schemaAfter(now, lean *schema.Schema) (*schema.Schema, error) {
	inheritDefinitions(now, lean)
	lean.Tables, lean.NextTable = now.Tables, now.NextTable
	next := lean.Clone()
	r.ApplyTo(next)
	var ids newIDs
	if now.Converting() {
		ids = newIDsOf(next)
	}
	for d := range next.Definitions() {
		if len(ids) > 0 {
			ids.rename(d)
		}
	}
	for i := range r.Segments {
		rewritten, _ := next.Definition(r.Segments[i].ID)
		if err := needs(next, rewritten); err != nil {
			return nil, err
		}
	}
	return next, nil
}

// appliedTo returns a copy of the channels, triggers, campaigns and sources in their new words. Each keeps all of its state.
func (r *Rewrite) appliedTo(d Definitions, index uint64) (Definitions, error) {
	d.Channels = maps.Clone(d.Channels)
	for name, ch := range d.Channels {
		if rules := r.Guards[name]; rules != nil {
			d.Channels[name] = new(*ch)
			d.Channels[name].Guards = rules
		}
	}
	d.Triggers = slices.Clone(d.Triggers)
	for i, t := range d.Triggers {
		next := *t.Written()
		if written, follows := r.Triggers[t.Name]; follows {
			written.setReceiver(&next.TriggerDefinition)
			next.TriggerDefinition = written
		} else if len(r.Guards) == 0 {
			continue
		}
		if err := next.follow(d.Channels); err != nil {
			return d, err
		}
		if !reflect.DeepEqual(&next, t) {
			next.Revision++
			next.Rewrites++
			d.Triggers[i] = &next
		}
	}
	d.Campaigns = slices.Clone(d.Campaigns)
	for i, one := range d.Campaigns {
		if written, follows := r.Campaigns[one.Name]; follows {
			d.Campaigns[i] = new(*one)
			d.Campaigns[i].CampaignDefinition = written
			d.Campaigns[i].Revision = index
		}
	}
	d.Sources = slices.Clone(d.Sources)
	for i, s := range d.Sources {
		if written, follows := r.Sources[s.Name]; follows {
			written.Secrets = s.Secrets
			d.Sources[i] = new(*s)
			d.Sources[i].SourceDefinition = written
			d.Sources[i].Revision++
		}
	}
	return d, nil
}

// storeOutsideSchema replaces the definitions of a base by as many others.
func (c *Catalog) storeOutsideSchema(d Definitions) {
	base := d.Schema.Base
	copy(c.st.Triggers[base], d.Triggers)
	copy(c.st.Sources[base], d.Sources)
	maps.Copy(c.st.Channels[base], d.Channels)
	if len(d.Campaigns) > 0 {
		c.st.Campaigns[base] = d.Campaigns
	}
}
