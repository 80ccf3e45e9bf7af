// Package consent writes the record of choices, from which channels know who has refused. Statements, providers, events, the attributes of
// a consent, merges and erasures all go through it. cluster/catalog/tables stores the choices, and decides which refusals stand.
//
// Each channel has a table. One more has the choices that name no channel, and a new channel begins with a copy of it. A choice is
// stored under its address and under its person, so it outlasts a change of either.
//
// Invariants:
//
//   - A write is acknowledged only after its choices are stored. Storing a choice again changes nothing, so a retry completes it.
//     What a retry could not know is noted before the write (intent.go), and a load repeats the rows that need it (unfinished.go).
//   - A choice for all channels goes to the common table first, and a new channel's table exists before that is copied. So no channel
//     misses a choice that is made while it is created.
//   - Whoever stores a person's choice then looks for a merge, and a merge copies the choices again when it has ended. One of the two
//     sees the other.
//   - Nothing without a date lifts a dated refusal, except SUBSCRIBE. A true consent may be a stale row of a file.
//
// A table from before data format 16 has one choice for each address, and no persons. upgrade.go completes it.
package consent
