package node

import (
	"context"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/node/internal/datadir"
	"github.com/musterdb/muster/cluster/node/internal/rpc"
	"github.com/musterdb/muster/query/diag"
)

// The version of the cluster says what nodes may write. Each version has its data format. A node raises its folder's format when the
// version rises, not when it starts, so that the previous release can be started again until then.

const raiseCall groupCall[uint64, none] = "raise"

// newestVersion returns the newest version of the cluster that this program knows.
func (n *Node) newestVersion() uint64 { return uint64(len(n.cfg.behaviours)) }

// needVersion refuses what the previous release could not read, until the upgrade is finalized.
func (n *Node) needVersion(version uint64) error {
	if now := n.cat.ClusterVersion(); now < version {
		return diag.New(diag.Invalid, diag.Span{}, "this needs version %d of the cluster, which is at version %d", version, now).
			WithHint("when all nodes run the new release, run `muster admin finalize`; after that the old release cannot be started")
	}
	return nil
}

func (n *Node) raiseCatalog(ctx context.Context, version uint64) error {
	// The folder's format is raised first, so that an older program refuses the folder instead of meeting a command that it lacks.
	err := n.raiseFormat(version)
	before := n.cat.ClusterVersion()
	if err == nil && version > before {
		_, err = n.proposeCatalog(ctx, &catalogCommand{Op: catalog.OpRaiseCluster, Cluster: version})
	}
	if err == nil && before < catalog.VersionOfSafeDefaults && version >= catalog.VersionOfSafeDefaults {
		n.logChangedDefinitions()
		n.logPausedTriggers()
	}
	return err
}

// raiseFormat keeps programs that do not know a version away from the data folder.
func (n *Node) raiseFormat(version uint64) error {
	return n.marker.Update(func(m *datadir.Marker) { m.Format = max(m.Format, datadir.FormatOf(version)) })
}

// raiseGroups brings the groups to the catalog's version of the cluster.
func (n *Node) raiseGroups(ctx context.Context) error {
	version := n.cat.ClusterVersion()
	return forGroups(rpc.AllGroups[:], func(_ int, id groupID) error {
		if id == metaGroup {
			return n.meta.Raise(ctx, version)
		}
		_, err := raiseCall.Call(ctx, n.router, id, version)
		return err
	})
}
