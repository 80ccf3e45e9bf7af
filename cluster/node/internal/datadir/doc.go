// Package datadir owns the files of a data folder that belong to no group: the lock, the marker, and the record of how far the logs
// have come. It needs nothing of a running node.
//
// A start takes these steps:
//
//  1. [Lock] takes the folder for this process, before anything is read.
//  2. [MarkerFile.Open] checks that the folder is empty or Muster's, and of a format that this program reads. It gives the node its id.
//  3. [ReadReached] returns the log index that each replica had. A replica that opens with less has lost the end of its log, or comes
//     from an older copy, and is refused.
//  4. Once the replicas are open, [StartReached] keeps those indexes up to date.
//
// Invariants:
//
//   - A folder is a data folder only once it has a marker. A backup, a restore and [Recover] therefore write the marker last.
//   - A change of the marker is durable before anybody can read it.
//   - The marker's format is raised with the version of the cluster, not by the start of a newer program. Until then the release
//     before can open the folder.
//   - The marker names a replica only while the group's directory is that replica's. No voter starts with less than it had.
//   - The recorded indexes name only what was on disk already. They may be late, but are never too high.
//
// The logs and images in the directories of the groups belong to cluster/replica.
package datadir
