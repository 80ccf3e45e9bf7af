package kafka

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/intake/source"
	"github.com/musterdb/muster/cluster/transport/broker"
)

// Recovery runs whenever a consumer starts. It reconciles the position in the catalog with the topic as it is now, and replays a block that
// was announced but may be only partly written. Where records would be lost or stored twice, it returns an obstacle: an error that pauses
// the source until an operator resumes it.

// dedupWindow is for how long a replay is certain to be deduplicated. The groups forget a producer after 30 days.
const dedupWindow = 29 * 24 * time.Hour

// bounds are offsets by partition: see broker.Reader.Bounds.
type bounds struct{ first, committed, end []int64 }

// fetchBounds gets the topic's layout, which it stores in c, and its bounds from the brokers.
func (c *consumer) fetchBounds(ctx context.Context) (b bounds, err error) {
	c.layout, err = c.reader.Locate(ctx)
	if err != nil {
		return b, err
	}
	b.first, b.committed, b.end, err = c.reader.Bounds(ctx)
	return b, err
}

// recoverPosition prepares the position for reading. On success it has no open block, and lies within the topic. A replay runs under
// graceCtx.
func (c *consumer) recoverPosition(ctx, graceCtx context.Context) error {
	b, err := c.fetchBounds(ctx)
	if err != nil {
		return err
	}
	// First make sure that the offsets belong to this topic. In another one they would select other records.
	if err := c.resetIfNeeded(ctx, b); err != nil {
		return err
	}
	// Then finish the open block. It begins at the stored offsets, so these must not move before.
	if c.position.Open != nil {
		if err := c.recoverOpenBlock(graceCtx, b); err != nil {
			return err
		}
	}
	// Only now are the offsets final, and can be checked against retention.
	if err := c.acceptMissedTombstones(ctx); err != nil {
		return err
	}
	if err := c.clampToTopic(ctx, b); err != nil {
		return err
	}
	c.meter.SetLag(lagOf(c.position.Stored, b.committed), 0)
	return nil
}

// resetPoint returns catalog.FromStart or catalog.FromNow if the source must start afresh: it is new, has been given another topic, or was
// resumed with FROM. It returns "" if the source continues from its position.
func (c *consumer) resetPoint() string {
	if c.source.From != "" || c.position.Topic == c.reader.Topic() {
		return c.source.From
	}
	return cmp.Or(c.source.Options[source.OptionBegin], catalog.FromStart)
}

// resetIfNeeded saves a fresh position if resetPoint asks for one, or if the topic was recreated. The latter is an obstacle.
func (c *consumer) resetIfNeeded(ctx context.Context, b bounds) error {
	p := c.position
	from := c.resetPoint()
	id := c.layout.ID[:]
	switch {
	case from != "": // the reset was asked for
	case len(p.Stored) > len(b.first) && bytes.Equal(p.TopicID, id) && c.layout.ID != [16]byte{}:
		// A topic never loses partitions, so this broker's metadata is stale. Retry.
		return fmt.Errorf("a broker knows only %d of the %d partitions", len(b.first), len(p.Stored))
	case len(p.Stored) > len(b.first) || !sameID(p.TopicID, id):
		if err := p.pauseUnlessResumed(fmt.Sprintf("topic %x", id), "the topic %s is another one than the one that was read: it was made anew, or the brokers are others; "+
			"RESUME SOURCE reads it from its start, and RESUME SOURCE … FROM NOW from its end", p.Topic); err != nil {
			return err
		}
	default:
		return nil
	}
	// Keep the sequence number. It must only rise, since the groups drop a block with a number that they have passed.
	fresh := position{Topic: c.reader.Topic(), TopicID: id, Stored: b.first, Seq: p.Seq}
	if from == catalog.FromStart && p.Topic == fresh.Topic && p.Warned != missedTombstones { // reading it again brings back no tombstone
		fresh.CaughtUp = p.CaughtUp
	}
	if from == catalog.FromNow {
		fresh.Stored = b.committed
	}
	return c.save(ctx, fresh)
}

// sameID compares topic ids. Old brokers report zeros, which match any id.
func sameID(a, b []byte) bool {
	none := make([]byte, len(a))
	return bytes.Equal(a, b) || bytes.Equal(a, none) || bytes.Equal(b, none)
}

// clampToTopic adds new partitions to the position, and moves offsets that lie outside their partition to its nearest end. That loses
// records, so it is an obstacle.
func (c *consumer) clampToTopic(ctx context.Context, b bounds) error {
	p := c.position
	p.Stored = slices.Concat(p.Stored, make([]int64, len(b.first)-len(p.Stored)))
	warned := false
	for i, at := range p.Stored {
		var err error
		switch id := fmt.Sprintf("offset %d %d", i, at); {
		case at >= b.first[i] && at <= b.end[i]:
			continue
		case warned: // one RESUME covers all partitions
		case at < b.first[i]:
			err = p.pauseUnlessResumed(id, "partition %d begins at offset %d, so the records from %d on were removed before they were read; "+
				"RESUME SOURCE goes on with the oldest records that the partitions have", i, b.first[i], at)
		default:
			err = p.pauseUnlessResumed(id, "partition %d ends at offset %d, though it was read up to %d, so the brokers have lost records; "+
				"RESUME SOURCE goes on from its end", i, b.end[i], at)
		}
		if err != nil {
			return err
		}
		warned = true
		p.Stored[i] = min(max(at, b.first[i]), b.end[i])
	}
	if slices.Equal(p.Stored, c.position.Stored) {
		return nil
	}
	// The operator's consent is used up. A further loss must pause the source again.
	p.Warned = ""
	return c.save(ctx, p)
}

