// Package delivery runs the triggers of a node. The senders themselves are in cluster/live/trigger. This package decides when they
// run, and connects them to the catalog, the feeds and the guard ledgers of the shards, wherever those are led.
//
// A [Manager] goes through these steps:
//
//  1. [Manager.Start] waits until a restore has repeated its erasures. With --pause-triggers it first pauses all triggers in the
//     catalog (start.go).
//  2. Whenever the node leads the catalog, [Manager.Lead] runs the senders until the term ends (manager.go).
//  3. Before the node hands the catalog over, [Manager.Pause] ends the senders, which save their positions. The next leader then
//     repeats nothing that a receiver has accepted.
//  4. [Manager.Stop] does the same before the node stops.
//
// Invariants:
//
//   - Positions are saved only through this node's own replica of the catalog. A deposed leader cannot overwrite its successor's.
//   - The senders of two terms never run at once on one node. Those of two nodes may, for a moment.
//   - Every read of a guard ledger follows a read index, so it sees all that was committed before.
//   - An erasure cleans the feeds first, then ends the senders that may have read the ids, then cleans the guard ledgers and the
//     catalog, and purges their logs last (erase.go). In another order a sender could write an erased id back.
package delivery
