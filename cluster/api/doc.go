// Package api owns the one service behind every door. A door names its caller with [Service.As] and gets a [Session].
// The session takes a statement, checks it against limits, binds it, has the node carry it out and hands the answer to
// the door record by record. It passes SHOW, DESCRIBE and EXPLAIN on to cluster/api/internal/describe, and rows to cluster/intake.
//
// Doors are codecs over it. It does not know HTTP (cluster/httpd), does not replicate and does not store (cluster/node
// and below).
package api
