// Package cache caches, per predicate and chunk, a bitmap of the matching rows and the clock range in which it is valid. So a condition
// that is evaluated often becomes a bitmap index by itself, within one memory budget for the whole node.
//
// A [Store] holds that budget, and evicts by the clock algorithm. Each shard has a [Set], with an [Entry] for each cached predicate, and
// an entry has a [Part] for each chunk of up to 65,536 contacts. [PredicateOf] derives from a condition its cache key, the columns and
// event types that it reads, and its edges: the instants at which its time windows begin and end. The package evaluates no conditions.
// On a miss it calls the [Evaluator] that package eval passes in.
//
// # Validity
//
// The bitmap of a chunk depends on its contacts, on the columns and event types that the predicate reads, and on the edges. The first
// two have commit numbers (storage.View.Changed), and a bitmap is valid only in views that have the same. An edge matters only by which
// events lie before it and which after. So a bitmap stays valid while each edge stays between the same two events (or timestamps).
//
// An invalid bitmap is repaired by evaluating only some rows again: those that were written since, and those with an event that an edge
// has moved past. The whole chunk is evaluated only if these rows are unknown or many.
package cache
