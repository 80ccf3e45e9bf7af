package campaign

import (
	"cmp"
	"fmt"
	"maps"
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
	HeldBackBy        string // the reasons, each with its count
	Error             string
	IsFailing         bool // its receiver accepts nothing at present
}

// StatusOf joins a campaign's stored counts and those of its triggers. The maps are by the ids of triggers.
func StatusOf(c *catalog.Campaign, triggers []*catalog.Trigger, senders map[uint64]trigger.Status, ledgers map[uint64]guard.Summary, clock int64) Status {
	s := Status{CampaignCounts: c.Counts, State: string(c.State)}
	if c.OnlyPlanned {
		return s
	}
	parked, failure := parkedIn(triggers)
	s.Failed += parked
	var followUps, parkedFollowUps int64
	var hold string
	var isFailing bool
	for _, t := range triggers {
		hold = cmp.Or(hold, senders[t.ID].Hold)
		isFailing = isFailing || senders[t.ID].Failing
		delivered := int64(max(t.Delivered, senders[t.ID].Delivered))
		s.Error = cmp.Or(strings.ReplaceAll(strings.Split(t.Reason, ", and RESUME TRIGGER")[0], "RESUME TRIGGER", "RESUME CAMPAIGN"), s.Error, explained(senders[t.ID]))
		if t.Campaign.Fallback {
			s.FallbackSent += delivered
		}
		if t.Campaign.FollowsUp() {
			followUps = waitingIn(ledgers[t.ID])
			parkedFollowUps = int64(len(t.Parked))
			continue
		}
		s.Sent += delivered
	}
	reasons := heldBackBy(triggers, ledgers)
	s.HeldBack += totalOf(reasons)
	maps.Copy(reasons, c.HeldBackBy)
	// An address is one recipient, and is not held back if a duplicate has stood in.
	absent := deduct(reasons, s.ForAbsent, guard.Deleted, guard.NoAddress)
	s.Recipients -= absent
	s.HeldBack -= absent
	s.Error = cmp.Or(c.Error, s.Error, failure)
	rest := max(s.Recipients-s.Sent-s.HeldBack-s.Failed+parkedFollowUps, 0)
	if c.Ended() {
		s.HeldBack += rest
		// A recipient who was deleted before its mail reached a ledger has no reason there.
		if c.State == catalog.CampaignDone {
			unseen := max(0, min(s.HeldBack-totalOf(reasons), s.ForAbsent-absent))
			s.Recipients -= unseen
			s.HeldBack -= unseen
		}
		s.HeldBackBy = listed(withCancelled(c, reasons, s.HeldBack))
		return s
	}
	s.HeldBackBy = listed(reasons)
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
		s.IsFailing = isFailing
	}
	return s
}

func totalOf(counts map[string]int64) (total int64) {
	for _, n := range counts {
		total += n
	}
	return total
}

// deduct takes up to so many from the counts of some reasons, and returns how many there were.
func deduct(counts map[string]int64, most int64, reasons ...guard.Reason) (taken int64) {
	for _, reason := range reasons {
		n := min(counts[reason.String()], most-taken)
		taken += n
		counts[reason.String()] -= n
	}
	maps.DeleteFunc(counts, func(_ string, n int64) bool { return n == 0 })
	return taken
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

// heldBackBy counts the recipients who get no first mail, by reason.
func heldBackBy(triggers []*catalog.Trigger, ledgers map[uint64]guard.Summary) map[string]int64 {
	counts := map[string]int64{}
	for _, t := range triggers {
		if t.Campaign.FollowsUp() {
			continue
		}
		counts[guard.Deleted.String()] += int64(ledgers[t.ID].Erased + t.Skipped)
		for reason, n := range ledgers[t.ID].All {
			if !reason.Waits() {
				counts[reason.String()] += int64(n)
			}
		}
	}
	maps.DeleteFunc(counts, func(_ string, n int64) bool { return n == 0 })
	return counts
}

// withCancelled gives the reason cancelled to those of so many that CANCEL has stopped: the ledgers have given some up, and never read the others.
func withCancelled(c *catalog.Campaign, reasons map[string]int64, heldBack int64) map[string]int64 {
	if c.State != catalog.CampaignCancelled {
		return reasons
	}
	delete(reasons, guard.Resumed.String())
	heldBack -= totalOf(reasons)
	if heldBack > 0 {
		reasons[string(c.State)] = heldBack
	}
	return reasons
}

func listed(counts map[string]int64) string {
	var each []string
	for _, reason := range slices.Sorted(maps.Keys(counts)) {
		each = append(each, fmt.Sprint(reason, " ", counts[reason]))
	}
	return strings.Join(each, ", ")
}

// explained returns a sender's last error with the reason that the receiver gave.
func explained(s trigger.Status) string {
	if s.Error == "" || s.Reason == "" {
		return s.Error
	}
	return s.Error + ": " + s.Reason
}
