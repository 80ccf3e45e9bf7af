package live

import (
	"bufio"
	"bytes"
	"math"
	"slices"

	"github.com/musterdb/muster/cluster/catalog/tables"
	"github.com/musterdb/muster/cluster/live/feed"
	"github.com/musterdb/muster/cluster/live/guard"
	"github.com/musterdb/muster/engine"
	"github.com/musterdb/muster/engine/incremental"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/section"
)

// Image is a snapshot of what a Shard has beside its data.
type Image struct {
	staged        []byte
	checkpoint    *feed.Checkpoint
	definitions   *Definitions
	clock         int64
	tracked       *incremental.State // nil under the first derivation
	setBacks      uint32
	hadBoundaries bool
	guards        *guard.Image // nil if there are none
}

// Image returns the state between two commands. It copies headers, and the transitions that are held back.
func (s *Shard) Image() *Image {
	s.mu.Lock()
	defer s.mu.Unlock()
	img := &Image{staged: s.staged.bytes, definitions: s.Definitions(), clock: s.Clock(), setBacks: s.setBacks, hadBoundaries: s.HadBoundaries()}
	if f := s.Feed(); f != nil {
		img.checkpoint = f.Checkpoint()
		img.guards = s.guards.Image()
	}
	if img.definitions.Derivation() >= incremental.DerivationOfCauses {
		img.tracked = s.tracker.State()
	}
	return img
}

// Sync makes the feed durable up to the image. It must precede the truncation of the log, after which no replay can bring those transitions back.
func (img *Image) Sync() error {
	if img.checkpoint == nil {
		return nil
	}
	return img.checkpoint.Sync()
}

// Table is a look-up, a list or the refusals of a channel, in the state that a shard's live segments read.
type Table struct {
	ID   schema.TableID
	Rows *tables.Table
}

// LargeTables returns the tables with at least so many RowBytes, in the order in which they follow the bytes of EncodeWithout.
func (img *Image) LargeTables(leastBytes int64) (large []Table) {
	for _, it := range img.largeItems(leastBytes) {
		large = append(large, Table{it.table.ID, it.rows})
	}
	return large
}

func (img *Image) largeItems(leastBytes int64) []*item {
	all := slices.Clone(img.definitions.orNone().tables)
	return slices.DeleteFunc(all, func(it *item) bool { return !it.isPatched() || it.rows.RowBytes() < leastBytes })
}

// Encode returns the bytes that Cache.DecodeImage takes.
func (img *Image) Encode() []byte { return img.EncodeWithout(math.MaxInt64) }

// EncodeWithout is Encode without the rows of the LargeTables.
func (img *Image) EncodeWithout(leastBytes int64) []byte {
	var e section.Encoder
	e.Bytes(img.staged)
	e.Bool(img.checkpoint != nil)
	if img.checkpoint == nil {
		return e.B
	}
	e.Bytes(img.checkpoint.State())
	e.Bool(img.hadBoundaries)
	e.Bool(img.definitions != nil)
	if img.definitions != nil {
		e.Int(img.clock)
		appendDifference(&e, nil, img.definitions, img.largeItems(leastBytes)...)
	}
	if img.tracked != nil {
		img.tracked.Encode(&e)
	}
	if img.definitions.Derivation() >= derivationOfEpochs {
		e.Uint(uint64(img.setBacks))
	}
	if img.guards != nil {
		img.guards.Encode(&e)
	}
	return e.B
}

// StoredImage is an Image as it was read, before the data of its shard is at hand.
type StoredImage struct {
	staged        []byte
	hasFeed       bool
	feedState     []byte
	hadBoundaries bool
	clock         int64
	definitions   *Definitions
	rest          []byte // what follows the definitions
}

// DecodeImage reads the bytes of an Image. largeTables has the images of the tables that these were encoded without, and may be nil. It
// may be left unread.
func (c *Cache) DecodeImage(encoded []byte, largeTables *bufio.Reader) (_ *StoredImage, err error) {
	d := section.NewDecoder(encoded)
	img := &StoredImage{staged: bytes.Clone(d.Bytes(math.MaxInt32)), hasFeed: d.Bool()}
	if !img.hasFeed {
		return img, d.End()
	}
	img.feedState = bytes.Clone(d.Bytes(math.MaxInt32))
	img.hadBoundaries = d.Bool()
	if d.Bool() {
		img.clock = d.Int()
		img.definitions, err = c.readDifference(d, nil, largeTables)
		if err != nil {
			return nil, err
		}
	}
	img.rest = d.Rest()
	return img, d.Err()
}

// ReadShard returns the shard of an image, given its data of the same moment. It cuts the feed's files back to that moment: the log
// brings the rest again.
func ReadShard(cfg Config, data *engine.Shard, img *StoredImage) (*Shard, error) {
	s := NewShard(cfg, data)
	if err := s.restore(img); err != nil {
		return nil, err
	}
	return s, nil
}

// read is restore for the bytes of Image.Encode.
func (s *Shard) read(encoded []byte) error {
	img, err := s.cfg.Cache.DecodeImage(encoded, nil)
	if err != nil {
		return err
	}
	return s.restore(img)
}

// restore gives the state of an image to a shard without definitions. A shard that has a feed keeps it.
func (s *Shard) restore(img *StoredImage) error {
	s.staged = stagedUpdate{bytes: img.staged}
	if !img.hasFeed {
		return nil
	}
	s.hadBoundaries.Store(img.hadBoundaries)
	definitions := img.definitions
	d := section.NewDecoder(img.rest)
	var tracked *incremental.State
	if definitions.Derivation() >= incremental.DerivationOfCauses {
		tracked = incremental.DecodeState(d)
	}
	if definitions.Derivation() >= derivationOfEpochs {
		s.setBacks = d.Uint32()
	}
	// The ledger is optional, and has no flag: it is whatever follows.
	if d.Err() == nil && d.Left() > 0 {
		if err := s.guards.Read(d); err != nil {
			return err
		}
	}
	if err := d.End(); err != nil {
		return err
	}
	// Opening the feed truncates its files, so it waits until the whole image has proved readable.
	if err := s.openFeed(s.data.OwnView().Schema(), img.feedState); err != nil {
		return err
	}
	if definitions != nil {
		s.configureFeed(definitions)
		s.tracker = incremental.ResumeTracker(s.cfg.Alloc, s.data.OwnView(), definitions.rules, img.clock, epochSink{s}, tracked)
		s.data.Observe(observer{s})
		s.definitions.Store(definitions)
		s.tracker.Replaying()
	}
	s.publish()
	return nil
}
