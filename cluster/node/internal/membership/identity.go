package membership

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/google/uuid"

	"github.com/musterdb/muster/cluster/catalog/placement"
	"github.com/musterdb/muster/cluster/node/internal/datadir"
	"github.com/musterdb/muster/cluster/transport/peer"
	"github.com/musterdb/muster/query/diag"
)

// Two processes under one node id would vote twice, and a cloned disk makes exactly that: the id is in the data folder. So each start
// also makes a random id for its run, and shows it on a nodeCard whenever it connects. A node that sees a new run of a member calls the
// address at which it knew the old run. If that still answers, the new one is a second process on a copy, and is refused.

// identity is the part of a Member that knows who it is.
type identity struct {
	node *Member

	run        string // a UUID
	record     recordFile
	witnessed  witnessed
	abstaining [placement.Groups]atomic.Bool
	verifying  sync.Map // by node: a channel that serves as the lock of acceptRun

	isCopy     atomic.Bool // the others have refused this run
	misdialled atomic.Pointer[misdial]
}

// nodeCard is how a node identifies itself to another, with each connection and each report.
type nodeCard struct {
	Run, Name, Address string
	Lineage            lineage
	Witnessed          int64 // the newest folder stamp that it has seen of the receiver (lineage.go)
}

// challengeTimeout is how long the run before gets to show that it is still there. It is well below the time that a caller waits.
const challengeTimeout = time.Second

var (
	// ErrCopy is the answer to a second process under the id of a node, and then that process's answer to its clients.
	ErrCopy = diag.New(diag.Unavailable, diag.Span{}, "another process runs as this node, so this data folder is a copy, as of a cloned disk").
		WithHint("stop this process, empty its data folder, and join with a --name of its own").Because(NotAMember)
	errRolledBack = errors.New("the caller's data folder is an older copy, and it does not know that yet")
)

// open reads what the folder remembers.
func (me *identity) open() {
	n := me.node
	me.run = uuid.NewString()
	if err := me.record.open(n.cfg.Dir, n.id); err != nil {
		n.cfg.Logger.Warn("the node's record cannot be read and is begun anew; a rollback of the folder before now is not noticed", "err", err)
	}
	r := me.record.read()
	me.witnessed.of = map[string]int64{}
	maps.Copy(me.witnessed.of, r.Witnessed)
	// A node that stopped before it had caught up after a rollback must still not vote.
	for id := range me.abstaining {
		me.abstaining[id].Store(r.Behind)
	}
	// The directories are the truth, in case the record was lost.
	for _, id := range me.keptAside() {
		me.noteDiffered(id)
	}
}

// follow starts the loops that stamp the folder, end abstentions, notice diverged replicas and look for lost members.
func (me *identity) follow() {
	n := me.node
	var stampedAt uint64
	n.host.Every(stampEvery, func() { stampedAt = me.keepRecord(stampedAt) })
	n.host.Every(probeEvery, me.rejoinElections)
	n.host.Every(fastProbeEvery, me.noteDifferences)
	n.host.Every(seekEvery, me.seekMembers)
}

// ownName returns what people call this node, also before its catalog has caught up.
func (me *identity) ownName() string {
	n := me.node
	if m := n.marker.Membership(); m != nil && m.Name != "" {
		return m.Name
	}
	if c := n.cfg.Cluster; c != nil && c.Name != "" {
		return c.Name
	}
	return n.NameOf(n.id)
}

// checkMember refuses to start a member on a folder that is not the one that its options describe, or that is a copy.
func (me *identity) checkMember(m *datadir.Membership) error {
	n := me.node
	c := n.cfg.Cluster
	switch {
	case c.ClusterID != "" && c.ClusterID != m.Cluster:
		return fmt.Errorf("the data folder %s belongs to the cluster %s, but --cluster-id is %s; check which volume is mounted", n.cfg.Dir, m.Cluster, c.ClusterID)
	case c.Name != "" && m.Name != "" && c.Name != m.Name:
		return fmt.Errorf("the data folder %s is that of the node %s, but --name is %s; if it is a copy, as of a cloned disk, empty it and join; else start with --name %[2]s",
			n.cfg.Dir, m.Name, c.Name)
	}
	// The original would be at the address in the marker, or at the one that this process was given.
	for _, address := range slices.Compact([]string{m.Addresses[n.id], c.Address}) {
		if me.otherRunAt(n.running, address, n.id, me.run) {
			return fmt.Errorf("the node %s runs already at %s, so the data folder %s is a copy, as of a cloned disk; empty it, and join with a --name of its own",
				cmp.Or(m.Name, n.id), address, n.cfg.Dir)
		}
	}
	n.logUnrecorded(me.stampFolder())
	return nil
}

