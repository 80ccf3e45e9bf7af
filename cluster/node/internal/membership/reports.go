package membership

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/musterdb/muster/cluster/catalog/placement"
	"github.com/musterdb/muster/cluster/internal/telemetry"
	"github.com/musterdb/muster/cluster/node/internal/rpc"
	"github.com/musterdb/muster/cluster/replica"
	"github.com/musterdb/muster/cluster/replica/command"
)

// Failure detection and gossip. Every node probes every other one twice a second. Both the probe and its answer are a report of the
// sender's state. Reports tell who is up and who leads, even while the catalog has no leader. They are hints: nothing that is stored or
// answered depends on their being fresh.

// peerHealth is the part of a Member that knows which other nodes are up, how they are reached, and which groups have no leader.
type peerHealth struct {
	node    *Member
	reports reports
	links   links
	trials  map[string]directTrial // by node; only chooseRelays uses it
	led     lastLed
}

const reportCall rpc.NodeCall[*report, *report] = "report"

const (
	probeEvery     = 500 * time.Millisecond
	fastProbeEvery = 50 * time.Millisecond // while a request looks for a leader
	probeTimeout   = 3 * time.Second
	// maxSkew is how far a machine's clock may be from that of most nodes before theirs is used instead.
	maxSkew = 2 * time.Second
)

// report is what a node says of itself.
type report struct {
	Node, Address, Release string
	Clock                  int64  // the machine's, ms
	Knows                  uint64 // the newest version of the cluster
	ManualFinalize         bool
	Stopping               bool
	Unreached              []string // nodes that do not answer it
	Troubles               []string // of live segments and triggers, as alarms
	Replicas               [placement.Groups]replicaReport

	Copes  bool // always true; a node of data format 18 ignores the three below without it
	Room   capacity
	Relays map[string]string // by the nodes that it calls through another: that other
	Unled  []groupID         // of which it reaches no leader

	Card   nodeCard
	Zone   string
	Alarms []string  // about who it is
	Aside  []groupID // whose replicas that differed are on its disk

	Certificates []string // that end soon, as alarms
}

// replicaReport is zero where the node has no replica of the group.
type replicaReport struct {
	ID                       string
	Term, Applied, Elections uint64
	Problem                  string // why it has stopped
	FileTrouble              string // of one that goes on
	Rebuild                  bool   // a new replica would not have the problem
	Leading                  placement.Configuration
	Withdrawn                bool   // it takes no entries
	Held                     int64  // see capacityMonitor.held
	FirstLog                 uint64 // only with Held: a follower that lacks an earlier entry gets a snapshot
}

// peerState is what this node knows of another one.
type peerState struct {
	*report            // the newest; nil before the first
	up       bool      // the last probe was answered
	failed   bool      // the last probe was not, and the node has sent none since
	since    time.Time // when up last changed
	skew     int64     // its clock minus this machine's, ms
	probedAt time.Time
	probing  bool

	run     string // that holds the node's id
	address string // where that run says that it is
	err     string // why the last probe failed

	roundTrips *telemetry.Histogram // of the probes that it has answered; nil before the first
}

type reports struct {
	mu     sync.RWMutex
	of     map[string]peerState
	urgent atomic.Bool
}

func (r *reports) get(node string) peerState {
	r.mu.RLock()
	defer r.mu.RUnlock()
	return r.of[node]
}

func (r *reports) update(node string, edit func(*peerState)) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.of == nil {
		r.of = map[string]peerState{}
	}
	h, known := r.of[node]
	was := h.up
	edit(&h)
	if !known || h.up != was {
		h.since = time.Now()
	}
	r.of[node] = h
}

// probeSoon has the next probes sent early.
func (r *reports) probeSoon() { r.urgent.Store(true) }

func (r *reports) address(node string) string { return r.get(node).address }

// take notes a report of the run that holds the node's id.
func (h *peerState) take(r *report) {
	h.report = r
	h.run = r.Card.Run
	h.address = r.Address
}

// leader returns the node that is up and says that it leads a group, in the highest term.
func (r *reports) leader(id groupID) (node string, term uint64) {
	r.mu.RLock()
	defer r.mu.RUnlock()
	for _, h := range r.of {
		if h.up && h.Replicas[id].Leading.Leader != "" && h.Replicas[id].Term > term {
			node, term = h.Node, h.Replicas[id].Term
		}
	}
	return node, term
}

