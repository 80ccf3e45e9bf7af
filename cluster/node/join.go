package node

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/catalog/placement"
	"github.com/musterdb/muster/cluster/transport/peer"
	"github.com/musterdb/muster/query/diag"
)

// These are asked by address, because one side is in no cluster yet.
const (
	joinCall   = "join"
	inviteCall = "invite"
)

const takeInCall catalogCall[joinRequest, welcome] = "take-in"

type joinRequest struct {
	Node  placement.Node
	Knows uint64 // the newest version of the cluster
}

const (
	joinRetry    = 200 * time.Millisecond
	joinTimeout  = 15 * time.Second // of one attempt
	joinLogEvery = 5 * time.Second
)

var errAlone = diag.New(diag.Unavailable, diag.Span{}, "the node is in no cluster yet").WithHint("run `muster admin init` on the first node")

// self returns this node as the placement lists it.
func (n *Node) self() placement.Node {
	return placement.Node{ID: n.id, Name: n.cfg.Cluster.Name, Address: n.cfg.Cluster.Address}
}

// joinIfNew returns when a node that was told to join a cluster is a member of it.
func (n *Node) joinIfNew() error {
	c := n.cfg.Cluster
	if err := placement.CheckName(c.Name); err != nil || n.membership() != nil || len(c.Join) == 0 && !c.Standby {
		return err
	}
	if n.cfg.Dir != "" && holdsGroups(n.cfg.Dir) {
		return fmt.Errorf("the data folder %s has data of its own, so it cannot join a cluster; join with an empty folder, or make this node the first one: start it without --join and run `muster admin init`", n.cfg.Dir)
	}
	peer.HandleGuest(n.network, inviteCall, func(ctx context.Context, member string) (none, error) { return none{}, n.joinAt(ctx, member) })
	var logged time.Time
	for i := 0; n.membership() == nil; i++ {
		err := errors.New("run `muster admin join " + c.Address + "` on a node of the cluster")
		if len(c.Join) > 0 {
			err = n.joinAt(n.running, c.Join[i%len(c.Join)])
		}
		if refused := (*diag.Error)(nil); err == nil || errors.As(err, &refused) && refused.Code == diag.Invalid {
			return err
		}
		if time.Since(logged) > joinLogEvery {
			logged = time.Now()
			n.cfg.Logger.Warn("waiting to join a cluster", "reason", err)
		}
		select {
		case <-time.After(joinRetry):
		case <-c.GiveUp:
			return fmt.Errorf("stopped before the node had joined a cluster: %w", err)
		}
	}
	return nil
}

// joinAt asks the member at an address to take this node in. Asking again is harmless.
func (n *Node) joinAt(ctx context.Context, address string) error {
	if n.membership() != nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, joinTimeout)
	defer cancel()
	joined, err := peer.CallAddress[joinRequest, welcome](ctx, n.network, address, joinCall, joinRequest{n.self(), n.newestVersion()})
	if err != nil {
		return fmt.Errorf("join through %s: %w", address, err)
	}
	return n.marker.update(func(m *markerContent) {
		m.Member, m.Format = cmp.Or(m.Member, &joined.Member), formatOf(joined.Version)
	})
}

// welcome is the answer to a joinRequest.
type welcome struct {
	Member  membership
	Version uint64 // of the cluster
}

func (n *Node) answerJoin(ctx context.Context, req joinRequest) (welcome, error) {
	if !n.isOpen() || n.membership() == nil {
		return welcome{}, errAlone
	}
	return takeInCall.ask(ctx, n, req)
}

// takeIn adds a node to the placement.
func (n *Node) takeIn(ctx context.Context, req joinRequest) (w welcome, err error) {
	err = n.editPlacement(ctx, func(t *placement.Table) error {
		if w.Version = n.cat.ClusterVersion(); req.Knows < w.Version {
			return diag.New(diag.Invalid, diag.Span{}, "the cluster is at version %d, and this release knows the versions up to %d", w.Version, req.Knows).
				WithHint("start the node with the release that the others run")
		}
		err := t.Join(req.Node)
		w.Member = membership{Cluster: t.Cluster, Addresses: addressesOf(t)}
		w.Member.Replicas[metaGroup] = req.Node.ID
		return err
	})
	return w, err
}

func addressesOf(t *placement.Table) map[string]string {
	all := map[string]string{}
	for _, m := range t.Nodes {
		all[m.ID] = m.Address
	}
	return all
}

// found makes a node that is alone the first of a cluster. The marker comes first: a catalog with members in a folder without them is
// taken for a restored backup.
func (n *Node) found(ctx context.Context, voters int) (string, error) {
	n.placing.Lock()
	defer n.placing.Unlock()
	cmd := &catalogCommand{Op: catalog.OpSetPlacement}
	switch t := n.cat.Placement(); {
	case n.network == nil:
		return "", diag.New(diag.Invalid, diag.Span{}, "the node has no address for other nodes").
			WithHint("start it with --peer HOST:PORT and --certs DIR; `muster admin certs` makes the certificates")
	case voters != 3 && voters != 5:
		return "", diag.New(diag.Invalid, diag.Span{}, "a group has 3 or 5 voters, not %d", voters)
	case t != nil:
		return "", diag.New(diag.Exists, diag.Span{}, "the node is in the cluster %s already", t.Cluster).WithHint("`muster admin status` shows it")
	}
	if err := n.needVersion(cmd.NeedsVersion()); err != nil {
		return "", err
	}
	t := placement.New(cmp.Or(n.clusterID(), newUUID()), voters, n.self())
	t.Revision, cmd.Placement = 1, t
	err := n.marker.update(func(m *markerContent) {
		m.Member = &membership{Cluster: t.Cluster, Replicas: replicasOn(t, n.id), Addresses: addressesOf(t)}
	})
	if err == nil {
		_, err = n.proposeCatalog(ctx, cmd)
	}
	return fmt.Sprintf("%s is the first node of a cluster; start the others with --join %s", t.Nodes[0].Name, t.Nodes[0].Address), err
}
