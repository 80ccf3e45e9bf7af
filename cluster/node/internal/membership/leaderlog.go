package membership

import (
	"log/slog"
	"slices"
	"time"

	"github.com/musterdb/muster/cluster/catalog/placement"
	"github.com/musterdb/muster/cluster/node/internal/rpc"
)

// leadership is who leads a group, as one node sees it. It is zero while that node reaches no leader.
type leadership struct {
	node string // its id
	term uint64
}

// leaderLog logs elections, and the loss and the return of quorums. One goroutine uses it.
type leaderLog struct {
	logger *slog.Logger
	nameOf func(node string) string
	down   func() []string // the names of the nodes that do not answer
	grace  time.Duration   // for which a group may be without a leader before that is more than an election

	groups [placement.Groups]struct {
		last            leadership // the newest that was not zero
		leaderlessSince time.Time  // zero while it has a leader
		lost            bool       // its quorum was logged as lost
	}
}

// note logs what has changed since the last call.
func (l *leaderLog) note(now time.Time, leaders [placement.Groups]leadership) {
	var lost, back []string
	var longest time.Duration
	for _, id := range rpc.AllGroups {
		g, leader := &l.groups[id], leaders[id]
		// A gap of up to grace is an ordinary election. A longer one is logged once, as a lost quorum.
		if leader.node == "" {
			if g.leaderlessSince.IsZero() {
				g.leaderlessSince = now
			}
			if !g.lost && now.Sub(g.leaderlessSince) > l.grace {
				g.lost = true
				lost = append(lost, id.String())
			}
			continue
		}
		var leaderless time.Duration
		if !g.leaderlessSince.IsZero() {
			leaderless = now.Sub(g.leaderlessSince).Round(time.Millisecond)
		}
		if leader.term > g.last.term { // a report that is late names an earlier term
			l.logger.Info("a group has a new leader", "group", id.String(), "leader", l.nameOf(leader.node), "term", leader.term,
				"before", l.nameOf(g.last.node), "leaderless", leaderless)
			g.last = leader
		}
		if g.lost {
			back = append(back, id.String())
			longest = max(longest, leaderless)
		}
		g.leaderlessSince = time.Time{}
		g.lost = false
	}
	if len(lost) > 0 {
		l.logger.Error("the quorum is lost: this node reaches no leader of these groups", "groups", lost, "down", l.down())
	}
	if len(back) > 0 {
		l.logger.Info("the quorum is back", "groups", back, "after", longest)
	}
}

// leaders returns who leads each group.
func (ph *peerHealth) leaders() (all [placement.Groups]leadership) {
	n := ph.node
	for _, id := range rpc.AllGroups {
		node := n.LeaderOf(id)
		switch h, g := ph.reports.get(node), n.host.Replica(id); {
		case h.up && h.Replicas[id].Leading.Leader != "":
			all[id] = leadership{node, h.Replicas[id].Term}
		case (h.up || node == n.id) && g != nil:
			all[id] = leadership{node, g.Term()}
		}
	}
	return all
}

func (ph *peerHealth) namesOfDown() []string {
	names := []string{}
	for node := range ph.node.members() {
		if node != ph.node.id && !ph.reports.get(node).up {
			names = append(names, ph.node.NameOf(node))
		}
	}
	slices.Sort(names)
	return names
}

// logMembership logs, for as long as the node is a member, which cluster that is and who leads its groups.
func (n *Member) logMembership() {
	log := &leaderLog{logger: n.cfg.Logger, nameOf: n.NameOf, down: n.health.namesOfDown, grace: leaderlessElections * n.cfg.ElectionTimeout}
	var logged Identity
	n.host.Every(measureEvery, func() {
		if !n.marker.InCluster() || n.stopping.Load() || n.removed.Load() {
			return
		}
		if me := n.Identity(); me != logged {
			n.cfg.Logger.Info("this node is a member of a cluster", me.LogAttrs()...)
			logged = me
		}
		log.note(time.Now(), n.health.leaders())
	})
}
