package replica

import (
	"context"
	"errors"
	"fmt"
	"io"
	"iter"
	"log/slog"
	"time"

	"github.com/hashicorp/raft-wal/fs"
	"github.com/hashicorp/raft-wal/types"

	"github.com/musterdb/muster/cluster/internal/sharedpart"
	"github.com/musterdb/muster/cluster/internal/telemetry"
	"github.com/musterdb/muster/cluster/replica/command"
)

// ExitFatal is the exit code of a process whose Config.Fatal was called:
// temporary failure, start again (EX_TEMPFAIL).
const ExitFatal = 75

// StateMachine is what a group drives. Apply, Snapshot and Restore are called
// one at a time, in log order; Restore also while the state is read, when the
// leader sends an image. All three must be pure functions of state and arguments.
type StateMachine interface {
	// Apply performs one command. A result that is an error is a refusal: it
	// must have changed nothing, and it is returned to the proposer as
	// Result.Err. A panic stops the group; with an error that wraps
	// command.ErrVersion, because a newer program wrote the command. The
	// payload may not be kept.
	Apply(index uint64, cmd *command.Command) (result any)
	// Snapshot pins the present state in O(1). It is called between two
	// commands; the image is written out while later commands are applied.
	Snapshot() (Image, error)
	// Restore replaces the state by an image's bytes. It must build aside and
	// swap at the end, so that an error (damage found half way) leaves nothing of
	// the image, and it must read r to its end: the last bytes are handed out only
	// after the whole image has been verified. A running group stops after an error.
	Restore(r io.Reader) error
}

// Together is what a StateMachine may be besides: one that performs some commands faster together than one by one.
type Together interface {
	// ApplyTogether performs commands of one log entry, which have the same stamp, with the effect and the results of
	// Apply for each in turn; none of them is refused. It returns nil if it has not: each is applied by itself then. Which
	// it does is a function of state and arguments too.
	ApplyTogether(index uint64, cmds []command.Command) (results []any)
}

// Owners is what a StateMachine may be besides: one whose commands belong to tenants. Under Behaviour.Shares the producers of one never
// push out those of another.
type Owners interface {
	// OwnerOf returns whose a command is that has just taken effect, and whether that owner is gone for good.
	OwnerOf(cmd *command.Command) (owner uint32, gone bool)
}

// Prefetcher is what a StateMachine may be besides: one that replays the log faster if it knows what comes.
type Prefetcher interface {
	// Prefetch is shown the next commands of a replay, marks and those that will not take effect included. It may only fill caches.
	Prefetch(cmds iter.Seq[*command.Command])
}

// Image is a pinned state. WriteTo is called at most once, from another
// goroutine than Apply; Release exactly once, also when WriteTo was not called.
type Image interface {
	WriteTo(w io.Writer) (int64, error)
	Release()
}

// Config describes a group. Name and StateMachine are required.
type Config struct {
	// Dir is the group's own directory, created if missing. Empty means
	// ephemeral: log and images live in memory, on the same code path.
	Dir string
	// Name names the group in errors, logs and images: "m", "d00" …
	Name string
	// NodeID is the id of this replica, "<node>" or "<node>/<n>"; default "local". A replica that is made anew needs a new one.
	// Without Peers, a group that has one member keeps its name for it.
	NodeID string
	// Peers connects the replica with the others of its group. Nil means that there are none.
	Peers *Peers
	// Abstains, if not nil, says whether the replica may have lost entries that it acknowledged. It then is neither voter nor candidate,
	// where the other voters can elect a leader without it.
	Abstains func() bool
	// Forgetful, if not nil, is told when this replica leads and another one has fewer entries than it has acknowledged.
	Forgetful func(replica string, acknowledged, has uint64)
	// Join has a replica with an empty directory wait for a leader instead of beginning a group.
	Join bool
	// Alone makes this replica the only member, whatever the log says, and takes all of the log for committed. The former
	// members must never run again. It goes before Join.
	Alone        bool
	StateMachine StateMachine
	Logger       *slog.Logger
	// Clock reads the leader's clock, in milliseconds since 1970 UTC. It is
	// called once per proposal and never during Apply.
	Clock func() int64
	// ClockSetBack is told when the newest stamp was so far ahead of Clock that the group's clock was set back, ms. It must
	// not block.
	ClockSetBack func(from, to int64)
	// Reached is a log index that the group is known to have had, 0 if nothing is known. A start that does not come so far
	// is refused.
	Reached uint64
	// Recover starts with what can be read where something is missing; Lost is told what that is, if it is not nil. With
	// Peers it needs Alone: a member must not forget what it has acknowledged.
	Recover bool
	Lost    func(what string)
	// Siblings, if not nil, are the groups of the node, which store their shared parts together.
	Siblings *sharedpart.Groups
	// Disk guards the volume Dir lies on; groups of one data directory share
	// it. Nil means no guard.
	Disk *DiskGuard
	// Fatal is called at most once, from a goroutine of its own, when the log
	// can no longer be trusted to store (error or stall). The group refuses
	// everything from then on; a server exits with ExitFatal.
	Fatal func(error)
	// Lead does the work that belongs to the group's leader. It is called, on a goroutine of its own, each time that this node has
	// come to lead, and must return soon after ctx ends, which is when it no longer leads. Nil is nothing to do.
	Lead func(ctx context.Context)
	// SnapshotGate is shared by the groups of a node so that one image is
	// written at a time: a channel of capacity 1. Nil means no sharing.
	SnapshotGate chan struct{}
	// ReceiveGate is shared likewise, and its capacity is how many images are received at a time. Nil means no sharing.
	ReceiveGate chan struct{}
	// Loading says whether a load needs the node's cores and disk. Limits.ReplayBudget is longer meanwhile. Nil is never.
	Loading func() bool
	// Syncs counts how long each write to the log takes, and Commits how long each proposal takes until it is applied. Both may be nil.
	Syncs, Commits *telemetry.Histogram
	Limits         Limits
	// Behaviours are those of the cluster's versions, from 1 on; default are all that this program knows.
	Behaviours []Behaviour
	// MinVersion is the oldest version of the cluster under which the group takes proposals. A new leader raises an older group to it
	// before it Leads, so all nodes must know that version.
	MinVersion uint64
	// BeforeMinVersion is committed just before that raise, for a state machine with a version of its own. It may be applied twice.
	BeforeMinVersion []Proposal

	vfs  types.VFS       // file operations of the log; tests inject faults
	meta types.MetaStore // segment list of the log; tests inject faults

	wrapImages func(imageFS) imageFS // of a group on disk; tests inject faults

	skipTailRepair bool // the log is opened without being checked first
}