// cardFor returns this node's card for another node, which may be unknown.
func (me *identity) cardFor(node string) nodeCard {
	c := nodeCard{Run: me.run, Name: me.ownName(), Lineage: me.record.read().Lineage, Witnessed: me.witnessed.get(node)}
	if me.node.cfg.Cluster != nil {
		c.Address = me.node.cfg.Cluster.Address
	}
	return c
}

func (me *identity) encodedCard(node string) string {
	text, _ := json.Marshal(me.cardFor(node)) // texts and numbers
	return string(text)
}

func (me *identity) verifyEncoded(ctx context.Context, node, encoded string) error {
	var c nodeCard
	if err := json.Unmarshal([]byte(encoded), &c); err != nil {
		return fmt.Errorf("the caller's card cannot be read: %w", err)
	}
	return me.verifyPeer(ctx, node, c)
}

// verifyPeer refuses a member that is a second process under one id, or that must learn of its rollback before it takes part.
func (me *identity) verifyPeer(ctx context.Context, node string, c nodeCard) error {
	if err := me.acceptRun(ctx, node, c); err != nil {
		return err
	}
	// Each side is the other's witness: first this node's folder is checked, then the caller's.
	me.detectRollback(c)
	if !me.witnessed.note(node, c.Lineage) {
		return errRolledBack
	}
	return nil
}

// acceptRun makes the run on a card the one that holds a node's id, unless another still does.
func (me *identity) acceptRun(ctx context.Context, node string, c nodeCard) error {
	n := me.node
	if n.health.reports.get(node).run == c.Run {
		return nil
	}
	// A restarted node opens many connections at once. One of them makes the check, and the others wait for its result.
	stored, _ := me.verifying.LoadOrStore(node, make(chan none, 1))
	turn := stored.(chan none)
	select {
	case turn <- none{}:
		defer func() { <-turn }()
	case <-ctx.Done():
		return ctx.Err()
	}
	if n.health.reports.get(node).run == c.Run {
		return nil
	}
	known := n.addressOf(node)
	if me.otherRunAt(ctx, known, node, c.Run) {
		me.noteCopy(node, c, known)
		return ErrCopy
	}
	if err := ctx.Err(); err != nil { // the check was cut short, so it proves nothing
		return err
	}
	moved := known != "" && known != c.Address
	if moved {
		n.cfg.Logger.Info("a node has a new address", "node", c.Name, "address", c.Address, "before", known)
		n.network.Disconnect(node) // a run that was only paused must not come back on its old connections
	}
	n.health.reports.update(node, func(h *peerState) {
		h.run = c.Run
		h.address = c.Address
		h.probedAt = time.Time{}
	})
	return nil
}

// otherRunAt says whether a node answers at an address, in another run than one.
func (me *identity) otherRunAt(ctx context.Context, address, node, run string) bool {
	ctx, cancel := context.WithTimeout(ctx, challengeTimeout)
	defer cancel()
	answer, err := peer.CallAt[greeting, greeting](ctx, me.node.network, address, node, greetCall, greeting{Node: me.node.id, Card: me.cardFor(""), Challenge: true})
	return err == nil && answer.Card.Run != run
}

func (me *identity) noteCopy(node string, second nodeCard, original string) {
	me.raisePersistentAlarm("copy "+node, fmt.Sprintf("a second process, at %s, was started as %s while that ran at %s, and was refused: its data folder is a copy, as of a cloned disk",
		second.Address, second.Name, original))
}

// leaveIfCopy closes the network if another node has answered that this process runs on a copy. A copy must stay silent for good, or it
// would take over when the original restarts.
func (me *identity) leaveIfCopy(answered error) {
	if !errors.Is(answered, ErrCopy) {
		return
	}
	known := me.isCopy.Swap(true)
	if !known {
		me.node.cfg.Logger.Error(ErrCopy.Error())
		_ = me.node.network.Close() // it never fails
	}
}

// Identity says who a node is. What it does not have is empty: a node that is alone may have only an ID.
type Identity struct{ Name, ID, Cluster, Address, Zone string }

// Identity returns who the node is now. That changes when it begins or joins a cluster.
func (n *Member) Identity() Identity {
	me := Identity{ID: n.id, Cluster: n.marker.ClusterID()}
	if c := n.cfg.Cluster; c != nil {
		me.Name = c.Name
		me.Address = c.Address
		me.Zone = c.Zone
	}
	if name := n.NameOf(n.id); name != n.id {
		me.Name = name
	}
	return me
}

// LogAttrs returns the fields of a line of the log.
func (me Identity) LogAttrs() (attrs []any) {
	for _, field := range [][2]string{{"node", me.Name}, {"node_id", me.ID}, {"cluster_id", me.Cluster}, {"peer", me.Address}, {"zone", me.Zone}} {
		if field[1] != "" {
			attrs = append(attrs, field[0], field[1])
		}
	}
	return attrs
}
