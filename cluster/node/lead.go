package node

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// The leader of a group finishes what the leader before it, or a stop, left half done, and keeps the housekeeping of its shards
// going (upkeep). The catalog's leader takes back changes of types, and drops segments and lists whose building was cut off;
// it also delivers triggers. That of a data group brings its shards to the catalog.

// leadership is what a node does in the groups that it leads. The catalog's group has number 0, the data groups those behind.
type leadership struct {
	catalog, shards chan struct{} // closed when the work in them may begin
	took            []chan error  // by group: the outcome of the first time that this node came to lead it
}

func newLeadership() *leadership {
	l := &leadership{catalog: make(chan struct{}), shards: make(chan struct{})}
	for range schema.Groups + 1 {
		l.took = append(l.took, make(chan error, 1))
	}
	return l
}

// lead does what the leader of a group has to (replica.Config.Lead).
func (n *Node) lead(ctx context.Context, group int) {
	begin, work := n.leads.catalog, n.takeOverCatalog
	if group > 0 {
		begin, work = n.leads.shards, func(ctx context.Context) error { return n.takeOverShards(ctx, n.data[group-1]) }
	}
	var err error
	select {
	case <-begin:
		err = work(ctx)
	case <-ctx.Done():
		err = ctx.Err()
	}
	if err != nil && ctx.Err() == nil {
		n.cfg.Logger.Error("what was left half done in a group could not be finished", "group", n.replicas()[group].Name(), "err", err)
	}
	select {
	case n.leads.took[group] <- err:
	default: // it has led the group before
	}
	if group == 0 {
		n.delivery.lead(ctx)
	}
}

// awaitLead lets the work of leaders begin and returns when that of all groups is done: as long as a node is the only one,
// it serves nothing before. The catalog's comes first, for the shards are brought to what it leaves.
func (n *Node) awaitLead() error {
	close(n.leads.catalog)
	var errs []error
	for i, g := range n.replicas() {
		err := g.AwaitLead(context.Background())
		if err == nil {
			err = <-n.leads.took[i]
		}
		if i == 0 {
			close(n.leads.shards)
		}
		errs = append(errs, err)
	}
	return errors.Join(errs...)
}

func (n *Node) takeOverCatalog(ctx context.Context) error {
	if err := n.meta.Raise(ctx, n.cat.ClusterVersion()); err != nil {
		return err
	}
	for _, s := range n.cat.Bases() {
		if err := n.undoConversions(ctx, s); err != nil {
			return fmt.Errorf("take back a change of types in base %s: %w", s.Name, err)
		}
	}
	if err := n.dropUnbuilt(ctx); err != nil {
		n.cfg.Logger.Warn("segments or lists whose building was cut off could not be dropped; the next CREATE of their names does", "err", err)
	}
	return nil
}

// takeOverShards removes the group's shards of bases that were dropped and brings those that lag behind the catalog to its
// schema.
func (n *Node) takeOverShards(ctx context.Context, g *dataGroup) error {
	if err := g.Raise(ctx, n.cat.ClusterVersion()); err != nil {
		return err
	}
	if err := n.bringToCatalog(ctx, g); err != nil {
		return fmt.Errorf("bring group %s to the catalog: %w", g.Name(), err)
	}
	return nil
}

func (n *Node) bringToCatalog(ctx context.Context, g *dataGroup) error {
	exists := map[schema.BaseID]bool{}
	for _, s := range n.cat.Bases() {
		exists[s.Base] = true
		if g.knows(s) {
			n.upkeep.poke(g, s.Base)
		} else if slices.Contains(n.groupsOf(s), g) {
			if _, err := n.tellSchema(ctx, []*dataGroup{g}, s); err != nil {
				return err
			}
		}
	}
	for _, base := range g.sm.bases() {
		if exists[base] {
			continue
		}
		// The catalog gave the id and has dropped it since.
		if err := n.everyGroup(ctx, []*dataGroup{g}, base, &change.Change{Parts: []change.Part{&change.DropBase{}}}); err != nil {
			return err
		}
	}
	return nil
}
