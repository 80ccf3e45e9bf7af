package membership

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/musterdb/muster/cluster/admission"
	"github.com/musterdb/muster/cluster/catalog/placement"
	"github.com/musterdb/muster/cluster/node/internal/listing"
	"github.com/musterdb/muster/cluster/node/internal/rpc"
	"github.com/musterdb/muster/cluster/replica"
	"github.com/musterdb/muster/cluster/replica/command"
	"github.com/musterdb/muster/query/diag"
)

// A node that is short of disk or memory must not stop its cluster. It gives up leading (handover.go), and its replicas of data groups
// withdraw: they take no more log entries. A replica withdraws only where the other voters are a majority that has capacity. Otherwise
// it stays, so that reads and deletes go on, and the leader refuses other writes. The node keeps following the catalog, which takes
// little, so it can still answer clients from the other nodes.

const (
	measureEvery = 100 * time.Millisecond
	// shortageGrace is how long a shortage lasts before the node gives up leading: memory may be garbage that is being collected.
	shortageGrace = 500 * time.Millisecond
	// recoveryTime is how long a node must have had enough before it takes entries and leads again.
	recoveryTime = 2 * time.Second

	// diskMargin makes a node short before its log refuses the largest entry.
	diskMargin = 2 * command.MaxPayload
	// lowDiskFactor times the limit of the disk is where the warning begins.
	lowDiskFactor = 4
	// exhaustedDisk is a few segments of the catalog's log, in bytes.
	exhaustedDisk = 16 << 20
)

// shortage says what a node has too little of.
type shortage struct{ Disk, Memory bool }

func (s shortage) any() bool { return s.Disk || s.Memory }

// capacity is what a node has left of disk and memory, as it reports it.
type capacity struct {
	Low       shortage // a warning is due
	Short     shortage // it stores no more
	Exhausted shortage // not even of the catalog
	Resting   bool     // it is short, or was a moment ago

	DiskFree, DiskLimit     int64 // bytes; zero without a disk
	MemoryUsed, MemoryLimit int64 // bytes; zero without a limit

	restingSince, lastShort time.Time
}

// justBegan says whether the shortage has lasted less than shortageGrace.
func (r capacity) justBegan() bool { return r.lastShort.Sub(r.restingSince) < shortageGrace }

// capacityMonitor is the part of a Member that measures its disk and memory, and withdraws replicas when either is short.
type capacityMonitor struct {
	node *Member

	loggedDisk, loggedMemory loggedLevel // only check uses them

	last atomic.Pointer[capacity]
	held [placement.Groups]atomic.Int64 // bytes of each replica, while some node is short of memory; else 0
}

func (cm *capacityMonitor) read() capacity { return *cmp.Or(cm.last.Load(), &capacity{}) }

// capacityOf returns the capacity of a node, which may be this one.
func (cm *capacityMonitor) capacityOf(node string) capacity {
	switch h := cm.node.health.reports.get(node); {
	case node == cm.node.id:
		return cm.read()
	case !h.up:
		return capacity{}
	default:
		return h.Room
	}
}

// measure reads the free disk space and the memory in use, and compares them with the limits.
func (cm *capacityMonitor) measure() (r capacity) {
	n := cm.node
	if n.cfg.Disk != nil {
		free, limit := n.cfg.Disk.Space()
		r.DiskFree = int64(min(free, 1<<62))
		r.DiskLimit = int64(limit)
		r.Short.Disk = r.DiskFree < r.DiskLimit+diskMargin
		r.Exhausted.Disk = r.DiskFree < min(exhaustedDisk, r.DiskLimit)
		r.Low.Disk = r.Short.Disk || r.DiskFree < lowDiskFactor*r.DiskLimit
	}
	m := n.cfg.Memory.Level()
	r.MemoryUsed = m.Used
	r.MemoryLimit = m.Limit
	r.Low.Memory = m.Low
	r.Short.Memory = m.Full
	r.Exhausted.Memory = m.Exhausted
	return r
}

// check measures, logs what has changed, and has the replicas of a member withdraw or come back.
func (cm *capacityMonitor) check() {
	was := cm.read()
	r := cm.measure()
	now := time.Now()
	r.restingSince, r.lastShort = was.restingSince, was.lastShort
	if r.Short.any() {
		r.lastShort = now
		if !was.Resting {
			r.restingSince = now
		}
	}
	// A node counts as resting for a while after the shortage, so that leadership does not flap with each garbage collection.
	r.Resting = now.Sub(r.lastShort) < recoveryTime
	cm.last.Store(&r)
	cm.logChanges(r, now)
	if !cm.node.marker.InCluster() {
		return
	}
	replicasChanged := cm.withdrawReplicas(r)
	// The other nodes decide by this node's report whether they may withdraw, so they must hear of a change at once.
	if replicasChanged || r.Short != was.Short || r.Resting != was.Resting {
		cm.node.health.reports.probeSoon()
	}
}

