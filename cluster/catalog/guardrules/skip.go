package guardrules

import "github.com/musterdb/muster/query/calendar"

// Skip is what RESUME TRIGGER … SKIP BEFORE gives up: the transitions that a running trigger would have sent before an instant. It has
// the delay and the hours of that moment, so that a later change of the rules skips neither more nor less.
type Skip struct {
	Before int64 `json:"before"`          // ms
	After  int64 `json:"after,omitempty"` // Rules.After
	Hours  Hours `json:"hours,omitzero"`
}

// Covers says whether a transition that was due at an instant is skipped. zone is the contact's; with nil the hours are ignored.
func (s Skip) Covers(due int64, zone *calendar.Zone) bool {
	return s.Before != 0 && due+s.After < s.Before && s.SendableAt(due, zone) < s.Before
}

// SendableAt returns when a running trigger would have sent a transition. The arguments are those of Covers.
func (s Skip) SendableAt(due int64, zone *calendar.Zone) int64 {
	if zone == nil || !s.Hours.Given() {
		return due + s.After
	}
	return s.Hours.Next(due+s.After, zone)
}

// SkipEnd is 1 more than the number that a shard's feed was to give its next transition when a Skip was set. 0 if that is not known.
type SkipEnd uint64

// Spares says that a transition is newer than the Skip, and only seems to be old because the clock was set back. What the shard
// derives later under a sound clock is recorded at Before or after it.
func (end SkipEnd) Spares(skip Skip, number uint64, at int64) bool {
	return end != 0 && number+1 >= uint64(end) && at < skip.Before
}
