package membership

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/google/uuid"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/catalog/placement"
	"github.com/musterdb/muster/cluster/node/internal/datadir"
	"github.com/musterdb/muster/cluster/node/internal/rpc"
	"github.com/musterdb/muster/cluster/transport/peer"
	"github.com/musterdb/muster/query/diag"
)

// How a node becomes a member:
//
//  1. The new node calls any member, by an address of --join or after an invitation.
//  2. That member forwards the request to the catalog's leader, which checks the version and adds the node to the placement.
//  3. The new node writes the cluster's id and the members' addresses into its marker. From then on it is a member.
//  4. It opens an empty replica of the catalog. The reconciler gives it replicas of data groups (reconcile.go).
//
// Repeating steps 1 and 2 is harmless, so a node that fails before step 3 just starts again.

// These calls go to an address, not to a node's id, because one side is in no cluster yet.
const (
	joinCall   = "join"
	inviteCall = "invite"
)

const addNodeCall rpc.CatalogCall[joinRequest, joinResponse] = "take-in"

// bootstrap is the part of a Member that begins or joins a cluster, and takes other nodes in.
type bootstrap struct {
	node  *Member
	stage atomic.Int32 // of a node that is in no cluster
}

type joinRequest struct {
	Node    placement.Node
	Knows   uint64 // the newest version of the cluster
	Replace bool   // the member with the node's name
}

const (
	joinRetry    = 200 * time.Millisecond
	joinTimeout  = 15 * time.Second // of one attempt
	joinLogEvery = 5 * time.Second
)

var errAlone = diag.New(diag.Unavailable, diag.Span{}, "the node is in no cluster yet").WithHint("run `muster admin init` on the first node")

var errNoCluster = errors.New("that node is in no cluster")

// self returns this node as the placement lists it.
func (n *Member) self() placement.Node {
	c := n.cfg.Cluster
	return placement.Node{ID: n.id, Name: c.Name, Address: c.Address, Zone: c.Zone}
}

// handleGuestCalls registers the calls that come by address, before the peer port opens.
func (e *bootstrap) handleGuestCalls() {
	n := e.node
	if c := n.cfg.Cluster; (len(c.Join) > 0 || c.Standby || c.ClusterID != "") && !e.hasData() {
		e.stage.Store(int32(waiting))
	}
	peer.HandleGuest(n.network, greetCall, n.identity.answerGreeting)
	peer.HandleGuest(n.network, joinCall, e.answerJoin)
}

func (e *bootstrap) hasData() bool {
	return e.node.cfg.Dir != "" && datadir.HoldsGroups(e.node.cfg.Dir)
}

// settleIdentity returns when the node knows what it is: a member, the first of a new cluster, or alone.
func (e *bootstrap) settleIdentity() error {
	n := e.node
	c := n.cfg.Cluster
	if err := cmp.Or(placement.CheckName(c.Name), placement.CheckZone(c.Zone)); err != nil {
		return err
	}
	began := time.Now()
	hasData := e.hasData()
	switch m := n.marker.Read(); {
	case m.Member != nil:
		if err := n.identity.checkMember(m.Member); err != nil {
			return err
		}
		return e.awaitUpgradeOfAll()
		// An earlier start has decided to found a cluster. FinishFounding completes that.
	case m.Founding > 0:
		return nil
	case hasData && c.ClusterID != "":
		return fmt.Errorf("the data folder %s is that of a node that is alone, but --cluster-id is %s; check which volume is mounted, or join with an empty folder", n.cfg.Dir, c.ClusterID)
	case hasData && (c.Standby || len(c.Join) > 0 && !slices.Contains(c.Join, c.Address)):
		return fmt.Errorf("the data folder %s has data of its own, so it cannot join a cluster; join with an empty folder, or make this node the first one: start it without --join and run `muster admin init`", n.cfg.Dir)
		// The options say that the node belongs to a cluster, so it waits below.
	case len(c.Join) > 0 || c.Standby || c.ClusterID != "":
	case hasData || !e.listenForCluster():
		return nil
	}
	return e.awaitCluster(began, hasData)
}

// listenForCluster says whether a cluster calls a new node before it would begin to serve alone.
func (e *bootstrap) listenForCluster() bool {
	n := e.node
	for began := time.Now(); n.identity.calledBy() == nil && time.Since(began) < n.cfg.Cluster.Listen; {
		time.Sleep(fastProbeEvery)
	}
	return n.identity.calledBy() != nil
}

