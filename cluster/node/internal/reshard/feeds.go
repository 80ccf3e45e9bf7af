package reshard

import (
	"github.com/musterdb/muster/cluster/live"
	"github.com/musterdb/muster/cluster/live/feed"
	"github.com/musterdb/muster/storage/schema"
)

// batchBytes is the size from which a target's records are sent.
const batchBytes = 256 << 10

// feedHead is the feed of a source, with its next record.
type feedHead struct {
	*source
	reader *feed.Reader
	record *feed.Record // nil at the end
}

// advance passes over the records that only tell of a gap, and over changes of rows, since no watch goes on in another base.
func (h *feedHead) advance() (err error) {
	for {
		h.record, err = h.reader.Next()
		if h.record == nil || len(h.record.Moves) > 0 && !h.record.IsChange() || h.record.Deleted {
			return err
		}
	}
}

// copyFeeds sends the records of all sources, the oldest first, which is the order in which triggers read them.
func (c *Copy) copyFeeds(readers []*reader) error {
	if err := c.openFeeds(); err != nil {
		return err
	}
	bySegment := map[schema.SegmentID][]*reader{}
	for _, r := range readers {
		bySegment[r.Segment] = append(bySegment[r.Segment], r)
	}
	var heads []*feedHead
	for _, s := range c.sources {
		records, err := s.live.Feed().Read(s.live.Feed().First())
		if err != nil {
			return err
		}
		defer records.Close()
		h := &feedHead{source: s, reader: records}
		if err := h.advance(); err != nil {
			return err
		}
		heads = append(heads, h)
	}
	for h := oldestOf(heads); h != nil; h = oldestOf(heads) {
		if err := c.copyRecord(h.source, h.record, bySegment); err != nil {
			return err
		}
		if err := h.advance(); err != nil {
			return err
		}
	}
	for _, t := range c.targets {
		if err := c.sendRecords(t, 1); err != nil {
			return err
		}
	}
	return nil
}

func oldestOf(heads []*feedHead) (oldest *feedHead) {
	for _, h := range heads {
		if h.record != nil && (oldest == nil || h.record.Stamp < oldest.record.Stamp) {
			oldest = h
		}
	}
	return oldest
}

func (c *Copy) openFeeds() error {
	for _, t := range c.targets {
		if len(t.routes) == 0 {
			continue
		}
		var feeds []*feed.Feed
		for _, r := range t.routes {
			feeds = append(feeds, r.from.live.Feed())
		}
		if err := c.Send(t.index, live.ImportFeed(feed.Successor(feeds, t.routes[0].TakesCounts()))); err != nil {
			return err
		}
	}
	return nil
}

func (c *Copy) copyRecord(s *source, old *feed.Record, readers map[schema.SegmentID][]*reader) error {
	via := s.routes[s.routeOfID(old.ID)]
	number := via.to.nextNumber
	for i, m := range old.Moves {
		for _, r := range readers[m.Segment()] {
			if err := r.note(via, old.Row, old.Number+uint64(i), number+uint64(i)); err != nil {
				return err
			}
		}
	}
	record := old.Contact
	record.Row = via.rowOfRecord(old.Row)
	record.KeyOffset += int64(old.Number - number)
	via.renumber(old.Number, uint64(len(old.Moves)))
	via.to.unsent.Add(&record)
	return c.sendRecords(via.to, batchBytes)
}

// sendRecords sends those of a target if they take at least some bytes.
func (c *Copy) sendRecords(t *target, atLeast int) error {
	if len(t.unsent.Encoded) < atLeast {
		return nil
	}
	commands := live.ImportRecords(&t.unsent)
	t.unsent = feed.Batch{}
	return c.Send(t.index, commands)
}
