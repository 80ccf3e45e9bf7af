package schema

import "time"

// Changes says whether a base records which of its rows change, for WATCH CHANGES. It needs version 15 of the cluster. Shards learn of
// it with the definitions of live segments.
type Changes struct {
	Keep  time.Duration // for how long at least; 0 while nothing is recorded
	Since int64         // when the recording last began, ms
	// Secret makes the keys of contacts. It outlasts a pause of the recording, and is shown to nobody.
	Secret [2]uint64
}

// Given says whether changes are recorded.
func (c Changes) Given() bool { return c.Keep != 0 }

// DeletionsFeed is the id under which deleted, merged and erased contacts are recorded. It stands for all changes where they count as
// a live segment. It is above every EventID.FeedID, and below every EventID.ChangesID.
const DeletionsFeed SegmentID = 3 << 30

// ContactsTable stands for the contacts where a table is told by an EventID.
const ContactsTable EventID = 0

// ChangesID returns the id under which the changes of a table are recorded.
func (id EventID) ChangesID() SegmentID { return DeletionsFeed + 1 + SegmentID(id) }

// OfChanges says whether an id is DeletionsFeed or an EventID.ChangesID.
func (id SegmentID) OfChanges() bool { return id >= DeletionsFeed }
