package history

import (
	"context"
	"errors"
	"math"
	"slices"

	"github.com/musterdb/muster/cluster/live/feed"
	"github.com/musterdb/muster/engine/incremental/transition"
	"github.com/musterdb/muster/storage/schema"
)

// Transition is a move of a contact with its instant.
type Transition struct {
	transition.Move
	At     int64 // ms
	Due    int64 // when it came true, ms
	Origin transition.Origin
}

// Verb returns "entered" or "left".
func (t Transition) Verb() string {
	if t.Entered() {
		return "entered"
	}
	return "left"
}

// Contact is the transitions that are kept of one contact.
type Contact struct {
	Newest []Transition                    // the newest first
	More   int                             // older ones that Newest leaves out
	Last   map[schema.SegmentID]Transition // of each segment that has one
	// CompleteSince is the instant from which on none was dropped, but for the segments in CompleteSinceOf.
	CompleteSince   int64
	CompleteSinceOf map[schema.SegmentID]int64
}

// Since returns the instant from which on no transition of a segment was dropped.
func (c *Contact) Since(segment schema.SegmentID) int64 {
	if since, own := c.CompleteSinceOf[segment]; own {
		return since
	}
	return c.CompleteSince
}

// Contact returns the transitions of one contact in the segments that are live now, and lists at most limit of them. Those of a
// deleted contact with the same id are not its own.
func (s Shard) Contact(ctx context.Context, sch *schema.Schema, id string, limit int) (c Contact, err error) {
	from := int64(math.MaxInt64)
	for i := range sch.Segments {
		if seg := &sch.Segments[i]; seg.Live() {
			from = min(from, seg.LiveSince)
		}
	}
	var liveSince map[schema.SegmentID]int64 // many contacts have no record
	read := func() {
		c = Contact{Last: map[schema.SegmentID]Transition{}}
		err = s.Feed.RecordsOf(ctx, []byte(id), from, func(record *feed.Record) {
			if liveSince == nil {
				liveSince = liveSinceOf(sch)
			}
			c.add(record, liveSince, limit)
		})
	}
	read()
	// A compaction has replaced a block during the read. The retries block compaction, which is brief: the first read has built most filters.
	for i := 1; i < attempts && errors.Is(err, feed.ErrExpired); i++ {
		s.Feed.Undisturbed(read)
	}
	slices.Reverse(c.Newest)
	c.CompleteSince, c.CompleteSinceOf = s.Feed.Reach()
	return c, err
}

func liveSinceOf(sch *schema.Schema) map[schema.SegmentID]int64 {
	all := make(map[schema.SegmentID]int64, len(sch.Segments))
	for i := range sch.Segments {
		if seg := &sch.Segments[i]; seg.Live() {
			all[seg.ID] = seg.LiveSince
		}
	}
	return all
}

// add takes the next record of the contact's id. Newest is still oldest first at this point.
func (c *Contact) add(record *feed.Record, liveSince map[schema.SegmentID]int64, limit int) {
	// All so far belonged to an earlier contact with this id.
	if record.Deleted {
		c.Newest = nil
		c.More = 0
		clear(c.Last)
		return
	}
	for i, m := range record.Moves {
		if since, live := liveSince[m.Segment()]; !live || record.Stamp < since {
			continue
		}
		t := Transition{m, record.Stamp, record.DueOf(i), transition.OriginOf(record.Cause, record.Silent)}
		c.Last[m.Segment()] = t
		c.Newest = append(c.Newest, t)
		if len(c.Newest) > limit {
			c.Newest = c.Newest[1:]
			c.More = c.More + 1
		}
	}
}
