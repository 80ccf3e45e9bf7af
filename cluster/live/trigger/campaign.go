package trigger

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/internal/wait"
	"github.com/musterdb/muster/cluster/live/guard"
)

// campaignKey returns the key of a campaign's mail, which is the same under every plan and trigger.
func campaignKey(t *catalog.Trigger, contact string) string {
	owner := string(t.TenantInKeys(0))
	if owner == "" {
		owner = fmt.Sprint(cmp.Or(t.KeyBase, t.Base))
	}
	return digest(fmt.Appendf(nil, "campaign %s %q %t %s", owner, t.Campaign.Name, t.Campaign.Fallback, contact))
}

// asSent returns a trigger as its sender must treat it.
func asSent(t *catalog.Trigger) *catalog.Trigger {
	if t.Campaign == nil || !t.Campaign.Planning {
		return t
	}
	held := *t
	held.Paused = true
	return &held
}

// campaign returns the present state of the sender's campaign, or nil.
func (s *sender) campaign() *catalog.Campaign {
	if s.trigger.Campaign == nil {
		return nil
	}
	c, _ := s.catalog.Campaign(s.trigger.Base, s.trigger.Campaign.Name)
	return c
}

// campaignSettings returns what the ledgers need to carry unanswered mails from one plan to the next.
func (g *gate) campaignSettings() guard.CampaignSettings {
	c := g.campaign()
	if c == nil || c.Claims == 0 || g.trigger.Campaign.FollowsUp() {
		return guard.CampaignSettings{}
	}
	return guard.CampaignSettings{Unanswered: c.UnansweredOn(g.rules.Channel), SentAt: c.SentAt}
}

// acceptEverywhere tells the other shards of the accepted mails that a merge had recorded. That of its source has them as unanswered.
func (g *gate) acceptEverywhere(steps shardSteps, accepted []catalog.Transition) {
	for i := range accepted {
		tr := &accepted[i]
		if mail := g.mails[mailIDOf(tr)]; mail == nil || !mail.isRecorded {
			continue
		}
		for shard := range g.reports {
			if shard != g.ledgers.ShardOf(tr.Contact) {
				step := steps.of(shard)
				step.Settled = append(step.Settled, ledgerKey(tr))
				step.Outcome = guard.Accepted
			}
		}
	}
}

// stopRetriesIfDone leaves the failed mails of a campaign that has ended to RESUME, since its owner may have sent them another way.
func (s *sender) stopRetriesIfDone() {
	if !s.retryParked && len(s.timers.suspects) == 0 {
		return
	}
	if c := s.campaign(); c != nil && c.Ended() {
		s.retryParked = false
		s.timers.suspects = nil
	}
}

// hasGivenUp says that each parked transition has had all its retries. Those of an earlier sender get another.
func (s *sender) hasGivenUp() bool {
	return len(s.timers.suspects) == 0 && (len(s.trigger.Parked) == 0 || s.timers.hasResent)
}

// AwaitSenders returns when the senders of the earlier revisions of some triggers have ended, and those of the triggers that they replace.
func (d *Dispatcher) AwaitSenders(ctx context.Context, triggers []*catalog.Trigger) error {
	for slices.ContainsFunc(triggers, d.hasEarlierSender) {
		if err := wait.For(ctx, 2*time.Millisecond); err != nil {
			return err
		}
	}
	return nil
}

func (d *Dispatcher) hasEarlierSender(t *catalog.Trigger) (has bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if w := d.bases[t.Base].workerOf(t); w != nil {
		// A newer trigger that has replaced t is no earlier sender.
		isReplaced := w.trigger != t.ID && d.current(t) != nil
		w.status.update(func(st *Status) {
			has = isReplaced || st.awaitsReplaced || w.trigger == t.ID && st.revision < t.Revision
		})
	}
	return has
}

// workerOf returns the worker of a campaign's trigger under any plan, or nil.
func (b baseSenders) workerOf(t *catalog.Trigger) *worker {
	if w := b.workers[t.ID]; w != nil || t.Campaign == nil {
		return w
	}
	for _, w := range b.workers {
		if w.name == t.Name {
			return w
		}
	}
	return nil
}