// withdrawReplicas has each replica withdraw or come back as shouldWithdraw decides, and says whether any did.
func (cm *capacityMonitor) withdrawReplicas(r capacity) bool {
	n := cm.node
	var gone, back []string
	for _, id := range rpc.AllGroups {
		g := n.host.Replica(id)
		if g == nil || !r.Resting && !g.Withdrawn() {
			continue
		}
		switch away := cm.shouldWithdraw(id, g, r); {
		case away == g.Withdrawn():
		case away:
			g.Withdraw(true)
			gone = append(gone, id.String())
		default:
			g.Withdraw(false)
			back = append(back, id.String())
		}
	}
	if len(gone) > 0 {
		n.cfg.Logger.Warn("replicas take no entries until this node has room; the other nodes go on", "groups", listing.Names(gone))
	}
	if len(back) > 0 {
		n.cfg.Logger.Info("replicas take entries again", "groups", listing.Names(back))
	}
	return len(gone)+len(back) > 0
}

// shouldWithdraw decides for one replica. Two nodes may withdraw at once, each counting on the other. Both then see that the group
// lacks a majority, and come back.
func (cm *capacityMonitor) shouldWithdraw(id groupID, g *replica.Group, r capacity) bool {
	// The catalog's replica stays until nothing at all is left.
	keepsCatalog := id == metaGroup && (!r.Exhausted.any() || r.justBegan())
	if !r.Resting || keepsCatalog || cm.wouldShrink(id, g, r) {
		return false
	}
	others := cm.otherVoters(id, g)
	switch {
	// The shortage has just ended. Stay away a little longer only if the others can do without this replica.
	case !r.Short.any():
		return g.Withdrawn() && others.withCapacity >= others.majority
	case !others.selfVotes || others.withCapacity >= others.majority:
		return true
	}
	// No majority has capacity. Come back only if the group needs this replica to commit at all.
	return g.Withdrawn() && others.following >= others.majority
}

// wouldShrink says whether a replica's leader has much less in memory than it has. A replica that has withdrawn learns of no
// deletes, so a node that is full of data would otherwise never get memory back.
func (cm *capacityMonitor) wouldShrink(id groupID, g *replica.Group, r capacity) bool {
	leader := cm.node.health.reports.get(cm.node.LeaderOf(id))
	if r.Short.Disk || !leader.up {
		return false
	}
	// The log may add much before it removes anything. Only a snapshot, which replaces the data, needs no room.
	if r.Exhausted.Memory && leader.Replicas[id].FirstLog <= max(g.Stats().LastLog, g.Applied())+1 {
		return false
	}
	own := cm.held[id].Load()
	theirs := leader.Replicas[id].Held
	return theirs > 0 && theirs < own-own/8
}

// measureReplicas notes what wouldShrink compares. It waits for the writes of each shard, so it is done only when it is needed.
func (cm *capacityMonitor) measureReplicas() {
	needed := false
	for node := range cm.node.members() {
		needed = needed || cm.capacityOf(node).Short.Memory
	}
	for id := range metaGroup {
		var held int64
		if needed && cm.node.host.Replica(id) != nil {
			held = 1 + cm.node.host.ShardBytes(id) // 0 would say that an empty replica was not measured
		}
		cm.held[id].Store(held)
	}
}

// voterCount counts the voters of a group on other nodes.
type voterCount struct {
	majority     int // of all voters
	selfVotes    bool
	following    int    // they are up and take entries
	withCapacity int    // of those, the ones that are not short
	returning    int    // they have withdrawn and are no longer short, so they come back if they are needed
	short        string // the node of one that is short
}

// otherVoters counts the other voters of a group by their last reports. Those that are down or have stopped count only for the majority.
func (cm *capacityMonitor) otherVoters(id groupID, g *replica.Group) (c voterCount) {
	members, _, _ := g.Members()
	members = slices.DeleteFunc(members, func(m replica.Member) bool { return !m.Voter })
	c.majority = len(members)/2 + 1
	for _, m := range members {
		node := replica.NodeOf(m.ID)
		h := cm.node.health.reports.get(node)
		c.selfVotes = c.selfVotes || node == cm.node.id
		if !h.up || h.Replicas[id].ID != m.ID || h.Replicas[id].Problem != "" {
			continue
		}
		switch away, short := h.Replicas[id].Withdrawn, cm.capacityOf(node).Short.any(); {
		case short && away:
			c.short = node
		case short:
			c.short = node
			c.following = c.following + 1
		case away:
			c.returning++
		default:
			c.following = c.following + 1
			c.withCapacity = c.withCapacity + 1
		}
	}
	return c
}

// errHandingOver has a write wait for the next leader of its group.
var errHandingOver = fmt.Errorf("%w: it has no room, and hands the group over", replica.ErrNotLeader)

