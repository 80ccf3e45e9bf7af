package plan

import "github.com/musterdb/muster/storage/schema"

// HistoryFn says what History asks of a contact's transitions.
type HistoryFn uint8

// The questions of History.
const (
	Entered HistoryFn = iota // at least once in the window
	Left                     // at least once in the window
	Stayed                   // was a member at the instant before the window, and did not leave in it
)

// History asks the recorded transitions of a live segment: BOOL, never unknown.
type History struct {
	Fn       HistoryFn
	Segment  schema.SegmentID
	From, To int64 // of the window, as Window has them
	// Direct says that the statement itself asks, not a segment that it refers to. Stayed is then refused for a time before the
	// segment was live; else it is false.
	Direct bool
}

func (*History) relative() {}
