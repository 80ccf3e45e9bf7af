package membership

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/musterdb/muster/cluster/catalog/placement"
	"github.com/musterdb/muster/cluster/node/internal/datadir"
	"github.com/musterdb/muster/cluster/node/internal/rpc"
	"github.com/musterdb/muster/cluster/protocol"
	"github.com/musterdb/muster/cluster/transport/peer"
	"github.com/musterdb/muster/query/diag"
)

// The commands of `muster admin`. Most only edit the placement on the catalog's leader. The reconciler then moves the replicas.

const operateCall rpc.CatalogCall[operateRequest, string] = "operate"

// Operation is an operator's change of the cluster.
type Operation = protocol.Operation

type operateRequest struct {
	Operation
	Again bool // an earlier attempt may have taken effect
}

// Operate begins an operation and says what is happening. Replicas move afterwards, until Status is settled.
func (n *Member) Operate(ctx context.Context, op Operation) (string, error) {
	if op.Op == "clear" {
		return n.identity.clearAlarms(ctx, op)
	}
	var message string
	req := operateRequest{Operation: op}
	err := n.router.Retry(ctx, metaGroup, func() (err error) {
		message, err = operateCall.CallOnce(ctx, n.router, req)
		req.Again = req.Again || rpc.MayHaveTakenEffect(err)
		return err
	})
	if err != nil {
		return "", rpc.WriteRefusal(err)
	}
	_ = n.host.SyncCatalog(ctx) // so that Status shows it; the operation stands all the same
	return message, nil
}

func (n *Member) operateHere(ctx context.Context, op operateRequest) (message string, err error) {
	// An operation is judged by which nodes are up, so that knowledge must be fresh.
	n.ProbeNow(ctx)
	switch t := n.cat.Placement(); {
	case op.Op == "init":
		return n.bootstrap.found(ctx, cmp.Or(op.Voters, 3), op.Force)
	case op.Op == "finalize":
		return fmt.Sprintf("the cluster is at version %d, with data format %d", n.cfg.NewestVersion, datadir.FormatOf(n.cfg.NewestVersion)), n.Finalize(ctx)
	case op.Op == "join" && t != nil:
		if _, err := t.Find(op.Node); err != nil {
			return "the node at " + op.Node + " has joined", n.invite(ctx, op.Node)
		}
	}
	err = n.EditPlacement(ctx, func(t *placement.Table) (err error) {
		message, err = op.apply(t, n.placer.observe(t))
		return err
	})
	return message, err
}

func (op operateRequest) apply(t *placement.Table, o *placement.Observation) (string, error) {
	group, noGroup := placement.FindGroup(op.Group)
	switch {
	case op.Op == "join":
		return op.Node + " takes replicas again", t.SetState(op.Node, placement.Active, o)
	case op.Op == "drain":
		return op.Node + " is giving its replicas away", t.SetState(op.Node, placement.Draining, o)
	case op.Op == "remove":
		return op.Node + " is leaving the cluster", t.SetState(op.Node, placement.Removing, o)
	case op.Op != "move" && op.Op != "transfer":
		return "", diag.New(diag.Invalid, diag.Span{}, "there is no operation %q", op.Op).WithHint("write init, join, drain, remove, move, transfer, finalize or clear")
	case noGroup != nil:
		return "", noGroup
	case op.Op == "move":
		message := fmt.Sprintf("%s is moving from %s to %s", op.Group, op.Node, op.To)
		// An earlier attempt may have begun the move, which would make this one fail.
		if op.Again && t.Moved(group, op.Node, op.To) {
			return message, nil
		}
		return message, t.Move(group, op.Node, op.To, o)
	}
	return fmt.Sprintf("%s is being handed to %s", op.Group, op.Node), t.Lead(group, op.Node, o)
}

// inviteWait is how long a node that was started just now has to open its port.
const inviteWait = 3 * time.Second

// invite has the node that stands by at an address join through this one.
func (n *Member) invite(ctx context.Context, address string) (err error) {
	for began := time.Now(); ; {
		_, err = peer.CallAddress[string, none](ctx, n.network, address, inviteCall, n.cfg.Cluster.Address)
		if !rpc.Misrouted(err) || time.Since(began) > inviteWait {
			break
		}
		if n.router.Sleep(ctx, joinRetry) != nil {
			break
		}
	}
	if rpc.Misrouted(err) {
		return diag.New(diag.Invalid, diag.Span{}, "%q is no node of the cluster, and none stands by at that address: %v", address, err).
			WithHint("start the node with --standby, an empty data folder and the cluster's certificates, and name its --peer address")
	}
	return err
}

// Finalize has the catalog and all groups go on by the newest version that the catalog's leader knows. A node that does not know it
// would stop, so every node must say that it does.
func (n *Member) Finalize(ctx context.Context) error {
	for _, m := range n.Status().Nodes {
		switch {
		case !m.Up:
			return diag.New(diag.Invalid, diag.Span{}, "%s is down, so its release is not known", m.Name).WithHint("start it with the new release, or remove it")
		case m.Knows != n.cfg.NewestVersion:
			return diag.New(diag.Invalid, diag.Span{}, "%s knows the versions of the cluster up to %d, and %s up to %d", m.Name, m.Knows, n.NameOf(n.id), n.cfg.NewestVersion).
				WithHint("upgrade all nodes first")
		}
	}
	return n.host.RaiseVersion(ctx, n.cfg.NewestVersion)
}