func isUnreadable(err error) bool {
	_, ok := errors.AsType[*broker.UnreadableBatch](err)
	return ok
}

// skipBatch is an obstacle at an unreadable batch. Once the source was resumed there, it moves the position past the batch. All earlier
// records must be stored.
func (c *consumer) skipBatch(ctx context.Context, batch *broker.UnreadableBatch) error {
	p := c.position
	if err := p.pauseUnlessResumed(fmt.Sprintf("batch %d %d", batch.Partition, batch.From), "%v; RESUME SOURCE passes over these records", batch); err != nil {
		return err
	}
	p.Stored = slices.Clone(p.Stored)
	p.Stored[batch.Partition] = batch.Next
	return c.save(ctx, p)
}

// notReplayable is the reason why an open block cannot be written exactly as the first time.
type notReplayable string

func (u notReplayable) Error() string { return string(u) }

const (
	tooOld       notReplayable = "it was begun too long ago to tell which"
	otherRecords notReplayable = "the topic no longer has the same records there, or the source maps them otherwise"
	otherCuts    notReplayable = "the schema or their contacts have changed, so that they cannot be written in the same pieces again"
)

// recoverOpenBlock replays the open block. If that cannot be done exactly, it abandons the block, whose records are then read as new ones.
func (c *consumer) recoverOpenBlock(ctx context.Context, topic bounds) error {
	sch := c.node.Catalog().BaseByID(c.source.Base)
	if sch == nil {
		return errSourceChanged
	}
	p := c.position
	err := error(tooOld)
	if c.node.Clock(sch)-p.Open.Clock < dedupWindow.Milliseconds() {
		err = c.replayOpenBlock(ctx, topic)
	}
	why, ok := errors.AsType[notReplayable](err)
	if !ok {
		return err
	}
	// Some groups may have their part, and would get it again under a new number. That is harmless for attributes and objects, but events
	// could count twice, so the operator must agree. An event type with an ID is no exception, since an event may lack its id.
	if ev, ok := sch.Event(c.source.Target); ok && !ev.Object {
		if err := p.pauseUnlessResumed(fmt.Sprint("block ", p.Seq), "some of the last %d offsets that were read may be stored, and %s; "+
			"RESUME SOURCE reads them again, so events without an id may count twice", lagOf(p.Stored, p.Open.Ends), why); err != nil {
			return err
		}
	}
	p.Open = nil
	return c.save(ctx, p)
}

// replayOpenBlock writes the open block again and marks it as stored, or returns a notReplayable without having written a row.
func (c *consumer) replayOpenBlock(ctx context.Context, topic bounds) error {
	p := c.position
	// The brokers may have lost the end of the block, in which case reading it again would never finish.
	for i, end := range p.Open.Ends {
		if end > p.Stored[i] && end > topic.end[i] {
			return otherRecords
		}
	}
	// The groups drop a replay by its number alone. So check that the records are the same, and below that they are cut the same way.
	b, err := c.rereadOpenBlock(ctx)
	switch {
	case errors.Is(err, broker.ErrOffsetGone), isUnreadable(err), err == nil && c.digestOf(b) != p.Open.Digest:
		return otherRecords
	case err != nil:
		return err
	}
	c.meter.SetLag(lagOf(p.Stored, topic.committed), b.oldest)
	err = c.write(ctx, b, p, func(cuts uint64) error {
		if cuts != p.Open.Cuts {
			return otherCuts
		}
		return nil
	})
	if err != nil {
		return err
	}
	return c.markStored(ctx)
}

// rereadOpenBlock reads the records of the open block, partition by partition, which is their original order.
func (c *consumer) rereadOpenBlock(ctx context.Context) (*block, error) {
	ends := c.position.Open.Ends
	b := &block{ends: ends}
	for partition, from := range c.position.Stored {
		// An offset of -1 leaves a partition out of the read.
		offsets := slices.Repeat([]int64{-1}, len(ends))
		offsets[partition] = from
		for offsets[partition] < ends[partition] {
			found, err := c.reader.Read(ctx, offsets, idleWait)
			if err != nil {
				return nil, err
			}
			if len(found) == 0 || found[0].Next <= offsets[partition] {
				return nil, fmt.Errorf("partition %d gives nothing at offset %d, which it had before", partition, offsets[partition])
			}
			for _, r := range found[0].Records {
				if r.Offset < ends[partition] {
					// Copy, or the block would keep the whole buffer of each read alive.
					r.Key = bytes.Clone(r.Key)
					r.Value = bytes.Clone(r.Value)
					d, err := c.decoder.decodeAfter(ctx, offsets[partition], r)
					if err != nil {
						return nil, err
					}
					b.add(partition, r, d)
					offsets[partition] = r.Offset + 1
				}
			}
			offsets[partition] = found[0].Next
			// No block is this large, so these are other records. Stop, and let the caller's digest check fail.
			if b.records > blockRecords {
				return b, nil
			}
		}
	}
	return b, nil
}
