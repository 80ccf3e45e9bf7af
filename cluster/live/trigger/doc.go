// Package trigger delivers the transitions of live segments to webhooks and Kafka topics. It runs on the node that leads the catalog.
// It does not derive transitions (cluster/live), store its progress (cluster/catalog) or open connections (cluster/webhook,
// cluster/transport/broker).
//
// The [Dispatcher] runs one sender for each trigger, and replaces it whenever the trigger gets a new revision. A sender repeats:
//
//  1. Read a batch of transitions from the feeds, beginning at the position that the catalog has saved.
//  2. Build the request. Each transition has an idempotency key, which is the same whenever it is sent again.
//  3. Post it, with retries and back-off. A rejected batch is halved until the transitions at fault are found.
//  4. Park what cannot be delivered: store it in the catalog, as in a dead-letter queue, to be retried later. blame.go tells a bad member
//     from a bad receiver.
//  5. Save the position: at once if something was parked, else about once a second.
//
// A trigger with guards has a gate between steps 1 and 2 (gate*.go). The gate copies all transitions into the ledgers of their shards
// (cluster/live/guard), posts what the ledgers offer, and reports each outcome back to them. A trigger on events is such a
// trigger, whose transitions stand for new events (gate_events.go).
//
// A feed is a shard's log of the transitions of one segment. Guards are the options that hold a mail back: delays, hours and caps. A
// ledger is a shard's record of what waits for them and of what was sent. The brake pauses a trigger when too many transitions arrive
// in a period.
//
// Invariants:
//
//   - Delivery is at least once. Every transition before the saved position is delivered, parked, in the catalog's outbox or in a
//     ledger. A sender that crashes is replaced by one that repeats the rest, with the same keys.
//   - Order is kept for each contact. One request is in flight at a time, and a transition is parked if an earlier one of its contact
//     is. So a receiver that drops the keys it has seen gets each contact's transitions exactly once and in order.
//   - A sender works under one revision of its trigger. It checks the revision before every request, and the next sender on this node
//     starts only after it has ended. A sender on a former leader is fenced by the catalog and by the ledgers.
package trigger
