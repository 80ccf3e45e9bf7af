// Package order owns the order of rows that lie in Arrow records. It does not know where they come from.
//
// The terms of a row's order are packed into one [Key]: bytes that compare as the rows do, whatever the number, types and
// directions of the terms. A [Sorter] sorts rows by the radix of their keys, eight bytes at a time, and with a limit keeps only
// the first ones. Sorters of one statement share a [Bound], so that each can pass over rows that others have beaten. [Merge]
// joins sorted runs. Rows are moved once, by package gather, when their order is known.
//
// [ByColumns] sorts rows that lie elsewhere, such as groups in their table. It reads a column only for the rows that are still tied.
package order
