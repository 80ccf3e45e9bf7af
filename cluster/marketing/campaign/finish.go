package campaign

import (
	"context"
	"slices"
	"time"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/internal/wait"
	"github.com/musterdb/muster/cluster/live/guard"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/storage/schema"
)

// finish waits until the campaign's triggers have nothing left to do, and then ends it.
func (w *worker) finish(ctx context.Context) error {
	if err := w.awaitEnd(ctx); err != nil {
		return err
	}
	p, err := w.read(ctx)
	if err != nil {
		return err
	}
	if err := w.settleDuplicates(ctx, p); err != nil {
		return err
	}
	followUps, err := p.Row(ctx, "COUNT DID "+p.mails(followUpTrigger))
	if err != nil {
		return err
	}
	_, stored, triggers, err := w.current()
	if err != nil {
		return err
	}
	ledgers, err := w.Node.GuardSummaries(ctx, p.Schema)
	if err != nil {
		return err
	}
	senders, err := w.Node.TriggerStatus(ctx, p.Schema)
	if err != nil {
		return err
	}
	// The recorded mails lack those of contacts who were merged or deleted since, and the triggers those that CANCEL has cut off.
	delivered := StatusOf(stored, triggers, senders, ledgers, p.Options.Clock)
	parked, failure := parkedIn(triggers)
	// The commit ends this worker's context.
	cleanUp, cancel := context.WithTimeout(context.WithoutCancel(ctx), 5*time.Second)
	defer cancel()
	defer w.Host.AfterTriggers(cleanUp, p.Schema)
	return w.commit(ctx, func(ch *catalog.CampaignChange) {
		next := ch.Next
		if next.State == catalog.CampaignActive {
			next.State = catalog.CampaignDone
			next.EndedAt = p.Options.Clock
			if parked > 0 {
				return
			}
		}
		ch.Control = catalog.OpDropTrigger
		next.Counts.Sent = max(p.Campaign.Counts.Sent, min(delivered.Sent, delivered.Recipients))
		next.Counts.FallbackSent = max(p.Campaign.Counts.FallbackSent+followUps[0].I, delivered.FallbackSent)
		next.Counts.Failed = parked
		next.Error = failure
		next.HeldBackBy = heldBackBy(triggers, ledgers)
		next.Ledgers = ledgersToKeep(triggers, ledgers)
	})
}

// ledgersToKeep returns the ids of the triggers that have held mails back, and have nothing else, by their names.
func ledgersToKeep(triggers []*catalog.Trigger, ledgers map[uint64]guard.Summary) map[string]uint64 {
	kept := map[string]uint64{}
	for _, t := range triggers {
		if s := ledgers[t.ID]; s.Fired > t.Delivered && waitingIn(s) == 0 && len(t.Parked) == 0 {
			kept[t.Name] = t.ID
		}
	}
	return kept
}

// parkedIn returns how many mails some triggers have parked, and why the last one.
func parkedIn(triggers []*catalog.Trigger) (parked int64, failure string) {
	for _, t := range triggers {
		if n := len(t.Parked); n > 0 {
			parked += int64(n)
			failure = t.Parked[n-1].Error
		}
	}
	return parked, failure
}

func (w *worker) awaitEnd(ctx context.Context) error {
	if w.stage.state == catalog.CampaignCancelled {
		if err := w.endEarlierPlans(ctx); err != nil {
			return err
		}
		return w.awaitLedgers(ctx, func(_ *catalog.Trigger, s guard.Summary) bool {
			return waitingIn(s) == 0 || s.ByReason[guard.Resumed] > 0
		})
	}
	err := w.await(ctx, checkEvery, func(sch *schema.Schema, c *catalog.Campaign, triggers []*catalog.Trigger) (bool, error) {
		now := w.Node.Clock(sch)
		if c.State == catalog.CampaignActive {
			return now >= c.Counts.LastDue, nil
		}
		parked, _ := parkedIn(triggers)
		return parked == 0 || now >= c.EndedAt+keepParked, nil
	})
	if err != nil {
		return err
	}
	for more := true; more; {
		if err := w.awaitDrained(ctx, false); err != nil {
			return err
		}
		more, err = w.planStandIns(ctx)
		if err != nil {
			return err
		}
	}
	if err := w.endEarlierPlans(ctx); err != nil {
		return err
	}
	if err := w.settleBeforeFollowUps(ctx); err != nil {
		return err
	}
	// Only when the last mail is recorded is it known where the feed of the follow-ups ends.
	return w.awaitDrained(ctx, true)
}

