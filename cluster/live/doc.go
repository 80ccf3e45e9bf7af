// Package live keeps the live segments of a shard as a part of its Raft group's state machine. A [Shard] wraps an engine.Shard. It
// connects a tracker (engine/incremental), which derives transitions, to a feed (cluster/live/feed), which stores them, and it holds the
// ledger of the triggers' guards (cluster/live/guard). It does not decide when a command is proposed; cluster/node does.
//
// A transition is one contact entering or leaving one live segment. Every command of the log takes the same steps (Shard.step):
//
//  1. Advance the tracker's clock to the command's stamp. This records the transitions that time alone causes.
//  2. Do the command's work. The tracker observes the writes, and records their transitions, or holds them back while an operation
//     such as a load is open.
//  3. Publish: flush the feed, and update what other goroutines read without the lock.
//
// A change of segments takes these: the leader builds new [Definitions] from the catalog ([Cache.Draft]), and proposes their difference
// from the group's ([Update]). Each replica then switches to the new schema and the new definitions in one command.
//
// Invariants:
//
//   - Transitions are a function of the group's own log, so all replicas and every replay derive the same. The catalog is another log.
//     So all that a condition needs of it is copied into the group's: names, the segments that it refers to, look-ups and lists.
//   - A condition that depends on other shards, such as a rank, is evaluated against boundaries: values that the leader has computed
//     over the whole base, and that come through the log too.
//   - The rules by which transitions are derived have a version, the derivation. It changes only by a command, once every node knows it.
//   - An [Image] is taken between two commands, together with the shard's data, and the feed is synced before the log is truncated.
//
// docs/contributing/format-command.md has the bytes.
package live
