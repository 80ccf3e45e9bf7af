package main

import (
	"time"

	"github.com/musterdb/muster/cluster/backup"
	"github.com/musterdb/muster/cluster/node"
)

// backupFlags are the options of serve about backups.
type backupFlags struct {
	BackupTo         string        `help:"Make backups by a schedule into a store: a folder, or s3://BUCKET/PREFIX. One node of a cluster makes each." placeholder:"STORE" env:"MUSTER_BACKUP_TO"`
	BackupEvery      time.Duration `help:"Time between scheduled backups, ${default} unless given." default:"24h" placeholder:"TIME" env:"MUSTER_BACKUP_EVERY"`
	BackupAt         string        `help:"Time of day in UTC from which that is counted, ${default} unless given." default:"00:00" placeholder:"HH:MM" env:"MUSTER_BACKUP_AT"`
	BackupKeep       uint16        `help:"How many of the newest scheduled backups stay, ${default} unless given." default:"3" placeholder:"N" env:"MUSTER_BACKUP_KEEP"`
	BackupKeepDays   uint16        `help:"Of how many days the last one stays, ${default} unless given." default:"7" placeholder:"N" env:"MUSTER_BACKUP_KEEP_DAYS"`
	BackupKeepWeeks  uint16        `help:"Of how many weeks the last one stays, ${default} unless given." default:"4" placeholder:"N" env:"MUSTER_BACKUP_KEEP_WEEKS"`
	BackupKeepMonths uint16        `help:"Of how many months the last one stays, ${default} unless given." default:"3" placeholder:"N" env:"MUSTER_BACKUP_KEEP_MONTHS"`
	BackupRecipient  []string      `help:"Public keys of age that all backups into stores are encrypted to." placeholder:"KEY" env:"MUSTER_BACKUP_RECIPIENT"`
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
