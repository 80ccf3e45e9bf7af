// Package diff compares the rows of a COPY with what a base has stored, so that an export which overlaps an earlier one stores
// each event once. It runs beside the file: in the shell, in the server for an upload, and for PostgreSQL's protocol. It asks
// the shards through an [Ask], and writes nothing itself. The shards keep no state for it.
//
// # Terms
//
//   - The extent is the time range of the stored events.
//   - A row's candidates are its contact's stored events in the same minute, or with the same ID or key.
//   - A pair is a row matched with one candidate. A conflict is a pair whose values differ.
//   - The scope is the statement's constants, such as store = 'Paris'. It restricts which stored events are compared.
//   - A source is a constant or a folder that is in the scope, and a batch label is one that is not (meaning.go).
//
// # Events
//
// A first load without keys passes its rows straight through, if it has one file without ids, or the caller has seen that no id is
// repeated. Any other is a partitioned hash join with the stored events, in four steps.
//
//  1. While the file is read, [Load.Add] holds its rows back in a temporary file (held.go).
//  2. A pass asks the shards for the candidates of the rows (ask.go), and pairs rows with stored events, each at most once
//     (pair.go). Equal rows of one file may lie far apart, so both go through a hash partitioning on disk (spill.go).
//     Periods in which the file has just the stored events are left out first (known.go).
//  3. An equal pair is one event. What a conflict is, only a declaration can say (ruling.go). Without one the load stops with a
//     diag.Question (questions.go), as it does if the result depends on what a constant or a folder means (meaning.go).
//  4. [Load.Finish] hands out the changes: new rows and replacements, then removals (outcome.go, replace.go).
//
// Statistics of the file may make a load ask (removals.go, shifted.go), but never stand in for an answer.
//
// Invariants:
//   - No row is written before all are compared. So a load never takes its own rows for stored ones, and one that asks has
//     stored nothing.
//   - Each row that fits ends in exactly one count of the [Tally].
//   - Each step only brings the base nearer to the file. After a kill the same load, run again from its first row, finds what is
//     in and does the rest.
//   - A stored event is removed in the same command that stores its replacement.
//   - A load that replaces changes nothing unless the whole file could be read.
//
// The comparison is not atomic with the writes, so the shards check keys and replaced events (overtaken.go). Two files that load at the
// same time may both store a new event that has neither a key nor an ID.
//
// # Contacts, objects and look-ups
//
// These rows are upserts and cannot be duplicated. They are compared block by block, to count their effects and to keep no-ops out
// of the log (records.go).
package diff
