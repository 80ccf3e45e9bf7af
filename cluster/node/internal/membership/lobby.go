package membership

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/musterdb/muster/cluster/node/internal/datadir"
	"github.com/musterdb/muster/query/diag"
)

// Nodes that are all started with the same --join list wait for each other, until an operator initialises one of them. That must never
// make two clusters, even if two are initialised at once. So the node first announces that it is consulting, and only then greets every
// address of the list. Of two nodes that do so at the same time, at least one sees the other, and the one with the lower id goes on.

// stage is how far a node that is in no cluster is.
type stage int32

const (
	alone      stage = iota // it serves by itself, or has data and waits to be initialised
	waiting                 // it waits to join, with an empty folder
	consulting              // it is finding out whether it may found a cluster
	founding                // it has decided to
)

// Lobby lets a server speak for a node while Open waits for a cluster. The zero value is ready to be put into a ClusterConfig.
type Lobby struct {
	wait atomic.Pointer[lobbyWait]
}

type lobbyWait struct {
	node  *Member
	began time.Time
	why   *diag.Error
}

// Why returns why the node waits and what to do, nil if it does not wait. The text may name addresses of other nodes.
func (l *Lobby) Why() *diag.Error {
	if w := l.wait.Load(); w != nil {
		return new(*w.why)
	}
	return nil
}

// Init has the waiting node become the first of a cluster, which it is when Open returns. The caller must have authorised the request.
func (l *Lobby) Init(ctx context.Context, op Operation) (string, error) {
	w := l.wait.Load()
	if w == nil {
		return "", errEntered
	}
	n := w.node
	// An existing cluster that misses a member at this address must have had time to call.
	if err := n.router.Sleep(ctx, n.cfg.Cluster.Listen-time.Since(w.began)); err != nil {
		return "", err
	}
	if err := n.bootstrap.decideToFound(ctx, cmp.Or(op.Voters, 3), op.Force); err != nil {
		return "", err
	}
	n.cfg.Logger.Info("an operator has initialised the cluster on this node", "forced", op.Force)
	return cmp.Or(n.cfg.Cluster.Name, "n1") + " is the first node of a cluster; the nodes that wait for it join by themselves", nil
}

var errEntered = diag.New(diag.Exists, diag.Span{}, "the node has just joined or begun a cluster").WithHint("`muster admin status` shows it")

// decideToFound writes into the marker that this node founds a cluster, if no other can be there.
func (e *bootstrap) decideToFound(ctx context.Context, voters int, force bool) error {
	n := e.node
	if id := n.cfg.Cluster.ClusterID; id != "" {
		return diag.New(diag.Invalid, diag.Span{}, "the node expects the cluster %s, so it begins no new one", id).WithHint("start it without --cluster-id")
	}
	// The stage is set before the others are greeted. In the other order, two nodes could each see the other as waiting.
	before := stage(e.stage.Load())
	swapped := e.stage.CompareAndSwap(int32(before), int32(consulting))
	if before == consulting || !swapped {
		return diag.New(diag.Conflict, diag.Span{}, "the node is being initialised already").WithHint("`muster admin status --wait` shows the outcome")
	}
	defer e.stage.Store(int32(before))
	if err := cmp.Or(CheckVoters(voters), n.identity.mayLeaveCaller(force)); err != nil {
		return err
	}
	if err := e.awaitConsent(ctx, force); err != nil {
		return err
	}
	// A cluster may have called, or taken this node in, while the others were being greeted.
	refusal := n.identity.mayLeaveCaller(force)
	err := n.marker.Update(func(m *datadir.Marker) {
		if m.Member != nil || m.Founding > 0 {
			refusal = errEntered
		} else if refusal == nil {
			m.Founding, m.CalledBy = voters, ""
		}
	})
	return cmp.Or(refusal, err)
}

// awaitConsent returns nil once no address of Join stands against a new cluster. Nodes that were started just now get some time.
func (e *bootstrap) awaitConsent(ctx context.Context, force bool) error {
	n := e.node
	for began := time.Now(); ; {
		var undecided error
		for _, answer := range n.identity.greetAll(ctx, n.cfg.Cluster.Join) {
			final, err := e.objection(answer, force)
			if final {
				return err
			}
			undecided = cmp.Or(undecided, err)
		}
		if undecided == nil || time.Since(began) > n.cfg.Cluster.LeaderWait {
			return cmp.Or(ctx.Err(), undecided)
		}
		if err := n.router.Sleep(ctx, joinRetry); err != nil {
			return err
		}
	}
}

// objection returns why the node at an address stands against a new cluster, and whether waiting cannot change that.
func (e *bootstrap) objection(other greetResult, force bool) (final bool, _ error) {
	switch {
	case other.Node == e.node.id:
	case other.err != nil && !force:
		return false, diag.New(diag.Invalid, diag.Span{}, "%s of --join does not say whether it is in a cluster already: %v", other.address, other.err).
			WithHint("start all nodes first, or add --force if none of them has ever been in a cluster")
	case other.err != nil:
	case other.Cluster != "" || other.Stage == founding:
		return true, diag.New(diag.Exists, diag.Span{}, "the node at %s is in a cluster already", other.address).
			WithHint("this node joins that one; `muster admin status --wait` shows when it has")
	case other.Stage == consulting: // the lower id goes on
		return other.Node < e.node.id, diag.New(diag.Conflict, diag.Span{}, "the node at %s is being initialised at the same time", other.address).
			WithHint("this node joins that one; `muster admin status --wait` shows when it has")
	case other.Stage == alone && !force:
		return true, diag.New(diag.Invalid, diag.Span{}, "the node at %s has a database of its own", other.address).
			WithHint("run `muster admin init` on that node, or add --force to begin a cluster without its data")
	}
	return false, nil
}

// FinishFounding makes the cluster that the marker has decided on. If it is interrupted, the next start does it again.
func (n *Member) FinishFounding() error {
	voters := n.marker.Read().Founding
	if voters == 0 || n.network == nil {
		return nil
	}
	_, err := n.Operate(n.running, Operation{Op: "init", Voters: voters})
	// An earlier start may have founded the cluster, and stopped before it cleared the marker.
	refused, ok := errors.AsType[*diag.Error](err)
	founded := ok && refused.Code == diag.Exists && n.marker.InCluster()
	if err != nil && !founded {
		return fmt.Errorf("begin the cluster: %w", err)
	}
	return n.marker.Update(func(m *datadir.Marker) { m.Founding = 0 })
}
