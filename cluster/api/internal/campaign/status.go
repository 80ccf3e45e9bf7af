package campaign

import (
	"cmp"
	"slices"
	"strings"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/live/guard"
	"github.com/musterdb/muster/cluster/live/trigger"
)

// Status is how far a campaign has come.
type Status struct {
	catalog.CampaignCounts
	State             string
	Waiting, HeldBack int64
	Error             string
}

// StatusOf joins a campaign's stored counts and those of its triggers. The maps are by the ids of triggers.
func StatusOf(c *catalog.Campaign, triggers []*catalog.Trigger, senders map[uint64]trigger.Status, ledgers map[uint64]guard.Summary, clock int64) Status {
	s := Status{CampaignCounts: c.Counts, State: string(c.State)}
	parked, failure := parkedIn(triggers)
	s.Failed += parked
	var followUps, parkedFollowUps int64
	var hold string
	for _, t := range triggers {
		hold = cmp.Or(hold, senders[t.ID].Hold)
		delivered := int64(max(t.Delivered, senders[t.ID].Delivered))
		s.Error = cmp.Or(strings.ReplaceAll(strings.Split(t.Reason, ", and RESUME TRIGGER")[0], "RESUME TRIGGER", "RESUME CAMPAIGN"), s.Error, senders[t.ID].Error)
		if t.Campaign.Fallback {
			s.FallbackSent += delivered
		}
		if t.Campaign.FollowsUp() {
			followUps = waitingIn(ledgers[t.ID])
			parkedFollowUps = int64(len(t.Parked))
			continue
		}
		s.Sent += delivered
		s.HeldBack += heldBackIn(ledgers[t.ID]) + int64(t.Skipped)
	}
	s.Error = cmp.Or(c.Error, s.Error, failure)
	rest := max(s.Recipients-s.Sent-s.HeldBack-s.Failed+parkedFollowUps, 0)
	if c.Ended() {
		s.HeldBack += rest
		return s
	}
	s.Waiting = rest + followUps
	switch {
	case IsPaused(triggers):
		s.State = "paused"
	case hold != "":
		s.State = "paused"
		s.Error = hold
	case c.State != catalog.CampaignActive:
	case s.Sent == 0 && clock < s.FirstDue-1: // the clock of a plan is a millisecond ahead
		s.State = "scheduled"
	default:
		s.State = "sending"
	}
	return s
}

// IsPaused says whether one of a campaign's triggers is.
func IsPaused(triggers []*catalog.Trigger) bool {
	return slices.ContainsFunc(triggers, func(t *catalog.Trigger) bool { return t.Paused })
}

func waitingIn(s guard.Summary) (waiting int64) {
	for reason, n := range s.All {
		if reason.Waits() {
			waiting += int64(n)
		}
	}
	return waiting
}

func heldBackIn(s guard.Summary) int64 {
	held := s.Erased
	for reason, n := range s.All {
		if !reason.Waits() {
			held += n
		}
	}
	return int64(held)
}
