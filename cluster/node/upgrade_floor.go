package node

import (
	"fmt"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/node/internal/datadir"
	"github.com/musterdb/muster/cluster/replica"
)

// No node serves below catalog.FloorVersion. An older data folder gets there in these steps, and goes on with them after a crash:
//
//  1. A member of a cluster waits, with its replicas closed, until all members run this release (internal/membership/upgrade.go).
//     Until then the old release can be started again.
//  2. The folder's format is raised. That precedes the opening of the replicas, which write images in today's encoding only.
//  3. Each replica replays its log by the old rules.
//  4. The leader of each group raises it to the floor before it takes any proposal (replica.Config.MinVersion). The catalog migrates
//     in that step.
//
// So whatever a request or a background worker proposes is applied at the floor or above. A node whose own catalog lags behind that
// raise lets requests wait. The step from the floor to the newest version is an ordinary upgrade (version.go).

// prepareFloor raises the folder's format, before any replica is open.
func (n *Node) prepareFloor() error {
	n.startsEmpty = !n.marker.InCluster() && (n.cfg.Dir == "" || !datadir.HoldsGroups(n.cfg.Dir))
	return n.raiseFormat(catalog.FloorVersion)
}

// withFloor has the leader of a group raise it before anything else.
func (n *Node) withFloor(id groupID, cfg replica.Config) replica.Config {
	cfg.MinVersion = catalog.FloorVersion
	if n.startsEmpty && cfg.Alone { // a new database has nothing to migrate, and begins with the version of its folder
		cfg.MinVersion = min(n.marker.Version(), n.newestVersion())
	}
	if id == metaGroup {
		raise := &catalogCommand{Op: catalog.OpRaiseCluster, Cluster: cfg.MinVersion}
		cfg.BeforeMinVersion = []replica.Proposal{{Kind: kindCatalog, Payload: raise.Encode(), Critical: true}}
	}
	return cfg
}

// checkFloor returns a routing error, which callers retry, while this node's catalog has not applied the raise to the floor.
func (n *Node) checkFloor() error {
	if version := n.cat.ClusterVersion(); version < catalog.FloorVersion {
		return fmt.Errorf("%w: this node's catalog is at version %d of the cluster, and serves once a leader has brought it to version %d",
			replica.ErrNotLeader, version, catalog.FloorVersion)
	}
	return nil
}
