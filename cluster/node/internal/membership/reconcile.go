package membership

import (
	"context"
	"fmt"
	"reflect"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/catalog/placement"
	"github.com/musterdb/muster/cluster/internal/wait"
	"github.com/musterdb/muster/cluster/node/internal/rpc"
	"github.com/musterdb/muster/cluster/replica"
	"github.com/musterdb/muster/cluster/replica/command"
)

// The placement is the catalog's table of which node should hold which replica. The reconciler makes the Raft groups match it, and runs
// on the catalog's leader only. Each round takes these steps:
//
//  1. Plan: edit the placement for nodes that have joined, drain or are lost (cluster/catalog/placement decides).
//  2. Compare it with the members that each group's leader reports.
//  3. Have those leaders take the next step each: add a learner, promote, demote, transfer leadership or remove.
//  4. Drop from the placement the replicas whose removal is committed. Only then do their nodes delete the files.
//
// A round keeps no progress of its own, so a new leader just goes on. Every node opens and deletes its own replicas.

const stepCall rpc.NodeCall[placement.Step, none] = "step"

const (
	stepTimeout = 5 * time.Second
	// transferPause lies between two attempts to hand a group to the same replica. Writes wait during each.
	transferPause = 10 * time.Second
)

// placer is the part of a Member that moves replicas and leaders.
type placer struct {
	node      *Member
	placing   wait.Mutex  // on the catalog's leader: one edit of the placement at a time
	unsettled atomic.Bool // the reconciler has more to do
}

// reconciler is the state of one term of leading the catalog.
type reconciler struct {
	n         *Member
	transfers [placement.Groups]transfer // the last of each group
}

type transfer struct {
	to string
	at time.Time
}

// Reconcile brings the groups to the placement until ctx ends. The node calls it while it leads the catalog.
func (n *Member) Reconcile(ctx context.Context) {
	r := reconciler{n: n}
	var failed string
	for last := time.Now(); n.router.Sleep(ctx, fastProbeEvery) == nil; {
		t := n.cat.Placement()
		if t == nil || t.Cluster != n.marker.ClusterID() || n.stopping.Load() {
			continue
		}
		// A round runs every probeEvery, and earlier if there is known work.
		if time.Since(last) < probeEvery {
			unsettled := n.placer.unsettled.Swap(false)
			if !unsettled {
				continue
			}
		}
		last = time.Now()
		if err := r.round(ctx); err != nil && ctx.Err() == nil && err.Error() != failed {
			failed = err.Error()
			n.cfg.Logger.Warn("the placement could not be brought up to date; it is tried again", "err", err)
		}
	}
}

func (r *reconciler) round(ctx context.Context) error {
	n := r.n
	if err := n.EditPlacement(ctx, n.placer.followAddresses); err != nil {
		return err
	}
	t := n.cat.Placement()
	steps := slices.DeleteFunc(t.Steps(n.placer.observe(t)), r.postpones)
	if len(steps) == 0 {
		return n.placer.finalizeIfDue(ctx, t)
	}
	var done sync.WaitGroup
	errs := make([]error, len(steps))
	for i, step := range steps {
		done.Go(func() { errs[i] = n.placer.takeStep(ctx, step) })
	}
	done.Wait()
	// The next round must see the effect of these steps, and should come at once.
	n.ProbeNow(ctx)
	n.placer.unsettled.Store(true)
	if !n.meta().Leads() {
		return nil
	}
	// A replica leaves the placement only after its removal is committed, or a voter's files could be deleted.
	return n.EditPlacement(ctx, func(t *placement.Table) error {
		for i, step := range steps {
			if step.Action == placement.Remove && errs[i] == nil {
				t.Groups[step.Group].Forget(step.Replica)
			}
		}
		return nil
	})
}

// postpones says whether a transfer of leadership should wait. Writes pause during each attempt, so hopeless ones are not made.
func (r *reconciler) postpones(step placement.Step) bool {
	last := &r.transfers[step.Group]
	if step.Action != placement.Transfer {
		return false
	}
	// A node that cannot dial out could win no election.
	if h := r.n.health.reports.get(replica.NodeOf(step.Replica)); h.up && slices.Contains(h.Unreached, r.n.id) {
		return true
	}
	// An unhealthy node would hand the group straight back, unless the present leader is leaving.
	if id := groupID(step.Group); r.n.placer.staysVoter(id, r.n.LeaderOf(id)) && r.n.placer.leaderPenalty(replica.NodeOf(step.Replica)) > 0 {
		return true
	}
	// The same transfer was tried just now, and the target has not restarted since.
	if last.to == step.Replica && time.Since(last.at) < transferPause && last.at.After(r.n.health.reports.get(replica.NodeOf(last.to)).since) {
		return true
	}
	*last = transfer{step.Replica, time.Now()}
	return false
}

