// Package node is one server of a cluster. It holds a replica of the catalog and replicas of any of the 16 data groups, and
// coordinates the reads and writes that reach it, wherever their data is. A node that is alone runs the same code with all groups.
//
// A group is one Raft log with its state machine. A base is one tenant's database, and a shard is the part of a base in one group.
// The catalog is the state of a group of its own, and has the schemas. An image is a Raft snapshot. A stamp is the time that a group's
// leader gives to a command. A function whose name ends in Here handles a call on the node that has to answer it, mostly a leader.
//
// [Open] takes these steps:
//
//  1. Lock the data folder and check its format (internal/datadir).
//  2. Open the peer port. A new node waits here until a cluster takes it in (internal/membership).
//  3. Register the handlers of all calls, and recover the replicas from their images and logs (groups.go).
//  4. On a node that is alone, check that the catalog is as new as the groups (catalog_check.go), and finish what a stop has left
//     half done (lead.go). In a cluster, each new leader of the catalog does the latter.
//  5. Complete a restore (internal/backups). Only then start the clock of live segments, and the triggers (internal/delivery).
//
// The main paths are each described at the top of a file:
//
//	a write             propose.go
//	a read              read_task.go
//	a schema change     schema_change.go
//	a live segment      live_define.go
//	an erasure          erase.go
//	a moved replica     placement.go
//
// Invariants:
//
//   - The catalog is written before the groups. A group may lag behind it, but never has a schema that it has not committed.
//   - A shard gets a schema before the first row that needs it.
//   - A write is acknowledged only when a majority of each of its groups has it on disk. Retries between nodes never apply it twice.
//   - A linearizable read sees every write that was acknowledged before it began, and its clock is not before their stamps.
//   - Nothing is written that the previous release could not read, until the cluster's version is raised (version.go).
//   - Nothing is served or proposed below catalog.FloorVersion (upgrade_floor.go).
//
// The package does not parse or bind statements (cluster/api), decide where replicas belong (cluster/catalog/placement), replicate a
// log (cluster/replica) or store a shard (engine).
package node
