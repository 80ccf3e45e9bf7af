// Package replica runs one Raft group on this node. It turns proposals into a replicated, durable log of commands, applies the
// committed ones to a state machine, and recovers that state machine after a stop, a crash or damage on disk.
//
// It is the only importer of hashicorp/raft and raft-wal. It does not know what a command means, which groups exist, where their
// replicas belong, or who may write to them.
//
// The words are those of the Raft paper, and these:
//
//   - An image is a snapshot on disk: a manifest, a state file, and a file for each part, such as a shard.
//   - A mark is a command that the group writes for itself, such as the no-op that begins a leader's term.
//   - A stamp is the time that the leader gives to a command.
//   - A producer is a client session with serial numbers (section 8 of the paper), by which a retried command takes effect once.
//
// # Invariants
//
//  1. A proposal is acknowledged only after a majority of the voters has synced its entry, and the leader has applied it.
//  2. Applying is a function of the state and the entry alone. Time is the entry's stamp. The table of producers changes only
//     through the log and is part of every image. What else must be equal on all replicas is a [Behaviour] of the cluster's
//     version, which changes at one log index.
//  3. No committed entry is passed over. A replica halts at a command or version that it does not know, and at a panic of the
//     state machine, because its state would else differ from its peers'. Only an operator may skip an entry, with [SkipEntry].
//  4. At every moment a durable image and the log after it hold the whole state. So an image is synced before older ones are
//     removed, and these are removed before the log is compacted.
//  5. After a write to the log has failed or hung, nothing more is stored or acknowledged: a later sync could succeed although
//     the kernel has dropped the earlier bytes.
//  6. A replica that may have forgotten a vote or an acknowledged entry takes no part under its old id. One that has stopped,
//     see [Group.Err], is silent to its peers, and is replaced under a new id.
//
// # The steps of a proposal
//
//  1. The disk guard refuses it if the volume is nearly full, unless it is critical, as deletes are. [Group.ProposeAsync] then
//     waits until the proposals in flight are within their limits, so that no later step blocks on a queue.
//  2. One critical section stamps it and hands it to raft, so that stamps are in log order. With several voters, small entries
//     wait for those in flight, and then share a sync (dispatch.go).
//  3. The log store appends it with a checksum and syncs. The followers do the same, and it is committed once a majority of the
//     voters has it.
//  4. The apply goroutine looks up its producer. Unless it is a duplicate, the state machine applies it (fsm.go).
//  5. Futures are completed in log order.
//
// An error of Propose is about the log: either nothing happened, or it is [ErrOutcomeUnknown] and the command may still take
// effect. A caller with a producer may then send it again. A refusal of the state machine is no such error, but Result.Err.
//
// # Snapshots and log compaction
//
// An image is written from a pin while writes go on: when replaying the log would take too long, when the log is large, or
// when the group is quiet (policy.go). It exists once its manifest does. Two are kept, with the log from the older one on, so a
// damaged image loses nothing. [Group.CutLog] gives up that reserve to get erased data off the disks of all members (purge.go).
// Images share the files of unchanged parts, which then have two copies (part_files.go). A follower that needs compacted entries
// receives an image, without the parts that it has (install.go).
//
// # The steps of recovery
//
//  1. The newest image that is whole is restored (recover.go).
//  2. The last log segment is checked, and a torn write at its end is cleared (tail.go).
//  3. The entries after the image are verified. Those known to be committed are applied, which on the only voter is all.
//  4. The index reached is compared with Config.Reached, which is stored outside the group's directory. If image and log end
//     earlier, the start is refused, unless Config.Recover accepts the loss, which a member of a cluster may not (salvage.go).
//  5. Only then raft is started, at the index that the state machine has reached.
//
// # Leadership and reads
//
// [Open] does not wait for a leader. A proposal does on the only voter, and else fails at once on a follower. Work that belongs
// to the leader runs for one term, from when the term's first mark is applied (lead.go). A linearizable read calls
// [Group.ReadIndex] first, on any replica (read.go).
//
// # Membership
//
// The replicas of a node share one [Peers]. A new one opens with Config.Join, and the leader adds it as a learner and promotes
// it (members.go). Replicas whose state machine is a [Hasher] are compared, and one in the minority halts (hashes.go).
//
// Raft reaches network, log and images only through transport.go, receive.go, raftlog.go and install.go. The guards against its
// known faults are there, each with its reason.
//
// The directory, the image and the log records are described byte by byte in docs/contributing/format-log.md. The scripts in
// testdata show producers and versions at work.
package replica