// awaitCluster returns when the node has joined a cluster, or was told to begin one. With data of its own it only waits for that.
func (e *bootstrap) awaitCluster(began time.Time, hasData bool) error {
	n := e.node
	c := n.cfg.Cluster
	defer c.Lobby.wait.Store(nil)
	// A node with data cannot be invited, since joining would discard that data.
	if !hasData {
		e.stage.Store(int32(waiting))
		peer.HandleGuest(n.network, inviteCall, func(ctx context.Context, member string) (none, error) { return none{}, e.joinAt(ctx, member) })
	}
	failures := map[string]string{} // by address
	logged := began.Add(time.Second - joinLogEvery)
	// An invitation or `muster admin init` may end the wait from another goroutine, by writing the marker.
	for i := 0; !n.marker.InCluster() && n.marker.Read().Founding == 0; i++ {
		why := e.whyWaiting(hasData, failures)
		c.Lobby.wait.Store(&lobbyWait{n, began, why})
		if time.Since(logged) > joinLogEvery {
			logged = time.Now()
			n.cfg.Logger.Warn("waiting to join a cluster", "reason", why)
		}
		if through := e.joinAddresses(); len(through) > 0 && !hasData {
			address := through[i%len(through)]
			err := e.joinAt(n.running, address)
			// A replacement may be refused only for now, as while too few other nodes are up.
			refused, ok := errors.AsType[*diag.Error](err)
			final := ok && refused.Code == diag.Invalid && !c.Replace
			if err == nil || final {
				return err
			}
			failures[address] = err.Error()
		}
		select {
		case <-time.After(joinRetry):
		case <-c.GiveUp:
			return fmt.Errorf("stopped before the node had joined a cluster: %w", e.whyWaiting(hasData, failures))
		}
	}
	return nil
}

// joinAddresses returns the addresses at which the node requests to join. One that replaces a member needs no Join: that cluster calls it.
func (e *bootstrap) joinAddresses() []string {
	c := e.node.cfg.Cluster
	if call := e.node.identity.calledBy(); len(c.Join) == 0 && c.Replace && call != nil && call.caller.Address != "" {
		return []string{call.caller.Address}
	}
	return slices.DeleteFunc(slices.Clone(c.Join), func(address string) bool { return address == c.Address })
}

// whyWaiting tells the operator why the node has not joined, and what to do. failures has the last error of each address.
func (e *bootstrap) whyWaiting(hasData bool, failures map[string]string) *diag.Error {
	n := e.node
	c := n.cfg.Cluster
	wait := func(format string, args ...any) *diag.Error {
		return diag.New(diag.Unavailable, diag.Span{}, format, args...)
	}
	switch call := n.identity.calledBy(); {
	case call != nil && (hasData || len(e.joinAddresses()) == 0 && !c.Standby):
		return errCalled(call)
	case hasData:
		return wait("the node has data of its own and waits to be initialised").
			WithHint("run `muster admin init` on it; if the nodes of --join are a cluster already, it can join only with an empty folder")
	case len(c.Join) == 0 && len(failures) == 0:
		return wait("the node waits to be taken into a cluster").WithHint("run `muster admin join %s` on a node of the cluster", c.Address)
	}
	why := wait("%s", strings.Join(append([]string{"the node waits to join a cluster"}, slices.Sorted(maps.Values(failures))...), "; "))
	if n.identity.calledBy() != nil || c.ClusterID != "" {
		return why
	}
	return why.WithHint("if there is no cluster yet, run `muster admin init` on one of its nodes")
}

// joinAt joins through the member at an address. It may be repeated.
func (e *bootstrap) joinAt(ctx context.Context, address string) error {
	n := e.node
	if m := n.marker.Read(); m.Member != nil || m.Founding > 0 {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, joinTimeout)
	defer cancel()
	req := joinRequest{Node: n.self(), Knows: n.cfg.NewestVersion, Replace: n.cfg.Cluster.Replace}
	joined, err := peer.CallAddress[joinRequest, joinResponse](ctx, n.network, address, joinCall, req)
	if err != nil {
		return fmt.Errorf("join through %s: %w", address, err)
	}
	if joined.Version < catalog.FloorVersion {
		return errJoinedBelowFloor(joined)
	}
	return n.marker.Update(func(m *datadir.Marker) {
		// An operator may have initialised this node while the call was under way, and that decision stands.
		if m.Founding == 0 {
			m.Member = cmp.Or(m.Member, &joined.Member)
			m.Format = datadir.FormatOf(joined.Version)
			m.CalledBy = ""
		}
	})
}

// joinResponse is the answer to a joinRequest.
type joinResponse struct {
	Member  datadir.Membership
	Version uint64 // of the cluster
}

