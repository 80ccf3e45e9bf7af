package membership

import (
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/musterdb/muster/cluster/catalog/placement"
	"github.com/musterdb/muster/cluster/node/internal/listing"
	"github.com/musterdb/muster/cluster/node/internal/rpc"
)

// Whether a member is ready, which is what load balancers go by. It is not if clients would be better off at another node.

// leaderlessElections is for how many election timeouts a node may reach no leader of a group and still be ready. Requests wait that out.
const leaderlessElections = 3

// lastLed remembers when this node last reached a leader of each group.
type lastLed struct {
	mu sync.Mutex
	at [placement.Groups]time.Time
}

// leaderless returns the groups of which this node reaches no leader now.
func (ph *peerHealth) leaderless() (groups []groupID) {
	for _, id := range rpc.AllGroups {
		if leader := ph.node.LeaderOf(id); leader != ph.node.id && !ph.reports.get(leader).up {
			groups = append(groups, id)
		}
	}
	return groups
}

// noteLeaders returns the groups of which this node has reached no leader for longer than an election takes, or since its start.
func (ph *peerHealth) noteLeaders() (lost []groupID) {
	leaderless := ph.leaderless()
	ph.led.mu.Lock()
	defer ph.led.mu.Unlock()
	for _, id := range rpc.AllGroups {
		if !slices.Contains(leaderless, id) {
			ph.led.at[id] = time.Now()
		} else if time.Since(ph.led.at[id]) > leaderlessElections*ph.node.cfg.ElectionTimeout {
			lost = append(lost, id)
		}
	}
	return lost
}

// leaderlessEverywhere says whether the other nodes reach no leader of a group either. A client gains nothing by turning to them then, and
// would lose the bases that do not need the group if no node were ready.
func (ph *peerHealth) leaderlessEverywhere(id groupID) bool {
	others := 0
	for node := range ph.node.members() {
		if h := ph.reports.get(node); h.up {
			others++
			if !slices.Contains(h.Unled, id) {
				return false
			}
		}
	}
	return others > 0
}

// Ready says why a node of a cluster cannot answer, or nil. It needs none of its data replicas for that.
func (n *Member) Ready() error {
	ph := &n.health
	restoring := n.host.Restoring()
	switch {
	case n.removed.Load():
		return ErrRemoved
	case n.meta().Err() != nil:
		return n.meta().Err()
	case n.meta().Withdrawn():
		return n.capacity.exhaustedError()
	case restoring != nil:
		return restoring
	case n.meta().Leader() == "" || n.cat.Placement() == nil:
		return errors.New("this node has no contact with a leader of the catalog; `muster admin status` shows the nodes")
	}
	var lost []string
	for _, id := range ph.noteLeaders() {
		if id == metaGroup || !ph.leaderlessEverywhere(id) {
			lost = append(lost, id.String())
		}
	}
	if len(lost) > 0 {
		return fmt.Errorf("this node reaches no leader of these groups: %s; ask another node; `muster admin status` shows the nodes and links", listing.Names(lost))
	}
	return nil
}
