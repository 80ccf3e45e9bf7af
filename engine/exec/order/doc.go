// Package order sorts and merges the rows of Arrow records, for ORDER BY and top-k. It does not know where the rows come from.
//
// # Steps
//
//  1. A [Sorter] buffers rows. With a limit, it periodically drops all but the top k.
//  2. [ByColumns] radix-sorts their row numbers one column at a time, and loads a column only for rows that are still tied.
//  3. Package gather copies the rows to an [Output] once their order is known. The result is a sorted run.
//  4. [Merge] merges runs, by sorting a few thousand of their leading rows at a time.
//
// ByColumns reads through a callback, so it also sorts rows that are not in a record, such as the groups of a hash table.
//
// # Invariants
//
//   - Sorting and merging are stable, and nulls sort last in both directions.
//   - The [Key] of a row compares bytewise as the row does, whatever the number, types and directions of the terms.
//   - The [Bound] that a statement's sorters share only tightens, so a row that it excludes is never needed again.
package order
