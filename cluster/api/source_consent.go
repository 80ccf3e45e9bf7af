package api

import (
	"github.com/musterdb/muster/cluster/api/internal/policy"
	"github.com/musterdb/muster/cluster/auth"
	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/intake/source"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/schema"
)

// channelsApartFrom warns of the channels that do not read what a source writes. old is the source that it replaces, or nil.
func channelsApartFrom(change *catalog.SourceChange, old *catalog.Source, sch *schema.Schema, mask *policy.Mask) (warnings []diag.Warning) {
	src := &catalog.Source{Name: change.Name, SourceDefinition: *change.Definition}
	for i := range sch.Channels {
		if ch := &sch.Channels[i]; !mask.Segment(ch.ID) { // a warning quotes the consent
			warnings = append(warnings, source.ConsentApart(src, ch, sch, old != nil)...)
		}
	}
	return warnings
}

// sourcesApartFrom warns of the sources that do not write what a channel reads.
func sourcesApartFrom(ch *schema.Segment, sch *schema.Schema, cat *catalog.Catalog, maySeeSources bool) (warnings []diag.Warning) {
	for _, src := range cat.Sources(sch.Base) {
		warnings = append(warnings, source.ConsentApart(src, ch, sch, true)...)
	}
	if len(warnings) > 0 && !maySeeSources {
		return []diag.Warning{{Msg: "a source writes other attributes than the channel reads; with the role read, this warning says how to join them"}}
	}
	return warnings
}

func (x campaignCaller) WarnOfIgnoredConsent(sch *schema.Schema, channel string) {
	ch, isDeclared := sch.Channel(channel)
	caller := x.policy(sch)
	if !isDeclared || !caller.Roles.Has(auth.Read) || caller.Mask.Segment(ch.ID) { // a warning names a source, and quotes the consent
		return
	}
	for _, src := range x.node.Catalog().Sources(sch.Base) {
		for _, ignored := range source.ConsentIgnored(src, ch, sch) {
			x.addWarning(ignored)
		}
	}
}
