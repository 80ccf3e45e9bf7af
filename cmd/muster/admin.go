package main

// adminCmd has the commands of operators.
type adminCmd struct {
	Init     adminInitCmd     `cmd:"" help:"Initialise a cluster with this server, and its data, as the first node."`
	Status   adminStatusCmd   `cmd:"" help:"Show nodes, rebalancing progress and alarms."`
	MayStop  adminMayStopCmd  `cmd:"" help:"Check whether a node can stop without any group losing its quorum."`
	Join     adminNodeCmd     `cmd:"" help:"Add a node that was started with --standby, or reactivate a drained one."`
	Drain    adminNodeCmd     `cmd:"" help:"Move all data off a node. It keeps serving requests."`
	Remove   adminNodeCmd     `cmd:"" help:"Remove a running or failed node from the cluster, and move its replicas."`
	Move     adminMoveCmd     `cmd:"" help:"Move one replica to another node."`
	Transfer adminTransferCmd `cmd:"" help:"Transfer a group's leadership to another node."`
	Finalize adminFinalizeCmd `cmd:"" help:"Finalize an upgrade. You cannot downgrade afterwards."`
	Clear    adminClearCmd    `cmd:"" help:"Clear alarms about cloned or rolled-back disks and diverged replicas."`
	Backup   adminBackupCmd   `cmd:"" help:"Make, verify and restore backups."`
	Recover  adminRecoverCmd  `cmd:"" help:"Recover a standalone server from a cluster that has lost its quorum."`
	Audit    adminAuditCmd    `cmd:"" help:"Verify that an audit log has not been tampered with."`
	Certs    adminCertsCmd    `cmd:"" help:"Create or renew TLS certificates."`

	SkipEntry adminSkipEntryCmd `cmd:"" help:"Skip the log entry at which all replicas of a group panic."`
}