// awaitDrained returns when the triggers on the plan, or else the one that follows up, have read all events that there are now, and
// none of these waits or is being retried.
func (w *worker) awaitDrained(ctx context.Context, followUp bool) error {
	sch, _, triggers, err := w.current()
	i := slices.IndexFunc(triggers, func(t *catalog.Trigger) bool { return t.Campaign.FollowsUp() == followUp })
	if err != nil || i < 0 {
		return err
	}
	feed, err := w.Node.Subscribe(ctx, sch, node.SubscribeOptions{Segments: []schema.SegmentID{triggers[i].Segment}})
	if err != nil {
		return err
	}
	end := feed.Position()
	feed.Close()
	drained := func(t *catalog.Trigger, s guard.Summary) bool {
		return t.Campaign.FollowsUp() != followUp || hasPassed(t, end) && waitingIn(s) == 0
	}
	if err := w.awaitLedgers(ctx, drained); err != nil {
		return err
	}
	if err := w.awaitRetries(ctx, followUp); err != nil {
		return err
	}
	// Ledgers are not read at one moment, so a merge may have taken a mail from one that was read later to one that was read earlier.
	return w.awaitLedgers(ctx, drained)
}

// awaitRetries returns when those triggers have given up what they have parked.
func (w *worker) awaitRetries(ctx context.Context, followUp bool) error {
	return w.await(ctx, time.Second, func(sch *schema.Schema, c *catalog.Campaign, triggers []*catalog.Trigger) (bool, error) {
		senders, err := w.Node.TriggerStatus(ctx, sch)
		retries := func(t *catalog.Trigger) bool {
			return t.Campaign.FollowsUp() == followUp && len(t.Parked) > 0 && !senders[t.ID].GivenUp
		}
		return c.Ended() || !slices.ContainsFunc(triggers, retries), err
	})
}

func hasPassed(t *catalog.Trigger, end node.Position) bool {
	saved, err := node.ParsePosition(t.Position)
	for shard := range schema.Groups {
		read, _ := saved.NumberIn(shard)
		if last, _ := end.NumberIn(shard); read < last {
			return false
		}
	}
	return err == nil
}

// awaitLedgers returns when something holds for each trigger. Its position is read before its ledgers.
func (w *worker) awaitLedgers(ctx context.Context, holds func(*catalog.Trigger, guard.Summary) bool) error {
	const longestPause = 5 * time.Second // a summary walks over all that waits
	return w.await(ctx, longestPause, func(sch *schema.Schema, _ *catalog.Campaign, triggers []*catalog.Trigger) (bool, error) {
		summaries, err := w.Node.GuardSummaries(ctx, sch)
		return !slices.ContainsFunc(triggers, func(t *catalog.Trigger) bool { return !holds(t, summaries[t.ID]) }), err
	})
}

// await polls, with pauses that grow up to a bound.
func (w *worker) await(ctx context.Context, longest time.Duration, done func(*schema.Schema, *catalog.Campaign, []*catalog.Trigger) (bool, error)) error {
	for pause := checkEvery; ; pause = min(pause+pause/16, longest) {
		sch, c, triggers, err := w.current()
		if err != nil {
			return err
		}
		if ok, err := done(sch, c, triggers); ok || err != nil {
			return err
		}
		if err := wait.For(ctx, pause); err != nil {
			return err
		}
	}
}
