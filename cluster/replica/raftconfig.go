package replica

import (
	"time"

	"github.com/hashicorp/raft"
)

// loneVoterTimeout is Limits.Heartbeat without peers.
const loneVoterTimeout = 50 * time.Millisecond

// maxAppendEntries bounds a batch of the log by number: with entries of at
// most 1 MiB that is 32 MiB.
const maxAppendEntries = 32

// firstTerm is that of a new group, before anybody has led it.
const firstTerm = 1

var keyCurrentTerm = []byte("CurrentTerm")

func raftConfig(cfg Config) *raft.Config {
	c := raft.DefaultConfig()
	c.LocalID = raft.ServerID(cfg.NodeID)
	c.Logger = raftLogger(cfg.Logger)
	c.HeartbeatTimeout = cfg.Limits.Heartbeat
	c.ElectionTimeout = cfg.Limits.Heartbeat
	c.LeaderLeaseTimeout = cfg.Limits.Heartbeat // no read depends on it
	c.CommitTimeout = cfg.Limits.Heartbeat      // heartbeats carry the commit index, and readers fetch it
	c.MaxAppendEntries = maxAppendEntries
	// The queue in front of the main loop makes entries share an fsync. Its
	// known flaw, an enqueue timeout that does not hold, does not concern us:
	// the proposer lets no more through than the queue takes.
	c.BatchApplyCh = true
	c.ShutdownOnRemove = false
	c.NoLegacyTelemetry = true
	c.NoSnapshotRestoreOnStart = true
	// Snapshots and log compaction are triggered here, by bytes and time, see policy.go.
	c.SnapshotThreshold = 1 << 62
	c.SnapshotInterval = 24 * time.Hour
	c.TrailingLogs = 1 << 62
	return c
}

// appendLoneVoter begins a term with a configuration that has this replica as its only member.
func appendLoneVoter(cfg Config, log *logStore, index, term uint64) (*raft.Log, error) {
	// The term is stored before the entry: a log must never hold an entry of a term beyond currentTerm.
	if err := log.SetUint64(keyCurrentTerm, term); err != nil {
		return nil, err
	}
	conf := raft.Configuration{Servers: []raft.Server{{
		Suffrage: raft.Voter, ID: raft.ServerID(cfg.NodeID), Address: raft.ServerAddress(cfg.NodeID),
	}}}
	entry := &raft.Log{Index: index, Term: term, Type: raft.LogConfiguration, Data: raft.EncodeConfiguration(conf)}
	return entry, log.StoreLog(entry)
}
