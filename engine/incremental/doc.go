// Package incremental owns the incremental maintenance of live segments: it derives which contacts of a shard enter and
// leave them. It does not store transitions (cluster/live/feed does), or decide when the clock moves and what the rules are
// (cluster/node does).
//
// Membership is not materialised. It is a function of the shard's state, the [Rules] and the clock, and a transition is a
// difference in that function across one step.
//
// # Terms
//
//   - A template is a segment's plan with clock-relative instants stored as offsets (template.go). It is valid until the
//     calendar changes the plan, as midnight does for DURING TODAY.
//   - A term is a condition without AND, OR or NOT around it. A selector is a set of event types with a filter.
//   - The network holds all templates, with each distinct term and selector compiled once (network.go). It maps each
//     attribute, event type and edge to the terms that depend on it.
//   - An edge is a delay after a stored instant at which a term can change without a write, such as 30 days after an event.
//     A crossing is one contact reaching one edge.
//   - Boundaries are the population-wide values in a condition, such as the cutoff of the top 10 %. They are refreshed in
//     rounds.
//
// # Steps
//
// A [Tracker] takes a step when a change is committed, the clock moves, or the rules are replaced.
//  1. It finds the contacts that the write touches (touch.go) or that cross an edge (due.go).
//  2. In batches of 64 contacts, it evaluates the affected terms before and after (step.go). Events come from package
//     eventcache.
//  3. It tests only the segments in which a term changed (finder.go), attribute terms first (formula.go).
//  4. The recorder adds causes and due times (record.go, duetime.go). It holds back transitions of contacts that a load or
//     merge is still writing, and those that depend on stale boundaries.
//  5. If segments depend on another segment's history, its transitions go to a membership log and may cause more in the same
//     step (term_history.go, seed.go).
//
// If a template changes or too many contacts cross edges, a sweep replaces steps 1 to 3: package eval evaluates whole chunks
// before and after (sweep.go). A [Lookup] evaluates the network for one contact, outside any step.
//
// # Invariants
//
//   - Batches and sweeps both emit transitions ordered by row, and then by segment.
//   - Everything in a Tracker except its clock and [State] is a cache. So a replica that was restored from an image derives
//     the same transitions as one that never stopped.
//   - A step cannot fail. If a term fails for a contact (failure.go), the contact keeps its membership (undecided.go).
package incremental
