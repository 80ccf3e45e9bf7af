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
	idleWait  = 200 * time.Millisecond // for which brokers hold a request that finds no records
	gatherFor = 50 * time.Millisecond  // between two reads that find few, since each block costs an entry of the catalog
)

// feed reads a topic from a position on, and cuts its records into blocks.
type feed struct {
	reader      *broker.Reader
	layout      *broker.Layout
	decoder     *decoder
	meter       *source.Meter
	start       position
	blocks      chan<- *block
	locateEvery time.Duration

	at, ends []int64 // by partition: behind what is in blocks, and behind what the partition has
	next     *block
	size     int // the most records of the next block. It grows to blockRecords
}

// run returns why it cannot go on, once all records before that are handed over.
func (f *feed) run(ctx context.Context) error {
	f.at, f.ends, f.next = slices.Clone(f.start.Stored), slices.Clone(f.start.Stored), &block{}
	located, failures, patience := time.Now(), 0, time.Duration(0)
	for {
		begin, before := time.Now(), slices.Clone(f.at)
		found, failed := f.reader.Read(ctx, f.at, patience)
		if err := f.cut(ctx, found); err != nil {
			return err
		}
		if patience = 0; slices.Equal(before, f.at) {
			patience = idleWait
		}
		pause := gatherFor - time.Since(begin)
		switch {
		case ctx.Err() != nil:
			return ctx.Err()
		case errors.Is(failed, broker.ErrOffsetGone):
			return errRelocated
		case isUnreadable(failed):
			return failed
		case failed != nil:
			if failures++; failures > 1 { // one failure is how a new leader of a partition shows
				f.meter.Fail(failed)
			}
			pause = backOff.After(min(failures-1, 2)) // short, for the other partitions may be well
		case lagOf(f.at, f.ends) > 0 && patience == 0:
			failures, pause = 0, 0
		default:
			failures = 0
		}
		if err := wait.For(ctx, pause); err != nil {
			return err
		}
		if failed != nil || time.Since(located) > f.locateEvery {
			if err := f.locate(ctx); err != nil {
				return err
			}
			located = time.Now()
		}
	}
}

func (f *feed) locate(ctx context.Context) error {
	now, err := f.reader.Locate(ctx)
	if err == nil && (now.ID != f.layout.ID || now.Partitions() != len(f.at)) {
		return errRelocated
	}
	return err
}

// cut hands over all that one read has found. No block has records of two reads, so each has them in the order of the partitions.
func (f *feed) cut(ctx context.Context, found []broker.Fetched) error {
	for _, got := range found {
		f.ends[got.Partition] = got.End
	}
	moved := false
	for _, got := range found {
		for _, r := range got.Records {
			d, err := f.decoder.decode(ctx, r)
			if err == nil {
				err = f.check(got.Partition, r, d)
			}
			if err != nil && !moved { // an empty block would cost an entry of the catalog at each attempt
				return err
			}
			if err != nil {
				return errors.Join(f.handOver(ctx), err)
			}
			f.next.add(got.Partition, r, d)
			if f.at[got.Partition], moved = r.Offset+1, true; f.next.full(f.size) {
				if err := f.handOver(ctx); err != nil {
					return err
				}
				moved = false
			}
		}
		if got.Next > f.at[got.Partition] { // the end of a transaction, or one that was aborted
			f.at[got.Partition], moved = got.Next, true
		}
	}
	if !moved {
		return nil
	}
	return f.handOver(ctx)
}

// check meets a record of a kind that the whole topic is likely to have. To park all of them would hide the mistake.
func (f *feed) check(partition int, r broker.Record, d decoded) error {
	if !d.foreign {
		return nil
	}
	return f.start.meet(fmt.Sprintf("record %d %d", partition, r.Offset), "%s; RESUME SOURCE parks this record and goes on", whereAndWhy(partition, r, d))
}

func (f *feed) handOver(ctx context.Context) error {
	b := f.next
	b.ends, b.behind, f.next = slices.Clone(f.at), lagOf(f.at, f.ends), &block{}
	f.size = min(f.size+f.size/8+1, blockRecords)
	select {
	case f.blocks <- b:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}
