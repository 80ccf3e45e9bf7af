// Package membership makes a node one of a cluster. It knows who this node is, which other nodes are up and who leads each group. It
// begins and joins clusters, moves replicas and leaders, and describes all that as a status with alarms.
//
// A [Member] goes through these steps:
//
//  1. [New] reads the record of the node's past (record.go).
//  2. [Member.Connect] opens the peer port. A member checks that its folder is no copy of a running node's (identity.go). A new node
//     waits until it is taken in (join.go) or told to found a cluster (lobby.go). A member of a cluster that is too old to
//     serve waits until all members run this release (upgrade.go).
//  3. The node opens its replicas, and [Member.FollowCluster] starts the loops. Each node exchanges reports with every other one
//     (reports.go), routes around cut links (links.go), and gives up leading when it is short of disk or memory (capacity.go,
//     handover.go).
//  4. While the node leads the catalog, [Member.Reconcile] edits the placement, and has the leader of each group change its members
//     one step at a time (reconcile.go). Operators change the placement through [Member.Operate].
//  5. [Member.HandOver] passes on what the node leads before it stops.
//
// Invariants:
//
//   - Reports are hints. Nothing that is stored or answered depends on their being fresh: a wrong leader refuses the call.
//   - One process holds a node's id. A second one, on a copy of the folder, is refused and stays silent.
//   - A node whose folder was rolled back may have forgotten entries that it acknowledged. From when that is noticed, each of its
//     replicas stays out of elections until it has caught up (lineage.go).
//   - Nodes that list each other in Join found at most one cluster, unless an operator forces it. A node at whose address a cluster
//     looks for a member does not serve alone (outsider.go).
//   - Only the catalog's leader edits the placement, one edit at a time, and it never forwards an edit.
//   - The first replica of a group that differed from the majority is kept until an operator clears the alarm (aside.go).
//
// The package does not decide where replicas belong (cluster/catalog/placement), and opens no replica: its [Host] does.
package membership
