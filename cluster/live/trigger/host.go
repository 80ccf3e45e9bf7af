package trigger

import (
	"context"
	"encoding/json"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/live/eventref"
	"github.com/musterdb/muster/cluster/live/guard"
	"github.com/musterdb/muster/cluster/transport/broker"
	"github.com/musterdb/muster/cluster/webhook"
	"github.com/musterdb/muster/engine/incremental/transition"
	"github.com/musterdb/muster/storage/schema"
)

// Host is what the senders need of the node that they run on.
type Host interface {
	// Open returns the transitions of a trigger's segment after its position.
	Open(ctx context.Context, t *catalog.Trigger) (Stream, error)
	// Save writes progress to the catalog.
	Save(ctx context.Context, base schema.BaseID, p *catalog.Progress) error
	// Ledgers returns access to the guards' ledgers in the shards of a trigger's base.
	Ledgers(t *catalog.Trigger) (Ledgers, error)
	// Names returns what a trigger's base and segment are called now.
	Names(t *catalog.Trigger) (base, segment string)
	// Fields returns a trigger's attributes of some contacts as JSON objects, nil for each if it sends none. It may answer
	// ErrTooLarge for several contacts that have more than MaxFieldBytes. The empty id has null for each.
	Fields(ctx context.Context, t *catalog.Trigger, contacts []string) ([]json.RawMessage, error)
	// DeletedSince says for each of some transitions whether its contact has been deleted, even if another one has the id by now. It sees
	// all writes that were acknowledged before the call.
	DeletedSince(ctx context.Context, t *catalog.Trigger, part []catalog.Transition) ([]bool, error)
	// Recipients says for each of some transitions whether a trigger may hand it over now, but for the refusals of addresses. It sees
	// all writes that were acknowledged before the call.
	Recipients(ctx context.Context, t *catalog.Trigger, part []catalog.Transition) ([]Recipient, error)
	// Reachable is Recipients for the channels alone.
	Reachable(ctx context.Context, t *catalog.Trigger, part []catalog.Transition) ([]Recipient, error)
	// Addresses returns what reads the addresses on the channel of a campaign's trigger.
	Addresses(t *catalog.Trigger) Addresses
	// Events returns what evaluates the expressions of a trigger on events.
	Events(t *catalog.Trigger) Events
	// Producer returns a producer for the topic of a trigger that writes to Kafka.
	Producer(t *catalog.Trigger) (Producer, error)
	// CheckRoom returns an error while a base refuses writes for want of disk, memory or quota.
	CheckRoom(ctx context.Context, base schema.BaseID) error
	// Memory returns how many bytes the smallest node may use, 0 without a limit, and whether some node is running out of memory.
	Memory() (limit int64, low bool)
}

// Ledgers are what the shards of a base keep for the guards of one trigger. The methods are safe for concurrent use.
type Ledgers interface {
	Shards() int
	ShardOf(contact string) int
	// Clock returns the time of the base, ms.
	Clock() int64
	// Report reads the trigger's state in a shard, and changes nothing.
	Report(ctx context.Context, shard int) (guard.Report, error)
	// Step writes a step to the log of a shard's group, and reports when it is applied.
	Step(ctx context.Context, shard int, step *guard.Step) (guard.Report, error)
	// Overtaken returns the keys of those offers of a shard whose contacts have a later transition in the trigger's segment. It
	// searches only the feed after the position read, and sees all writes that were acknowledged before the call.
	Overtaken(ctx context.Context, shard int, read Position, offers []guard.Transition) ([]guard.Key, error)
}

// Events evaluates the expressions of one trigger on events. Each method answers for every event that it is given, and sees all writes
// that were acknowledged before the call.
type Events interface {
	// Dues returns when the events are due.
	Dues(ctx context.Context, events []eventref.Owned) ([]Due, error)
	// Read returns the mails of the events. It may answer ErrTooLarge for several.
	Read(ctx context.Context, events []eventref.Owned) ([]Mail, error)
	// Latest returns the latest of a contact's events, or the empty Ref.
	Latest(ctx context.Context, contact string) (eventref.Ref, error)
}

