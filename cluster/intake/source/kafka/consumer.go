package kafka

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/intake/source"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/cluster/replica/command"
	"github.com/musterdb/muster/cluster/transport/broker"
	"github.com/musterdb/muster/storage/schema"
)

// The consumer takes each block of records through the four steps of the package comment: map it, announce it in the catalog, write it, and
// mark it as stored. Between the second step and the last the block is open, and a crash leads to its replay.

const (
	// markStoredAfter is how long the consumer waits for another block, whose announcement would mark the last one as stored, before it
	// does that with a write of its own.
	markStoredAfter = time.Second
	// graceTime is how long a cancelled consumer may keep writing its open block.
	graceTime = 10 * time.Second
)

var (
	errSourceChanged = errors.New("the source was changed or dropped")
	errTopicChanged  = errors.New("the topic has changed")
)

// consumer reads one revision of a source, from the position that the catalog has.
type consumer struct {
	*dispatcher
	source          *catalog.Source
	base            *schema.Schema // as of open; only its ids are used
	meter           *source.Meter
	reader          *broker.Reader
	layout          *broker.Layout
	decoder         *decoder
	position        position
	positionVersion uint64 // the version of the position in the catalog, for the compare-and-set in save
	wrote           bool   // it has stored a block
	firstSize       int    // the maximum number of records in its first block; it is passed on to the next consumer
}

// run consumes until it fails, and so always returns an error. errSourceChanged means that this revision has no more work.
func (c *consumer) run(ctx context.Context) error {
	if err := c.open(ctx); err != nil {
		return err
	}
	defer c.reader.Close()
	defer c.decoder.frames.close()
	if c.source.Paused {
		return c.watchLag(ctx)
	}
	// Reads stop as soon as ctx ends. Writes get some more time, so that a pause or a shutdown rarely leaves a block open.
	graceCtx, cancel := withGrace(ctx)
	defer cancel()
	// Finish the block that an earlier consumer left open before reading new records.
	err := c.recoverPosition(ctx, graceCtx)
	if err == nil {
		err = c.consume(ctx, graceCtx)
	}
	// An unreadable batch is an obstacle the first time, and is skipped once the operator has resumed.
	if batch, ok := errors.AsType[*broker.UnreadableBatch](err); ok {
		err = cmp.Or(c.skipBatch(ctx, batch), errTopicChanged)
	}
	if o, ok := errors.AsType[*obstacle](err); ok && c.current() != nil {
		return cmp.Or(c.pauseAt(graceCtx, o), errSourceChanged)
	}
	return err
}

// withGrace returns a context that ends graceTime after ctx.
func withGrace(ctx context.Context) (context.Context, context.CancelFunc) {
	graceCtx, cancel := context.WithCancel(context.WithoutCancel(ctx))
	stop := context.AfterFunc(ctx, func() { time.AfterFunc(graceTime, cancel) })
	return graceCtx, func() { stop(); cancel() }
}

// open loads the source's position, and creates the decoder and the reader.
func (c *consumer) open(ctx context.Context) error {
	// Catch up first, to start from the newest position.
	if err := c.node.SyncCatalog(ctx); err != nil {
		return err
	}
	src := c.current()
	sch := c.node.Catalog().BaseByID(c.source.Base)
	if src == nil || sch == nil {
		return errSourceChanged
	}
	topic, err := broker.NewTopic(src.URL, src.Options, src.Secrets)
	if err != nil {
		return err
	}
	c.position, err = positionOf(src)
	if err != nil {
		return err
	}
	c.source = src
	c.base = sch
	c.positionVersion = src.Moves
	c.decoder, err = newDecoder(src, sch, c.node.AddressGuard())
	if err != nil {
		return err
	}
	c.reader, err = topic.NewReader(c.node.AddressGuard())
	return err
}

// current returns the catalog's state of the source, nil if it was dropped or revised.
func (c *consumer) current() *catalog.Source {
	now := c.node.Catalog().SourceByID(c.source.Base, c.source.ID)
	if now == nil || now.Revision != c.source.Revision {
		return nil
	}
	return now
}

