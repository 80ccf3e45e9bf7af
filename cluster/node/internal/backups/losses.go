package backups

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/musterdb/muster/cluster/backup"
	"github.com/musterdb/muster/cluster/node/internal/datadir"
	"github.com/musterdb/muster/query/phrase"
)

// A backup of a server that --recover has started with losses would be the newest, which a restore takes by default, and its retention
// would drop the whole ones. So the schedule waits under an alarm, until an operator accepts the state with a manual backup.

func (k *Keeper) hasLosses() bool { return k.marker.Read().Losses != nil }

// lossAlarms returns the alarm, and the command that restores each base that still lacks a shard.
func (k *Keeper) lossAlarms() []string {
	losses := k.marker.Read().Losses
	if losses == nil {
		return nil
	}
	lastWhole := "no whole backup from before then was found; muster admin backup list shows those of a store"
	if losses.Backup != "" {
		lastWhole = fmt.Sprintf("the last whole backup is %s in %s", losses.Backup, losses.Store)
	}
	alarms := []string{fmt.Sprintf("--recover started this server with losses at %s, which /readyz lists, so it makes no scheduled backup (%s); "+
		"restore what is missing or accept the loss, and then run: muster admin backup --to %s",
		time.UnixMilli(losses.Since).UTC().Format(time.RFC3339), lastWhole, cmp.Or(k.cfg.Schedule.Location, losses.Store, "STORE"))}
	for _, base := range losses.Bases {
		// A base that has been restored has another id.
		if sch := k.cat.BaseByID(base); sch != nil {
			alarms = append(alarms, fmt.Sprintf("the base %s has lost data; restore it: muster admin backup restore --from %s --base %[1]s --replace %[3]s",
				phrase.WholeName(sch.Name), cmp.Or(losses.Store, "STORE"), cmp.Or(losses.Backup, "ID")))
		}
	}
	return alarms
}

// announceLosses is called at the start.
func (k *Keeper) announceLosses() {
	if !k.hasLosses() {
		return
	}
	k.noteLastWholeBackup(k.cfg.Running)
	for _, alarm := range k.lossAlarms() {
		k.cfg.Logger.Error(alarm)
	}
	// A store may be out of reach at the start.
	k.host.Every(maintainEvery, func() { k.noteLastWholeBackup(k.cfg.Running) })
}

// noteLastWholeBackup records the backup that the alarms name, unless that is known.
func (k *Keeper) noteLastWholeBackup(ctx context.Context) {
	losses := k.marker.Read().Losses
	if losses == nil || losses.Backup != "" {
		return
	}
	location, last := k.lastBackupUntil(ctx, losses.Since)
	if last.ID == "" {
		return
	}
	next := *losses
	next.Store = location
	next.Backup = last.ID
	err := k.marker.Update(func(m *datadir.Marker) {
		if m.Losses != nil { // a manual backup may have ended meanwhile
			m.Losses = &next
		}
	})
	if err != nil {
		k.cfg.Logger.Warn("the last whole backup could not be recorded; it is tried again", "store", location, "id", last.ID, "err", err)
	}
}

// lastBackupUntil returns the newest backup among the stores that answer in time, and that got none after an instant in ms.
func (k *Keeper) lastBackupUntil(ctx context.Context, instant int64) (location string, last backup.Summary) {
	ctx, cancel := context.WithTimeout(ctx, ledgerTimeout)
	defer cancel()
	type answer struct {
		location string
		latest   backup.Summary
	}
	locations := k.storeLocations()
	answers := make(chan answer, len(locations))
	for _, location := range locations {
		go func() { // not waited for: a folder on a network may hang whatever the context says
			answers <- answer{location, k.latestIn(ctx, location)}
		}()
	}
	for range locations {
		select {
		case a := <-answers:
			if a.latest.Time.After(last.Time) && a.latest.Time.UnixMilli() <= instant {
				location, last = a.location, a.latest
			}
		case <-ctx.Done():
			return location, last
		}
	}
	return location, last
}

func (k *Keeper) storeLocations() (locations []string) {
	for _, s := range k.Stats().Stores {
		locations = append(locations, s.Location)
	}
	return locations
}

// latestIn returns this server's newest whole backup in a store. It is zero if there is none, or the store cannot be read.
func (k *Keeper) latestIn(ctx context.Context, location string) backup.Summary {
	store, err := backup.Open(ctx, location)
	if err != nil {
		return backup.Summary{}
	}
	known := k.cat.Backups()
	latest, _ := store.UsedBy(known.History()).Latest(ctx, backup.Salt(known.Salt))
	return latest
}

// acceptLosses ends the alarm after a manual backup of the whole database. With a schedule, only one to its store counts: an operator
// may well save the damaged state elsewhere before restoring.
func (k *Keeper) acceptLosses(location string) {
	if scheduled := k.cfg.Schedule.Location; !k.hasLosses() || scheduled != "" && scheduled != location {
		return
	}
	if err := k.marker.Update(func(m *datadir.Marker) { m.Losses = nil }); err != nil {
		k.cfg.Logger.Warn("the backup is whole, but the alarm about the losses of --recover could not be ended; make another backup", "err", err)
	}
}
