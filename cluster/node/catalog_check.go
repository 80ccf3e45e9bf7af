package node

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/node/internal/listing"
	"github.com/musterdb/muster/cluster/replica"
	"github.com/musterdb/muster/engine"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/schema"
)

// The check, at the start of a node that is alone, that its catalog is not older than its data groups.
//
// The catalog is always written first: it has a base, an attribute or an event type before any group does, and it drops a base
// before the groups do. So if the groups know more, the catalog is an old one: it was restored alone, its log has lost its end, or
// it was copied while the server ran. Going on would drop data that seems to belong to no base, or reuse an id that a group has seen,
// so that old data would appear under a new name. The start is refused instead, unless --recover lets the catalog adopt the rest.

// ErrOlderCatalog is wrapped by the error of a start that found the catalog to be older than the groups.
var ErrOlderCatalog = errors.New("the catalog is older than the data")

// catalogGap is what the groups know of a base and the catalog does not.
type catalogGap struct {
	base    schema.BaseID
	seen    *schema.Schema // the newest that a group has, nil if the groups have no more than the drop
	known   *schema.Schema // the catalog's, nil if it has none
	dropped bool           // a group has dropped the base
}

// String describes the gap to an operator.
func (gap catalogGap) String() string {
	switch {
	case gap.dropped && gap.known != nil:
		return fmt.Sprintf("the base %q was dropped, the catalog still has it", gap.known.Name)
	case gap.dropped:
		return fmt.Sprintf("a base with number %d was made and dropped, of which the catalog knows nothing", gap.base)
	case gap.known == nil:
		return fmt.Sprintf("the base %q is not in the catalog", gap.seen.Name)
	}
	return fmt.Sprintf("the base %q was written under version %d of its schema, the catalog has version %d%s",
		gap.known.Name, gap.seen.Version, gap.known.Version, unknownNames(gap.known, gap.seen))
}

// unknownNames lists some of the attributes and events that only the groups know.
func unknownNames(known, seen *schema.Schema) string {
	var names []string
	for _, a := range seen.Attrs {
		if _, ok := known.AttrByID(a.ID); !ok {
			names = append(names, a.Name)
		}
	}
	for _, e := range seen.Events {
		if _, ok := known.EventByID(e.ID); !ok {
			names = append(names, e.Name)
		}
	}
	if len(names) == 0 {
		return ""
	}
	return " without " + listing.Names(names)
}

// catalogGaps returns what the groups know and the catalog does not, by base.
func (n *Node) catalogGaps() []catalogGap {
	known := map[schema.BaseID]*schema.Schema{}
	for _, s := range n.cat.Bases() {
		known[s.Base] = s
	}
	next := n.cat.NextBase()
	// First the bases that a group has dropped, while the catalog still has them or has not yet given out their ids.
	found := map[schema.BaseID]catalogGap{}
	for _, g := range n.locals() {
		for _, base := range g.sm.DroppedBases() {
			if known[base] != nil || base >= next {
				found[base] = catalogGap{base: base, known: known[base], dropped: true}
			}
		}
	}
	for _, g := range n.locals() {
		for _, base := range g.sm.Bases() {
			now := known[base]
			seen := schemaOf(g.sm.Shard(base))
			// Then the newest schema that any shard has. A shard of a base that the catalog has dropped is no gap: groups may lag.
			switch old := found[base]; {
			case old.dropped, now == nil && base < next, now != nil && seen.Version <= now.Version:
			case old.seen == nil || old.seen.Version < seen.Version:
				found[base] = catalogGap{base: base, known: now, seen: seen}
			}
		}
	}
	all := make([]catalogGap, 0, len(found))
	for _, base := range slices.Sorted(maps.Keys(found)) {
		all = append(all, found[base])
	}
	return all
}

// schemaOf returns the schema that a shard knows.
func schemaOf(s *engine.Shard) *schema.Schema {
	var out *schema.Schema
	closed := s.Read(func(v *storage.View) error {
		out = v.Schema()
		return nil
	})
	if closed != nil {
		return &schema.Schema{}
	}
	return out
}

// checkCatalog refuses the start, without changing anything, if the catalog is older than the groups. With Config.Recover the
// catalog adopts what the groups know instead.
func (n *Node) checkCatalog(ctx context.Context) error {
	all := n.catalogGaps()
	if len(all) == 0 {
		return nil
	}
	if !n.cfg.Recover {
		return n.olderCatalog(all)
	}
	// The groups have written their schemas under the folder's version, which the older catalog may not have reached.
	if err := n.raiseCatalog(ctx, min(n.marker.Version(), n.newestVersion())); err != nil {
		return fmt.Errorf("bring the catalog to the version of the data folder: %w", err)
	}
	for _, gap := range all {
		if err := n.adopt(ctx, gap); err != nil {
			return fmt.Errorf("take over what the groups know of base %d: %w", gap.base, err)
		}
	}
	return nil
}

func (n *Node) olderCatalog(all []catalogGap) error {
	found := make([]string, len(all))
	for i, gap := range all {
		found[i] = gap.String()
	}
	return fmt.Errorf("%w: %s. Nothing was changed or deleted. The parts of the data folder %s are from different moments: restore the whole folder from one backup; %s",
		ErrOlderCatalog, listing.Clauses(found), n.cfg.Dir, replica.OrRecover)
}

// adopt brings the catalog up to what the groups know of a base.
func (n *Node) adopt(ctx context.Context, gap catalogGap) error {
	// The data of a dropped base is gone, so the drop is repeated in the catalog.
	if gap.dropped && gap.known != nil {
		if _, err := n.proposeCatalog(ctx, &catalogCommand{Op: catalog.OpDropBase, Name: gap.known.Name}); err != nil {
			return err
		}
	}
	// Adoption drops the triggers that no longer fit. They are listed first, so that the operator can be told which.
	triggers := n.cat.Triggers(gap.base)
	res, err := n.proposeCatalog(ctx, &catalogCommand{Op: catalog.OpAdoptBase, Base: gap.base, Schema: gap.seen})
	if err != nil {
		return err
	}
	if gap.seen == nil {
		n.cfg.Logger.Warn("recovered: a base that was dropped stays dropped", "base", gap.base, "found", gap.String())
		return nil
	}
	n.cfg.Logger.Warn("recovered: the catalog took over what the groups know of a base", "base", res.Schema.Name, "found", gap.String())
	n.losses.add(fmt.Sprintf("base %s: conditions of segments, look-ups and lists that were made or changed since the catalog was written are gone, and names that no row had", res.Schema.Name))
	for _, g := range lostSegments(gap.known, res.Schema) {
		n.losses.add(fmt.Sprintf("base %s: the segment %s was dropped, or something that it needs was", res.Schema.Name, g))
	}
	for _, t := range triggers {
		if n.cat.Trigger(gap.base, t.Name) == nil {
			n.losses.add(fmt.Sprintf("base %s: the trigger %s was dropped, because its segment or one of its fields is gone", res.Schema.Name, t.Name))
		}
	}
	return nil
}

// lostSegments returns the names of the segments that one schema has and another has not.
func lostSegments(old, now *schema.Schema) []string {
	var names []string
	if old == nil {
		return nil
	}
	for i := range old.Segments {
		if _, ok := now.Segment(old.Segments[i].Name); !ok {
			names = append(names, old.Segments[i].Name)
		}
	}
	return names
}
