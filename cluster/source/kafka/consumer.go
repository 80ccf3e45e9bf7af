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

	"github.com/musterdb/muster/cluster/broker"
	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/cluster/replica/command"
	"github.com/musterdb/muster/cluster/source"
)

const (
	// settleAfter is how long the catalog may say of a stored block that it is open, if no other follows.
	markStoredAfter = time.Second
	// graceTime is how long a consumer that is told to end goes on with the block that it has announced.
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
	meter           *source.Meter
	reader          *broker.Reader
	layout          *broker.Layout
	decoder         *decoder
	position        position
	positionVersion uint64 // the catalog's count of positions, which save compares
	wrote           bool   // it has stored a block
	firstSize       int    // the most records of its first block; it leaves that for the next consumer
}

// run always returns an error. It is errRevised if nothing more is to be done under this revision.
func (c *consumer) run(ctx context.Context) error {
	if err := c.open(ctx); err != nil {
		return err
	}
	defer c.reader.Close()
	defer c.decoder.frames.close()
	if c.source.Paused {
		return c.watchLag(ctx)
	}
	graceCtx, cancel := withGrace(ctx)
	defer cancel()
	err := c.recoverPosition(ctx, graceCtx)
	if err == nil {
		err = c.consume(ctx, graceCtx)
	}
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

func (c *consumer) open(ctx context.Context) error {
	if err := c.node.SyncCatalog(ctx); err != nil {
		return err
	}
	src, sch := c.current(), c.node.Catalog().BaseByID(c.source.Base)
	if src == nil || sch == nil {
		return errSourceChanged
	}
	topic, err := broker.NewTopic(src.URL, src.Options, src.Secrets)
	if err != nil {
		return err
	}
	if c.position, err = positionOf(src); err != nil {
		return err
	}
	c.source, c.positionVersion = src, src.Moves
	if c.decoder, err = newDecoder(src, sch, c.node.AddressGuard()); err != nil {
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

// consume stores one block while the next is read. What it has announced it stores under lasting.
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
	var fetchErr error
	reading.Go(func() {
		defer close(blocks)
		fetchErr = f.run(ctx)
	})
	for {
		var err error
		select {
		case <-time.After(markStoredAfter):
			err = c.markStored(graceCtx)
		case b, ok := <-blocks:
			switch {
			case !ok:
				return cmp.Or(c.markStored(graceCtx), fetchErr)
			case ctx.Err() != nil, c.current() == nil: // PAUSE has answered, perhaps before ctx ends
				return cmp.Or(c.markStored(graceCtx), errSourceChanged)
			}
			err = c.store(graceCtx, b)
		}
		if err != nil {
			return err
		}
	}
}

// settle says in the catalog that the open block is stored, which it must be.
func (c *consumer) markStored(ctx context.Context) error {
	if c.position.Open == nil {
		return nil
	}
	return c.save(ctx, c.position.withBlockStored())
}

func (c *consumer) store(ctx context.Context, b *block) error {
	sch := c.node.Catalog().BaseByID(c.source.Base)
	if sch == nil {
		return errSourceChanged
	}
	next, mapped := c.position.withAnnouncement(b.ends, c.node.Clock(sch), c.digestOf(b)), false
	c.meter.SetLag(lagOf(next.Stored, b.ends)+b.lag, b.oldest)
	err := c.write(ctx, b, next, func(cuts uint64) error {
		next.Open.Cuts, mapped = cuts, true
		return c.save(ctx, next)
	})
	if c.firstSize = blockRecords; !mapped { // its rows may be more than the node ever has memory for, or than a group takes at once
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

func (c *consumer) digestOf(b *block) uint64 {
	return xxh3.HashStringSeed(source.HowMapped(&c.source.SourceDefinition), b.digest)
}

// write stores the block that a position announces. Nothing is written before ready has agreed to how the rows are cut.
// Deletions come first: the block has only those rows of a deleted contact that came later. A change of a key ends its block.
func (c *consumer) write(ctx context.Context, b *block, p position, ready func(cuts uint64) error) error {
	release, err := c.writer.Reserve(ctx, b.bytes)
	if err != nil {
		return err
	}
	defer release()
	stored, deleted := b.changes()
	stored.As, deleted.As = c.batch("rows", p.Seq), c.batch("deletions", p.Seq)
	stored.Clock, deleted.Clock = p.Open.Clock, p.Open.Clock
	stored.Ready = func(cuts uint64) error {
		if err := ready(cuts); err != nil || len(deleted.Records) == 0 {
			return err
		}
		return c.writer.DeleteRecords(ctx, c.source, deleted)
	}
	err = c.writer.WriteRecords(ctx, c.source, stored)
	for i := 0; err == nil && i < len(b.keyChanges); i++ {
		changed := &b.keyChanges[i]
		err = c.writer.MergeRecords(ctx, c.source, source.Block{Records: [][]byte{changed.object, changed.newKey}, Clock: p.Open.Clock})
	}
	c.wrote = c.wrote || err == nil
	return err
}

// batch returns what makes one of the writes of a block take effect once.
func (c *consumer) batch(write string, seq uint64) node.Batch {
	id := sha256.Sum256(fmt.Appendf(nil, "kafka %d %d %s", c.source.Base, c.source.ID, write))
	return node.Batch{Producer: command.ProducerID(id[:]), Seq: seq, Purpose: command.ForLoad, Whole: true}
}

func (c *consumer) logger() *slog.Logger {
	log := c.log
	if sch := c.node.Catalog().BaseByID(c.source.Base); sch != nil {
		log = log.With("base", sch.Name)
	}
	return log.With("source", c.source.Name)
}
