package kafka

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/musterdb/muster/cluster/broker"
	"github.com/musterdb/muster/cluster/internal/wait"
	"github.com/musterdb/muster/cluster/source"
)

const (
	idleWait   = 200 * time.Millisecond // for which brokers hold a request that finds no records
	lingerTime = 50 * time.Millisecond  // between two reads that find few, since each block costs an entry of the catalog
)

// feed reads a topic from a position on, and cuts its records into blocks.
type fetcher struct {
	reader      *broker.Reader
	layout      *broker.Layout
	decoder     *decoder
	meter       *source.Meter
	start       position
	blocks      chan<- *block
	locateEvery time.Duration

	offsets, ends []int64 // by partition: behind what is in blocks, and behind what the partition has
	next          *block
	size          int // the most records of the next block. It grows to blockRecords
}

// run returns why it cannot go on, once all records before that are handed over.
func (f *fetcher) run(ctx context.Context) error {
	f.offsets, f.ends, f.next = slices.Clone(f.start.Stored), slices.Clone(f.start.Stored), &block{}
	located, failures, maxWait := time.Now(), 0, time.Duration(0)
	for {
		begin, before := time.Now(), slices.Clone(f.offsets)
		found, readErr := f.reader.Read(ctx, f.offsets, maxWait)
		if err := f.cutBlocks(ctx, found); err != nil {
			return err
		}
		if maxWait = 0; slices.Equal(before, f.offsets) {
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
			if failures++; failures > 1 { // one failure is how a new leader of a partition shows
				f.meter.Fail(readErr)
			}
			pause = backOff.After(min(failures-1, 2)) // short, for the other partitions may be well
		case lagOf(f.offsets, f.ends) > 0 && maxWait == 0:
			failures, pause = 0, 0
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

func (f *fetcher) checkLayout(ctx context.Context) error {
	now, err := f.reader.Locate(ctx)
	if err == nil && (now.ID != f.layout.ID || now.Partitions() != len(f.offsets)) {
		return errTopicChanged
	}
	return err
}

// cut hands over all that one read has found. No block has records of two reads, so each has them in the order of the partitions.
func (f *fetcher) cutBlocks(ctx context.Context, found []broker.Fetched) error {
	for _, got := range found {
		f.ends[got.Partition] = got.End
	}
	moved := false
	for _, got := range found {
		for _, r := range got.Records {
			d, err := f.decoder.decode(ctx, r)
			if err == nil {
				err = f.checkFormat(got.Partition, r, d)
			}
			if err != nil && !moved { // an empty block would cost an entry of the catalog at each attempt
				return err
			}
			if err != nil {
				return errors.Join(f.emit(ctx), err)
			}
			f.next.add(got.Partition, r, d)
			if f.offsets[got.Partition], moved = r.Offset+1, true; f.next.full(f.size) {
				if err := f.emit(ctx); err != nil {
					return err
				}
				moved = false
			}
		}
		if got.Next > f.offsets[got.Partition] { // the end of a transaction, or one that was aborted
			f.offsets[got.Partition], moved = got.Next, true
		}
	}
	if !moved {
		return nil
	}
	return f.emit(ctx)
}

// check meets a record of a kind that the whole topic is likely to have. To park all of them would hide the mistake.
func (f *fetcher) checkFormat(partition int, r broker.Record, d decoded) error {
	if !d.wrongFormat {
		return nil
	}
	return f.start.pauseUnlessResumed(fmt.Sprintf("record %d %d", partition, r.Offset), "%s; RESUME SOURCE parks this record and goes on", whereAndWhy(partition, r, d))
}

func (f *fetcher) emit(ctx context.Context) error {
	b := f.next
	b.ends, b.lag, f.next = slices.Clone(f.offsets), lagOf(f.offsets, f.ends), &block{}
	f.size = min(f.size+f.size/8+1, blockRecords)
	select {
	case f.blocks <- b:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}
