package node

import (
	"context"
	"errors"
	"os"
	"slices"
	"time"

	"github.com/musterdb/muster/cluster/catalog/placement"
	"github.com/musterdb/muster/cluster/node/internal/datadir"
	"github.com/musterdb/muster/cluster/node/internal/rpc"
	"github.com/musterdb/muster/cluster/replica"
)

const (
	// followPlacementEvery is how often a node looks for a new placement in its catalog.
	followPlacementEvery = 50 * time.Millisecond
	// placementRetry is how long a node waits after it could not open or delete a replica.
	placementRetry = time.Second
)

// followPlacement opens and deletes this node's replicas if the placement is newer than a revision, and returns the one that it has
// followed.
func (n *Node) followPlacement(ctx context.Context, applied uint64) uint64 {
	if t := n.cat.Placement(); t == nil || t.Revision == applied && n.marker.Version() >= n.cat.ClusterVersion() {
		return applied
	}
	// After a start the catalog goes through old placements again. Following one of those would delete a replica that is in use.
	if n.SyncCatalog(ctx) != nil {
		return applied
	}
	t := n.cat.Placement()
	if err := n.applyPlacement(t); err != nil {
		n.cfg.Logger.Error("replicas could not be opened or deleted; it is tried again", "err", err)
		_ = n.sleep(ctx, placementRetry)
		return applied
	}
	n.member.RefreshLeaders()
	return t.Revision
}

// applyPlacement makes the node's replicas those of a placement. The marker names a replica only while its directory is that replica's,
// so that a crash at any point never starts a voter with less than it had.
func (n *Node) applyPlacement(t *placement.Table) error {
	want := datadir.ReplicasOn(t, n.id)
	want[metaGroup] = n.id
	before := n.locals()
	defer func() {
		if !slices.Equal(before, n.locals()) {
			_ = n.stopReached() // some of its files are gone
			n.watchReached()
		}
	}()
	// 1. The marker forgets the replicas that go, before a file of theirs is deleted.
	err := n.marker.Update(func(m *datadir.Marker) {
		m.Format = max(m.Format, datadir.FormatOf(n.cat.ClusterVersion()))
		m.Member.Addresses = datadir.AddressesOf(t)
		if self := t.Node(n.id); self != nil {
			m.Member.Name = self.Name
		}
		for group, id := range m.Member.Replicas {
			if id != want[group] {
				m.Member.Replicas[group] = ""
			}
		}
	})
	if err == nil && n.cfg.Dir != "" {
		err = os.WriteFile(datadir.MemberFlag(n.cfg.Dir), nil, 0o600)
	}
	// 2. The directories that it does not name are deleted, also those that a crash has left.
	if err == nil {
		err = forGroups(rpc.AllGroups[:metaGroup], n.deleteUnnamed)
	}
	// 3. Only then does it name the new replicas, so that none begins with the log of an old one.
	if err == nil {
		err = n.marker.Update(func(m *datadir.Marker) { m.Member.Replicas = want })
	}
	if err != nil {
		return err
	}
	return forGroups(rpc.AllGroups[:metaGroup], func(_ int, id groupID) error {
		if _, damaged := n.damaged.Load(id); damaged || want[id] == "" || n.local(id) != nil {
			return nil
		}
		return n.openData(id)
	})
}

// deleteUnnamed deletes what the node has of a group of which the marker names no replica, or keeps it aside.
func (n *Node) deleteUnnamed(_ int, id groupID) error {
	if n.replicaID(id) != "" {
		return nil
	}
	n.damaged.Delete(id)
	if g := n.data[id].Swap(nil); g != nil {
		if errors.Is(g.Err(), replica.ErrDiverged) {
			n.member.NoteDiffered(id)
		}
		_ = g.Close() // nothing of it is needed any more
		g.sm.Close()
	}
	return n.member.Discard(id)
}

// HeldGroups returns the names of the data groups of which this node has a replica open.
func (n *Node) HeldGroups() (names []string) {
	for _, g := range n.locals() {
		names = append(names, g.id.String())
	}
	return names
}