// stateOf returns what is known of a node, which may be this one.
func (ph *peerHealth) stateOf(node string) peerState {
	if node == ph.node.id {
		return peerState{report: ph.report(), up: true}
	}
	return ph.reports.get(node)
}

// isUp says whether a node answers and is not stopping.
func (ph *peerHealth) isUp(node string) bool {
	if node == ph.node.id {
		return !ph.node.stopping.Load()
	}
	h := ph.reports.get(node)
	return h.up && !h.Stopping
}

// report returns this node's current report.
func (ph *peerHealth) report() *report {
	n := ph.node
	r := &report{Node: n.id, Clock: n.cfg.MachineClock(), Knows: n.cfg.NewestVersion, ManualFinalize: n.cfg.ManualFinalize, Stopping: n.stopping.Load()}
	r.Copes = true
	r.Room = n.capacity.read()
	r.Unreached = ph.unreached()
	r.Relays = ph.relays()
	r.Unled = ph.leaderless()
	r.Troubles = n.host.LocalLiveAlarms()
	r.Certificates = n.certificates.alarms()
	if c := n.cfg.Cluster; c != nil {
		r.Address = c.Address
		r.Release = c.Release
		r.Zone = c.Zone
	}
	r.Card = n.identity.cardFor("")
	r.Alarms = n.identity.localAlarms()
	if n.cfg.Dir != "" {
		r.Aside = n.identity.record.read().Differed
	}
	for _, id := range rpc.AllGroups {
		if g := n.host.Replica(id); g != nil {
			r.Replicas[id] = reportOf(g)
			if held := n.capacity.held[id].Load(); held > 0 {
				stats := g.Stats()
				r.Replicas[id].Held = held
				r.Replicas[id].FirstLog = cmp.Or(stats.FirstLog, stats.ImageIndex+1)
			}
		} else if err := n.host.Damage(id); err != nil {
			r.Replicas[id] = replicaReport{ID: n.marker.ReplicaID(int(id)), Problem: fmt.Sprint(err), Rebuild: true}
		}
	}
	return r
}

func reportOf(g *replica.Group) replicaReport {
	r := replicaReport{ID: g.ID(), Term: g.Term(), Applied: g.Applied(), Elections: g.Elections(), Withdrawn: g.Withdrawn()}
	if err := g.FileTrouble(); err != nil {
		r.FileTrouble = err.Error()
	}
	if err := g.Err(); err != nil {
		r.Problem = err.Error()
		r.Rebuild = NeedsRebuild(err)
	} else if g.Leads() {
		members, index, committed := g.Members()
		r.Leading = placement.Configuration{Leader: r.ID, Index: index, Committed: committed}
		for _, m := range members {
			r.Leading.Members = append(r.Leading.Members, placement.Member{ID: m.ID, Voter: m.Voter, CaughtUp: m.CaughtUp || m.ID == r.ID})
		}
	}
	return r
}

// NeedsRebuild says whether a replica has stopped for a reason that lies in its own files or memory.
func NeedsRebuild(err error) bool {
	if poison := (*replica.PoisonError)(nil); errors.As(err, &poison) {
		cause, _ := poison.Cause.(error)
		return !errors.Is(cause, command.ErrVersion)
	}
	return errors.Is(err, replica.ErrDiverged) || errors.Is(err, replica.ErrDamaged) && !errors.Is(err, command.ErrVersion)
}

func (ph *peerHealth) answerProbe(ctx context.Context, from *report) (*report, error) {
	if err := ph.node.identity.verifyPeer(ctx, from.Node, from.Card); err != nil {
		return nil, err
	}
	ph.reports.update(from.Node, func(h *peerState) {
		h.take(from)
		// The caller runs, but only a probe of this node's own marks it as up. That one is sent at once.
		if !h.up {
			h.probedAt = time.Time{}
			h.failed = false
		}
	})
	return ph.report(), nil
}

// probePeers starts the probes that are due.
func (ph *peerHealth) probePeers() {
	n := ph.node
	urgent := ph.reports.urgent.Swap(false)
	for node := range n.members() {
		state := ph.reports.get(node)
		due := urgent || time.Since(state.probedAt) >= probeEvery
		if node == n.id || state.probing || !due {
			continue
		}
		ph.reports.update(node, func(h *peerState) {
			h.probing = true
			h.probedAt = time.Now()
		})
		n.host.Go(func() {
			ph.probe(n.running, node)
			ph.reports.update(node, func(h *peerState) { h.probing = false })
		})
	}
}

