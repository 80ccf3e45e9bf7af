package node

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"github.com/musterdb/muster/cluster/catalog/placement"
	"github.com/musterdb/muster/cluster/live"
	"github.com/musterdb/muster/cluster/live/feed"
	"github.com/musterdb/muster/cluster/node/internal/datadir"
	"github.com/musterdb/muster/cluster/node/internal/fsm"
	"github.com/musterdb/muster/cluster/node/internal/membership"
	"github.com/musterdb/muster/cluster/node/internal/rpc"
	"github.com/musterdb/muster/cluster/replica"
	"github.com/musterdb/muster/storage/schema"
)

// The replicas that this node holds: finding, opening and closing them.

// groupsOfContacts returns the groups that hold contacts, each once and in order.
func groupsOfContacts[ID string | []byte](ids []ID, sch *schema.Schema) (some []groupID) {
	for _, id := range ids {
		if g := groupOfContact([]byte(id), sch); !slices.Contains(some, g) {
			some = append(some, g)
		}
		if len(some) == sch.Options.Spread {
			break
		}
	}
	slices.Sort(some)
	return some
}

// KindData is the kind of the commands that change the contacts of a shard.
const KindData = fsm.KindData

// These are logged with the time for which they held the writes of a shard.
const (
	LiveDefined   = fsm.LiveDefined
	LiveRefreshed = fsm.LiveRefreshed
)

// dataGroup is this node's replica of a data group: its log, its state machine, and what its leader keeps in memory.
type dataGroup struct {
	*replica.Group
	id     groupID
	sm     *fsm.Machine
	gates  gates
	claims openClaims

	hasLosses bool // its start, with Config.Recover, has given something up

	due             *shardQueues
	latestLiveClock int64 // of its shards, as the loop of ticks has seen them
}

// local returns this node's replica of a data group, nil if it has none. A move may close it at any time.
func (n *Node) local(id groupID) *dataGroup { return n.data[id].Load() }

// locals returns this node's replicas of data groups.
func (n *Node) locals() []*dataGroup {
	all := make([]*dataGroup, 0, schema.Groups)
	for id := range metaGroup {
		if g := n.local(id); g != nil {
			all = append(all, g)
		}
	}
	return all
}

// replicaOf returns this node's replica of any group, nil if it has none.
func (n *Node) replicaOf(id groupID) *replica.Group {
	if id == metaGroup {
		return n.meta
	}
	if g := n.local(id); g != nil {
		return g.Group
	}
	return nil
}

// replicas returns the replicas that are open, the catalog's first.
func (n *Node) replicas() []*replica.Group {
	var all []*replica.Group
	if n.meta != nil {
		all = append(all, n.meta)
	}
	for _, g := range n.locals() {
		all = append(all, g.Group)
	}
	return all
}

// openGroups recovers the replicas that the node has, as many at once as its memory allows.
func (n *Node) openGroups() error {
	var errs [placement.Groups]error
	var wg sync.WaitGroup
	// The catalog comes first, so that the shards find its tables, and build no copies of their own.
	n.meta, errs[metaGroup] = replica.Open(n.groupConfig(metaGroup, n.catalog))
	for id := range metaGroup {
		if n.replicaID(id) != "" {
			wg.Go(func() {
				n.loadGate <- struct{}{}
				defer func() { <-n.loadGate }()
				errs[id] = n.openData(id)
			})
		}
	}
	wg.Wait()
	for id := range metaGroup {
		errs[id] = withDamagedBase(n.cat, errs[id])
	}
	for _, g := range n.locals() {
		for _, loss := range lossesOf(n.cat, g) {
			n.cfg.Logger.Error("recovered with losses", "lost", loss)
			n.losses.add(loss)
		}
	}
	return errors.Join(errs[:]...)
}

