// Package backups makes consistent backups of a running cluster and restores them, without ever bringing an erased contact back.
// The format of a store of backups belongs to cluster/backup.
//
// A backup into a store takes these steps, all on the node that got the request (backup.go):
//
//  1. Register the store in the catalog. From then on every erasure is also sent to the store.
//  2. Take a backup point (point.go): the leaders of all groups hold their proposals back, pin their state, and let go.
//  3. Copy the feeds and the pinned images, while writes go on. Other nodes stream theirs (point_remote.go).
//  4. Commit the manifest, with the erasure ledger. Before that the store has no new backup.
//
// The erasure ledger is the list of all erased contacts, as salted hashes. The catalog has it, and each store has a copy that grows
// after its backups are made (ledger.go, stores.go). A restore takes these steps:
//
//  1. Write a data folder from the backup, with the store's ledger beside it and the marker last (restore_*.go). No node runs yet.
//  2. At the first start, branch the feeds: transition numbers after the backup may have been handed out before (restorer.go).
//  3. Repeat the erasures that the store's ledger has and the restored catalog lacks (replay.go, replay_heirs.go).
//  4. Delete the ledger's file. Only then do clients and triggers see the data.
//
// Refusals, masks, channels, the role unsubscribed, pauses and cancellations outlast a restore too. The stores keep them by tenant
// (protections_store.go), and step 3 applies those that came after the backup (protections_replay.go).
//
// One base can also be backed up alone (backup_base.go), and restored into the running cluster (online.go).
//
// Invariants:
//
//   - A backup is causally consistent. It has every write that was acknowledged before it began. With any write it has all that
//     were acknowledged before that one began, and no group in it knows of a schema that its catalog lacks.
//   - An erasure is in a backup point, or in the ledger of that backup's store, or an alarm says that the store lacks it.
//   - Steps 2 to 4 of a restore are idempotent. A start that is interrupted repeats them.
//   - A restored copy never writes to the store of its original until an operator makes a backup there by hand.
//   - A server on a copied folder writes a branch of its own, and takes nothing from its original's (branches.go).
package backups
