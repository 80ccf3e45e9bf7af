// Package eval owns the evaluation of conditions on one shard: it compiles a plan against a view, and finds the matching
// rows chunk by chunk. Packages rows and groupby turn these rows into results. It does not take latches, start goroutines or
// read clocks: the engine calls it while holding a view.
//
// # Terms
//
//   - A [Source] is one batch of rows: a chunk of up to 65,536 contacts, a selection vector over a chunk, or a block of
//     events.
//   - alive is the bitmap of a source's rows that are still candidates.
//   - A selector is a set of event types with a filter. A window is the time range in which events count; a per-contact
//     window has bounds that depend on the contact.
//   - The lifetime columns hold each contact's event count and last event time for one event type.
//   - A relative is a value that depends on other contacts, such as a rank. It is computed before the statement; see
//     [Known].
//
// # Compilation
//
// [Compile] turns the condition into a tree of nodes. NOT is pushed down to the leaves, and the terms of AND and OR are
// sorted by cost. Each leaf takes the first path that applies:
//  1. A scan of the stored form (compiler.leaf). A constant becomes a range of stored integers, a pattern becomes a set of
//     dictionary codes, and package rewrite reduces conditions on events to counts and existence tests.
//  2. Vectors (compiler.general). Package vector computes the expression from inputs: columns, aggregates and other
//     conditions.
//  3. Row by row, with package scalar. This is correct for every condition, so a new kind of expression needs no code here.
//     It is also the fallback for a source whose vectors could overflow 64 bits.
//
// The tests compare all three with the model in package evaltest. A [Builder] adds further conditions and expressions to a
// program.
//
// # Evaluation
//
// A node receives the alive bitmap and returns the rows that pass. A leaf consults the zone map before it scans. AND passes
// the survivors from term to term, and stops when none is left. A very selective term produces a selection vector instead,
// and the other terms read only those rows.
//
// # Invariants
//
//   - A node returns the rows for which its condition is true. A negated node returns those for which it is false. Unknown
//     is in neither, which is all that three-valued logic needs.
//   - Goroutines share a [Program], so nodes keep no state of a chunk. That state belongs to a [Worker].
//   - Bitmaps and vectors come from the worker's stack, between Mark and Release. Nothing is allocated for a row once it is
//     warm.
//   - Memory that grows with the data, such as [Timelines], counts against the program's budget.
//   - Close drops every pointer into the view, whose memory is outside the Go heap and may be freed.
//   - [Common] reuses one program for many shards. A node that depends on its view must set compiler.viewSpecific.
//
// # Files
//
// These jobs are one package because the language nests them in each other. A sequence has filters, a filter may have a correlated
// subquery, and that has aggregates with filters again. So each job calls the compiler for its parts, and evaluates them on the same
// worker's stack. As packages they would import each other. What needs neither compiler nor worker has its own package: rewrite,
// eventlist, eventindex, pairtable, scan, vector and scalar.
//
//   - compile*, program*, builder*: from the plan to the tree.
//   - node*: the kinds of nodes, each with the compiler code that creates it.
//   - merge_*: conditions that compare a contact's events with each other: sequences, funnels, WITHOUT and LAST n.
//   - index*: correlated subqueries and PER, which index a contact's events by key and time.
//   - values, input*: the vector path. scalar_*: the row-by-row path.
//   - window_prune, key_range: skipping events by time and by key.
//   - explain*: instrumented nodes for EXPLAIN.
package eval
