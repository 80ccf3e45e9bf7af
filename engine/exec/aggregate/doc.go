// Package aggregate owns the table of GROUP BY: it maps keys to groups, keeps each group's aggregate states, and
// serialises and merges them. It does not read rows (package groupby does) or order the result (package answer does).
//
// # Terms
//
//   - A term is one expression of GROUP BY.
//   - An ordinal is a dense number, from 0, for a distinct value. Interning a value finds or assigns its ordinal.
//   - A slot is the index of a group. Aggregate states are arrays indexed by slot.
//   - A word is a value in its 64-bit form, such as a DECIMAL at the scale of its type.
//   - Aggregate i is plan.Query.Totals[i].
//
// # Steps
//
//  1. The caller interns each term's values for a batch of rows (term.go). Each term has its own table, of words or of
//     texts.
//  2. [Table.Slots] maps the ordinals of all terms to a slot, by one look-up in a hashtable.Table.
//  3. The caller adds each aggregate's input to these slots (bulk.go). An aggregator holds the states of one aggregate.
//  4. Tables of one process are combined by [Table.MergeTable]. Between nodes they travel as Arrow records: see [Table.Send]
//     and [Table.Merge].
//  5. The results are read by slot (result.go).
//
// # Invariants
//
//   - Values group as = compares them: DECIMAL 1.0 and 1.00 are one group, and so are the FLOATs -0 and 0. Null is a group
//     too.
//   - A result does not depend on the order of adding or merging. Sums have spare bits, and overflow is checked only at the
//     end.
//   - A group has one slot, except between [Table.AllowDeferral] and [Table.Complete].
//   - Memory is charged to a budget, beyond which adding fails with a diag.Limit. Methods of aggregators return their growth
//     in bytes for that purpose.
//   - Hash tables are probed in batches, so that cache misses overlap. They hold no pointers except to pages of text.
package aggregate
