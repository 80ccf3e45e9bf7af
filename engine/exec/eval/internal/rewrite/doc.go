// Package rewrite owns the plan-to-plan rewrites that make conditions on events cheaper to evaluate. It does not read a shard
// or create nodes: package eval compiles what it returns.
//
// Many conditions on events reduce to counts in windows, which need one pass over row numbers and no value for each contact:
//
//	max(x.p) < c        some x has a p, and none has p >= c
//	recency(x) > d      there is an x, but none since the clock minus d
//	2ND x WITHIN 10d    at least two x up to now, and at most one before the window
//
// A rewrite is true exactly where the original is true. It may be false where the original is unknown. So to find the rows
// for which a comparison is false, rewrite it with the negated operator; do not negate the result.
package rewrite
