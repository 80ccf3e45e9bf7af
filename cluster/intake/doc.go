// Package intake is the server side of loading rows into a base. It does not know who sends them: frontends reach it through a
// session of cluster/api.
//
// # Steps
//
// [Writer.Ingest] takes rows in any format of engine/tabular, and handles them batch by batch.
//
//  1. engine/ingest maps the rows. [Writer.Fit] creates and widens the fields that they need.
//  2. diff.Stages rejects suppressed rows. For a COPY, or on request, it resolves merged ids. For a COPY it also compares with what
//     is stored.
//  3. The remaining rows are written directly, through a queue (backlog.go), or under an idempotency key (resent.go).
//
// [Writer.LoadBlocks] takes blocks that a client has already mapped, and validates them before writing.
//
// # Invariants
//
//   - Bad rows are rejected individually. When Ingest succeeds, the others are durable and applied.
//   - A keyed batch or a load's block takes effect at most once, however often it is sent.
//   - Only inferred types widen, and without loss.
//   - A request is not atomic. After a failure, Ingest's error says how much was stored.
package intake