// openData opens the node's replica of a data group. In a cluster damage is no error: the replica is rebuilt from its peers.
func (n *Node) openData(id groupID) error {
	cfg := fsm.Config{
		Group: int(id), Alloc: n.alloc, Cache: n.results, BulkCores: n.bulkCores, LargeShardBytes: n.cfg.Limits.LargeShardSize,
		AwaitMemory: n.limiters.memory.Await, MaxKeptBytes: n.cfg.Memory / keptStateDivisor,
		Live:   live.Config{Cache: &n.live.cache, Alloc: n.alloc, Feed: feed.Config{Dir: n.groupDir(id), Keep: n.cfg.FeedBytes, Logger: n.cfg.Logger}},
		Unsent: func(base schema.BaseID) (feed.Unsent, bool) { return n.live.unsent(id, base) },
	}
	// A write that is retried at a new leader gets its first result from these.
	if n.network != nil {
		cfg.Recent = fsm.NewRecentResults(recentDataResults)
	}
	due := new(shardQueues)
	cfg.Changed = func(base schema.BaseID, hasLive bool) { n.shardChanged(due, base, hasLive) }
	sm := fsm.New(cfg)
	config := n.groupConfig(id, sm)
	hasLosses := false
	config.Lost = func(what string) {
		hasLosses = true
		n.losses.add(what)
	}
	g, err := replica.Open(config)
	if err == nil {
		n.data[id].Store(&dataGroup{Group: g, id: id, sm: sm, due: due, hasLosses: hasLosses})
		return nil
	}
	sm.Close()
	// A node that is alone has no peer to rebuild from, and a rebuild would not mend every error.
	if !n.marker.InCluster() || !membership.NeedsRebuild(err) {
		return err
	}
	n.cfg.Logger.Error("a replica is damaged; it is rebuilt once a majority of its group is up", "group", id.String(), "err", err)
	n.damaged.Store(id, err)
	return nil
}

// replicaID returns the id of the node's replica of a group, empty if it has none.
func (n *Node) replicaID(id groupID) string { return n.marker.ReplicaID(int(id)) }

// groupDir returns the directory of a group, empty on an ephemeral node.
func (n *Node) groupDir(id groupID) string { return datadir.GroupDir(n.cfg.Dir, int(id)) }

func (n *Node) groupConfig(id groupID, sm replica.StateMachine) replica.Config {
	alone := !n.marker.InCluster()
	receiveGate := n.loadGate
	if id == metaGroup { // the node cannot serve without it, so it waits for no data
		receiveGate = nil
	}
	return n.withFloor(id, replica.Config{
		Dir: n.groupDir(id), Name: id.String(), NodeID: n.replicaID(id), Peers: n.peers, Alone: alone, Join: !alone,
		Reached: n.reachedBefore[datadir.ReachedKey(id.String(), n.replicaID(id))], Recover: n.cfg.Recover, Lost: n.losses.add,
		ReceiveGate:  receiveGate,
		Siblings:     &n.siblings,
		StateMachine: sm, Logger: n.cfg.Logger, Clock: n.cfg.Clock, ClockSetBack: n.clockSetBack,
		Disk: n.disk, Fatal: n.cfg.Fatal, Loading: n.loading, SnapshotGate: n.imageGate, Limits: n.cfg.Limits, Behaviours: n.cfg.behaviours,
		Abstains:  func() bool { return n.member.Abstains(id) },
		Forgetful: func(other string, acknowledged, has uint64) { n.member.NoteForgetful(id, other, acknowledged, has) },
		Syncs:     &n.syncs, Commits: &n.commits,
		Lead: func(ctx context.Context) { n.lead(ctx, id) },
	})
}

// closeGroups closes the replicas, the connections to other nodes and the data folder.
func (n *Node) closeGroups() error {
	n.stop()
	if n.limiters.stopWatching != nil {
		defer n.limiters.stopWatching()
	}
	errs := []error{forGroups(rpc.AllGroups[:], func(_ int, id groupID) error {
		if g := n.replicaOf(id); g != nil {
			return g.Close()
		}
		return nil
	})}
	if n.network != nil {
		if err := n.network.Close(); err != nil {
			errs = append(errs, fmt.Errorf("close the peer listener: %w", err))
		}
	}
	// The replicas are closed, so the indexes that are written now are final.
	errs = append(errs, n.stopReached())
	// The shards are freed after their replicas have closed, when nothing applies to them any more. The lock of the folder goes
	// last.
	for _, g := range n.locals() {
		g.sm.Close()
	}
	if n.lock != nil {
		errs = append(errs, n.lock.Close())
	}
	return errors.Join(errs...)
}

// watchReached starts recording the log index of each replica, by which the next start notices a log that has lost its end. A
// failure to do so does not stop the node.
func (n *Node) watchReached() {
	if n.cfg.Dir == "" {
		return
	}
	// A damaged replica is not open. Its old index stays on record, or the next start would accept its shortened log.
	owed := map[string]uint64{}
	for id := range metaGroup {
		if _, damaged := n.damaged.Load(id); damaged {
			key := datadir.ReachedKey(id.String(), n.replicaID(id))
			owed[key] = n.reachedBefore[key]
		}
	}
	r, err := datadir.StartReached(n.cfg.Dir, n.replicas(), owed)
	if err != nil {
		n.cfg.Logger.Warn("it cannot be written down how far the groups are: a log that loses its end later may not be noticed", "err", err)
		return
	}
	n.reached = r
}

// stopReached ends what watchReached began.
func (n *Node) stopReached() error {
	r := n.reached
	n.reached = nil
	if r == nil {
		return nil
	}
	return r.Close()
}
