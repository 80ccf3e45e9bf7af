// Package entity stores what a provider reports again whenever it changes: an order, a checkout, a charge or a subscription. It does not
// find contacts or convert values (cluster/intake/source).
//
// The events of an entity may lie in two groups while it changes its owner, so no single command can decide about them. A [Batch] does this:
//
//  1. Lock its entities in the record of identities, which also has their owners and versions (lock.go).
//  2. Read their stored events, whoever has them and however they came (read.go).
//  3. Apply the reports to those in memory (state.go).
//  4. Write the difference (write.go).
//  5. Unlock, with the new owners and versions.
//
// Invariants:
//
//   - An event of an entity is stored once in the base, with the owner and the values of the newest report.
//   - Only an event that was not stored fires triggers.
//   - A version is noted after its events are durable, and a request succeeds only after that. So its repetition finishes whatever a
//     failure has left half done.
package entity
