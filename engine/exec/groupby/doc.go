// Package groupby owns the execution of GROUP BY and aggregates on one shard. Package eval finds the rows and evaluates
// expressions. Package aggregate keeps the groups, and defines term, ordinal and slot. Package answer merges the shards'
// tables and applies HAVING and ORDER BY.
//
// # Steps
//
//  1. [Compile] compiles the terms and the aggregates' inputs. Where possible it gives a term an encoder, which maps rows to
//     small codes: the codes of a dictionary or a look-up, offsets from the minimum, time buckets or truth values.
//  2. grouper.run chooses a strategy, and passes it the matching rows of each source (a chunk of contacts or a block of
//     events).
//  3. Buffered states are flushed into the aggregate.Table.
//
// # Strategies
//
// Hash grouping works for any statement. Each term interns its values, the table maps the ordinals to slots, and an
// aggregateInput adds each aggregate's values to them. An expression that has no vector for a source is evaluated row by
// row. A codeCache ensures that a text is decoded and hashed only once for each dictionary code. The table remembers the
// ordinals by node code, so later shards do not read the text at all (nodeordinals.go).
//
// Dense grouping needs an encoder for every term, at most 65,536 combinations of codes, and far more rows than combinations.
// Accumulators then aggregate in arrays indexed by code. A term is evaluated once for each code that occurs.
//
// Groups that include the contact are complete when their chunk ends, so HAVING and LIMIT prune them before ids and texts
// are read (contacts.go). Those that are too small for HAVING are not even made (raregroups.go).
// If the other terms are attributes, [PerContact] rewrites the statement to need no table at all.
//
// Events that repeat the one before them are dropped for aggregates that ignore repeats (repeats.go).
//
// For keys with many values, a [Speculation] avoids interning those that cannot be among the top groups, or that are only
// counted. It needs all shards in one process.
//
// # Invariants
//
//   - All strategies fill the same kind of table, so each shard chooses independently.
//   - Only a code that occurs in a row may create a group. Two codes may map to one group.
//   - Cached ordinals are dropped whenever the table is pruned or replaced.
//   - A speculative result is used only after it has been verified.
package groupby
