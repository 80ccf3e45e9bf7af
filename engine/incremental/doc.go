// Package incremental derives who enters and who leaves the live segments of a shard. It keeps no membership: the members are a
// function of the shard's state, the Rules and the clock, and a transition is a difference of that function across one step. It
// does not keep transitions (cluster/live/feed), and does not decide when the clock moves or what the rules are (cluster/node).
//
// # From a condition to a network
//
// A plan has its clock compiled in. A template (template.go) is a plan in which each instant that follows the clock is an offset
// instead. It holds until the calendar changes the plan, as midnight does to DURING TODAY. The templates of all segments make a
// network (network.go): each distinct term and selector stands there once, with the segments that use it, and each attribute, type
// of event and edge lists the terms that it can change. An edge is a time after a stored instant at which a term may change
// without a write, such as 30 days after an event.
//
// # Steps
//
// A Tracker takes three kinds of step: the clock moves, a change is committed, the rules are replaced. It has two ways to find the
// difference:
//
//   - By rows (step.go). The contacts that a write touches (touch.go) or that pass an edge (due.go, passing.go) go in batches of
//     up to 64 (batch.go). The terms that may change are evaluated before and after, each for the whole batch. Only segments
//     with a term that did change are tested (finder.go), their attributes first (formula.go). Events come from
//     engine/incremental/internal/eventcache.
//   - By a sweep (sweep.go). engine/exec/eval evaluates a segment over whole chunks before and after. That is the way where a template
//     changes, or where the clock leaps.
//
// # From a step to the record
//
// What a step derives passes a recorder (record.go), which gives it its cause. Transitions of a contact that a load or a merge is
// still writing, and those that rest on old boundaries, wait in engine/incremental/internal/held. Those that time has brought get the
// instant at which they came true (date.go). Where segments ask for the history of a segment (term_history.go), its transitions go
// into a membership log and lead to more in the same step; seed.go brings the history from before that log.
//
// # One contact
//
// A Lookup (lookup.go) asks a network for the segments of one contact, outside of any step. Its templates follow the clock to the
// millisecond, and it reads the contact's events from the tiles.
//
// # Replicas agree
//
// Both ways give transitions in the order of rows, and of segments within a row. Everything that a Tracker holds beside its clock
// and its State is a cache. A replica that began from an image therefore derives what one did that has run all along.
// A step cannot fail: a contact for whom a term does (failure.go) stays what it was (undecided.go).
package incremental
