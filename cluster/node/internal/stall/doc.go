// Package stall tracks the live segments whose transitions are not being recorded: a refresh fails or hangs, a condition can no
// longer be bound, or the definitions do not reach a group.
//
// The catalog's leader does the work on live segments, so it alone learns of failures:
//
//  1. In each term, its [Tracker] begins with the stalls that the catalog has.
//  2. After each step of that work the node calls [Tracker.Note]. A failure begins a stall, and a success ends it.
//  3. [Tracker.Publish] writes what has changed to the catalog, where all nodes and the next leader find it.
//  4. On any node, [Tracker.Stalls] adds the segments that read stalled ones.
//
// Invariants:
//
//   - The leader answers from its own memory, so it shows a stall even while the catalog takes no writes.
//   - A stall belongs to one definition of a segment. It ends when the segment is replaced or dropped.
//   - The stored text of an error has no quoted values (see [Text]), because no erasure would find them there.
package stall
