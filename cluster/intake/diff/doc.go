// Package diff compares the rows of a COPY with what a base has stored, so that an export which overlaps an earlier one stores
// each event once. It runs beside the file: in the shell, in the server for an upload, and for PostgreSQL's protocol. It asks
// the shards through an [Ask], and writes nothing itself. The shards keep no state for it.
//
// # Events
//
// A load takes three steps.
//
//  1. While the file is read, [Load.Add] lets the rows pass whose time lies outside the extent of the stored events: nothing
//     stored can be their counterpart. A first load has no others. The remaining rows are held back in a temporary file.
//  2. [Load.Finish] asks the shards for the candidates of the held rows, and pairs rows with stored events, each at most once.
//     Equal rows of one file may lie far apart, so rows and candidates go through a hash partitioning on disk (spill.go) and
//     are paired a contact and a minute at a time (pair.go). Each row gets a verdict.
//  3. With all verdicts known, it decides whether the file overlaps at all (overlap.go), and hands out the changes: rows without
//     a counterpart, then replacements, then removals.
//
// Invariants:
//   - No held row is written before all are compared, and passing rows share no minute with held ones. So a load never takes
//     its own rows for stored ones.
//   - Each step only brings the base nearer to the file. After a kill the same load, run again from its first row, finds what is
//     in and does the rest.
//   - A stored event is removed in the same command that stores its replacement.
//   - A load that replaces holds back all rows, so it changes nothing unless the whole file could be read.
//
// The comparison is not atomic with the writes. Two overlapping files that load at the same time may both store an event.
//
// # Contacts, objects and look-ups
//
// These rows cannot double. They are compared block by block, to count what they change and to spare the log those that change
// nothing (records.go).
package diff
