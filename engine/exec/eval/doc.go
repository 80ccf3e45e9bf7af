// Package eval owns the evaluation of conditions over one shard: it compiles a plan against a view and finds the matching
// rows chunk by chunk. Packages rows and groupby make answers of these rows, and package scan tests the values of one column
// chunk. It does not take latches, start goroutines or read clocks: the engine calls it while it holds a view.
//
// # From a condition to nodes
//
// [Compile] runs once for a statement and shard, and turns the condition into a tree of nodes. AND and OR become nodes
// with their terms in the order of their cost. NOT is pushed down to the terms. A term takes the first of three ways that fits:
//
//  1. A node that reads the stored form (compiler.leaf): a constant becomes bounds of the column's own integers, a pattern
//     becomes a set of dictionary codes, and a condition over events becomes as few counts and tests of existence as possible.
//  2. Vectors (compiler.general): engine/exec/vector computes the term from inputs, which are read here. They are columns,
//     aggregates of a contact, and conditions that have a node.
//  3. Row by row, by engine/scalar, with the contacts' events gathered once a chunk. That is right for every condition, so a
//     new kind of expression needs no code here. A source whose vectors may not fit 64 bits goes this way too.
//
// The tests hold all three against the model of package evaltest.
//
// # Truth
//
// A node answers with the rows of which its condition is true, never with those of which it is not false. Each term knows
// whether true or false rows are asked for, and a null is in neither: that is all of three-valued logic.
//
// # Evaluation
//
// A node is asked of a [Source]: a chunk of up to 65,536 contacts, a few of them, or one block of events. It gets the rows
// still alive as bits, and sets those that pass. A term asks the zone map first and scans only where it must. AND hands the rows
// from term to term and stops at none. Where a term of AND can be true of few contacts only, since few events lie in its window,
// it lists them, and the other terms are asked of these instead of the chunk. The loops are in storage/kernel.
//
// # Who owns memory
//
// Goroutines share a [Program] and its nodes, so a node keeps nothing of a chunk. That belongs to a [Worker]:
//   - Sets of rows and vectors come from its stack. Who takes some calls Mark before and Release after.
//   - Counters, sources and the like are stacks too (acc and endAcc), because nodes call each other.
//   - An answer that is needed several times in a chunk has a slot, which the compiler gives out.
//   - What grows with the data, as [Timelines] do, counts against the program's budget.
//
// Scratch goes back to a pool at Close, so nothing is allocated for a row once it is warm. Close must forget whatever points into
// the view, whose memory lies outside the Go heap and may be freed.
//
// [Common] uses one program for many shards. A node that depends on the view it was compiled for must set compiler.own.
//
// # What the packages above use
//
// A [Builder] compiles further conditions and values into the program: [Condition], [Expr] for one [Row] at a time, and
// [Values] for a whole source. [Worker.EachSource] hands out the matching rows. Nodes are not visible outside.
//
// # Files
//
//	compile, program*  from the plan to the tree; which blocks of events are read; plans of an older schema
//	node_*             the kinds of nodes, each with the part of the compiler that makes it
//	merge_*            conditions that need several events of a contact together: sequences, funnels, WITHOUT, the last n
//	index*             what needs the events of a contact by key and time: a row related to them, PER, the n-th value
//	window_reach       which blocks the own windows of some contacts reach; key_range does the same for keys
//	scalar_*           the path row by row
//	values, input*     expressions on vectors, and what they read
//	selection          the events of a selector, for a statement that reads them itself
//	explain*           nodes that note their work
package eval