// Limits are the numbers of a group. Zero fields take the default.
type Limits struct {
	Outstanding      int           // proposals in flight; default 32, at most 64
	OutstandingBytes int64         // their encoded bytes; default 8 MiB
	BufferBytes      int           // of entries that are cached, sent in one message, or read ahead; default and at most 2 MiB
	StallTimeout     time.Duration // one log write may take this long; default 10 s
	StartTimeout     time.Duration // for which a proposal waits for the first leader; default 30 s
	// Heartbeat is the silence after which a follower begins an election and a leader steps down; default 1 s with peers.
	Heartbeat time.Duration
	// HashInterval is the least time between two comparisons of the replicas' whole states; default 45 s.
	HashInterval time.Duration

	SegmentSize      int   // bytes of a log segment; default 4 MiB
	LargeSegmentSize int   // the same when the data is large; default 16 MiB
	LargeDataSize    int64 // image bytes from which the data is large; default 1 GB
	LargeShardSize   int64 // bytes of memory from which a data group stores a shard in several parts; default 4 MiB

	SnapshotRate     int64         // bytes a second of a background image; default 100 MiB
	ReplayBudget     time.Duration // estimated replay time that starts an image; default 3 s
	MaxLogBytes      int64         // log bytes since the last image that start one; default 512 MiB
	QuietAfter       time.Duration // an image is written after this long without writes …; default 15 s
	QuietReplay      time.Duration // … if replay would take at least this; default 500 ms
	SnapshotInterval time.Duration // between two quiet images; default 60 s
}

func (l Limits) withDefaults() Limits {
	orDefault(&l.Outstanding, 32)
	l.Outstanding = min(l.Outstanding, 64)
	orDefault(&l.OutstandingBytes, 8<<20)
	orDefault(&l.BufferBytes, 2<<20)
	l.BufferBytes = min(l.BufferBytes, 2<<20)
	orDefault(&l.StallTimeout, 10*time.Second)
	orDefault(&l.StartTimeout, 30*time.Second)
	orDefault(&l.Heartbeat, time.Second)
	orDefault(&l.HashInterval, 45*time.Second)
	orDefault(&l.SegmentSize, 4<<20)
	orDefault(&l.LargeSegmentSize, 16<<20)
	orDefault(&l.LargeDataSize, 1<<30)
	orDefault(&l.SnapshotRate, 100<<20)
	orDefault(&l.ReplayBudget, 3*time.Second)
	orDefault(&l.MaxLogBytes, 512<<20)
	orDefault(&l.QuietAfter, 15*time.Second)
	orDefault(&l.QuietReplay, 500*time.Millisecond)
	orDefault(&l.SnapshotInterval, time.Minute)
	return l
}

func orDefault[T int | int64 | time.Duration](v *T, def T) {
	if *v <= 0 {
		*v = def
	}
}

func (c Config) withDefaults() (Config, error) {
	if c.Name == "" || len(c.Name) > maxNameLen {
		return c, fmt.Errorf("replica: Config.Name must have 1 to %d bytes, has %d", maxNameLen, len(c.Name))
	}
	if c.StateMachine == nil {
		return c, errors.New("replica: Config.StateMachine is missing")
	}
	if c.NodeID == "" {
		c.NodeID = "local"
	}
	if c.Logger == nil {
		c.Logger = slog.New(slog.DiscardHandler)
	}
	c.Logger = c.Logger.With("group", c.Name)
	if c.Clock == nil {
		c.Clock = func() int64 { return time.Now().UnixMilli() }
	}
	if c.SnapshotGate == nil {
		c.SnapshotGate = make(chan struct{}, 1)
	}
	if c.ReceiveGate == nil {
		c.ReceiveGate = make(chan struct{}, 1)
	}
	if c.Behaviours == nil {
		c.Behaviours = behaviours
	}
	if c.vfs == nil {
		c.vfs = logFS{fs.New()}
	}
	if c.Peers == nil {
		c.Limits.Heartbeat = loneVoterTimeout
	}
	c.Recover = c.Recover && !c.answersToPeers()
	c.Limits = c.Limits.withDefaults()
	return c, nil
}

// answersToPeers says whether others may rely on the votes that the replica gave and the entries that it acknowledged.
func (c Config) answersToPeers() bool { return c.Peers != nil && !c.Alone }
