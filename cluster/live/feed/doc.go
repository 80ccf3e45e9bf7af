// Package feed is the append-only log of one shard's transitions. It numbers them 0, 1, 2 …, stores them within a bound of bytes,
// counts them by day, and serves them to readers. It does not derive them (engine/incremental), and knows no other shard.
//
// A transition is one contact entering or leaving one live segment. A record has those of one contact at one instant; each of them is
// a "move" of the record. A record goes through these stages:
//
//  1. Add appends it to the tail, the block that is being filled in memory. Flush publishes it to readers.
//  2. A full block is sealed and appended to a file, without a sync (files.go).
//  3. Before the group writes an image, a [Checkpoint] syncs the files. The image itself holds the tail and the index of blocks.
//  4. An old file is thinned: compacted into a file that keeps only each segment's share of the bytes (thin*.go, shares.go). So a busy
//     segment does not push out the transitions of the others. Files that are not yet thinned are called whole.
//  5. What no longer fits has expired. A reader that needs it gets [ErrExpired].
//
// Invariants:
//
//   - Numbers, and the bytes of whole blocks, are a function of the group's Raft log, which is what makes them durable. Open cuts the
//     files back to the checkpoint, and the replay of the log appends the same records again.
//   - What has expired is not a function of the log, and may differ between replicas.
//   - Each segment has all of its transitions from some number on, without a gap. So damage to a file expires all older files too, and
//     a reader names the segments that it must not miss.
//   - An error of the disk never fails the writer, and a slow reader never blocks it. Both can only make transitions expire.
//   - Bytes that a reader or a checkpoint may hold are appended to or replaced, never changed.
//
// Feed.rewriting is locked before Feed.mu. docs/contributing/format-feed.md has the bytes.
package feed
