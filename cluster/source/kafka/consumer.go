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
	settleAfter = time.Second
	// graceTime is how long a consumer that is told to end goes on with the block that it has announced.
	graceTime = 10 * time.Second
)

var (
	errRevised   = errors.New("the source was changed or dropped")
	errRelocated = errors.New("the topic has changed")
)

// consumer reads one revision of a source, from the position that the catalog has.
type consumer struct {
	*dispatcher
	source   *catalog.Source
	meter    *source.Meter
	reader   *broker.Reader
	layout   *broker.Layout
	decoder  *decoder
	position position
	saves    uint64 // the catalog's count of positions, which save compares
	wrote    bool   // it has stored a block
}

// run always returns an error. It is errRevised if nothing more is to be done under this revision.
func (c *consumer) run(ctx context.Context) error {
	if err := c.open(ctx); err != nil {
		return err
	}
	defer c.reader.Close()
	lasting, cancel := withGrace(ctx)
	defer cancel()
	err := c.findPlace(ctx)
	if err == nil {
		err = c.consume(ctx, lasting)
	}
	if o, ok := errors.AsType[*obstacle](err); ok && c.current() != nil {
		return cmp.Or(c.pauseAt(lasting, o), errRevised)
	}
	return err
}

// withGrace returns a context that ends graceTime after ctx.
func withGrace(ctx context.Context) (context.Context, context.CancelFunc) {
	lasting, cancel := context.WithCancel(context.WithoutCancel(ctx))
	stop := context.AfterFunc(ctx, func() { time.AfterFunc(graceTime, cancel) })
	return lasting, func() { stop(); cancel() }
}

func (c *consumer) open(ctx context.Context) error {
	if err := c.node.SyncCatalog(ctx); err != nil {
		return err
	}
	src, sch := c.current(), c.node.Catalog().BaseByID(c.source.Base)
	if src == nil || sch == nil {
		return errRevised
	}
	topic, err := broker.NewTopic(src.URL, src.Options, src.Secrets)
	if err != nil {
		return err
	}
	if c.position, err = positionOf(src); err != nil {
		return err
	}
	c.source, c.saves, c.decoder = src, src.Block, newDecoder(src, sch)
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
func (c *consumer) consume(ctx, lasting context.Context) error {
	ctx, cancel := context.WithCancel(ctx)
	var reading sync.WaitGroup
	defer reading.Wait()
	defer cancel()
	blocks := make(chan *block)
	f := &feed{reader: c.reader, layout: c.layout, decoder: c.decoder, meter: c.meter, start: c.position, blocks: blocks}
	var ended error
	reading.Go(func() {
		defer close(blocks)
		ended = f.run(ctx)
	})
	for {
		var err error
		select {
		case <-time.After(settleAfter):
			err = c.settle(lasting)
		case b, ok := <-blocks:
			switch {
			case !ok:
				return cmp.Or(c.settle(lasting), ended)
			case ctx.Err() != nil, c.current() == nil: // PAUSE has answered, perhaps before ctx ends
				return cmp.Or(c.settle(lasting), errRevised)
			}
			err = c.store(lasting, b)
		}
		if err != nil {
			return err
		}
	}
}

// settle says in the catalog that the open block is stored, which it must be.
func (c *consumer) settle(ctx context.Context) error {
	if c.position.Open == nil {
		return nil
	}
	return c.save(ctx, c.position.settled())
}

func (c *consumer) store(ctx context.Context, b *block) error {
	sch := c.node.Catalog().BaseByID(c.source.Base)
	if sch == nil {
		return errRevised
	}
	c.meter.SetLag(b.behind+int64(b.records), b.age())
	if err := c.save(ctx, c.position.announcing(b.ends, c.node.Clock(sch), c.digestOf(b))); err != nil {
		return err
	}
	if err := c.write(ctx, b); err != nil {
		return err
	}
	if b.behind > 0 {
		c.meter.SetLag(b.behind, b.age())
	} else {
		c.meter.SetLag(0, 0)
	}
	return nil
}

func (c *consumer) digestOf(b *block) uint64 {
	return xxh3.HashStringSeed(fmt.Sprintf("%q %q %q", c.source.Target, c.source.Mapping, c.source.Options[source.OptionEnvelope]), b.digest)
}

// write stores the open block. Deletions come first: the block has only those rows of a deleted contact that came later.
func (c *consumer) write(ctx context.Context, b *block) error {
	clock := c.position.Open.Clock
	rows, deleted := b.changes()
	if len(deleted) > 0 {
		if err := c.writer.DeleteRecords(ctx, c.source, source.Block{Records: deleted, As: c.batch("deletions"), Clock: clock}); err != nil {
			return err
		}
	}
	if len(rows)+len(b.parked) > 0 {
		if err := c.writer.WriteRecords(ctx, c.source, source.Block{Records: rows, Parked: b.parked, As: c.batch("rows"), Clock: clock}); err != nil {
			return err
		}
	}
	c.wrote = true
	return nil
}

// batch returns what makes one of the writes of the open block take effect once.
func (c *consumer) batch(write string) node.Batch {
	id := sha256.Sum256(fmt.Appendf(nil, "kafka %d %d %s", c.source.Base, c.source.ID, write))
	return node.Batch{Producer: command.ProducerID(id[:]), Seq: c.position.Seq, Purpose: command.ForLoad, Whole: true}
}

// lagOf returns how many offsets lie between a place and the ends of the partitions.
func lagOf(at, ends []int64) (lag int64) {
	for p := range min(len(at), len(ends)) {
		lag += max(0, ends[p]-at[p])
	}
	return lag
}

func (c *consumer) logger() *slog.Logger {
	log := c.log
	if sch := c.node.Catalog().BaseByID(c.source.Base); sch != nil {
		log = log.With("base", sch.Name)
	}
	return log.With("source", c.source.Name)
}
