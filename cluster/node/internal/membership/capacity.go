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

// A node that is short of disk or memory gives up leading (handover.go), and its replicas of data groups withdraw where the other voters
// are a majority with room. It keeps following the catalog, which takes little, so it still answers clients from the other nodes.
// Where there is no such majority, its replicas stay, so that reads and deletes go on, and the leader refuses other writes.

const (
	measureEvery = 100 * time.Millisecond
	// shortFor is how long a shortage lasts before the node gives up leading: memory may be garbage that is being collected.
	shortFor = 500 * time.Millisecond
	// calmFor is how long a node must have had room before it takes entries and leads again.
	calmFor = 2 * time.Second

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

// room is what a node has left, as it reports it.
type room struct {
	Low       shortage // a warning is due
	Short     shortage // it stores no more
	Exhausted shortage // not even of the catalog
	Resting   bool     // it is short, or was a moment ago

	DiskFree, DiskLimit     int64 // bytes; zero without a disk
	MemoryUsed, MemoryLimit int64 // bytes; zero without a limit

	restingSince, lastShort time.Time
}

// justBegan says whether the shortage has lasted less than shortFor.
func (r room) justBegan() bool { return r.lastShort.Sub(r.restingSince) < shortFor }

// roomKeeper is the part of a Member that measures its disk and memory, and withdraws replicas when either is short.
type roomKeeper struct {
	node *Member

	loggedDisk, loggedMemory loggedLevel // only watchRoom uses them

	last atomic.Pointer[room]
	held [placement.Groups]atomic.Int64 // bytes of each replica, while some node is short of memory; else 0
}

func (rk *roomKeeper) read() room { return *cmp.Or(rk.last.Load(), &room{}) }

// roomOf returns the room of a node, which may be this one. The release before says only what it is short of.
func (rk *roomKeeper) roomOf(node string) room {
	switch h := rk.node.health.reports.get(node); {
	case node == rk.node.id:
		return rk.read()
	case !h.up:
		return room{}
	case !h.Copes:
		return room{Low: h.Short, Short: h.Short, Resting: h.Short.any()}
	default:
		return h.Room
	}
}

func (rk *roomKeeper) measureRoom() (r room) {
	n := rk.node
	if n.cfg.Disk != nil {
		free, limit := n.cfg.Disk.Space()
		r.DiskFree, r.DiskLimit = int64(min(free, 1<<62)), int64(limit)
		r.Short.Disk, r.Exhausted.Disk = r.DiskFree < r.DiskLimit+diskMargin, r.DiskFree < min(exhaustedDisk, r.DiskLimit)
		r.Low.Disk = r.Short.Disk || r.DiskFree < lowDiskFactor*r.DiskLimit
	}
	m := n.cfg.Memory.Level()
	r.MemoryUsed, r.MemoryLimit, r.Low.Memory, r.Short.Memory, r.Exhausted.Memory = m.Used, m.Limit, m.Low, m.Full, m.Exhausted
	return r
}

// watchRoom measures, logs what has changed, and has the replicas of a member withdraw or come back.
func (rk *roomKeeper) watchRoom() {
	was, r, now := rk.read(), rk.measureRoom(), time.Now()
	r.restingSince, r.lastShort = was.restingSince, was.lastShort
	if r.Short.any() {
		if r.lastShort = now; !was.Resting {
			r.restingSince = now
		}
	}
	r.Resting = now.Sub(r.lastShort) < calmFor
	rk.last.Store(&r)
	rk.logRoom(r, now)
	if rk.node.marker.InCluster() && (rk.withdrawReplicas(r) || r.Short != was.Short || r.Resting != was.Resting) {
		rk.node.health.reports.hurry()
	}
}

// withdrawReplicas says whether a replica has withdrawn or come back.
func (rk *roomKeeper) withdrawReplicas(r room) bool {
	n := rk.node
	var gone, back []string
	for _, id := range rpc.AllGroups {
		g := n.host.Replica(id)
		if g == nil || !r.Resting && !g.Withdrawn() {
			continue
		}
		switch away := rk.shouldWithdraw(id, g, r); {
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
func (rk *roomKeeper) shouldWithdraw(id groupID, g *replica.Group, r room) bool {
	if !r.Resting || id == metaGroup && (!r.Exhausted.any() || r.justBegan()) || rk.wouldShrink(id, r) {
		return false
	}
	others := rk.otherVoters(id, g)
	switch {
	case !r.Short.any():
		return g.Withdrawn() && others.roomy >= others.majority
	case !others.selfVotes || others.roomy >= others.majority:
		return true
	}
	return g.Withdrawn() && others.following >= others.majority
}

// wouldShrink says whether a replica's leader has much less in memory than it has. A replica that has withdrawn learns of no
// deletes, so a node that is full of data would else never have room again.
func (rk *roomKeeper) wouldShrink(id groupID, r room) bool {
	leader := rk.node.health.reports.get(rk.node.LeaderOf(id))
	if r.Short.Disk || r.Exhausted.Memory || !leader.up {
		return false
	}
	own, theirs := rk.held[id].Load(), leader.Replicas[id].Held
	return theirs > 0 && theirs < own-own/8
}

// measureReplicas notes what wouldShrink compares. It waits for the writes of each shard, so it is done only when it is needed.
func (rk *roomKeeper) measureReplicas() {
	needed := false
	for node := range rk.node.members() {
		needed = needed || rk.roomOf(node).Short.Memory
	}
	for id := range metaGroup {
		var held int64
		if needed && rk.node.host.Replica(id) != nil {
			held = 1 + rk.node.host.ShardBytes(id) // 0 would say that an empty replica was not measured
		}
		rk.held[id].Store(held)
	}
}

// voterCount counts the voters of a group on other nodes.
type voterCount struct {
	majority  int // of all voters
	selfVotes bool
	following int    // they are up and take entries
	roomy     int    // of those, the ones that are not short
	returning int    // they have withdrawn and are no longer short, so they come back if they are needed
	short     string // the node of one that is short
}

func (rk *roomKeeper) otherVoters(id groupID, g *replica.Group) (c voterCount) {
	members, _, _ := g.Members()
	members = slices.DeleteFunc(members, func(m replica.Member) bool { return !m.Voter })
	c.majority = len(members)/2 + 1
	for _, m := range members {
		node := replica.NodeOf(m.ID)
		h := rk.node.health.reports.get(node)
		c.selfVotes = c.selfVotes || node == rk.node.id
		if !h.up || h.Replicas[id].ID != m.ID || h.Replicas[id].Problem != "" {
			continue
		}
		switch away, short := h.Replicas[id].Withdrawn, rk.roomOf(node).Short.any(); {
		case short && away:
			c.short = node
		case short:
			c.short, c.following = node, c.following+1
		case away:
			c.returning++
		default:
			c.following, c.roomy = c.following+1, c.roomy+1
		}
	}
	return c
}

// errYielding has a write wait for the next leader of its group.
var errYielding = fmt.Errorf("%w: it has no room, and hands the group over", replica.ErrNotLeader)

// CheckCapacity refuses commands for which no majority of a group that this node leads has room.
func (n *Member) CheckCapacity(id groupID, g *replica.Group, commands []replica.Proposal) error {
	rk := &n.room
	if !slices.ContainsFunc(commands, func(p replica.Proposal) bool { return !p.Critical }) {
		return nil
	}
	own, t := shortage{Memory: rk.node.cfg.Memory.Full()}, rk.node.cat.Placement()
	if t == nil { // the log guards the disk
		if own.Memory {
			return rk.node.host.MemoryFullError("the server")
		}
		return nil
	}
	own.Disk = rk.read().Short.Disk
	if own.any() {
		return rk.ownShortage(id, g, own)
	}
	return rk.othersShortage(t, id, g)
}

// ownShortage is the error of a leader without room.
func (rk *roomKeeper) ownShortage(id groupID, g *replica.Group, s shortage) error {
	if others := rk.otherVoters(id, g); others.roomy+others.returning >= others.majority {
		return errYielding
	}
	if s.Memory {
		return rk.node.host.MemoryFullError("the node " + rk.node.NameOf(rk.node.id))
	}
	return s.refusal(rk.node.NameOf(rk.node.id))
}

// othersShortage is the error of a leader with room, or nil.
func (rk *roomKeeper) othersShortage(t *placement.Table, id groupID, g *replica.Group) error {
	someShort := false
	for _, r := range t.Groups[id].Replicas {
		s := rk.roomOf(r.Node).Short
		if r.Node == rk.node.id || !s.any() {
			continue
		}
		if someShort = true; !rk.node.health.reports.get(r.Node).Copes && r.Role != placement.Leaving { // the release before takes whatever is committed
			return s.refusal(t.NameOf(r.Node))
		}
	}
	if !someShort {
		return nil
	}
	if others := rk.otherVoters(id, g); others.short != "" && 1+others.roomy+others.returning < others.majority {
		return rk.roomOf(others.short).Short.refusal(t.NameOf(others.short))
	}
	return nil
}

// AsShortage returns what a leader says if its log has refused a command for want of disk, and else err.
func (n *Member) AsShortage(id groupID, g *replica.Group, err error) error {
	if !errors.Is(err, replica.ErrDiskFull) || !n.marker.InCluster() {
		return err
	}
	return n.room.ownShortage(id, g, shortage{Disk: true})
}

func (s shortage) refusal(node string) error {
	if s.Memory {
		return admission.FullError("the node " + node)
	}
	return diag.New(diag.Unavailable, diag.Span{}, "the disk of the node %s is almost full, and too few other nodes are up and have room, so writes are refused", node).
		WithHint("reads and deletes still work; free some space there; `muster admin status` shows all nodes").Because(diag.DiskFull)
}

// exhaustedError is the answer of a node that does not even follow the catalog.
func (rk *roomKeeper) exhaustedError() error {
	what := "disk"
	if rk.read().Exhausted.Memory {
		what = "memory"
	}
	return diag.New(diag.Unavailable, diag.Span{}, "the %s of the node %s is full, so it does not follow the catalog", what, rk.node.NameOf(rk.node.id)).
		WithHint("ask another node; this one comes back by itself when it has room").Because(diag.NoLeader)
}