// RefreshLeaders has the next reports exchanged early. It does not wait.
func (n *Member) RefreshLeaders() { n.health.reports.probeSoon() }

// ProbeNow returns when the nodes that are up have reported again, or have not for a moment.
func (n *Member) ProbeNow(ctx context.Context) {
	ph := &n.health
	ctx, cancel := context.WithTimeout(ctx, probeEvery)
	defer cancel()
	var probes sync.WaitGroup
	for node := range ph.node.members() {
		if node != ph.node.id && !ph.reports.get(node).failed {
			probes.Go(func() { ph.probe(ctx, node) })
		}
	}
	probes.Wait()
}

// probe exchanges reports with one node, and records whether it has answered.
func (ph *peerHealth) probe(ctx context.Context, node string) {
	n := ph.node
	limited, cancel := context.WithTimeout(ctx, max(probeTimeout, n.cfg.Cluster.Silence+probeEvery))
	defer cancel()
	ours := ph.report()
	began := time.Now()
	theirs, err := reportCall.Call(limited, n.router, node, ours)
	roundTrip := time.Since(began)
	// A probe that this node has cancelled says nothing about the other.
	if ctx.Err() != nil {
		return
	}
	// A node learns from the answers to its probes that it was removed, or that it runs on a copy.
	if errors.Is(err, ErrRemoved) {
		known := n.removed.Swap(true)
		if !known {
			n.cfg.Logger.Warn(ErrRemoved.Msg + "; stop it and delete its data folder")
		}
	}
	n.identity.leaveIfCopy(err)
	if err == nil {
		n.identity.witnessed.note(node, theirs.Card.Lineage)
	}
	changed := false
	ph.reports.update(node, func(h *peerState) {
		changed = h.up != (err == nil) || err != nil && h.err == "" // also the first failure after a start
		h.up = err == nil
		h.failed = err != nil
		h.err = ""
		if h.up {
			h.take(theirs)
			if h.roundTrips == nil {
				h.roundTrips = new(telemetry.Histogram)
			}
			h.roundTrips.Add(roundTrip)
		} else {
			h.err = err.Error()
		}
		// The other clock was read about half a round trip ago. A slow probe would make that estimate too rough.
		if took := time.Since(began); h.up && took < maxSkew/2 {
			h.skew = theirs.Clock - n.cfg.MachineClock() + took.Milliseconds()/2
		}
	})
	if changed && err != nil {
		n.cfg.Logger.Warn("a node does not answer", "node", n.NameOf(node), "address", n.addressOf(node), "err", err)
	} else if changed {
		n.cfg.Logger.Info("a node answers", "node", n.NameOf(node))
	}
	ph.correctClock()
}

// RoundTrips returns how long the reports have taken, by the name of each other node that has answered one.
func (n *Member) RoundTrips() map[string]*telemetry.Histogram {
	all := map[string]*telemetry.Histogram{}
	for node := range n.members() {
		if trips := n.health.reports.get(node).roundTrips; trips != nil {
			all[n.NameOf(node)] = trips
		}
	}
	return all
}

// RemoteLiveAlarms returns the Host.LocalLiveAlarms of the other nodes that are up.
func (n *Member) RemoteLiveAlarms() (alarms []string) {
	for _, node := range n.Others() {
		if h := n.health.reports.get(node); h.up {
			alarms = append(alarms, h.Troubles...)
		}
	}
	return alarms
}

// correctClock follows the median of the nodes' clocks if this machine's is far from it. Two nodes cannot tell which of them is wrong.
func (ph *peerHealth) correctClock() {
	n := ph.node
	skews := []int64{0}
	for node := range n.members() {
		if h := ph.reports.get(node); h.up {
			skews = append(skews, h.skew)
		}
	}
	slices.Sort(skews)
	agrees := func(skew int64) bool { return max(skew, -skew) < maxSkew.Milliseconds() }
	// With an even number of nodes there are two medians. If they disagree there is no majority, and nothing changes.
	switch low, high := skews[(len(skews)-1)/2], skews[len(skews)/2]; {
	case len(skews) < 2 || !agrees(high-low):
	case agrees(low) || agrees(high):
		n.clockOffset.Store(0)
	default:
		n.clockOffset.Store(low)
	}
}
