// Package hashtable owns the hash table behind GROUP BY, DISTINCT, joins and the partitions of windows. A [Table] numbers keys of one or
// more integers from 0, in the order in which they first come. Callers turn texts into codes first, and keep whatever belongs to a key in
// arrays by that number, its ordinal.
//
// A table watches the range of each column, and takes the first of these layouts that fits (layout.go):
//
//   - Direct: the columns are packed into one small integer, which is a position in an array.
//   - Leading: one column nearly determines the others, as a session does its contact, and is the position. Only collisions are hashed.
//   - Windowed: most keys of a single column lie close together, as amounts do, and have a position. Only outliers are hashed.
//   - Packed: the packed key and its ordinal share one word of the [Index], so a look-up reads one cache line and compares no columns.
//   - Plain: the index has a hash of the columns, and a match is compared with them.
//
// A caller that can wait for its ordinals may have many keys grouped in radix partitions instead (radix.go).
//
// Invariants:
//
//   - Only [Table.Deduplicate] changes ordinals, whatever happens to the layout.
//   - Memory is charged before it is allocated. After an error a table may only be freed.
//   - Keys are looked up in batches. The first pass over a batch has no branch on what it loads, so that its cache misses overlap.
package hashtable
