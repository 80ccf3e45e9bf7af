package membership

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/musterdb/muster/cluster/node/internal/datadir"
	"github.com/musterdb/muster/cluster/node/internal/listing"
	"github.com/musterdb/muster/query/diag"
)

// This release cannot work beside older ones in a cluster below catalog.FloorVersion: they could read neither its commands nor its
// images. So a member of such a cluster only exchanges greetings, until all members run this release.

// awaitUpgradeOfAll returns when a member may raise its folder to the floor and open its replicas.
func (e *bootstrap) awaitUpgradeOfAll() error {
	n := e.node
	c := n.cfg.Cluster
	if n.marker.Read().Format >= datadir.FloorFormat() {
		return nil
	}
	defer c.Lobby.wait.Store(nil)
	began := time.Now()
	var logged time.Time
	for {
		lagging := e.membersNotUpgraded()
		if len(lagging) == 0 {
			n.cfg.Logger.Info("all nodes run this release, so the cluster is upgraded", "from_format", n.marker.Read().Format)
			return nil
		}
		why := errBelowFloor(n.marker.Read().Format, lagging)
		c.Lobby.wait.Store(&lobbyWait{n, began, why})
		if time.Since(logged) > joinLogEvery {
			logged = time.Now()
			n.cfg.Logger.Warn("waiting for the other nodes to be upgraded", "reason", why)
		}
		select {
		case <-time.After(joinRetry):
		case <-c.GiveUp:
			return fmt.Errorf("stopped before the cluster was upgraded: %w", why)
		}
	}
}

// membersNotUpgraded greets the other members, and describes those that do not answer with this release. It returns none if one of them
// is at the floor already: that one has seen all the others, and may know of members that were removed while this node was down.
func (e *bootstrap) membersNotUpgraded() []string {
	n := e.node
	lagging := map[string]string{} // by node
	addresses := e.joinAddresses() // members may have moved there
	for _, node := range n.Others() {
		addresses = append(addresses, n.addressOf(node))
		lagging[node] = n.addressOf(node) + " (no answer)"
	}
	slices.Sort(addresses)
	for _, answer := range n.identity.greetAll(n.running, slices.Compact(addresses)) {
		switch {
		case answer.err != nil || !n.identity.isOtherMember(answer.greeting):
		case answer.Format >= datadir.FloorFormat():
			return nil
		case answer.Knows == n.cfg.NewestVersion:
			delete(lagging, answer.Node)
		default:
			lagging[answer.Node] = answer.address + " (another release)"
		}
	}
	return slices.Sorted(maps.Values(lagging))
}

func errBelowFloor(format int, lagging []string) *diag.Error {
	return diag.New(diag.Unavailable, diag.Span{}, "the cluster has data format %d, and this release serves only from format %d on; it upgrades the cluster once all nodes run it, and waits for %s",
		format, datadir.FloorFormat(), listing.Names(lagging)).
		WithHint("start this release on all nodes; until then this node's data is unchanged, so you can start the old release again, to serve meanwhile or to remove a lost node").
		Because(diag.Recovering)
}

// errJoinedBelowFloor is for a new node. An older leader tells its version only in the answer with which it takes the node in.
func errJoinedBelowFloor(joined joinResponse) error {
	return diag.New(diag.Invalid, diag.Span{}, "the cluster has data format %d, and this release joins only from format %d on", datadir.FormatOf(joined.Version), datadir.FloorFormat()).
		WithHint("the cluster lists this node already, so run `muster admin remove %s` there; then upgrade its nodes, and join with an empty folder", joined.Member.Name)
}
