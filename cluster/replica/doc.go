// Package replica runs one raft group on this node: it turns proposals into an
// ordered, durable log of commands, applies them to a state machine, and brings
// that state machine back after a stop, a crash or damage on disk.
//
// It owns the log store (raft-wal behind guards), the snapshot store (a format
// of its own), the proposer with its limits, the table of producers that makes
// batches take effect once, and the rules of restart. It is the only importer of
// hashicorp/raft and raft-wal. It does not own what a command means, which
// groups exist, or who may write to them.
//
// # The way of a command
//
//  1. [Group.ProposeAsync] waits for room among the proposals in flight. The disk guard refuses it if the volume is nearly
//     full, unless it is critical, as deletes are.
//  2. One critical section stamps it and hands it to raft, so that stamps are in the order of the log.
//  3. The log store writes it with a checksum and waits for the disk. After a write that failed it stores nothing more.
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
// machine: to skip the entry would leave it with another state than its peers.
//
// # Images
//
// An image is written from a pin while writes go on: when replaying the log would take too long, when the log is large, or
// when the group is quiet (policy.go). It exists once its manifest does. Two are kept, with the log from the older one on, so a
// damaged image loses nothing. [Group.CutLog] gives up that reserve to get erased data off the disk.
//
// # Leading and reading
//
// [Open] does not wait for a leader; a proposal does. Work that belongs to the leader runs for one term (lead.go). A reader
// calls [Group.ReadIndex] first. Groups have one voter: transport.go talks to nobody, and ReadIndex asks no peer.
//
// # A start
//
// The newest whole image is restored, the log after it is
// replayed and verified entry by entry, and only then is raft started, at the
// index the state machine has reached. Raft therefore never reads a damaged
// entry: every read it would do has been done before under verification.
//
// How far the group had come is known from outside its directory (Config.Reached). If image and log do not reach that far,
// the start is refused, unless Config.Recover accepts the loss (salvage.go).
//
// The directory, the image and the log records are described byte by byte in
// docs/reference/format-log.md.
//
// The scripts in testdata show producers and versions at work.
package replica
