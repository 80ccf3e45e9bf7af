package plan

import "github.com/musterdb/muster/storage/schema"

// HistoryFn is a predicate on a contact's membership transitions.
type HistoryFn uint8

// The predicates of History.
const (
	Entered HistoryFn = iota // at least once in the window
	Left                     // at least once in the window
	Stayed                   // was a member at the instant before the window, and did not leave in it
)

// History tests the recorded transitions of a live segment. It is a BOOL and never unknown.
type History struct {
	Fn       HistoryFn
	Segment  schema.SegmentID
	From, To int64 // of the window, as Window has them
	// Direct is set if the predicate occurs in the statement itself rather than in a referenced segment. For a time before the segment
	// went live, Stayed is an error if Direct is set, and false otherwise.
	Direct bool
}

func (*History) relative() {}
