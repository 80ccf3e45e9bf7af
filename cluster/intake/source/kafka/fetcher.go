package kafka

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/musterdb/muster/cluster/intake/source"
	"github.com/musterdb/muster/cluster/internal/wait"
	"github.com/musterdb/muster/cluster/transport/broker"
)

const (
	idleWait   = 200 * time.Millisecond // how long a broker may hold a fetch that finds no records
	lingerTime = 50 * time.Millisecond  // between fetches at the end of the topic, since each block costs a write to the catalog
)

// fetcher reads a topic from a position on, decodes the records, and cuts them into blocks. It runs ahead of the consumer, and stores
// nothing.
type fetcher struct {
	reader      *broker.Reader
	layout      *broker.Layout
	decoder     *decoder
	meter       *source.Meter
	start       position
	blocks      chan<- *block
	locateEvery time.Duration
	progress    *progress // nil if the source ignores deletions

	offsets []int64 // by partition: the next offset to read
	ends    []int64 // by partition: the end offset, as last reported by the broker
	next    *block  // the block that is being filled
	size    int     // the maximum number of records in the next block; it grows to blockRecords
}

// run sends blocks until it cannot go on. It returns the reason only after it has sent all records before that point.
func (f *fetcher) run(ctx context.Context) error {
	f.offsets = slices.Clone(f.start.Stored)
	f.ends = slices.Clone(f.start.Stored)
	f.next = &block{}
	located := time.Now()
	failures := 0
	var maxWait time.Duration
	for {
		if err := f.checkProgress(ctx); err != nil {
			return err
		}
		begin := time.Now()
		before := slices.Clone(f.offsets)
		found, readErr := f.reader.Read(ctx, f.offsets, maxWait)
		// Use the records before looking at the error: a read may fail for one partition and succeed for others.
		if err := f.cutBlocks(ctx, found); err != nil {
			return err
		}
		// Long-poll only after a read that made no progress.
		maxWait = 0
		if slices.Equal(before, f.offsets) {
			maxWait = idleWait
		}
		pause := lingerTime - time.Since(begin)
		switch {
		case ctx.Err() != nil:
			return ctx.Err()
		case errors.Is(readErr, broker.ErrOffsetGone):
			return errTopicChanged
		case isUnreadable(readErr):
			return readErr
		case readErr != nil:
			failures++
			// A single failure is normal when a partition gets a new leader.
			if failures > 1 {
				f.meter.Fail(readErr)
			}
			pause = backOff.After(min(failures-1, 2)) // short, because the other partitions may be healthy
		case lagOf(f.offsets, f.ends) > 0 && maxWait == 0: // catching up
			failures = 0
			pause = 0
		default:
			failures = 0
		}
		if err := wait.For(ctx, pause); err != nil {
			return err
		}
		if readErr != nil || time.Since(located) > f.locateEvery {
			if err := f.checkLayout(ctx); err != nil {
				return err
			}
			located = time.Now()
		}
	}
}

// checkProgress fails if the next read may lack tombstones. All records before f.offsets must have been sent.
func (f *fetcher) checkProgress(ctx context.Context) error {
	if f.progress == nil {
		return nil
	}
	if err := f.progress.advance(ctx, f.reader, f.offsets); err != nil || !f.progress.isWorthSaving() {
		return err
	}
	return f.emit(ctx)
}

// checkLayout refreshes the topic's metadata, and fails if the topic was recreated or has another number of partitions.
func (f *fetcher) checkLayout(ctx context.Context) error {
	now, err := f.reader.Locate(ctx)
	if err == nil && (now.ID != f.layout.ID || now.Partitions() != len(f.offsets)) {
		return errTopicChanged
	}
	return err
}

// cutBlocks sends the records of one read as blocks. A block never spans two reads, so its records are ordered by partition.
// rereadOpenBlock relies on that to get the same order.
func (f *fetcher) cutBlocks(ctx context.Context, found []broker.Fetched) error {
	for _, got := range found {
		f.ends[got.Partition] = got.End
	}
	moved := false // the offsets have advanced since the last block was sent
	for _, got := range found {
		for _, r := range got.Records {
			d, err := f.decoder.decodeAfter(ctx, f.offsets[got.Partition], r)
			if err == nil {
				err = f.checkFormat(got.Partition, r, d)
			}
			if err != nil && !moved { // an empty block would cost a write to the catalog at each retry
				return err
			}
			// Send the records before the bad one, so that the source stops exactly at it.
			if err != nil {
				return errors.Join(f.emit(ctx), err)
			}
			f.next.add(got.Partition, r, d)
			f.offsets[got.Partition] = r.Offset + 1
			moved = true
			if f.next.full(f.size) {
				if err := f.emit(ctx); err != nil {
					return err
				}
				moved = false
			}
		}
		// Step over offsets without records: transaction markers, and aborted transactions.
		if got.Next > f.offsets[got.Partition] {
			f.offsets[got.Partition] = got.Next
			moved = true
		}
	}
	if !moved {
		return nil
	}
	return f.emit(ctx)
}

// checkFormat makes an obstacle of a record in the wrong format. The whole topic is likely to have that format, and parking all its records
// would hide the mistake.
func (f *fetcher) checkFormat(partition int, r broker.Record, d decoded) error {
	if !d.wrongFormat {
		return nil
	}
	return f.start.pauseUnlessResumed(fmt.Sprintf("record %d %d", partition, r.Offset), "%s; RESUME SOURCE parks this record and goes on", whereAndWhy(partition, r, d))
}

// emit sends the block that was being filled to the consumer, and starts another.
func (f *fetcher) emit(ctx context.Context) error {
	b := f.next
	b.ends = slices.Clone(f.offsets)
	b.lag = lagOf(f.offsets, f.ends)
	if f.progress != nil {
		b.caughtUp = f.progress.caughtUp
		f.progress.sent = b.caughtUp
	}
	f.next = &block{}
	// Grow back slowly after a consumer has had to shrink its blocks.
	f.size = min(f.size+f.size/8+1, blockRecords)
	select {
	case f.blocks <- b:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}
