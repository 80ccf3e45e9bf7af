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

// The placement is the catalog's table of which node holds which replica. The catalog's leader edits it and changes the members of
// the Raft groups (internal/membership). Every node follows it for itself, by opening the replicas that it has gained and deleting
// those that it has lost. The marker, a small file in the data folder, records which replicas the folder holds.

const (
	// followPlacementEvery is how often a node looks for a new placement in its catalog.
	followPlacementEvery = 50 * time.Millisecond
	// placementRetry is how long a node waits after it could not open or delete a replica.
	placementRetry = time.Second
)

// followPlacement applies the placement if it differs from the revision that was applied last, or if the folder's format must be
// raised. It returns the revision that is applied now.
func (n *Node) followPlacement(ctx context.Context, applied uint64) uint64 {
	known := n.cat.Placement()
	formatIsCurrent := n.marker.Version() >= n.cat.ClusterVersion()
	if known == nil || known.Revision == applied && formatIsCurrent {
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
	// The reconciler waits for the report that the new replicas are open.
	n.member.RefreshLeaders()
	return t.Revision
}

// applyPlacement makes the node's replicas those of a placement. The marker names a replica only while its directory is that replica's,
// so that a crash at any point never starts a voter with less than it had.
func (n *Node) applyPlacement(t *placement.Table) error {
	want := datadir.ReplicasOn(t, n.id)
	want[metaGroup] = n.id
	before := n.locals()
	// The log indexes are recorded in the directories of the replicas, so the recording starts anew when those change.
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
	// 4. The new replicas open empty, and get their state from their leaders. A damaged one waits to be replaced under a new id.
	return forGroups(rpc.AllGroups[:metaGroup], func(_ int, id groupID) error {
		if _, damaged := n.damaged.Load(id); damaged || want[id] == "" || n.local(id) != nil {
			return nil
		}
		return n.openData(id)
	})
}

// deleteUnnamed closes and deletes the node's replica of a group, if the marker names none.
func (n *Node) deleteUnnamed(_ int, id groupID) error {
	if n.replicaID(id) != "" {
		return nil
	}
	n.damaged.Delete(id)
	// The replica is unpublished before it is closed, so that no new request finds it.
	g := n.data[id].Swap(nil)
	if g != nil {
		// A diverged replica may be the only one with some acknowledged writes. The note makes Discard keep its files.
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
