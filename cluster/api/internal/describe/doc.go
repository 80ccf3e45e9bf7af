// Package describe owns the statements that tell about a base or about another statement: SHOW, DESCRIBE and EXPLAIN.
// Each answers one small table and changes nothing. The package does not know who asks and sets no limits: cluster/api
// hands it the schema and the binder of the caller's session.
package describe
