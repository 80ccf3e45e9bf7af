// Package bind owns the semantic analysis of statements. From a syntax tree, a schema and a clock it makes a plan in which
// names are ids, literals have types and time windows are instants. It also binds the values of writes, for package write.
//
// It does not read contacts, events or the system clock, and does not optimise. Name resolution is in package names, the
// meaning of windows in package period, and the type rules in package typing.
//
// # Terms
//
//   - A behavioural expression is computed for one contact from its events: DID purchase, or sum(purchase.amount WITHIN 30d).
//     The second is a per-contact aggregate ([plan.Agg]).
//   - A row aggregate is SQL's aggregate, over the rows of a group ([plan.Total]).
//   - A relative depends on many contacts, as a rank or a population average does ([plan.Relative]).
//   - A definition is the stored text of a segment or a named value. The reference path is the chain of definitions that are
//     being inlined.
//
// # Steps
//
// [Query] binds a statement over one table. [Relation] binds the clauses of one over joins and subqueries.
//
//  1. Check the parameters (param.go).
//  2. Rewrite the syntax tree: flatten it to one table (flatten.go), and expand SQL's shorthands (desugar.go).
//  3. Set the scope from FROM and the clock from AS OF, and bind WHERE (select.go).
//  4. Bind GROUP BY, the select list and ORDER BY (group.go, select.go).
//  5. Check the size of the plan (size.go), and choose its time zone (zone.go).
//
// Expressions are bound by recursive descent from binder.expr (expr.go). The files dialect*.go hold what differs in the
// dialect postgresql.
//
// # Invariants
//
//   - Binding stops at the first error, a [diag.Error] that says what is wrong and, where possible, what to write instead.
//   - Both dialects are lowered to the same plan nodes.
//   - A segment means the same in every statement: it is bound in Muster's dialect and in the base's time zone.
//   - Code that uses a bound expression twice must call countCopies. Otherwise a short statement could make a plan of
//     exponential size.
package bind
