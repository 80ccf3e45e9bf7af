package follow

import (
	"cmp"
	"slices"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/marketing/consent"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/storage/schema"
)

// A channel follows a rename, but the apps that send to a source do not. In an open base their next opt-out would create the old name
// again, which no channel reads. Nobody would see that, and the person would go on getting mail.

// keepNamesOfOptOuts refuses such a rename of data that a consent or the role unsubscribed reads. It follows planner.sources.
func (p *planner) keepNamesOfOptOuts() error {
	sch, r := p.before.sch, p.Renaming
	senders := slices.Clone(p.byName)
	for _, src := range p.Before.Sources {
		if src.Kind == catalog.Tracking && !slices.Contains(senders, src.Name) {
			senders = append(senders, src.Name)
		}
	}
	if len(senders) == 0 || sch.Options.Mode == schema.Strict {
		return nil
	}
	refuse := func(reader string) error {
		return diag.New(diag.Conflict, diag.Span{}, "%s reads %s, and opt-outs that are still sent to %s under that name would be lost",
			reader, phrase.Name(r.From), phrase.List(senders)).
			WithHint("keep the name; or drop the source first, and give a new one to the senders that use the new name")
	}
	for i := range sch.Channels {
		ch := &sch.Channels[i]
		if slices.ContainsFunc(consentOf(sch, ch), func(d *schema.Segment) bool { return r.isDataOf(sch, d) }) {
			return refuse("the consent of the channel " + phrase.Name(ch.Name))
		}
	}
	for _, ev := range sch.Events {
		if consent.HasRole(ev) && (r.event(ev.Name) != ev.Name || r.isPropertyOf(ev.Name) && r.From == ev.Meaning.RoleBy) {
			return refuse("the role unsubscribed")
		}
	}
	return nil
}

// consentOf returns a channel without its address, and the definitions that its consent reads.
func consentOf(sch *schema.Schema, ch *schema.Segment) []*schema.Segment {
	own := *ch
	if value, isComputed := sch.Value(ch.Address); isComputed {
		own.Uses = slices.DeleteFunc(slices.Clone(ch.Uses), func(id schema.SegmentID) bool { return id == value.ID })
	} else if attr, exists := sch.Attr(ch.Address); exists {
		own.Attrs = slices.DeleteFunc(slices.Clone(ch.Attrs), func(id schema.AttrID) bool { return id == attr.ID })
	}
	return sch.ReadBy([]schema.Segment{own})
}

// isDataOf says whether what is renamed is an attribute, an event type or a property that a definition reads.
func (r *Renaming) isDataOf(sch *schema.Schema, d *schema.Segment) bool {
	if d.Static() {
		return false
	}
	switch r.Kind {
	case ast.KindAttribute:
		attr, exists := sch.Attr(r.From)
		return exists && slices.Contains(d.Attrs, attr.ID)
	case ast.KindEvent:
		ev, exists := sch.Event(cmp.Or(r.Table, r.From))
		if !exists || !slices.Contains(d.Events, ev.ID) {
			return false
		}
		prop, exists := ev.Prop(r.From)
		return r.Table == "" || exists && slices.Contains(d.Props, prop.ID)
	}
	return false
}