func (e *bootstrap) answerJoin(ctx context.Context, req joinRequest) (joinResponse, error) {
	n := e.node
	switch {
	case !n.marker.InCluster():
		return joinResponse{}, errNoCluster
	case !n.host.IsOpen():
		return joinResponse{}, errors.New("that node is starting")
	}
	return addNodeCall.Call(ctx, n.router, req)
}

// addNode adds a node to the placement.
func (e *bootstrap) addNode(ctx context.Context, req joinRequest) (w joinResponse, err error) {
	n := e.node
	err = n.EditPlacement(ctx, func(t *placement.Table) error {
		w.Version = n.cat.ClusterVersion()
		// A node of an older release could not apply what the logs already have.
		if req.Knows < w.Version {
			return diag.New(diag.Invalid, diag.Span{}, "the cluster is at version %d, and this release knows the versions up to %d", w.Version, req.Knows).
				WithHint("start the node with the release that the others run")
		}
		if err := n.host.Restoring(); err != nil {
			return err
		}
		if req.Replace {
			if err := e.beginReplacement(t, req.Node); err != nil {
				return err
			}
		}
		err := t.Join(req.Node)
		w.Member = datadir.Membership{Cluster: t.Cluster, Name: t.NameOf(req.Node.ID), Addresses: datadir.AddressesOf(t)}
		w.Member.Replicas[metaGroup] = req.Node.ID
		return err
	})
	return w, err
}

// beginReplacement begins to remove the member that a new node replaces. At another address than the new node's, it may just be restarting.
func (e *bootstrap) beginReplacement(t *placement.Table, successor placement.Node) error {
	n := e.node
	old := t.Predecessor(successor)
	if old == nil {
		return nil
	}
	h := n.health.stateOf(old.ID)
	wait := n.cfg.Cluster.LeaderWait
	if !h.failed || n.addressOf(old.ID) != successor.Address && time.Since(h.since) < wait {
		return diag.New(diag.Unavailable, diag.Span{}, "the member %s, at %s, has not been down for %s, so it is not replaced", old.Name, n.addressOf(old.ID), wait).
			WithHint("stop it, or give this node another --name")
	}
	log := n.cfg.Logger.With("node", old.Name, "old_id", old.ID, "new_id", successor.ID)
	if err := t.Vacate(successor, n.placer.observe(t)); err != nil {
		return err
	}
	log.Warn("a node with an empty folder replaces the member of its name")
	return nil
}

// CheckVoters refuses a number of voters that groups cannot have.
func CheckVoters(voters int) error {
	if voters != 3 && voters != 5 {
		return diag.New(diag.Invalid, diag.Span{}, "a group has 3 or 5 voters, not %d", voters)
	}
	return nil
}

// found makes a node that is alone the first of a cluster. The marker comes first: a catalog with members in a folder without them is
// taken for a restored backup.
func (e *bootstrap) found(ctx context.Context, voters int, force bool) (string, error) {
	n := e.node
	n.placer.placing.Lock()
	defer n.placer.placing.Unlock()
	cmd := &catalog.Command{Op: catalog.OpSetPlacement}
	switch t := n.cat.Placement(); {
	case n.network == nil:
		return "", diag.New(diag.Invalid, diag.Span{}, "the node has no address for other nodes").
			WithHint("start it with --peer HOST:PORT and --certs DIR; `muster admin certs` makes the certificates")
	case t != nil:
		return "", diag.New(diag.Exists, diag.Span{}, "the node is in the cluster %s already", t.Cluster).WithHint("`muster admin status` shows it")
	}
	if err := cmp.Or(CheckVoters(voters), n.identity.mayLeaveCaller(force)); err != nil {
		return "", err
	}
	// A marker that an interrupted attempt has written keeps its cluster id.
	t := placement.New(cmp.Or(n.marker.ClusterID(), uuid.NewString()), voters, n.self())
	t.Revision = 1
	cmd.Placement = t
	err := n.marker.Update(func(m *datadir.Marker) {
		m.Member = &datadir.Membership{Cluster: t.Cluster, Name: t.Nodes[0].Name, Replicas: datadir.ReplicasOn(t, n.id), Addresses: datadir.AddressesOf(t)}
		m.CalledBy = ""
	})
	if err == nil {
		err = n.host.ProposeCatalog(ctx, cmd)
	}
	return fmt.Sprintf("%s is the first node of a cluster; start the others with --join %s", t.Nodes[0].Name, t.Nodes[0].Address), err
}
