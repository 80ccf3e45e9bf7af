package live

import (
	"bytes"
	"math"

	"github.com/musterdb/muster/cluster/live/feed"
	"github.com/musterdb/muster/cluster/live/guard"
	"github.com/musterdb/muster/engine"
	"github.com/musterdb/muster/engine/incremental"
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
	img := &Image{staged: s.staged, definitions: s.Definitions(), clock: s.Clock(), setBacks: s.setBacks, hadBoundaries: s.HadBoundaries()}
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

// Encode returns the bytes that ReadShard takes.
func (img *Image) Encode() []byte {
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
		appendDifference(&e, nil, img.definitions)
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

// ReadShard returns the shard of an image, given its data of the same moment. It cuts the feed's files back to that moment: the log
// brings the rest again.
func ReadShard(cfg Config, data *engine.Shard, image []byte) (*Shard, error) {
	s := NewShard(cfg, data)
	if err := s.read(image); err != nil {
		return nil, err
	}
	return s, nil
}

// read gives the state of an image to a shard without definitions. A shard that has a feed keeps it.
func (s *Shard) read(image []byte) (err error) {
	d := section.NewDecoder(image)
	s.staged = bytes.Clone(d.Bytes(math.MaxInt32))
	if !d.Bool() {
		return d.End()
	}
	var definitions *Definitions
	state := d.Bytes(math.MaxInt32)
	clock := int64(0)
	s.hadBoundaries.Store(d.Bool())
	if d.Bool() {
		clock = d.Int()
		definitions, err = s.cfg.Cache.readDifference(d, nil)
		if err != nil {
			return err
		}
	}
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
	if err := s.openFeed(s.data.OwnView().Schema(), bytes.Clone(state)); err != nil {
		return err
	}
	if definitions != nil {
		s.configureFeed(definitions)
		s.tracker = incremental.ResumeTracker(s.cfg.Alloc, s.data.OwnView(), definitions.rules, clock, epochSink{s}, tracked)
		s.data.Observe(observer{s})
		s.definitions.Store(definitions)
		s.tracker.Replaying()
	}
	s.publish()
	return nil
}