// followAddresses records where the nodes say that they are: their addresses, and their zones.
func (pl *placer) followAddresses(t *placement.Table) error {
	for i := range t.Nodes {
		if h := pl.node.health.stateOf(t.Nodes[i].ID); h.up {
			t.Nodes[i].Address = h.Address
			t.Nodes[i].Zone = h.Zone
		}
	}
	return nil
}

// finalizeIfDue raises the version of the cluster once all nodes know the next one, and none wants to wait for an operator.
func (pl *placer) finalizeIfDue(ctx context.Context, t *placement.Table) error {
	n := pl.node
	if n.cat.ClusterVersion() >= n.cfg.NewestVersion {
		return nil
	}
	for _, m := range t.Nodes {
		if h := n.health.stateOf(m.ID); !h.up || h.ManualFinalize || h.Knows != n.cfg.NewestVersion {
			return nil
		}
	}
	return n.Finalize(ctx)
}

// EditPlacement changes the placement on the catalog's leader, and plans what follows from that.
func (n *Member) EditPlacement(ctx context.Context, edit func(*placement.Table) error) error {
	pl := &n.placer
	pl.placing.Lock()
	defer pl.placing.Unlock()
	now := n.cat.Placement()
	if now == nil {
		return errAlone
	}
	next := now.Clone()
	if err := edit(next); err != nil {
		return err
	}
	next.Plan(pl.observe(next))
	if reflect.DeepEqual(now, next) {
		return nil
	}
	// The catalog refuses a revision that does not follow its own, so a deposed leader's edit cannot overwrite a newer one.
	next.Revision++
	err := n.host.ProposeCatalogAsLeader(ctx, &catalog.Command{Op: catalog.OpSetPlacement, Placement: next})
	pl.unsettled.Store(true)
	n.health.reports.probeSoon()
	return err
}

// observe joins the reports of the nodes that are up.
func (pl *placer) observe(t *placement.Table) *placement.Observation {
	o := &placement.Observation{Up: map[string]bool{}, Lost: map[string]bool{}}
	var terms [placement.Groups]uint64
	var withdrawn [placement.Groups][]string
	for _, m := range t.Nodes {
		h := pl.node.health.stateOf(m.ID)
		if !h.up {
			o.Lost[m.ID] = !h.since.IsZero() && time.Since(h.since) > pl.node.cfg.Cluster.ReplaceAfter
			continue
		}
		o.Up[m.ID] = !h.Stopping
		for group, r := range h.Replicas {
			g := &o.Groups[group]
			switch {
			case r.Rebuild:
				g.Broken = append(g.Broken, r.ID)
			case r.ID != "" && r.Problem == "":
				g.Open = append(g.Open, r.ID)
			}
			if r.Withdrawn {
				withdrawn[group] = append(withdrawn[group], r.ID)
			}
			// Two nodes may both claim to lead a group. The higher term is right.
			if r.Leading.Leader != "" && r.Term > terms[group] {
				g.Configuration, terms[group] = r.Leading, r.Term
			}
		}
	}
	// A leader's word that a follower has caught up counts only if the follower itself reports a healthy replica.
	for group := range o.Groups {
		g := &o.Groups[group]
		g.Members = slices.Clone(g.Members)
		for i, m := range g.Members {
			g.Members[i].CaughtUp = m.CaughtUp && slices.Contains(g.Open, m.ID) && !slices.Contains(withdrawn[group], m.ID)
		}
	}
	return o
}

func (pl *placer) takeStep(ctx context.Context, step placement.Step) error {
	n := pl.node
	ctx, cancel := context.WithTimeout(ctx, stepTimeout)
	defer cancel()
	id := groupID(step.Group)
	_, err := stepCall.Call(ctx, n.router, n.LeaderOf(id), step)
	log := n.cfg.Logger.With("group", id.String(), "step", string(step.Action), "node", n.NameOf(replica.NodeOf(step.Replica)))
	if err != nil {
		log.Debug("a step of the placement failed", "err", err)
	} else {
		log.Info("a group has changed")
	}
	return err
}

// stepHere changes the members of a group that this node leads.
func (pl *placer) stepHere(ctx context.Context, step placement.Step) (none, error) {
	g := pl.node.host.Replica(groupID(step.Group))
	if g == nil || !g.Leads() {
		return none{}, replica.ErrNotLeader
	}
	switch step.Action {
	case placement.AddLearner:
		return none{}, g.AddLearner(ctx, step.Replica, step.Index)
	case placement.Promote:
		return none{}, g.Promote(ctx, step.Replica, step.Index)
	case placement.Demote:
		return none{}, g.Demote(ctx, step.Replica, step.Index)
	case placement.Remove: // also of one that is no member: the committed entry proves that its node may delete it
		return none{}, g.Remove(ctx, step.Replica, step.Index)
	case placement.Transfer:
		return none{}, pl.transfer(ctx, g, step.Replica)
	}
	return none{}, fmt.Errorf("%w: the step %q", command.ErrVersion, step.Action)
}
