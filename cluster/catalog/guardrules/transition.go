package guardrules

import (
	"math"

	"github.com/musterdb/muster/engine/incremental/transition"
)

// Key is the idempotency key of a transition.
type Key [16]byte

// Transition is one contact entering or leaving the segment of a trigger.
type Transition struct {
	Key     Key
	Contact string
	Row     uint32 // the contact's row at the time of the transition, or AnyRow
	Number  uint64 // in the feed of the shard; a listed member has none
	At, Due int64  // ms
	Cause   transition.Cause
	Entered bool
	Initial bool // a member listed by FROM START
	// Step counts the steps of a flow before this one. A later step is Due when the one before it has ended.
	Step uint8
	// Event is an eventref.Ref, if this stands for a new event. It then counts as Entered, and is Due at the end of the trigger's AFTER.
	Event string
}

// AnyRow stands for the contact that has the id when the transition arrives.
const AnyRow = math.MaxUint32 - 1

// Arrival is a transition that a sender has read. A ledger gets all of the segment, since each overtakes the one before it.
type Arrival struct {
	Transition
	Kind ArrivalKind
}

// ArrivalKind says whether a trigger is to send a transition.
type ArrivalKind uint8

// The kinds.
const (
	Wanted     ArrivalKind = iota
	Unwanted               // it has the other direction, or is silent
	OtherCause             // its cause is not among those of the rules
	NoDue                  // it is an event whose AFTER cannot be computed

	// These are Unwanted too. The contact has left the segment, and the trigger's channel does not reach it. They need cluster version 15.
	LeftWithoutAddress
	LeftWithoutConsent
	LeftRefusing
)
