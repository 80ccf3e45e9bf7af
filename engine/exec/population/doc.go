// Package population owns what has to be known of many contacts before a statement can be asked of one: IN TOP and
// BOTTOM, ntile, POPULATION and OF SAME (plan.Query.Relatives), exactly, over all shards of a base in one state. It
// does not pin shards, own workers, or evaluate the statement itself: package engine does, with what Resolve
// returns.
//
// # A run
//
// [Resolve] takes the relatives in the plan's order, because a later one may use an earlier one. Each becomes one
// eval.Relative for each shard, which the statement then reads as it reads a column. A relative takes several passes, each a task
// for every shard, so the views must not change in between. Memory counts against the statement's budget; once a
// relative is found, only its result does.
//
// # Ranking
//
// A population is put in order without being sorted. Each shard turns the values of BY to whole numbers of the
// same order (keys), as narrow as a chunk's bounds allow. Where the population is cut (after the best n, or
// between two parts of ntile) is found by counting: a histogram of the next bits of the keys, summed over the
// shards, tells in which bucket the cut lies, and the next histogram looks into that bucket only. What is equal in
// BY is ordered by the bytes of the ids, by the same counting; once few rows are left they are fetched and sorted.
// A cut is then one boundary (a key and an id), and each shard finds the rows before it by itself. Histograms and
// boundaries are small and are all that shards tell each other.
//
// Values whose order does not fit into 64 bits (texts, quotients, sums beyond 64 bits) have a key that rounds them
// in their order, and a tail of further words that tells apart what the key does not.
//
// load.go and chunk.go make the keys, select.go finds the cuts, tail.go and ties.go order equal keys, and rank.go turns
// boundaries into rows. Tests set small limits, so that few contacts take every way that many do.
//
// # One value of all
//
// A percentile of POPULATION is a cut as above, at the nearest rank. Sums, means and deviations are added up exactly and
// rounded once (moments.go), so they do not depend on how the contacts are spread over shards.
//
// # OF SAME
//
// The first pass counts, by their value, the contacts that decide: those that satisfy the condition, or for ALL those that
// do not. The second looks up each contact's value. All shards fill one table (counttable.go), which grows with the number of
// values. On one node, contacts whose value no other has are found by a filter first, and stay out of that table (singles.go).
//
// # Several nodes
//
// Each node runs the same steps over its share of the shards. Wherever the results of shards are joined, the shares exchange theirs
// (exchange.go), so that all know the same and take the same next step. A message has at most one histogram or the few contacts
// that are sorted. Only two things grow with the data: the values of OF SAME, and the
// ids in a Summary of history.
package population
