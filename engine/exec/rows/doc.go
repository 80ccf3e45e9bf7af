// Package rows owns the answer of one shard to a SELECT without groups: its select list, ORDER BY and LIMIT. Package eval
// finds the rows, and package answer joins what the shards answer.
//
// There are three ways:
//   - Without an order, [Program.Pick] finds the rows of a chunk and [Program.Gather] copies a range of them into a batch.
//     The two are apart so that many goroutines can copy the rows of one chunk.
//   - With an order, [Program.Rank] copies rows into a sorter of package order. With a limit it first compares the terms of the order
//     with the last row that can be in the answer, a source at once, and copies only the rows that pass.
//     [Program.RankPage] also leaves out rows by the order of their ids, before the condition is evaluated.
//   - [Single] reads stored columns of one contact by its id, and compiles nothing.
//
// Stored columns are copied as they are. Every other item comes from a vector, or row by row where a source has none for it.
package rows
