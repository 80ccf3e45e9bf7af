// Package explaincontact implements EXPLAIN CONTACT: why one contact satisfies a condition or not, and when time alone will change that.
//
// [Explain] takes these steps:
//
//  1. Split the condition into a tree of AND, OR and NOT, in which the conditions of segments are expanded (tree.go). Its leaves are
//     the predicates.
//  2. Query the truth of each predicate for the contact, and the value that it tests (evaluate.go, history.go).
//  3. Collect the future instants at which a predicate could change, such as an event's time plus the length of a window. Query the
//     truths at each of them in order, until every node has changed once or the instants run out (flip.go).
//
// Invariants:
//
//   - The package evaluates no predicate itself. Each truth is the engine's answer under some clock, so it agrees with COUNT.
//   - Every query is bound by the caller's [Binder], which applies the caller's policy.
//   - The search is bounded. So a node without a flip may still change later, or at an instant that was not tried.
package explaincontact
