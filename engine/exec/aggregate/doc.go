// Package aggregate owns the groups of grouped statements: which rows are of one group, the states of the
// totals of each, the Arrow records in which states travel from shard to coordinator, and their exact
// merging. It does not know where rows come from (package eval feeds it) nor how an answer is ordered.
//
// A Table gives each combination of values a slot. Values group as = compares: DECIMAL 1.0 and 1.00 are one
// group, and so are the FLOATs −0 and 0; null is a value of its own. A slot's totals are states that can be
// added to one at a time, by slices, or by merging a state of another table, and that are the same
// whatever the order: sums have room to spare and are asked whether they fit at the end only.
//
// A key is never made of bytes while rows are added. Each term numbers its values in a hash table of its own, of
// words or of texts, and a chain of tables of packed pairs combines the numbers. All of these are probed in
// batches, and hold no pointers but those to pages of text. Words that lie close together are found in an array instead.
// Keys of bytes exist only in records.
//
// Counts, sums and extremes by several terms may wait in a Direct, which has a cell for each combination of the terms' numbers.
//
// What a table holds is counted against a budget, beyond which adding fails with a diag.Limit.
package aggregate
