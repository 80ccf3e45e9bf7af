// Package describe implements the statements that report on a base, on the server or on another statement: SHOW, DESCRIBE and EXPLAIN.
//
// cluster/api checks the statement's roles, and then calls [Statement.Answer]. Most statements take three steps:
//
//  1. Get the schema from Statement.Schema, which checks the caller's access again.
//  2. Collect rows from the catalog, from the node's statistics, or by running queries.
//  3. Leave out or set to null what the caller's policy hides, and send the rows as one table (table.go).
//
// Invariants:
//
//   - Nothing here changes data.
//   - Every plan is checked against the caller's policy. It is either bound by Statement.Bind, or built here and passed to Policy.Permit.
//   - Numbers that come from statistics have no plan, so this package applies the caller's minimum to them itself (minimum.go).
package describe
