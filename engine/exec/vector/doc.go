// Package vector owns the evaluation of expressions for many rows at once, and the loops that turn events into one value
// for each contact. It gives the answers of engine/scalar, which owns what expressions mean. It does not know shards,
// windows or which rows are alive: engine/exec/eval reads the inputs of an expression and hands them in.
//
// # Vectors
//
// A [Vector] is Muster's own header over buffers in Arrow's layout: the values, a validity bitmap, and beside them the kind,
// scale and bounds. Stored columns and the Arrow arrays of lifetime counts become vectors without a copy. What is computed lies in
// buffers of an Arrow allocator ([Scratch]), and [Scratch.Array] hands it to exports as an Arrow array. Kernels see plain slices.
// The values of null rows are arbitrary, so no loop may divide by them or index with them unchecked.
//
// # Expressions
//
// [Compile] cuts an expression at its inputs: columns, aggregates of a contact and conditions over events. The rest is a
// tree of operations, which runs on batches that stay in the processor's cache.
//
// A part that depends on one text alone is evaluated once for each text of the dictionary, and rows look their value up
// (table.go). A function without a loop of its own is evaluated by engine/scalar (boxed.go), through such a table where
// that is possible. So a new function needs no code here to be right.
//
// A part that depends on one row of a look-up alone is evaluated once over the look-up's columns, for all shards. Rows take their
// result by the row number of their key (lookup.go).
//
// # Exactness
//
// Exact numbers are 64-bit integers with a scale, and a quotient keeps its denominator. Each operation derives the bounds
// of its result from those of its operands before it looks at a value. If 64 bits may not suffice, or a row may be an
// error, the operation gives up: it returns a nil vector, and so does every operation that is given one. The caller then
// evaluates these rows with engine/scalar, which has 128 bits and the error messages.
package vector
