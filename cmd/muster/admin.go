package main

// adminCmd has the commands of operators.
type adminCmd struct {
	Init     adminInitCmd     `cmd:"" help:"Make a server the first node of a cluster, with all its data."`
	Status   adminStatusCmd   `cmd:"" help:"Show the nodes, what is moving, and alarms."`
	MayStop  adminMayStopCmd  `cmd:"" help:"Say whether all groups would go on if a node stopped now."`
	Join     adminNodeCmd     `cmd:"" help:"Take in a node that was started with --standby, or take back one that was drained."`
	Drain    adminNodeCmd     `cmd:"" help:"Move all data off a node. It goes on answering."`
	Remove   adminNodeCmd     `cmd:"" help:"Move all data off a node, running or lost, and take it out of the cluster."`
	Move     adminMoveCmd     `cmd:"" help:"Move one replica to another node."`
	Transfer adminTransferCmd `cmd:"" help:"Give a group another leader."`
	Finalize adminFinalizeCmd `cmd:"" help:"Make an upgrade final. The release before cannot be started afterwards."`
	Clear    adminClearCmd    `cmd:"" help:"End the alarms about a cloned or rolled-back disk, and about replicas that differed."`
	Backup   adminBackupCmd   `cmd:"" help:"Make, verify and restore backups."`
	Recover  adminRecoverCmd  `cmd:"" help:"Make a node of what is left of a cluster that has lost its quorum."`
	Audit    adminAuditCmd    `cmd:"" help:"Check that an audit log was not changed."`
	Certs    adminCertsCmd    `cmd:"" help:"Make or renew the certificates of servers."`

	SkipEntry adminSkipEntryCmd `cmd:"" help:"Skip the log entry at which all replicas of a group panic."`
}
