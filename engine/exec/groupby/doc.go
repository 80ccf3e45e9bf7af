// Package groupby owns the answer of one shard to GROUP BY and to totals. Package eval finds the rows and evaluates expressions
// as vectors, package aggregate keeps the table of groups with their totals, and package answer joins the tables of many shards and
// applies HAVING and ORDER BY.
//
// # The hashed way
//
// It works for any statement. Each term gives the rows of a source the numbers that the table has for its values, and the table turns
// the numbers into slots. A feed then adds each total's values to these slots. A source for which an expression has no vector is
// evaluated row by row, for that expression alone.
//
// If all totals are counts, sums and extremes, and the terms have at most a few million combinations, the rows need no slots. They go to the
// cells of an [aggregate.Direct], which a worker keeps from shard to shard.
//
// A text is decoded and hashed once for each code that the rows have, and a function of it is computed as often: see codeCache.
//
// # The dense way
//
// It needs a coder for every term. A coder gives each row a small number without evaluating a term: a code of a dictionary, the
// distance from the smallest value, a stretch of time, or the truth of a condition. Terms of one column share their coder. If the
// codes have at most 65,536 combinations, and far fewer than there are rows, a total is an array with a place for each: an accumulator. The rows of a source reach the accumulators as
// strips, each a mask with codes. A term is evaluated once for each code that occurs, when its slot is needed. Two codes may then
// turn out to be one group. Totals that have no fixed size, such as medians, go through their feed.
//
// Both ways fill the same table, so each shard chooses for itself, and an accumulator whose sums could overflow hands them to the table
// and begins again.
//
// # Large dictionaries
//
// Finding the texts of all shards in one table costs far more than counting their codes. If all shards are in one process, a
// [Speculation] spares most texts that: those of groups that cannot be among the first, and those that are only counted.
//
// # Groups by contact
//
// Events that are grouped by their contact alone, or with its attributes, need no table: [PerContact] makes a plan over contacts of
// them. Other groups that include the contact are complete when their chunk ends. They are made of codes in a table of that chunk,
// and ids and texts are read only for those that HAVING and LIMIT may leave. Ids that are integers stay so until they are printed.
package groupby
