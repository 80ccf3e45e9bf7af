package main

import (
	"time"

	"github.com/musterdb/muster/cluster/backup"
	"github.com/musterdb/muster/cluster/node"
)

// backupFlags are the options of serve about backups.
type backupFlags struct {
	BackupTo         string        `help:"Destination of scheduled backups: a folder, or s3://BUCKET/PREFIX. In a cluster, one node takes each backup." placeholder:"STORE" env:"MUSTER_BACKUP_TO"`
	BackupEvery      time.Duration `help:"Time between scheduled backups, ${default} unless given." default:"24h" placeholder:"TIME" env:"MUSTER_BACKUP_EVERY"`
	BackupAt         string        `help:"Time of day in UTC at which the schedule starts; default ${default}." default:"00:00" placeholder:"HH:MM" env:"MUSTER_BACKUP_AT"`
	BackupKeep       uint16        `help:"Number of recent scheduled backups to keep; default ${default}." default:"3" placeholder:"N" env:"MUSTER_BACKUP_KEEP"`
	BackupKeepDays   uint16        `help:"Number of daily backups to keep; default ${default}." default:"7" placeholder:"N" env:"MUSTER_BACKUP_KEEP_DAYS"`
	BackupKeepWeeks  uint16        `help:"Number of weekly backups to keep; default ${default}." default:"4" placeholder:"N" env:"MUSTER_BACKUP_KEEP_WEEKS"`
	BackupKeepMonths uint16        `help:"Number of monthly backups to keep; default ${default}." default:"3" placeholder:"N" env:"MUSTER_BACKUP_KEEP_MONTHS"`
	BackupRecipient  []string      `help:"Encrypt all backups in stores to these age public keys." placeholder:"KEY" env:"MUSTER_BACKUP_RECIPIENT"`
}

func (f backupFlags) configure(cfg *node.Config) (err error) {
	if cfg.BackupRecipients, err = backup.ParseRecipients(f.BackupRecipient); err != nil {
		return usagef("--backup-recipient: %v", err)
	}
	if f.BackupTo == "" {
		return nil
	}
	at, err := time.Parse("15:04", f.BackupAt)
	if err != nil {
		return usagef("--backup-at is a time of day in UTC, such as 02:30")
	}
	location, err := storeLocation(f.BackupTo)
	if err != nil {
		return err
	}
	cfg.BackupSchedule = node.BackupSchedule{
		Location: location, Every: f.BackupEvery, Offset: time.Duration(at.Hour())*time.Hour + time.Duration(at.Minute())*time.Minute,
		Keep: backup.Retention{Newest: int(f.BackupKeep), Days: int(f.BackupKeepDays), Weeks: int(f.BackupKeepWeeks), Months: int(f.BackupKeepMonths)},
	}
	if err := cfg.BackupSchedule.Check(cfg.Dir); err != nil {
		return usagef("the schedule of --backup-to: %v", err)
	}
	return nil
}
