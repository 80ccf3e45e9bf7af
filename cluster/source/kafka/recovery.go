package kafka

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/musterdb/muster/cluster/broker"
	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/source"
)

// rememberedFor is for how long the groups surely know which parts of a block they have. They forget a producer after 30 days.
const dedupWindow = 29 * 24 * time.Hour

// bounds are offsets by partition: see broker.Reader.Bounds.
type bounds struct{ first, committed, end []int64 }

// survey asks the brokers for the layout and the bounds of the topic.
func (c *consumer) fetchBounds(ctx context.Context) (b bounds, err error) {
	if c.layout, err = c.reader.Locate(ctx); err == nil {
		b.first, b.committed, b.end, err = c.reader.Bounds(ctx)
	}
	return b, err
}

// findPlace returns when the position has no open block and lies within the topic as that is now. It writes under lasting.
func (c *consumer) recoverPosition(ctx, graceCtx context.Context) error {
	b, err := c.fetchBounds(ctx)
	if err != nil {
		return err
	}
	if err := c.resetIfNeeded(ctx, b); err != nil {
		return err
	}
	if c.position.Open != nil {
		if err := c.recoverOpenBlock(graceCtx, b); err != nil {
			return err
		}
	}
	if err := c.clampToTopic(ctx, b); err != nil {
		return err
	}
	c.meter.SetLag(lagOf(c.position.Stored, b.committed), 0)
	return nil
}

// beginsAnew says where a source begins that is new, has got another topic or was told to. It is empty for one that goes on.
func (c *consumer) resetPoint() string {
	if c.source.From != "" || c.position.Topic == c.reader.Topic() {
		return c.source.From
	}
	return cmp.Or(c.source.Options[source.OptionBegin], catalog.FromStart)
}

// begin gives a new position to a source that begins anew, or finds another topic than it has read.
func (c *consumer) resetIfNeeded(ctx context.Context, b bounds) error {
	p, from, id := c.position, c.resetPoint(), c.layout.ID[:]
	switch {
	case from != "":
	case len(p.Stored) > len(b.first) && bytes.Equal(p.TopicID, id) && c.layout.ID != [16]byte{}:
		return fmt.Errorf("a broker knows only %d of the %d partitions", len(b.first), len(p.Stored)) // it is behind the others
	case len(p.Stored) > len(b.first) || !sameID(p.TopicID, id):
		if err := p.pauseUnlessResumed(fmt.Sprintf("topic %x", id), "the topic %s is another one than the one that was read: it was made anew, or the brokers are others; "+
			"RESUME SOURCE reads it from its start, and RESUME SOURCE … FROM NOW from its end", p.Topic); err != nil {
			return err
		}
	default:
		return nil
	}
	fresh := position{Topic: c.reader.Topic(), TopicID: id, Stored: b.first, Seq: p.Seq}
	if from == catalog.FromNow {
		fresh.Stored = b.committed
	}
	return c.save(ctx, fresh)
}

// sameID takes the missing id of an old broker for any.
func sameID(a, b []byte) bool {
	none := make([]byte, len(a))
	return bytes.Equal(a, b) || bytes.Equal(a, none) || bytes.Equal(b, none)
}

// keepWithin adds the partitions that are new, and meets offsets that are gone.
func (c *consumer) clampToTopic(ctx context.Context, b bounds) error {
	p := c.position
	p.Stored = slices.Concat(p.Stored, make([]int64, len(b.first)-len(p.Stored)))
	warned := false
	for i, at := range p.Stored {
		var err error
		switch id := fmt.Sprintf("offset %d %d", i, at); {
		case at >= b.first[i] && at <= b.end[i]:
			continue
		case warned:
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
		warned, p.Stored[i] = true, min(max(at, b.first[i]), b.end[i])
	}
	if slices.Equal(p.Stored, c.position.Stored) {
		return nil
	}
	p.Warned = ""
	return c.save(ctx, p)
}

func isUnreadable(err error) bool {
	_, ok := errors.AsType[*broker.UnreadableBatch](err)
	return ok
}

// passOver moves the position behind a batch before which all is stored, once the source was resumed at it.
func (c *consumer) skipBatch(ctx context.Context, batch *broker.UnreadableBatch) error {
	p := c.position
	if err := p.pauseUnlessResumed(fmt.Sprintf("batch %d %d", batch.Partition, batch.From), "%v; RESUME SOURCE passes over these records", batch); err != nil {
		return err
	}
	p.Stored = slices.Clone(p.Stored)
	p.Stored[batch.Partition] = batch.Next
	return c.save(ctx, p)
}

// unrepeatable is why a block cannot be written as it was before.
type notReplayable string

func (u notReplayable) Error() string { return string(u) }

const (
	tooOld       notReplayable = "it was begun too long ago to tell which"
	otherRecords notReplayable = "the topic no longer has the same records there, or the source maps them otherwise"
	otherCuts    notReplayable = "the schema or their contacts have changed, so that they cannot be written in the same pieces again"
)

// finishOpen writes the announced block again. If that cannot be done exactly, the block is given up and its records are read as
// new ones. Only events can count twice then, so only for them it is an obstacle; also for a type with an ID, which not each event has.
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
	if ev, ok := sch.Event(c.source.Target); ok && !ev.Object {
		if err := p.pauseUnlessResumed(fmt.Sprint("block ", p.Seq), "some of the last %d offsets that were read may be stored, and %s; "+
			"RESUME SOURCE reads them again, so events without an id may count twice", lagOf(p.Stored, p.Open.Ends), why); err != nil {
			return err
		}
	}
	p.Open = nil
	return c.save(ctx, p)
}

// repeat stores the open block, or says why it is unrepeatable.
func (c *consumer) replayOpenBlock(ctx context.Context, topic bounds) error {
	p := c.position
	for i, end := range p.Open.Ends {
		if end > p.Stored[i] && end > topic.end[i] {
			return otherRecords
		}
	}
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

// readAgain returns the records of the open block, partition by partition as they were the first time.
func (c *consumer) rereadOpenBlock(ctx context.Context) (*block, error) {
	ends := c.position.Open.Ends
	b := &block{ends: ends}
	for partition, from := range c.position.Stored {
		offsets := slices.Repeat([]int64{-1}, len(ends))
		for offsets[partition] = from; offsets[partition] < ends[partition]; {
			found, err := c.reader.Read(ctx, offsets, idleWait)
			if err != nil {
				return nil, err
			}
			if len(found) == 0 || found[0].Next <= offsets[partition] {
				return nil, fmt.Errorf("partition %d gives nothing at offset %d, which it had before", partition, offsets[partition])
			}
			for _, r := range found[0].Records {
				if r.Offset < ends[partition] {
					r.Key, r.Value = bytes.Clone(r.Key), bytes.Clone(r.Value) // or the block would hold on to all that each read has unpacked
					d, err := c.decoder.decode(ctx, r)
					if err != nil {
						return nil, err
					}
					b.add(partition, r, d)
				}
			}
			if offsets[partition] = found[0].Next; b.records > blockRecords { // they are other records
				return b, nil
			}
		}
	}
	return b, nil
}
