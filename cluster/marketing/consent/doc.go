// Package consent writes the record of choices, from which channels know who has refused. cluster/catalog/tables stores the facts, and
// cluster/catalog/reach says what follows from them.
//
// Each base has one keeper, on the catalog's leader. Statements, providers, merges, erasures and restores send it requests. Changes of
// consents and addresses come from the shards' logs (cluster/internal/consentlog). It stores the new facts together with what they change
// in each channel's cache, and with its positions in those logs.
//
// Invariants:
//
//   - The keeper follows the logs to their ends before it serves a request, so a request sees all writes that were acknowledged before it.
//   - A write is acknowledged only after the keeper has passed it. If its node crashes first, the keeper passes it anyway.
//   - A row of a cache is computed from the facts and the present contacts, and never from its earlier state.
//   - Nothing without a date lifts a dated refusal, except SUBSCRIBE. A true consent may be a stale row of a file.
//
// The files upgrade*.go convert older records, and write them while nodes of 0.3.0 are in the cluster.
package consent