// CheckCapacity refuses commands for which no majority of a group that this node leads has capacity.
func (n *Member) CheckCapacity(id groupID, g *replica.Group, commands []replica.Proposal) error {
	cm := &n.capacity
	// Critical commands, such as deletes, always pass: they are how capacity comes back.
	if !slices.ContainsFunc(commands, func(p replica.Proposal) bool { return !p.Critical }) {
		return nil
	}
	own := shortage{Memory: cm.node.cfg.Memory.Full()}
	t := cm.node.cat.Placement()
	if t == nil { // the log guards the disk
		if own.Memory {
			return cm.node.host.MemoryFullError("the server")
		}
		return nil
	}
	own.Disk = cm.read().Short.Disk
	if own.any() {
		return cm.ownShortage(id, g, own)
	}
	return cm.othersShortage(t, id, g)
}

// CheckRoom returns an error if one of some groups refuses writes for want of disk or memory. It goes by the nodes' reports, so this
// node needs no replica of them.
func (n *Member) CheckRoom(groups []groupID) error {
	own := n.capacity.measure().Short
	t := n.cat.Placement()
	switch {
	case t != nil && n.marker.InCluster():
	case own.Memory:
		return admission.FullError("the server")
	case own.Disk:
		return errors.New("the disk of the server is almost full, so writes are refused")
	default:
		return nil
	}
	for _, id := range groups {
		if err := n.capacity.checkVoters(t, id, own); err != nil {
			return err
		}
	}
	return nil
}

// checkVoters returns the refusal of a voter that is short, if the others that are up are no majority.
func (cm *capacityMonitor) checkVoters(t *placement.Table, id groupID, own shortage) (refusal error) {
	voters, withCapacity := 0, 0
	for _, r := range t.Groups[id].Replicas {
		if r.Role != placement.Voter {
			continue
		}
		voters++
		short, up := own, true
		if r.Node != cm.node.id {
			short = cm.capacityOf(r.Node).Short
			up = cm.node.health.reports.get(r.Node).up
		}
		if short.any() {
			refusal = short.refusal(t.NameOf(r.Node))
		} else if up {
			withCapacity++
		}
	}
	if withCapacity > voters/2 {
		return nil
	}
	return refusal
}

// MemoryExhausted says whether some node has no memory left even for the smallest write.
func (n *Member) MemoryExhausted() bool {
	for node := range n.members() {
		if n.capacity.capacityOf(node).Exhausted.Memory {
			return true
		}
	}
	return n.cfg.Memory.Level().Exhausted
}

// ownShortage is the error of a leader that is short. If the others can go on without it, the write waits for one of them.
func (cm *capacityMonitor) ownShortage(id groupID, g *replica.Group, s shortage) error {
	if others := cm.otherVoters(id, g); others.withCapacity+others.returning >= others.majority {
		return errHandingOver
	}
	if s.Memory {
		return cm.node.host.MemoryFullError("the node " + cm.node.NameOf(cm.node.id))
	}
	return s.refusal(cm.node.NameOf(cm.node.id))
}

// othersShortage is the error of a leader that has capacity while too many of its followers have none, or nil.
func (cm *capacityMonitor) othersShortage(t *placement.Table, id groupID, g *replica.Group) error {
	isOtherShort := func(r placement.Replica) bool { return r.Node != cm.node.id && cm.capacityOf(r.Node).Short.any() }
	if !slices.ContainsFunc(t.Groups[id].Replicas, isOtherShort) {
		return nil
	}
	if others := cm.otherVoters(id, g); others.short != "" && 1+others.withCapacity+others.returning < others.majority {
		return cm.capacityOf(others.short).Short.refusal(t.NameOf(others.short))
	}
	return nil
}

// AsShortage returns what a leader says if its log has refused a command for want of disk, and else err.
func (n *Member) AsShortage(id groupID, g *replica.Group, err error) error {
	if !errors.Is(err, replica.ErrDiskFull) || !n.marker.InCluster() {
		return err
	}
	return n.capacity.ownShortage(id, g, shortage{Disk: true})
}

func (s shortage) refusal(node string) error {
	if s.Memory {
		return admission.FullError("the node " + node)
	}
	return diag.New(diag.Unavailable, diag.Span{}, "the disk of the node %s is almost full, and too few other nodes are up and have room, so writes are refused", node).
		WithHint("reads and deletes still work; free some space there; `muster admin status` shows all nodes").Because(diag.DiskFull)
}

// exhaustedError is the answer of a node that does not even follow the catalog.
func (cm *capacityMonitor) exhaustedError() error {
	what := "disk"
	if cm.read().Exhausted.Memory {
		what = "memory"
	}
	return diag.New(diag.Unavailable, diag.Span{}, "the %s of the node %s is full, so it does not follow the catalog", what, cm.node.NameOf(cm.node.id)).
		WithHint("ask another node; this one comes back by itself when it has room").Because(diag.NoLeader)
}
