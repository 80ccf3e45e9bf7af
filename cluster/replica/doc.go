// Package replica runs one raft group on this node: it turns proposals into an
// ordered, durable log of commands, applies them to a state machine, and brings
// that state machine back after a stop, a crash or damage on disk.
//
// It owns the log store (raft-wal behind guards), the snapshot store (a format
// of its own), the proposer with its limits, the table of producers that makes
// batches take effect once, the messages between replicas, and the rules of restart. It is the only importer of
// hashicorp/raft and raft-wal. It does not own what a command means, which
// groups exist, where their replicas belong, or who may write to them.
//
// # The way of a command
//
//  1. [Group.ProposeAsync] waits for room among the proposals in flight. The disk guard refuses it if the volume is nearly
//     full, unless it is critical, as deletes are.
//  2. One critical section stamps it and hands it to raft, so that stamps are in the order of the log. With several voters small
//     entries wait for those in flight, and then share a sync (dispatch.go).
//  3. The log store writes it with a checksum and waits for the disk. After a write that failed it stores nothing more.
//     The followers do the same, and it is committed once a majority of the voters has it.
//  4. The apply goroutine asks the table of producers whether the command has taken effect before, and else hands it to
//     the state machine (fsm.go).
//  5. Futures are settled in the order of the log.
//
// An error of Propose is about the log: either nothing happened, or it is [ErrOutcomeUnknown] and the command may still take
// effect. A caller with a producer may then send it again. A refusal of the state machine is no such error, but Result.Err.
//
// # What replicas must do alike
//
// Applying depends on the state and the entry alone. Time is the entry's stamp, and the table of producers changes only through
// the log and is part of every image. What else must be equal is a [Behaviour] of the cluster's version, which a group takes
// over at one place of its log. A group stops at a command or version that it does not know, and at a panic of the state
// machine: to skip the entry would leave it with another state than its peers. Only an operator may, with [SkipEntry].
// Replicas whose state machine is a [Hasher] are compared, and one in the minority stops (hashes.go).
//
// # Images
//
// An image is written from a pin while writes go on: when replaying the log would take too long, when the log is large, or
// when the group is quiet (policy.go). It exists once its manifest does. Two are kept, with the log from the older one on, so a
// damaged image loses nothing. [Group.CutLog] gives up that reserve to get erased data off the disks of all members (purge.go).
// A follower that needs entries which are gone receives an image (install.go).
//
// # Leading and reading
//
// [Open] does not wait for a leader. A proposal does on a lone voter, and else fails at once where it is not the leader's. Work
// that belongs to the leader runs for one term (lead.go). A reader calls [Group.ReadIndex] first, on any replica (read.go).
//
// # Several members
//
// The replicas of a node share one [Peers]. A new one opens with Config.Join, and the leader adds it as a learner and promotes
// it (members.go). A replica that has stopped, see [Group.Err], is silent to its peers. It is replaced under a new id, for it
// must not vote without what it has acknowledged.
//
// Raft reaches network, log and images only through transport.go, receive.go, raftlog.go and install.go. The guards against its
// known faults are there, each with its reason.
//
// # A start
//
// The newest whole image is restored, and the log after it is verified entry by entry. What is known to be committed is
// applied, which on a lone voter is all. Only then is raft started, at the index the state machine has reached.
//
// How far the group had come is known from outside its directory (Config.Reached). If image and log do not reach that far,
// the start is refused, unless Config.Recover accepts the loss, which a member of a cluster may not (salvage.go).
//
// The directory, the image and the log records are described byte by byte in
// docs/contributing/format-log.md.
//
// The scripts in testdata show producers and versions at work.
package replica
