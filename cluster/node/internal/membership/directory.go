package membership

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/musterdb/muster/cluster/catalog/placement"
	"github.com/musterdb/muster/cluster/internal/telemetry"
	"github.com/musterdb/muster/cluster/replica"
	"github.com/musterdb/muster/query/diag"
)

// Who the members are, where they are, what they are called, and who leads. Each answer combines the catalog, the marker and the
// newest reports, since any of them may be out of date.

// members returns the addresses of all nodes that this one knows of, by their ids. After a start the catalog may be behind the marker.
func (n *Member) members() map[string]string {
	all := map[string]string{}
	t := cmp.Or(n.cat.Placement(), &placement.Table{})
	for _, m := range t.Nodes {
		all[m.ID] = m.Address
	}
	if m := n.marker.Membership(); m != nil {
		maps.Copy(all, m.Addresses)
	}
	for _, id := range t.Removed {
		delete(all, id)
	}
	return all
}

// addressOf prefers what a node has said of itself: it may have moved, and the catalog may have no leader to record that.
func (n *Member) addressOf(node string) string {
	if address := n.health.reports.address(node); address != "" {
		return address
	}
	return n.members()[node]
}

// NodesDown returns the members that do not answer. They may still have the files of replicas that were rebuilt elsewhere.
func (n *Member) NodesDown() []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(n.members())), func(node string) bool { return !n.health.reports.get(node).failed })
}

// NodesNotDown returns the members that are not known to be down, with this node as the last.
func (n *Member) NodesNotDown() []string {
	others := slices.DeleteFunc(n.Others(), func(node string) bool { return n.health.reports.get(node).failed })
	return append(others, n.id)
}

// Others returns the ids of the other members, in order.
func (n *Member) Others() []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(n.members())), func(node string) bool { return node == n.id })
}

// IsUp says whether a node answers and is not stopping.
func (n *Member) IsUp(node string) bool { return n.health.isUp(node) }

// NameOf returns what people call a node.
func (n *Member) NameOf(node string) string {
	if t := n.cat.Placement(); t != nil && t.Node(node) != nil {
		return t.NameOf(node)
	}
	// The catalog of a node that has just joined or started may be behind.
	if h := n.health.reports.get(node); h.report != nil && h.Card.Name != "" {
		return h.Card.Name
	}
	switch m := n.marker.Membership(); {
	case m == nil:
		return node
	case node == n.id:
		return cmp.Or(m.Name, node)
	default:
		return cmp.Or(m.Addresses[node], node)
	}
}

// LeaderOf returns the node that seems to lead a group, empty if none is known.
func (n *Member) LeaderOf(id groupID) string {
	g := n.host.Replica(id)
	if g != nil && n.router.Leads(g) {
		return n.id
	}
	// Of the other nodes' reports and this node's own replica, the one with the higher term is believed.
	node, term := n.health.reports.leader(id)
	if g != nil && g.Term() > term {
		if leader := g.Leader(); leader != "" {
			return replica.NodeOf(leader)
		}
	}
	return node
}

// HoldersOf returns the nodes that have a replica of a group, or are getting one.
func (n *Member) HoldersOf(id groupID) (nodes []string) {
	t := n.cat.Placement()
	if t == nil {
		return []string{n.id}
	}
	for _, r := range t.Groups[id].Replicas {
		nodes = append(nodes, r.Node)
	}
	return nodes
}

// NoLeader returns the user's error for a group that has had no leader for too long. last is that of the last attempt.
func (n *Member) NoLeader(ctx context.Context, id groupID, last error) error {
	telemetry.Blame(ctx, id.String())
	n.cfg.Logger.Debug("no leader of a group answers", "group", id.String(), "err", last)
	var holders []string
	for _, node := range n.HoldersOf(id) {
		name := n.NameOf(node)
		if !n.health.isUp(node) {
			name += " (down)"
		}
		holders = append(holders, name)
	}
	return diag.New(diag.Unavailable, diag.Span{}, "the group %s has had no leader that the node %s can reach for %s; its replicas are on %s",
		id, n.NameOf(n.id), n.cfg.Cluster.LeaderWait, strings.Join(holders, ", ")).
		WithHint("a majority of its voters must be up and connected; `muster admin status` shows them").Because(diag.NoLeader)
}

// routerHost is the member as an rpc.Host.
type routerHost struct{ *Member }

func (h routerHost) IsOpen() bool                      { return h.host.IsOpen() }
func (h routerHost) Removed() bool                     { return h.removed.Load() }
func (h routerHost) Replica(id groupID) *replica.Group { return h.host.Replica(id) }

func (h routerHost) IsLate(node string) bool {
	state := h.health.reports.get(node)
	return state.failed || state.probing && time.Since(state.probedAt) > probeEvery
}

func (h routerHost) CannotReach(id groupID) error {
	switch {
	case h.removed.Load():
		return ErrRemoved
	case id == metaGroup && h.meta().Withdrawn():
		return h.capacity.exhaustedError()
	}
	return nil
}
