// Package operator runs the plans of package relational: it joins, filters, groups and sorts batches of rows. The same operators run on
// the node that was asked, over the answers of the shards, and in the shards, over one range of contacts at a time (shard.go),
// or one range of another key (keyranges.go). Expressions are those of package vector, with package scalar
// behind it, and the states of totals are those of package aggregate.
//
// Execution is push-based. An operator is compiled for the columns that its consumer wants, and calls that consumer with one batch after
// another. A column of a batch is a vector, or else boxed values where a vector has no place for them: sets, and numbers beyond 64 bits.
// Texts stay dictionary codes for as long as they come from one dictionary.
//
// Invariants:
//
//   - A batch is valid only during the call that gets it. Its memory is a stack, which each operator marks before it computes, and
//     releases after its consumer has returned. Whatever must last is copied into a rowStore.
//   - Only indexes, groups, windows, sorts and sorted scans keep rows. They reserve their memory from one account. When that is used up, a
//     scan goes on unsorted, and the others fail.
//   - If an expression fails for a row, the rows before it are passed on first. So a LIMIT that these satisfy hides the error, however
//     the rows were batched.
//   - A column that no operator below writes is one of an outer row. Correlated subqueries and lateral joins run once for each such row.
//   - No piece is asked for while the rows of another are coming in, which would hold that one's pins and its place in the queue of reads
//     meanwhile. So in a plan with pieces, indexes and uncorrelated subqueries are computed before the first row of the statement.
//   - An execution belongs to one goroutine at a time. It looks at its context for each batch, and for each row that is evaluated alone.
package operator
