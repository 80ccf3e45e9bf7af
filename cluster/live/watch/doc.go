// Package watch implements subscriptions to live segments, for WATCH and for triggers. A [Subscription] merges the feeds of all groups
// of a base into one stream of transitions, each with a [Position] from which the stream can be resumed. The package does not derive
// or store transitions (cluster/live, cluster/live/feed), and asks its [Host] which node leads a group.
//
// A subscription pulls. It goes through these steps:
//
//  1. Attach: open each group's feed at the position's number, at the group's leader (attach.go). That is a local reader (leader.go), or
//     a stream to a relay on another node (link.go, relay.go).
//  2. Verify that the feeds have the history which the position was taken from, and not that of a restored backup (fingerprint.go).
//  3. For FROM START, list the members, group by group and page by page (list.go). So for a segment that joins later (scope.go).
//  4. On each Poll, fetch records from the other nodes, and merge all feeds by time (merge.go).
//  5. When a leader changes, detach from all feeds, and begin again with step 1.
//
// Invariants:
//
//   - The position is the whole state. It moves only past what was returned or is not wanted, so anything that was read ahead can be
//     dropped, and any node can resume from it.
//   - The transitions of one contact come in their order, since they are all in one feed. Between groups the order is by time, as far
//     as the records have arrived.
//   - There is no silent gap. If transitions after the position have expired, or belong to another history, the subscription fails.
//   - No snapshot and no lock is held between calls, so a slow subscriber blocks nobody.
package watch
