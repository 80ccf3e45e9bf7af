// Package node is one server of a cluster: it owns its replicas of the catalog's group and of any of the 16 data groups, and reaches
// the others through their leaders (route.go). It brings writes to the groups that hold their contacts, brings schema changes to
// shards before the first write that needs them, keeps the housekeeping of shards going, asks all shards of a base when a plan is
// evaluated, and moves replicas. What belongs to a group's leader is in lead.go. Node itself routes, reads and writes; each other
// job is a part with its own state, listed in its fields.
//
// It does not parse or bind statements (cluster/api), does not decide where replicas belong (cluster/catalog/placement), and does not know
// how a group replicates (cluster/replica) or how a shard stores (engine).
package node
