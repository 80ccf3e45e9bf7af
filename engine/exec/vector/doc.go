// Package vector is the vectorised evaluator of expressions and per-contact aggregates. Its results must equal those of
// engine/scalar, which defines the semantics. It knows nothing of shards, windows or deleted rows: engine/exec/eval reads an
// expression's inputs and passes them in.
//
// # Steps
//
//  1. [Compile] splits an expression into a tree of operations and its inputs: columns, aggregates and event conditions.
//  2. The caller reads each input as a [Vector]. [Scratch.Aggregate] reduces events to one value per contact.
//  3. [Expr.Eval] or [Expr.Test] runs the tree on batches that fit the CPU cache. A bitmap selects the wanted rows.
//
// A subexpression of a single text is evaluated once per dictionary entry (table.go). A subexpression of a single look-up row is
// evaluated once over the look-up's columns, for all shards (lookup.go). A function without a kernel is evaluated by
// engine/scalar (boxed.go), per dictionary entry where possible, so a new function is correct without any code here.
//
// # Vectors
//
// A Vector is a header over buffers in Arrow's layout: values and a validity bitmap, plus the kind, scale and bounds. Most
// stored columns and lifetime counts become vectors without a copy. Computed values live in a [Scratch], and [Scratch.Array]
// exposes them as an Arrow array. Kernels see plain slices.
//
// # Invariants
//
// The values of null rows are arbitrary, so no loop may divide by them or index with them unchecked.
//
// Exact numbers are scaled 64-bit integers, and a quotient keeps its denominator. Each operation derives its result's bounds
// from those of its operands before it reads a value. If it may overflow, or a row may raise an error, the operation gives up:
// it returns a nil vector, which propagates to the root. The caller then falls back to engine/scalar, which has 128 bits and the
// error messages. Only quotients go on beyond 64 bits, since their terms grow with each operation: such rows refer to a list of
// wide numbers (quotient.go).
package vector