// consume stores blocks one at a time, while a fetcher reads the next. Writes run under graceCtx.
func (c *consumer) consume(ctx, graceCtx context.Context) error {
	ctx, cancel := context.WithCancel(ctx)
	var reading sync.WaitGroup
	defer reading.Wait()
	defer cancel()
	blocks := make(chan *block)
	f := &fetcher{
		reader: c.reader, layout: c.layout, decoder: c.decoder, meter: c.meter, locateEvery: c.locateEvery,
		start: c.position, size: c.firstSize, blocks: blocks,
	}
	if followsDeletions(c.source) {
		f.progress = &progress{now: c.node.Wall, caughtUp: c.position.CaughtUp, sent: c.position.CaughtUp}
	}
	var fetchErr error
	reading.Go(func() {
		defer close(blocks)
		fetchErr = f.run(ctx)
	})
	// A failed store returns at once. So whenever this loop waits, the open block is stored, and may be marked as that.
	for {
		var err error
		select {
		case <-time.After(markStoredAfter):
			err = c.markStored(graceCtx)
		case b, ok := <-blocks:
			switch {
			case !ok:
				return cmp.Or(c.markStored(graceCtx), fetchErr)
			case ctx.Err() != nil, c.current() == nil: // PAUSE may have been acknowledged before ctx ends, and no block may follow it
				return cmp.Or(c.markStored(graceCtx), errSourceChanged)
			}
			err = c.store(graceCtx, b)
		}
		if err != nil {
			return err
		}
	}
}

// markStored advances the offsets in the catalog to the end of the open block. All its rows must be durable, or they are lost.
func (c *consumer) markStored(ctx context.Context) error {
	if c.position.Open == nil {
		return nil
	}
	return c.save(ctx, c.position.withBlockStored())
}

// store maps, announces and writes a new block.
func (c *consumer) store(ctx context.Context, b *block) error {
	sch := c.node.Catalog().BaseByID(c.source.Base)
	if sch == nil {
		return errSourceChanged
	}
	next := c.position.withAnnouncement(b.ends, c.node.Clock(sch), c.digestOf(b))
	next.Open.Ordered = true
	next.Open.CaughtUp = b.caughtUp
	mapped := false
	c.meter.SetLag(lagOf(next.Stored, b.ends)+b.lag, b.oldest)
	// The announcement is saved between mapping and writing. Earlier, the cuts would not be known. Later, a crash would leave rows that the
	// catalog knows nothing of, and they would be stored again.
	err := c.write(ctx, b, next, func(cuts uint64) error {
		next.Open.Cuts = cuts
		mapped = true
		return c.save(ctx, next)
	})
	// If the block could not even be mapped, it may be too large for the node's memory or for a group. Retry with half as many records.
	c.firstSize = blockRecords
	if !mapped {
		c.firstSize = max(1, b.records/2)
	}
	if err != nil {
		return err
	}
	if b.lag > 0 {
		c.meter.SetLag(b.lag, b.oldest)
	} else {
		c.meter.SetLag(0, 0)
	}
	return nil
}

// digestOf covers the records of a block and how the source maps them. A replay is exact only if it has the same digest.
func (c *consumer) digestOf(b *block) uint64 {
	return xxh3.HashStringSeed(source.HowMapped(&c.source.SourceDefinition), b.digest)
}

// write maps and stores the open block of p. ready is called with the digest of the cuts before any row is written, and may abort.
func (c *consumer) write(ctx context.Context, b *block, p position, ready func(cuts uint64) error) error {
	release, err := c.writer.Enter(ctx, c.source, b.bytes)
	if err != nil {
		return err
	}
	defer release()
	stored, deleted := b.changes(streamsOf(c.source, p))
	stored.As = c.batch("rows", p.Seq)
	stored.Clock = p.Open.Clock
	deleted.As = c.batch("deletions", p.Seq)
	deleted.Clock = p.Open.Clock
	// Deletions run after ready and before the rows. changes has dropped the rows that precede a deletion of their key, so the remaining
	// ones are newer than it, and must survive it.
	stored.Ready = func(cuts uint64) error {
		if err := ready(cuts); err != nil || len(deleted.Records) == 0 {
			return err
		}
		return c.writer.DeleteRecords(ctx, c.source, deleted)
	}
	err = c.writer.WriteRecords(ctx, c.source, stored)
	// A key change is the last record of its block, so the merge comes after the rows of the old key.
	for i := 0; err == nil && i < len(b.keyChanges); i++ {
		changed := &b.keyChanges[i]
		err = c.writer.MergeRecords(ctx, c.source, source.Block{Records: [][]byte{changed.object, changed.newKey}, Clock: p.Open.Clock})
	}
	c.wrote = c.wrote || err == nil
	return err
}

// batch returns the idempotency key for one of the two writes of a block. Each has its own producer id, since they share the number.
func (c *consumer) batch(write string, seq uint64) node.Batch {
	id := sha256.Sum256(fmt.Appendf(nil, "kafka %d %d %s", c.base.OriginID(), c.source.ID, write))
	return node.Batch{Producer: c.base.Scoped(command.ProducerID(id[:])), Seq: seq, Purpose: command.ForLoad, Whole: true}
}

func (c *consumer) logger() *slog.Logger {
	log := c.log
	if sch := c.node.Catalog().BaseByID(c.source.Base); sch != nil {
		log = log.With("base", sch.Name)
	}
	return log.With("source", c.source.Name)
}
