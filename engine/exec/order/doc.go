// Package order owns the order of rows that lie in Arrow records. It does not know where they come from.
//
// [ByColumns] sorts rows by the radix of one column after the other, and reads a column only for the rows that are still tied. The
// rows may lie anywhere, as groups do in their table. A [Sorter] sorts the rows of a record so, and with a limit keeps only the first
// ones. [Merge] joins sorted runs, by sorting a few thousand of their first rows at a time. Rows are moved once, by package gather,
// when their order is known.
//
// A single row is compared by its [Key]: bytes that compare as the rows do, whatever the number, types and directions of the terms.
// Sorters of one statement share the key of a [Bound], so that each can pass over rows that others have beaten.
package order
