package schema

import "slices"

// EventFeed says which new events of a type are recorded for triggers, beside the transitions of live segments. The zero value
// records none. Events that writes bring are always recorded, unless their user has silenced them.
type EventFeed struct {
	Since  int64 `json:",omitempty"` // ms
	Loads  bool  `json:",omitempty"` // also those that a COPY brings
	Merges bool  `json:",omitempty"` // also those that a merge copies
}

// Given says whether any events are recorded.
func (f EventFeed) Given() bool { return f.Since != 0 }

// firstEventFeed is above the id of every segment.
const firstEventFeed SegmentID = 1 << 31

// FeedID returns the id under which new events of a type are recorded. Feeds, positions and triggers take it for a live segment's.
func (id EventID) FeedID() SegmentID { return firstEventFeed + SegmentID(id) }

// Event is the inverse of EventID.FeedID. It returns false for the id of a segment.
func (id SegmentID) Event() (EventID, bool) {
	if id < firstEventFeed {
		return 0, false
	}
	return EventID(id - firstEventFeed), true
}

// HasEventFeeds says whether the events of some type are recorded for triggers.
func (s *Schema) HasEventFeeds() bool {
	for i := range s.Events {
		if s.Events[i].Feed.Given() {
			return true
		}
	}
	return false
}

// SegmentsAndEventFeeds returns the segments, and for each EventFeed and for Changes a live segment that nobody is in.
// The slice is read only.
func (s *Schema) SegmentsAndEventFeeds() []Segment {
	all := slices.Clip(s.Segments) // so that appending copies
	for i := range s.Events {
		if ev := &s.Events[i]; ev.Feed.Given() {
			all = append(all, Segment{ID: ev.ID.FeedID(), Name: ev.Name, Text: "FALSE", LiveSince: ev.Feed.Since})
		}
	}
	if changes := s.Options.Changes; changes.Given() {
		all = append(all, Segment{ID: DeletionsFeed, Name: "changes", Text: "FALSE", LiveSince: changes.Since})
	}
	return all
}