// Addresses reads the addresses on the channel of one campaign's trigger.
type Addresses interface {
	// Claims calls use with each claim of a set, perhaps twice. The set 0 has the present addresses of those whom the campaign has mailed.
	Claims(ctx context.Context, set uint64, use func(guard.Claim)) error
	// Shared returns the contacts of each address that several have on a channel, by its guard.AddressKey.
	Shared(ctx context.Context, channel string) (map[int64][]string, error)
	// Reacted says of each of some contacts whether it meets catalog.OfCampaign.Reacted.
	Reacted(ctx context.Context, contacts []string) ([]bool, error)
	// RecentMails returns what each of some contacts has had within the period of the channel's cap.
	RecentMails(ctx context.Context, contacts []string) ([]guard.RecentMails, error)
}

// Due is when an event is due.
type Due struct {
	At    int64  // ms; never before the event's time
	Error string // why it could not be computed

	Foreign    bool   // it is not for this trigger of a campaign
	PlannedFor string // see catalog.PlannedFor
}

// Mail is all that one attempt needs of an event, from one snapshot.
type Mail struct {
	Missing bool   // the event is no longer stored
	Holds   bool   // the condition is true, not false or null
	Error   string // why the condition could not be computed

	Time   int64           // of the event, ms
	Fields json.RawMessage // nil if the trigger sends none
	Values string          // see guard.Step.Values; empty if the trigger records nothing

	isRecorded bool // a merge has recorded an attempt that got no answer
}

// Recipient is a contact at the moment of handing over.
type Recipient struct {
	Contact string       // set together with Address
	Channel string       // likewise; that of the transition's step
	Address string       // on that channel
	Barred  guard.Reason // 0 if the mail may go
	Error   string       // why, if that is guard.Failed
}

// Poster makes one attempt to deliver a message.
type Poster interface {
	Post(ctx context.Context, m webhook.Message) error
}

// Producer makes one attempt at a time to append records to a topic. Its errors are those of broker.Producer.
type Producer interface {
	Produce(ctx context.Context, records []broker.Record) error
	Close()
}

// Stream gives the transitions of one segment to one goroutine.
type Stream interface {
	// Poll returns up to limit transitions without waiting, and whether that was all there is. Directly after Wait it may miss the latest.
	Poll(ctx context.Context, limit int) (_ []Transition, caughtUp bool, _ error)
	// Wait returns when Poll may have more, and several times a second anyway.
	Wait(ctx context.Context) error
	// Sleep is Wait that need not return while nothing changes in the base, until shortly after an instant (ms).
	Sleep(ctx context.Context, until int64) error
	// Position is the place after all that Poll has returned.
	Position() Position
	Close()
}

// Position is a place in a stream. Positions are compared with ==.
type Position interface {
	String() string
	// Listing says that the place lies among the members of FROM START. What follows it then depends on when it is read.
	Listing() bool
}

// Transition is one contact entering or leaving.
type Transition struct {
	Contact   string // empty if it was erased
	Entered   bool
	Initial   bool   // a member listed by FROM START
	At        int64  // ms
	Due       int64  // when it came true, ms
	Epoch     uint32 // not 0 if the clock has caused it by passing Due; see transition.Contact.Epoch
	Cause     transition.Cause
	Silent    bool   // its user wanted no trigger to send it
	Number    uint64 // in the feed of the contact's shard
	KeyOffset int64  // see transition.Contact.KeyOffset
	Row       uint32 // of the contact in its shard
	After     Position
	Event     eventref.Ref // if it stands for a new event
	NoDue     bool         // the AFTER of that event cannot be computed
	Foreign   bool         // see Due

	PlannedFor string // see Due
}
