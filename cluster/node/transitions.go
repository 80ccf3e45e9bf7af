package node

import (
	"context"
	"slices"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/live/history"
	"github.com/musterdb/muster/storage/schema"
)

// ListTransitions calls use with the transitions that are kept, a group at a time.
func (n *Node) ListTransitions(ctx context.Context, sch *schema.Schema, sel history.Selection, use func([]history.Listed) error) error {
	// A node of the previous release could not answer.
	if err := n.needVersion(catalog.VersionOfSafeDefaults); err != nil || len(sel.Segments) == 0 {
		return err
	}
	groups := groupsOfBase(sch)
	if sel.Contact != "" {
		groups = groupsOfContacts([]string{sel.Contact}, sch)
	}
	n.live.tryCatchUpLive(ctx, sch, groups)
	for _, id := range groups {
		fragments, err := listingInspection.read(ctx, n, []groupID{id}, sch, sel)
		if err != nil {
			return err
		}
		if err := use(slices.Concat(fragments...)); err != nil {
			return err
		}
	}
	return nil
}

var listingInspection = inspection[history.Selection, []history.Listed]{"listed transitions", func(ctx context.Context, in inspected, sel history.Selection) ([]history.Listed, error) {
	byGroup := make([][]history.Listed, len(in.groups))
	err := in.n.live.eachHistory(ctx, in.groups, in.schema, func(ctx context.Context, i int, shard history.Shard) (err error) {
		byGroup[i], err = shard.List(ctx, in.schema, sel)
		return err
	})
	return slices.Concat(byGroup...), err
}}
