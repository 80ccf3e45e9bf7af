// Package relational is the entry that plans a query (statement.go). A SELECT that the shards cannot answer as one plan is cut into
// pieces, each an ordinary plan.Query, under a tree of operators that joins, groups and sorts their rows.
// Package engine/exec/operator runs that tree. Every expression is bound by package bind, and so means what it means in a shard.
//
// Planning takes these steps:
//
//  1. Each SELECT of the statement, the outer ones first, becomes a piece if one plan applies to it (choice.go, select.go).
//  2. Any other is translated clause by clause. A table in its FROM begins as a piece with all rows and columns (from.go, scope.go).
//  3. Conditions move down the tree, and into the pieces. So do computed columns, groups, orders and limits that directly follow a
//     piece (pushdown.go, scan.go). Joins are put in order, and their smaller side gets a hash index (join.go).
//  4. What a correlated subquery reads again and again is kept in a hash index too (subquery.go).
//  5. Columns and orders that nobody needs are dropped (prune.go).
//  6. After the caller has applied its rules of access, correlated subqueries become joins (decorrelate.go).
//  7. When the statement runs, the subtrees that are partitioned by contact (partition.go) or by another key (partitionkey.go) are
//     shipped to the shards (distribute.go). What would travel with them is computed first, so its real size decides. All else runs on
//     the node that was asked.
//
// PostgreSQL's catalog has its own names, types and functions. It takes steps 1 and 2 by itself, through a Builder (builder.go).
//
// Invariants:
//
//   - Every column has one number in the whole statement. An operator writes its columns and leaves all others as they are, so an
//     expression may read any column below it, and a subquery those of the outer row. No operator has a layout of its own.
//   - Only a Scan reads contacts and events, and Plan.Pieces lists every Scan. The caller applies its rules of access to their final
//     plans, so nothing that is moved into a piece escapes them.
//   - All pieces have the same clock.
//   - A quotient stays one in every column. Only the last Project rounds those of the answer.
package relational
