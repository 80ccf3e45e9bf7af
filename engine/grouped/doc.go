// Package grouped owns the answer of one shard to GROUP BY and to totals. Package eval finds the rows, package group keeps
// the table of groups with their totals, and package answer joins the tables of many shards and applies HAVING and ORDER BY.
//
// # Two ways
//
// Row by row, every term is evaluated, and the values are the key of a hash table. That works for any statement.
//
// The dense way needs a coder for every term. A coder gives each row a small number without evaluating the term: a code of
// a dictionary, the distance from the smallest value, a stretch of time, or the truth of a condition. If the codes of all
// terms have at most 65,536 combinations, a total is an array with a place for each: a lane. The rows of a source reach the
// lanes as strips, each a mask with codes. A term is evaluated once for each combination that occurs, when the lanes are
// flushed into the table. Two codes may then turn out to be one group.
//
// Both ways fill the same table. So a source without codes is grouped row by row in the middle of a dense run, and a lane
// whose sums could overflow hands them to the table and begins again.
package grouped
