package guard

import (
	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/cluster/catalog/guardrules"
	"github.com/musterdb/muster/storage/schema"
)

// Outcome is what became of an attempt to post transitions.
type Outcome uint8

// The outcomes.
const (
	Accepted  Outcome = iota
	Refused           // the receiver has certainly not taken them
	Uncertain         // there was no answer
	Withdrawn         // no request can be made of them, and none will be
)

// Step is what the sender of a trigger tells a ledger and asks of it. The parts take effect in the order of the fields. A step counts
// only if it comes from the sender that opened the trigger last, and has a higher Number than the one before it.
type Step struct {
	Trigger uint64
	Sender  uint64 // a random id, new for each sender
	Number  uint64 // from 1 on
	// ChannelKeep is the longest period of any cap on the trigger's channel, ms.
	ChannelKeep int64
	// StepKeeps is the same for each of Rules.ChannelsOfSteps.
	StepKeeps []int64

	Open *Opening

	// Settled are offered transitions whose request has ended with Outcome.
	Settled []Key
	Outcome Outcome

	// With SetsParked, Parked lists all transitions of this shard that the catalog has parked. Parked items that it lacks are discarded.
	SetsParked bool
	Parked     []Key

	// Arrivals are in the order of the feed, and deduplicated by their numbers. Members listed by FROM START have no numbers. Their
	// step has a Page other than 0, and they are all ignored if the last such step had the same.
	Arrivals []Arrival
	Page     uint64
	// Early says that the arrivals are some of the events that lie ahead of the sender's position, and will come again.
	Early bool

	// Overtaken are offered transitions whose contacts have a later one that the sender has not read yet.
	Overtaken []Key

	// Unmet and Missing are nominated events for which the condition does not hold, and which are no longer stored.
	Unmet, Missing []Key
	// Barred are offers that the last check before their request has stopped.
	Barred []Barred

	// Retry are offered again if the rules still let them go. Take asks for up to so many others.
	Retry []Key
	Take  int
	// Values is nil, or has for each of Retry the properties that its mail is recorded with (eventref.EncodeValues). It needs
	// Settings.Identity.
	Values []string
	// Verdicts are those of Retry whose recipients the sender's check has barred. The ledger's own reasons come first. Without
	// Settings.ChecksFirst they judge only what SKIP BEFORE gives up, and need Settings.ChecksSkipped.
	Verdicts []Barred
	// Addresses has what the step claims and releases of a campaign's addresses.
	Addresses Addresses
}

// PageAt returns the Step.Page of the listed members that are saved with a position, under a Settings.Epoch. It is never 0.
func PageAt(position string, epoch uint64) uint64 { return xxh3.HashStringSeed(position, epoch) | 1 }

// Barred is an offer that must not be handed over.
type Barred struct {
	Key    Key
	Reason Reason
}

// Opening is how a sender takes a trigger over.
type Opening struct {
	// Previous is the sender that has the trigger, or 0. So an opening that was held up cannot undo a later one.
	Previous uint64 `json:"previous,omitempty"`
	Settings
}

// Settings are what a ledger knows of a trigger's definition. SpelledZones, EvenExpiry, Identity, ChecksFirst and FollowsMerges also
// select rules: a sender sets each wherever it applies, and the log entries of older releases lack them and replay by their old rules.
type Settings struct {
	Rules        Rules            `json:"rules"`
	Segment      schema.SegmentID `json:"segment"`
	OmitsEntered bool             `json:"omits_entered,omitempty"`
	OmitsLeft    bool             `json:"omits_left,omitempty"`
	// SpelledZones has contacts' zones read by calendar.FindSpelled.
	SpelledZones bool `json:"spelled_zones,omitempty"`
	// Epoch changes when RESUME sets another position. What waits is then given up.
	Epoch uint64 `json:"epoch,omitempty"`
	// Skip is catalog.Trigger.Skip.
	Skip guardrules.Skip `json:"skip,omitzero"`
	// SkipEnd is that of this shard.
	SkipEnd guardrules.SkipEnd `json:"skip_end,omitempty"`
	// EvenExpiry has all expired mails forgotten before they are to be kept for longer. Otherwise some would count again.
	EvenExpiry bool `json:"even_expiry,omitempty"`
	// Name is the trigger's, if it records its mails.
	Name string `json:"name,omitempty"`
	// Identity has the ledger follow the rules of data format 14. It is never taken back.
	Identity bool `json:"identity,omitempty"`
	// HasOwnCapOf says that Rules.CapOf is the trigger's own, and not that of its channel. It needs cluster version 15.
	HasOwnCapOf bool `json:"has_own_cap_of,omitempty"`
	// ChecksSkipped says that the sender checks recipients, and that there is a Skip.
	ChecksSkipped bool `json:"checks_skipped,omitempty"`
	// ChecksFirst says that the sender checks recipients before each offer.
	ChecksFirst bool `json:"checks_first,omitempty"`
	// FollowsMerges lets the transitions of a segment go to the target of a merge.
	FollowsMerges bool `json:"follows_merges,omitempty"`
	// Campaign is zero for other triggers.
	Campaign CampaignSettings `json:"campaign,omitzero"`
}

// nominates says whether the sender must judge an item before the ledger does.
func (s *Settings) nominates() bool { return s.Rules.OnEvent || s.ChecksSkipped || s.ChecksFirst }

// Report is what a sender needs to know of a ledger after a step.
type Report struct {
	Sender  uint64       // the one that has the trigger
	Offered []Transition // by the last step; they count as mails until they are settled as refused
	Gone    []Key        // those of Offered whose contacts were deleted
	Waiting int          // without those that are parked
	Parked  int
	Taken   int    // were offered once, and are neither accepted nor parked. They go before all others
	Ready   int    // others whose time has come, counted up to maxReady
	Next    int64  // the first instant at which one is or was ready, math.MaxInt64 if none waits
	Sent    uint64 // transitions that the receiver has ever accepted
	Rate    Window // of mails, if the rules have a rate

	WaitingBytes int64 // about the memory of all pending transitions

	Nominated []Transition // the Taken, if the sender must judge them first
	Early     int          // pending events that have arrived ahead of their turn

	Failure    string // why the last step has held a transition back with the reason Failed
	ParkedKeys []Key  // only in the answer to a read
}
