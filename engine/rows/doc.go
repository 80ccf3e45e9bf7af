// Package rows owns the answer of one shard to a SELECT without groups: its select list, ORDER BY and LIMIT. Package eval
// finds the rows, and package answer joins what the shards answer.
//
// There are three ways:
//   - Without an order, [Program.Pick] finds the rows of a chunk and [Program.Gather] copies a range of them into a batch.
//     The two are apart so that many goroutines can copy the rows of one chunk.
//   - With an order, a heap keeps the first rows. Once it is full, a pruner compares the first term of the order with the last
//     row kept, a chunk at once, and only the rows that pass are evaluated.
//   - [Single] reads stored columns of one contact by its id, and compiles nothing.
package rows
