package membership

import (
	"context"
	"slices"
	"time"

	"github.com/musterdb/muster/cluster/catalog/placement"
	"github.com/musterdb/muster/cluster/node/internal/listing"
	"github.com/musterdb/muster/cluster/node/internal/rpc"
	"github.com/musterdb/muster/cluster/replica"
)

// A node that is short of disk or memory, or at one end of a cut link, transfers the groups that it leads to healthier voters. It does
// so by itself, since the catalog's leader may be the very node that it cannot reach. The reconciler transfers them back once it has
// recovered. A node that stops transfers its groups too.

// shortagePenalty weighs more than any number of cut links: a leader without capacity takes no writes at all.
const shortagePenalty = 2 * placement.MaxNodes

// leaderPenalty says how badly a node would lead. 0 is a healthy node.
func (pl *placer) leaderPenalty(node string) (h int) {
	for _, c := range pl.node.health.links.cut() {
		if c.from == node || c.to == node {
			h++
		}
	}
	if pl.node.capacity.capacityOf(node).Resting {
		h += shortagePenalty
	}
	return h
}

// handOverIfUnhealthy hands over the groups that have a voter with a lower handicap than this node.
func (pl *placer) handOverIfUnhealthy() {
	n := pl.node
	own := pl.leaderPenalty(n.id)
	if own == 0 || own >= shortagePenalty && n.capacity.read().justBegan() {
		return
	}
	ctx, cancel := context.WithTimeout(n.running, handOverTime)
	defer cancel()
	if handed, err := pl.transferAll(ctx, own); err != nil {
		n.cfg.Logger.Debug("not all groups were handed over; it is tried again", "err", err)
		_ = n.router.Sleep(n.running, time.Second) // writes wait during each attempt
	} else if len(handed) > 0 {
		n.cfg.Logger.Warn("this node has given up leading, because it is short of room or has a cut link", "groups", listing.Names(handed))
	}
}

// handOverTime bounds how long a node tries to pass on what it leads.
const handOverTime = 5 * time.Second

// HandOver passes on the groups that a stopping node leads, so that no request has to wait for an election.
func (n *Member) HandOver(ctx context.Context) {
	wasStopping := n.stopping.Swap(true)
	if wasStopping || !n.marker.InCluster() {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, handOverTime)
	defer cancel()
	n.ProbeNow(ctx) // the reconciler hears that this node stops, and hands nothing back
	if _, err := n.placer.transferAll(ctx, 2*shortagePenalty); err != nil {
		n.cfg.Logger.Warn("not all groups were handed over; they elect their leaders", "err", err)
	}
}

// transferAll hands each group that this node leads to a voter whose handicap is below a limit, and returns the names of those groups.
func (pl *placer) transferAll(ctx context.Context, limit int) ([]string, error) {
	handed := make([]string, len(rpc.AllGroups))
	err := rpc.ForGroups(rpc.AllGroups[:], func(i int, id groupID) error {
		g := pl.node.host.Replica(id)
		if g == nil || !g.Leads() {
			return nil
		}
		best := pl.successors(id, g, limit)
		if len(best) == 0 {
			return nil
		}
		// The group's number picks among equally good successors, so that the groups spread over them.
		handed[i] = id.String()
		return pl.transfer(ctx, g, best[int(id)/2%len(best)])
	})
	pl.node.health.reports.probeSoon()
	return slices.DeleteFunc(handed, func(name string) bool { return name == "" }), err
}

// successors returns the replicas that could take a group over and have the lowest handicap, which must be below a limit.
func (pl *placer) successors(id groupID, g *replica.Group, limit int) (best []string) {
	members, _, _ := g.Members()
	lowest := limit - 1
	for _, m := range members {
		node := replica.NodeOf(m.ID)
		if m.ID == g.ID() || !m.Voter || !m.CaughtUp || !pl.node.health.isUp(node) {
			continue
		}
		// A node that is stopping takes any successor, even one that will have to pass the group on.
		if !pl.node.stopping.Load() && !pl.staysVoter(id, node) {
			continue
		}
		if h := pl.leaderPenalty(node); h < lowest {
			best = []string{m.ID}
			lowest = h
		} else if h == lowest {
			best = append(best, m.ID)
		}
	}
	return best
}

// staysVoter says whether the placement wants a node to vote in a group. One that leaves would have to hand the group on again.
func (pl *placer) staysVoter(id groupID, node string) bool {
	t := pl.node.cat.Placement()
	if t == nil {
		return false
	}
	r := t.Groups[id].On(node)
	return r != nil && r.Role == placement.Voter
}

// transfer hands a group to another replica.
func (pl *placer) transfer(ctx context.Context, g *replica.Group, to string) error {
	n := pl.node
	if g == n.meta() && !n.stopping.Load() { // triggers save their positions while this node still leads
		defer n.host.PauseTriggers()()
	}
	return g.Transfer(ctx, to)
}
