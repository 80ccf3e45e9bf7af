// Package kafka runs the sources that consume a Kafka topic, and stores each record exactly once. It does not speak Kafka's protocol
// (cluster/transport/broker) or map records to rows (cluster/intake/source). It uses no consumer group: the offsets are kept in Muster's catalog.
//
// The node that leads the catalog runs one consumer for each source. The consumer cuts the records into blocks. The rows of a block go to
// several Raft groups, which cannot commit together with the offsets. So each block takes these steps:
//
//  1. Map the records to rows, with a fixed value for the clock. No row is written yet.
//  2. Announce the block: write an intent to the catalog, with the block's end offsets, a sequence number and that clock. The block is now
//     open.
//  3. Write the rows, with the sequence number as their idempotency key. Each group applies its part once.
//  4. Mark the block as stored, which advances the offsets. Usually the announcement of the next block does that.
//
// A consumer that finds an open block, after a crash or as the next leader, reads exactly those records again and replays step 3 with the
// same number and clock. The groups that have their part drop it, and the others apply it (recovery.go).
//
// Invariants:
//
//   - An announcement is a compare-and-set, made by a node that has stored the previous block. So a deposed leader can only repeat a block.
//   - The rows of a block depend only on its records and its clock. Compaction and retention may remove records before a replay, so the
//     announcement has a digest of them.
//   - A group gets its part in one command, or the replay cuts it into the same commands. A changed schema may accept other rows, so the
//     announcement has a digest of the cuts too.
//   - A backup has the catalog and the groups as of one moment. So a restore is like a crash at that moment.
//   - Records are never skipped or stored twice silently. Where a source cannot go on without that, it has met an obstacle: it pauses
//     itself, with a reason that says what RESUME SOURCE will do.
package kafka
