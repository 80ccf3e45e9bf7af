package replica

import (
	"context"

	"github.com/hashicorp/raft"
)

// Raft bounds the entries that it holds by their number alone. While a follower catches up on a load, they would take hundreds of
// megabytes on both sides. This file bounds their bytes.

// deferData takes the data from a large entry that is applied. Raft reads such an entry only to compare its term or to send it.
func (l *raftLog) deferData(entry *raft.Log) {
	if entry.Type == raft.LogCommand && len(entry.Data) > l.g.cfg.Limits.BufferBytes/maxAppendEntries && entry.Index <= l.g.Applied() {
		entry.Data = nil
	}
}

// nextMessage returns the first entries of a request, up to the one that reaches Limits.BufferBytes. It fails if the log has lost one
// meanwhile, which raft then finds out.
func (l *raftLog) nextMessage(logs []*raft.Log) ([]sentEntry, error) {
	entries := make([]sentEntry, 0, len(logs))
	size := 0
	for _, log := range logs {
		// No command is empty. A deferred one is committed, so no other entry can have got its index.
		if log.Type == raft.LogCommand && log.Data == nil {
			index := log.Index
			log = new(raft.Log)
			if err := l.logStore.GetLog(index, log); err != nil {
				return nil, err
			}
		}
		entries = append(entries, sentEntry{log.Term, uint8(log.Type), log.Data})
		size += len(log.Data)
		if size >= l.g.cfg.Limits.BufferBytes {
			break
		}
	}
	return entries, nil
}

// awaitApplying holds a full message of committed entries back until the earlier ones are applied. They have their majority. The wait
// is bounded, so that a slow command does not make the follower look dead.
func (t *transport) awaitApplying(ctx context.Context, q appendRequest) {
	size := 0
	for _, e := range q.Entries {
		size += len(e.Data)
	}
	limits := t.g.cfg.Limits
	if size >= limits.BufferBytes && q.Commit > q.Prev+uint64(len(q.Entries)) {
		poll(ctx, limits.Heartbeat/2, func() bool { return t.g.Applied() >= t.g.raft.AppliedIndex() })
	}
}
