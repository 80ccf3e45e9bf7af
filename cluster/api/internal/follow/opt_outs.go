package follow

import (
	"slices"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/schema"
)

// A write under a name that a channel has left behind is refused (schema.FormerName). The apps that send to a source would not hear of
// that, so there the rename is refused instead.

// keepNamesOfOptOuts refuses such a rename of data that a channel or the role unsubscribed reads. It follows planner.sources.
func (p *planner) keepNamesOfOptOuts() error {
	sch, r := p.before.sch, p.Renaming
	name, isData := write.RenamedData(r.Kind, r.Table, r.From)
	isData = isData && r.Kind != ast.KindLookup // no source writes to one
	senders := slices.Clone(p.byName)
	for _, src := range p.Before.Sources {
		if src.Kind == catalog.Tracking && !slices.Contains(senders, src.Name) {
			senders = append(senders, src.Name)
		}
	}
	if !isData || len(senders) == 0 || sch.Options.Mode == schema.Strict {
		return nil
	}
	refuse := func(reader string) error {
		return diag.New(diag.Conflict, diag.Span{}, "%s reads %s, and what is still sent to %s under that name would be lost",
			reader, phrase.Name(r.From), phrase.List(senders)).
			WithHint("keep the name; or drop the source first, and give a new one to the senders that use the new name")
	}
	if ch := sch.ChannelReading(name); ch != nil {
		return refuse("the channel " + phrase.Name(ch.Name))
	}
	if sch.RoleReads(name) {
		return refuse("the role unsubscribed")
	}
	return nil
}
