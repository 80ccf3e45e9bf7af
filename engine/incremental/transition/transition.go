// Package transition owns the form in which transitions pass from who derives them (engine/incremental) to who keeps them
// (cluster/live/feed). A transition is one contact entering or leaving one live segment.
package transition

import "github.com/musterdb/muster/storage/schema"

// Move is a transition without its contact and instant: a segment and a direction. Moves are ordered as their segments are.
type Move uint64

// MoveOf returns the move into a segment, or out of it.
func MoveOf(segment schema.SegmentID, entered bool) Move {
	if entered {
		return Move(segment)<<1 | 1
	}
	return Move(segment) << 1
}

// Segment returns the segment that was entered or left.
func (m Move) Segment() schema.SegmentID { return schema.SegmentID(m >> 1) }

// Entered says whether the contact entered; else it left.
func (m Move) Entered() bool { return m&1 != 0 }

// Opposite returns the move that undoes this one.
func (m Move) Opposite() Move { return m ^ 1 }

// Contact is the transitions of one contact at one instant.
type Contact struct {
	Stamp int64  // ms: the clock of the shard. It falls only where a clock that ran ahead was set back
	Row   uint32 // in the shard; a later contact may get the row of a deleted one
	ID    []byte
	// Deleted says that the contact is gone. It leaves all its segments, and is told of even if it was in none.
	Deleted bool
	Moves   []Move // ascending
	Cause   Cause
	Silent  bool // no trigger sends them
	// Due has, where time is the cause, the instant at which each move came true, ms. It ends where Moves does, so that who takes
	// moves off the front need not care for it.
	Due []int64
	// Epoch is 0, unless the moves came of the clock passing their due instants. It then counts the periods between two set-backs
	// of the shard's clock, from 1 on. The clock passes an instant once in an epoch, so the id, a move, its due instant and the epoch
	// identify a transition, however late it was derived.
	Epoch uint32
	// KeyOffset is 0, unless a restore has renumbered the moves. Added to their numbers, it gives those that their idempotency keys are
	// made of. Moves with an Epoch need none.
	KeyOffset int64
	// Event refers to a new event of the contact, if IsEvent. It is opaque here.
	Event []byte
}

// IsEvent says that the only move is no transition, but stands for a new event. Its segment is the type's schema.EventID.FeedID.
func (c *Contact) IsEvent() bool {
	if len(c.Moves) != 1 {
		return false
	}
	_, isFeed := c.Moves[0].Segment().Event()
	return isFeed
}

// DueOf returns the instant at which Moves[i] came true. It lies before Stamp by as long as the shard took to see it, or was stopped.
func (c *Contact) DueOf(i int) int64 {
	if len(c.Due) == 0 {
		return c.Stamp
	}
	return c.Due[len(c.Due)-len(c.Moves)+i]
}

// Sink takes the transitions of one shard in their order. What it is given is valid during the call only.
type Sink interface {
	Add(*Contact)
}
