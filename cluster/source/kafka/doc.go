// Package kafka owns the sources that read a topic: which node reads, how far it has come, and that each record is stored once. It
// does not speak Kafka's protocol (cluster/broker) or map rows (cluster/source).
//
// The catalog's leader reads. It cuts the records into blocks, and for each block it
//
//  1. maps the records to rows under a clock,
//  2. announces in the catalog where the block ends in each partition, with a sequence number and that clock, and then
//  3. writes the rows as the batch of that number, which each group takes once.
//
// The next announcement says that the block is stored. Whoever finds a block announced, after a crash or as the next leader, reads
// exactly its records again and writes them under the same number and clock. Groups that have their part drop it, and the others
// take it.
//
// This rests on four things:
//
//   - An announcement is a compare-and-set, made by a node that has written the block before it. So a leader that was replaced can
//     only repeat a block.
//   - The rows of a block depend on its records and its clock alone. The announcement has a digest of the records, because compaction
//     and retention may remove some before they are read again.
//   - A group takes its part whole, or the part is cut into the same commands again. Another schema may let other rows in, so the
//     announcement has a digest of the cuts too.
//   - A backup has the catalog and the groups as of one moment. So a restore is like a crash at that moment.
//
// What a source cannot get past without losing or repeating records is an obstacle. It pauses there and says what RESUME will do.
package kafka
