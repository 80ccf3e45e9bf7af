package node

import (
	"context"

	"github.com/musterdb/muster/cluster/live"
	"github.com/musterdb/muster/storage/schema"
)

// correct brings the live segments of a base to the rules of the cluster's version. A base from an old release may lack all corrections.
func (ls *liveSegments) correct(ctx context.Context, sch *schema.Schema) error {
	if !live.Any(sch) {
		return nil
	}
	for range live.Corrections {
		d, err := ls.definitionsOf(ctx, ls.node.newest(sch))
		if err != nil || !d.Uncorrected(ls.derivation()) {
			return err
		}
		if err := ls.correctOnce(ctx, sch); err != nil {
			return err
		}
	}
	return nil
}

// correctOnce makes the oldest correction that a base lacks.
func (ls *liveSegments) correctOnce(ctx context.Context, sch *schema.Schema) error {
	// The correction is silent, so what has moved ranks since their last refresh is recorded first. A failure is noted as a stall.
	_ = ls.renewBoundaries(ctx, sch, func(*schema.Segment) bool { return true })
	ls.renewing.Lock(sch.Base)
	defer ls.renewing.Unlock(sch.Base)
	// For the same reason, every group must have all earlier changes.
	if err := ls.syncLive(ctx, sch, nil); err != nil {
		return err
	}
	sch = ls.node.newest(sch)
	d, err := ls.definitionsOf(ctx, sch)
	if err != nil || !d.Uncorrected(ls.derivation()) {
		return err
	}
	correction, err := d.Correct(ls.liveSource(ctx, sch))
	if err != nil {
		return err
	}
	return ls.syncLive(ctx, sch, &correction)
}

// correctAll is called when the version has risen, so that the next write is judged by the corrected rules. The loop that refreshes
// boundaries makes up for what fails here.
func (ls *liveSegments) correctAll(ctx context.Context) {
	for _, sch := range ls.node.cat.Bases() {
		err := ls.correct(ctx, sch)
		if err == nil && sch.HasEventFeeds() { // their events get serials only under the newest derivation
			err = ls.syncLive(ctx, sch, nil)
		}
		if err != nil {
			ls.node.cfg.Logger.Warn("live segments still have the rules from before the upgrade; it is tried again", "base", sch.Name, "err", err)
		}
	}
}
