// Package gather owns the copying of chosen rows into Arrow records: out of stored columns, with a loop for each
// encoding, out of other records, and out of computed values. What it makes shares no memory with what it reads.
//
// It does not choose rows (engine/exec/eval), does not put them in order (engine/exec/order) and does not write them as text
// (engine/tabular/rowtext).
package gather
