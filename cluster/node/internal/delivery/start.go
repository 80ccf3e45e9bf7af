package delivery

import (
	"context"
	"errors"
	"time"

	"github.com/musterdb/muster/cluster/internal/wait"
)

const (
	pausedAtStart = "a server was started with --pause-triggers; RESUME TRIGGER goes on where it was, and RESUME TRIGGER … FROM NOW skips what waits"
	// pauseAgainAfter is how long a node of a cluster waits before it tries again to pause the triggers.
	pauseAgainAfter = 100 * time.Millisecond
)

var errTriggersNotPaused = errors.New("this node was started with --pause-triggers, and has not yet paused them in the catalog")

// Start lets this node deliver triggers whenever it leads the catalog. With Config.PauseTriggers it first pauses all triggers in the
// catalog, so that every other leader, and a later start without the option, finds them paused too.
func (d *Manager) Start() error {
	switch {
	case !d.cfg.PauseTriggers, d.host.StartedRestored():
		// A restore must repeat its erasures before any trigger reads the feeds. It also pauses the triggers before any node serves, so
		// pausing them here could only undo a RESUME.
		d.host.AfterRestore(func() { close(d.serving) })
	case !d.cfg.Marker.InCluster():
		return d.pauseTriggers(d.cfg.Running)
	default:
		// A member of a cluster needs a leader for this, and its start must not wait for other nodes. It is not ready until it is done.
		ctx := d.cfg.Running
		d.host.Go(func() {
			for d.host.Restoring() != nil || d.pauseTriggers(ctx) != nil {
				if wait.For(ctx, pauseAgainAfter) != nil {
					return
				}
			}
		})
	}
	return nil
}

// pauseTriggers pauses the triggers of all bases, and then lets delivery begin.
func (d *Manager) pauseTriggers(ctx context.Context) error {
	if err := d.host.SyncCatalog(ctx); err != nil {
		return err
	}
	for _, sch := range d.cat.Bases() {
		if _, err := d.cat.PauseTriggers(ctx, sch, pausedAtStart, d.host.ProposeCatalog); err != nil {
			return err
		}
	}
	d.cfg.Logger.Warn("all triggers are paused, as --pause-triggers asks; RESUME TRIGGER lets one go on", "triggers", len(d.cat.AllTriggers()))
	close(d.serving)
	return nil
}

// Ready says why a node that is to start with paused triggers is not ready.
func (d *Manager) Ready() error {
	if d.cfg.PauseTriggers && !d.host.StartedRestored() && !d.isServing() {
		return errTriggersNotPaused
	}
	return nil
}
